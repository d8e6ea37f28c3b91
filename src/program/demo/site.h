// The demo's three nodes: their ports, files and processes.
#pragma once

#include <array>
#include <memory>
#include <string>

#include "platform/child.h"
#include "runtime/ports.h"

namespace kith::demo {

inline Endpoint on_loopback(uint16_t port) { return {IpAddress::v4(127, 0, 0, 1), port}; }

struct User {
  std::string_view name, password;
};
inline constexpr User kAlice{"alice", "wonderland"}, kBob{"bob", "builder"};

struct Node {
  std::string name;
  uint16_t http_port = 0, membership_port = 0, data_port = 0, redis_port = 0, ldap_port = 0;
  std::unique_ptr<platform::Child> process;  // null before the first start
  bool is_healthy = false;                   // by the load balancer's last check
};

class Site {
 public:
  // Makes a temporary folder, and writes the configurations and secrets into it.
  static Result<std::unique_ptr<Site>> make(runtime::Ports& ports, uint16_t front_port, uint16_t app_port,
                                            std::string models_configuration);
  ~Site();  // kills the nodes and removes the folder

  Result<void> start(Node& node) const;
  // The last lines of each node's log.
  std::string log_tails(runtime::Files& files) const;

  std::string host() const { return "localhost:" + std::to_string(front_port); }
  // Browsers take every name below localhost for this machine.
  std::string account_host() const { return "account." + host(); }
  std::string origin() const { return "http://" + host(); }
  std::string config_file(const Node& node) const { return folder + "/" + node.name + ".yaml"; }

  std::array<Node, 3> nodes;
  uint16_t front_port = 0, app_port = 0;
  std::string models_configuration;  // "" in a program without the LLM gateway
  bool has_models() const { return !models_configuration.empty(); }
  std::string folder;
  std::string master_key, client_secret;
};

// For the processes of the demo. The user's own KITH_*, CLUSTER_* and PORT must not reach them.
std::vector<std::string> child_environment();

// The configuration of one node, with references to the secrets that Site writes.
std::string configuration_of(const Site& site, const Node& node);

}  // namespace kith::demo
