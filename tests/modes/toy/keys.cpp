// The keys and checks of the toy.

#include "gateway/keys.h"

#include <algorithm>

#include "modes/toy/config.h"
#include "modes/toy/notes.h"

namespace kith::modes::toy {

gateway::ModeType mode_type() {
  config::Keys<ToyConfig> own = {
      config::key("greeting", &ToyConfig::greeting, config::text(), "The response to `GET .../hello`."),
      config::key("closed", &ToyConfig::is_closed, config::flag(), "Keeps the node from being ready."),
      config::key("cache", &ToyConfig::cache, config::name("the name of a cache"), "Where codes are kept."),
  };
  auto keys = gateway::app_keys("toy", "Kith issues and redeems codes.") + gateway::route_keys() +
              gateway::mode_keys(std::move(own));
  return {.apps = {gateway::app_type<ToyConfig>(std::move(keys))}, .admin = &admin_extension()};
}

void ToyConfig::check(const gateway::Checks& checks, const std::string& path,
                      const gateway::AppConfig& /*app*/) const {
  if (!cache.empty() && std::find(checks.caches.begin(), checks.caches.end(), cache) == checks.caches.end())
    checks.reader.error_at(path + ".cache", "there is no cache named '" + cache + "'");
}

}  // namespace kith::modes::toy
