#include "admin/backup/audit_part.h"

#include <algorithm>

#include "admin/api/parameters.h"

namespace kith::admin {
namespace {

constexpr size_t kAuditEntriesPerPage = 200;  // each of two texts of at most 600 bytes, and short ones

runtime::Task<void> write_audit_entry(storage::RowStore& store, storage::AuditEntry entry,
                                      Result<void>& outcome) {
  runtime::Task<Result<void>> writing = store.write({}, std::move(entry));
  const Result<void> written = co_await std::move(writing);
  if (!written) outcome = written;
}

// An entry's id is unique in the cluster, and the log shows each id once, however many nodes have it.
class AuditPart final : public BackupPart {
 public:
  explicit AuditPart(storage::RowStore& store) : BackupPart({.name = "audit"}), store_(store) {}

  runtime::Task<Result<BackupPage>> read(std::string cursor) override {
    storage::AuditQuery query;
    query.before = std::move(cursor);
    query.limit = kAuditEntriesPerPage;
    runtime::Task<Result<std::vector<storage::AuditEntry>>> reading = store_.read_audit(std::move(query));
    KITH_CO_TRY(const std::vector<storage::AuditEntry> entries, co_await std::move(reading));
    BackupPage page;
    for (const storage::AuditEntry& entry : entries) page.items.push_back(item_of(entry));
    if (entries.size() == kAuditEntriesPerPage) page.next = entries.back().id;
    co_return page;
  }

  runtime::Task<Result<size_t>> merge(json::array items) override {
    std::vector<storage::AuditEntry> entries;
    for (const json::value& item : items) {
      KITH_CO_TRY(storage::AuditEntry entry, entry_of(item));
      entries.push_back(std::move(entry));
    }
    if (entries.empty()) co_return size_t{0};
    storage::AuditQuery query;
    query.before = entries.front().id + "~";
    query.limit = 4 * kAuditEntriesPerPage;
    runtime::Task<Result<std::vector<storage::AuditEntry>>> reading = store_.read_audit(std::move(query));
    KITH_CO_TRY(const std::vector<storage::AuditEntry> held, co_await std::move(reading));
    std::set<std::string_view> held_ids;
    for (const storage::AuditEntry& entry : held) held_ids.insert(entry.id);
    std::erase_if(entries,
                  [&held_ids](const storage::AuditEntry& entry) { return held_ids.contains(entry.id); });
    Result<void> outcome;
    runtime::Scope writers;  // writes that wait together share a transaction
    for (const storage::AuditEntry& entry : entries) writers.spawn(write_audit_entry(store_, entry, outcome));
    co_await writers.close();
    if (!outcome) co_return outcome.error();
    co_return entries.size();
  }

 private:
  static json::value item_of(const storage::AuditEntry& entry) {
    return json::object{{"id", entry.id},         {"time_ms", entry.time_ms},
                        {"actor", entry.actor},   {"client_ip", entry.client_ip},
                        {"action", entry.action}, {"target", entry.target}};
  }

  static Result<storage::AuditEntry> entry_of(const json::value& item) {
    const json::object* fields = item.if_object();
    if (fields == nullptr || find_string(*fields, "id").empty())
      return Error(Code::invalid, "an audit entry is malformed");
    const auto text = [fields](std::string_view key) { return std::string(find_string(*fields, key)); };
    return storage::AuditEntry{
        text("id"),     std::clamp<int64_t>(integer_at(*fields, "time_ms"), 0, kLatestMs),
        text("actor"),  text("client_ip"),
        text("action"), text("target")};
  }

  storage::RowStore& store_;
};

}  // namespace

std::unique_ptr<BackupPart> make_audit_part(ControlPlane& plane) {
  return std::make_unique<AuditPart>(plane.store());
}

}  // namespace kith::admin
