// `apps[].upstreamLogin`.
#pragma once

#include "gateway/keys.h"
#include "modes/proxy/config.h"

namespace kith::modes::proxy {

config::Key<ProxyConfig> upstream_login_key();
// path: of the key.
void check_upstream_login(const gateway::Checks& checks, const std::string& path,
                          const gateway::AppConfig& app, const UpstreamLoginConfig& login);

}  // namespace kith::modes::proxy
