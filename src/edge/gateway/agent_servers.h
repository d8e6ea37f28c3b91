// The servers that a user can give to an agent, or withhold from it. The mode that issues tokens asks the
// user, and keeps the choice with the grant.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/json.h"
#include "metrics/warning.h"
#include "runtime/ports.h"
#include "state/store_use.h"

namespace kith::gateway {

struct AgentGrant {
  std::string connector, subject;  // the user
  std::vector<std::string> audiences, scopes;
  json::object claims;  // as policies will see them
};

struct OfferedServer {
  std::string name;
  std::string access;  // for the user, in plain text
};

// A service of the node, for any thread. A node before release 0.4.0 gives each agent all servers.
struct ChoiceSupport {
  std::function<bool()> is_on_all_nodes;
};

class AgentServers {
 public:
  virtual ~AgentServers() = default;
  // Those that a token of the grant could use. On any loop; the grant outlives the task.
  virtual runtime::Task<Result<std::vector<OfferedServer>>> offer_servers(runtime::Loop& here,
                                                                          const AgentGrant& grant) = 0;
  // Of the sessions that agents have with them on this node. From any thread.
  virtual state::StoreUse session_use() const = 0;
  // Lists the tools of the stdio servers, or of all that need no user, so that the status knows of them
  // before an agent has come. It takes a few seconds at most. On any loop.
  virtual runtime::Task<void> try_servers(runtime::Loop& here, bool stdio_alone) = 0;
  // Of the configuration, by what the servers have listed. From any thread.
  virtual void add_warnings(metrics::Warnings& out) const = 0;
};

}  // namespace kith::gateway
