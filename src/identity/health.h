// Health checks of connectors. Each node probes its identity providers itself, on one of its loops, and a
// continuity connector on any loop reads the result.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "identity/connectors.h"

namespace kith::metrics {
class Gauge;
}

namespace kith::identity {

// One for each node and reload. Any thread may use it.
class ConnectorHealth {
 public:
  // What is known of a connector outlives a reload.
  struct State {
    std::atomic<bool> healthy{true};
    std::atomic<bool> is_known{false};  // until then a single probe decides
    std::atomic<uint64_t> watcher{0};   // the number of the latest; earlier ones stop
    std::atomic<metrics::Gauge*> gauge{nullptr};
  };

  ConnectorHealth(const std::vector<ConnectorConfig>& connectors, const ConnectorHealth* former);

  // True also for a connector without a health check.
  bool is_healthy(std::string_view connector) const;
  // Null for a connector without a health check.
  std::shared_ptr<State> state_of(std::string_view connector) const;
  // True for the first caller, whose loop then runs the probes.
  bool take_watch() { return !is_watched_.exchange(true); }

 private:
  std::map<std::string, std::shared_ptr<State>, std::less<>> states_;
  std::atomic<bool> is_watched_{false};
};

// GETs the URL, and succeeds for any status below 500: a login endpoint refuses a request without parameters.
runtime::Task<Result<void>> probe_url(http::Client& client, http::Url url,
                                      std::shared_ptr<const crypto::TlsContext> tls, Duration timeout,
                                      std::stop_token stop);

}  // namespace kith::identity
