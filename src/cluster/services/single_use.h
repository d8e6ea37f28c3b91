// Codes that one client in the whole cluster can redeem, for the modes: authorization codes, one-time
// credentials, and every nonce or request id that we make ourselves and want back once. The rules are
// once/core.h, this drives it.
//
// Calls come from any worker loop; the tasks run on, and complete on, the loop that is passed in. How to use
// it, from the code to the answer of a repeated request: docs/concepts/once.md. What others made, and has to
// count once too: seen_ids.h.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "membership/core.h"
#include "once/code.h"
#include "once/core.h"
#include "runtime/ports.h"
#include "runtime/sync.h"
#include "state/cookie_keys.h"

namespace kith::cluster {

class SingleUse {
 public:
  using Send = std::function<void(const Replica& to, uint8_t type, ByteView payload)>;
  // A code was presented by another client than the one that won it, or by that one after ten seconds (first
  // and second are equal then): what was given for it is to be revoked. Told on the control loop of the node
  // where that happened, before the client is denied; not kept, should the node die in that moment.
  using OnReuse = std::function<void(const once::Reused&)>;

  // keys: sign and verify the codes, the same on all nodes. Everything outlives this. Without links, nor a
  // view, it serves a node that is in no cluster.
  SingleUse(Replica self, std::shared_ptr<const state::CookieKeys> keys, uint64_t seed, runtime::Loop& loop,
            runtime::Entropy& entropy, Send send);

  struct NewCode {
    Bytes payload;                            // what the redeemer gets; at most once::kMaxPayload
    Duration lifetime{0};                     // at most a day
    std::optional<once::ProofHash> required;  // the only client that may redeem it (once::proof_of)
  };
  struct Minted {
    std::string code;          // 92 characters, for a URL as they are
    once::RecordId id;         // names it in events, and in what is given for it; gives nothing away
    bool acknowledged = true;  // false: it dies with this node, and elsewhere may be unknown
  };
  // Fails with invalid (size, lifetime), limit (no room) or unavailable (this node stops).
  runtime::Task<Result<Minted>> mint(runtime::Loop& here, NewCode code, MonoTime deadline);

  // Everything but the last denies.
  enum class Outcome : uint8_t {
    unknown,      // no code of this cluster, or nobody is left who knew it
    expired,      // and nobody had redeemed it
    used,         // by another client, or by this one too long ago
    wrong_proof,  // it is for another client; nothing was used up
    unavailable,  // too few of those who decide can be reached now; the client may try again, anywhere
    won,
  };
  struct Redemption {
    Outcome outcome = Outcome::unknown;
    // Won, and no other redemption is told this, ever: what follows from the code is to be made now. Won
    // without it: the same client comes again, and has been given something, or may yet be.
    bool may_act = false;
    once::RecordId id{};
    Bytes payload{};  // won: the code's
  };
  // proof: of what the client has and a thief of the code has not.
  runtime::Task<Redemption> redeem(runtime::Loop& here, std::string code, once::ProofHash proof,
                                   MonoTime deadline);

  // Set before the first code is minted.
  void on_reuse(OnReuse listener) { on_reuse_ = std::move(listener); }

  // On the control loop.
  struct Counters {
    uint64_t unacknowledged = 0;  // of those minted here
    uint64_t reused = 0;          // by another client than who had won
  };
  const Counters& counters() const { return counters_; }
  const once::Core& core() const { return core_; }
  // The members that there are links to, ourselves among them.
  void view_changed(const std::vector<membership::Member>& members);
  // from: the life that the link is with.
  Result<void> handle_message(const Replica& from, uint8_t type, ByteView payload);
  // All that wait get unavailable, and so does whoever asks from now on.
  void stop();

 private:
  runtime::Task<Result<Minted>> mint_there(NewCode what, MonoTime deadline);
  runtime::Task<Redemption> redeem_there(once::OnceCode code, once::ProofHash proof, MonoTime deadline);
  once::Now now() const { return {loop_.now(), loop_.wall_now()}; }
  void pump();
  void on_event(const once::Minted& minted);
  void on_event(once::Redeemed& redeemed);
  void on_event(const once::Reused& reused);

  const std::shared_ptr<const state::CookieKeys> keys_;
  runtime::Loop& loop_;
  runtime::Entropy& entropy_;
  const Send send_;
  OnReuse on_reuse_;
  once::Core core_;
  runtime::Timer timer_;
  std::map<once::RecordId, runtime::OneShot<bool>*> minting_;
  std::map<uint64_t, runtime::OneShot<once::Redeemed>*> redeeming_;
  Counters counters_;
  bool stopped_ = false;
};

std::string_view to_string(SingleUse::Outcome outcome);

}  // namespace kith::cluster
