// The models in the table of access: who can call each with a personal key, or after `kith login`.
#pragma once

#include "gateway/review/resource.h"
#include "modes/llm/serving/services.h"

namespace kith::modes::llm {

class ModelAccess final : public gateway::AccessSource {
 public:
  // The argument outlives this.
  explicit ModelAccess(const NodeServices& node) : node_(node) {}

  void add_resources(const gateway::Routes& routes, const gateway::App& app,
                     std::vector<gateway::review::Resource>& out) const override;

 private:
  const NodeServices& node_;
};

}  // namespace kith::modes::llm
