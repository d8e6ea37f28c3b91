// What a running node answers at its control door.
#pragma once

#include "admin/control_server.h"
#include "app/node/node_life.h"

namespace kith::app {

// The node as the control door sees it; all of it is used on the control loop and outlives the server.
struct NodeControl {
  std::string name;
  runtime::Loop& loop;
  NodeLife& life;
  const NodeClusters& clusters;
  const NodeWorkers& workers;
  const part::Part& parts;
};

void serve_node(admin::ControlServer& server, NodeControl node);

// In node_members.cpp, for serve_node().
void serve_members(admin::ControlServer& server, const NodeControl& node);
// To the cluster::status_of() of the cluster with that index.
void add_roster(const NodeControl& node, size_t index, json::object& status);

}  // namespace kith::app
