// The gateway on a node, until the next reload.
#pragma once

#include "modes/llm/self_service/key_service.h"
#include "modes/llm/self_service/model_access.h"
#include "modes/llm/serving/front.h"
#include "modes/llm/serving/tool_meter.h"

namespace kith::modes::llm {

class GatewayFactory final : public KeyService, public gateway::ToolMeters {
 public:
  GatewayFactory(const std::shared_ptr<const LlmConfig>& config, const gateway::ModeSetup& setup,
                 const state::Store& responses, const GatewayFactory* former);

  std::unique_ptr<gateway::Mode> make(const gateway::ModeServices& services) override {
    return make_front(node_, services);
  }
  runtime::Task<Result<void>> add_holdings(runtime::Loop& loop, const Strings& connectors,
                                           const std::string& subject, json::object& holdings) override;
  std::unique_ptr<gateway::ToolMeter> make_tool_meter(const gateway::ModeServices& services) override {
    return llm::make_tool_meter(node_, services);
  }
  gateway::ToolMeters* tool_meters() override { return this; }
  gateway::AccessSource* access_source() override { return &access_; }
  const NodeServices& node() const override { return node_; }

 private:
  NodeServices node_;
  ModelAccess access_{node_};
};

// Null when this node serves no models.
std::shared_ptr<const Catalog> served_catalog(const admin::ControlPlane& plane);
std::shared_ptr<const Catalog> served_catalog(const gateway::Routes& routes);  // on any thread

}  // namespace kith::modes::llm
