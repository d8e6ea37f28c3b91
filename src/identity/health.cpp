#include "identity/health.h"

namespace kith::identity {

ConnectorHealth::ConnectorHealth(const std::vector<ConnectorConfig>& connectors,
                                 const ConnectorHealth* former) {
  for (const ConnectorConfig& connector : connectors) {
    if (!connector || !connector->health_check || !connector->health_check->enabled) continue;
    std::shared_ptr<State> state = former != nullptr ? former->state_of(connector->name) : nullptr;
    states_.emplace(connector->name, state ? std::move(state) : std::make_shared<State>());
  }
}

bool ConnectorHealth::is_healthy(std::string_view connector) const {
  const auto found = states_.find(connector);
  return found == states_.end() || found->second->healthy;
}

std::shared_ptr<ConnectorHealth::State> ConnectorHealth::state_of(std::string_view connector) const {
  const auto found = states_.find(connector);
  return found == states_.end() ? nullptr : found->second;
}

runtime::Task<Result<void>> probe_url(http::Client& client, http::Url url,
                                      std::shared_ptr<const crypto::TlsContext> tls, Duration timeout,
                                      std::stop_token stop) {
  const std::string origin = url.origin();
  http::ClientRequest request;
  request.url = std::move(url);
  request.head.headers.add("User-Agent", "kith");
  request.tls = std::move(tls);
  request.use_proxy = true;
  request.head_timeout = request.total_timeout = timeout;
  request.keep_alive = 0s;  // a kept connection would hide a server that accepts no new ones
  request.stop = std::move(stop);
  auto response = co_await client.send(request);
  if (!response) co_return std::move(response).error().within(origin);
  const int status = (*response)->head().status;
  (*response)->abort();
  if (status >= 500)
    co_return Error(Code::unavailable, origin + ": status " + std::to_string(status), Side::upstream);
  co_return Result<void>();
}

}  // namespace kith::identity
