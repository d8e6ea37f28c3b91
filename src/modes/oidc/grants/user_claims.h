// From the identities of a session to what a client is told of the user.
#pragma once

#include "gateway/session/session_body.h"
#include "modes/oidc/grants/grant.h"
#include "modes/oidc/provider.h"

namespace kith::modes::oidc {

// The identity that counts for the client: of those that its idps proved, the latest. Null when there is
// none.
const identity::Identity* find_identity(const Client& client, const gateway::Identities& identities);

// `sub`: the mapped claim, else the connector's issuer and subject, so that no two connectors share one.
// "" when the mapped claim is missing.
std::string subject_of(const Client& client, const gateway::Identities& identities,
                       const identity::Identity& who);

// With the user and the owners filled in, but for the user's login and session. access_denied unless the
// client's rules allow the user.
Result<Approval> approve_user(const Provider& provider, const Client& client,
                              const gateway::Identities& identities, const identity::Identity& who,
                              Strings scopes, Strings audiences);

// Gives a grant's user the claims, names and exchangers that follow from these identities. Fails as
// approve_user().
Result<void> renew_user(const Provider& provider, const Client& client, const gateway::Identities& identities,
                        const identity::Identity& who, const Strings& scopes, User& user);
// Sets User::identities, where they fit a grant beside the claims.
void keep_identities(User& user, const gateway::Identities& identities);

// What policies see of the user: all claims, whatever the scopes. identities: none when they are not known.
json::object claims_for_policies(const Client& client, const User& user,
                                 const gateway::Identities& identities);

// The claims for an ID token or userinfo, with `sub`. scopes: those of the token, which may be fewer by now.
json::object released_claims(const Client& client, const User& user, const Strings& scopes);

// Those of released_claims() that accessToken.claims names. user: null for a client's own token.
json::object access_token_claims(const Client& client, const User* user, const Strings& scopes);
// For a token that was exchanged: replaces the claims that were made for one client by those of the other.
// Either may be null. identities: none when they are not known, and then only standard claims are left.
void hand_user_over(const Client* from, const Client* to, const gateway::Identities& identities,
                    const Strings& scopes, User& user);
// Whether an access token has it by itself.
bool is_claim_of_tokens(std::string_view name);

// `amr` (RFC 8176): the provider's, or what follows from a password's class. Empty when it is not known.
json::array authentication_methods(const User& user);

Strings supported_claims();

// Of OpenID Connect Core section 5.1, or `groups`. Such a claim has a type of its own.
bool is_standard_claim(std::string_view name);

}  // namespace kith::modes::oidc
