// `apps[]` of the type proxy: an application behind the gateway.
#pragma once

#include "gateway/mode_config.h"

namespace kith::modes::proxy {

struct ProxyConfig final : gateway::ModeConfig {
  gateway::UpstreamConfig upstream;

  std::string_view type() const override { return "proxy"; }
  void check(const gateway::Checks& checks, const std::string& path,
             const gateway::AppConfig& app) const override;
  Result<std::shared_ptr<gateway::ModeFactory>> build(const gateway::ModeSetup& setup) const override;
};

}  // namespace kith::modes::proxy
