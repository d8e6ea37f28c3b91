// What a running node answers at its control door.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "admin/control_server.h"
#include "app/configuration/reload.h"
#include "app/serving/worker.h"
#include "app/status/config_digests.h"
#include "app/upgrade/going_back.h"
#include "cluster/cluster.h"
#include "cluster/succession.h"
#include "gateway/health.h"
#include "part/part.h"

namespace kith::app {

// The node as the control door sees it; all of it is used on the control loop and outlives the server.
struct NodeControl {
  std::string name;
  runtime::Loop& loop;
  const std::vector<std::unique_ptr<cluster::Cluster>>& clusters;
  const std::vector<std::unique_ptr<ConfigDigests>>& digests;  // as the clusters
  const std::vector<std::unique_ptr<cluster::Succession>>& successions;  // likewise
  const part::Part& parts;
  const gateway::HealthSource& health;
  const std::vector<std::unique_ptr<Worker>>& workers;
  std::function<void()> leave;  // begins to drain; returns at once
  std::function<runtime::Task<Result<Reloader::Taken>>()> reload;
  std::function<runtime::Task<Result<RestartVerdict>>(RestartWish)>
      restart;  // when it is checked that it will start again
};

void serve_node(admin::ControlServer& server, NodeControl node);

// In node_members.cpp, for serve_node().
void serve_members(admin::ControlServer& server, const NodeControl& node);
// To the cluster::status_of() of the cluster with that index.
void add_roster(const NodeControl& node, size_t index, json::object& status);

}  // namespace kith::app
