#include "modes/mcp/accounts/account_store.h"

#include <boost/json/serialize.hpp>

#include "base/wire_numbers.h"
#include "modes/mcp/provider.h"

namespace kith::modes::mcp {
namespace {

constexpr auto kAccountLifetime = 24h * 365;
constexpr Duration kAccountStoreTimeout = 2s;
constexpr Duration kAccountSpreadTimeout = 500ms;  // for all members; the write stands without them
constexpr Duration kAccountInFlightWait = 20ms;
constexpr uint32_t kMaxAccountPlaces = 1000;  // each stands for a disable, or for half a year

std::string seal_binding(const state::SessionKey& key) { return "account " + key.hex(); }

Bytes account_body(const state::SessionKey& key, const App& app, const Account& account,
                   gateway::Sealer& sealer) {
  json::object fields;
  fields["server"] = server_fingerprint(app, account.is_personal());
  fields["type"] = account.is_personal() ? "personalToken" : "oauth";
  fields["connected_ms"] = unix_ms(account.connected);
  if (!account.allowed_apps.empty())
    fields["allowed_apps"] = json::array(account.allowed_apps.begin(), account.allowed_apps.end());
  fields["sealed"] = sealer.seal(as_bytes(json::serialize(to_json(account))), seal_binding(key));
  Bytes body(1, state::kAccountTag);
  append(body, as_bytes(json::serialize(fields)));
  return body;
}

bool is_for_app(const AccountRecord& record, const App& app) {
  const OutboundConfig& outbound = app.settings.outbound;
  return record.server == server_fingerprint(app, record.is_personal) &&
         (record.is_personal ? outbound.takes_personal_tokens()
                             : outbound.type == OutboundConfig::Type::oauth);
}

}  // namespace

state::SessionKey account_key(const AccountOwner& owner, std::string_view app_name, uint32_t place) {
  return {
      hash_of({"kith mcp account 1", owner.connector, owner.subject, app_name, std::to_string(place)}).bytes};
}

// A hash, since a path may hold a secret. A configured client's secret goes to the account's token endpoint,
// so an account from before the configuration named that must not count.
std::string server_fingerprint(const App& app, bool is_personal) {
  const OAuthConfig none;
  const OAuthConfig& oauth = is_personal ? none : app.settings.outbound.oauth;
  return hash_of({app.url.origin(), app.url.target.path, oauth.client_id, oauth.issuer, oauth.token_url})
      .hex();
}

void read_account_body(ByteView body, AccountRecord& record) {
  if (body.empty() || body.front() != state::kAccountTag) return;
  const Result<json::value> parsed = parse_json(as_text(body.subspan(1)));
  if (!parsed || !parsed->is_object()) return;
  const json::object& fields = parsed->get_object();
  record.server = find_string(fields, "server");
  record.is_personal = find_string(fields, "type") == "personalToken";
  record.connected = time_at(fields, "connected_ms");
  record.allowed_apps = find_strings(fields, "allowed_apps");
  record.sealed = find_string(fields, "sealed");
}

std::shared_ptr<const state::CookieKeys> account_keys(
    const state::Stores& stores, const std::shared_ptr<const state::CookieKeys>& of_cookies) {
  const state::Store& store = state::accounts_store(stores);
  return &store == &stores.main() ? of_cookies : store.keys;
}

AccountStore::AccountStore(const state::Stores& stores, runtime::Loop& loop)
    : records_(state::accounts_store(stores).records), former_records_(stores.main().records), loop_(loop) {}

MonoTime AccountStore::write_deadline() const {
  return loop_.now() + (records_.is_elsewhere() ? kAccountStoreTimeout : kAccountSpreadTimeout);
}

runtime::Task<Result<AccountRecord>> AccountStore::find(const AccountOwner& owner, const App& app) {
  KITH_CO_TRY(AccountRecord record, co_await find_in(records_, owner, app));
  // Whatever has happened in the shared store is later, a disconnect and a disable too.
  if (&records_ == &former_records_ || record.place > 0 || record.expires != WallTime()) co_return record;
  KITH_CO_TRY(AccountRecord unmoved, co_await find_in(former_records_, owner, app));
  if (!unmoved.has_account()) co_return record;
  unmoved.is_unmoved = true;
  if (sealer_ == nullptr) co_return unmoved;
  co_return co_await move(unmoved, owner, app);
}

runtime::Task<Result<AccountRecord>> AccountStore::move(const AccountRecord& unmoved,
                                                        const AccountOwner& owner, const App& app) {
  const std::optional<Account> account =
      former_sealer_ ? open_account(unmoved, *former_sealer_) : std::nullopt;
  if (account) {
    const state::SessionKey key = account_key(owner, app.name, 0);
    state::SessionRecord record;
    record.created = loop_.wall_now();
    record.last_seen = record.expires = unmoved.expires;
    record.body = account_body(key, app, *account, *sealer_);
    auto creating = records_.create(loop_, key, std::move(record), state::AckLevel::all, write_deadline());
    const Result<state::SessionWrite> created = co_await std::move(creating);
    // With a conflict, another request has moved it.
    if (!created && created.error().code() != Code::conflict) co_return created.error();
    KITH_CO_TRY_VOID(co_await end_in(former_records_, owner, app));
  }
  co_return co_await find_in(records_, owner, app);
}

runtime::Task<Result<AccountRecord>> AccountStore::find_in(state::SessionStore& records,
                                                           const AccountOwner& owner, const App& app) {
  const MonoTime deadline = loop_.now() + kAccountStoreTimeout;
  for (AccountRecord record; record.place < kMaxAccountPlaces; ++record.place) {
    record.key = account_key(owner, app.name, record.place);
    KITH_CO_TRY(const state::SessionLookup found,
                co_await records.look(loop_, record.key, loop_.wall_now(), deadline));
    if (found.state == state::SessionState::ended) continue;
    if (found.record) {
      record.expires = found.record->expires;
      read_account_body(found.record->body, record);
      if (!is_for_app(record, app)) record.connected = {};
    }
    co_return record;
  }
  co_return Error(Code::limit, "the user's account has been revoked too often");
}

runtime::Task<Result<void>> AccountStore::connect(const AccountOwner& owner, const App& app,
                                                  const Account& account, gateway::Sealer& sealer) {
  KITH_CO_TRY(const AccountRecord former, co_await find(owner, app));
  const WallTime now = loop_.wall_now();
  if (former.expires > now + kAccountLifetime / 2) {
    KITH_CO_TRY_VOID(co_await update(former, app, account, sealer));
    co_return Result<void>();
  }
  state::SessionRecord record;
  record.created = now;
  record.last_seen = record.expires = now + kAccountLifetime;  // so that the idle timeout never applies
  const uint32_t place = former.place + (former.expires != WallTime() ? 1 : 0);
  // The tombstones before it have to last as long, or a search would stop short of it.
  for (uint32_t before = 0; before < place; ++before) {
    const state::SessionKey ended = account_key(owner, app.name, before);
    KITH_CO_TRY_VOID(co_await records_.revoke(loop_, ended, state::EndReason::unknown, record.expires,
                                              state::AckLevel::local, loop_.now() + kAccountStoreTimeout));
  }
  const state::SessionKey key = account_key(owner, app.name, place);
  record.body = account_body(key, app, account, sealer);
  auto creating = records_.create(loop_, key, std::move(record), state::AckLevel::all, write_deadline());
  KITH_CO_TRY_VOID(co_await std::move(creating));
  co_return Result<void>();
}

runtime::Task<Result<Dot>> AccountStore::write(const AccountRecord& record, Bytes body) {
  state::SessionStore& records = record.is_unmoved ? former_records_ : records_;
  auto writing = records.update(loop_, record.key, std::move(body), state::AckLevel::all, write_deadline());
  KITH_CO_TRY(const state::SessionWrite written, co_await std::move(writing));
  co_return written.position;
}

runtime::Task<Result<Dot>> AccountStore::update(const AccountRecord& record, const App& app,
                                                const Account& account, gateway::Sealer& sealer) {
  return write(record, account_body(record.key, app, account, sealer));
}

runtime::Task<Result<Dot>> AccountStore::disconnect(const AccountRecord& record) {
  return write(record, Bytes(1, state::kAccountTag));
}

runtime::Task<Result<void>> AccountStore::end(const AccountOwner& owner, const App& app) {
  if (&records_ != &former_records_) KITH_CO_TRY_VOID(co_await end_in(former_records_, owner, app));
  co_return co_await end_in(records_, owner, app);
}

runtime::Task<Result<void>> AccountStore::end_in(state::SessionStore& records, const AccountOwner& owner,
                                                 const App& app) {
  KITH_CO_TRY(const AccountRecord record, co_await find_in(records, owner, app));
  if (record.expires == WallTime()) co_return Result<void>();
  auto ending = records.revoke(loop_, record.key, state::EndReason::unknown, record.expires,
                               state::AckLevel::all, write_deadline());
  KITH_CO_TRY_VOID(co_await std::move(ending));
  co_return Result<void>();
}

runtime::Task<bool> AccountStore::catch_up(const AccountRecord& record, Dot position) {
  if (records_.covers(position)) co_return true;
  const state::CatchUp caught = co_await records_.catch_up(loop_, record.key, position, kAccountInFlightWait,
                                                           true, loop_.now() + kAccountStoreTimeout);
  co_return caught.kind == state::CatchUp::Kind::here;
}

std::optional<Account> open_account(const AccountRecord& record, const gateway::Sealer& sealer) {
  if (!record.has_account()) return std::nullopt;
  const std::optional<Bytes> plain =
      sealer.open_stored(record.sealed, seal_binding(record.key), store::kMaxSessionBody);
  if (!plain) return std::nullopt;
  const Result<json::value> parsed = parse_json(as_text(*plain));
  if (!parsed || !parsed->is_object()) return std::nullopt;
  return account_of(parsed->get_object());
}

}  // namespace kith::modes::mcp
