// The credential of a user's own account at a server. An authorization server may take each refresh token
// once, so a refresh is a single flight of the cluster, named by the token that it replaces.
#pragma once

#include "modes/mcp/accounts/account_store.h"
#include "modes/mcp/provider.h"

namespace kith::modes::mcp {

// Nothing for a managed key, a client that acts for itself, and a token whose issuer no connector has.
std::optional<AccountOwner> owner_of(const Principal& principal);

// Why a user's call has no token that the server takes.
enum class AccountProblem : uint8_t {
  none,
  missing,        // the user has no account there
  refused,        // the token, and there is no way to another
  paused,         // a token that was just refreshed is refused too, so the next refresh waits
  lacks_scopes,   // that the server demands, and that the user has not been asked for
  lacks_consent,  // the user has not let this application use the account
};
// The code is denied.
Error account_error(AccountProblem problem);
AccountProblem account_problem_of(const Error& error);
inline bool is_unconnected(const Error& error) { return account_problem_of(error) != AccountProblem::none; }
// It says nothing of the server itself.
bool is_refresh_failure(const Error& error);

// Of one loop. References outlive the tasks.
class Accounts {
 public:
  explicit Accounts(const gateway::Services& node);

  // refused: what the server has just answered with 401, or null.
  runtime::Task<Result<CredentialPtr>> credential(const Principal& principal, const App& app,
                                                  const Credential* refused);
  // Whether a new consent would ask the user for any of these scopes for the first time.
  runtime::Task<bool> can_step_up(const Principal& principal, const App& app, const Strings& scopes);
  // Which connection it is, so that a new one can be told from the last. Zero when there is no account, or
  // none that is open to the application.
  runtime::Task<Result<WallTime>> connection_time(const AccountOwner& owner, const App& app,
                                                  std::string_view acting_app);
  // For the log and the metric. event: a constant.
  void note(const AccountOwner& owner, const App& app, std::string_view event, std::string_view error = {},
            std::string_view acting_app = {}) const;
  // Notes that the server has refused the user's token, and gives the error for it.
  Error note_refused(const AccountOwner& owner, const App& app, AccountProblem problem) const;

  AccountStore store;
  gateway::Sealer sealer;  // for accounts, and for what browsers carry. Each use binds its text to a name

 private:
  struct Outcome;
  runtime::Task<Result<void>> renew(const AccountOwner& owner, const App& app, const AccountRecord& record,
                                    WallTime issued, bool was_refused);
  runtime::Task<Outcome> hold_turn(const AccountOwner& owner, const App& app, WallTime issued,
                                   bool was_refused);

  const gateway::Services& node_;
  runtime::Loop& loop_;
  Log log_;
};

// For `kith users show` and any other list of what a user holds. On any loop.
runtime::Task<Result<void>> list_accounts(AccountStore& store, const Provider& provider,
                                          const AccountOwner& owner, json::array& out);

}  // namespace kith::modes::mcp
