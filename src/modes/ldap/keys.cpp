// The keys and checks of the LDAP provider.

#include "gateway/keys.h"

#include <algorithm>
#include <set>

#include "config/checks.h"
#include "gateway/facade/credentials.h"
#include "gateway/hooks/keys.h"
#include "http/keys.h"
#include "identity/connectors/local/config.h"
#include "identity/keys.h"
#include "identity/ldap/keys.h"
#include "identity/ldap/names.h"
#include "modes/ldap/config.h"
#include "modes/ldap/schema.h"

namespace kith::modes::ldap {

using namespace config;

namespace {

Keys<ProviderConfig> listener_keys() {
  using C = ProviderConfig;
  return {
      key("enabled", &C::enabled, flag(),
          "Serves LDAP. Switching it on takes a restart; switched off by a reload, every request gets "
          "unavailable."),
      key("uri", &C::uris,
          list(protocol::server_url_codec("an address such as ldap://127.0.0.1:389 or ldaps://0.0.0.0:636"),
               "an address or a list of addresses", true),
          "Where to listen. An ldap:// address offers StartTLS when tls is given.")
          .required()
          .needs_restart(&C::uris),
      key("tls", &C::tls, name("the name of a TLS profile"), "The TLS profile for LDAPS and StartTLS.")
          .needs_restart(&C::tls),
      key("maxConnections", &C::max_connections, number<size_t>(2, 1'000'000),
          "The open connections at each address. Clients that have not bound get half of them.")
          .needs_restart(&C::max_connections),
      key("idleTimeout", &C::idle_timeout, duration(1s, 24h * 30),
          "How long a bound connection may be silent before it is closed."),
      key("allowInsecureBinds", &C::allow_insecure_binds, flag(),
          "Accepts passwords without TLS from other hosts than this one."),
      key("allowAnonymousSearch", &C::allow_anonymous, flag(),
          "Lets clients that have not bound read all entries. Otherwise they get the root DSE and the "
          "schema."),
  };
}

Keys<ProviderConfig> content_keys() {
  using C = ProviderConfig;
  Keys<ServiceAccount> account = {
      key("dn", &ServiceAccount::dn, protocol::dn_codec(), "The name with which the application binds.")
          .required(),
      key("password", &ServiceAccount::password, secret("the account's password"), "Its password.")
          .required(),
  };
  const Keys<C> simple = {
      gateway::hook_key("authenticateSE", &C::bind_hook, "Decides a user's bind in place of the connector.")};
  const Keys<C> methods = {group<C>("simple", "Binds with a name and a password.", simple),
                           unsupported<C>("ntlm", "NTLM")};
  return {
      key("baseDN", &C::base_dn, protocol::dn_codec(),
          "The naming context. Users are below ou=users, and groups below ou=groups.")
          .required(),
      key("serviceAccounts", &C::service_accounts,
          list(object<ServiceAccount>(std::move(account)), "a list of accounts"),
          "The accounts of applications. They may read all entries, and a user only their own."),
      key("connector", &C::connector, name("the name of a connector", false),
          "The connector whose users are served, of the type local, ldap or activedirectory. Without it "
          "there "
          "are only the users of the facade."),
      key("attributes", &C::attributes,
          map_of(text("the name of a claim", 200), "a map from attributes to claims"),
          "Attributes of users, each with the claim that it is read from. They add to the usual ones, such "
          "as "
          "mail from email, or replace them."),
      key("groupsClaim", &C::groups_claim, text("the name of a claim", 200),
          "The claim that lists a user's groups."),
      key("refreshInterval", &C::refresh_interval, duration(1s, 24h),
          "How often each node reads all users from a connector of the type ldap or activedirectory."),
      key("passwordCacheTTL", &C::password_cache_ttl, duration(0s, 24h),
          "How long a node remembers a keyed hash of a local user's correct password, so that further binds "
          "need no scrypt. 0 switches that off."),
      key("cache", &C::cache, name("the name of a cache"),
          "Where the facade keeps its one-time credentials. The default is where the sessions are."),
      group<C>("search", "Searches.",
               {gateway::hook_key("searchSE", &C::search_hook,
                                  "Returns the entries of a search in place of the connector's users.")}),
      group<C>("authentication", "Binds.", {group<C>("methods", "The kinds of bind.", methods)}),
  };
}

// Ports open and close only with the process. A block that is removed stays, disabled, so that open
// connections get nothing more.
void hold_listeners(const gateway::GatewayConfig& running, gateway::GatewayConfig& next) {
  const std::string name(ProviderConfig().type());
  const auto before = running.blocks.find(name);
  if (before == running.blocks.end()) {
    next.blocks.erase(name);
    return;
  }
  const ProviderConfig& former = *gateway::find_mode<ProviderConfig>(before->second);
  const auto [block, was_removed] = next.blocks.try_emplace(name, before->second);
  auto& config = gateway::edit_mode<ProviderConfig>(block->second);
  config.listens = former.listens.value_or(former.enabled);
  if (was_removed || !*config.listens) config.enabled = false;
}

void check_addresses(const gateway::Checks& checks, const std::string& path, const ProviderConfig& config) {
  config::Reader& reader = checks.reader;
  if (!config.tls.empty()) http::check_server_tls(reader, checks.gateway.tls, path + ".tls", config.tls);
  const std::string here = path + ".uri";
  if (!is_good(reader, here)) return;
  if (config.uris.empty()) reader.error_at(here, "expected at least one address, found none");
  for (const protocol::ServerUrl& uri : config.uris) {
    if (!uri.host.empty() && uri.host != "localhost" && !IpAddress::parse(uri.host))
      reader.error_at(here, "the host is not an IP address");
    if (!config.tls.empty() || reader.failed(path + ".tls")) continue;
    if (uri.is_ldaps) {
      reader.error_at(here, "ldaps:// needs the key tls");
    } else if (!uri.is_loopback() && !config.allow_insecure_binds) {
      reader.warn_at(here, "without tls or allowInsecureBinds only clients on this host can bind");
    }
  }
}

void check_accounts(const gateway::Checks& checks, const std::string& path, const ProviderConfig& config) {
  std::set<std::string> seen;
  for (size_t i = 0; i < config.service_accounts.size(); ++i) {
    const std::string here = item(path + ".serviceAccounts", i) + ".dn";
    const auto dn = protocol::parse_dn(config.service_accounts[i].dn);
    if (is_good(checks.reader, here) && dn && !seen.insert(dn->normalized).second)
      checks.reader.error_at(here, "the account is given twice");
  }
}

void check_users(const gateway::Checks& checks, const std::string& path, const ProviderConfig& config) {
  if (!is_good(checks.reader, path)) return;
  identity::check_reference(checks.reader, checks.gateway.connectors, path, config.connector);
  for (const identity::ConnectorConfig& connector : checks.gateway.connectors) {
    if (!connector || connector->name != config.connector) continue;
    if (!connector->has_directory()) {
      checks.reader.error_at(path, "a connector of the type " + connector->type +
                                       " cannot list its users: leave the key out, and let them reach the "
                                       "application by upstreamLogin");
    }
    const auto* local = dynamic_cast<const identity::LocalConnectorConfig*>(connector.get());
    std::set<std::string> seen;
    for (size_t i = 0; local != nullptr && i < local->user_count(); ++i) {
      const std::string& user = local->user(i).username;
      if (user.empty() || seen.insert(protocol::fold_case(user)).second) continue;
      return checks.reader.error_at(
          path, "LDAP ignores case, and cannot tell the user \"" + printable(user, 80) + "\" from another");
    }
  }
}

}  // namespace

void ProviderConfig::check(const gateway::Checks& checks, const std::string& path,
                           const gateway::AppConfig& /*app*/) const {
  check_addresses(checks, path, *this);
  check_accounts(checks, path, *this);
  check_users(checks, path + ".connector", *this);
  if (!gateway::facade_store_name(cache).empty() &&
      std::ranges::find(checks.caches, cache) == checks.caches.end())
    unknown_name(checks.reader, path + ".cache", "cache", cache, checks.caches);
  for (const auto& [attribute, claim] : attributes) {
    if (Schema::is_mappable(attribute)) continue;
    checks.reader.error_at(
        path + ".attributes",
        "\"" + printable(attribute, 80) + "\" is not the name of an attribute, or Kith sets it itself");
  }
}

gateway::ModeType mode_type() {
  Key<gateway::GatewayConfig> block =
      gateway::block_key<ProviderConfig>("A read-only LDAP server for applications that know nothing else.",
                                         gateway::mode_keys(listener_keys() + content_keys()));
  block.hold = [keys = std::move(block.hold)](const gateway::GatewayConfig& running,
                                              gateway::GatewayConfig& next) {
    keys(running, next);
    hold_listeners(running, next);
  };
  return {.apps = {}, .blocks = {std::move(block)}};
}

}  // namespace kith::modes::ldap
