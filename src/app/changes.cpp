#include "app/changes.h"

#include <algorithm>

namespace kith::app {
namespace {

constexpr size_t kMostNamed = 20;  // keys in one line of the log

// Where two configurations, as they are shown, differ.
void find_differences(const json::value& one, const json::value& other, const std::string& path,
                      std::vector<std::string>& out) {
  if (one == other) return;
  if (one.is_object() && other.is_object()) {
    const std::string before = path.empty() ? "" : path + ".";
    for (const auto& [key, value] : one.get_object()) {
      const json::value* its = other.get_object().if_contains(key);
      find_differences(value, its != nullptr ? *its : json::value(), before + std::string(key), out);
    }
    for (const auto& [key, value] : other.get_object())
      if (!one.get_object().contains(key)) out.push_back(before + std::string(key));
  } else if (one.is_array() && other.is_array() && one.get_array().size() == other.get_array().size()) {
    for (size_t i = 0; i < one.get_array().size(); ++i)
      find_differences(one.get_array()[i], other.get_array()[i], path + "[" + std::to_string(i) + "]", out);
  } else {
    out.push_back(path);
  }
}

bool has_tls(const http::HttpConfig& http) { return !http.tls.empty() || !http.hosts.empty(); }

// Who can reach this node, and whether a certificate can be asked of them, is what policies count on: half a
// configuration would let in whom the whole keeps out.
Result<void> check_doors(const http::HttpConfig& running, const http::HttpConfig& fresh) {
  std::vector<std::string> keys;
  if (running.host != fresh.host || running.port != fresh.port) keys.push_back("http.address");
  if (has_tls(running) != has_tls(fresh)) {
    if (running.tls.empty() != fresh.tls.empty()) keys.push_back("http.tls");
    if (running.hosts.empty() != fresh.hosts.empty()) keys.push_back("http.hosts");
  }
  if (keys.empty()) return {};
  return Error(Code::invalid,
               in_words(keys) +
                   ": cannot change while the node runs, and nothing else is taken over without it; use "
                   "`kith restart`",
               Side::config);
}

void keep_routing(const http::RoutingConfig& running, http::RoutingConfig& next) {
  next.enabled = running.enabled;
  next.cluster = running.cluster;
}

// The store knows when sessions end, and its members do.
void keep_store(const gateway::SessionConfig& running, gateway::SessionConfig& next) {
  next.max_timeout = running.max_timeout;
  next.idle_timeout = running.idle_timeout;
  next.store = running.store;
  next.local_capacity = running.local_capacity;
  next.cluster = running.cluster;
  next.cluster_capacity = running.cluster_capacity;
  next.cluster_memory_mib = running.cluster_memory_mib;
  next.redis_cache = running.redis_cache;
}

void take_keys(const std::vector<cluster::ClusterConfig>& fresh, std::vector<cluster::ClusterConfig>& next) {
  for (cluster::ClusterConfig& entry : next) {
    auto same_name = [&](const cluster::ClusterConfig& other) { return other.name == entry.name; };
    const auto with = std::find_if(fresh.begin(), fresh.end(), same_name);
    if (with == fresh.end()) continue;
    entry.psks = with->psks;
    entry.admission = with->admission;
  }
}

// Secrets are masked where configurations are shown, so those that wait for a restart are looked at by
// themselves.
bool has_same_secrets(const redis::CacheConfig& one, const redis::CacheConfig& other) {
  return one.endpoint.password == other.endpoint.password && one.redis.password == other.redis.password &&
         one.redis.encryption.current == other.redis.encryption.current &&
         one.redis.encryption.old == other.redis.encryption.old;
}
bool has_same_secrets(const cluster::ClusterConfig& one, const cluster::ClusterConfig& other) {
  return one.journal.key == other.journal.key && one.journal.old_keys == other.journal.old_keys;
}

template <class Entry>
void find_new_secrets(const std::string& name, const std::vector<Entry>& one, const std::vector<Entry>& other,
                      std::vector<std::string>& out) {
  for (size_t i = 0; i < std::min(one.size(), other.size()); ++i)
    if (!has_same_secrets(one[i], other[i])) out.push_back(name + "[" + std::to_string(i) + "], a secret");
}

}  // namespace

Result<Changes> compare(const Config& running, const Config& fresh) {
  KITH_TRY_VOID(check_doors(running.gateway.http, fresh.gateway.http));
  Changes changes{fresh, {}, {}};
  Config& next = changes.next;
  next.features = running.features;
  next.clusters_enabled = running.clusters_enabled;
  next.node = running.node;
  next.control = running.control;
  next.caches = running.caches;
  next.clusters = running.clusters;
  take_keys(fresh.clusters, next.clusters);
  keep_routing(running.gateway.http.routing, next.gateway.http.routing);
  keep_store(running.gateway.session, next.gateway.session);

  const json::value shown = show_config(next);
  find_differences(show_config(running), shown, "", changes.changed);
  find_differences(shown, show_config(fresh), "", changes.waiting);
  find_new_secrets("clusters", next.clusters, fresh.clusters, changes.waiting);
  find_new_secrets("caches", next.caches, fresh.caches, changes.waiting);
  return changes;
}

std::string in_words(const std::vector<std::string>& keys) {
  std::string out;
  for (size_t i = 0; i < std::min(keys.size(), kMostNamed); ++i) out += (i > 0 ? ", " : "") + keys[i];
  if (keys.size() > kMostNamed) out += " and " + std::to_string(keys.size() - kMostNamed) + " more";
  return out;
}

}  // namespace kith::app
