// Small objects that all nodes see, and that can be made again when they are lost. They are sealed, since
// others may read and write the cache. Names: docs/formats/mcp-accounts.md.
#pragma once

#include "gateway/mode.h"
#include "gateway/session/sealer.h"

namespace kith::modes::mcp {

// Of one loop. Failures are those of the cache. References outlive the tasks.
class SealedCache {
 public:
  SealedCache(const gateway::Services& node, gateway::Sealer& sealer) : node_(node), sealer_(sealer) {}

  // Empty when there is none.
  runtime::Task<Result<json::object>> get(const std::string& name);
  // Both wait a moment for all members, since another one gets the next request.
  runtime::Task<Result<void>> set(const std::string& name, const json::object& value, Duration lifetime);
  static runtime::Task<void> remove(const gateway::Services& node, std::string name);

 private:
  const gateway::Services& node_;
  gateway::Sealer& sealer_;
};

}  // namespace kith::modes::mcp
