// Kith's own access tokens at applications. An app with `accessTokens` accepts those that name it as their
// audience (RFC 9068 section 4). A user's token has the identity of the login behind its grant, with the
// present claims, so policies and headers need no second form. A client's own token counts only where the app
// lists the client, since `allowAll` is meant for people.
//
// The provider is asked on every request, so a revocation holds from when this node knows of it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "gateway/app_config.h"
#include "gateway/token_issuer.h"
#include "gateway/tokens/token_memo.h"

namespace kith::gateway {

struct OwnToken {
  LocalTokens& verifier;
  IssuedToken issued;
  // False: a connector that trusts Kith's issuer has accepted the token, and has made its identity.
  bool is_by_app = false;

  bool is_of_client() const { return issued.user_id.empty(); }
};

// Null unless there is a token, and an app's `accessTokens` has let it in.
inline const OwnToken* token_accepted_by_app(const VerifiedToken* token) {
  return token != nullptr && token->own && token->own->is_by_app ? token->own.get() : nullptr;
}

inline bool takes_own_tokens(const AppConfig& app) { return app.access_tokens && app.access_tokens->enabled; }
// The listed ones, or else the origins that the app's routes spell out. A host without a port also counts
// with the scheme and the port of `url`, which is Kith's own or "". The request's host plays no part, because
// the client chooses it.
std::vector<std::string> own_token_audiences(const AppConfig& app, std::string_view url);
// Whether the app accepts a valid token with these claims. Fails with unauthenticated, and says why.
Result<void> check_own_token(const AppConfig& app, std::string_view url, const OwnToken& token);

// Both fail as BearerVerifier::verify does, for a text that the verifier recognizes. The references outlive
// the task, and the verifier outlives the result.
runtime::Task<Result<std::shared_ptr<OwnToken>>> find_own_token(LocalTokens& verifier, std::string text);
runtime::Task<Result<std::shared_ptr<const VerifiedToken>>> verify_own_token(LocalTokens& verifier,
                                                                             const AppConfig& app,
                                                                             std::string url,
                                                                             std::string text);

}  // namespace kith::gateway
