// Every key of the configuration: what a value does, and what is said of a wrong one. A key without a
// row here fails the last test.

#include <gtest/gtest.h>

#include <functional>
#include <set>

#include "app/configuration/keys.h"
#include "gateway/answers.h"
#include "gateway/keys.h"
#include "gateway/mail/config.h"
#include "identity/connectors/local/config.h"
#include "identity/connectors/oidc/config.h"
#include "support.h"

namespace kith::app {
namespace {

const std::string kPskA = "8d1f6a0c3be2475990a1c4d2e7f8b35560718293a4b5c6d7e8f90a1b2c3d4e5f";
const std::string kPskB = "11c4a9e0d35f7b2864e1f09a8c7d6b5a4f3e2d1c0b9a8f7e6d5c4b3a29180716";
const std::string kHash =
    "$scrypt$ln=10,r=8,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

// Whole documents around one key; `with` is YAML in flow style.
std::string http(const std::string& with) { return "http: {" + with + "}\n"; }
std::string profile(const std::string& with) { return "tls: {front: {" + with + "}}\n"; }
std::string hosts(const std::string& with) {
  return http("hosts: [" + with + "]") + profile("certFile: /c.pem, keyFile: /k.pem");
}
std::string acme_with(const std::string& with) {
  return http("tls: front") + profile("acme: {" + with + "}");
}
const std::string kAcmeDirectory = "directory: 'https://ca.test/dir'";
std::string acme_domains(const std::string& list) {
  return acme_with(kAcmeDirectory + ", domains: [" + list + "]");
}
std::string acme_key(const std::string& more) {
  return acme_with(kAcmeDirectory + ", domains: [a.test], " + more);
}
std::string session(const std::string& with) { return "session: {" + with + "}\n"; }
std::string cluster_with(const std::string& name, const std::string& addresses, const std::string& discovery,
                         const std::string& encryption, const std::string& more = "") {
  return "features: {experimental.clusters: true}\nclusters: [{" + name + ", addresses: {" + addresses +
         "}, discovery: {" + discovery + "}, encryption: {" + encryption + "}" + more + "}]\n";
}
const std::string kAddresses = "membership: /ip4/127.0.0.1/tcp/9450, data: /ip4/127.0.0.1/tcp/9451";
const std::string kNodeId = "00112233445566778899aabbccddeeff";
const std::string kPsk = "psk: " + kPskA;
std::string cluster(const std::string& more) {
  return cluster_with("name: eu", kAddresses, "method: static", kPsk, ", " + more);
}
std::string journal(const std::string& more) {
  return cluster("journal: {directory: /var/lib/kith/main, keys: {current: " + kPskB + more + "}}");
}
std::string addresses(const std::string& with) {
  return cluster_with("name: eu", with, "method: static", kPsk);
}
std::string discovery(const std::string& with) { return cluster_with("name: eu", kAddresses, with, kPsk); }
std::string srv(const std::string& with) { return discovery("method: srvdns, srvDNS: {" + with + "}"); }
std::string encryption(const std::string& with) {
  return cluster_with("name: eu", kAddresses, "method: static", with);
}
const std::string kWellKnown = "oidcWellKnownURL: 'https://idp.test/.well-known/openid-configuration'";
const std::string kRedirect = "oauthLoginRedirect: {urls: ['https://a.test/cb']}";
std::string connector(const std::string& with) { return "connectors: [{" + with + "}]\n"; }
std::string oidc(const std::string& with) {
  return connector("name: corp, type: oidc, oauthClientID: me, " + kWellKnown + ", " + kRedirect + ", " +
                   with);
}
std::string graph(const std::string& with) {
  return connector("name: corp, type: azure, oauthClientID: me, oauthClientSecret: hush, " + kWellKnown +
                   ", graphURL: 'https://graph.test', graphGroups: " + with);
}
std::string local_with(const std::string& with) { return connector("name: people, type: local, " + with); }
std::string user(const std::string& with) { return local_with("enabled: true, users: [{" + with + "}]"); }
const std::string kUser = "username: ann, passwordHash: '" + kHash + "'";
std::string local(const std::string& with) {
  return local_with("enabled: true, users: [{" + kUser + "}], " + with);
}
std::string app_with(const std::string& with) { return "apps: [{type: proxy, " + with + "}]\n"; }
const std::string kApp = "name: hr, routePatterns: [/], upstream: 'http://10.0.0.5'";
std::string app(const std::string& more) { return user(kUser) + app_with(kApp + ", " + more); }
std::string server(const std::string& with) {
  return app_with("name: hr, routePatterns: [/], upstream: ['http://a.test', {" + with + "}]");
}
std::string header(const std::string& with) { return app("headers: [{" + with + "}]"); }
std::string policy(const std::string& with) { return app("policies: [{location: /, " + with + "}]"); }
std::string authentication(const std::string& with) { return policy("authentication: {" + with + "}"); }
std::string authorization(const std::string& with) { return policy("authorization: {" + with + "}"); }
std::string rule(const std::string& with) { return authorization("rules: [{" + with + "}]"); }

std::string cache_with(const std::string& with) {
  return cluster("disabled: false") + "caches: [{" + with + "}]\n";
}
const std::string kInCluster = "name: shared, type: cluster, cluster: {name: eu}";
std::string endpoint(const std::string& with) {
  return cache_with(kInCluster + ", endpoint: {" + with + "}");
}
const std::string kRedisPort = "address: '127.0.0.1:6379'";
// These need no cluster.
std::string redis_cache_with(const std::string& server, const std::string& more) {
  return "caches: [{name: r1, type: redis, redis: {" + server + "}, " + more + "}]\n";
}
const std::string kRedisServer = "addresses: ['r.test:6379']";
const std::string kSealed = "encryption: {keys: {current: " + kPskA + "}}";
std::string redis_server(const std::string& with) { return redis_cache_with(with, kSealed); }
std::string redis_cache(const std::string& more) { return redis_cache_with(kRedisServer, more); }

using Effect = std::function<bool(const Config&)>;
struct Row {
  std::string key;
  std::string good;  // "" for a key that is never good
  Effect effect;
  std::string bad;
  std::string problem;  // in one of the lines
};

const cluster::ClusterConfig& first_cluster(const Config& c) { return c.clusters.at(0); }
const redis::CacheConfig& first_cache(const Config& c) { return c.caches.at(0); }
const identity::OidcConnectorConfig& first_oidc(const Config& c) {
  return dynamic_cast<const identity::OidcConnectorConfig&>(*c.gateway.connectors.at(0));
}
const identity::LocalConnectorConfig& first_local(const Config& c) {
  return dynamic_cast<const identity::LocalConnectorConfig&>(*c.gateway.connectors.at(0));
}
const gateway::AppConfig& first_app(const Config& c) { return c.gateway.apps.at(0); }
const gateway::PolicyConfig& first_policy(const Config& c) { return first_app(c).policies.at(0); }
const gateway::Condition& first_condition(const Config& c) {
  return first_policy(c).rules.at(0).conditions.at(0);
}
const crypto::TlsProfile& first_profile(const Config& c) { return c.gateway.tls.at(0).profile; }

std::vector<Row> top_rows() {
  return {
      {"include", "include: [/more.yaml]", [](const Config& c) { return c.logger.json_output; },
       "include: [/none.yaml]", "include: opening /none.yaml"},
      {"version", "version: 0.1", [](const Config& c) { return c.version == "0.1"; }, "version: [1]",
       "version: expected a text or number, found a list"},
      {"url", "url: https://Login.test/",
       [](const Config& c) { return c.gateway.url == "https://login.test"; }, "url: https://login.test/x",
       "url: expected an origin"},
      {"compatibility", "compatibility: 0.4",
       [](const Config& c) { return c.gateway.compatibility == Compatibility::v0_4; }, "compatibility: 0.9",
       "compatibility: expected"},
      {"configuration", "configuration: {}", [](const Config& c) { return c.source == Config::Source::file; },
       "configuration: a", "configuration: expected a map"},
      {"configuration.source", "configuration: {source: cluster}",
       [](const Config& c) { return c.source == Config::Source::cluster && c.control_plane.enabled; },
       "configuration: {source: git}", "configuration.source: expected"},
      {"configuration.workingCopy", "configuration: {source: cluster, workingCopy: true}",
       [](const Config& c) { return c.has_working_copy; }, "configuration: {workingCopy: a}",
       "configuration.workingCopy: expected"},
      {"features", "features: {experimental.clusters: Enabled}",
       [](const Config& c) { return c.clusters_enabled; }, "features: on",
       "features: expected a map of feature flags, found \"on\""},
      {"node", "node: {}", [](const Config& c) { return c.node.name.empty(); }, "node: a",
       "node: expected a map"},
      {"node.name", "node: {name: edge-1}", [](const Config& c) { return c.node.name == "edge-1"; },
       "node: {name: ''}", "node.name: expected a name of at most 64 bytes"},
      {"node.region", "node: {region: eu}", [](const Config& c) { return c.node.region == "eu"; },
       "node: {region: [eu]}", "node.region: expected a region of at most 64 bytes"},
      {"node.zone", "node: {zone: eu-1}", [](const Config& c) { return c.node.zone == "eu-1"; },
       "node: {zone: " + std::string(65, 'z') + "}", "node.zone: expected a zone of at most 64 bytes"},
      {"strictReferences", "strictReferences: true", [](const Config& c) { return c.has_strict_references; },
       "strictReferences: maybe", "strictReferences: expected true or false"},
      {"guidedEdits", "guidedEdits: true", [](const Config& c) { return c.has_guided_edits; },
       "guidedEdits: maybe", "guidedEdits: expected true or false"},
      {"adminTables", "adminTables: true", [](const Config& c) { return c.has_admin_tables; },
       "adminTables: maybe", "adminTables: expected true or false"},
      {"guardFormerDatabase", "guardFormerDatabase: true",
       [](const Config& c) { return c.guards_former_database; }, "guardFormerDatabase: maybe",
       "guardFormerDatabase: expected true or false"},
      {"history", "history: {}", [](const Config& c) { return !c.gateway.history.enabled; }, "history: 7",
       "history: expected"},
      {"history.enabled", "history: {enabled: true}",
       [](const Config& c) { return c.gateway.history.enabled; }, "history: {enabled: 7}",
       "history.enabled: expected true or false"},
      {"history.retention", "history: {retention: 48h}",
       [](const Config& c) { return c.gateway.history.retention == 48h; }, "history: {retention: long}",
       "history.retention: expected"},
      {"history.toolBodies", "history: {enabled: true, toolBodies: true}",
       [](const Config& c) { return c.gateway.history.keeps_tool_bodies; }, "history: {toolBodies: 7}",
       "history.toolBodies: expected true or false"},
      {"workers", "workers: 3", [](const Config& c) { return c.workers == 3; }, "workers: many",
       "workers: expected a whole number from 0 to 1024"},
      {"control", "control: {}", [](const Config& c) { return c.control.enabled && c.control.is_default; },
       "control: off", "control: expected a map"},
      {"control.disabled", "control: {disabled: true}", [](const Config& c) { return !c.control.enabled; },
       "control: {disabled: perhaps}", "control.disabled: expected true or false"},
      {"control.socket", "control: {socket: door.sock}",
       [](const Config& c) { return c.control.socket == "/etc/kith/door.sock" && !c.control.is_default; },
       "control: {socket: " + std::string(104, 's') + "}",
       "control.socket: expected the path of a Unix socket, at most 103 bytes"},
      {"admin", "admin: {}", [](const Config& c) { return !c.admin.enabled; }, "admin: on",
       "admin: expected a map"},
      {"admin.address", "admin: {address: '127.0.0.1:9090'}",
       [](const Config& c) { return c.admin.enabled && c.admin.port == 9090; },
       "admin: {address: '127.0.0.1:9443'}", "admin.address: is taken by http.address"},
      {"admin.tls", "admin: {address: ':9090', tls: front}\n" + profile("certFile: /c.pem, keyFile: /k.pem"),
       [](const Config& c) { return c.admin.tls == "front"; }, "admin: {address: ':9090', tls: back}",
       "admin.tls: there is no TLS profile named"},
      {"admin.hosts", "admin: {hosts: [admin.test]}",
       [](const Config& c) { return c.gateway.dashboard_hosts.at(0) == "admin.test"; },
       "admin: {hosts: ['https://admin.test']}", "admin.hosts[0]: expected a host name"},
      {"events", "events: {}", [](const Config& c) { return c.events_cluster.empty(); }, "events: eu",
       "events: expected a map"},
      {"events.cluster", cluster("disabled: false") + "events: {cluster: {name: eu}}",
       [](const Config& c) { return c.events_cluster == "eu"; },
       cluster("disabled: false") + "events: {cluster: {}}", "events.cluster.name: is missing"},
      {"events.cluster.name", cluster("disabled: false") + "events: {cluster: {name: eu}}",
       [](const Config& c) { return events_cluster_name(c) == "eu"; },
       cluster("disabled: false") + "events: {cluster: {name: us}}",
       "events.cluster.name: there is no cluster named"},
      {"events.share", cluster("disabled: false") + "events: {share: {}}",
       [](const Config& c) { return !c.reach.shares_keys; },
       cluster("disabled: false") + "events: {share: all}",
       "events.share: expected a map"},
      {"events.share.certificates", cluster("disabled: false") + "events: {share: {certificates: true}}",
       [](const Config& c) { return c.reach.shares_certificates == true; },
       cluster("disabled: false") + "events: {share: {certificates: some}}",
       "events.share.certificates: expected true or false"},
      {"events.share.mcpAccounts", cluster("disabled: false") + "events: {share: {mcpAccounts: true}}",
       [](const Config& c) { return c.reach.shares_accounts == true; },
       cluster("disabled: false") + "events: {share: {mcpAccounts: some}}",
       "events.share.mcpAccounts: expected true or false"},
      {"events.share.personalKeys", cluster("disabled: false") + "events: {share: {personalKeys: true}}",
       [](const Config& c) { return c.reach.shares_keys == true; },
       cluster("disabled: false") + "events: {share: {personalKeys: some}}",
       "events.share.personalKeys: expected true or false"},
      {"users", cluster("disabled: false") + "users: {}",
       [](const Config& c) { return c.reach.users_cluster.empty(); },
       cluster("disabled: false") + "users: eu",
       "users: expected a map"},
      {"users.cluster", cluster("disabled: false") + "users: {cluster: {name: eu}}",
       [](const Config& c) { return c.reach.users_cluster == "eu"; },
       cluster("disabled: false") + "users: {cluster: {}}",
       "users.cluster.name: is missing"},
      {"users.cluster.name", cluster("disabled: false") + "users: {cluster: {name: eu}}",
       [](const Config& c) { return c.reach.users_cluster == "eu"; },
       cluster("disabled: false") + "users: {cluster: {name: us}}",
       "users.cluster.name: there is no cluster named"},
      {"users.redis", cluster("disabled: false") + "users: {redis: {}}",
       [](const Config& c) { return !c.reach.shares_by_redis; },
       cluster("disabled: false") + "users: {redis: shared}",
       "users.redis: expected a map"},
      {"users.redis.enabled", cluster("disabled: false") + "users: {redis: {enabled: false}}",
       [](const Config& c) { return c.reach.shares_by_redis == false; },
       cluster("disabled: false") + "users: {redis: {enabled: true}}",
       "users.redis.enabled: is for nodes without a cluster"},
      {"users.redis.cache", cluster("disabled: false") + "users: {redis: {enabled: false, cache: r}}",
       [](const Config& c) { return c.reach.users_cache == "r"; },
       cluster("disabled: false") + "users: {redis: {cache: r}}",
       "users.redis.cache: is for nodes without a cluster"},
      {"http", "http:", [](const Config& c) { return c.gateway.http.port == 9443; }, "http: []",
       "http: expected a map, found a list"},
      {"tls", "tls: {a: {}}", [](const Config& c) { return c.gateway.tls.at(0).name == "a"; }, "tls: front",
       "tls: expected a map of TLS profiles by name, found \"front\""},
      {"health", "health: {}", [](const Config& c) { return c.gateway.health.heartbeat; }, "health: yes",
       "health: expected a map"},
      {"logger", "logger: {}", [](const Config& c) { return c.logger.level == Level::info; }, "logger: debug",
       "logger: expected a map"},
      {"session", "session: {}", [](const Config& c) { return c.gateway.session.max_timeout == 24h; },
       "session: local", "session: expected a map"},
      {"singleLogout", "singleLogout: {}",
       [](const Config& c) { return c.gateway.single_logout.logout_url.empty(); }, "singleLogout: /out",
       "singleLogout: expected a map"},
      {"clusters", "features: {experimental.clusters: 'true'}\nclusters: []",
       [](const Config& c) { return c.clusters.empty(); },
       "features: {experimental.clusters: true}\nclusters: eu",
       "clusters: expected a list of clusters, found \"eu\""},
      {"connectors", "connectors: []", [](const Config& c) { return c.gateway.connectors.empty(); },
       "connectors: {name: corp}", "connectors: expected a list of connectors, found a map"},
      {"apps", "apps:", [](const Config& c) { return c.gateway.apps.empty(); }, "apps: {name: hr}",
       "apps: expected a list of applications, found a map"},
      {"health.location", "health: {location: /livez}",
       [](const Config& c) { return c.gateway.health.location == "/livez"; }, "health: {location: livez}",
       "health.location: expected a path such as /status"},
      {"health.heartbeat", "health: {heartbeat: {}}",
       [](const Config& c) { return c.gateway.health.heartbeat; }, "health: {heartbeat: 5m}",
       "health.heartbeat: expected a map, found \"5m\""},
      {"health.heartbeat.disabled", "health: {heartbeat: {disabled: true}}",
       [](const Config& c) { return !c.gateway.health.heartbeat; }, "health: {heartbeat: {disabled: 1}}",
       "health.heartbeat.disabled: expected true or false, found \"1\""},
      {"health.heartbeat.interval", "health: {heartbeat: {interval: 5m}}",
       [](const Config& c) { return c.gateway.health.heartbeat_interval == 5min; },
       "health: {heartbeat: {interval: 10ms}}", "found \"10ms\" (at least 1s)"},
      {"health.heartbeat.logLevel", "health: {heartbeat: {logLevel: debug}}",
       [](const Config& c) { return c.gateway.health.heartbeat_level == Level::debug; },
       "health: {heartbeat: {logLevel: warn}}",
       "health.heartbeat.logLevel: expected info or debug, found \"warn\""},
      {"logger.level", "logger: {level: WARN}", [](const Config& c) { return c.logger.level == Level::warn; },
       "logger: {level: wran}", "found \"wran\" (did you mean \"warn\"?)"},
      {"logger.jsonOutput", "logger: {jsonOutput: true}",
       [](const Config& c) { return c.logger.json_output; }, "logger: {jsonOutput: json}",
       "logger.jsonOutput: expected true or false"},
      {"logger.logSessionID", "logger: {logSessionID: true}",
       [](const Config& c) { return c.logger.log_session_id; }, "logger: {logSessionID: id}",
       "logger.logSessionID: expected true or false"},
      {"logger.timeFormat", "logger: {timeFormat: rfc1123}",
       [](const Config& c) { return c.logger.time_format == "rfc1123"; }, "logger: {timeFormat: epoch}",
       "logger.timeFormat: expected a layout's name such as RFC3339Nano"},
      {"logger.fieldOrdering", "logger: {fieldOrdering: {}}",
       [](const Config& c) { return !c.logger.field_ordering; }, "logger: {fieldOrdering: true}",
       "logger.fieldOrdering: expected a map"},
      {"logger.fieldOrdering.enabled", "logger: {fieldOrdering: {enabled: true}}",
       [](const Config& c) { return c.logger.field_ordering; }, "logger: {fieldOrdering: {enabled: on}}",
       "logger.fieldOrdering.enabled: expected true or false"},
      {"singleLogout.logoutURL", "singleLogout: {logoutURL: 'https://a.test/out'}",
       [](const Config& c) { return c.gateway.single_logout.logout_url == "https://a.test/out"; },
       "singleLogout: {logoutURL: /out}", "singleLogout.logoutURL: expected an absolute URL"},
      {"singleLogout.freshLogin", "singleLogout: {freshLogin: true}",
       [](const Config& c) { return c.gateway.single_logout.demands_fresh_login; },
       "singleLogout: {freshLogin: often}", "singleLogout.freshLogin: expected true or false"},
      {"singleLogout.postLogout", "singleLogout: {postLogout: {}}",
       [](const Config& c) { return c.gateway.single_logout.post_logout_redirect_url.empty(); },
       "singleLogout: {postLogout: 'https://a.test/'}", "singleLogout.postLogout: expected a map"},
      {"singleLogout.postLogout.redirectURL",
       "singleLogout: {postLogout: {redirectURL: 'https://w.test/bye'}}",
       [](const Config& c) {
         return c.gateway.single_logout.post_logout_redirect_url == "https://w.test/bye";
       },
       "singleLogout: {postLogout: {redirectURL: 'ftp://w.test/'}}", "expected an absolute URL"},
      {"singleLogout.postLogoutRedirectURL", "singleLogout: {postLogoutRedirectURL: 'https://w.test/bye'}",
       [](const Config& c) {
         return c.gateway.single_logout.post_logout_redirect_url == "https://w.test/bye";
       },
       "singleLogout: {postLogoutRedirectURL: 'https://w.test/bye', postLogout: {redirectURL: "
       "'https://w.test/'}}",
       "is the old spelling of singleLogout.postLogout.redirectURL, and both are given"},
  };
}

std::vector<Row> http_rows() {
  using Prefer = http::RoutingConfig::Prefer;
  using Lost = http::RoutingConfig::Lost;
  const std::string routing = "features: {experimental.clusters: true}\n";
  return {
      {"http.address", http("address: '[::1]:8443'"),
       [](const Config& c) { return c.gateway.http.host == "::1" && c.gateway.http.port == 8443; },
       http("address: 'example.test:80'"), "found \"example.test:80\" (the host is not an IP address)"},
      {"http.tls", http("tls: front") + profile("certFile: /c.pem, keyFile: /k.pem"),
       [](const Config& c) { return c.gateway.http.tls == "front"; },
       http("tls: front") + profile("caFile: /c.pem"), "has no certFile and keyFile to serve with"},
      {"http.readTimeoutSeconds", http("readTimeoutSeconds: 7"),
       [](const Config& c) { return c.gateway.http.server.read_timeout == 7s; },
       http("readTimeoutSeconds: 7s"),
       "http.readTimeoutSeconds: expected whole seconds from 0 to 86400, found \"7s\""},
      {"http.readHeaderTimeoutSeconds", http("readHeaderTimeoutSeconds: 0"),
       [](const Config& c) { return c.gateway.http.server.read_header_timeout == 0s; },
       http("readHeaderTimeoutSeconds: -1"), "http.readHeaderTimeoutSeconds: expected whole seconds"},
      {"http.writeTimeoutSeconds", http("writeTimeoutSeconds: 9"),
       [](const Config& c) { return c.gateway.http.server.write_timeout == 9s; },
       http("writeTimeoutSeconds: 1e9"), "http.writeTimeoutSeconds: expected whole seconds"},
      {"http.idleTimeoutSeconds", http("idleTimeoutSeconds: 90"),
       [](const Config& c) { return c.gateway.http.server.idle_timeout == 90s; },
       http("idleTimeoutSeconds: 86401"), "http.idleTimeoutSeconds: expected whole seconds"},
      {"http.endpointTimeoutSeconds", http("endpointTimeoutSeconds: 3"),
       [](const Config& c) { return c.gateway.http.endpoint_timeout == 3s; },
       http("endpointTimeoutSeconds: ''"), "http.endpointTimeoutSeconds: expected whole seconds"},
      {"http.accessLog", http("accessLog:"), [](const Config& c) { return c.gateway.http.access_log; },
       http("accessLog: false"), "http.accessLog: expected a map, found \"false\""},
      {"http.accessLog.disabled", http("accessLog: {disabled: true}"),
       [](const Config& c) { return !c.gateway.http.access_log; }, http("accessLog: {disabled: no}"),
       "http.accessLog.disabled: expected true or false, found \"no\""},
      {"http.accessLog.level", http("accessLog: {level: debug}"),
       [](const Config& c) { return c.gateway.http.access_log_level == Level::debug; },
       http("accessLog: {level: warn}"), "http.accessLog.level: expected debug, info or error"},
      {"http.accessLog.healthChecks", http("accessLog: {healthChecks: changes}"),
       [](const Config& c) { return !c.gateway.http.logs_each_health_check; },
       http("accessLog: {healthChecks: none}"), "http.accessLog.healthChecks: expected all or changes"},
      {"http.trustedProxies", http("trustedProxies: [10.0.0.0/8, '::1']"),
       [](const Config& c) {
         return c.gateway.http.trusted_proxies == std::vector<std::string>{"10.0.0.0/8", "::1"};
       },
       http("trustedProxies: [10.0.0.0/33]"), "http.trustedProxies[0]: expected an IP address or a network"},
      {"http.forwardedHost", http("forwardedHost: true, trustedProxies: [10.0.0.0/8]"),
       [](const Config& c) { return c.gateway.http.forwarded_host; }, http("forwardedHost: true"),
       "http.forwardedHost: needs trustedProxies"},
      {"http.proxyProtocol", http("proxyProtocol: true, trustedProxies: [10.0.0.0/8]"),
       [](const Config& c) { return c.gateway.http.proxy_protocol; }, http("proxyProtocol: true"),
       "http.proxyProtocol: needs trustedProxies"},
      {"http.http2", http("http2: {}"), [](const Config& c) { return c.gateway.http.server.http2; },
       http("http2: true"), "http.http2: expected a map"},
      {"http.http2.disabled", http("http2: {disabled: true}"),
       [](const Config& c) { return !c.gateway.http.server.http2; }, http("http2: {disabled: 2}"),
       "http.http2.disabled: expected true or false"},
      {"http.http2.maxConcurrentStreams", http("http2: {maxConcurrentStreams: 10}"),
       [](const Config& c) { return c.gateway.http.server.max_streams == 10; },
       http("http2: {maxConcurrentStreams: 0}"),
       "http.http2.maxConcurrentStreams: expected a whole number from 1 to 1000"},
      {"http.limits", http("limits: {}"),
       [](const Config& c) { return c.gateway.http.server.max_headers == 100; }, http("limits: 5"),
       "http.limits: expected a map"},
      {"http.limits.headBytes", http("limits: {headBytes: 4096}"),
       [](const Config& c) { return c.gateway.http.server.max_head_bytes == 4096; },
       http("limits: {headBytes: 10}"), "http.limits.headBytes: expected a whole number from 1024 to 65536"},
      {"http.limits.headers", http("limits: {headers: 50}"),
       [](const Config& c) { return c.gateway.http.server.max_headers == 50; },
       http("limits: {headers: many}"), "http.limits.headers: expected a whole number"},
      {"http.limits.connections", http("limits: {connections: 10}"),
       [](const Config& c) { return c.gateway.http.server.max_connections == 10; },
       http("limits: {connections: 0}"), "http.limits.connections: expected a whole number"},
      {"http.limits.bodyBytes", http("limits: {bodyBytes: 1000000}"),
       [](const Config& c) { return c.gateway.http.server.max_body_bytes == 1'000'000; },
       http("limits: {bodyBytes: 1M}"), "http.limits.bodyBytes: expected a whole number"},
      {"http.limits.connectionsPerClient", http("limits: {connectionsPerClient: 100}"),
       [](const Config& c) { return c.gateway.http.server.max_connections_per_client == 100; },
       http("limits: {connectionsPerClient: -1}"),
       "http.limits.connectionsPerClient: expected a whole number"},
      {"http.limits.memoryMiB", http("limits: {memoryMiB: 512}"),
       [](const Config& c) { return c.gateway.http.server.max_memory_mib == 512; },
       http("limits: {memoryMiB: 1GiB}"), "http.limits.memoryMiB: expected a whole number"},
      {"http.limits.bodyBytesPerSecond", http("limits: {bodyBytesPerSecond: 0}"),
       [](const Config& c) { return c.gateway.http.server.min_body_rate == 0; },
       http("limits: {bodyBytesPerSecond: 1k}"), "http.limits.bodyBytesPerSecond: expected a whole number"},
      {"http.drain", http("drain: {}"), [](const Config& c) { return c.gateway.http.drain_delay == 1s; },
       http("drain: 5s"), "http.drain: expected a map"},
      {"http.drain.delay", http("drain: {delay: 3s}"),
       [](const Config& c) { return c.gateway.http.drain_delay == 3s; }, http("drain: {delay: 1h}"),
       "(at most 5m)"},
      {"http.drain.timeout", http("drain: {timeout: 1m}"),
       [](const Config& c) { return c.gateway.http.drain_timeout == 1min; }, http("drain: {timeout: soon}"),
       "http.drain.timeout: expected a duration"},
      {"http.drain.beforeRestart", http("drain: {beforeRestart: withMembers}"),
       [](const Config& c) { return !c.gateway.http.drains_alone; }, http("drain: {beforeRestart: never}"),
       "http.drain.beforeRestart: expected always or withMembers"},
      {"http.routing", http("routing: {}"), [](const Config& c) { return !c.gateway.http.routing.enabled; },
       http("routing: true"), "http.routing: expected a map"},
      {"http.routing.enabled",
       cluster("disabled: false") + http("routing: {enabled: true, cluster: {name: eu}}"),
       [](const Config& c) { return c.gateway.http.routing.enabled; }, http("routing: {enabled: maybe}"),
       "http.routing.enabled: expected true or false"},
      {"http.routing.type", http("routing: {type: cluster}"),
       [](const Config& c) { return !c.gateway.http.routing.enabled; }, http("routing: {type: group}"),
       "http.routing.type: expected cluster, found \"group\""},
      {"http.routing.cluster", http("routing: {cluster: {}}"),
       [](const Config& c) { return c.gateway.http.routing.cluster.empty(); }, http("routing: {cluster: eu}"),
       "http.routing.cluster: expected a map"},
      {"http.routing.cluster.name", cluster("disabled: false") + http("routing: {cluster: {name: eu}}"),
       [](const Config& c) { return c.gateway.http.routing.cluster == "eu"; },
       cluster("disabled: true") + http("routing: {enabled: true, cluster: {name: eu}}"),
       "http.routing.cluster.name: the cluster \"eu\" is disabled"},
      {"http.routing.prefer", http("routing: {prefer: forward}"),
       [](const Config& c) { return c.gateway.http.routing.prefer == Prefer::forward; },
       http("routing: {prefer: push}"), "http.routing.prefer: expected pull or forward"},
      {"http.routing.wait", http("routing: {wait: 25ms}"),
       [](const Config& c) { return c.gateway.http.routing.wait == 25ms; }, http("routing: {wait: 1h}"),
       "(at most 10s)"},
      {"http.routing.timeout", http("routing: {timeout: 5s}"),
       [](const Config& c) { return c.gateway.http.routing.timeout == 5s; }, http("routing: {timeout: 0}"),
       "(at least 1ms)"},
      {"http.routing.onLost", http("routing: {onLost: stale}"),
       [](const Config& c) { return c.gateway.http.routing.lost == Lost::stale; },
       http("routing: {onLost: ignore}"), "http.routing.onLost: expected reauth, stale or fail"},
      {"tls.<name>.certFile", profile("certFile: /c.pem, keyFile: /k.pem"),
       [](const Config& c) { return !first_profile(c).certificate_pem.empty(); },
       profile("certFile: /none.pem"),
       "tls.front.certFile: expected a PEM file that can be read, found \"/none.pem\" (opening /none.pem"},
      {"tls.<name>.keyFile", profile("certFile: /c.pem, keyFile: <pem-key>"),
       [](const Config& c) { return !first_profile(c).private_key_pem.empty(); },
       profile("certFile: /c.pem, keyFile: /other.pem"), "tls.front: not a usable profile"},
      {"tls.<name>.caFile", profile("caFile: rel.pem"),
       [](const Config& c) { return !first_profile(c).ca_pem.empty(); }, profile("caFile: /text"),
       "(it holds no PEM block)"},
      {"tls.<name>.clientCAFiles",
       profile("certFile: /c.pem, keyFile: /k.pem, clientAuth: RequireAndVerifyClientCert, clientCAFiles: "
               "[/c.pem]"),
       [](const Config& c) { return !first_profile(c).client_ca_pem.empty(); },
       profile("clientCAFiles: /c.pem"), "tls.front.clientCAFiles: expected a list of PEM files"},
      // test_tls_revocation.py has real lists.
      {"tls.<name>.clientCRLFiles", "", {}, profile("clientCRLFiles: [/text]"),
       "tls.front.clientCRLFiles: needs a clientAuth that verifies"},
      {"tls.<name>.enabledCiphers", profile("enabledCiphers: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256]"),
       [](const Config& c) { return first_profile(c).ciphers == "ECDHE-RSA-AES128-GCM-SHA256"; },
       profile("enabledCiphers: [TLS_RSA_WITH_RC4_128_SHA]"),
       "tls.front.enabledCiphers[0]: expected an ECDHE suite"},
      {"tls.<name>.clientAuth", profile("clientAuth: requestclientcert"),
       [](const Config& c) {
         return first_profile(c).client_auth == crypto::TlsProfile::ClientAuth::request;
       },
       profile("clientAuth: VerifyClientCertIfGiven"), "tls.front.clientAuth: needs clientCAFiles"},
      {"tls.<name>.minVersion", profile("minVersion: 1.3"),
       [](const Config& c) { return first_profile(c).min_version == 13; }, profile("minVersion: '1.1'"),
       "tls.front.minVersion: expected 1.2 or 1.3, found \"1.1\""},
      {"tls.<name>.serverName", profile("serverName: App.test"),
       [](const Config& c) { return first_profile(c).server_name == "app.test"; },
       profile("serverName: 10.0.0.5"), "tls.front.serverName: expected a host such as app.example.test"},
      {"tls.<name>.systemCAs", profile("caFile: /c.pem, systemCAs: false"),
       [](const Config& c) { return !first_profile(c).system_cas; }, profile("systemCAs: false"),
       "tls.front: not a usable profile"},
      {"tls.<name>.ocspStapling", profile("certFile: /c.pem, keyFile: /k.pem, ocspStapling: true"),
       [](const Config& c) { return first_profile(c).ocsp_stapling; },
       profile("caFile: /c.pem, ocspStapling: true"), "tls.front.ocspStapling: needs certFile and keyFile"},
      {"http.hosts", hosts("{name: A.test, tls: front}, {default: true, tls: front}"),
       [](const Config& c) { return c.gateway.http.hosts.size() == 2; },
       http("tls: front, hosts: [{name: a.test, tls: front}]") + profile("certFile: /c.pem, keyFile: /k.pem"),
       "http.hosts: stands in place of http.tls"},
      {"http.hosts[].name", hosts("{name: '*.A.test', tls: front}"),
       [](const Config& c) { return c.gateway.http.hosts.at(0).name == "*.a.test"; },
       hosts("{name: 'a.test.', tls: front}"),
       "http.hosts[0].name: expected a host such as app.example.test"},
      {"http.hosts[].tls", hosts("{name: a.test, tls: front}"),
       [](const Config& c) { return c.gateway.http.hosts.at(0).tls == "front"; },
       hosts("{name: a.test, tls: back}"), "http.hosts[0].tls: there is no TLS profile named \"back\""},
      {"http.hosts[].default", hosts("{name: a.test, default: true, tls: front}"),
       [](const Config& c) { return c.gateway.http.hosts.at(0).is_default; },
       hosts("{default: true, tls: front}, {default: true, tls: front}"),
       "http.hosts[1]: the default is http.hosts[0] already"},
  };
}

std::vector<Row> session_rows() {
  using SameSite = gateway::CookieConfig::SameSite;
  using Store = gateway::SessionConfig::Store;
  auto store = [](const std::string& with) { return session("store: {" + with + "}"); };
  return {
      {"session.cookie", session("cookie:"),
       [](const Config& c) { return c.gateway.session.cookie.name.empty(); }, session("cookie: sid"),
       "session.cookie: expected a map"},
      {"session.cookie.name", session("cookie: {name: maverics_session}"),
       [](const Config& c) { return c.gateway.session.cookie.name == "maverics_session"; },
       session("cookie: {name: 'a b'}"), "session.cookie.name: expected a cookie name"},
      {"session.cookie.domain", session("cookie: {domain: .Example.test}"),
       [](const Config& c) { return c.gateway.session.cookie.domain == ".example.test"; },
       session("cookie: {domain: 10.0.0.1}"), "session.cookie.domain: expected a domain"},
      {"session.cookie.disableHTTPOnly", session("cookie: {disableHTTPOnly: true}"),
       [](const Config& c) { return c.gateway.session.cookie.disable_http_only; },
       session("cookie: {disableHTTPOnly: 'off'}"), "session.cookie.disableHTTPOnly: expected true or false"},
      {"session.cookie.disableSecure", session("cookie: {disableSecure: true}"),
       [](const Config& c) { return c.gateway.session.cookie.disable_secure; },
       session("cookie: {disableSecure: true, name: __Host-x}"),
       "session.cookie.name: a name with this prefix"},
      {"session.cookie.sameSite", session("cookie: {sameSite: none}"),
       [](const Config& c) { return c.gateway.session.cookie.same_site == SameSite::none; },
       session("cookie: {sameSite: None, disableSecure: true}"),
       "session.cookie.sameSite: None needs Secure"},
      {"session.lifetime", session("lifetime: {}"),
       [](const Config& c) { return c.gateway.session.idle_timeout == 0s; }, session("lifetime: 8h"),
       "session.lifetime: expected a map"},
      {"session.lifetime.maxTimeout", session("lifetime: {maxTimeout: 8h}"),
       [](const Config& c) { return c.gateway.session.max_timeout == 8h; },
       session("lifetime: {maxTimeout: 0}"), "(at least 1s)"},
      {"session.lifetime.idleTimeout", session("lifetime: {idleTimeout: 1h30m}"),
       [](const Config& c) { return c.gateway.session.idle_timeout == 90min; },
       session("lifetime: {idleTimeout: 20 minutes}"), "session.lifetime.idleTimeout: expected a duration"},
      {"session.dpopReplayCheck", session("dpopReplayCheck: node"),
       [](const Config& c) { return !c.gateway.session.shares_dpop_proofs; },
       session("dpopReplayCheck: never"), "session.dpopReplayCheck: expected"},
      {"session.maxPerUser", session("maxPerUser: 20"),
       [](const Config& c) { return c.gateway.session.max_per_user == 20; }, session("maxPerUser: 1001"),
       "session.maxPerUser: expected"},
      {"session.store", session("store:"),
       [](const Config& c) { return c.gateway.session.store == Store::local; }, session("store: cluster"),
       "session.store: expected a map"},
      {"session.store.type", cluster("disabled: false") + store("type: cluster, cluster: {name: eu}"),
       [](const Config& c) { return c.gateway.session.store == Store::cluster; }, store("type: sql"),
       "session.store.type: expected local, cluster or redis, found \"sql\""},
      {"session.store.redis", redis_cache(kSealed) + store("type: redis, redis: {cache: r1}"),
       [](const Config& c) { return c.gateway.session.store == Store::redis; }, store("type: redis"),
       "session.store.redis.cache: is missing: expected the name of a cache of the type redis"},
      {"session.store.redis.cache", redis_cache(kSealed) + store("type: redis, redis: {cache: r1}"),
       [](const Config& c) { return c.gateway.session.redis_cache == "r1"; },
       redis_cache(kSealed) + store("type: redis, redis: {cache: r2}"),
       "there is no cache of the type redis named \"r2\", did you mean \"r1\"?"},
      {"session.store.local", store("local: {}"),
       [](const Config& c) { return c.gateway.session.local_capacity == 50'000; }, store("local: 5"),
       "session.store.local: expected a map"},
      {"session.store.local.capacity", store("local: {capacity: 20000}"),
       [](const Config& c) { return c.gateway.session.local_capacity == 20'000; },
       store("local: {capacity: 0}"), "session.store.local.capacity: expected a whole number from 1"},
      {"session.store.local.persist", store("local: {persist: true}"),
       [](const Config& c) { return c.gateway.session.persists_locally; }, store("local: {persist: 7}"),
       "session.store.local.persist: expected true or false"},
      {"session.store.cluster", store("cluster: {}"),
       [](const Config& c) { return c.gateway.session.cluster.empty(); }, store("cluster: eu"),
       "session.store.cluster: expected a map"},
      {"session.store.cluster.name", cluster("disabled: false") + store("type: cluster, cluster: {name: eu}"),
       [](const Config& c) { return c.gateway.session.cluster == "eu"; },
       cluster("disabled: false") + store("type: cluster, cluster: {name: ue}"),
       "there is no cluster named \"ue\", did you mean \"eu\"?"},
      {"session.store.cluster.ack", store("cluster: {ack: all}"),
       [](const Config& c) { return c.gateway.session.ack == state::AckLevel::all; },
       store("cluster: {ack: two}"),
       "session.store.cluster.ack: expected local, journal, fsync, one, zone or all"},
      {"session.store.cluster.capacity", store("cluster: {capacity: 5000000}"),
       [](const Config& c) { return c.gateway.session.cluster_capacity == 5'000'000; },
       store("cluster: {capacity: 0}"),
       "session.store.cluster.capacity: expected a whole number from 1 to 1000000000"},
      {"session.store.cluster.maxMemoryMiB", store("cluster: {maxMemoryMiB: 4096}"),
       [](const Config& c) { return c.gateway.session.cluster_memory_mib == 4096; },
       store("cluster: {maxMemoryMiB: 4GiB}"),
       "session.store.cluster.maxMemoryMiB: expected a whole number from 1 to 1000000"},
      {"session.maxLifetimeSeconds", session("maxLifetimeSeconds: 3600"),
       [](const Config& c) { return c.gateway.session.max_timeout == 1h; }, session("maxLifetimeSeconds: 1h"),
       "session.maxLifetimeSeconds: expected whole seconds"},
      {"session.idleTimeoutSeconds", session("idleTimeoutSeconds: 60"),
       [](const Config& c) { return c.gateway.session.idle_timeout == 1min; },
       session("idleTimeoutSeconds: 60, lifetime: {idleTimeout: 1m}"), "and both are given"},
      {"session.cookieDomain", session("cookieDomain: a.test"),
       [](const Config& c) { return c.gateway.session.cookie.domain == "a.test"; },
       session("cookieDomain: a..test"), "session.cookieDomain: expected a domain"},
      {"session.lifetime.evalMaxLifetimeSE",
       "",
       {},
       session("lifetime: {evalMaxLifetimeSE: {}}"),
       "session.lifetime.evalMaxLifetimeSE: expected either file or code"},
      {"session.lifetime.evalIdleTimeoutSE",
       "",
       {},
       session("lifetime: {evalIdleTimeoutSE: {}}"),
       "expected either file or code"},
      {"singleLogout.postLogout.postLogoutSE",
       "",
       {},
       "singleLogout: {postLogout: {postLogoutSE: {}}}",
       "expected either file or code"},
      {"singleLogout.postLogoutSE",
       "",
       {},
       "singleLogout: {postLogoutSE: {}}",
       "expected either file or code"},
  };
}

std::vector<Row> cluster_rows() {
  const std::string peer = "/dns/b.test/tcp/9450";
  return {
      {"clusters[].name", cluster("disabled: false"),
       [](const Config& c) { return first_cluster(c).name == "eu"; },
       cluster_with("name: 'e u'", kAddresses, "method: static", kPsk),
       "clusters[0].name: expected a name for the cluster"},
      {"clusters[].disabled", cluster("disabled: true"),
       [](const Config& c) { return first_cluster(c).disabled; }, cluster("disabled: 2"),
       "clusters[0].disabled: expected true or false"},
      {"clusters[].addresses", cluster("disabled: false"),
       [](const Config& c) { return first_cluster(c).data.port == 9451; },
       "features: {experimental.clusters: true}\nclusters: [{name: eu}]",
       "clusters[0]: the key \"addresses\" is missing"},
      {"clusters[].addresses.membership", cluster("disabled: false"),
       [](const Config& c) { return first_cluster(c).membership.text() == "/ip4/127.0.0.1/tcp/9450"; },
       addresses("membership: /ip4/127.0.0.1/udp/9450, data: /ip4/127.0.0.1/tcp/9451"),
       "clusters[0].addresses.membership: expected a multiaddr to listen on"},
      {"clusters[].addresses.data", addresses("membership: /ip6/::/tcp/9450, data: /ip6/::/tcp/9451"),
       [](const Config& c) { return first_cluster(c).data.text() == "/ip6/::/tcp/9451"; },
       addresses("membership: /ip6/::/tcp/9450, data: /ip6/::/tcp/9450"),
       "is taken by clusters[0].addresses.membership"},
      {"clusters[].addresses.advertise", addresses(kAddresses + ", advertise: {}"),
       [](const Config& c) { return !first_cluster(c).advertise_data; },
       addresses(kAddresses + ", advertise: a"), "clusters[0].addresses.advertise: expected a map"},
      {"clusters[].addresses.advertise.membership",
       addresses(kAddresses + ", advertise: {membership: " + peer + "}"),
       [](const Config& c) { return first_cluster(c).advertise_membership->host == "b.test"; },
       addresses(kAddresses + ", advertise: {membership: /ip4/1.2.3.4/tcp/0}"), "(the port is 0)"},
      {"clusters[].addresses.advertise.data", addresses(kAddresses + ", advertise: {data: " + peer + "}"),
       [](const Config& c) { return first_cluster(c).advertise_data->port == 9450; },
       addresses(kAddresses + ", advertise: {data: b.test}"),
       "clusters[0].addresses.advertise.data: expected a multiaddr"},
      {"clusters[].discovery", cluster("disabled: false"),
       [](const Config& c) { return first_cluster(c).discovery == cluster::ClusterConfig::Discovery::fixed; },
       "features: {experimental.clusters: true}\nclusters: [{name: eu}]",
       "clusters[0]: the key \"discovery\" is missing"},
      {"clusters[].discovery.method", discovery("method: Static"),
       [](const Config& c) { return first_cluster(c).discovery == cluster::ClusterConfig::Discovery::fixed; },
       discovery("method: gossip"), "clusters[0].discovery.method: expected static or srvdns"},
      {"clusters[].discovery.method", discovery("method: srvDNS, srvDNS: {names: [_a._tcp.test]}"),
       [](const Config& c) { return first_cluster(c).discovery == cluster::ClusterConfig::Discovery::srv; },
       discovery("method: SRVDNS"), "the method srvdns needs srvDNS.names"},
      {"clusters[].discovery.static", discovery("method: static, static: {}"),
       [](const Config& c) { return first_cluster(c).seeds.empty(); },
       discovery("method: static, static: []"), "clusters[0].discovery.static: expected a map"},
      {"clusters[].discovery.static.nodes", discovery("method: static, static: {nodes: []}"),
       [](const Config& c) { return first_cluster(c).seeds.empty(); },
       discovery("method: static, static: {nodes: b.test}"),
       "clusters[0].discovery.static.nodes: expected a list of members"},
      {"clusters[].discovery.static.nodes[].endpoints",
       discovery("method: static, static: {nodes: [{endpoints: {membership: " + peer + "}}]}"),
       [](const Config& c) { return first_cluster(c).seeds.size() == 1; },
       discovery("method: static, static: {nodes: [{endpoints: x}]}"), "nodes[0].endpoints: expected a map"},
      {"clusters[].discovery.static.nodes[].endpoints.membership",
       discovery("method: static, static: {nodes: [{endpoints: {membership: " + peer + "}}]}"),
       [](const Config& c) { return first_cluster(c).seeds.at(0).text() == "/dns/b.test/tcp/9450"; },
       discovery("method: static, static: {nodes: [{endpoints: {}}]}"), "the key \"membership\" is missing"},
      {"clusters[].failover", cluster("failover: {}"),
       [](const Config& c) {
         return first_cluster(c).failover.mode == cluster::FailoverConfig::Mode::active_active &&
                first_cluster(c).failover.serves_in_minority();
       },
       cluster("failover: off"), "clusters[0].failover: expected a map"},
      {"clusters[].failover.mode", cluster("failover: {mode: active_passive}"),
       [](const Config& c) {
         return first_cluster(c).failover.mode == cluster::FailoverConfig::Mode::active_passive &&
                !first_cluster(c).failover.serves_in_minority();
       },
       cluster("failover: {mode: passive}"), "clusters[0].failover.mode: expected"},
      {"clusters[].failover.minority", cluster("failover: {mode: active_active, minority: standby}"),
       [](const Config& c) { return !first_cluster(c).failover.serves_in_minority(); },
       cluster("failover: {minority: maybe}"), "clusters[0].failover.minority: expected"},
      {"clusters[].failover.lease", cluster("failover: {lease: 1500ms}"),
       [](const Config& c) { return first_cluster(c).failover.lease == 1500ms; },
       cluster("failover: {lease: 10ms}"), "clusters[0].failover.lease: expected"},
      {"clusters[].failover.priority", cluster("failover: {priority: [a, eu]}"),
       [](const Config& c) { return first_cluster(c).failover.priority.at(1) == "eu"; },
       cluster("failover: {mode: single_node, priority: a}"),
       "clusters[0].failover.priority: needs a leader"},
      {"clusters[].failover.failback", cluster("failover: {priority: a, failback: false}"),
       [](const Config& c) { return !first_cluster(c).failover.failback; },
       cluster("failover: {priority: a, failback: soon}"), "clusters[0].failover.failback: expected"},
      {"clusters[].failover.overlap", cluster("failover: {overlap: 20s}"),
       [](const Config& c) { return first_cluster(c).failover.overlap == 20s; },
       cluster("failover: {overlap: 1h}"), "clusters[0].failover.overlap: expected"},
      {"clusters[].forgetAfter", cluster("forgetAfter: 1h"),
       [](const Config& c) { return first_cluster(c).forget_after == 1h; }, cluster("forgetAfter: soon"),
       "clusters[0].forgetAfter: expected"},
      {"clusters[].forgetReplacedAfter", cluster("forgetReplacedAfter: 2h"),
       [](const Config& c) { return first_cluster(c).forget_replaced_after == 2h; },
       cluster("forgetReplacedAfter: soon"), "clusters[0].forgetReplacedAfter: expected"},
      {"clusters[].withdraw", cluster("withdraw: true"),
       [](const Config& c) { return first_cluster(c).withdraws_in_minority(); }, cluster("withdraw: often"),
       "clusters[0].withdraw: expected"},
      {"clusters[].serveWhileWithdrawn", cluster("serveWhileWithdrawn: true"),
       [](const Config& c) { return first_cluster(c).serves_withdrawn; },
       cluster("serveWhileWithdrawn: often"), "clusters[0].serveWhileWithdrawn: expected"},
      {"clusters[].failover.quorum", cluster("failover: {quorum: 3}"),
       [](const Config& c) { return first_cluster(c).failover.quorum == 3; },
       cluster("failover: {quorum: 8}"), "clusters[0].failover.quorum: expected a whole number from 1 to 7"},
      {"clusters[].failover.freshness", cluster("failover: {freshness: 30s}"),
       [](const Config& c) { return first_cluster(c).failover.freshness == 30s; },
       cluster("failover: {freshness: 2s, lease: 2s}"),
       "clusters[0].failover: freshness has to be above the lease"},
      {"clusters[].discovery.srvDNS", srv("names: [_a._tcp.test]"),
       [](const Config& c) { return first_cluster(c).srv.poll_interval == 30s; },
       discovery("method: srvdns, srvDNS: [_a._tcp.test]"), "clusters[0].discovery.srvDNS: expected a map"},
      {"clusters[].discovery.srvDNS.dnsAddress", srv("names: [_a._tcp.test], dnsAddress: '[::1]:5353'"),
       [](const Config& c) {
         const auto& dns = first_cluster(c).srv;
         return dns.dns_host == "::1" && dns.dns_port == 5353;
       },
       srv("names: [_a._tcp.test], dnsAddress: 10.0.0.53:99999"), "dnsAddress: expected HOST or HOST:PORT"},
      {"clusters[].discovery.srvDNS.dnsAddress", srv("names: [_a._tcp.test], dnsAddress: dns.test"),
       [](const Config& c) {
         const auto& dns = first_cluster(c).srv;
         return dns.dns_host == "dns.test" && dns.dns_port == 53;
       },
       srv("names: [_a._tcp.test], dnsAddress: 'a b:53'"), "dnsAddress: expected HOST or HOST:PORT"},
      {"clusters[].discovery.srvDNS.pollInterval", srv("names: [_a._tcp.test], pollInterval: 5s"),
       [](const Config& c) { return first_cluster(c).srv.poll_interval == 5s; },
       srv("names: [_a._tcp.test], pollInterval: 10ms"), "(at least 1s)"},
      {"clusters[].discovery.srvDNS.names", srv("names: [_A._tcp.Test., b.test]"),
       [](const Config& c) {
         return first_cluster(c).srv.names == std::vector<std::string>{"_a._tcp.test", "b.test"};
       },
       srv("names: [a..b]"), "expected the name of SRV records"},
      {"clusters[].discovery.srvdns", discovery("method: srvdns, srvdns: {names: _a._tcp.test}"),
       [](const Config& c) { return first_cluster(c).srv.names.size() == 1; },
       discovery("method: srvdns, srvdns: {names: [a.b]}, srvDNS: {names: [a.b]}"),
       "is the old spelling of clusters[0].discovery.srvDNS, and both are given"},
      {"clusters[].encryption", encryption(kPsk),
       [](const Config& c) { return first_cluster(c).psks.size() == 1; },
       "features: {experimental.clusters: true}\nclusters: [{name: eu}]",
       "clusters[0]: the key \"encryption\" is missing"},
      {"clusters[].encryption.psk", encryption("psk: [" + kPskA + ", " + kPskB + "]"),
       [](const Config& c) {
         return first_cluster(c).psks.size() == 2 && first_cluster(c).psks[0].size() == 32;
       },
       encryption("psk: 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"),
       "clusters[0].encryption.psk: expected a random key of 32 bytes as 64 hex digits, as `kith keygen psk` "
       "makes it, not one that repeats, found a value that is not shown"},
      {"clusters[].journal", journal(""),
       [](const Config& c) { return !first_cluster(c).journal.directory.empty(); },
       cluster("journal: /var/lib/kith"), "clusters[0].journal: expected a map"},
      {"clusters[].journal.directory", journal(""),
       [](const Config& c) { return first_cluster(c).journal.directory == "/var/lib/kith/main"; },
       cluster("journal: {keys: {current: " + kPskB + "}}"),
       "clusters[0].journal: a journal needs a directory"},
      {"clusters[].expectedNodes", cluster("expectedNodes: 3"),
       [](const Config& c) { return first_cluster(c).expected_nodes == 3U; }, cluster("expectedNodes: 0"),
       "clusters[0].expectedNodes: expected a whole number from 1 to 1024"},
      {"clusters[].journal.waitForMembers",
       cluster("journal: {directory: /var/lib/kith/main, waitForMembers: 1m, keys: {current: " + kPskB +
               "}}"),
       [](const Config& c) { return first_cluster(c).journal.wait_for_members == 1min; },
       cluster("journal: {directory: /var/lib/kith/main, waitForMembers: 2h, keys: {current: " + kPskB +
               "}}"),
       "clusters[0].journal.waitForMembers: expected a duration"},
      {"clusters[].journal.keys", journal(""),
       [](const Config& c) { return !first_cluster(c).journal.key.empty(); },
       cluster("journal: {directory: /var/lib/kith/main}"),
       "clusters[0].journal: a journal needs keys.current"},
      {"clusters[].journal.keys.current", journal(""),
       [](const Config& c) { return first_cluster(c).journal.key.size() == 32; },
       cluster("journal: {directory: /var/lib/kith/main, keys: {current: " + kPskA + "}}"),
       "clusters[0].journal.keys.current: is a pre-shared key of the mesh; it has to be another"},
      {"clusters[].journal.keys.old", journal(", old: [" + kPskA + "]"),
       [](const Config& c) { return first_cluster(c).journal.old_keys.size() == 1; },
       journal(", old: [short]"), "clusters[0].journal.keys.old[0]: expected a random key of 32 bytes"},
      {"clusters[].admission", cluster("admission: {}"),
       [](const Config& c) { return first_cluster(c).admission == cluster::AdmissionConfig{}; },
       cluster("admission: pinned"), "clusters[0].admission: expected a map"},
      {"clusters[].admission.mode", cluster("admission: {mode: pinned, nodes: [" + kNodeId + "]}"),
       [](const Config& c) {
         return first_cluster(c).admission.mode == cluster::AdmissionConfig::Mode::pinned;
       },
       cluster("admission: {mode: closed}"), "clusters[0].admission.mode: expected"},
      {"clusters[].admission.nodes", cluster("admission: {mode: pinned, nodes: [" + kNodeId + "]}"),
       [](const Config& c) { return first_cluster(c).admission.nodes.at(0).hex() == kNodeId; },
       cluster("admission: {mode: pinned, nodes: [a]}"),
       "clusters[0].admission.nodes[0]: expected a node's id"},
      {"clusters[].admission.banned", cluster("admission: {banned: [" + kNodeId + "]}"),
       [](const Config& c) { return first_cluster(c).admission.banned.at(0).hex() == kNodeId; },
       cluster("admission: {banned: [a]}"), "clusters[0].admission.banned[0]: expected a node's id"},
      {"clusters[].encryption.rotation", encryption(kPsk + ", rotation: {}"),
       [](const Config& c) { return first_cluster(c).rotation.grace == 10min; },
       encryption(kPsk + ", rotation: fast"), "clusters[0].encryption.rotation: expected a map"},
      {"clusters[].encryption.rotation.grace", encryption(kPsk + ", rotation: {grace: 30s}"),
       [](const Config& c) { return first_cluster(c).rotation.grace == 30s; },
       encryption(kPsk + ", rotation: {grace: soon}"), "clusters[0].encryption.rotation.grace: expected"},
      {"clusters[].encryption.rotation.patience", encryption(kPsk + ", rotation: {patience: 2h}"),
       [](const Config& c) { return first_cluster(c).rotation.patience == 2h; },
       encryption(kPsk + ", rotation: {patience: -1s}"),
       "clusters[0].encryption.rotation.patience: expected"},
      {"clusters[].encryption.nodeKey", encryption(kPsk + ", nodeKey: {}"),
       [](const Config& c) { return first_cluster(c).node_key_file.empty(); },
       encryption(kPsk + ", nodeKey: a.key"), "clusters[0].encryption.nodeKey: expected a map"},
      {"clusters[].encryption.nodeKey.file", encryption(kPsk + ", nodeKey: {file: eu.key}"),
       [](const Config& c) { return first_cluster(c).node_key_file == "/etc/kith/eu.key"; },
       encryption(kPsk + ", nodeKey: {file: ''}"),
       "clusters[0].encryption.nodeKey.file: expected the path of a file"},
  };
}

std::vector<Row> connector_rows() {
  using List = std::vector<std::string>;
  return {
      {"connectors[].name", oidc("disablePKCE: false"),
       [](const Config& c) { return first_oidc(c).name == "corp"; }, connector("name: a.b, type: local"),
       "connectors[0].name: expected a name for the connector"},
      {"connectors[].passwordChangeEndsLogins", user(kUser),
       [](const Config& c) { return !first_local(c).password_change_ends_logins; },
       connector("name: a, type: local, passwordChangeEndsLogins: maybe"),
       "passwordChangeEndsLogins: expected true or false"},
      {"connectors[].passwordChangeEndsLogins", oidc("passwordChangeEndsLogins: true"),
       [](const Config& c) { return first_oidc(c).password_change_ends_logins; },
       oidc("passwordChangeEndsLogins: maybe"), "passwordChangeEndsLogins: expected true or false"},
      {"connectors[].type", user(kUser), [](const Config& c) { return first_local(c).name == "people"; },
       connector("name: a, type: openid"), "connectors[0].type: expected oidc, "},
      {"connectors[].oidcWellKnownURL", oidc("scopes: openid"),
       [](const Config& c) {
         return first_oidc(c).well_known_url == "https://idp.test/.well-known/openid-configuration";
       },
       connector("name: corp, type: oidc, oauthClientID: me, oidcWellKnownURL: idp.test, " + kRedirect),
       "connectors[0].oidcWellKnownURL: expected an absolute URL"},
      {"connectors[].oauthClientID", oidc("scopes: openid"),
       [](const Config& c) { return first_oidc(c).client_id == "me"; },
       connector("name: corp, type: oidc, " + kWellKnown + ", " + kRedirect),
       "the key \"oauthClientID\" is missing"},
      {"connectors[].nameClaim", oidc("nameClaim: upn"),
       [](const Config& c) { return first_oidc(c).user_name_claim == "upn"; }, oidc("nameClaim: [upn]"),
       "nameClaim: expected a claim's name"},
      {"connectors[].oauthClientSecret", oidc("oauthClientSecret: <idp.client-secret>"),
       [](const Config& c) { return first_oidc(c).client_secret.reveal_text() == "hush"; },
       oidc("oauthClientSecret: <idp.other>"),
       "connectors[0].oauthClientSecret: the secret <idp.other> cannot be read: there is no secret named"},
      {"connectors[].oauthLoginRedirect", oidc("scopes: openid"),
       [](const Config& c) { return first_oidc(c).login_redirect_urls.size() == 1; },
       connector("name: corp, type: oidc, oauthClientID: me, " + kWellKnown),
       "connectors[0].oauthLoginRedirect.urls: expected at least one URL, found none"},
      {"connectors[].oauthLoginRedirect.urls", oidc("scopes: openid"),
       [](const Config& c) { return first_oidc(c).login_redirect_urls == List{"https://a.test/cb"}; },
       connector("name: corp, type: oidc, oauthClientID: me, " + kWellKnown +
                 ", oauthLoginRedirect: {urls: [/cb]}"),
       "connectors[0].oauthLoginRedirect.urls[0]: expected an absolute URL"},
      {"connectors[].oauthLogoutRedirect", oidc("oauthLogoutRedirect: {}"),
       [](const Config& c) { return first_oidc(c).logout_redirect_urls.empty(); },
       oidc("oauthLogoutRedirect: 'https://a.test/'"), "connectors[0].oauthLogoutRedirect: expected a map"},
      {"connectors[].oauthLogoutRedirect.urls", oidc("oauthLogoutRedirect: {urls: ['https://a.test/out']}"),
       [](const Config& c) { return first_oidc(c).logout_redirect_urls == List{"https://a.test/out"}; },
       oidc("oauthLogoutRedirect: {urls: 'https://a.test/out'}"), "expected a list of URLs"},
      {"connectors[].scopes", oidc("scopes: openid groups"),
       [](const Config& c) { return first_oidc(c).scopes == "openid groups"; }, oidc("scopes: profile email"),
       "connectors[0].scopes: expected scopes with blanks between them, openid among them"},
      {"connectors[].disablePKCE", oidc("disablePKCE: true"),
       [](const Config& c) { return first_oidc(c).disable_pkce; }, oidc("disablePKCE: S256"),
       "connectors[0].disablePKCE: expected true or false"},
      {"connectors[].assumeFreshLogin", oidc("assumeFreshLogin: true"),
       [](const Config& c) { return first_oidc(c).assume_fresh_login; }, oidc("assumeFreshLogin: 5m"),
       "connectors[0].assumeFreshLogin: expected true or false"},
      {"connectors[].offlineAccess", oidc("offlineAccess: {}"),
       [](const Config& c) { return !first_oidc(c).offline_access; }, oidc("offlineAccess: true"),
       "connectors[0].offlineAccess: expected a map"},
      {"connectors[].offlineAccess.enabled", oidc("offlineAccess: {enabled: true}"),
       [](const Config& c) { return first_oidc(c).offline_access; }, oidc("offlineAccess: {enabled: x}"),
       "connectors[0].offlineAccess.enabled: expected true or false"},
      {"connectors[].oauthExtraParams", oidc("oauthExtraParams: {prompt: login}"),
       [](const Config& c) { return first_oidc(c).extra_params.at("prompt") == "login"; },
       oidc("oauthExtraParams: {state: fixed}"), "the parameter \"state\" is set by kith itself"},
      {"connectors[].tls", oidc("tls: front") + profile("caFile: /c.pem"),
       [](const Config& c) { return first_oidc(c).tls == "front"; },
       oidc("tls: frnt") + profile("caFile: /c.pem"),
       "connectors[0].tls: there is no TLS profile named \"frnt\", did you mean \"front\"?"},
      {"connectors[].oauthRedirectURL",
       connector("name: corp, type: oidc, oauthClientID: me, " + kWellKnown +
                 ", oauthRedirectURL: 'https://a.test/old'"),
       [](const Config& c) { return first_oidc(c).login_redirect_urls == List{"https://a.test/old"}; },
       oidc("oauthRedirectURL: 'https://a.test/old'"),
       "is the old spelling of connectors[0].oauthLoginRedirect"},
      {"connectors[].oidcLogoutCallbackURL", oidc("oidcLogoutCallbackURL: 'https://a.test/out'"),
       [](const Config& c) { return first_oidc(c).logout_redirect_urls == List{"https://a.test/out"}; },
       oidc("oidcLogoutCallbackURL: out"), "connectors[0].oidcLogoutCallbackURL: expected an absolute URL"},
      {"connectors[].idTokenSigningAlgs", oidc("idTokenSigningAlgs: [ES256, EdDSA]"),
       [](const Config& c) {
         return first_oidc(c).signing_algorithms == List{"ES256", "EdDSA"};
       },
       oidc("idTokenSigningAlgs: [none]"), "connectors[0].idTokenSigningAlgs[0]: expected RS256"},
      {"connectors[].issuer", oidc("issuer: 'https://a.test/x'"),
       [](const Config& c) { return first_oidc(c).issuer == "https://a.test/x"; }, oidc("issuer: [a]"),
       "connectors[0].issuer: expected an issuer"},
      {"connectors[].tenants", oidc("tenants: [a, b]"),
       [](const Config& c) { return first_oidc(c).tenants.size() == 2; }, oidc("tenants: {a: b}"),
       "connectors[0].tenants: expected a list of tenants"},
      {"connectors[].endpoints", oidc("endpoints: {}"),
       [](const Config& c) { return first_oidc(c).endpoints.token.empty(); }, oidc("endpoints: x"),
       "connectors[0].endpoints: expected a map"},
      {"connectors[].endpoints.authorization", oidc("endpoints: {authorization: 'https://a.test/x'}"),
       [](const Config& c) { return first_oidc(c).endpoints.authorization == "https://a.test/x"; },
       oidc("endpoints: {authorization: x}"),
       "connectors[0].endpoints.authorization: expected an absolute URL"},
      {"connectors[].endpoints.token", oidc("endpoints: {token: 'https://a.test/x'}"),
       [](const Config& c) { return first_oidc(c).endpoints.token == "https://a.test/x"; },
       oidc("endpoints: {token: x}"), "connectors[0].endpoints.token: expected an absolute URL"},
      {"connectors[].endpoints.jwks", oidc("endpoints: {jwks: 'https://a.test/x'}"),
       [](const Config& c) { return first_oidc(c).endpoints.jwks == "https://a.test/x"; },
       oidc("endpoints: {jwks: x}"), "connectors[0].endpoints.jwks: expected an absolute URL"},
      {"connectors[].endpoints.userinfo", oidc("endpoints: {userinfo: 'https://a.test/x'}"),
       [](const Config& c) { return first_oidc(c).endpoints.userinfo == "https://a.test/x"; },
       oidc("endpoints: {userinfo: x}"), "connectors[0].endpoints.userinfo: expected an absolute URL"},
      {"connectors[].allowPlainHTTP", oidc("allowPlainHTTP: true"),
       [](const Config& c) { return first_oidc(c).allow_plain_http; }, oidc("allowPlainHTTP: x"),
       "connectors[0].allowPlainHTTP: expected true or false"},
      {"connectors[].tokenEndpointAuthMethod", oidc("tokenEndpointAuthMethod: none"),
       [](const Config& c) { return first_oidc(c).client_auth == identity::oidc::ClientAuth::none; },
       oidc("tokenEndpointAuthMethod: private_key_jwt"), "private_key_jwt needs clientAssertion.privateKey"},
      {"connectors[].clientAssertion", oidc("clientAssertion: {}"),
       [](const Config& c) { return first_oidc(c).client_assertion.private_key.empty(); },
       oidc("clientAssertion: x"), "connectors[0].clientAssertion: expected a map"},
      {"connectors[].clientAssertion.privateKey",
       "",
       {},
       oidc("clientAssertion: {privateKey: text}"),
       "connector 'corp': clientAssertion: "},
      {"connectors[].clientAssertion.privateKeyFile", oidc("clientAssertion: {privateKeyFile: /k.pem}"),
       [](const Config& c) { return !first_oidc(c).client_assertion.private_key.empty(); },
       oidc("clientAssertion: {privateKeyFile: /none.pem}"),
       "clientAssertion.privateKeyFile: expected a file that can be read"},
      {"connectors[].clientAssertion.certificate",
       "",
       {},
       oidc("clientAssertion: {certificate: text}"),
       "private_key_jwt needs clientAssertion.privateKey"},
      {"connectors[].clientAssertion.certificateFile",
       oidc("clientAssertion: {privateKeyFile: /k.pem, certificateFile: /c.pem}"),
       [](const Config& c) { return !first_oidc(c).client_assertion.certificate.empty(); },
       oidc("clientAssertion: {certificateFile: /none.pem}"),
       "clientAssertion.certificateFile: expected a file that can be read"},
      {"connectors[].clientAssertion.keyID", oidc("clientAssertion: {keyID: k}"),
       [](const Config& c) { return first_oidc(c).client_assertion.key_id == "k"; },
       oidc("clientAssertion: {keyID: [k]}"), "connectors[0].clientAssertion.keyID: expected a key id"},
      {"connectors[].clientAssertion.algorithm", oidc("clientAssertion: {algorithm: PS256}"),
       [](const Config& c) { return first_oidc(c).client_assertion.algorithm == "PS256"; },
       oidc("clientAssertion: {algorithm: HS256}"),
       "connectors[0].clientAssertion.algorithm: expected RS256"},
      {"connectors[].clientAssertion.audience", oidc("clientAssertion: {audience: a}"),
       [](const Config& c) { return first_oidc(c).client_assertion.audience == "a"; },
       oidc("clientAssertion: {audience: [a]}"),
       "connectors[0].clientAssertion.audience: expected an audience"},
      {"connectors[].errorPage", oidc("errorPage: 'https://a.test/x'"),
       [](const Config& c) { return first_oidc(c).error_page == "https://a.test/x"; }, oidc("errorPage: x"),
       "connectors[0].errorPage: expected an absolute URL"},
      {"connectors[].userinfo", oidc("userinfo: off"),
       [](const Config& c) { return first_oidc(c).userinfo == identity::OidcConnectorConfig::Userinfo::off; },
       oidc("userinfo: never"), "connectors[0].userinfo: expected auto"},
      {"connectors[].oauthLogoutExtraParams", oidc("oauthLogoutExtraParams: {federated: ''}"),
       [](const Config& c) { return first_oidc(c).logout_params.contains("federated"); },
       oidc("oauthLogoutExtraParams: {state: x}"), "the parameter \"state\" is set by kith itself"},
      {"connectors[].oauthExtraParams", oidc("oauthExtraParams: {response_mode: form_post}"),
       [](const Config& c) { return first_oidc(c).extra_params.size() == 1; },
       oidc("oauthExtraParams: {response_mode: fragment}"), "can be query or form_post"},
      {"connectors[].disableProviderLogout", oidc("disableProviderLogout: true"),
       [](const Config& c) { return first_oidc(c).disable_provider_logout; },
       oidc("disableProviderLogout: x"), "connectors[0].disableProviderLogout: expected true or false"},
      {"connectors[].logoutURL", oidc("logoutURL: 'https://a.test/x'"),
       [](const Config& c) { return first_oidc(c).endpoints.end_session == "https://a.test/x"; },
       oidc("logoutURL: x"), "connectors[0].logoutURL: expected an absolute URL"},
      {"connectors[].logoutCallbackURL", oidc("logoutCallbackURL: 'https://a.test/x'"),
       [](const Config& c) { return first_oidc(c).logout_redirect_urls.size() == 1; },
       oidc("logoutCallbackURL: x"), "connectors[0].logoutCallbackURL: expected an absolute URL"},
      {"connectors[].offlineAccess.refreshInterval", oidc("offlineAccess: {refreshInterval: 5m}"),
       [](const Config& c) { return first_oidc(c).refresh_interval == 5min; },
       oidc("offlineAccess: {refreshInterval: 0s}"),
       "connectors[0].offlineAccess.refreshInterval: expected a duration"},
      {"connectors[].bearerTokens", oidc("bearerTokens: {}"),
       [](const Config& c) { return !first_oidc(c).bearer_tokens.enabled; }, oidc("bearerTokens: true"),
       "connectors[0].bearerTokens: expected a map"},
      {"connectors[].bearerTokens.enabled", oidc("bearerTokens: {enabled: true}"),
       [](const Config& c) { return first_oidc(c).bearer_max_age() == 24h; },
       oidc("bearerTokens: {enabled: x}"), "connectors[0].bearerTokens.enabled: expected true or false"},
      {"connectors[].bearerTokens.audiences", oidc("bearerTokens: {audiences: api}"),
       [](const Config& c) { return first_oidc(c).bearer_tokens.audiences.at(0) == "api"; },
       oidc("bearerTokens: {audiences: {a: b}}"),
       "connectors[0].bearerTokens.audiences: expected a list of audiences"},
      {"connectors[].bearerTokens.issuers", oidc("bearerTokens: {issuers: [i]}"),
       [](const Config& c) { return first_oidc(c).bearer_tokens.issuers.at(0) == "i"; },
       oidc("bearerTokens: {issuers: {a: b}}"),
       "connectors[0].bearerTokens.issuers: expected a list of issuers"},
      {"connectors[].bearerTokens.maxAge", oidc("bearerTokens: {maxAge: 2h}"),
       [](const Config& c) { return first_oidc(c).bearer_tokens.max_age == 2h; },
       oidc("bearerTokens: {maxAge: 0s}"), "connectors[0].bearerTokens.maxAge: expected a duration"},
      {"connectors[].authType", oidc("authType: oidc"),
       [](const Config& c) { return first_oidc(c).type == "oidc"; }, oidc("authType: saml"),
       "connectors[0].authType: expected oidc"},
      {"connectors[].graphURL", graph("{}"), [](const Config& c) { return !first_oidc(c).has_logins(); },
       oidc("graphURL: graph"), "graphURL: expected"},
      {"connectors[].graphGroups", graph("{}"),
       [](const Config& c) { return !first_oidc(c).always_asks_graph; }, graph("on"),
       "graphGroups: expected a map"},
      {"connectors[].graphGroups.always", graph("{always: true}"),
       [](const Config& c) { return first_oidc(c).always_asks_graph; }, graph("{always: maybe}"),
       "always: expected true or false"},
      {"connectors[].graphGroups.names", graph("{names: true}"),
       [](const Config& c) { return first_oidc(c).wants_group_names; }, graph("{names: maybe}"),
       "names: expected true or false"},
      {"connectors[].apiToken", connector("name: corp, type: okta, domain: okta.test, apiToken: hush"),
       [](const Config& c) { return first_oidc(c).has_attributes(); }, oidc("apiToken: [a]"),
       "apiToken: expected an API token"},
      {"connectors[].importedGroups",
       connector("name: corp, type: okta, domain: okta.test, apiToken: hush, importedGroups: [0oa1]"),
       [](const Config& c) { return first_oidc(c).imported_groups == std::vector<std::string>{"0oa1"}; },
       oidc("importedGroups: {a: b}"), "importedGroups: expected a list of applications"},
      {"connectors[].ownUsers", local("ownUsers: {origin: 'https://a.test'}"),
       [](const Config& c) { return first_local(c).own_users.has_value(); }, local("ownUsers: true"),
       "ownUsers: expected a map"},
      {"connectors[].ownUsers.origin", local("ownUsers: {origin: 'https://a.test'}"),
       [](const Config& c) { return first_local(c).own_users->origin == "https://a.test"; },
       local("ownUsers: {origin: 'https://a.test/in'}"), "without a path"},
      {"connectors[].ownUsers.linkLifetime", local("ownUsers: {origin: 'https://a.test', linkLifetime: 1h}"),
       [](const Config& c) { return first_local(c).own_users->link_lifetime == 1h; },
       local("ownUsers: {origin: 'https://a.test', linkLifetime: 0s}"), "linkLifetime: expected"},
      {"connectors[].ownUsers.minPasswordLength",
       local("ownUsers: {origin: 'https://a.test', minPasswordLength: 20}"),
       [](const Config& c) { return first_local(c).own_users->min_password_length == 20; },
       local("ownUsers: {origin: 'https://a.test', minPasswordLength: 7}"), "minPasswordLength: expected"},
      {"connectors[].ownUsers.refuseCommonPasswords",
       local("ownUsers: {origin: 'https://a.test', refuseCommonPasswords: true}"),
       [](const Config& c) { return first_local(c).own_users->refuses_common_passwords; },
       local("ownUsers: {origin: 'https://a.test', refuseCommonPasswords: 7}"),
       "refuseCommonPasswords: expected"},
      {"connectors[].ownUsers.slowDownGuessing",
       local("ownUsers: {origin: 'https://a.test', slowDownGuessing: true}"),
       [](const Config& c) { return first_local(c).own_users->slows_down_guessing; },
       local("ownUsers: {origin: 'https://a.test', slowDownGuessing: 7}"), "slowDownGuessing: expected"},
      {"connectors[].ownUsers.invisibleCharacters",
       local("ownUsers: {origin: 'https://a.test', invisibleCharacters: false}"),
       [](const Config& c) { return !first_local(c).own_users->takes_invisible_characters; },
       local("ownUsers: {origin: 'https://a.test', invisibleCharacters: 7}"),
       "invisibleCharacters: expected"},
      {"connectors[].ownUsers.guardRenames",
       local("ownUsers: {origin: 'https://a.test', guardRenames: true}"),
       [](const Config& c) { return first_local(c).own_users->guards_renames; },
       local("ownUsers: {origin: 'https://a.test', guardRenames: 7}"), "guardRenames: expected"},
      {"connectors[].ownUsers.carefulImports",
       local("ownUsers: {origin: 'https://a.test', carefulImports: true}"),
       [](const Config& c) { return first_local(c).own_users->imports_carefully; },
       local("ownUsers: {origin: 'https://a.test', carefulImports: 7}"), "carefulImports: expected"},
      {"connectors[].ownUsers.needsDisk", local("ownUsers: {origin: 'https://a.test', needsDisk: true}"),
       [](const Config& c) { return first_local(c).own_users->needs_disk; },
       local("ownUsers: {origin: 'https://a.test', needsDisk: 7}"), "needsDisk: expected"},
      {"connectors[].ownUsers.sharedAddresses",
       local("ownUsers: {origin: 'https://a.test', sharedAddresses: false}"),
       [](const Config& c) { return !first_local(c).own_users->shares_addresses; },
       local("ownUsers: {origin: 'https://a.test', sharedAddresses: 7}"), "sharedAddresses: expected"},
      {"users.eraseAfter", "users: {eraseAfter: 48h}",
       [](const Config& c) { return c.erase_users_after == 48h; }, "users: {eraseAfter: soon}",
       "users.eraseAfter: expected"},
      {"connectors[].domain", oidc("domain: a.test"),
       [](const Config& c) { return first_oidc(c).domain == "a.test"; }, oidc("domain: [a]"),
       "connectors[0].domain: expected a host name"},
      {"connectors[].healthCheck", oidc("healthCheck: {enabled: true}"),
       [](const Config& c) { return first_oidc(c).health_check->enabled; }, oidc("healthCheck: yes"),
       "connectors[0].healthCheck: expected a map"},
      {"connectors[].enabled", user(kUser), [](const Config& c) { return first_local(c).enabled; },
       local_with("enabled: sure"), "connectors[0].enabled: expected true or false"},
      {"connectors[].loginPath", local("loginPath: /in"),
       [](const Config& c) { return first_local(c).login_path == "/in"; }, local("loginPath: '/in?x=1'"),
       "connectors[0].loginPath: expected a path"},
      {"connectors[].users", user(kUser), [](const Config& c) { return first_local(c).users.size() == 1; },
       local_with("users: {ann: x}"), "connectors[0].users: expected a list of users"},
      {"connectors[].users[].username", user(kUser),
       [](const Config& c) { return first_local(c).users[0].username == "ann"; },
       local_with("users: [{" + kUser + "}, {" + kUser + "}]"), "the user \"ann\" is given twice"},
      {"connectors[].users[].passwordHash", user(kUser),
       [](const Config& c) { return first_local(c).users[0].password_hash == kHash; },
       user("username: ann, passwordHash: secret"),
       "connectors[0].users[0].passwordHash: expected a password hash, as `kith hash-password` makes it, "
       "found a value "
       "that is not shown"},
      {"connectors[].users[].claims", user(kUser + ", claims: {email: a@b.test, groups: [hr]}"),
       [](const Config& c) {
         const auto& claims = first_local(c).users[0].claims;
         const identity::Claim &email = claims.at("email"), &groups = claims.at("groups");
         return !email.list && email.values == std::vector<std::string>{"a@b.test"} && groups.list &&
                groups.values == std::vector<std::string>{"hr"};
       },
       user(kUser + ", claims: [email]"), "connectors[0].users[0].claims: expected a map of claims"},
  };
}

std::vector<Row> app_rows() {
  using List = std::vector<std::string>;
  using Op = gateway::Condition::Op;
  using Join = gateway::Rule::Join;
  const auto comparison = [&](const std::string& join, const std::string& op, const std::string& bound) {
    return rule(join + ": [{" + op + ": ['{{ people.grade }}', " + bound + "]}]");
  };
  const auto compares = [](Op op) {
    return [op](const Config& c) { return first_policy(c).rules.at(0).conditions.at(0).op == op; };
  };
  auto is_op = [](Op op) {
    return [op](const Config& c) {
      const gateway::Condition& one = first_condition(c);
      return one.op == op && one.left.parts.at(0).is_claim && one.left.parts[0].text == "people.groups" &&
             one.right.parts.at(0).text == "hr";
    };
  };
  const std::string operands = "['{{ people.groups }}', hr]";
  return {
      {"apps[].name", app("preserveHost: false"), [](const Config& c) { return first_app(c).name == "hr"; },
       app_with("routePatterns: [/], upstream: 'http://u.test'"), "apps[0]: the key \"name\" is missing"},
      {"apps[].type", app("preserveHost: false"), [](const Config& c) { return c.gateway.apps.size() == 1; },
       "apps: [{name: a, type: reverse}]", "apps[0].type: expected proxy, "},
      {"apps[].routePatterns",
       app_with("name: hr, routePatterns: [HR.test/x, 'b.test:8443', /y], upstream: 'http://u.test'"),
       [](const Config& c) {
         return first_app(c).route_patterns == List{"hr.test/x", "b.test:8443", "/y"};
       },
       app_with("name: hr, routePatterns: ['https://hr.test/'], upstream: 'http://u.test'"),
       "apps[0].routePatterns[0]: expected a path, a host or both"},
      {"apps[].upstream", app("preserveHost: false"),
       [](const Config& c) { return first_upstream(c).servers.at(0).url.host == "10.0.0.5"; },
       app_with("name: hr, routePatterns: [/], upstream: 10.0.0.5"),
       "apps[0].upstream: expected the URL of a server"},
      {"apps[].upstream",
       app_with("name: hr, routePatterns: [/], upstream: ['http://a.test', 'http://b.test:81/x']"),
       [](const Config& c) {
         return first_upstream(c).servers.size() == 2 && first_upstream(c).servers[1].url.target.path == "/x";
       },
       app_with("name: hr, routePatterns: [/], upstream: ['http://a.test', 'https://b.test']"),
       "apps[0].upstream: the servers have to be all http or all https"},
      {"apps[].upstream[].url", server("url: 'http://b.test'"),
       [](const Config& c) {
         return first_upstream(c).servers.at(1).url.host == "b.test" &&
                first_upstream(c).servers[1].weight == 1;
       },
       server("weight: 2"), "apps[0].upstream[1]: the key \"url\" is missing"},
      {"apps[].upstream[].weight", server("url: 'http://b.test', weight: 3"),
       [](const Config& c) { return first_upstream(c).servers.at(1).weight == 3; },
       server("url: 'http://b.test', weight: 0"),
       "apps[0].upstream[1].weight: expected a whole number from 1 to 1000"},
      {"apps[].upstream[].region", "node: {region: eu}\n" + server("url: 'http://b.test', region: eu"),
       [](const Config& c) { return first_upstream(c).servers.at(1).region == "eu"; },
       server("url: 'http://b.test', region: ''"), "apps[0].upstream[1].region: expected a region"},
      {"apps[].upstream[].zone", "node: {zone: eu-1}\n" + server("url: 'http://b.test', zone: eu-1"),
       [](const Config& c) { return first_upstream(c).servers.at(1).zone == "eu-1"; },
       server("url: 'http://b.test', zone: [eu-1]"), "apps[0].upstream[1].zone: expected a zone"},
      {"apps[].upstreamProtocol", app("upstreamProtocol: http2"),
       [](const Config& c) { return first_upstream(c).http2; }, app("upstreamProtocol: h2"),
       "apps[0].upstreamProtocol: expected http1 or http2"},
      {"apps[].loadBalancing", app("loadBalancing: leastRequests"),
       [](const Config& c) {
         return first_upstream(c).load_balancing == gateway::LoadBalancing::least_requests;
       },
       app("loadBalancing: fastest"), "apps[0].loadBalancing: expected roundRobin, leastRequests or hash"},
      {"apps[].rateLimits", app("rateLimits: []"),
       [](const Config& c) { return first_app(c).rate_limits.empty(); }, app("rateLimits: 3"),
       "apps[0].rateLimits: expected a list of limits"},
      {"apps[].rateLimits[].requests", app("rateLimits: [{ requests: 20 }]"),
       [](const Config& c) { return first_app(c).rate_limits.at(0).requests == 20; },
       app("rateLimits: [{ requests: 0 }]"),
       "apps[0].rateLimits[0].requests: expected a whole number from 1 to 1000000000"},
      {"apps[].rateLimits[].window", app("rateLimits: [{ requests: 20, window: 1h }]"),
       [](const Config& c) { return first_app(c).rate_limits.at(0).window == 1h; },
       app("rateLimits: [{ requests: 20, window: 1ms }]"), "apps[0].rateLimits[0].window: expected"},
      {"apps[].rateLimits[].per", app("rateLimits: [{ requests: 20, per: user }]"),
       [](const Config& c) {
         return first_app(c).rate_limits.at(0).of == gateway::RateLimitConfig::Of::user;
       },
       app("rateLimits: [{ requests: 20, per: node }]"), "apps[0].rateLimits[0].per: expected"},
      {"apps[].rateLimits[].location", app("rateLimits: [{ requests: 20, location: /api }]"),
       [](const Config& c) { return first_app(c).rate_limits.at(0).location == "/api"; },
       app("rateLimits: [{ requests: 20, location: api }]"), "apps[0].rateLimits[0].location: expected"},
      {"apps[].rateLimits[].strict", app("rateLimits: [{ requests: 20, strict: true }]"),
       [](const Config& c) { return first_app(c).rate_limits.at(0).strict; },
       app("rateLimits: [{ requests: 20, strict: 3 }]"), "apps[0].rateLimits[0].strict: expected"},
      {"apps[].maxRequests", app("maxRequests: 200"),
       [](const Config& c) { return first_upstream(c).max_requests == 200; }, app("maxRequests: many"),
       "apps[0].maxRequests: expected a whole number from 0 to 1000000"},
      {"apps[].healthCheck", app("healthCheck: {}"),
       [](const Config& c) { return !first_upstream(c).health_check.enabled; }, app("healthCheck: /well"),
       "apps[0].healthCheck: expected a map"},
      {"apps[].healthCheck.enabled", app("healthCheck: {enabled: true}"),
       [](const Config& c) { return first_upstream(c).health_check.enabled; },
       app("healthCheck: {enabled: 1}"), "apps[0].healthCheck.enabled: expected true or false"},
      {"apps[].healthCheck.path", app("healthCheck: {path: /well}"),
       [](const Config& c) { return first_upstream(c).health_check.path == "/well"; },
       app("healthCheck: {path: well}"), "apps[0].healthCheck.path: expected"},
      {"apps[].healthCheck.host", app("healthCheck: {host: HR.test}"),
       [](const Config& c) { return first_upstream(c).health_check.host == "hr.test"; },
       app("healthCheck: {host: 'http://hr.test'}"), "apps[0].healthCheck.host: expected a host"},
      {"apps[].healthCheck.interval", app("healthCheck: {interval: 3s}"),
       [](const Config& c) { return first_upstream(c).health_check.interval == 3s; },
       app("healthCheck: {interval: 1ms}"), "apps[0].healthCheck.interval: expected"},
      {"apps[].healthCheck.timeout", app("healthCheck: {timeout: 1s}"),
       [](const Config& c) { return first_upstream(c).health_check.timeout == 1s; },
       app("healthCheck: {timeout: 1h}"), "apps[0].healthCheck.timeout: expected"},
      {"apps[].healthCheck.healthyThreshold", app("healthCheck: {healthyThreshold: 5}"),
       [](const Config& c) { return first_upstream(c).health_check.healthy_threshold == 5; },
       app("healthCheck: {healthyThreshold: 0}"), "apps[0].healthCheck.healthyThreshold: expected"},
      {"apps[].healthCheck.unhealthyThreshold", app("healthCheck: {unhealthyThreshold: 5}"),
       [](const Config& c) { return first_upstream(c).health_check.unhealthy_threshold == 5; },
       app("healthCheck: {unhealthyThreshold: 0}"), "apps[0].healthCheck.unhealthyThreshold: expected"},
      {"apps[].preserveHost", app("preserveHost: true"),
       [](const Config& c) { return first_upstream(c).preserve_host; }, app("preserveHost: yes"),
       "apps[0].preserveHost: expected true or false"},
      {"apps[].stripPrefix",
       app_with("name: hr, routePatterns: [/shop], upstream: 'http://a.test', stripPrefix: /shop"),
       [](const Config& c) { return first_app(c).strip_prefix == "/shop"; }, app("stripPrefix: shop"),
       "apps[0].stripPrefix: expected a path"},
      {"apps[].caseSensitivePaths", app("caseSensitivePaths: true"),
       [](const Config& c) { return first_app(c).case_sensitive_paths; }, app("caseSensitivePaths: some"),
       "apps[0].caseSensitivePaths: expected true or false"},
      {"apps[].keepAliveTimeout", app("keepAliveTimeout: 4s"),
       [](const Config& c) { return first_upstream(c).keep_alive == 4s; }, app("keepAliveTimeout: 1h"),
       "apps[0].keepAliveTimeout: expected a duration"},
      {"apps[].ambiguousPaths", app("ambiguousPaths: true"),
       [](const Config& c) { return first_app(c).ambiguous_paths; }, app("ambiguousPaths: some"),
       "apps[0].ambiguousPaths: expected true or false"},
      {"apps[].timeout", app("timeout: 2m"),
       [](const Config& c) { return first_upstream(c).timeout == 2min; }, app("timeout: 2h"),
       "apps[0].timeout: expected"},
      {"apps[].tls",
       app_with("name: hr, routePatterns: [/], upstream: 'https://u.test', tls: front") +
           profile("caFile: /c.pem"),
       [](const Config& c) { return first_upstream(c).tls == "front"; },
       app("tls: front") + profile("caFile: /c.pem"), "apps[0].tls: the upstream is plain http"},
      {"apps[].headers", app("headers: []"), [](const Config& c) { return first_app(c).headers.empty(); },
       app("headers: {X-User: a}"), "apps[0].headers: expected a list of headers"},
      {"apps[].headers[].name", header("name: X-User, value: a"),
       [](const Config& c) { return first_app(c).headers[0].name == "X-User"; },
       header("name: X_Forwarded-For, value: a"), "or one that kith sets itself)"},
      {"apps[].headers[].value", header("name: X-User, value: 'u={{ people.sub }}'"),
       [](const Config& c) {
         const auto& parts = first_app(c).headers[0].value.parts;
         return parts.size() == 2 && parts[0].text == "u=" && parts[1].is_claim &&
                parts[1].text == "people.sub";
       },
       header("name: X-User, value: '{{ peple.sub }}'"),
       "apps[0].headers[0].value: there is no connector named \"peple\", did you mean \"people\"?"},
      {"apps[].headers[].createHeaderSE",
       "",
       {},
       header("createHeaderSE: {}"),
       "expected either file or code"},
      {"apps[].policies", app("policies: []"), [](const Config& c) { return first_app(c).policies.empty(); },
       app("policies: {location: /}"), "apps[0].policies: expected a list of policies"},
      {"apps[].policies[].location", app("policies: [{location: '~ [.](css|js)$'}]"),
       [](const Config& c) { return first_policy(c).location == "~ [.](css|js)$"; },
       app("policies: [{location: '~ [.'}]"), "apps[0].policies[0].location: expected a path such as /admin"},
      {"apps[].policies[].methods", app("policies: [{location: /, methods: [get, PUT]}]"),
       [](const Config& c) {
         return first_policy(c).methods == List{"GET", "PUT"};
       },
       app("policies: [{location: /, methods: []}]"),
       "apps[0].policies[0].methods: expected at least one method"},
      {"apps[].policies[].failClosed",
       app("policies: [{location: /, failClosed: true}]") + cluster("failover: {quorum: 2}") +
           session("store: {type: cluster, cluster: {name: eu}}"),
       [](const Config& c) { return first_policy(c).fail_closed; },
       app("policies: [{location: /, failClosed: true}]"),
       "apps[0].policies[0].failClosed: sessions are kept on this node alone"},
      {"apps[].policies[].authentication", authentication("allowUnauthenticated: false"),
       [](const Config& c) { return first_policy(c).idps.empty(); }, policy("authentication: people"),
       "apps[0].policies[0].authentication: expected a map"},
      {"apps[].policies[].authentication.idps", authentication("idps: [people]"),
       [](const Config& c) { return first_policy(c).idps == List{"people"}; }, authentication("idps: [corp]"),
       "apps[0].policies[0].authentication.idps[0]: there is no connector named \"corp\""},
      {"apps[].policies[].authentication.allowUnauthenticated", authentication("allowUnauthenticated: true"),
       [](const Config& c) { return first_policy(c).allow_unauthenticated; },
       authentication("allowUnauthenticated: all"), "allowUnauthenticated: expected true or false"},
      {"apps[].policies[].authentication.isAuthenticatedSE",
       "",
       {},
       authentication("isAuthenticatedSE: {}"),
       "expected either file or code"},
      {"apps[].policies[].authentication.authenticateSE",
       "",
       {},
       authentication("authenticateSE: {}"),
       "expected either file or code"},
      {"apps[].policies[].authorization", authorization("allowAll: false"),
       [](const Config& c) { return !first_policy(c).allow_all; }, policy("authorization: allow"),
       "apps[0].policies[0].authorization: expected a map"},
      {"apps[].policies[].authorization.allowAll", authorization("allowAll: true"),
       [](const Config& c) { return first_policy(c).allow_all; }, authorization("allowAll: 'true '"),
       "allowAll: expected true or false, found \"true \""},
      {"apps[].policies[].authorization.rulesAggregationMethod", authorization("rulesAggregationMethod: OR"),
       [](const Config& c) { return first_policy(c).aggregation == Join::any; },
       authorization("rulesAggregationMethod: xor"),
       "rulesAggregationMethod: expected and or or, found \"xor\""},
      {"apps[].policies[].authorization.rules", authorization("rules: []"),
       [](const Config& c) { return first_policy(c).rules.empty(); }, authorization("rules: [{}]"),
       "rules[0]: expected one of and, or, found a map"},
      {"apps[].policies[].authorization.rules[].and", rule("and: [{equals: " + operands + "}]"),
       [](const Config& c) { return first_policy(c).rules[0].join == Join::all; }, rule("and: []"),
       "rules[0].and: expected at least one operator"},
      {"apps[].policies[].authorization.rules[].or", rule("or: [{equals: " + operands + "}]"),
       [](const Config& c) { return first_policy(c).rules[0].join == Join::any; }, rule("or: [], and: []"),
       "rules[0]: expected one of and, or"},
      {"apps[].policies[].authorization.rules[].and[].equals", rule("and: [{equals: " + operands + "}]"),
       is_op(Op::equals), rule("and: [{equals: [a]}]"),
       "rules[0].and[0].equals: expected a list of two texts"},
      {"apps[].policies[].authorization.rules[].and[].notEquals",
       rule("and: [{notEquals: " + operands + "}]"), is_op(Op::not_equals), rule("and: [{notEquals: a}]"),
       "notEquals: expected a list of two texts, found \"a\""},
      {"apps[].policies[].authorization.rules[].and[].contains", rule("and: [{contains: " + operands + "}]"),
       is_op(Op::contains), rule("and: [{contains: ['{{ people', a]}]"),
       "contains[0]: expected a text, with claims"},
      {"apps[].policies[].authorization.rules[].and[].notContains",
       rule("and: [{notContains: " + operands + "}]"), is_op(Op::not_contains),
       rule("and: [{notContain: [a, b]}]"), "did you mean \"notContains\"?"},
      {"apps[].policies[].authorization.rules[].or[].equals", rule("or: [{equals: " + operands + "}]"),
       is_op(Op::equals), rule("or: [{equals: [a, b, c]}]"),
       "rules[0].or[0].equals: expected a list of two texts"},
      {"apps[].policies[].authorization.rules[].or[].notEquals", rule("or: [{notEquals: " + operands + "}]"),
       is_op(Op::not_equals), rule("or: [{notEquals: {}}]"),
       "notEquals: expected a list of two texts, found a map"},
      {"apps[].policies[].authorization.rules[].or[].contains", rule("or: [{contains: " + operands + "}]"),
       is_op(Op::contains), rule("or: [{contains: ['{{ corp.x }}', a]}]"),
       "there is no connector named \"corp\""},
      {"apps[].policies[].authorization.rules[].or[].notContains",
       rule("or: [{notContains: " + operands + "}]"), is_op(Op::not_contains), rule("or: [{notContains: }]"),
       "notContains: expected a list of two texts, found nothing"},
      {"apps[].policies[].authorization.rules[].and[].startsWith",
       rule("and: [{startsWith: " + operands + "}]"), is_op(Op::starts_with),
       rule("and: [{startsWith: [a]}]"), "startsWith: expected a list of two texts"},
      {"apps[].policies[].authorization.rules[].and[].endsWith", rule("and: [{endsWith: " + operands + "}]"),
       is_op(Op::ends_with), rule("and: [{endsWith: [a, b]}]"), "compares two fixed texts"},
      {"apps[].policies[].authorization.rules[].and[].matches",
       rule("and: [{matches: ['{{ people.email }}', '.*@a[.]test']}]"),
       [](const Config& c) { return first_policy(c).rules.at(0).conditions.at(0).pattern != nullptr; },
       rule("and: [{matches: ['{{ people.email }}', '(']}]"),
       "matches: expected a claim and a regular expression"},
      {"apps[].policies[].authorization.rules[].or[].startsWith",
       rule("or: [{startsWith: " + operands + "}]"), is_op(Op::starts_with), rule("or: [{startsWith: [a]}]"),
       "startsWith: expected a list of two texts"},
      {"apps[].policies[].authorization.rules[].or[].endsWith", rule("or: [{endsWith: " + operands + "}]"),
       is_op(Op::ends_with), rule("or: [{endsWith: [a, b]}]"), "compares two fixed texts"},
      {"apps[].policies[].authorization.rules[].or[].matches",
       rule("or: [{matches: ['{{ people.email }}', '.*@a[.]test']}]"),
       [](const Config& c) { return first_policy(c).rules.at(0).conditions.at(0).pattern != nullptr; },
       rule("or: [{matches: [a, '{{ people.email }}']}]"),
       "matches: expected a claim and a regular expression"},
      {"apps[].policies[].authorization.rules[].and[].greaterThan", comparison("and", "greaterThan", "3"),
       compares(Op::greater_than), comparison("and", "greaterThan", "many"), "a claim and a number"},
      {"apps[].policies[].authorization.rules[].and[].atLeast", comparison("and", "atLeast", "3"),
       compares(Op::at_least), comparison("and", "atLeast", "many"), "a claim and a number"},
      {"apps[].policies[].authorization.rules[].and[].lessThan", comparison("and", "lessThan", "3"),
       compares(Op::less_than), comparison("and", "lessThan", "many"), "a claim and a number"},
      {"apps[].policies[].authorization.rules[].and[].atMost", comparison("and", "atMost", "3"),
       compares(Op::at_most), comparison("and", "atMost", "many"), "a claim and a number"},
      {"apps[].policies[].authorization.rules[].or[].greaterThan", comparison("or", "greaterThan", "3"),
       compares(Op::greater_than), comparison("or", "greaterThan", "many"), "a claim and a number"},
      {"apps[].policies[].authorization.rules[].or[].atLeast", comparison("or", "atLeast", "3"),
       compares(Op::at_least), comparison("or", "atLeast", "many"), "a claim and a number"},
      {"apps[].policies[].authorization.rules[].or[].lessThan", comparison("or", "lessThan", "3"),
       compares(Op::less_than), comparison("or", "lessThan", "many"), "a claim and a number"},
      {"apps[].policies[].authorization.rules[].or[].atMost", comparison("or", "atMost", "3"),
       compares(Op::at_most), comparison("or", "atMost", "many"), "a claim and a number"},
      {"apps[].policies[].authorization.isAuthorizedSE",
       "",
       {},
       authorization("isAuthorizedSE: {}"),
       "expected either file or code"},
      {"apps[].allowPreflight", app("allowPreflight: true"),
       [](const Config& c) { return c.gateway.apps.at(0).allow_preflight; }, app("allowPreflight: cors"),
       "apps[0].allowPreflight: expected true or false"},
      {"apps[].networks", app("allow: everyone, networks: [10.0.0.0/8]"),
       [](const Config& c) { return first_policy(c).networks.at(0).text == "10.0.0.0/8"; },
       app("allow: everyone, networks: []"), "at least one network"},
      {"apps[].policies[].networks",
       policy("authentication: {idps: [people]}, authorization: {allowAll: true}, networks: [10.0.0.0/8]"),
       [](const Config& c) { return first_policy(c).networks.at(0).text == "10.0.0.0/8"; },
       policy("authentication: {allowUnauthenticated: true}, networks: [10.0.0.0/8]"),
       "a network alone admits nobody"},
      {"apps[].basicAuth", app("allow: everyone, basicAuth: true") + "account: {}\n",
       [](const Config& c) { return first_app(c).basic_auth; }, app("allow: everyone, basicAuth: true"),
       "needs the account page"},
      {"apps[].unauthorizedPage", app("unauthorizedPage: 'https://w.test/no'"),
       [](const Config& c) { return first_app(c).unauthorized_page == "https://w.test/no"; },
       app("unauthorizedPage: no"), "apps[0].unauthorizedPage: expected an absolute URL"},
      {"apps[].logoutPath", app("logoutPath: /logout"),
       [](const Config& c) { return first_app(c).logout_path == "/logout"; }, app("logoutPath: logout"),
       "apps[0].logoutPath: expected a path"},
      {"apps[].attrProviders", "", {}, app("attrProviders: corp"), "apps[0].attrProviders: expected"},
      {"apps[].loadAttrsSE", "", {}, app("loadAttrsSE: {}"), "expected either file or code"},
      {"apps[].handleUnauthorizedSE",
       "",
       {},
       app("handleUnauthorizedSE: {}"),
       "expected either file or code"},
  };
}

std::vector<Row> cache_rows() {
  using Ack = state::AckLevel;
  return {
      {"caches", cache_with(kInCluster), [](const Config& c) { return c.caches.size() == 1; },
       cluster("disabled: false") + "caches: {}\n", "caches: expected a list of caches"},
      {"caches[].name", cache_with(kInCluster),
       [](const Config& c) { return first_cache(c).name == "shared"; },
       cache_with("name: local_default, type: cluster, cluster: {name: eu}"),
       "caches[0].name: is the name of the built-in cache"},
      {"caches[].type", cache_with(kInCluster), [](const Config& c) { return !first_cache(c).has_endpoint; },
       cache_with("name: shared, type: sql"), "caches[0].type: expected cluster or redis, found \"sql\""},
      {"caches[].cluster", cache_with(kInCluster),
       [](const Config& c) { return first_cache(c).ack == Ack::local; },
       cache_with("name: shared, type: cluster"), "caches[0]: the key \"cluster\" is missing"},
      {"caches[].cluster.name", cache_with(kInCluster),
       [](const Config& c) { return first_cache(c).cluster == "eu"; },
       cache_with("name: shared, type: cluster, cluster: {name: us}"),
       "caches[0].cluster.name: there is no cluster named \"us\""},
      {"caches[].cluster.ack", cache_with("name: shared, type: cluster, cluster: {name: eu, ack: zone}"),
       [](const Config& c) { return first_cache(c).ack == Ack::zone; },
       cache_with("name: shared, type: cluster, cluster: {name: eu, ack: fsync}"),
       "caches[0].cluster.ack: the cluster \"eu\" has no journal"},
      {"caches[].cluster.maxMemoryMiB",
       cache_with("name: shared, type: cluster, cluster: {name: eu, maxMemoryMiB: 64}"),
       [](const Config& c) { return first_cache(c).max_memory_mib == 64; },
       cache_with("name: shared, type: cluster, cluster: {name: eu, maxMemoryMiB: 0}"),
       "caches[0].cluster.maxMemoryMiB: expected"},
      {"caches[].endpoint", endpoint(kRedisPort), [](const Config& c) { return first_cache(c).has_endpoint; },
       endpoint("address: '0.0.0.0:6379'"), "caches[0].endpoint: needs a password"},
      {"caches[].endpoint.address", endpoint("address: '[::1]:6380'"),
       [](const Config& c) {
         return first_cache(c).endpoint.host == "::1" && first_cache(c).endpoint.port == 6380;
       },
       http("address: '127.0.0.1:6379'") + endpoint(kRedisPort),
       "caches[0].endpoint.address: is taken by http.address"},
      {"caches[].endpoint.username", endpoint(kRedisPort + ", username: app"),
       [](const Config& c) { return first_cache(c).endpoint.username == "app"; },
       endpoint(kRedisPort + ", username: 'a b'"), "caches[0].endpoint.username: expected"},
      {"caches[].endpoint.password", endpoint("address: '0.0.0.0:6379', password: long"),
       [](const Config& c) { return first_cache(c).endpoint.password.reveal_text() == "long"; },
       endpoint(kRedisPort + ", password: []"), "caches[0].endpoint.password: expected"},
      {"caches[].endpoint.tls",
       profile("certFile: /c.pem, keyFile: /k.pem") + endpoint(kRedisPort + ", tls: front"),
       [](const Config& c) { return first_cache(c).endpoint.tls == "front"; },
       profile("caFiles: [/c.pem]") + endpoint(kRedisPort + ", tls: front"),
       "caches[0].endpoint.tls: the TLS profile \"front\" has no certFile and keyFile"},
      {"caches[].endpoint.maxConnections", endpoint(kRedisPort + ", maxConnections: 10"),
       [](const Config& c) { return first_cache(c).endpoint.max_connections == 10; },
       endpoint(kRedisPort + ", maxConnections: 0"), "caches[0].endpoint.maxConnections: expected"},
      {"caches[].redis", redis_cache(kSealed),
       [](const Config& c) { return first_cache(c).type == redis::CacheConfig::Type::redis; },
       "caches: [{name: r1, type: redis}]", "caches[0]: the key \"redis\" is missing"},
      {"caches[].redis.addresses", redis_server("addresses: ['R.test:6379', '[::1]:6380']"),
       [](const Config& c) {
         const auto& all = first_cache(c).redis.addresses;
         return all.size() == 2 && all[0] == redis::RedisAddress{"r.test", 6379} &&
                all[1].text() == "[::1]:6380";
       },
       redis_server("addresses: ['r.test']"), "caches[0].redis.addresses[0]: expected HOST:PORT"},
      {"caches[].redis.username", redis_server(kRedisServer + ", username: orch, password: pw"),
       [](const Config& c) { return first_cache(c).redis.username == "orch"; },
       redis_server(kRedisServer + ", username: orch"), "caches[0].redis: a user name without a password"},
      {"caches[].redis.password", redis_server(kRedisServer + ", password: <client-secret>"),
       [](const Config& c) { return first_cache(c).redis.password.reveal_text() == "hush"; },
       redis_server(kRedisServer + ", password: []"), "caches[0].redis.password: expected a password"},
      {"caches[].redis.tls", profile("caFile: /c.pem") + redis_server(kRedisServer + ", tls: front"),
       [](const Config& c) { return first_cache(c).redis_tls == "front"; },
       redis_server(kRedisServer + ", tls: front"), "caches[0].redis.tls: there is no TLS profile named"},
      {"caches[].redis.keyPrefix", redis_server(kRedisServer + ", keyPrefix: staging"),
       [](const Config& c) { return first_cache(c).redis_prefix == "staging"; },
       redis_server(kRedisServer + ", keyPrefix: 'a:b'"), "caches[0].redis.keyPrefix: expected a word"},
      {"caches[].encryption", redis_cache(kSealed),
       [](const Config& c) { return !first_cache(c).redis.encryption.disabled; }, redis_cache("hashing: {}"),
       "caches[0]: needs encryption.keys.current"},
      {"caches[].encryption.disabled", redis_cache("encryption: {disabled: true}"),
       [](const Config& c) { return first_cache(c).redis.encryption.disabled; },
       redis_cache("encryption: {disabled: true}") + session("store: {type: redis, redis: {cache: r1}}"),
       "the cache \"r1\" has no encryption, which sessions need"},
      {"caches[].encryption.keys", redis_cache(kSealed),
       [](const Config& c) { return first_cache(c).redis.encryption.current.size() == 32; },
       redis_cache("encryption: {keys: " + kPskA + "}"), "caches[0].encryption.keys: expected a map"},
      {"caches[].encryption.keys.current", redis_cache(kSealed),
       [](const Config& c) { return hex(first_cache(c).redis.encryption.current.reveal()) == kPskA; },
       redis_cache("encryption: {keys: {current: " + std::string(64, 'a') + "}}"),
       "caches[0].encryption.keys.current: expected a random key of 32 bytes"},
      {"caches[].encryption.keys.old",
       redis_cache("encryption: {keys: {current: " + kPskA + ", old: [" + kPskB + "]}}"),
       [](const Config& c) { return hex(first_cache(c).redis.encryption.old.at(0).reveal()) == kPskB; },
       redis_cache("encryption: {keys: {current: " + kPskA + ", old: [abc]}}"),
       "caches[0].encryption.keys.old[0]: expected a random key"},
      {"caches[].hashing", redis_cache(kSealed + ", hashing: {}"),
       [](const Config& c) { return first_cache(c).redis.hash_keys; }, redis_cache(kSealed + ", hashing: no"),
       "caches[0].hashing: expected a map"},
      {"caches[].hashing.keys", redis_cache(kSealed + ", hashing: {keys: {}}"),
       [](const Config& c) { return first_cache(c).redis.hash_keys; },
       redis_cache(kSealed + ", hashing: {keys: off}"), "caches[0].hashing.keys: expected a map"},
      {"caches[].hashing.keys.disabled", redis_cache(kSealed + ", hashing: {keys: {disabled: true}}"),
       [](const Config& c) { return !first_cache(c).redis.hash_keys; },
       redis_cache(kSealed + ", hashing: {keys: {disabled: 1}}"),
       "caches[0].hashing.keys.disabled: expected true or false"},
  };
}

std::vector<Row> later_rows() {
  std::vector<Row> out;
  for (const char* key : {"serviceExtensions", "orchestratorGroups", "appgateways", "authProviders",
                          "authproviders", "authProvider", "listenAddress", "attrproviders"}) {
    out.push_back({key,
                   "",
                   {},
                   std::string(key) + ": {}",
                   std::string(key) + ": not supported by this version of kith"});
  }
  return out;
}

std::vector<Row> page_rows() {
  std::vector<Row> rows = {
      {"session.lifetime.loginTimeout", session("lifetime: {loginTimeout: 1h}"),
       [](const Config& c) { return c.gateway.session.login_timeout == 1h; },
       session("lifetime: {loginTimeout: 0s}"), "session.lifetime.loginTimeout: expected a duration"},
      {"apps[].errorPage", app("errorPage: 'https://w.test/sorry'"),
       [](const Config& c) { return first_app(c).error_page == "https://w.test/sorry"; }, app("errorPage: x"),
       "apps[0].errorPage: expected an absolute URL"},
      {"pages", "", {}, "pages: x", "pages: expected a map"},
      {"pages.siteName", "pages: {siteName: Corp}",
       [](const Config& c) { return c.gateway.pages.site_name == "Corp"; }, "pages: {siteName: [a]}",
       "pages.siteName: expected"},
      {"pages.contact", "pages: {contact: it@a.test}",
       [](const Config& c) { return c.gateway.pages.contact == "it@a.test"; }, "pages: {contact: [a]}",
       "pages.contact: expected"},
      {"mail", "", {}, "mail: x", "mail: expected a map"},
      {"mail.smtp", "mail: {smtp: 'm.test:465', from: k@a.test}",
       [](const Config& c) {
         return c.gateway.mail->smtp == gateway::SmtpServer{"m.test", 465, true};
       },
       "mail: {smtp: 'imap://m.test', from: k@a.test}", "mail.smtp: expected a mail server"},
      {"mail.webhook", "mail: {webhook: 'https://m.test/in'}",
       [](const Config& c) { return c.gateway.mail->webhook == "https://m.test/in"; }, "mail: {webhook: x}",
       "mail.webhook: expected an absolute URL"},
      {"mail.from", "mail: {smtp: m.test, from: 'Corp <k@a.test>'}",
       [](const Config& c) {
         return c.gateway.mail->sender() == gateway::Mailbox{"Corp", "k@a.test"};
       },
       "mail: {smtp: m.test, from: Corp}", "mail.from: expected an address"},
      {"mail.username", "mail: {smtp: m.test, username: k@a.test, password: p}",
       [](const Config& c) { return c.gateway.mail->sender().address == "k@a.test"; },
       "mail: {smtp: m.test, from: k@a.test, password: p}", "is needed with a password"},
      {"mail.password", "mail: {smtp: m.test, username: k@a.test, password: p}",
       [](const Config& c) { return c.gateway.mail->password.reveal_text() == "p"; },
       "mail: {smtp: m.test, username: k@a.test}", "is needed with a username"},
      {"mail.tls", "", {}, "mail: {smtp: m.test, from: k@a.test, tls: none}", "mail.tls"},
      {"pages.logo", "pages: {logo: /logo}",
       [](const Config& c) { return c.gateway.pages.logo_url == "data:image/svg+xml;base64,PHN2Zy8+"; },
       "pages: {logo: /text}", "pages.logo: expected a PNG, JPEG or SVG file"},
      {"pages.language", "pages: {language: de}",
       [](const Config& c) { return c.gateway.pages.language == "de"; }, "pages: {language: it}",
       "has no file in pages.translations"},
      {"pages.translations", "", {}, "pages: {translations: x}", "pages.translations: expected a map"},
      {"pages.connectorNames",
       "",
       {},
       "pages: {connectorNames: {nobody: Staff}}",
       "pages.connectorNames.nobody"},
      {"pages.templates", "", {}, "pages: {templates: x}", "pages.templates: expected a map"},
  };
  using gateway::PageKind;
  for (const auto& page : {std::pair{"default", PageKind::error},
                           {"error", PageKind::error},
                           {"login", PageKind::login},
                           {"choose", PageKind::choose},
                           {"logout", PageKind::logged_out}}) {
    const std::string name = page.first;
    rows.push_back(
        {"pages.templates." + name, "pages: {templates: {" + name + ": /page.html}}",
         [kind = page.second](const Config& c) { return c.gateway.pages.layout_of(kind) != nullptr; },
         "pages: {templates: {" + name + ": /none.html}}", "expected an HTML template file"});
  }
  return rows;
}

std::vector<Row> assertion_rows() {
  const auto own = [](const std::string& with) { return app("assertion: {enabled: true, " + with + "}"); };
  return {
      {"assertions", "", {}, "assertions: x", "assertions: expected a map"},
      {"assertions.issuer", "assertions: {issuer: sso}",
       [](const Config& c) { return c.gateway.assertions.issuer == "sso"; }, "assertions: {issuer: []}",
       "assertions.issuer: expected"},
      {"assertions.jwksPath", "assertions: {jwksPath: /keys}",
       [](const Config& c) { return c.gateway.assertions.jwks_path == "/keys"; },
       "assertions: {jwksPath: /status}", "the path of the health endpoint"},
      {"assertions.lifetime", "assertions: {lifetime: 1m}",
       [](const Config& c) { return c.gateway.assertions.lifetime == 1min; }, "assertions: {lifetime: 1s}",
       "assertions.lifetime: expected a duration"},
      {"assertions.signingKeys", "assertions: {signingKeys: [/k.pem, <pem-key>]}",
       [](const Config& c) {
         return c.gateway.assertions.signing_keys.at(0).kid == c.gateway.assertions.signing_keys.at(1).kid;
       },
       "assertions: {signingKeys: [/text]}", "assertions.signingKeys[0]: "},
      {"apps[].assertion", "", {}, app("assertion: true"), "apps[0].assertion: expected a map"},
      {"apps[].assertion.enabled", app("assertion: {enabled: true}"),
       [](const Config& c) { return first_app(c).assertion.enabled; }, app("assertion: {enabled: maybe}"),
       "apps[0].assertion.enabled: expected"},
      {"apps[].assertion.header", own("header: X-Jwt"),
       [](const Config& c) { return first_app(c).assertion.header == "X-Jwt"; }, own("header: Host"),
       "a header of this name cannot be set"},
      {"apps[].assertion.audience", own("audience: w"),
       [](const Config& c) { return first_app(c).assertion.audience == "w"; }, own("audience: []"),
       "apps[0].assertion.audience: expected"},
      {"apps[].assertion.claims", own("claims: {u: '{{ people.sub }}'}"),
       [](const Config& c) { return first_app(c).assertion.claims.contains("u"); },
       own("claims: {exp: never}"), "this claim is set by Kith itself"},
  };
}

std::vector<Row> control_plane_rows() {
  const std::string master = "server: {master_key: " + kPskB + "}\n";
  auto block = [&](const std::string& with) { return master + "cluster: {enabled: true, " + with + "}\n"; };
  auto kept = [&](const std::string& with, const std::string& keys = "") {
    return block("journal: {directory: /var/lib/j, keys: {current: " + kPskB + keys + "}" + with + "}");
  };
  auto backups = [&](const std::string& with) { return master + "storage: {backups: {" + with + "}}"; };
  return {
      {"cluster", "cluster: {}",
       [](const Config& c) { return !c.control_plane.enabled && c.clusters.empty(); }, "cluster: on",
       "cluster: expected a map"},
      {"cluster.enabled", block("zone: a"),
       [](const Config& c) {
         return c.clusters_enabled && first_cluster(c).name == "default" && first_cluster(c).psks.size() == 1;
       },
       "cluster: {enabled: true}", "set server.master_key"},
      {"cluster.node_id", block("node_id: n1"),
       [](const Config& c) { return c.control_plane.storage.path == "/var/lib/kith/kith-n1.db"; },
       block("node_id: []"), "cluster.node_id: expected a text"},
      {"cluster.node_name", block("node_name: one"), [](const Config& c) { return c.node.name == "one"; },
       block("node_name: []"), "cluster.node_name: expected a text"},
      {"cluster.region", block("region: '${NOT_SET:-us}'"),
       [](const Config& c) { return c.node.region == "us"; }, block("region: []"),
       "cluster.region: expected a text"},
      {"cluster.zone", block("zone: a"), [](const Config& c) { return c.node.zone == "a"; },
       block("zone: []"), "cluster.zone: expected a text"},
      {"cluster.bind_addr", block("bind_addr: 10.0.0.1"),
       [](const Config& c) { return first_cluster(c).data.text() == "/ip4/10.0.0.1/tcp/7947"; },
       block("bind_addr: a.test"), "cluster.bind_addr: expected an IP address"},
      {"cluster.bind_port", block("bind_port: 1"),
       [](const Config& c) { return first_cluster(c).membership.text() == "/ip4/0.0.0.0/tcp/1"; },
       block("bind_port: 0"), "cluster.bind_port: expected a whole number"},
      {"cluster.sync_bind_addr", block("sync_bind_addr: '::1'"),
       [](const Config& c) { return first_cluster(c).data.host == "::1"; }, block("sync_bind_addr: a.test"),
       "cluster.sync_bind_addr: expected an IP address"},
      {"cluster.sync_bind_port", block("sync_bind_port: 2"),
       [](const Config& c) { return first_cluster(c).data.port == 2; }, block("sync_bind_port: 7946"),
       "cluster.sync_bind_port: is taken by cluster.bind_port"},
      {"cluster.seed_nodes", block("seed_nodes: 'A.test, [::1]:5,'"),
       [](const Config& c) {
         return first_cluster(c).seeds.size() == 2 &&
                first_cluster(c).seeds[0].text() == "/dns/a.test/tcp/7946";
       },
       block("seed_nodes: 'a.test:0'"), "cluster.seed_nodes: expected HOST:PORT"},
      {"cluster.advertise_url", block("advertise_url: 'https://a.test'"),
       [](const Config& c) { return c.control_plane.cluster.advertise_url == "https://a.test"; },
       block("advertise_url: a.test"), "cluster.advertise_url: expected a URL"},
      {"cluster.heartbeat_interval_seconds", block("heartbeat_interval_seconds: 5"),
       [](const Config& c) { return c.control_plane.cluster.heartbeat_seconds == 5; },
       block("heartbeat_interval_seconds: 0"), "cluster.heartbeat_interval_seconds: expected a whole number"},
      {"cluster.failover_mode", block("failover_mode: active_passive"),
       [](const Config& c) {
         const cluster::FailoverConfig& failover = first_cluster(c).failover;
         return failover.mode == cluster::FailoverConfig::Mode::active_passive &&
                failover.serves_in_minority();
       },
       block("failover_mode: both"), "cluster.failover_mode: expected"},
      {"cluster.expected_nodes", block("expected_nodes: 3"),
       [](const Config& c) { return first_cluster(c).expected_nodes == 3U; }, block("expected_nodes: 0"),
       "cluster.expected_nodes: expected a whole number from 1 to 1024"},
      {"cluster.failover_priority", block("failover_mode: active_passive, failover_priority: a"),
       [](const Config& c) { return first_cluster(c).failover.priority.at(0) == "a"; },
       block("failover_priority: a"), "cluster.failover_priority: needs a leader"},
      {"cluster.failback", block("failover_mode: active_passive, failover_priority: a, failback: false"),
       [](const Config& c) { return !first_cluster(c).failover.failback; }, block("failback: soon"),
       "cluster.failback: expected"},
      {"cluster.failover_overlap", block("failover_overlap: 20s"),
       [](const Config& c) { return first_cluster(c).failover.overlap == 20s; },
       block("failover_overlap: 1h"), "cluster.failover_overlap: expected"},
      {"cluster.forget_after", block("forget_after: 1h"),
       [](const Config& c) { return first_cluster(c).forget_after == 1h; }, block("forget_after: soon"),
       "cluster.forget_after: expected"},
      {"cluster.forget_replaced_after", block("forget_replaced_after: 2h"),
       [](const Config& c) { return first_cluster(c).forget_replaced_after == 2h; },
       block("forget_replaced_after: soon"), "cluster.forget_replaced_after: expected"},
      {"cluster.withdraw", block("withdraw: true"),
       [](const Config& c) { return first_cluster(c).withdraws_in_minority(); }, block("withdraw: often"),
       "cluster.withdraw: expected"},
      {"cluster.serve_while_withdrawn", block("serve_while_withdrawn: true"),
       [](const Config& c) { return first_cluster(c).serves_withdrawn; },
       block("serve_while_withdrawn: often"), "cluster.serve_while_withdrawn: expected"},
      {"cluster.quorum", block("quorum: 2, failover_mode: active_passive"),
       [](const Config& c) {
         return first_cluster(c).failover.quorum == 2 && !first_cluster(c).failover.serves_in_minority();
       },
       block("quorum: 0"), "cluster.quorum: expected a whole number"},
      {"cluster.psk", block("psk: " + kPskA),
       [](const Config& c) { return hex(first_cluster(c).psks.at(0).reveal()) == kPskA; }, block("psk: abc"),
       "cluster.psk: expected a random key"},
      {"cluster.journal", kept(""),
       [](const Config& c) { return !first_cluster(c).journal.directory.empty(); }, block("journal: on"),
       "cluster.journal: expected a map"},
      {"cluster.journal.directory", kept(""),
       [](const Config& c) { return first_cluster(c).journal.directory == "/var/lib/j"; },
       block("journal: {keys: {current: " + kPskB + "}}"), "cluster.journal: a journal needs a directory"},
      {"cluster.journal.wait_for_members", kept(", wait_for_members: 1m"),
       [](const Config& c) { return first_cluster(c).journal.wait_for_members == 1min; },
       kept(", wait_for_members: soon"), "cluster.journal.wait_for_members: expected a duration"},
      {"cluster.journal.keys", kept(""),
       [](const Config& c) { return !first_cluster(c).journal.key.empty(); },
       block("journal: {directory: /var/lib/j}"), "cluster.journal: a journal needs keys.current"},
      {"cluster.journal.keys.current", kept(""),
       [](const Config& c) { return hex(first_cluster(c).journal.key.reveal()) == kPskB; },
       block("journal: {directory: /var/lib/j, keys: {current: short}}"),
       "cluster.journal.keys.current: expected a random key"},
      {"cluster.journal.keys.old", kept("", ", old: [" + kPskA + "]"),
       [](const Config& c) { return first_cluster(c).journal.old_keys.size() == 1; },
       kept("", ", old: [short]"), "cluster.journal.keys.old[0]: expected a random key"},
      {"storage.backups", backups(""),
       [](const Config& c) { return c.control_plane.storage.backups.every == 0s; }, "storage: {backups: on}",
       "storage.backups: expected a map"},
      {"storage.backups.every", backups("every: 24h"),
       [](const Config& c) { return c.control_plane.storage.backups.every == 24h; }, backups("every: daily"),
       "storage.backups.every: expected a duration"},
      {"storage.backups.keep", backups("keep: 3"),
       [](const Config& c) { return c.control_plane.storage.backups.keep == 3; }, backups("keep: 0"),
       "storage.backups.keep: expected a whole number"},
      {"storage.backups.directory", backups("directory: saved"),
       [](const Config& c) { return c.control_plane.storage.backups.directory == "/etc/kith/saved"; },
       backups("directory: []"), "storage.backups.directory: expected the path of a folder"},
      {"server", "server: {}", [](const Config& c) { return c.gateway.http.port == 8080; }, "server: on",
       "server: expected a map"},
      {"server.port", "server: {port: 81}\nhttp: {address: ':82'}",
       [](const Config& c) { return c.gateway.http.port == 82; }, "server: {port: 0}",
       "server.port: expected a whole number"},
      {"server.master_key", master, [](const Config& c) { return c.control_plane.enabled; },
       "server: {master_key: short}", "server.master_key: expected a secret of at least 32"},
      {"storage", "storage: {}", [](const Config& c) { return !c.control_plane.enabled; }, "storage: on",
       "storage: expected a map"},
      {"storage.type", "storage: {type: sqlite}", [](const Config& c) { return !c.control_plane.enabled; },
       "storage: {type: mongodb}", "storage.type: expected"},
      {"storage.sqlite", "storage: {sqlite: {}}",
       [](const Config& c) { return c.control_plane.storage.path.empty(); }, "storage: {sqlite: on}",
       "storage.sqlite: expected a map"},
      {"storage.sqlite.path", "storage: {sqlite: {path: a.db}}",
       [](const Config& c) { return c.control_plane.storage.path == "/etc/kith/a.db"; },
       "storage: {sqlite: {path: a/}}", "storage.sqlite.path: expected the path"},
      {"storage.cluster", master + cluster("disabled: false"),
       [](const Config& c) { return c.control_plane.storage.cluster == "eu"; }, "storage: {cluster: eu}",
       "storage.cluster: expected a map"},
      {"storage.cluster.name",
       block("zone: a") + cluster("disabled: false") + "storage: {cluster: {name: eu}}",
       [](const Config& c) { return c.control_plane.storage.cluster == "eu" && c.clusters.size() == 2; },
       "storage: {cluster: {name: eu}}", "storage.cluster.name: there is no cluster"},
      {"storage.keys", "storage: {keys: {}}",
       [](const Config& c) { return c.control_plane.storage.key.empty(); }, "storage: {keys: on}",
       "storage.keys: expected a map"},
      {"storage.keys.current", "storage: {keys: {current: " + kPskA + "}}",
       [](const Config& c) { return c.control_plane.storage.key.size() == 32; },
       "storage: {keys: {current: abc}}", "storage.keys.current: expected a random key"},
      {"storage.keys.old", "storage: {keys: {old: [" + kPskA + "]}}",
       [](const Config& c) { return c.control_plane.storage.old_keys.size() == 1; },
       "storage: {keys: {old: [abc]}}", "storage.keys.old[0]: expected a random key"},
      {"storage.usage_copies", "storage: {usage_copies: 0}",
       [](const Config& c) { return c.control_plane.storage.usage_copies == 0U; },
       "storage: {usage_copies: 9}", "storage.usage_copies: expected"},
      {"storage.audit_retention", "storage: {audit_retention: 1h}",
       [](const Config& c) { return c.control_plane.storage.audit_retention == 1h; },
       "storage: {audit_retention: long}", "storage.audit_retention: expected"},
      {"admin.connector", master + user(kUser) + "admin: {connector: people}",
       [](const Config& c) { return c.control_plane.admin.connector == "people"; },
       user(kUser) + "admin: {connector: people}",
       "admin.connector: needs admin.address or server.master_key"},
      {"admin.endpoints_enabled", "admin: {endpoints_enabled: false}",
       [](const Config& c) { return !c.control_plane.admin.serves_api; }, "admin: {endpoints_enabled: maybe}",
       "admin.endpoints_enabled: expected true or false"},
      {"admin.ui_enabled", "admin: {ui_enabled: false}",
       [](const Config& c) { return !c.control_plane.admin.serves_dashboard; }, "admin: {ui_enabled: maybe}",
       "admin.ui_enabled: expected true or false"},
      {"admin.roleClaim", "admin: {roleClaim: groups}",
       [](const Config& c) { return c.control_plane.admin.role_claim == "groups"; }, "admin: {roleClaim: []}",
       "admin.roleClaim: expected the name"},
      {"admin.operatorsDisableAdmins", "admin: {operatorsDisableAdmins: false}",
       [](const Config& c) { return c.control_plane.admin.operators_disable_admins == false; },
       "admin: {operatorsDisableAdmins: maybe}", "admin.operatorsDisableAdmins: expected true or false"},
      {"admin.roles", "admin: {roles: {}}",
       [](const Config& c) { return c.control_plane.admin.admins.at(0) == "admin"; }, "admin: {roles: on}",
       "admin.roles: expected a map"},
      {"admin.roles.admin", "admin: {roles: {admin: [a, b]}}",
       [](const Config& c) { return c.control_plane.admin.admins.size() == 2; },
       "admin: {roles: {admin: {}}}", "admin.roles.admin: expected"},
      {"admin.roles.operator", "admin: {roles: {operator: [a, b]}}",
       [](const Config& c) { return c.control_plane.admin.operators.size() == 2; },
       "admin: {roles: {operator: {}}}", "admin.roles.operator: expected"},
      {"admin.roles.viewer", "admin: {roles: {viewer: [a, b]}}",
       [](const Config& c) { return c.control_plane.admin.viewers.size() == 2; },
       "admin: {roles: {viewer: {}}}", "admin.roles.viewer: expected"},
  };
}

std::vector<Row> signal_rows() {
  using Receiver = gateway::SignalReceiverConfig;
  const auto bare = [](const std::string& with) {
    return user(kUser) + profile("caFile: /c.pem") + "signals: {receivers: [{" + with + "}]}\n";
  };
  const std::string named = "name: idp, issuer: 'https://idp.test', connectors: [people], ";
  const auto whole = [&](const std::string& with) { return bare(named + "audience: us, " + with); };
  const auto client = [&](const std::string& with) {
    return bare(named + "delivery: poll, credentials: {tokenURL: 'https://idp.test/t', clientID: me, " +
                with + "}");
  };
  const auto row = [](const std::string& key, std::string good, bool (*effect)(const Receiver&),
                      std::string bad, std::string problem) {
    return Row{"signals.receivers[]." + key, std::move(good),
               [effect](const Config& c) { return effect(c.gateway.signal_receivers.at(0)); }, std::move(bad),
               std::move(problem)};
  };
  const std::string secret = "clientSecret: <client-secret>";
  const auto provider = [](const Config& c) -> const identity::OidcConnectorConfig& {
    return dynamic_cast<const identity::OidcConnectorConfig&>(*c.gateway.connectors.at(0));
  };
  return {
      {"connectors[].backchannelLogoutPath", oidc("backchannelLogoutPath: /back"),
       [provider](const Config& c) { return provider(c).backchannel_logout_path == "/back"; },
       oidc("backchannelLogoutPath: /cb"), "is taken by a redirect URL"},
      {"connectors[].frontchannelLogoutPath", oidc("frontchannelLogoutPath: /front"),
       [provider](const Config& c) { return provider(c).frontchannel_logout_path == "/front"; },
       oidc("frontchannelLogoutPath: front"), "expected a path"},
      {"connectors[].allowLogoutTokenWithoutExp", oidc("allowLogoutTokenWithoutExp: true"),
       [provider](const Config& c) { return provider(c).allow_logout_token_without_exp; },
       oidc("allowLogoutTokenWithoutExp: often"), "allowLogoutTokenWithoutExp: expected"},
      {"signals", "", {}, "signals: x", "signals: expected a map"},
      {"signals.receivers", "", {}, "signals: {receivers: x}", "expected a list of receivers"},
      row(
          "name", whole(""), [](const Receiver& r) { return r.push_path() == "/.kith/signals/idp"; },
          bare("name: a b"), "name: expected"),
      row(
          "issuer", whole(""), [](const Receiver& r) { return r.issuer == "https://idp.test"; },
          bare("name: a, issuer: idp, connectors: people, audience: us"),
          "from which the transmitter is discovered"),
      row(
          "connectors", whole(""), [](const Receiver& r) { return r.connectors.at(0) == "people"; },
          bare("name: a, issuer: 'https://idp.test', connectors: peple, audience: us"), "peple"),
      row(
          "subjectIssuers", whole("subjectIssuers: [x]"),
          [](const Receiver& r) { return r.subject_issuers.at(0) == "x"; }, whole("subjectIssuers: {a: b}"),
          "subjectIssuers: expected"),
      row(
          "audience", whole(""), [](const Receiver& r) { return r.audience == "us"; }, bare(named),
          "needs an audience"),
      row(
          "jwksURL", whole("jwksURL: 'https://k.test/'"),
          [](const Receiver& r) { return !r.jwks_url.empty(); }, whole("jwksURL: 'http://k.test/'"),
          "or else allowPlainHTTP"),
      row(
          "tls", whole("tls: front"), [](const Receiver& r) { return r.tls == "front"; }, whole("tls: back"),
          "back"),
      row(
          "allowPlainHTTP", whole("allowPlainHTTP: true, jwksURL: 'http://k.test/'"),
          [](const Receiver& r) { return r.allow_plain_http; }, whole("allowPlainHTTP: often"),
          "allowPlainHTTP: expected"),
      row(
          "maxAge", whole("maxAge: 1h"), [](const Receiver& r) { return r.max_age == 1h; },
          whole("maxAge: 1s"), "maxAge: expected a duration"),
      row(
          "actions", whole("actions: {account-enabled: reauthenticate}"),
          [](const Receiver& r) {
            return r.actions.at("account-enabled") == gateway::SignalAction::reauthenticate;
          },
          whole("actions: {sesion-revoked: log}"), "event type"),
      row(
          "delivery", client(secret),
          [](const Receiver& r) { return r.delivery == Receiver::Delivery::poll; }, whole("delivery: poll"),
          "poll needs credentials or a pollURL"),
      row(
          "pushURL", whole("pushURL: 'https://a.test/events'"),
          [](const Receiver& r) { return r.push_path() == "/events"; },
          whole("credentials: {accessToken: <client-secret>}"), "needs a pushURL"),
      row(
          "pushAuthorization", whole("pushAuthorization: <client-secret>"),
          [](const Receiver& r) { return !r.push_authorization.empty(); }, whole("pushAuthorization: [a]"),
          "pushAuthorization: expected"),
      row(
          "pollURL", whole("delivery: poll, pollURL: 'https://idp.test/p'"),
          [](const Receiver& r) { return !r.manages_stream(); }, whole("pollURL: 'https://idp.test/p'"),
          "needs delivery: poll"),
      row(
          "pollInterval", whole("pollInterval: 1s"), [](const Receiver& r) { return r.poll_interval == 1s; },
          whole("pollInterval: 1ms"), "pollInterval: expected a duration"),
      row(
          "verifyInterval", whole("verifyInterval: 1h"),
          [](const Receiver& r) { return r.verify_interval == 1h; }, whole("verifyInterval: 0s"),
          "verifyInterval: expected a duration"),
      row(
          "credentials", client(secret), [](const Receiver& r) { return r.manages_stream(); }, client(""),
          "a client needs"),
      row(
          "credentials.accessToken",
          bare(named + "delivery: poll, credentials: {accessToken: <client-secret>}"),
          [](const Receiver& r) { return r.manages_stream(); }, client("accessToken: <client-secret>"),
          "either an accessToken or a client"),
      row(
          "credentials.tokenURL", client(secret),
          [](const Receiver& r) { return !r.credentials.token_url.empty(); },
          whole("credentials: {tokenURL: t}"), "tokenURL: expected an absolute URL"),
      row(
          "credentials.clientID", client(secret),
          [](const Receiver& r) { return r.credentials.client_id == "me"; },
          whole("credentials: {clientID: []}"), "clientID: expected"),
      row(
          "credentials.clientSecret", client(secret),
          [](const Receiver& r) { return !r.credentials.client_secret.empty(); }, client("clientSecret: [a]"),
          "clientSecret: expected"),
      row(
          "credentials.privateKey", client("privateKey: /k.pem"),
          [](const Receiver& r) { return !r.credentials.private_key.empty(); },
          client("privateKey: /none.pem"), "privateKey: expected a private key"),
      row(
          "credentials.keyID", client(secret + ", keyID: k"),
          [](const Receiver& r) { return r.credentials.key_id == "k"; }, client("keyID: []"),
          "keyID: expected"),
      row(
          "credentials.scopes", client(secret + ", scopes: s"),
          [](const Receiver& r) { return r.credentials.scopes == "s"; }, client("scopes: {a: b}"),
          "scopes: expected"),
  };
}

kith::http::AcmeConfig first_acme(const Config& c) {
  return c.gateway.tls.at(0).acme.value_or(kith::http::AcmeConfig());
}

std::vector<Row> https_rows() {
  using Challenge = kith::http::AcmeConfig::Challenge;
  const auto sends = [](const std::string& value) {
    return [value](const Config& c) {
      return c.gateway.http.hsts && c.gateway.http.hsts->header_value() == value;
    };
  };
  const auto redirects = [](uint16_t from, uint16_t to) {
    return [from, to](const Config& c) {
      const auto& redirect = c.gateway.http.redirect;
      return redirect && redirect->port == from && redirect->https_port == to;
    };
  };
  const std::string account = "externalAccount: {keyID: ours, hmacKey: YWJj}";
  return {
      {"http.redirect", http("redirect: {address: ':80'}"), redirects(80, 443), http("redirect: true"),
       "http.redirect: expected a map"},
      {"http.redirect.address", http("redirect: {address: '127.0.0.1:8080'}"), redirects(8080, 443),
       http("address: ':443', redirect: {address: '127.0.0.1:443'}"), "is taken by http.address"},
      {"http.redirect.httpsPort", http("redirect: {address: ':80', httpsPort: 9443}"), redirects(80, 9443),
       http("redirect: {address: ':80', httpsPort: 0}"), "http.redirect.httpsPort: expected"},
      {"http.hsts", http("hsts: {}"), sends("max-age=31536000"), http("hsts: true"),
       "http.hsts: expected a map"},
      {"http.hsts.maxAge", http("hsts: {maxAge: 0s}"), sends("max-age=0"), http("hsts: {maxAge: 1y}"),
       "http.hsts.maxAge: expected a duration such as 365d"},
      {"http.hsts.includeSubDomains", http("hsts: {maxAge: 1h, includeSubDomains: true}"),
       sends("max-age=3600; includeSubDomains"), http("hsts: {includeSubDomains: some}"),
       "http.hsts.includeSubDomains: expected"},
      {"http.hsts.preload", http("hsts: {includeSubDomains: true, preload: true}"),
       sends("max-age=31536000; includeSubDomains; preload"), http("hsts: {preload: true}"),
       "needs includeSubDomains, and a maxAge of a year or more"},
      {"tls.<name>.acme", acme_domains("a.test"),
       [](const Config& c) { return c.gateway.tls.at(0).acme.has_value(); },
       profile("acme: {" + kAcmeDirectory + ", domains: [a.test]}"), "needs a listener for its challenges"},
      {"tls.<name>.acme", "", nullptr,
       http("tls: front") +
           profile("certFile: /c.pem, keyFile: /k.pem, acme: {" + kAcmeDirectory + ", domains: [a.test]}"),
       "stands in place of certFile and keyFile"},
      {"tls.<name>.acme.directory", acme_domains("a.test"),
       [](const Config& c) { return first_acme(c).directory == "https://ca.test/dir"; },
       acme_with("directory: ca, domains: [a.test]"), "tls.front.acme.directory: expected"},
      {"tls.<name>.acme.domains", acme_domains("A.test, b.test"),
       [](const Config& c) {
         return first_acme(c).domains == std::vector<std::string>{"a.test", "b.test"};
       },
       acme_domains("'*.a.test'"), "a wildcard needs a challenge by DNS"},
      {"tls.<name>.acme.domains", "", nullptr, acme_domains(""), "expected 1 to 25 hosts"},
      {"tls.<name>.acme.domains", "", nullptr, acme_domains("a.test, A.test"), "is named twice"},
      {"tls.<name>.acme.domains", "", nullptr, acme_domains("bücher.test"), "in its form with xn--"},
      {"tls.<name>.acme.domains", "", nullptr, acme_domains("10.0.0.5"), "expected a host"},
      {"tls.<name>.acme.email", acme_key("email: ops@a.test"),
       [](const Config& c) { return first_acme(c).email == "ops@a.test"; }, acme_key("email: ops"),
       "expected an e-mail address"},
      {"tls.<name>.acme.challenge", acme_key("challenge: tls-alpn-01"),
       [](const Config& c) { return first_acme(c).challenge == Challenge::tls_alpn; },
       acme_key("challenge: http-01"), "needs http.redirect"},
      {"tls.<name>.acme.externalAccount", "", nullptr, acme_key("externalAccount: ours"),
       "tls.front.acme.externalAccount: expected a map"},
      {"tls.<name>.acme.externalAccount.keyID", acme_key(account),
       [](const Config& c) { return first_acme(c).external_key_id == "ours"; },
       acme_key("externalAccount: {hmacKey: YWJj}"), "keyID"},
      {"tls.<name>.acme.externalAccount.hmacKey", acme_key(account),
       [](const Config& c) { return first_acme(c).external_key.reveal_text() == "abc"; },
       acme_key("externalAccount: {keyID: ours, hmacKey: 'a b'}"), "expected a key in base64url"},
  };
}

std::vector<Row> acme_dns_rows() {
  using Update = kith::http::DnsUpdateConfig;
  const auto dns_of = [](const Config& c) { return first_acme(c).dns.value_or(kith::http::AcmeDnsConfig()); };
  const auto update_of = [dns_of](const Config& c) { return dns_of(c).update.value_or(Update()); };
  const auto by_command = [](const std::string& more) { return acme_key("dns: {command: /hook, " + more + "}"); };
  const auto by_update = [](const std::string& with) { return acme_key("dns: {rfc2136: {" + with + "}}"); };
  const std::string signer = "keyName: Kith., secret: '+/8='", whole = "server: ns.test, " + signer;
  return {
      {"tls.<name>.acme.profile", acme_key("profile: shortlived"),
       [](const Config& c) { return first_acme(c).profile == "shortlived"; }, acme_key("profile: [a]"),
       "acme.profile: expected"},
      {"tls.<name>.acme.dns",
       profile("acme: {" + kAcmeDirectory + ", domains: ['*.A.test'], dns: {command: /hook}}"),
       [](const Config& c) { return first_acme(c).domains.at(0) == "*.a.test"; }, acme_key("dns: {alias: b.test}"),
       "needs either rfc2136 or command"},
      {"tls.<name>.acme.dns", "", nullptr, by_command("rfc2136: {" + whole + "}"), "needs either"},
      {"tls.<name>.acme.dns", "", nullptr, acme_key("challenge: dns-01"), "needs dns"},
      {"tls.<name>.acme.dns", "", nullptr, acme_key("challenge: tls-alpn-01, dns: {command: /hook}"),
       "is only for the challenge dns-01"},
      {"tls.<name>.acme.domains", "", nullptr, acme_domains("'a.*.test'"), "expected a host"},
      {"tls.<name>.acme.dns.command", acme_key("dns: {command: /hook}"),
       [dns_of](const Config& c) { return dns_of(c).command == "/hook"; }, acme_key("dns: {command: hook}"),
       "expected the absolute path"},
      {"tls.<name>.acme.dns.alias", by_command("alias: _A.b.test."),
       [dns_of](const Config& c) { return dns_of(c).alias == "_a.b.test"; }, by_command("alias: 'a b'"),
       "dns.alias: expected"},
      {"tls.<name>.acme.dns.propagationDelay", by_command("propagationDelay: 5s"),
       [dns_of](const Config& c) { return dns_of(c).delay == 5s; }, by_command("propagationDelay: 2h"),
       "propagationDelay: expected"},
      {"tls.<name>.acme.dns.rfc2136", by_update(whole),
       [update_of](const Config& c) { return update_of(c).host == "ns.test" && update_of(c).port == 53; },
       by_update(signer), "server"},
      {"tls.<name>.acme.dns.rfc2136.server", by_update("server: '[::1]:5353', " + signer),
       [update_of](const Config& c) { return update_of(c).host == "::1" && update_of(c).port == 5353; },
       by_update("server: ':53', " + signer), "expected HOST or HOST:PORT"},
      {"tls.<name>.acme.dns.rfc2136.keyName", by_update(whole),
       [update_of](const Config& c) { return update_of(c).key_name == "kith"; },
       by_update("server: ns.test, keyName: 'a b', secret: YWJj"), "keyName: expected"},
      {"tls.<name>.acme.dns.rfc2136.algorithm", by_update(whole + ", algorithm: HMAC-SHA512"),
       [update_of](const Config& c) { return update_of(c).algorithm == Update::Algorithm::hmac_sha512; },
       by_update(whole + ", algorithm: hmac-md5"), "algorithm: expected"},
      {"tls.<name>.acme.dns.rfc2136.secret", by_update(whole),
       [update_of](const Config& c) { return hex(update_of(c).key.reveal()) == "fbff"; },
       by_update("server: ns.test, keyName: kith, secret: 'a b'"), "expected a key in base64"},
  };
}

std::vector<Row> all_rows() {
  std::vector<Row> out;
  for (auto&& rows :
       {top_rows(), http_rows(), session_rows(), cluster_rows(), cache_rows(), connector_rows(), app_rows(),
        later_rows(), page_rows(), assertion_rows(), signal_rows(), control_plane_rows(), https_rows(), acme_dns_rows()}) {
    out.insert(out.end(), rows.begin(), rows.end());
  }
  return out;
}

Loaded load(const std::string& text) {
  World world;
  world.files.content = {
      {"/c.pem", fixture("tls/front.crt")},     {"/k.pem", fixture("tls/front.key")},
      {"/other.pem", fixture("tls/other.key")}, {"/etc/kith/rel.pem", fixture("tls/front.crt")},
      {"/page.html", "{{ content }}"},          {"/text", "not a certificate"}, {"/logo", "<svg/>"},
      {"/more.yaml", "logger: {jsonOutput: true}"}};
  world.secrets.values = {{"client-secret", "hush"}, {"pem-key", fixture("tls/front.key")}};
  return world.load(text);
}

TEST(Keys, each_good_value_has_its_effect) {
  for (const Row& row : all_rows()) {
    if (row.good.empty()) continue;
    Loaded loaded = load(row.good);
    EXPECT_TRUE(loaded.ok()) << row.key << "\n" << row.good << "\n" << lines(loaded.problems);
    if (!loaded.ok()) continue;
    EXPECT_TRUE(row.effect(loaded.config)) << row.key << "\n" << row.good;
  }
}

TEST(Keys, each_wrong_value_is_refused_with_its_key_and_what_was_expected) {
  for (const Row& row : all_rows()) {
    Loaded loaded = load(row.bad);
    EXPECT_FALSE(loaded.ok()) << row.key << "\n" << row.bad;
    EXPECT_NE(lines(loaded.problems).find(row.problem), std::string::npos)
        << row.key << "\n"
        << row.bad << "\nwanted: " << row.problem << "\ngot:\n"
        << lines(loaded.problems);
    for (const Problem& problem : loaded.problems) EXPECT_GT(problem.place.line, 0) << problem.message;
  }
}

TEST(Keys, what_would_leave_paths_to_the_wrong_policy_or_app_is_refused) {
  const std::string twins = app_with(
      "name: a, routePatterns: [/x], upstream: 'http://a.test'}, "
      "{type: proxy, name: b, routePatterns: [/X], upstream: 'http://b.test'");
  for (const auto& [text, problem] :
       {std::pair{app("stripPrefix: /shop"), "takes paths without the stripPrefix"},
        {app("policies: [{location: '~ /b\xc3\xbcro/.*'}]"), "percent-encoded"},
        {app("policies: [{location: '~ /[^ ]+/%40corp'}]"), "%40 stands decoded"},
        {app("policies: [{location: /admin}, {location: /Admin/}]"), "the location is taken"},
        {twins, "differs in case alone"}}) {
    const Loaded loaded = load(text);
    EXPECT_FALSE(loaded.ok()) << text;
    EXPECT_NE(lines(loaded.problems).find(problem), std::string::npos) << lines(loaded.problems);
  }
}

TEST(Keys, a_password_that_crosses_the_network_in_the_clear_is_warned_of) {
  auto warned = [](const std::string& server) {
    const Loaded loaded = load(profile("caFile: /c.pem") + redis_server(server));
    EXPECT_TRUE(loaded.ok()) << lines(loaded.problems);
    return lines(loaded.problems).find("caches[0].redis: without tls the password") != std::string::npos;
  };
  for (const char* host : {"redis.test", "10.0.0.5"}) {
    const std::string there = "addresses: ['127.0.0.1:6379', '" + std::string(host) + ":6379']";
    EXPECT_TRUE(warned(there + ", password: pw")) << host;
    EXPECT_FALSE(warned(there + ", password: pw, tls: front"));
    EXPECT_FALSE(warned(there));
  }
  EXPECT_FALSE(warned("addresses: ['127.0.0.1:6379', '[::1]:6379', 'localhost:6379'], password: pw"));
}

TEST(Keys, guided_edits_are_warned_of_where_a_node_takes_no_revisions) {
  auto warned = [](const std::string& text) {
    return lines(load(text).problems).find("guidedEdits: has no effect") != std::string::npos;
  };
  EXPECT_TRUE(warned("guidedEdits: true"));
  EXPECT_FALSE(warned("guidedEdits: true\nconfiguration: {source: cluster}"));
  EXPECT_FALSE(warned("compatibility: '0.5'\nconfiguration: {source: file}"));
}

TEST(Keys, an_expression_that_looks_like_the_beginning_of_paths_is_warned_of) {
  auto warned = [](const std::string& location) {
    Loaded loaded =
        load(app("policies: [{location: '" + location +
                 "', authentication: {allowUnauthenticated: true}, authorization: {allowAll: true}}]"));
    EXPECT_TRUE(loaded.ok()) << lines(loaded.problems);
    return lines(loaded.problems).find("for longer paths too it has to end in .*") != std::string::npos;
  };
  for (const char* location : {"~ ^/admin", "~ (?i)^/admin/", "~ /admin", "~ /a|/b/.*", R"(~ /a/.*\.php)"})
    EXPECT_TRUE(warned(location)) << location;
  for (const char* location :
       {"~ ^/admin$", "~ ^/admin/.*", "~ /admin(/.*)?", "~ [.]css$", "/admin", R"(~ /static/.*\.(css|js))"})
    EXPECT_FALSE(warned(location)) << location;
}

TEST(Keys, a_key_file_that_others_may_read_is_refused) {
  auto problems_of = [](const std::string& exposed, const std::string& text) {
    World world;
    world.files.content = {{"/c.pem", fixture("tls/front.crt")}, {"/k.pem", fixture("tls/front.key")}};
    world.exposed = exposed;
    return lines(world.load(text).problems);
  };
  const std::string tls = profile("certFile: /c.pem, keyFile: /k.pem");
  EXPECT_NE(problems_of("/k.pem", tls).find("tls.front.keyFile: expected a PEM file"), std::string::npos);
  EXPECT_NE(problems_of("/k.pem", tls).find(kExposed), std::string::npos);
  EXPECT_EQ(problems_of("/c.pem", tls).find("certFile"), std::string::npos) << "everybody may read it";
  const std::string node = encryption(kPsk + ", nodeKey: {file: eu.key}");
  EXPECT_NE(problems_of("/etc/kith/eu.key", node).find("nodeKey.file: expected the path of a file"),
            std::string::npos);
  EXPECT_NE(problems_of("/etc/kith/eu.key", node).find(kExposed), std::string::npos);
}

// The types of apps and connectors, and the parts of keys, that tests/integration covers: in test_*_keys.py,
// test_account.py, test_script_sandbox.py, test_telemetry.py, test_forward_auth.py and test_app_service.py.
const std::set<std::string> kTypesTestedElsewhere = {
    "oidc app",       "saml app",       "mcpProxy app",        "mcpBridge app",
    "saml connector", "ldap connector", "continuity connector", "github connector",
    "oauth2 connector", "workload connector"};
const std::vector<std::string> kPartsTestedElsewhere = {
    "oidcProvider", "samlProvider", "ldapProvider",  "mcpProvider", "llm",
    "providers",    "resilience",   "hooks",         "apis[]",      "apis",
    "telemetry",    "workers",      "upstreamLogin", "usersFile",   "attrProviders[]", "account",
    "secondFactor", "extAuthzPrefixSlash", "autheliaPrefixSlash", "accessTokens", "actsAsUser"};

bool is_tested_elsewhere(const std::string& key) {
  const std::vector<std::string_view> parts = split(key, '.');
  if (key.starts_with("apps[].allow.") || key == "apps[].allow" || key == "apps[].host" ||
      key == "apps[].idps" || key == "apps[].identityHeaders")
    return true;  // in short_forms_test.cpp
  return key.starts_with("connectors[].healthCheck") || key.starts_with("connectors[].groupMapping") ||
         key.starts_with("connectors[].scim") || key == "connectors[].idClaim" ||
         std::any_of(parts.begin(), parts.end(), [](auto part) {
           return part.ends_with("SE") ||
                  std::count(kPartsTestedElsewhere.begin(), kPartsTestedElsewhere.end(), part);
         });
}

TEST(Keys, no_key_of_the_schema_is_without_a_row_here) {
  std::set<std::string> tested;
  for (const Row& row : all_rows()) tested.insert(row.key);
  Shape shape = config_codec().shape;
  for (Property& list : shape.properties.edit()) {
    if (list.name != "apps" && list.name != "connectors") continue;
    const std::string of = list.name == "apps" ? " app" : " connector";
    std::erase_if(list.shape.inner.edit().at(0).inner.edit(), [&of](const Shape& type) {
      return std::any_of(type.properties.begin(), type.properties.end(), [&of](const Property& key) {
        return key.name == "type" && kTypesTestedElsewhere.contains(key.shape.choices.at(0) + of);
      });
    });
  }
  for (const std::string& key : all_keys(shape))
    EXPECT_TRUE(tested.contains(key) || is_tested_elsewhere(key)) << key;
}

}  // namespace
}  // namespace kith::app
