#include "identity/connectors/local/local_connector.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "crypto/hash.h"
#include "crypto/password.h"
#include "identity/connectors.h"
#include "identity/password_pool.h"
#include "identity/users.h"
#include "runtime/sync.h"
#include "state/stores.h"

namespace kith::identity::local {
namespace {

Error wrong(std::string message) { return Error(Code::invalid, std::move(message), Side::config); }

const LocalUser* find_sorted(const std::vector<LocalUser>& users, const std::string& username) {
  const auto found = std::ranges::lower_bound(users, username, {}, &LocalUser::username);
  return found != users.end() && found->username == username ? &*found : nullptr;
}

// The salt is not in it, so it is of no use for guessing the password.
void add_password_stamp(const LocalConnectorConfig& config, const LocalUser& user, ClaimMap& claims) {
  if (!config.password_change_ends_logins) return;
  const crypto::Digest digest = crypto::sha256(as_bytes(user.password_hash));
  claims[std::string(kPasswordClaim)].values.assign(1, hex(ByteView(digest).first(8)));
}

}  // namespace

Result<void> check(const LocalConnectorConfig& config) {
  if (!config.enabled) return wrong("the local connector is off: it takes `enabled: true`");
  Result<http::Target> target = http::parse_target(config.login_path);
  if (!target || target->has_query || target->path != config.login_path) {
    return wrong("loginPath '" + printable(config.login_path) + "' is not a plain path");
  }
  if (config.user_count() == 0) return wrong("the local connector has no users");
  std::set<std::string> seen;
  for (const LocalUser& user : config.users) {
    if (user.username.empty() || user.username.size() > kMaxUsernameBytes) {
      return wrong("a username is empty or longer than 256 bytes");
    }
    if (!seen.insert(user.username).second ||
        (config.file.users && find_sorted(*config.file.users, user.username) != nullptr)) {
      return wrong("user '" + printable(user.username) + "' is there twice");
    }
    if (Result<void> hash = crypto::check_password_hash(user.password_hash); !hash) {
      return wrong("user '" + printable(user.username) + "': " + hash.error().message());
    }
  }
  return {};
}

Identity identity_of(const std::string& connector, const LocalUser& user) {
  Identity identity;
  identity.connector = connector;
  identity.issuer = "urn:kith:local:" + connector;
  identity.subject = user.username;
  identity.claims["sub"] = Claim{{user.username}, false};
  identity.claims["username"] = Claim{{user.username}, false};
  for (const auto& [name, value] : user.claims) identity.claims.emplace(name, value);
  return identity;
}

LocalConnector::LocalConnector(LocalConnectorConfig config, runtime::Ports& ports, runtime::Pool& pool,
                               AttemptLimiter& attempts, Log log)
    : PasswordConnector(config.name, {"", config.login_path}, ports.loop, attempts, std::move(log)),
      config_(std::move(config)),
      ports_(ports),
      pool_(pool) {
  std::ranges::sort(config_.users, {}, &LocalUser::username);
}

runtime::Task<Result<Identity>> LocalConnector::check_password(std::string username, crypto::Secret password,
                                                               Attempt& /*attempt*/) {
  std::function<bool()> verify = [secret = std::move(password), hash = hash_for(username)] {
    return crypto::verify_password(secret, hash);
  };
  std::optional<bool> right =
      co_await runtime::run_in_pool<bool>(ports_.loop, pool_, std::move(verify));
  if (!right) co_return Error(Code::unavailable, "too many passwords are being checked");
  const LocalUser* user = find(username);
  if (!*right || user == nullptr) co_return wrong_password();
  Identity identity = identity_of(config_.name, *user);
  add_password_stamp(config_, *user, identity.claims);
  identity.authenticated = ports_.loop.wall_now();
  co_return identity;
}

runtime::Task<Result<std::optional<Identity>>> LocalConnector::find_user(std::string username) {
  std::optional<Identity> found;
  if (const LocalUser* user = find(username)) found = identity_of(config_.name, *user);
  co_return found;
}

runtime::Task<Result<std::vector<Identity>>> LocalConnector::list_users() {
  std::vector<Identity> users;
  users.reserve(config_.user_count());
  for (size_t i = 0; i < config_.user_count(); ++i)
    users.push_back(identity_of(config_.name, config_.user(i)));
  co_return users;
}

runtime::Task<Result<std::optional<ClaimMap>>> LocalConnector::recheck(Identity identity) {
  std::optional<ClaimMap> claims;
  // Whoever has the name of an erased user has another subject.
  if (const LocalUser* user = find(provider_subject(identity))) {
    claims = identity_of(config_.name, *user).claims;
    add_password_stamp(config_, *user, *claims);
  }
  co_return claims;
}

const LocalUser* LocalConnector::find(const std::string& username) const {
  const LocalUser* user = find_sorted(config_.users, username);
  return user != nullptr || !config_.file.users ? user : find_sorted(*config_.file.users, username);
}

const std::string& LocalConnector::hash_for(const std::string& username) const {
  if (const LocalUser* user = find(username)) return user->password_hash;
  return config_.user(crypto::sha256(as_bytes(username))[0] % config_.user_count()).password_hash;
}

}  // namespace kith::identity::local

namespace kith::identity {

Result<void> LocalConnectorConfig::check() const { return local::check(*this); }

Result<std::unique_ptr<Connector>> LocalConnectorConfig::make(const ConnectorServices& services) const {
  const PasswordPool* own = services.stores != nullptr ? services.stores->service<PasswordPool>() : nullptr;
  runtime::Pool& pool = own != nullptr ? own->pool : services.ports.pool;
  return std::unique_ptr<Connector>(
      std::make_unique<local::LocalConnector>(*this, services.ports, pool, services.attempts, services.log));
}

}  // namespace kith::identity
