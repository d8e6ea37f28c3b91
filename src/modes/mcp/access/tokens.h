// Verifies the bearer tokens and managed keys of clients, on one loop. A token's signature is checked once a
// minute, and its revocation with every request.
#pragma once

#include <memory>
#include <vector>

#include "identity/users.h"
#include "modes/mcp/access/authorization_server.h"
#include "modes/mcp/access/principal.h"

namespace kith::modes::mcp {

using runtime::Task;

class TokenVerifier {
 public:
  // The configuration outlives it.
  TokenVerifier(const gateway::ModeServices& services, const ProviderConfig& config);

  // Fails with unauthenticated when the token is not valid here, and otherwise when that cannot be told now.
  // Arguments outlive the tasks.
  Task<Result<PrincipalPtr>> verify(std::string_view token);
  Task<Result<bool>> is_revoked(const Principal& principal);
  // For a call that is open, whose token may have expired: its caller with the present claims. Null when they
  // cannot have changed or is_revoked() tells more. Unauthenticated: this endpoint takes the token no longer.
  Task<Result<PrincipalPtr>> find_present(const Principal& principal, bool was_reloaded);
  // As verify(), for a caller whom a former configuration has let in. The token may have expired since.
  Task<Result<PrincipalPtr>> verify_again(PrincipalPtr former);
  // Whether the user has given the agent other servers since its token was verified.
  Task<Result<bool>> has_other_servers(const Principal& principal);
  // As the servers spell them, where that is known.
  Task<Strings> issuers();

 private:
  struct Server {
    const AuthorizationServerConfig& config;
    std::string issuer;                              // without a closing slash
    std::unique_ptr<AuthorizationServer> foreign{};  // null: it is the provider of this node
  };
  using Made = Task<Result<std::shared_ptr<Principal>>>;

  void add_server(const gateway::ModeServices& services, const AuthorizationServerConfig& config);
  std::vector<const Server*> servers_for(std::string_view issuer) const;
  Result<std::shared_ptr<Principal>> verify_key(std::string_view value) const;
  // Fails when the token's audience is that of another endpoint alone.
  Result<void> check_endpoint_of(const json::object& claims) const;
  Result<PrincipalPtr> principal_of_app(std::string_view token, gateway::ActingUser acting) const;
  Made verify_anew(std::string_view token);
  Made verify_local(const Server& server, std::string_view token);
  std::shared_ptr<Principal> principal_of(std::string_view token, gateway::IssuedToken issued,
                                          uint64_t revision) const;
  Result<void> take_decisions(Principal& principal, uint64_t revision) const;
  Made verify_foreign(const Server& server, std::string_view token);
  bool is_outdated(const Principal& principal) const;
  bool is_user_refused(const Principal& principal) const;

  const gateway::Services& node_;
  const gateway::Routes& routes_;
  const ProviderConfig& config_;
  const identity::Users* const users_;  // may be null
  runtime::Loop& loop_;
  std::vector<std::unique_ptr<Server>> servers_;
  std::unique_ptr<gateway::LocalTokens> local_;
  std::string local_issuer_;
  gateway::TokenMemo memo_;
  gateway::AppTokens app_tokens_;
};

}  // namespace kith::modes::mcp
