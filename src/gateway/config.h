// `session:`, `singleLogout:`, `health:` and `apps:` of the configuration.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/compatibility.h"
#include "base/log.h"
#include "base/time.h"
#include "cluster/config.h"
#include "crypto/secret.h"
#include "gateway/hook_config.h"
#include "gateway/router.h"
#include "gateway/signals/config.h"
#include "http/config.h"
#include "http/message.h"
#include "identity/config.h"
#include "state/ack_level.h"

namespace kith::gateway {

struct CookieConfig {              // session.cookie
  std::string name;                // "" = __Host-kith_session (kith_session with a domain or without Secure)
  std::string domain;              // "" = host-only
  bool disable_http_only = false;  // disableHTTPOnly
  bool disable_secure = false;     // disableSecure
  enum class SameSite : uint8_t { lax, strict, none };
  SameSite same_site = SameSite::lax;  // sameSite
  std::string effective_name() const;  // applies the __Host- rule
};

struct SessionConfig {  // session
  CookieConfig cookie;
  Duration max_timeout = 24h;      // lifetime.maxTimeout: absolute, from authentication
  Duration idle_timeout = 0s;      // lifetime.idleTimeout; 0 = off
  Duration login_timeout = 30min;  // lifetime.loginTimeout
  size_t max_per_user = 0;         // maxPerUser; 0 = no limit
  enum class Store : uint8_t { local, cluster, redis };
  Store store = Store::local;                     // store.type
  size_t local_capacity = 50'000;                 // store.local.capacity: oldest used is dropped when full
  std::string cluster;                            // store.cluster.name
  state::AckLevel ack = state::AckLevel::one;     // store.cluster.ack
  size_t cluster_capacity = 2'000'000;            // store.cluster.capacity ...
  size_t cluster_memory_mib = 1024;               // ... and maxMemoryMiB: nobody can log in when it is full
  std::string redis_cache;                        // store.redis.cache
  Hook eval_max_lifetime{}, eval_idle_timeout{};  // lifetime.evalMaxLifetimeSE, evalIdleTimeoutSE
};

struct SingleLogoutConfig {              // singleLogout
  std::string logout_url;                // logoutURL: absolute URL served by us; "" = none
  std::string post_logout_redirect_url;  // postLogout.redirectURL (old: postLogoutRedirectURL)
  Hook post_logout{};                    // postLogout.postLogoutSE
};

enum class PageKind : uint8_t { error, login, choose, logout, logged_out, account };

struct PagesConfig {  // pages
  struct Layout {
    std::string file;
    std::string html;
  };
  std::string site_name;                               // siteName
  std::string logo_file, logo_url;                     // logo; the second is a data: URL
  std::map<std::string, std::string> connector_names;  // connectorNames
  Layout fallback, error, login, choose, logout;       // templates
  const std::string* layout_of(PageKind kind) const;   // null: the built-in one
};

struct AssertionsConfig {  // assertions
  struct SigningKey {
    crypto::Secret pem;
    std::string kid;
    std::string file;  // "" = it came as a secret
  };
  std::vector<SigningKey> signing_keys;  // signingKeys; none = derived from the cookie keys
  std::string issuer = "kith";
  std::string jwks_path = "/.kith/jwks.json";  // jwksPath
  Duration lifetime = 5min;
};

struct HealthConfig {  // health
  std::string location = "/status";
  bool heartbeat = true;  // heartbeat.disabled
  Duration heartbeat_interval = 1min;
  Level heartbeat_level = Level::info;  // heartbeat.logLevel: info | debug
  bool operator==(const HealthConfig&) const = default;
};

// A value with {{ connector.claim }} templates, split at load time.
struct Template {
  struct Part {
    bool is_claim = false;
    std::string text;  // literal, or "connector.claim"
  };
  std::vector<Part> parts;
  bool is_bare = false;  // one claim that was written without braces, where a key allows that
};

class Pattern;

struct Condition {  // one operator of an authorization rule
  enum class Op : uint8_t { equals, not_equals, contains, not_contains, starts_with, ends_with, matches };
  Op op = Op::equals;
  Template left, right;
  std::shared_ptr<const Pattern> pattern{};  // of matches: `right`, compiled
};

struct Rule {  // authorization.rules[]: and: [...] or or: [...]
  enum class Join : uint8_t { all, any };
  Join join = Join::all;
  std::vector<Condition> conditions;
};

struct PolicyConfig {                  // apps[].policies[]
  std::string location = "/";          // path prefix (on segment borders), or "~ regex" (policy/pattern.h)
  std::vector<std::string> methods{};  // in upper case; none: all
  std::vector<std::string> idps;       // authentication.idps[]: connector names; the first is used to log in
  bool allow_unauthenticated = false;  // authentication.allowUnauthenticated
  bool fail_closed = false;            // failClosed
  bool allow_all = false;              // authorization.allowAll
  Rule::Join aggregation = Rule::Join::all;  // authorization.rulesAggregationMethod: and | or
  std::vector<Rule> rules;                   // authorization.rules; none and no allowAll = deny
  Hook is_authenticated{}, authenticate{};   // authentication.isAuthenticatedSE, authenticateSE
  Hook is_authorized{};                      // authorization.isAuthorizedSE
  bool is_public() const { return allow_unauthenticated && allow_all && !is_authorized; }
};

struct HeaderConfig {  // apps[].headers[]
  std::string name;    // may be "" with `create`
  Template value;
  Hook create{};  // createHeaderSE, in place of the value
};

struct AssertionConfig {  // apps[].assertion
  bool enabled = false;
  std::string header = "X-Kith-Assertion";
  std::string audience;  // "" = the app's name
  std::map<std::string, Template> claims;
};

// apps[].loadBalancing: who of several servers gets a request. hash: by user, or by address where there is
// none.
enum class LoadBalancing : uint8_t { round_robin, least_requests, hash };

struct ServerConfig {  // apps[].upstream[]
  http::Url url;
  uint32_t weight = 1;       // its share of the requests, beside those of the others
  std::string region, zone;  // where it runs; "" = not told
};

struct HealthCheckConfig {  // apps[].healthCheck
  bool enabled = false;
  std::string path = "/";  // below the server's own; answers of 200 to 399 are good
  std::string host;        // the Host header; "": the server's
  Duration interval = 10s;
  Duration timeout = 5s;
  size_t healthy_threshold = 2;    // good answers in a row that make a server fit again
  size_t unhealthy_threshold = 2;  // bad ones that make it unfit
};

struct RateLimitConfig {  // apps[].rateLimits[]
  enum class Of : uint8_t { client, user, all };
  std::string location = "/";  // path prefix, on segment borders
  uint64_t requests = 0;
  Duration window = 1min;
  Of of = Of::client;  // per: of whom there may be so many; who is no user counts as a client
  bool strict = false;
};

struct UpstreamConfig {               // of an app that has servers behind it
  std::vector<ServerConfig> servers;  // upstream: all http or all https
  bool http2 = false;                 // upstreamProtocol
  LoadBalancing load_balancing = LoadBalancing::round_robin;
  size_t max_requests = 0;  // in flight at each server, from this node; 0 = any number
  HealthCheckConfig health_check;
  bool preserve_host = false;
  Duration timeout = 0s;      // until the response begins; 0 = 30 s, for a gRPC call 5 min
  Duration keep_alive = 50s;  // keepAliveTimeout: of a connection between two requests
  std::string tls;            // client profile for an https upstream
};

struct AttrProviderConfig {  // apps[].attrProviders[]
  std::string connector;
  Template username;          // usernameMapping
  Duration cache_ttl = 1min;  // cacheTTL
};

class ModeConfig;

struct AppConfig {  // apps[]: what all types have in common
  std::string name;
  std::shared_ptr<const ModeConfig> mode;   // the type, and the keys that only it has
  std::vector<std::string> route_patterns;  // "/", "app.example.test", "app.example.test/x"
  std::string strip_prefix;                 // stripPrefix: of the path, which the application does not know
  bool ambiguous_paths = false;  // ambiguousPaths: with an encoded slash or parameters (http::path_readings)
  bool case_sensitive_paths = false;  // caseSensitivePaths
  bool allow_preflight = false;       // allowPreflight
  std::vector<HeaderConfig> headers;
  std::vector<PolicyConfig> policies;
  std::vector<RateLimitConfig> rate_limits;
  std::vector<AttrProviderConfig> attr_providers;
  std::string unauthorized_page;  // unauthorizedPage: redirect target of a denied browser; "" = 403
  std::string error_page;         // errorPage: redirect target of a browser after a failure; "" = our page
  AssertionConfig assertion;
  std::string logout_path;  // logoutPath: a path of the app that also starts our single logout
  Hook load_attrs{}, handle_unauthorized{}, modify_request{}, modify_response{};
  Case letters() const { return case_sensitive_paths ? Case::counts : Case::ignored; }
};

struct GatewayConfig {
  Compatibility compatibility = Compatibility::v0_3;
  http::HttpConfig http;
  std::vector<http::TlsProfileConfig> tls;
  SessionConfig session;
  SingleLogoutConfig single_logout;
  HealthConfig health;
  PagesConfig pages;
  AssertionsConfig assertions;
  HooksConfig hooks;
  std::vector<SignalReceiverConfig> signal_receivers;
  std::vector<identity::ConnectorConfig> connectors;
  std::vector<AppConfig> apps;
  // Top-level blocks of modes, by key. Each is served as an app of that name.
  std::map<std::string, AppConfig, std::less<>> blocks;
  crypto::Secret master_key;  // a copy of server.master_key, for modes that accept it
};

}  // namespace kith::gateway
