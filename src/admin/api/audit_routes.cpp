// The audit log. Each node stores the changes that were made through it; a query asks every linked member for
// its newest entries and merges them.

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "admin/api/routes.h"
#include "base/text.h"

namespace kith::admin {
namespace {

constexpr size_t kAuditPage = 25, kMaxAuditPage = 100;
constexpr size_t kMaxAuditSearch = 600;
constexpr Duration kAuditPatience = 2s;

// Query and response are JSON, between members too.
runtime::Task<Result<Bytes>> read_own_audit(ControlPlane& plane, Bytes request) {
  KITH_CO_TRY(json::value parsed, parse_json(as_text(request), {.max_bytes = 16 << 10}));
  json::object* fields = parsed.if_object();
  const int64_t* limit = fields != nullptr ? (*fields)["limit"].if_int64() : nullptr;
  if (limit == nullptr) co_return Error(Code::protocol, "malformed query of the audit log", Side::peer);
  runtime::Task<Result<std::vector<AuditEntry>>> reading = plane.store().read_audit(
      {std::string(find_string(*fields, "before")), std::string(find_string(*fields, "search")),
       std::min(static_cast<size_t>(*limit), kMaxAuditPage + 1)});
  KITH_CO_TRY(const std::vector<AuditEntry> entries, co_await std::move(reading));
  json::array shown;
  for (const AuditEntry& entry : entries) {
    json::object& item = shown.emplace_back(nullptr).emplace_object();
    item["id"] = entry.id;
    item["timestamp"] = format_rfc3339(from_unix_ms(entry.time_ms));
    item["node_id"] = plane.node_id();
    item["actor"] = entry.actor;
    item["client_ip"] = entry.client_ip;
    item["action"] = entry.action;
    item["target"] = entry.target;
  }
  co_return to_bytes(json::serialize(shown));
}

struct Gathered {
  std::map<std::string, json::value, std::greater<>> entries;  // by id, newest first
  json::array missing_nodes;
};

runtime::Task<void> gather(runtime::Task<Result<Bytes>> reading, std::string node_id, Gathered& gathered) {
  const Result<Bytes> response = co_await std::move(reading);
  Result<json::value> parsed =
      response ? parse_json(as_text(*response)) : Result<json::value>(response.error());
  if (!parsed || !parsed->is_array()) {
    gathered.missing_nodes.emplace_back(node_id);
    co_return;
  }
  for (const json::value& entry : parsed->as_array())
    if (entry.is_object()) gathered.entries.emplace(find_string(entry.get_object(), "id"), entry);
}

runtime::Task<ControlReply> read_audit_log(ControlPlane& plane, ControlRequest request) {
  const auto limit = request.get("limit").empty() ? kAuditPage : parse_u64(request.get("limit")).value_or(0);
  if (limit == 0 || limit > kMaxAuditPage)
    co_return field_failure(400, "limit", "expected a number from 1 to 100");
  json::object query;
  query["limit"] = limit + 1;  // the extra one shows that there is another page
  for (const char* name : {"search", "before"}) {
    if (request.get(name).size() > kMaxAuditSearch) co_return field_failure(400, name, "is too long");
    query[name] = request.get(name);
  }
  const Bytes message = to_bytes(json::serialize(query));
  if (!parse_json(as_text(message))) co_return field_failure(400, "search", "is not UTF-8");

  Gathered gathered;
  runtime::Scope readers;
  readers.spawn(gather(read_own_audit(plane, message), plane.node_id(), gathered));
  if (Replicator* replicator = plane.replicator()) {
    replicator->refresh();
    const MonoTime deadline = plane.ports().loop.now() + kAuditPatience;
    for (const auto& [id, peer] : replicator->peers())
      if (peer.is_member && peer.keeps_rows)
        readers.spawn(gather(plane.cluster()->calls().ask(id, cluster::Service::audit, message, deadline),
                             peer.node_id(), gathered));
    for (const Replicator::Peer* peer : replicator->gone())
      gathered.missing_nodes.emplace_back(peer->node_id());
  }
  co_await readers.close();

  json::array entries;
  for (auto& [id, entry] : gathered.entries)
    if (entries.size() < limit) entries.push_back(std::move(entry));
  ControlReply reply;
  reply.body["next"] = nullptr;
  if (gathered.entries.size() > limit) reply.body["next"] = find_string(entries.back().as_object(), "id");
  reply.body["entries"] = std::move(entries);
  reply.body["missing_nodes"] = std::move(gathered.missing_nodes);
  co_return reply;
}

}  // namespace

void serve_audit(RouteTable& table, ControlPlane& plane) {
  table.on("GET /v1/audit/log",
           [&plane](ControlRequest request) { return read_audit_log(plane, std::move(request)); });
  table.audit_with([&plane](Caller caller, std::string action, std::string target) {
    return plane.audit(std::move(caller), std::move(action), std::move(target));
  });
  if (plane.cluster() == nullptr) return;
  plane.cluster()->calls().answer(cluster::Service::audit, [&plane](NodeId /*from*/, Bytes request) {
    return read_own_audit(plane, std::move(request));
  });
}

}  // namespace kith::admin
