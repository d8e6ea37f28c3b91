#include "app/node/node_control.h"

#include "app/version.h"
#include "cluster/status.h"
#include "runtime/awaited.h"

namespace kith::app {
namespace {

// Since the start, of all workers.
json::object counters_of(const NodeControl& node) {
  json::object out;
  for (const auto& [name, counter] : gateway::kCounters) {
    uint64_t sum = 0;
    for (const auto& worker : node.workers.all) sum += (worker->counters().*counter).value();
    out[name] = sum;
  }
  return out;
}

admin::ControlReply members(const NodeControl& node) {
  json::array clusters;
  for (size_t i = 0; i < node.clusters.all.size(); ++i) {
    json::object status = cluster::status_of(*node.clusters.all[i], node.loop.now(), node.loop.wall_now());
    for (json::value& member : status["members"].as_array()) {
      const auto id = NodeId::from(*unhex(find_string(member.as_object(), "id")));
      const auto digest = node.clusters.digests[i]->of(*id);
      member.as_object()["config"] = digest ? json::value(*digest) : json::value();
    }
    add_roster(node, i, status);
    clusters.push_back(std::move(status));
  }
  return {200,
          {{"node", node.name},
           {"version", "kith/" + std::string(version())},
           {"counters", counters_of(node)},
           {"clusters", std::move(clusters)}}};
}

json::array list_of(const std::vector<std::string>& words) { return json::array(words.begin(), words.end()); }

admin::ControlReply refused(const Error& error) {
  return admin::control_failure(error.code() == Code::invalid ? 422 : 503, error.message());
}

runtime::Task<admin::ControlReply> restart(const NodeControl& node, RestartWish wish) {
  auto restarting = runtime::await_in(node.life.scope(), node.life.restart(wish));
  auto verdict = co_await std::move(restarting);
  if (!verdict) co_return refused(verdict.error());
  admin::ControlReply reply;
  if (verdict->refusal.empty()) {
    reply.status = 202;
    reply.body["status"] = "restarting";
  } else {
    reply = admin::control_failure(409, verdict->refusal);
    reply.body["needs_force"] = verdict->needs_force;
  }
  reply.body["warnings"] = list_of(verdict->warnings);
  co_return reply;
}

runtime::Task<admin::ControlReply> reload(const NodeControl& node) {
  auto reloading = runtime::await_in(node.life.scope(), node.life.reload("control socket"));
  auto taken = co_await std::move(reloading);
  if (!taken) co_return refused(taken.error());
  co_return admin::ControlReply{200,
                                {{"changed", list_of(taken->changed)},
                                 {"waiting", list_of(taken->waiting)},
                                 {"refused", list_of(taken->refused)},
                                 {"notices", list_of(taken->notices)}}};
}

}  // namespace

void serve_node(admin::ControlServer& server, NodeControl node) {
  server.on("GET /v1/members",
            [node](const admin::ControlRequest&) { return admin::reply_now(members(node)); });
  server.on("GET /v1/health", [node](const admin::ControlRequest&) {
    return admin::reply_now(
        {200,
         {{"status", gateway::to_string(node.life.health())}, {"version", version()}, {"commit", commit()}}});
  });
  server.on("POST /v1/leave", [node](const admin::ControlRequest&) {
    (void)node.life.end(NodeLife::Aim::stop, {{"asked", "control socket"}});
    return admin::reply_now({202, {{"status", "leaving"}}});
  });
  server.on("POST /v1/reload", [node](const admin::ControlRequest&) { return reload(node); });
  server.on("POST /v1/restart", [node](const admin::ControlRequest& request) {
    return restart(node, {.is_forced = request.get("force") == "true",
                          .may_hide_warnings = request.caller.method == "socket"});
  });
  serve_members(server, node);
}

}  // namespace kith::app
