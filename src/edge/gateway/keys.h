// The keys and checks of the request path, and what a mode builds its own from.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/level_defaults.h"
#include "config/level_rule.h"
#include "config/values.h"
#include "gateway/config.h"
#include "gateway/mode_config.h"

namespace kith::admin {
struct Extension;
}

namespace kith::gateway {

// What a mode adds to the program. `modes/NAME/keys.cpp` defines `ModeType mode_type()` in its namespace.
struct ModeType {
  std::vector<std::pair<std::string, config::Codec<AppConfig>>> apps;  // by `type`, see app_type
  config::Keys<GatewayConfig> blocks;                                  // top-level keys, see block_key
  // Edits the document before it is decoded, for what a mode takes from the environment. May be null.
  void (*prepare)(config::Node& root, const std::string& file, const config::Surroundings& around,
                  config::Problems& problems) = nullptr;
  // Its kinds of rows, admin routes and status (admin/extension.h). May be null.
  const admin::Extension* admin = nullptr;
  std::string_view first_config{};                   // YAML with comments, which `kith init` adds to its file
  std::span<const config::LevelRule> level_rules{};  // its own rows of config/level_table.h
  std::span<const config::LevelDefault> level_defaults{};  // and of config/level_defaults.cpp
  // The two stages that write keys into the document before it is decoded (config/tree_edit.h). Each may be
  // null. All short forms are expanded first. The second stage runs only with the key `url`, and gets its
  // value as GatewayConfig::url has it.
  void (*expand_short_forms)(config::Node& root, config::Problems& problems) = nullptr;
  void (*derive_from_url)(config::Node& root, const std::string& url) = nullptr;
};

config::Keys<SessionConfig> session_keys();
config::Keys<SingleLogoutConfig> single_logout_keys();
config::Keys<HealthConfig> health_keys();
config::Codec<std::vector<AppConfig>> apps_codec(const std::vector<ModeType>& modes);

// The parts that an app type puts together.
config::Keys<AppConfig> app_keys(std::string type, std::string doc);  // name, type
config::Keys<AppConfig> route_keys();                                 // routePatterns
config::Keys<AppConfig> path_keys();                                  // stripPrefix, ambiguousPaths ...
config::Keys<AppConfig> access_keys();                                // headers, policies, rateLimits ...
config::Keys<UpstreamConfig> upstream_keys();                         // upstream, healthCheck, tls ...
config::Keys<PolicyConfig> policy_keys();
config::Codec<Template> template_text();
bool is_host_with_port(std::string_view text);
bool is_canonical_path(std::string_view path);

// The keys of a mode's own struct M, as keys of the app.
template <class M>
config::Keys<AppConfig> mode_keys(config::Keys<M> keys) {
  config::Keys<AppConfig> out;
  for (config::Key<M>& key : keys) {
    out.push_back({std::move(key.property),
                   [read = std::move(key.read)](config::Reader& reader, const config::Node& node,
                                                AppConfig& app) { read(reader, node, edit_mode<M>(app)); },
                   [show = std::move(key.show)](const AppConfig& app) {
                     const M* mode = find_mode<M>(app);
                     return mode != nullptr ? show(*mode) : std::nullopt;
                   }});
    if (!key.hold) continue;
    out.back().hold = [hold = std::move(key.hold)](const AppConfig& running, AppConfig& next) {
      const M* mode = find_mode<M>(running);
      hold(mode != nullptr ? *mode : M(), edit_mode<M>(next));
    };
  }
  return out;
}

// An entry of ModeType::apps. The app has an M even when none of the mode's own keys is given.
template <class M>
std::pair<std::string, config::Codec<AppConfig>> app_type(config::Keys<AppConfig> keys) {
  config::Codec<AppConfig> codec = config::object<AppConfig>(std::move(keys));
  codec.read = [read = codec.read](config::Reader& reader, const config::Node& node, AppConfig& app) {
    edit_mode<M>(app).take_defaults(reader.around().compatibility);
    read(reader, node, app);
  };
  return {std::string(M().type()), std::move(codec)};
}

// An entry of ModeType::blocks: the top-level key M::type(), which is read into GatewayConfig::blocks.
template <class M>
config::Key<GatewayConfig> block_key(std::string doc, config::Keys<AppConfig> keys) {
  const auto hold = config::hold_of(keys);
  const auto type = app_type<M>(std::move(keys));
  return {config::Property{type.first, std::move(doc), type.second.shape},
          [type](config::Reader& reader, const config::Node& node, GatewayConfig& out) {
            AppConfig& block = out.blocks[type.first];
            block.name = type.first;
            type.second.read(reader, node, block);
          },
          [type](const GatewayConfig& value) -> std::optional<json::value> {
            const auto block = value.blocks.find(type.first);
            if (block == value.blocks.end()) return std::nullopt;
            return type.second.show(block->second);
          },
          [name = type.first, hold](const GatewayConfig& running, GatewayConfig& next) {
            if (running.blocks.contains(name) && next.blocks.contains(name))
              hold(running.blocks.at(name), next.blocks.at(name));
          }};
}

// What checks see of the whole configuration.
struct Checks {
  config::Reader& reader;
  const GatewayConfig& gateway;
  const std::vector<cluster::ClusterConfig>& clusters;
  std::vector<std::string_view> caches;                // names
  bool has_locality = false;                           // node.region or node.zone is given
  std::vector<std::string_view> unencrypted_caches{};  // in Redis, which give their nodes no common key
  bool keeps_rows = true;                              // the admin API may have what the file lacks
};

// Everything of the request path, the modes' own checks included.
void check(const Checks& checks);
// path: of the app.
void check_policies(const Checks& checks, const std::string& path, const AppConfig& app);
void check_upstream(const Checks& checks, const std::string& path, const UpstreamConfig& upstream);
// path: of what has the key `authorization`.
void check_rules(const Checks& checks, const std::string& path, const PolicyConfig& policy);
// path: of the template.
void check_template(const Checks& checks, const std::string& path, const Template& value);

}  // namespace kith::gateway
