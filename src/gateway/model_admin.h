// What the admin API asks of a mode that serves models. Its ModeFactory implements this too. All calls come
// on the control loop, and describe this node.
#pragma once

#include "base/json.h"
#include "runtime/ports.h"

namespace kith::gateway {

class ModelAdmin {
 public:
  virtual ~ModelAdmin() = default;

  // An object for each model of each provider, with "id" (provider/model), "provider_name", "provider_type"
  // and "model".
  virtual json::array models() const = 0;
  // An object for each provider, with "name", "type", "source", "healthy", "circuit", "model_count",
  // "active_requests", "total_requests", "total_errors", "latency_ewma_us" and "last_error".
  virtual json::array providers() const = 0;
  // Asks each provider for its models again, and reports what came of it.
  virtual runtime::Task<json::object> refresh(runtime::Loop& here) = 0;
};

}  // namespace kith::gateway
