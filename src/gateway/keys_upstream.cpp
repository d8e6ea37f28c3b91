// The keys of an app that has upstream servers, and their checks.

#include <set>

#include "base/text.h"
#include "config/checks.h"
#include "gateway/keys.h"
#include "gateway/upstream/servers.h"
#include "http/keys.h"

namespace kith::gateway {

using namespace config;

namespace {

Codec<http::Url> upstream() {
  return leaf<http::Url>(
      {Shape::Kind::text, "the URL of a server such as http://10.0.0.5:8080"},
      [](const std::string& value) -> Result<http::Url> {
        auto parsed = http::parse_url(value);
        if (!parsed) return plain_mismatch();
        if (parsed->target.has_query) return Error(Code::invalid, "without a query", Side::config);
        return std::move(*parsed);
      },
      [](const http::Url& value) { return value.host.empty() ? json::value() : json::value(value.text()); });
}

Codec<ServerConfig> server() {
  Keys<ServerConfig> keys = {
      key("url", &ServerConfig::url, upstream(), "where it is").required(),
      key("weight", &ServerConfig::weight, number<uint32_t>(1, 1000),
          "its share of the requests: one with 2 gets twice as many as one with 1"),
      key("region", &ServerConfig::region, text("a region of at most 64 bytes", 64),
          "where it runs. A node asks well servers of its own zone first (node.zone), then of its region"),
      key("zone", &ServerConfig::zone, text("a zone of at most 64 bytes", 64), "likewise"),
  };
  return object_or_value(std::move(keys), &ServerConfig::url, upstream());
}

Codec<std::string> host_text() {
  return leaf<std::string>(
      {Shape::Kind::text, "a host such as app.example.test, maybe with a port"},
      [](const std::string& value) -> Result<std::string> {
        if (!is_host_with_port(value)) return plain_mismatch();
        return lower(value);
      },
      [](const std::string& value) { return json::value(value); });
}

}  // namespace

Keys<UpstreamConfig> upstream_keys() {
  Keys<HealthCheckConfig> health_check = {
      key("enabled", &HealthCheckConfig::enabled, flag(), "ask each server regularly whether it is well"),
      key("path", &HealthCheckConfig::path, http::local_path(),
          "what is asked for, below the server's own path; an answer from 200 to 399 is a good one"),
      key("host", &HealthCheckConfig::host, host_text(), "the Host header, if not the server's own"),
      key("interval", &HealthCheckConfig::interval, duration(100ms, 1h), "time between two checks"),
      key("timeout", &HealthCheckConfig::timeout, duration(10ms, 10s), "how long an answer may take"),
      key("healthyThreshold", &HealthCheckConfig::healthy_threshold, number<size_t>(1, 100),
          "good answers in a row before a server gets requests again"),
      key("unhealthyThreshold", &HealthCheckConfig::unhealthy_threshold, number<size_t>(1, 100),
          "bad answers in a row before it gets none"),
  };
  return {
      key("upstream", &UpstreamConfig::servers,
          list(server(), "the URL of a server such as http://10.0.0.5:8080, or a list of them", true),
          "where the application is: one server, or up to 64 that do the same. Each is a URL, or a map with "
          "more about it")
          .required(),
      key("upstreamProtocol", &UpstreamConfig::http2, choice<bool>({{"http1", false}, {"http2", true}}),
          "how its servers are spoken to. http2 is for gRPC, among others: over TLS where the URL is https, "
          "without it from the first byte on (h2c)"),
      key("loadBalancing", &UpstreamConfig::load_balancing,
          choice<LoadBalancing>({{"roundRobin", LoadBalancing::round_robin},
                                 {"leastRequests", LoadBalancing::least_requests},
                                 {"hash", LoadBalancing::hash}}),
          "which of several servers gets a request: each in turn, the one with the fewest under way, or for "
          "each user always the same"),
      key("maxRequests", &UpstreamConfig::max_requests, number<size_t>(0, 1'000'000),
          "requests that a node has under way at each server at a time; beyond that another is asked, or 503 "
          "is answered at once. 0 = any number"),
      group<UpstreamConfig>("healthCheck", "finding out which servers are well before a request does",
                            of(&UpstreamConfig::health_check, health_check)),
      key("preserveHost", &UpstreamConfig::preserve_host, flag(),
          "send the client's Host instead of the upstream's"),
      key("timeout", &UpstreamConfig::timeout, duration(0s, 1h),
          "how long the application may take to begin an answer; then 504 is answered. 0s: 30s, and "
          "5m for gRPC"),
      key("keepAliveTimeout", &UpstreamConfig::keep_alive, duration(0s, 50s),
          "how long a connection of HTTP/1.1 to the application is used again after an answer: less than the "
          "application keeps it. One that says less (Keep-Alive) is heeded. 0s: one for each request"),
      key("tls", &UpstreamConfig::tls, name("the name of a TLS profile"),
          "TLS profile for an https upstream"),
  };
}

void check_upstream(const Checks& checks, const std::string& app_path, const UpstreamConfig& upstream) {
  config::Reader& reader = checks.reader;
  const std::string path = app_path + ".upstream";
  if (upstream.health_check.enabled ? false : reader.has(app_path + ".healthCheck"))
    reader.warn_at(app_path + ".healthCheck", "it is not enabled");
  if (!is_good(reader, path)) return;
  if (upstream.servers.empty()) return reader.error_at(path, "there is no server");
  if (upstream.servers.size() > Servers::kMax)
    reader.error_at(path, "there are more than " + std::to_string(Servers::kMax) + " servers");
  const std::string& scheme = upstream.servers.front().url.scheme;
  std::set<std::string> seen;
  bool has_places = false;
  for (const auto& [url, weight, region, zone] : upstream.servers) {
    const Server server(url);
    has_places |= !region.empty() || !zone.empty();
    if (url.scheme != scheme) reader.error_at(path, "the servers have to be all http or all https");
    if (!seen.insert(server.origin + server.prefix).second)
      reader.error_at(path, "the server " + url.text() + " is given twice");
  }
  if (has_places && !checks.has_locality)
    reader.warn_at(path, "where its servers run has no effect: node.region and node.zone are not given");
  if (http::check_tls_reference(reader, checks.gateway.tls, app_path + ".tls", upstream.tls) &&
      scheme == "http")
    reader.error_at(app_path + ".tls", "the upstream is plain http: a TLS profile has no use here");
}

}  // namespace kith::gateway
