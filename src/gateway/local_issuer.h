// A mode that issues access tokens, as another mode of the same node verifies them: without a request, also
// when they are opaque, and with every revocation that the node knows of. Its ModeFactory implements
// LocalIssuer.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "gateway/mode.h"

namespace kith::gateway {

struct IssuedToken {
  json::object claims;              // of the token
  json::object user_claims;         // what userinfo would release for its scopes
  std::string user_id;              // the subject at the user's connector; "" for a client's own token
  std::vector<std::string> grants;  // for is_revoked
};

// Of one loop. Calls fail when the store of grants does not respond.
class LocalTokens {
 public:
  virtual ~LocalTokens() = default;
  // nullopt unless it is an access token of this issuer that has neither expired nor been revoked.
  virtual runtime::Task<Result<std::optional<IssuedToken>>> verify(std::string token) = 0;
  // Expiry is not looked at. The token outlives the task.
  virtual runtime::Task<Result<bool>> is_revoked(const IssuedToken& token) = 0;
};

class LocalIssuer {
 public:
  virtual ~LocalIssuer() = default;
  virtual const std::string& issuer() const = 0;
  virtual bool serves_metadata_at(std::string_view url) const = 0;
  // The factory outlives the result.
  virtual std::unique_ptr<LocalTokens> make_local_tokens(const ModeServices& services) = 0;
};

}  // namespace kith::gateway
