// The gateway on a node: what its loops share, and what it tells the admin API.

#include <algorithm>

#include "base/text.h"
#include "gateway/model_admin.h"
#include "modes/llm/routing/plan.h"
#include "modes/llm/serving/front.h"
#include "state/rows_store.h"

namespace kith::modes::llm {
namespace {

constexpr Duration kRefreshWait = 20s, kRefreshTick = 50ms;

json::value text_or_null(const std::string& text) { return text.empty() ? json::value() : json::value(text); }

json::object describe_provider(const Catalog& catalog, const Provider& provider, WallTime now) {
  const ProviderState& state = *provider.state;
  const Discovered discovered = state.discovered();
  const int64_t open_until = state.open_until_ms.load();
  json::object view;
  view["name"] = provider.name;
  view["type"] = provider.config.type;
  view["source"] = provider.is_row ? "admin" : "config";
  view["base_url"] = text_or_null(provider.is_stand_in() || provider.base.host.empty()
                                      ? ""
                                      : provider.base.origin() + provider.base.target.path);
  view["healthy"] = provider.problem.empty() && open_until == 0;
  view["problem"] = text_or_null(provider.problem);
  view["circuit"] = open_until == 0 ? "closed" : open_until > unix_ms(now) ? "open" : "half_open";
  view["model_count"] = models_of(catalog, provider).size();
  view["discovered_at"] =
      text_or_null(discovered.succeeded_at == WallTime() ? "" : format_rfc3339(discovered.succeeded_at));
  view["discovery_error"] = text_or_null(discovered.error);
  view["active_requests"] = state.in_flight.load();
  view["total_requests"] = state.requests.load();
  view["total_errors"] = state.errors.load();
  view["latency_ewma_us"] = static_cast<int64_t>(state.latency_us.load());
  view["last_error"] = text_or_null(state.last_error());
  return view;
}

bool is_discovery_due(const Provider& provider) {
  const Discovered discovered = provider.state->discovered();
  return provider.discovers() && (!discovered.finished || discovered.is_running);
}

class GatewayFactory final : public gateway::ModeFactory, public gateway::ModelAdmin {
 public:
  GatewayFactory(const std::shared_ptr<const LlmConfig>& config, const gateway::ModeSetup& setup,
                 const state::Store& responses, const GatewayFactory* former)
      : node_{config,
              setup.gateway.master_key,
              setup.stores.rows(),
              state::rows_store(setup.stores),
              responses,
              Catalogs(*config, setup.stores.rows(),
                       former != nullptr ? former->node_.catalogs.current() : nullptr)} {}

  std::unique_ptr<gateway::Mode> make(const gateway::ModeServices& services) override {
    return make_front(node_, services);
  }

  json::array models() const override {
    const std::shared_ptr<const Catalog> catalog = node_.catalogs.current();
    json::array models;
    for (const auto& [name, provider] : *catalog->providers.items) {
      if (!provider.problem.empty()) continue;
      for (const std::string& model : models_of(*catalog, provider)) {
        json::object view;
        view["id"] = std::string(name).append("/").append(model);
        view["provider_name"] = name;
        view["provider_type"] = provider.config.type;
        view["model"] = model;
        models.push_back(std::move(view));
      }
    }
    return models;
  }

  json::array providers() const override {
    const std::shared_ptr<const Catalog> catalog = node_.catalogs.current();
    json::array providers;
    for (const auto& [name, provider] : *catalog->providers.items)
      providers.push_back(describe_provider(*catalog, provider, from_unix_ms(node_.upkeep_ms.load())));
    return providers;
  }

  // A worker loop finds the providers due at its next tick.
  runtime::Task<json::object> refresh(runtime::Loop& here) override {
    const std::shared_ptr<const Catalog> catalog = node_.catalogs.current();
    const MonoTime deadline = here.now() + kRefreshWait;
    for (const auto& entry : *catalog->providers.items) entry.second.state->expire_discovery();
    for (const auto& entry : *catalog->providers.items) {
      while (is_discovery_due(entry.second) && here.now() < deadline) {
        auto sleeping = runtime::sleep(here, kRefreshTick);
        (void)co_await std::move(sleeping);
      }
    }
    co_return refresh_report(*catalog);
  }

 private:
  static json::object refresh_report(const Catalog& catalog) {
    json::array steps;
    size_t model_count = 0;
    bool is_partial = false;
    for (const auto& [name, provider] : *catalog.providers.items) {
      if (!provider.problem.empty()) continue;
      const std::string error =
          is_discovery_due(provider) ? "no response yet" : provider.state->discovered().error;
      const size_t count = models_of(catalog, provider).size();
      json::object step;
      step["name"] = name;
      step["status"] = error.empty() ? "ok" : "failed";
      step["error"] = text_or_null(error);
      step["model_count"] = count;
      steps.push_back(std::move(step));
      model_count += count;
      is_partial = is_partial || !error.empty();
    }
    json::object report;
    report["status"] = is_partial ? "partial" : "ok";
    report["model_count"] = model_count;
    report["provider_count"] = steps.size();
    report["steps"] = std::move(steps);
    return report;
  }

  NodeServices node_;
};

}  // namespace

Result<std::shared_ptr<gateway::ModeFactory>> LlmConfig::build(const gateway::ModeSetup& setup) const {
  if (!enabled) return std::shared_ptr<gateway::ModeFactory>();
  const state::Store* responses = &state::rows_store(setup.stores);
  if (!cache.empty()) {
    KITH_TRY(responses, setup.stores.find(cache));
  }
  const std::shared_ptr<const LlmConfig> config(setup.app.mode, this);
  return std::shared_ptr<gateway::ModeFactory>(std::make_shared<GatewayFactory>(
      config, setup, *responses, dynamic_cast<const GatewayFactory*>(setup.former)));
}

}  // namespace kith::modes::llm
