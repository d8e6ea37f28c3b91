#include "admin/access/makers.h"

#include <algorithm>

#include "admin/access/known_users.h"
#include "admin/access/roles.h"
#include "base/text.h"
#include "gateway/config.h"
#include "gateway/recheck/user_checks.h"

namespace kith::admin {
namespace {

// As much of the login as a directory needs to find the user again.
identity::Identity identity_of_maker(const Person& person, const std::optional<KnownUsers::Maker>& user,
                                     WallTime seen) {
  identity::Identity who;
  who.connector = person.connector;
  who.subject = person.subject;
  who.authenticated = seen;
  if (person.provider != person.connector)
    who.claims[std::string(identity::kProviderClaim)].values.push_back(person.provider);
  if (user && !user->immutable_id.empty())
    who.claims[std::string(identity::kIdClaim)].values.push_back(user->immutable_id);
  return who;
}

}  // namespace

std::optional<Person> person_of_token(const json::object& fields) {
  const json::value* stored = find(fields, "person");
  if (stored == nullptr || !stored->is_object()) return std::nullopt;
  const json::object& person = stored->get_object();
  return Person{.connector = std::string(find_string(person, "connector")),
                .provider = std::string(find_string(person, "provider")),
                .subject = std::string(find_string(person, "subject")),
                .role_values = find_strings(person, "role_values")};
}

std::vector<rows::RowPtr> tokens_of_user(const ControlPlane& plane, std::string_view provider,
                                         std::string_view subject, bool ignores_case) {
  std::vector<rows::RowPtr> tokens = plane.store().list(kTokenKind);
  std::erase_if(tokens, [&](const rows::RowPtr& row) {
    const std::optional<Person> person = person_of_token(state::fields_of(*row));
    if (row->state != rows::State::live || !person || person->provider != provider) return true;
    return ignores_case ? !iequals(person->subject, subject) : person->subject != subject;
  });
  std::ranges::sort(tokens, {}, [](const rows::RowPtr& row) { return row->created_ms; });
  return tokens;
}

std::string maker_name(const Caller& caller) {
  if (caller.token_id.empty() || !caller.person) return caller.name;
  return caller.name + " of " + caller.person->connector + ":" + caller.person->subject;
}

runtime::Task<Result<void>> check_maker(const ControlPlane& plane, const Caller& caller,
                                        gateway::RequestContext& context) {
  const Person& person = *caller.person;
  const rows::RowPtr token = plane.store().find(kTokenKind, caller.token_id);
  // SCIM says by itself who has left, and knows a user by claims that a token has not.
  const auto is_provisioned = [&person](const identity::ConnectorConfig& entry) {
    return entry->name == person.provider && entry->scim;
  };
  if (!token || std::ranges::any_of(context.routes.config.connectors, is_provisioned))
    co_return Result<void>();
  gateway::Identities identities;
  identities.push_back(identity_of_maker(person, plane.users()->maker(person.provider, person.subject),
                                         from_unix_ms(token->created_ms)));
  auto checking = context.user_checks->check(identities, state::SessionKey(), gateway::Patience::request);
  const gateway::UserChecks::Outcome outcome = co_await std::move(checking);
  if (outcome.standing == gateway::UserStanding::gone)
    co_return Error(Code::unauthenticated, "this token was made by a user who is gone", Side::client);
  if (!outcome.may_go_on())
    co_return Error(Code::unavailable, "the maker of this token could not be checked for too long");
  if (!outcome.has_new_claims) co_return Result<void>();
  const auto claim =
      gateway::Claims(identities).find(person.connector + "." + plane.config().admin.role_claim);
  if (!claim || role_of(plane, claim->values, caller.team) < caller.role)
    co_return Error(Code::unauthenticated, "this token was made by somebody who no longer has its role",
                    Side::client);
  co_return Result<void>();
}

}  // namespace kith::admin
