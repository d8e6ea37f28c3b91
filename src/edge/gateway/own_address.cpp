#include "gateway/own_address.h"

#include <algorithm>

#include "base/text.h"
#include "config/checks.h"
#include "config/tree_edit.h"
#include "gateway/client_address.h"
#include "gateway/login/return_target.h"
#include "gateway/router.h"
#include "gateway/user_apps.h"
#include "identity/connectors/local/config.h"
#include "identity/factors/settings.h"

namespace kith::gateway {
namespace {

Result<std::string> parse_own_url(const std::string& text) {
  const auto refuse = [](const char* why) { return Error(Code::invalid, why, Side::config); };
  const std::string folded = lower(text);
  if (!folded.starts_with("https://") && !folded.starts_with("http://"))
    return refuse("it has to begin with https:// or http://");
  const size_t start = text.find("//") + 2, end = std::min(text.find_first_of("/?#\\", start), text.size());
  if (text.find('@', start) < end) return refuse("it cannot have a user or a password");
  if (text.find_first_of("?#", end) != std::string::npos)
    return refuse("it cannot have a query or a fragment");
  if (end < text.size() && text.substr(end) != "/")
    return refuse(
        "it cannot have a path: Kith needs a whole host. Without url, a connector's oauthLoginRedirect can "
        "be below a path");
  const Result<http::Url> url = http::parse_url(text);
  if (!url || url->port == 0 || !(IpAddress::parse(url->host) || is_host_with_port(url->host)))
    return refuse("its host or its port is malformed");
  return url->origin();
}

void check_scheme_of_url(const Checks& checks, const std::string& host) {
  const GatewayConfig& gateway = checks.gateway;
  if (!gateway.url.starts_with("http://") || gateway.connectors.empty() || is_loopback_host(host) ||
      gateway.session.cookie.disable_secure)
    return;
  checks.reader.slip_at(kUrlKey,
                        "no login can finish here, because browsers keep Secure cookies over plain HTTP only "
                        "for localhost: use https://, or set session.cookie.disableSecure");
}

// A proxy in front may have the certificate for that host, so this is no error.
void check_certificate_of_url(const Checks& checks, const std::string& host) {
  const GatewayConfig& gateway = checks.gateway;
  const auto profile = std::ranges::find(gateway.tls, gateway.http.tls, &http::TlsProfileConfig::name);
  if (profile == gateway.tls.end() || !profile->acme || !gateway.http.hosts.empty()) return;
  const std::string path = "tls." + profile->name + ".acme.domains";
  const std::string wildcard = "*" + host.substr(std::min(host.find('.'), host.size()));
  const auto covers = [&](const std::string& name) { return name == host || name == wildcard; };
  if (!checks.reader.failed(path) && std::ranges::none_of(profile->acme->domains, covers))
    checks.reader.slip_at(path,
                          "lacks " + host + ", the host of url, so browsers refuse the certificate there");
}

// A ticket of a hand-over may arrive at any node, and names a session that this node has to find.
void check_sessions_beside_url(const Checks& checks) {
  const GatewayConfig& gateway = checks.gateway;
  if (gateway.connectors.empty() || gateway.session.store != SessionConfig::Store::local ||
      gateway.http.routing.enabled || std::ranges::all_of(checks.clusters, &cluster::ClusterConfig::disabled))
    return;
  checks.reader.slip_at(
      "session.store.type",
      "the nodes do not share their sessions, so a login at url works only on the node that "
      "made it: use the type cluster or redis");
}

bool has_any_host(const AppConfig& app) {
  return std::ranges::any_of(app.route_patterns, [](const auto& one) { return one.starts_with('/'); });
}

bool returns_only_to(const identity::ConnectorSettings& connector, const std::string& host) {
  const std::vector<std::string> urls = connector.return_urls().second;
  return !urls.empty() &&
         std::ranges::all_of(urls, [&host](const auto& url) { return host_of_url(url) == host; });
}

void check_app_beside_url(const Checks& checks, size_t index, const std::string& host) {
  const GatewayConfig& gateway = checks.gateway;
  const AppConfig& app = gateway.apps[index];
  const std::string path = config::item("apps", index);
  if (find_account_page(gateway) != nullptr && !checks.reader.has("account.host") &&
      std::ranges::count(app.route_patterns, host, host_of_pattern) > 0)
    checks.reader.slip_at(path, "is at " + host +
                                    ", the host of url, where its scripts can use the account page as their "
                                    "user: give the app another host");
  warn_of_route_without_host(checks, path, app,
                             [&host](const auto& one) { return returns_only_to(one, host); });
}

void check_addresses_of_connector(const Checks& checks, const std::string& path,
                                  const identity::ConnectorSettings& connector) {
  const auto [key, urls] = connector.return_urls();
  warn_of_other_origin(checks, path + "." + key, urls);
  if (connector.second_factor)
    warn_of_other_origin(checks, path + ".secondFactor.origin", {&connector.second_factor->origin, 1});
  const auto* local = dynamic_cast<const identity::LocalConnectorConfig*>(&connector);
  if (local != nullptr && local->own_users)
    warn_of_other_origin(checks, path + ".ownUsers.origin", {&local->own_users->origin, 1});
}

// A route without a host may be reached within any domain.
bool may_serve_within_cookie_domain(const GatewayConfig& gateway) {
  std::set<std::string> hosts = hosts_named_by(gateway);
  for (const identity::ConnectorConfig& connector : gateway.connectors) {
    if (!connector) continue;
    const std::vector<std::string> urls = connector->return_urls().second;
    for (const std::string& url : urls) hosts.insert(host_of_url(url));
  }
  const auto is_within = [&](const std::string& host) {
    return cookie_domain_covers(gateway.session.cookie, host);
  };
  return gateway.apps.empty() || std::ranges::any_of(gateway.apps, has_any_host) ||
         std::ranges::any_of(hosts, is_within);
}

// Kith has no list of public suffixes. The page of a failed login names the others.
void check_cookie_domain(const Checks& checks) {
  std::string domain = checks.gateway.session.cookie.domain;
  if (domain.starts_with('.')) domain.erase(0, 1);
  if (domain.empty()) return;
  const char* path =
      checks.reader.has("session.cookieDomain") ? "session.cookieDomain" : "session.cookie.domain";
  if (domain.find('.') == std::string::npos || domain == "home.arpa") {
    checks.reader.slip_at(path,
                          "browsers refuse a cookie for all of " + domain +
                              ", so no login below it lasts: remove this key, and set url for one login "
                              "at all hosts");
  } else if (!checks.reader.failed("apps") && !may_serve_within_cookie_domain(checks.gateway)) {
    checks.reader.slip_at(path, domain + " includes no host of this configuration: correct it, or remove it");
  }
}

}  // namespace

config::Codec<std::string> own_url_codec() {
  return config::checked_text("an origin such as https://login.example.com", parse_own_url);
}

std::string host_of_url(std::string_view url) {
  const Result<http::Url> parsed = http::parse_url(url);
  return parsed ? std::string(host_name(parsed->authority())) : "";
}

std::string host_of_pattern(std::string_view pattern) {
  return lower(host_name(pattern.substr(0, pattern.find('/'))));
}

std::set<std::string> hosts_named_by(const GatewayConfig& gateway) {
  std::set<std::string> hosts = {host_of_url(gateway.url)};
  const auto add_routes = [&hosts](const AppConfig& app) {
    if (!app.mode) return;
    for (const std::string& pattern : app.mode->route_patterns(app)) hosts.insert(host_of_pattern(pattern));
  };
  for (const AppConfig& app : gateway.apps) add_routes(app);
  for (const auto& [key, block] : gateway.blocks) add_routes(block);
  for (const std::string& host : gateway.dashboard_hosts) hosts.insert(host_of_pattern(host));
  hosts.erase("");
  return hosts;
}

std::string origin_of_block(config::Node& block, const std::string& url) {
  std::vector<std::string> hosts;
  if (std::string single = config::text_at(block, "hosts"); !single.empty())
    hosts.push_back(std::move(single));
  for (const config::Node& host : config::items_at(block, "hosts")) hosts.push_back(host.text);
  const std::string own = host_of_url(url);
  const auto is_own = [&own](const std::string& host) {
    return host.empty() || host_of_pattern(host) == own;
  };
  if (hosts.empty() || std::ranges::any_of(hosts, is_own)) return url;
  const size_t start = url.find("//") + 2;
  const bool has_port = hosts.front().find(':') != std::string::npos;
  return url.substr(0, start) + hosts.front() + (has_port ? "" : url.substr(start + own.size()));
}

void warn_of_other_origin(const Checks& checks, const std::string& path, std::span<const std::string> urls) {
  const std::string& own = checks.gateway.url;
  std::string other;
  for (const std::string& text : urls) {
    const Result<http::Url> url = http::parse_url(text);
    if (!url || host_of_url(text) != host_of_url(own)) continue;
    if (url->origin() == own) return;
    other = url->origin();
  }
  if (other.empty()) return;
  checks.reader.slip_at(path, "is at " + other + ", but url is " + own +
                                  ": correct one of them, or remove this key so that it follows url");
}

void warn_of_route_without_host(const Checks& checks, const std::string& path, const AppConfig& app,
                                const std::function<bool(const identity::ConnectorSettings&)>& is_at_url) {
  const GatewayConfig& gateway = checks.gateway;
  const std::string host = host_of_url(gateway.url);
  if (host.empty() || !has_any_host(app) || cookie_domain_covers(gateway.session.cookie, host) ||
      checks.reader.failed("connectors"))
    return;
  for (const PolicyConfig& policy : app.policies)
    for (const std::string& name : policy.idps)
      for (const identity::ConnectorSettings* one : identity::providers_of(gateway.connectors, name))
        if (one != nullptr && is_at_url(*one))
          return checks.reader.slip_at(
              path,
              "has a route without a host, and a login with " + one->name + " reaches only " + host +
                  " and the hosts that routes name: name the app's hosts, or set session.cookie.domain");
}

void check_own_address(const Checks& checks) {
  const GatewayConfig& gateway = checks.gateway;
  check_cookie_domain(checks);
  if (gateway.url.empty()) return;
  const std::string host = host_of_url(gateway.url);
  check_scheme_of_url(checks, host);
  check_certificate_of_url(checks, host);
  check_sessions_beside_url(checks);
  for (size_t i = 0; i < gateway.apps.size(); ++i) check_app_beside_url(checks, i, host);
  for (size_t i = 0; i < gateway.connectors.size(); ++i)
    if (gateway.connectors[i])
      check_addresses_of_connector(checks, config::item("connectors", i), *gateway.connectors[i]);
  warn_of_other_origin(checks, "singleLogout.logoutURL", {&gateway.single_logout.logout_url, 1});
}

}  // namespace kith::gateway
