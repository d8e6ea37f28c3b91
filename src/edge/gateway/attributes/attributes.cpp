#include "gateway/attributes/attributes.h"

#include "gateway/policy/user_name.h"
#include "identity/connector.h"
#include "identity/own_users.h"
#include "identity/user_directory.h"
#include "identity/users.h"

namespace kith::gateway {
namespace {

// Requests share a session's body, so each that adds attributes works on a copy.
Identities& copy_identities(SessionView& session) {
  struct Copy {
    SessionBody body;
    std::shared_ptr<const SessionBody> original;  // which also keeps SessionView::token alive
  };
  const auto copy = std::make_shared<Copy>(Copy{*session.holds, session.holds});
  session.holds = std::shared_ptr<const SessionBody>(copy, &copy->body);
  return copy->body.identities;
}

// An outside directory has its own way to say so. A disable counts at once, whatever has been cached.
bool is_disabled_own_user(const state::Stores& stores, const identity::Identity& user) {
  if (!identity::is_own_user(user)) return false;
  const identity::Refusal refusal =
      identity::decide_user(identity::users_of(&stores), user, {identity::Credential::bearer_token}).refusal;
  return refusal == identity::Refusal::disabled || refusal == identity::Refusal::unknown;
}

}  // namespace

runtime::Task<Result<void>> AttributeLoader::load(const std::vector<AttrProviderConfig>& providers,
                                                  SessionView& session) {
  if (providers.empty() || session.identities().empty()) co_return Result<void>();
  Identities& identities = copy_identities(session);
  co_return co_await load(providers, identities);
}

runtime::Task<Result<void>> AttributeLoader::load(const std::vector<AttrProviderConfig>& providers,
                                                  Identities& identities) {
  if (identities.empty()) co_return Result<void>();
  for (const AttrProviderConfig& provider : providers) {
    std::optional<std::string> username = render_user_name(provider.username, Claims(identities));
    if (!username || username->size() > kMaxUsernameBytes) continue;
    std::string name = std::move(*username);
    KITH_CO_TRY(const auto user, co_await find(provider, std::move(name)));
    if (!user || is_disabled_own_user(services_.stores, *user)) continue;
    identities.front().attributes.push_back(
        {provider.connector, std::shared_ptr<const identity::ClaimMap>(user, &user->claims)});
  }
  co_return Result<void>();
}

// The requests of one page arrive together, and wait for one lookup.
runtime::Task<AttributeLoader::Found> AttributeLoader::find(const AttrProviderConfig& provider,
                                                            std::string username) {
  runtime::Loop& loop = services_.ports.loop;
  const std::string key = provider.connector + '\0' + username;
  if (const auto* known = lookups_.find(key)) {
    const std::shared_ptr<Lookup> earlier = *known;
    if (!earlier->found) {
      (void)co_await earlier->finished.wait_until(loop, kNever);
      co_return *earlier->found;
    }
    if (*earlier->found && loop.now() - earlier->started < provider.cache_ttl) co_return *earlier->found;
  }
  const auto lookup = std::make_shared<Lookup>();
  lookup->started = loop.now();
  lookups_.put(key, lookup);
  Found found = co_await query(provider, std::move(username));
  lookup->found = found;
  lookup->finished.notify_all();
  co_return found;
}

runtime::Task<AttributeLoader::Found> AttributeLoader::query(const AttrProviderConfig& provider,
                                                             std::string username) {
  identity::UserDirectory* directory = nullptr;
  for (const auto& connector : services_.connectors)
    if (connector->name() == provider.connector) directory = connector->user_directory();
  if (directory == nullptr) co_return Error(Code::internal, "the connector has no directory", Side::config);
  auto user = co_await directory->find_user(std::move(username));
  const char* result = !user ? "error" : user->has_value() ? "found" : "not_found";
  services_.metrics
      ->counter("attribute_lookups_total", "Queries of attribute providers, by result.",
                {{"connector", provider.connector}, {"result", result}})
      .add();
  if (!user) {
    log_.warn("attributes not loaded",
              {{"connector", provider.connector}, {"error", user.error().message()}});
    co_return Error(Code::unavailable, "the attribute provider '" + provider.connector + "' failed",
                    Side::upstream);
  }
  if (!user->has_value()) co_return std::shared_ptr<const identity::Identity>();
  co_return std::make_shared<const identity::Identity>(std::move(**user));
}

}  // namespace kith::gateway
