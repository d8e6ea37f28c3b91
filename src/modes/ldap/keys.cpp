// The keys and checks of the LDAP provider.

#include "gateway/keys.h"

#include <algorithm>
#include <set>

#include "config/checks.h"
#include "config/level_rules.h"
#include "gateway/facade/credentials.h"
#include "gateway/hooks/keys.h"
#include "http/keys.h"
#include "identity/connectors/continuity/config.h"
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
      key("groups", &ServiceAccount::groups, list(text("the name of a group", 1000), "a list of groups"),
          "The account sees only the members of these groups. The default is all users."),
      key("attributes", &ServiceAccount::attributes,
          list(text("the name of an attribute", 200), "a list of attributes"),
          "The attributes of users that it may read, beside uid and objectClass. Without memberOf it sees "
          "no group's members. The default is all."),
  };
  const auto id_number = number<uint32_t>(1, INT32_MAX);
  Keys<PosixConfig> posix = {
      key("groups", &PosixConfig::groups, map_of(id_number, "a map from groups to numbers"),
          "The groups that are of the class posixGroup, each with its gidNumber."),
      key("gidNumber", &PosixConfig::gid_number, number<uint32_t>(0, INT32_MAX),
          "The primary group of a user who has a uidNumber and no gidNumber. 0 is none."),
      key("homeBase", &PosixConfig::home, text("an absolute path", 1000),
          "A user without a homeDirectory gets the folder of their name in this one."),
      key("loginShell", &PosixConfig::shell, text("an absolute path", 1000), "For users without one."),
  };
  const Keys<C> simple = {
      gateway::hook_key("authenticateSE", &C::bind_hook, "Decides a user's bind in place of the connector.")};
  const Keys<C> methods = {group<C>("simple", "Binds with a name and a password.", simple),
                           unsupported<C>("ntlm", "NTLM")};
  return {
      key("baseDN", &C::base_dn, protocol::dn_codec(),
          "The naming context. Users are below ou=users, and groups below ou=groups.")
          .required(),
      key("usersOU", &C::users_ou, name("the name of an organizational unit", false),
          "Another name for ou=users, such as `people`. It is a part of each user's DN and entryUUID."),
      key("serviceAccounts", &C::service_accounts,
          list(object<ServiceAccount>(std::move(account)), "a list of accounts"),
          "The accounts of applications. They may read all entries unless they are limited, and a user only "
          "their own."),
      key("bindByName", &C::binds_by_uid, flag(),
          "Lets a user bind with their name in place of their DN, or with cn= in place of uid=."),
      key("bindByMail", &C::binds_by_mail, flag(),
          "Lets a user bind with a mail address that no other user has. Only for addresses that users cannot "
          "choose."),
      group<C>("posix", "What Unix hosts need (RFC 2307).", of(&C::posix, std::move(posix))),
      key("connector", &C::connector, name("the name of a connector", false),
          "The connector whose users are served, of the type local, ldap, activedirectory or continuity. "
          "Without it there are only the users of the facade."),
      key("attributes", &C::attributes,
          map_of(text("the name of a claim", 200), "a map from attributes to claims"),
          "Attributes of users, each with the claim that it is read from. They add to the usual ones, such "
          "as "
          "mail from email, or replace them."),
      key("groupsClaim", &C::groups_claim, text("the name of a claim", 200),
          "The claim that lists a user's groups."),
      key("refreshInterval", &C::refresh_interval, duration(1s, 24h),
          "How often each node reads all users from a connector of another type than local, or with "
          "ownUsers."),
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
  http::note_client_rechecks(reader, checks.gateway.tls, path + ".tls", config.tls);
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

void check_limits(config::Reader& reader, const std::string& path, const ProviderConfig& config) {
  const Schema schema(config.mapped_attributes());
  for (size_t i = 0; i < config.service_accounts.size(); ++i) {
    const ServiceAccount& account = config.service_accounts[i];
    const std::string here = item(path + ".serviceAccounts", i);
    if (!account.is_limited() || reader.failed(here)) continue;
    if (config.search_hook) reader.error_at(here, "cannot be limited, since searchSE decides what it sees");
    if (config.allow_anonymous)
      reader.warn_at(here, "with allowAnonymousSearch its application can read everything without a bind");
    for (size_t j = 0; j < account.attributes.size(); ++j) {
      if (schema.find(account.attributes[j]) == nullptr)
        reader.error_at(item(here + ".attributes", j), "no entry has this attribute");
    }
  }
}

std::string in_quotes(std::string_view name) { return "\"" + printable(name, 80) + "\""; }

void check_posix(config::Reader& reader, const std::string& path, const PosixConfig& posix) {
  if (reader.failed(path)) return;
  if (!posix.home.starts_with('/')) reader.error_at(path + ".homeBase", "expected an absolute path");
  if (!posix.shell.empty() && !posix.shell.starts_with('/'))
    reader.error_at(path + ".loginShell", "expected an absolute path");
  std::map<uint32_t, std::string> numbers;
  std::set<std::string> names;
  for (const auto& [group, gid] : posix.groups) {
    const auto [owner, is_new] = numbers.emplace(gid, group);
    if (!group.empty() && is_new && names.insert(protocol::fold_case(group)).second) continue;
    std::string problem = in_quotes(group) + " needs a name and a number of its own";
    if (!is_new) problem.append(": ").append(in_quotes(owner->second)).append(" has the same number");
    reader.error_at(path + ".groups", std::move(problem));
  }
}

// Null when the user has no such claim.
const std::vector<std::string>* values_of(const identity::LocalUser& user, const std::string& claim) {
  const auto found = user.claims.find(claim);
  return found == user.claims.end() ? nullptr : &found->second.values;
}

// As Layout takes it: one whole number above 0, without leading zeros.
bool is_unix_number(const std::vector<std::string>& values) {
  const uint64_t number = values.size() == 1 ? parse_u64(values.front()).value_or(0) : 0;
  return number > 0 && number < UINT32_MAX && std::to_string(number) == values.front();
}

// Only the first is named, since a file may have many thousands.
void warn_of_unix_numbers(config::Reader& reader, const std::string& path, const ProviderConfig& config,
                          const identity::LocalConnectorConfig& local) {
  const auto claim_of = [&config](const std::string& attribute) {
    for (const auto& [mapped, claim] : config.attributes)
      if (lower(mapped) == lower(attribute)) return claim;
    return attribute;
  };
  const std::string uid_claim = claim_of("uidNumber"), gid_claim = claim_of("gidNumber");
  std::map<std::string, std::string> owners;
  for (size_t i = 0; i < local.user_count(); ++i) {
    const identity::LocalUser& user = local.user(i);
    const auto *uid = values_of(user, uid_claim), *gid = values_of(user, gid_claim);
    if (uid == nullptr) continue;
    if (!is_unix_number(*uid) || (gid != nullptr && !is_unix_number(*gid)))
      return reader.warn_at(path, in_quotes(user.username) + " has a " +
                                      (is_unix_number(*uid) ? gid_claim : uid_claim) +
                                      " that is no number above 0 without leading zeros");
    const auto [owner, is_new] = owners.emplace(uid->front(), user.username);
    if (!is_new)
      return reader.warn_at(path, in_quotes(owner->second) + " and " + in_quotes(user.username) +
                                      " have one uidNumber, so each owns the other's files on a Unix host");
  }
}

void warn_of_unknown_groups(config::Reader& reader, const std::string& path, const ProviderConfig& config,
                            const identity::LocalConnectorConfig& local) {
  std::set<std::string> known;
  for (size_t i = 0; i < local.user_count(); ++i) {
    if (const auto* groups = values_of(local.user(i), config.groups_claim))
      for (const std::string& group : *groups) known.insert(protocol::fold_case(group));
  }
  for (const ServiceAccount& account : config.service_accounts) {
    for (const std::string& group : account.groups)
      if (!known.contains(protocol::fold_case(group)))
        reader.warn_at(
            path, "no user is in the group " + in_quotes(group) + " that a service account is limited to");
  }
}

bool can_list_users(const identity::ConnectorSettings& connector,
                    const std::vector<identity::ConnectorConfig>& all) {
  const auto* continuity = dynamic_cast<const identity::ContinuityConfig*>(&connector);
  if (continuity == nullptr) return connector.has_directory();
  return std::ranges::any_of(all, [continuity](const identity::ConnectorConfig& member) {
    return member && member->has_directory() && std::ranges::count(continuity->idps, member->name) > 0;
  });
}

void check_users(const gateway::Checks& checks, const std::string& path, const ProviderConfig& config) {
  if (!is_good(checks.reader, path)) return;
  identity::check_reference(checks.reader, checks.gateway.connectors, path, config.connector);
  for (const identity::ConnectorConfig& connector : checks.gateway.connectors) {
    if (!connector || connector->name != config.connector) continue;
    if (!can_list_users(*connector, checks.gateway.connectors)) {
      checks.reader.error_at(path, "a connector of the type " + connector->type +
                                       " cannot list its users: leave the key out, and let them reach the "
                                       "application by upstreamLogin");
    }
    const auto* local = dynamic_cast<const identity::LocalConnectorConfig*>(connector.get());
    if (local != nullptr) warn_of_unix_numbers(checks.reader, path, config, *local);
    if (local != nullptr && !local->scim && !local->own_users)
      warn_of_unknown_groups(checks.reader, path, config, *local);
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

std::vector<std::string> ProviderConfig::mapped_attributes() const {
  std::vector<std::string> names;
  names.reserve(attributes.size());
  for (const auto& [attribute, claim] : attributes) names.push_back(attribute);
  return names;
}

void ProviderConfig::check(const gateway::Checks& checks, const std::string& path,
                           const gateway::AppConfig& /*app*/) const {
  check_addresses(checks, path, *this);
  check_accounts(checks, path, *this);
  check_limits(checks.reader, path, *this);
  check_posix(checks.reader, path + ".posix", posix);
  if (protocol::fold_case(users_ou) == "groups")
    checks.reader.error_at(path + ".usersOU", "the groups have this name");
  check_users(checks, path + ".connector", *this);
  // Otherwise only a user who has bound can search, and a disabled one cannot bind.
  if (enabled && (allow_anonymous || !service_accounts.empty()))
    checks.reader.note_change(config::change_by("disabled_users_leave_ldap_groups", path));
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
