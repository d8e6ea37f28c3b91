// Renews a session's tokens and claims at the provider, when a request finds them due.
//
// Problem: a provider that rotates refresh tokens takes each one once, and revokes the grant when one comes
// twice; but one user's requests are on many loops and nodes at once.
// Idea: the requests of a loop share one attempt, and the attempts of all loops share one turn of the store's
// single flight. The turn's holder asks the provider and writes the session. The others get the position of
// that write, and read the session once they have caught up with it.
//
// A refusal ends the session on every node. Any other failure leaves it as it is, and nobody asks again for a
// few seconds. An attempt outlives the requests that wait for it, since its result must not be lost.
#pragma once

#include <memory>
#include <unordered_map>
#include <vector>

#include "gateway/context.h"
#include "gateway/gateway.h"
#include "identity/tokens.h"

namespace kith::gateway {

class RefreshPhase {
 public:
  // All outlive it, and the scope is closed before it is destroyed.
  RefreshPhase(const Services& services, const Routes& routes, SessionManager& sessions,
               runtime::Scope& scope, Log log);

  bool is_due(const RequestContext& context) const {
    return !refreshers_.empty() && context.session.live && has_due(context.session.identities(), context.now);
  }
  // Afterwards context.session is the refreshed session, an ended one, or the same as before.
  runtime::Task<void> run(RequestContext& context);

 private:
  // What a turn's holder tells the others.
  struct Outcome {
    bool ended = false;   // the session is over
    bool slow = false;    // the provider failed, and took long: requests should not wait for the next try
    uint64_t flight = 0;  // of the tokens that the session has now
    Dot position{};       // of the write, if there was one
    WallTime retry_at{};  // after a failure
    Bytes encode() const;
    static Outcome decode(ByteView bytes);
  };
  struct Attempt {
    MonoTime wait_until;  // for requests
    bool ended = false;
    bool released = false;
    runtime::Event event;
    void release();
  };

  identity::Refresher* refresher_of(const identity::Identity& identity, WallTime now) const;
  bool has_due(const Identities& identities, WallTime now) const;

  runtime::Task<void> attempt(SessionView session, std::shared_ptr<Attempt> shared);
  runtime::Task<Outcome> join_flight(SessionView session, std::shared_ptr<Attempt> shared);
  runtime::Task<Outcome> hold_turn(SessionView session, uint64_t number);
  runtime::Task<Outcome> end_session(SessionView session, std::string why);
  runtime::Task<Outcome> write_back(SessionView session, SessionBody body, Outcome outcome);
  // nullopt: the session is not live.
  runtime::Task<Result<std::optional<SessionBody>>> stored_body(state::SessionKey key);
  Outcome postpone(const SessionView& session, const Error& error) const;

  runtime::Loop& loop_;
  state::SessionStore& store_;
  state::SingleFlight& flights_;
  const Routes& routes_;
  SessionManager& sessions_;
  runtime::Scope& scope_;
  Log log_;
  std::vector<std::pair<std::string, identity::Refresher*>> refreshers_;  // by connector
  std::unordered_map<state::SessionKey, std::shared_ptr<Attempt>, IdHash> attempts_;
};

}  // namespace kith::gateway
