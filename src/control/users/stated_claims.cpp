#include "users/stated_claims.h"

#include <algorithm>

#include "config/typing.h"
#include "gateway/policy/claim_paths.h"
#include "identity/connectors/oidc/tenants.h"
#include "identity/group_mapping.h"
#include "identity/verified_address.h"
#include "users/user_records.h"

namespace kith::users {
namespace {

// A record leaves out those of these that its user lacks, so the list is part of the format. All but the
// first two decide whether an address is verified.
constexpr std::array<std::string_view, 8> kAlwaysStated = {
    "groups", "username", "email", "email_verified", "xms_edov", "hd", "idp", "preferred_username"};
constexpr size_t kMaxStatedBytes = 256;
// Every record is in memory, so a number stands for a value that another of its fields has.
enum SameAs : uint8_t { kSameAsUsername = 1, kSameAsEmail = 2, kSameAsGroups = 3, kSameAsRoles = 4 };

// Null for one that is not kept.
json::value stated_value(identity::Claim claim, const UserRecord& user) {
  if (claim.list) {
    std::ranges::sort(claim.values);
    if (claim.values == user.groups) return int{kSameAsGroups};
    return claim.values == user.roles ? json::value(int{kSameAsRoles}) : json::value();
  }
  if (claim.values.size() != 1) return nullptr;
  const std::string& text = claim.values.front();
  if (text == user.username) return int{kSameAsUsername};
  if (text == user.email) return int{kSameAsEmail};
  return text.size() <= kMaxStatedBytes && config::as_utf8(text) == text ? json::value(text) : json::value();
}

std::optional<identity::Claim> claim_as_stated(const json::value& value, const UserRecord& user) {
  if (value.is_string()) return identity::Claim{{std::string(value.get_string())}};
  switch (to_uint(&value).value_or(0)) {
    case kSameAsUsername: return identity::Claim{{user.username}};
    case kSameAsEmail: return identity::Claim{{user.email}};
    case kSameAsGroups: return identity::Claim{user.groups, true};
    case kSameAsRoles: return identity::Claim{user.roles, true};
    default: return std::nullopt;
  }
}

}  // namespace

json::object stated_claims(const identity::Identity& identity, const UserRecord& user,
                           std::string_view name_claim, std::string_view role_claim) {
  json::object stated;
  const auto keep = [&](std::string_view name) {
    const auto found = identity.claims.find(name);
    const std::optional<identity::Claim> claim =
        found != identity.claims.end() ? found->second : gateway::find_by_path(identity.claims, name);
    if (identity::is_incomplete(identity.claims, name)) {
      stated[name] = nullptr;
    } else if (claim) {
      stated[name] = stated_value(*claim, user);
    } else if (std::ranges::count(kAlwaysStated, name) == 0) {
      stated[name] = false;
    }
  };
  std::ranges::for_each(kAlwaysStated, keep);
  for (const auto& member : identity::tenancy_of(identity)) keep(member.key());
  for (const std::string_view name : {name_claim, role_claim})
    if (!name.empty() && name != "sub") keep(name);
  stated["iss"] = config::as_utf8(identity.issuer);
  return stated;
}

gateway::review::Login last_login_of(const UserRecord& user) {
  gateway::review::Login login;
  identity::Identity& who = login.identities.emplace_back(identity_of(user));
  std::set<std::string, std::less<>>& known = login.known.emplace();
  known.emplace("sub");
  if (user.stated.empty()) return login;
  who.issuer = find_string(user.stated, "iss");
  for (const std::string_view name : kAlwaysStated) {
    if (user.stated.contains(name)) continue;
    who.claims.erase(std::string(name));
    known.emplace(name);
  }
  for (const auto& [name, value] : user.stated) {
    std::optional<identity::Claim> claim = claim_as_stated(value, user);
    if (claim || value.is_bool()) known.emplace(name);
    if (claim) who.claims[std::string(name)] = *std::move(claim);
  }
  const auto is_known = [&known](std::string_view name) { return known.contains(name); };
  if (std::ranges::all_of(std::span(kAlwaysStated).subspan(2), is_known)) {
    known.emplace(identity::kAddressClaim);
    known.emplace(identity::kDomainClaim);
  }
  return login;
}

}  // namespace kith::users
