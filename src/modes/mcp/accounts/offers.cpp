#include "modes/mcp/accounts/offers.h"

#include "modes/mcp/access/admission.h"
#include "modes/mcp/accounts/discovery.h"

namespace kith::modes::mcp {
namespace {

bool is_reached_with(const Provider& provider, const App& app, const Strings& audiences) {
  const auto reaches = [&](const auto& endpoint) { return is_reached_with(*endpoint, app, audiences); };
  if (!provider.endpoints.empty()) return std::ranges::any_of(provider.endpoints, reaches);
  const auto takes_one = [&audiences](const AuthorizationServerConfig& server) {
    return std::ranges::find_first_of(audiences, accepted_audiences(server)) != audiences.end();
  };
  return provider.config.oauth_enabled && provider.find_by_tag(app.tag) != nullptr &&
         std::ranges::any_of(provider.config.servers, takes_one);
}

std::string describe_access(const App& app, const AccountRecord& record) {
  if (!app.settings.outbound.is_per_user()) return "";
  std::string scope;
  add_scopes(scope, app.settings.outbound.oauth.scopes);
  return "Your account at " + app.url.host + (scope.empty() ? "" : " (" + scope + ")") +
         (record.has_account() ? ", which is connected" : ", once you connect it");
}

}  // namespace

runtime::Task<Result<std::vector<gateway::OfferedServer>>> list_offers(AccountStore& store,
                                                                       const Provider& whole,
                                                                       const gateway::AgentGrant& grant) {
  const AccountOwner owner{grant.connector, grant.subject};
  Principal who;
  who.claims = grant.claims;
  who.granted = grant.scopes;
  std::vector<gateway::OfferedServer> offers;
  for (const App& app : whole.apps) {
    if (!is_reached_with(whole, app, grant.audiences)) continue;
    AccountRecord record;
    if (app.settings.outbound.is_per_user()) {
      KITH_CO_TRY(record, co_await store.find(owner, app));
    }
    // A hook may add claims to the token, so an account is named whatever the policies seem to say.
    if (record.has_account() || !is_barred(who, app))
      offers.push_back({app.name, describe_access(app, record)});
  }
  co_return offers;
}

}  // namespace kith::modes::mcp
