// Where accounts are kept: one record for each user and app, in state::accounts_store(), and so replicated
// and on disk as a grant is. It is in no scope: a provider's logout revokes the user's scope, and no
// revocation mark lasts as long as an account does.
//
// A record that has ended never lives again, so a user and an app have a row of keys, of which the first that
// has not ended counts. A user's own disconnect only empties the record. Bytes: docs/formats/mcp-accounts.md.
#pragma once

#include "gateway/session/sealer.h"
#include "modes/mcp/accounts/account.h"
#include "state/session_store.h"
#include "state/stores.h"

namespace kith::modes::mcp {

struct App;

inline constexpr std::string_view kAccountPurpose = "kith mcp accounts 1";  // of its Sealer

// What is known of an account without the keys that open it.
struct AccountRecord {
  state::SessionKey key;
  uint32_t place = 0;    // of the key in its row
  WallTime expires{};    // zero: the key is unused
  WallTime connected{};  // zero: there is no account
  bool is_personal = false;
  std::string server;  // server_fingerprint()
  std::string sealed;
  std::vector<std::string> allowed_apps;  // for lists; those of the sealed account decide
  bool is_unmoved = false;  // it is still beside the sessions, although accounts are shared further now

  bool has_account() const { return connected != WallTime(); }
};

state::SessionKey account_key(const AccountOwner& owner, std::string_view app_name, uint32_t place);
// Of what an account is for.
std::string server_fingerprint(const App& app, bool is_personal);
// Leaves the record without an account unless the body has one.
void read_account_body(ByteView body, AccountRecord& record);

// For one loop, which may be any. Failures are those of the store. References outlive the tasks.
class AccountStore {
 public:
  AccountStore(const state::Stores& stores, runtime::Loop& loop);
  // From now on find() moves an unmoved account. from: opens those; to: seals the others, and outlives this.
  void move_with(gateway::Sealer from, gateway::Sealer& to) {
    former_sealer_.emplace(std::move(from));
    sealer_ = &to;
  }

  // An account that was made for another URL of the app counts as none.
  runtime::Task<Result<AccountRecord>> find(const AccountOwner& owner, const App& app);
  // In place of any that there is.
  runtime::Task<Result<void>> connect(const AccountOwner& owner, const App& app, const Account& account,
                                      gateway::Sealer& sealer);
  // Gives the position of the write. not_found when the record has ended.
  runtime::Task<Result<Dot>> update(const AccountRecord& record, const App& app, const Account& account,
                                    gateway::Sealer& sealer);
  runtime::Task<Result<Dot>> disconnect(const AccountRecord& record);
  // For good, also against a refresh that is under way.
  runtime::Task<Result<void>> end(const AccountOwner& owner, const App& app);
  // False when a write that another node made has not arrived in time.
  runtime::Task<bool> catch_up(const AccountRecord& record, Dot position);

 private:
  runtime::Task<Result<AccountRecord>> find_in(state::SessionStore& records, const AccountOwner& owner,
                                               const App& app);
  runtime::Task<Result<void>> end_in(state::SessionStore& records, const AccountOwner& owner, const App& app);
  runtime::Task<Result<AccountRecord>> move(const AccountRecord& unmoved, const AccountOwner& owner,
                                            const App& app);
  runtime::Task<Result<Dot>> write(const AccountRecord& record, Bytes body);
  MonoTime write_deadline() const;

  state::SessionStore& records_;
  state::SessionStore& former_records_;  // beside the sessions; often the same
  std::optional<gateway::Sealer> former_sealer_;
  gateway::Sealer* sealer_ = nullptr;
  runtime::Loop& loop_;
};

// Those that seal accounts. of_cookies: the node's.
std::shared_ptr<const state::CookieKeys> account_keys(
    const state::Stores& stores, const std::shared_ptr<const state::CookieKeys>& of_cookies);
// Nothing when there is none, or its root secret has been retired.
std::optional<Account> open_account(const AccountRecord& record, const gateway::Sealer& sealer);

}  // namespace kith::modes::mcp
