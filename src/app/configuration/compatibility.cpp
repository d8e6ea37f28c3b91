#include "app/configuration/compatibility.h"

namespace kith::app {

namespace {

std::vector<std::pair<std::string, Compatibility>> level_names() {
  return {{"0.2", Compatibility::v0_2}, {"0.3", Compatibility::v0_3}, {"0.4", Compatibility::v0_4}};
}

}  // namespace

config::Key<Config> compatibility_key() {
  const config::Keys<gateway::GatewayConfig> keys = {
      config::key("compatibility", &gateway::GatewayConfig::compatibility, config::choice(level_names()),
                  "The release whose behavior holds where releases conflict. The variable KITH_COMPATIBILITY "
                  "sets it where the file does not.")};
  return config::of(&Config::gateway, keys).front();
}

Compatibility take_compatibility(config::Node& root, const config::Surroundings& around) {
  auto entry = std::ranges::find(root.entries, "compatibility", &config::Entry::key);
  if (entry == root.entries.end()) {
    const std::string variable = around.env("KITH_COMPATIBILITY").value_or("");
    if (variable.empty() || root.kind != config::Node::Kind::map) return around.compatibility;
    entry =
        root.entries.insert(entry, {"compatibility", {}, {config::Node::Kind::scalar, {}, variable, {}, {}}});
  }
  for (const auto& [name, level] : level_names())
    if (name == entry->value.text) return level;
  return around.compatibility;
}

}  // namespace kith::app
