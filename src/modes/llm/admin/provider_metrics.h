// The health and load of each provider as metrics, and what the gateway's gauges mean to an operator.
#pragma once

#include "admin/control_plane.h"
#include "modes/llm/ledger/model_series.h"
#include "modes/llm/routing/provider.h"

namespace kith::modes::llm {

// It can be called, no circuit breaker of it or of a model is open, and its credential does not rest.
bool is_provider_healthy(const Provider& provider, WallTime now);

std::span<const metrics::Alarm> gateway_alarms();

// The plane outlives it.
class ProviderMetrics final : public part::Part {
 public:
  explicit ProviderMetrics(const admin::ControlPlane& plane) : plane_(plane) {}

  void collect(metrics::Samples& out) const override;
  void add_warnings(metrics::Warnings& out) const override;
  ModelSeries& model_series() { return model_series_; }

 private:
  const admin::ControlPlane& plane_;
  mutable ModelSeries model_series_;
};

}  // namespace kith::modes::llm
