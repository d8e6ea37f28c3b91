// `apps[]` of the type toy: the smallest mode that uses what a real one needs. Only tests build it.
#pragma once

#include <string>

#include "gateway/mode_config.h"

namespace kith::modes::toy {

struct ToyConfig final : gateway::ModeConfig {
  std::string greeting = "hello";
  bool is_closed = false;
  std::string cache;  // "": the main store

  std::string_view type() const override { return "toy"; }
  bool needs_policies() const override { return false; }
  void check(const gateway::Checks& checks, const std::string& path,
             const gateway::AppConfig& app) const override;
  Result<std::shared_ptr<gateway::ModeFactory>> build(const gateway::ModeSetup& setup) const override;
};

}  // namespace kith::modes::toy
