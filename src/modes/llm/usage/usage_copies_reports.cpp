// UsageCopies: which node supplies which usage log to a report.
#include <algorithm>
#include <set>

#include "admin/api/parameters.h"
#include "base/text.h"
#include "cluster/former_members.h"
#include "cluster/peers.h"
#include "modes/llm/usage/usage_copies.h"
#include "storage/replicator.h"

namespace kith::modes::llm {
namespace {

std::vector<Holdings> holdings_in(const admin::Reports& reports, const admin::ControlPlane& plane) {
  std::map<std::string, std::optional<NodeId>> members;
  if (plane.replicator() != nullptr)
    for (const auto& [id, peer] : plane.replicator()->peers())
      if (peer.is_member) members[id.hex()] = id;
  std::vector<Holdings> nodes;
  nodes.reserve(reports.by_node.size());
  for (const auto& [node_id, report] : reports.by_node)
    nodes.push_back(Holdings::of(members[std::string(find_string(report, "mesh_id"))], node_id, report));
  return nodes;
}

// A node that has gone back to an earlier release reports its records, and does not name its usage log.
bool is_reported_by_owner(const LogHolder& best, const std::vector<Holdings>& nodes) {
  return best.is_owner() || std::ranges::any_of(nodes, [&best](const Holdings& node) {
           return !node.own && node.node_id == best.usage_log->node_id;
         });
}

// Sums go by whole hours.
bool overlaps_query(const json::object& query, int64_t first_ms, int64_t last_ms) {
  return last_ms + kHourMs >= find_int(query, "from_ms").value_or(0) &&
         first_ms - kHourMs <= find_int(query, "to_ms").value_or(admin::kLatestMs);
}

// A node that has crashed may have started again, and recorded more, after it closed its usage log.
bool has_left_in_order(const admin::ControlPlane& plane, std::string_view node_id) {
  if (plane.replicator() == nullptr) return false;
  return std::ranges::any_of(plane.replicator()->gone(), [&](const storage::Replicator::Peer* peer) {
    const cluster::FormerMembers::Known* known = plane.cluster()->former_members().find(peer->record.id);
    return peer->node_id() == node_id && (known == nullptr || !known->is_absent());
  });
}

}  // namespace

Holdings Holdings::of(std::optional<NodeId> member, std::string node_id, const json::object& report) {
  Holdings node{
      member, std::move(node_id), std::nullopt, {}, find_bool(report, "takes_copies").value_or(false)};
  node.mesh_id = find_string(report, "mesh_id");
  if (const json::value* own = report.if_contains("book")) node.own = UsageLog::of(*own);
  for (const json::value& value : array_at(report, "copies"))
    if (std::optional<UsageLog> usage_log = UsageLog::of(value)) node.copies.push_back(std::move(*usage_log));
  return node;
}

const UsageLog* Holdings::find(const std::string& id) const {
  if (own && own->id == id) return &*own;
  const auto found = std::ranges::find(copies, id, &UsageLog::id);
  return found == copies.end() ? nullptr : &*found;
}

std::map<std::string, std::vector<LogHolder>> holders_of_logs(const std::vector<Holdings>& nodes) {
  std::map<std::string, std::vector<LogHolder>> logs;
  for (const Holdings& node : nodes) {
    if (node.own) logs[node.own->id].push_back({&node, &*node.own});
    for (const UsageLog& usage_log : node.copies) logs[usage_log.id].push_back({&node, &usage_log});
  }
  for (auto& [id, holders] : logs)
    std::ranges::sort(holders, std::greater<>(), [](const LogHolder& one) {
      return std::tuple(one.is_owner(), one.usage_log->revision, one.usage_log->as_of_ms,
                        one.usage_log->is_closed, std::string_view(one.node->mesh_id));
    });
  return logs;
}

void UsageCopies::attach(std::string suffix, std::initializer_list<const char*> ops) {
  own_.suffix = std::move(suffix);
  for (const char* op : ops) {
    plane_.on_report(op, [this](const json::object& query) { return report_holdings(query); });
    plane_.on_gathered(op, [this](const json::object& query, Duration timeout, admin::Reports& reports) {
      return add_orphans(query, timeout, reports);
    });
  }
}

runtime::Task<admin::Report> UsageCopies::read(const json::object& query, LogReplicas::Reading reading,
                                               UsageStore::Reading kind) {
  if (!query.contains("book")) return usage_.read(std::move(reading), kind);
  return replicas_.read(std::string(find_string(query, "book")), std::move(reading));
}

const std::string& UsageCopies::suffix_for(const json::object& query) const {
  const auto found = replicas_.logs().find(std::string(find_string(query, "book")));
  return found == replicas_.logs().end() ? own_.suffix : found->second.suffix;
}

runtime::Task<void> UsageCopies::add_orphans(const json::object& query, Duration timeout,
                                             admin::Reports& reports) {
  const std::vector<Holdings> nodes = holdings_in(reports, plane_);
  const auto logs = holders_of_logs(nodes);
  const bool wants_records = find_string(query, "kind") != "change";
  const bool changes_copies = find_string(query, "op").starts_with("reprice");
  const MonoTime deadline = loop_.now() + timeout;
  json::array& missing = reports.missing_nodes;
  std::set<std::string> unread;
  for (const auto& entry : logs) {
    if (is_reported_by_owner(entry.second.front(), nodes)) continue;
    const UsageLog& usage_log = *entry.second.front().usage_log;
    if (usage_log.is_closed && has_left_in_order(plane_, usage_log.node_id))
      missing.erase(std::remove(missing.begin(), missing.end(), json::value(usage_log.node_id)),
                    missing.end());
    if (!wants_records) continue;
    // A copy that was never complete has no time.
    if (!usage_log.is_closed &&
        overlaps_query(query, usage_log.as_of_ms,
                       usage_log.as_of_ms == 0 ? admin::kLatestMs : usage_log.as_of_ms)) {
      json::object& gap = reports.gaps.emplace_back(nullptr).emplace_object();
      gap["node_id"] = usage_log.node_id;
      gap["since"] =
          format_rfc3339(from_unix_ms(usage_log.as_of_ms == 0 ? usage_log.first_ms : usage_log.as_of_ms));
    }
    if (usage_log.last_ms == 0 || !overlaps_query(query, usage_log.first_ms, usage_log.last_ms)) continue;
    json::object of_log = query;
    of_log["book"] = usage_log.id;
    of_log["kind"] = "request";
    bool is_read = false;
    for (const LogHolder& holder : entry.second) {
      if (loop_.now() >= deadline ||
          (!changes_copies && (is_read || holder.usage_log->revision < usage_log.revision)))
        break;
      runtime::Task<admin::Report> asking = plane_.ask(holder.node->member, of_log, deadline - loop_.now());
      admin::Report report = co_await std::move(asking);
      if (!report || std::exchange(is_read, true)) continue;
      (*report)["is_copy"] = true;
      reports.by_node.emplace_back(usage_log.node_id, std::move(*report));
    }
    if (!is_read) unread.insert(usage_log.node_id);
  }
  for (const std::string& node_id : unread)
    if (std::ranges::count(missing, json::value(node_id)) == 0) missing.emplace_back(node_id);
}

runtime::Task<std::string> UsageCopies::next_orphan(std::string after) {
  if (replicas_.logs().upper_bound(after) == replicas_.logs().end()) co_return std::string();
  const std::vector<Holdings> nodes = co_await survey(false);
  const auto logs = holders_of_logs(nodes);
  for (auto at = logs.upper_bound(after); at != logs.end(); ++at) {
    const LogHolder& best = at->second.front();
    if (!best.is_owner() && best.node == &nodes.front() && best.usage_log->last_ms != 0) co_return at->first;
  }
  co_return std::string();
}

}  // namespace kith::modes::llm
