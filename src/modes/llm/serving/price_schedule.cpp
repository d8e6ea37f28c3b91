#include "modes/llm/serving/price_schedule.h"

#include "http/read_body.h"
#include "modes/llm/admin/routes.h"
#include "modes/llm/prices/catalog_format.h"

namespace kith::modes::llm {
namespace {

constexpr Duration kPricesTimeout = 60s, kPricesRetry = 5min, kWaitForRows = 200ms;

runtime::Task<Result<std::string>> fetch_prices(Services& services) {
  http::ClientRequest request;
  KITH_CO_TRY(request.url, http::parse_url(services.config.ledger.prices_url));
  request.use_proxy = true;
  request.total_timeout = kPricesTimeout;
  request.stop = services.scope.stop_token();
  KITH_CO_TRY(const std::unique_ptr<http::ClientResponse> response, co_await services.client.send(request));
  if (response->head().status != 200)
    co_return Error(Code::protocol, "status " + std::to_string(response->head().status), Side::upstream);
  const std::stop_callback cut(services.scope.stop_token(), [&response] { response->abort(); });
  co_return co_await http::read_body(response->body(), kMaxPriceDocumentBytes, Side::upstream);
}

runtime::Task<Result<json::object>> refresh_prices(Services& services, admin::ControlPlane& plane) {
  KITH_CO_TRY(std::string document, co_await fetch_prices(services));
  const auto update = [&plane, &document] {
    return update_prices(plane, std::move(document),
                         {"llm.prices.url", "schedule", admin::Role::operator_, ""});
  };
  auto updating = runtime::run_on<Result<json::object>>(services.loop, plane.ports().loop, update);
  co_return co_await std::move(updating);
}

}  // namespace

runtime::Task<void> keep_prices_fresh(Services& services) {
  const ledger::Config& config = services.config.ledger;
  if (config.prices_url.empty() || services.node.fetches_prices.exchange(true)) co_return;
  admin::ControlPlane* plane = services.ledger.plane();
  if (plane == nullptr) {
    services.log.warn("prices not updated",
                      {{"error", "this node keeps no rows, since it has no master key"}});
    co_return;
  }
  for (bool goes_on = true; goes_on;) {
    Duration pause = kWaitForRows;
    if (plane->is_ready()) {
      const Result<json::object> updated = co_await refresh_prices(services, *plane);
      pause = updated ? config.prices_interval : std::min(config.prices_interval, kPricesRetry);
      if (!updated && !services.scope.stopping())
        services.log.warn("prices not updated", {{"error", updated.error().message()}});
    }
    auto sleeping = runtime::sleep(services.loop, pause, services.scope.stop_token());
    goes_on = co_await std::move(sleeping);
  }
}

}  // namespace kith::modes::llm
