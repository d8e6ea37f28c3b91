#include "users/user_store.h"

#include <algorithm>

namespace kith::users {
namespace {

constexpr Duration kUsersHeartbeat = 30s;
constexpr std::array kUserKinds = {kUserRecords, kUserSubjects, kUserStatuses};

storage::RowLoss loss_of_users(int64_t since_ms, std::string cause, uint64_t kinds) {
  storage::RowLoss loss{since_ms, std::move(cause), {}};
  for (const rows::Kind kind : kUserKinds)
    if ((kinds >> static_cast<size_t>(kind) & 1U) != 0) loss.kinds[kind] = {};
  return loss;
}

std::unique_ptr<storage::RowStore> open_users(const UserStore::Options& options, runtime::Ports& ports,
                                              const Log& log) {
  using Opened = Result<std::unique_ptr<storage::RowStore>>;
  storage::RowStore::Options file;
  file.path = options.path;
  file.audit_retention = options.audit_retention;
  file.file_key = options.key.value_or(crypto::Secret());
  file.pool = options.pool;
  file.is_quiet = true;
  Opened opened =
      options.key ? storage::RowStore::open(std::move(file), ports, log) : Opened(options.key.error());
  if (opened) return std::move(*opened);
  log.error("the users are kept in memory only", {{"error", opened.error().message()}});
  std::unique_ptr<storage::RowStore> in_memory = storage::RowStore::open({}, ports, log).value();
  if (options.is_out_of_reach || ports.files.exists(options.path))
    in_memory->shut(loss_of_users(unix_ms(ports.loop.wall_now()), opened.error().message(), ~uint64_t{0}));
  return in_memory;
}

runtime::Task<void> push_users(storage::Replicator& replicator, std::vector<rows::RowPtr> rows,
                               admin::Confirmation& confirmation) {
  runtime::Task<std::vector<std::string>> spreading = replicator.spread(std::move(rows));
  const std::vector<std::string> names = co_await std::move(spreading);
  confirmation.waiting_for.insert(names.begin(), names.end());
}

}  // namespace

UserStore::UserStore(Options options, runtime::Ports& ports, Log log)
    : options_(std::move(options)), loop_(ports.loop), rows_(open_users(options_, ports, log)) {
  for (cluster::Cluster* cluster : options_.clusters) {
    replicators_.push_back(std::make_unique<storage::Replicator>(
        *rows_, *cluster, kUsersHeartbeat, [this] { return node_info(); }, log, cluster::Service::users));
    replicators_.back()->on_summary([this](const json::object& info, const rows::Digests& digests,
                                           bool is_pulled) { note_member(info, digests, is_pulled); });
  }
}

void UserStore::start() {
  rows_->start();
  for (const auto& replicator : replicators_) replicator->start();
}

runtime::Task<void> UserStore::leave() { return scope_.close(); }

runtime::Task<void> UserStore::stop() {
  for (const auto& replicator : replicators_) co_await replicator->stop();
  {
    const std::lock_guard lock(mutex_);
    rows_->note_merged(std::exchange(waiting_, {}));
  }
  co_await rows_->stop();
}

bool UserStore::is_ready() const {
  for (size_t i = 0; i < replicators_.size(); ++i)
    if (!replicators_[i]->is_ready() && options_.clusters[i]->refusal() == mesh::Refusal::none) return false;
  return true;
}

void UserStore::write_soon(rows::Row row) {
  auto shared = std::make_shared<const rows::Row>(std::move(row));
  if (!rows::is_valid(*shared) || !rows_->table().merge(shared)) return;
  const std::lock_guard lock(mutex_);
  waiting_.push_back(std::move(shared));
  if (std::exchange(is_passing_on_, true)) return;
  loop_.post([this] {
    if (!scope_.stopping()) scope_.spawn(pass_on());
  });
}

// One push at a time, so that a directory's first listing goes out in large ones.
runtime::Task<void> UserStore::pass_on() {
  for (;;) {
    std::vector<rows::RowPtr> batch;
    {
      const std::lock_guard lock(mutex_);
      batch.swap(waiting_);
      is_passing_on_ = !batch.empty();
    }
    if (batch.empty()) co_return;
    rows_->note_merged(batch);
    admin::Confirmation unheeded;  // anti-entropy repairs what a member has missed
    runtime::Task<void> spreading = spread(std::move(batch), unheeded);
    co_await std::move(spreading);
  }
}

runtime::Task<void> UserStore::spread(std::vector<rows::RowPtr> rows, admin::Confirmation& confirmation) {
  runtime::Scope pushes;
  for (const auto& replicator : replicators_) pushes.spawn(push_users(*replicator, rows, confirmation));
  co_await pushes.close();
}

runtime::Task<void> UserStore::write(std::vector<rows::RowPtr> rows, storage::AuditEntry entry,
                                     admin::Confirmation& confirmation) {
  // The store has to see a shut kind's row before the table does, or it would pass for a lost one.
  for (const rows::RowPtr& row : rows)
    if (!is_shut(row->kind)) rows_->table().merge(row);
  runtime::Scope pushes;
  pushes.spawn(spread(rows, confirmation));
  runtime::Task<Result<void>> saving = rows_->write(rows, std::move(entry));
  const Result<void> saved = co_await std::move(saving);
  if (!saved) {
    confirmation.is_at_level = false;
    confirmation.waiting_for.insert(options_.node_name);
    for (const rows::RowPtr& row : rows) rows_->table().merge(row);
    rows_->note_merged(rows);
  }
  co_await pushes.close();
}

// ---------------------------------------------------------------- damage

std::optional<admin::Losses::Loss> UserStore::loss() const {
  const bool lacks_statuses = is_shut(kUserStatuses);
  if (!lacks_statuses && !is_shut(kUserRecords) && !is_shut(kUserSubjects)) return std::nullopt;
  return admin::Losses::Loss{rows_->loss().since_ms, options_.path, rows_->loss().cause,
                             lacks_statuses ? "Logins and bearer tokens are refused"
                                            : "Users with an immutable id and no record cannot log in"};
}

runtime::Task<Result<void>> UserStore::accept_loss() {
  accepted_ms_ = rows_->loss().since_ms;
  rows_->reopen([](rows::Kind, const storage::Tally&) { return true; }, "their loss was accepted");
  return rows_->checkpoint();
}

json::object UserStore::node_info() const {
  json::object info{{"node_id", options_.node_name}};
  if (rows_->shut_kinds() == 0) return info;
  info["lost_kinds"] = rows_->shut_kinds();
  info["lost_ms"] = rows_->loss().since_ms;
  return info;
}

// As with administrative rows (losses.cpp): an empty member makes up for nothing, and an empty node takes the
// loss along with what is left.
void UserStore::note_member(const json::object& info, const rows::Digests& digests, bool is_pulled) {
  const uint64_t lost_there = storage::unsigned_of(find(info, "lost_kinds"));
  if (is_pulled) {
    if (rows_->shut_kinds() == 0 || digests.empty()) return;
    const auto is_made_up = [&](rows::Kind kind, const storage::Tally& expected) {
      return (lost_there >> static_cast<size_t>(kind) & 1U) == 0 &&
             expected.progress <= storage::tally_of(table(), kind).progress;
    };
    rows_->reopen(is_made_up, "a member had their rows");
    return;
  }
  take_over_loss(info, "it is a copy of a damaged member's");
}

// Unless this node has users of its own.
void UserStore::take_over_loss(const json::object& info, std::string cause) {
  const auto since_ms =
      static_cast<int64_t>(std::min(storage::unsigned_of(find(info, "lost_ms")), rows::kMaxStamp >> 16));
  if (since_ms == accepted_ms_ || !table().digests().empty()) return;
  const uint64_t kinds = storage::unsigned_of(find(info, "lost_kinds")) & ~rows_->shut_kinds();
  const storage::RowLoss loss = loss_of_users(since_ms, std::move(cause), kinds);
  if (!loss.kinds.empty()) rows_->shut(loss);
}

}  // namespace kith::users
