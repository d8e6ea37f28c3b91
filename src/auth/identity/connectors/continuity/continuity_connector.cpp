// Failover between identity providers. A login begins at the first member that is healthy (health.h) and
// can begin one, and is finished by that same member at whichever node. The identity is the member's, under
// this connector's name, with the mapped attributes and the member's name (kProviderClaim).

#include <algorithm>

#include "identity/connectors/continuity/config.h"
#include "identity/connectors/continuity/failover_row.h"
#include "identity/group_mapping.h"
#include "identity/health.h"
#include "identity/rechecker.h"
#include "identity/tokens.h"
#include "identity/user_directory.h"
#include "state/rows.h"
#include "state/stores.h"

namespace kith::identity {
namespace continuity {
namespace {

constexpr const char* kRememberedMember = "kith.member";

// `source` may be written as templates have it, with the connector's name in front.
std::optional<Claim> find_source(const Identity& identity, const std::string& member,
                                 std::string_view source) {
  if (!identity.claims.contains(source) && source.starts_with(member + "."))
    source.remove_prefix(member.size() + 1);
  if (const auto found = identity.claims.find(source); found != identity.claims.end()) return found->second;
  if (source == "sub") return Claim{.values = {identity.subject}};
  return std::nullopt;
}

bool is_source_incomplete(const Identity& identity, const std::string& member, std::string_view source) {
  return is_incomplete(identity.claims, source) ||
         (source.starts_with(member + ".") &&
          is_incomplete(identity.claims, source.substr(member.size() + 1)));
}

class ContinuityConnector final : public Connector,
                                  PasswordVerifier,
                                  Refresher,
                                  Rechecker,
                                  BearerVerifier,
                                  UserDirectory {
 public:
  ContinuityConnector(ContinuityConfig config, const ConnectorServices& services)
      : config_(std::move(config)),
        health_(services.health),
        rows_(services.stores != nullptr ? services.stores->rows() : nullptr),
        log_(services.log) {}

  const std::string& name() const override { return config_.name; }

  void link(const std::vector<std::unique_ptr<Connector>>& connectors) override {
    for (const std::string& idp : config_.idps)
      for (const auto& connector : connectors)
        if (connector->name() == idp) members_.push_back(connector.get());
    KITH_CHECK(!members_.empty());
  }

  const Connector& active() const override { return *by_health().front(); }
  std::vector<Place> login_callbacks() const override { return places(&Connector::login_callbacks); }
  std::vector<Place> logout_callbacks() const override { return places(&Connector::logout_callbacks); }

  runtime::Task<Result<LoginStart>> start_login(std::string state, std::string origin,
                                                LoginOptions options) override {
    const std::vector<Connector*> members = by_health();
    for (size_t i = 0;; ++i) {
      auto starting = members[i]->start_login(state, origin, options);
      Result<LoginStart> started = co_await std::move(starting);
      if (started) started->remember[kRememberedMember] = members[i]->name();
      if (started || i + 1 == members.size() || !is_outage(started.error())) co_return started;
      note_failover(*members[i], started.error());
    }
  }

  runtime::Task<Result<LoginResult>> finish_login(Callback callback, Private remembered) override {
    Connector* member = find_member(remembered[kRememberedMember]);
    if (member == nullptr)
      co_return Error(Code::invalid, "the login began at a connector that is no longer listed", Side::client);
    auto finishing = member->finish_login(std::move(callback), std::move(remembered));
    Result<LoginResult> result = co_await std::move(finishing);
    Identity* identity = result ? std::get_if<Identity>(&*result) : nullptr;
    if (identity != nullptr) adopt(*identity, *member);
    co_return result;
  }

  runtime::Task<std::optional<Navigation>> start_logout(const Identity& identity, std::string state,
                                                        std::string origin) override {
    Connector* member = find_member(provider_of(identity));
    if (member == nullptr) co_return std::nullopt;
    if (!is_healthy(*member)) {
      log_.warn("the provider's session is not ended, since it is unhealthy",
                {{"connector", member->name()}});
      co_return std::nullopt;
    }
    auto starting = member->start_logout(identity, std::move(state), std::move(origin));
    co_return co_await std::move(starting);
  }

  PasswordVerifier* password_verifier() override {
    return any_has(&Connector::password_verifier) ? this : nullptr;
  }
  Refresher* refresher() override { return any_has(&Connector::refresher) ? this : nullptr; }
  Rechecker* rechecker() override { return any_has(&Connector::rechecker) ? this : nullptr; }
  BearerVerifier* bearer_verifier() override { return any_has(&Connector::bearer_verifier) ? this : nullptr; }
  UserDirectory* user_directory() override { return any_has(&Connector::user_directory) ? this : nullptr; }

 private:
  runtime::Task<Result<std::optional<Identity>>> find_user(std::string username) override {
    Result<std::optional<Identity>> found = Error(Code::unavailable, "no connector has a directory");
    const std::vector<Connector*> members = by_health();
    for (Connector* member : members) {
      UserDirectory* directory = member->user_directory();
      if (directory == nullptr) continue;
      auto finding = directory->find_user(username);
      found = co_await std::move(finding);
      if (found && found->has_value()) adopt(**found, *member);
      if (found || !is_outage(found.error())) break;
    }
    co_return found;
  }

  runtime::Task<Result<ClaimMap>> complete_claims(Identity identity) override {
    Connector* member = find_member(provider_of(identity));
    if (member == nullptr || member->user_directory() == nullptr)
      co_return Error(Code::unavailable, "the connector of this login has no directory", Side::config);
    auto completing = member->user_directory()->complete_claims(identity);
    KITH_CO_TRY(identity.claims, co_await std::move(completing));
    adopt(identity, *member);
    co_return std::move(identity.claims);
  }

  runtime::Task<Result<std::vector<Identity>>> list_users() override { return list_members(true); }
  runtime::Task<Result<std::vector<Identity>>> list_reachable_users() override { return list_members(false); }

  // Those of all members, the preferred one first, so that a failover removes nobody from an application.
  runtime::Task<Result<std::vector<Identity>>> list_members(bool needs_all) {
    std::vector<Identity> all;
    std::optional<Error> failure;
    bool has_read = false;
    for (Connector* member : members_) {
      UserDirectory* directory = member->user_directory();
      if (directory == nullptr) continue;
      Result<std::vector<Identity>> users = co_await directory->list_users();
      if (!users) {
        failure = std::move(users).error().within(member->name());
        if (needs_all) co_return *failure;
        continue;
      }
      has_read = true;
      for (Identity& user : *users) {
        adopt(user, *member);
        all.push_back(std::move(user));
      }
    }
    if (failure && !has_read) co_return *failure;
    co_return all;
  }

  // A wrong password is final: the next member must not become a second chance for it.
  runtime::Task<Result<Identity>> verify_password(std::string username, crypto::Secret password,
                                                  Claimant client) override {
    Result<Identity> verified = Error(Code::unavailable, "no connector checks passwords");
    const std::vector<Connector*> members = by_health();
    for (Connector* member : members) {
      PasswordVerifier* verifier = member->password_verifier();
      if (verifier == nullptr) continue;
      auto verifying = verifier->verify_password(username, password, client);
      verified = co_await std::move(verifying);
      if (verified) adopt(*verified, *member);
      if (verified || !is_outage(verified.error())) break;
      note_failover(*member, verified.error());
    }
    co_return verified;
  }

  runtime::Task<Result<Identity>> refresh(Identity identity) override {
    Connector* member = find_member(provider_of(identity));
    if (member == nullptr || member->refresher() == nullptr)
      co_return Error(Code::unavailable, "the connector of this login refreshes no tokens", Side::config);
    auto refreshing = member->refresher()->refresh(std::move(identity));
    Result<Identity> refreshed = co_await std::move(refreshing);
    if (refreshed) adopt(*refreshed, *member);
    co_return refreshed;
  }

  std::optional<RecheckTerms> recheck_terms(const Identity& identity) const override {
    Connector* member = find_member(provider_of(identity));
    if (member == nullptr || member->rechecker() == nullptr) return std::nullopt;
    return member->rechecker()->recheck_terms(identity);
  }

  runtime::Task<Result<std::optional<ClaimMap>>> recheck(Identity identity) override {
    Connector* member = find_member(provider_of(identity));
    if (member == nullptr || member->rechecker() == nullptr)
      co_return Error(Code::unavailable, "the connector of this login checks nobody again", Side::config);
    auto asking = member->rechecker()->recheck(identity);
    KITH_CO_TRY(std::optional<ClaimMap> claims, co_await std::move(asking));
    if (!claims) co_return claims;
    identity.claims = *std::move(claims);
    adopt(identity, *member);
    co_return std::optional<ClaimMap>(std::move(identity.claims));
  }

  // A token stays valid while its provider is down, so health plays no part.
  runtime::Task<Result<BearerIdentity>> verify(std::string token) override {
    Error failure(Code::not_found, "the token is of another issuer", Side::client);
    for (Connector* member : members_) {
      if (member->bearer_verifier() == nullptr) continue;
      auto verifying = member->bearer_verifier()->verify(token);
      Result<BearerIdentity> verified = co_await std::move(verifying);
      if (verified) {
        adopt(verified->identity, *member);
        co_return verified;
      }
      if (verified.error().code() != Code::not_found && failure.code() != Code::unauthenticated)
        failure = std::move(verified).error();
    }
    co_return failure;
  }

  void adopt(Identity& identity, const Connector& member) const { config_.adopt(identity, member.name()); }

  bool is_healthy(const Connector& member) const { return !health_ || health_->is_healthy(member.name()); }

  // Unhealthy members come last: when all are, one of them may work after all.
  std::vector<Connector*> by_health() const {
    std::vector<Connector*> healthy, unhealthy;
    for (Connector* member : members_) (is_healthy(*member) ? healthy : unhealthy).push_back(member);
    healthy.insert(healthy.end(), unhealthy.begin(), unhealthy.end());
    const auto chosen = std::ranges::find(healthy, forced_member());
    if (chosen != healthy.end()) std::rotate(healthy.begin(), chosen, chosen + 1);
    return healthy;
  }

  // The one that an operator has chosen, or null.
  Connector* forced_member() const {
    const rows::RowPtr row = rows_ != nullptr ? rows_->find(kFailoverKind, config_.name) : nullptr;
    if (!row) return nullptr;
    const json::object fields = state::fields_of(*row);
    return find_member(find_string(fields, "connector"));
  }

  Connector* find_member(std::string_view member_name) const {
    const auto found = std::ranges::find(members_, member_name, &Connector::name);
    return found == members_.end() ? nullptr : *found;
  }

  std::vector<Place> places(std::vector<Place> (Connector::*of)() const) const {
    std::vector<Place> all;
    for (const Connector* member : members_) {
      const std::vector<Place> own = (member->*of)();
      all.insert(all.end(), own.begin(), own.end());
    }
    return all;
  }

  template <class Part>
  bool any_has(Part* (Connector::*part)()) const {
    return std::ranges::any_of(members_, [part](Connector* member) { return (member->*part)() != nullptr; });
  }

  void note_failover(const Connector& member, const Error& error) const {
    log_.warn("failing over",
              {{"connector", config_.name}, {"from", member.name()}, {"error", error.message()}});
  }

  const ContinuityConfig config_;
  const std::shared_ptr<const ConnectorHealth> health_;
  const state::Rows* const rows_;  // may be null
  const Log log_;
  std::vector<Connector*> members_;
};

}  // namespace
}  // namespace continuity

// A claim of the member never stands in for a mapped attribute of the same name.
void ContinuityConfig::adopt(Identity& identity, const std::string& member) const {
  ClaimMap mapped;
  for (const ContinuityAttribute& attribute : attributes) {
    const auto source = attribute.mapping.find(member);
    std::optional<Claim> value;
    if (source != attribute.mapping.end()) value = continuity::find_source(identity, member, source->second);
    // The default is for a user without the claim, and not for one with too much of it.
    const bool is_cut = source != attribute.mapping.end() &&
                        continuity::is_source_incomplete(identity, member, source->second);
    if (!value && attribute.fallback && !is_cut) value = Claim{.values = {*attribute.fallback}};
    if (value) mapped.emplace(attribute.name, *std::move(value));
  }
  for (const ContinuityAttribute& attribute : attributes) identity.claims.erase(attribute.name);
  identity.claims.merge(mapped);
  identity.claims[std::string(kProviderClaim)] = Claim{.values = {member}};
  identity.connector = name;
}

Result<std::unique_ptr<Connector>> ContinuityConfig::make(const ConnectorServices& services) const {
  return std::unique_ptr<Connector>(std::make_unique<continuity::ContinuityConnector>(*this, services));
}

}  // namespace kith::identity
