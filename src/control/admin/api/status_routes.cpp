// What the node says about its cluster, its database and its caller.

#include <algorithm>
#include <set>

#include "admin/api/routes.h"
#include "admin/losses.h"
#include "base/codec.h"
#include "base/text.h"
#include "cluster/cluster_services.h"
#include "cluster/leadership.h"
#include "cluster/links/absences.h"
#include "cluster/peers.h"
#include "gateway/config.h"
#include "gateway/own_pages.h"
#include "storage/replicator.h"

namespace kith::admin {
namespace {

using Failover = cluster::FailoverConfig::Mode;

std::string_view name_of(Failover mode) {
  switch (mode) {
    case Failover::active_passive: return "active_passive";
    case Failover::active_active: return "active_active";
    case Failover::single_node: break;
  }
  return "single_node";
}

json::object describe_node(const membership::NodeRecord& record, const json::object& info, WallTime heard) {
  auto told = [&](std::string_view field) {
    return find_string(info, field).empty() ? std::string_view(record.name) : find_string(info, field);
  };
  const bool is_v6 = record.data.host.find(':') != std::string::npos;
  const std::string host = is_v6 ? "[" + record.data.host + "]" : record.data.host;
  const json::value* requests = find(info, "requests");
  return {{"node_id", told("node_id")},
          {"node_name", told("node_name")},
          {"region", record.region},
          {"zone", record.zone},
          {"advertise_url", find_string(info, "advertise_url")},
          {"sync_address", host.empty() ? "" : host + ":" + std::to_string(record.data.port)},
          {"status", "offline"},
          {"leader", false},
          {"last_heartbeat", format_rfc3339(heard)},
          {"self", false},
          {"mesh_id", record.id.hex()},
          {"incarnation", std::to_string(record.incarnation)},
          {"state", to_string(record.state)},
          {"version", record.software},
          {"rtt_ms", nullptr},
          {"rows_lag_ms", nullptr},
          {"requests", requests != nullptr ? *requests : json::value()}};
}

json::object describe_member(ControlPlane& plane, const membership::Member& member) {
  const runtime::Loop& loop = plane.ports().loop;
  if (member.self) {
    json::object node = describe_node(member.record, plane.node_info(), loop.wall_now());
    node["status"] = "online";
    node["self"] = true;
    node["rows_lag_ms"] = 0;
    return node;
  }
  const storage::Replicator::Peer& peer = plane.replicator()->peers().at(member.record.id);
  json::object node = describe_node(member.record, peer.info, peer.heard);
  if (member.link != membership::Member::Link::unreachable || peer.is_linked) node["status"] = "online";
  if (member.rtt > 0ns) node["rtt_ms"] = static_cast<double>(member.rtt / 1us) / 1000;
  if (peer.keeps_rows)
    node["rows_lag_ms"] = peer.differs_since ? (loop.now() - *peer.differs_since) / 1ms : 0;
  return node;
}

// By node_id. Where nobody is elected (single_node), or can be, the first that is online is shown as the
// leader.
std::vector<json::object> list_nodes(ControlPlane& plane) {
  std::vector<json::object> nodes;
  const cluster::Peers* cluster = plane.cluster();
  if (cluster == nullptr) return nodes;
  plane.replicator()->refresh();
  const cluster::Leadership& leadership = cluster->services().leadership();
  const auto leader = leadership.core().leader(plane.ports().loop.now());
  for (const membership::Member& member : cluster->members()) {
    nodes.push_back(describe_member(plane, member));
    nodes.back()["leader"] = leadership.runs() && leader == member.record.id;
    nodes.back()["withdrawn"] = plane.is_withdrawn(member.record.id);
  }
  for (const storage::Replicator::Peer* peer : plane.replicator()->gone()) {
    nodes.push_back(describe_node(peer->record, peer->info, peer->heard));
    nodes.back()["state"] = cluster->absences().nodes().at(peer->record.id).why;
  }
  auto order = [](const json::object& node) {
    return std::pair(find_string(node, "node_id"), find_string(node, "mesh_id"));
  };
  std::sort(nodes.begin(), nodes.end(),
            [&](const json::object& one, const json::object& other) { return order(one) < order(other); });
  auto is_online = [](const json::object& node) { return find_string(node, "status") == "online"; };
  const lease::Core& lease = leadership.core();
  const bool is_survivor =
      !leader && lease.voters() && !lease.has_majority() &&
      cluster->services().standing(plane.ports().loop.now()).kind == cluster::Standing::Kind::serves;
  if (!leadership.runs() || is_survivor)
    (*std::find_if(nodes.begin(), nodes.end(), is_online))["leader"] = true;
  return nodes;
}

ControlReply cluster_nodes(ControlPlane& plane) {
  json::array nodes;
  for (json::object& node : list_nodes(plane)) nodes.push_back(std::move(node));
  return list_reply(nodes);
}

ControlReply cluster_status(ControlPlane& plane) {
  json::object status;
  status["enabled"] = plane.cluster() != nullptr;
  if (plane.cluster() == nullptr) return {200, std::move(status)};
  std::set<std::string_view> online;
  size_t online_count = 0, offline_count = 0;
  json::value leader, reason;
  const std::vector<json::object> nodes = list_nodes(plane);
  for (const json::object& node : nodes) {
    const std::string id(find_string(node, "node_id"));
    if (node.at("leader").as_bool()) leader = id;
    if (node.at("self").as_bool()) {
      for (const char* field : {"node_id", "node_name", "region", "zone", "advertise_url"})
        status[field] = node.at(field);
      status["is_leader"] = node.at("leader");
    }
    if (find_string(node, "status") == "online") {
      ++online_count;
      if (!online.insert(find_string(node, "node_id")).second)
        reason = "several nodes have the node_id " + id;
    } else {
      ++offline_count;
      if (find_string(node, "state") != "left") reason = id + " is offline";
    }
  }
  if (const std::string concern = plane.members_concern(); reason.is_null() && !concern.empty())
    reason = concern;
  if (leader.is_null()) reason = "there is no leader";
  if (const json::array closed = plane.losses().report(); !closed.empty())
    reason = closed.front().at("message");
  if (!plane.store().failure().empty()) reason = plane.store().failure();
  status["heartbeat_interval_seconds"] = plane.config().cluster.heartbeat_seconds;
  status["leader"] = std::move(leader);
  status["failover_mode"] = name_of(plane.config().failover);
  status["node_count"] = online_count;
  status["offline_count"] = offline_count;
  status["status"] = reason.is_null() ? "healthy" : "degraded";
  if (!plane.is_ready()) status["status"] = "syncing";
  status["reason"] = std::move(reason);
  return {200, std::move(status)};
}

ControlReply storage_status(const ControlPlane& plane) {
  const storage::RowStore& store = plane.store();
  rows::Digests digests = store.table().digests();
  for (const RowKind* kind : plane.kinds().all()) digests.emplace(kind->kind, 0);
  json::object kinds;
  for (const auto& [kind, digest] : digests) {
    Bytes bytes;
    Writer(bytes).u64(digest);
    kinds[plane.kinds().name_of(kind)] = {{"count", store.table().count(kind)},
                                          {"tombstones", store.table().tombstones(kind)},
                                          {"digest", hex(bytes)}};
  }
  return {200,
          {{"type", "sqlite"},
           {"path", store.path()},
           {"ready", plane.is_ready()},
           {"error", store.failure().empty() ? json::value() : json::value(store.failure())},
           {"shut", plane.losses().report()},
           {"unsaved_rows", store.unsaved()},
           {"kinds", std::move(kinds)}}};
}

ControlReply describe_caller(const Caller& caller) {
  const auto or_null = [](const std::string& text) {
    return text.empty() ? json::value() : json::value(text);
  };
  ControlReply reply;
  reply.body["name"] = caller.name;
  reply.body["role"] = to_string(caller.role);
  reply.body["method"] = caller.method;
  reply.body["team"] = or_null(caller.team);
  json::array teams;
  for (const auto& [path, role] : caller.teams)
    teams.push_back(json::object{{"user_path", path}, {"role", to_string(role)}});
  reply.body["teams"] = std::move(teams);
  reply.body["expires_at"] = or_null(caller.expires_at);
  return reply;
}

}  // namespace

void serve_status(RouteTable& table, ControlPlane& plane) {
  table.on("GET /v1/cluster/status",
           [&plane](const ControlRequest&) { return reply_now(cluster_status(plane)); });
  table.on("GET /v1/cluster/nodes",
           [&plane](const ControlRequest&) { return reply_now(cluster_nodes(plane)); });
  table.on("GET /v1/storage", [&plane](const ControlRequest&) { return reply_now(storage_status(plane)); });
  table.on("GET /v1/openapi.json", [&plane](const ControlRequest&) {
    return reply_now({200, plane.spec().document()});
  });
  table.on("GET /v1/auth/me",
           [](const ControlRequest& request) { return reply_now(describe_caller(request.caller)); });
  table.on("GET /v1/auth/methods", [&plane](const ControlRequest&) {
    const std::string& connector = plane.config().admin.connector;
    ControlReply reply{200,
                       {{"master_key", !plane.config().server.master_key.empty()},
                        {"connector", connector.empty() ? json::value() : json::value(connector)}}};
    const auto routes = plane.routes();
    if (!routes) return reply_now(std::move(reply));
    const gateway::PagesConfig& pages = routes->config.pages;
    if (pages.connector_names.contains(connector))
      reply.body["connector_name"] = pages.connector_names.at(connector);
    if (!pages.site_name.empty()) reply.body["site_name"] = pages.site_name;
    if (!pages.logo_url.empty()) reply.body["logo"] = pages.logo_url;
    if (const std::string page = gateway::address_of_account_page(routes->config); !page.empty())
      reply.body["account_url"] = page;
    return reply_now(std::move(reply));
  });
}

}  // namespace kith::admin
