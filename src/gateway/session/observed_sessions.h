// The session store as the gateway and the control socket use it. Sessions end in many places: logout, a
// provider's logout token, an administrator. All of them write through here, so none can forget the tokens
// that were issued for a session. Listings leave out the records that modes keep in the same table.
#pragma once

#include <memory>
#include <mutex>

#include "gateway/token_issuer.h"
#include "state/session_store.h"

namespace kith::gateway {

struct Routes;

class ObservedSessions final : public state::SessionStore {
  using Key = state::SessionKey;
  using Written = runtime::Task<Result<state::SessionWrite>>;

 public:
  explicit ObservedSessions(state::SessionStore& store) : store_(store) {}  // which outlives this

  // From now on the token issuer of these routes is notified. Both from any thread.
  void observe(const Routes& routes);
  std::shared_ptr<TokenIssuer> issuer() const;  // null: there is none

  Written create(runtime::Loop& here, Key key, state::SessionRecord record, state::AckLevel level,
                 MonoTime deadline) override;
  // If the tokens cannot be revoked the sessions end all the same, and the call fails, so that it is
  // repeated.
  Written revoke(runtime::Loop& here, Key key, state::EndReason reason, WallTime expires_hint,
                 state::AckLevel level, MonoTime deadline) override;
  Written mark(runtime::Loop& here, store::Key scope, WallTime keep_until, state::AckLevel level,
               MonoTime deadline) override;
  Written mark_before(runtime::Loop& here, store::Key scope, WallTime before, WallTime keep_until,
                      state::AckLevel level, MonoTime deadline) override;
  runtime::Task<Result<void>> visit(runtime::Loop& here, Seen seen) override;

  state::SessionLookup get(const Key& key, WallTime now) override { return store_.get(key, now); }
  bool covers(const Dot& position) override { return store_.covers(position); }
  runtime::Task<state::CatchUp> catch_up(runtime::Loop& here, Key key, Dot position, Duration wait, bool pull,
                                         MonoTime deadline) override {
    return store_.catch_up(here, key, position, wait, pull, deadline);
  }
  Written update(runtime::Loop& here, Key key, Bytes body, state::AckLevel level,
                 MonoTime deadline) override {
    return store_.update(here, key, std::move(body), level, deadline);
  }
  WallTime marked_at(std::span<const store::Key> scopes, WallTime now) override {
    return store_.marked_at(scopes, now);
  }
  void touch(const Key& key, WallTime now) override { store_.touch(key, now); }
  size_t size() const override { return store_.size(); }
  std::vector<state::SessionListing> list(size_t part, WallTime now) override;
  bool is_elsewhere() const override { return store_.is_elsewhere(); }
  runtime::Task<Result<state::SessionLookup>> look(runtime::Loop& here, Key key, WallTime now,
                                                   MonoTime deadline) override {
    return store_.look(here, key, now, deadline);
  }
  runtime::Task<Result<WallTime>> look_marked(runtime::Loop& here, std::vector<store::Key> scopes,
                                              MonoTime deadline) override {
    return store_.look_marked(here, std::move(scopes), deadline);
  }
  runtime::Task<Result<std::vector<state::SessionListing>>> sessions_of(runtime::Loop& here, store::Key scope,
                                                                        MonoTime deadline) override {
    return store_.sessions_of(here, scope, deadline);
  }
  runtime::Task<Result<void>> index_session(runtime::Loop& here, store::Key scope, Key key, WallTime expires,
                                            MonoTime deadline) override {
    return store_.index_session(here, scope, key, expires, deadline);
  }
  state::SessionWatches& watches() override { return store_.watches(); }

 private:
  runtime::Task<std::optional<Key>> predecessor(runtime::Loop& here, const state::SessionRecord& record,
                                                MonoTime deadline);

  state::SessionStore& store_;
  mutable std::mutex mutex_;
  std::shared_ptr<TokenIssuer> issuer_;
};

}  // namespace kith::gateway
