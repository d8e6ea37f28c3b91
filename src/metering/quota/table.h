// What each life of each node has used, reserved and claimed of each limit's window, as this node knows it.
//
// A strict call spends only from this life's confirmed claim, so it needs nothing but a short lock. quotas.h
// says when a claim is confirmed. A lenient call spends whatever the known claims leave. Thread-safe.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <span>

#include "base/time.h"
#include "metering/quota/messages.h"

namespace kith::metering {

struct Verdict {
  enum class Kind : uint8_t {
    unavailable,  // no quorum confirmed a claim
    spent,        // too little of the limit is unspent
    reserved,     // enough is unspent, but calls in flight or absent nodes hold it
    unclaimed,    // this life has to claim more first; Quotas::take never returns it
    taken,
  };
  Kind kind = Kind::unavailable;
  size_t share = 0;  // the one at fault
};

class QuotaTable {
 public:
  static constexpr size_t kMaxSlots = 1'000'000;
  static constexpr int64_t kKeptMs = 120'000;  // after a window's end, for clocks that are behind

  explicit QuotaTable(Life life) : life_(life) {}
  Life life() const { return life_; }

  // Called on the settling thread when a strict call has spent beyond this life's claim. Set before any call.
  void on_overrun(std::function<void()> tell) { on_overrun_ = std::move(tell); }

  // All of the hold's shares or none.
  Verdict take(Hold& hold, bool is_strict);

  struct Totals {
    Amount used = 0, claimed = 0;
  };
  Totals totals(const Window& window) const;
  size_t size() const;

  // ---- Claims

  struct Plan {
    std::vector<std::pair<Window, Amount>> claims;  // to be confirmed
    std::vector<Window> reclaims;                   // where the others should give up what they do not need
  };
  // Claims for these calls, and ahead for busy windows; withdraws what the last plan claimed in vain.
  // live: the other lives that answer. Where claims collide, the greater life yields.
  Plan plan(std::span<const Hold* const> waiting, const std::set<Life>& live);
  // After the plan's claims were written to a quorum, and a quorum was read.
  void confirm(const Plan& plan);
  void withdraw();  // what the last plan claimed in vain
  // Whether the share would fit if these lives gave up all that they do not hold.
  bool could_fit(const Share& share, const std::set<Life>& yielding) const;
  // Gives up confirmed claims beyond what is held.
  void release(std::span<const Window> windows);
  void release_all();
  // Several times a second. Publishes slots, releases idle claims and drops old windows. True when a plan
  // would claim ahead.
  bool tend(MonoTime now, WallTime wall_now, size_t nodes);

  // ---- Replication

  struct Changes {
    std::vector<SlotEntry> entries;
    uint64_t cursor = 0;
    bool has_more = false;
  };
  uint64_t sequence() const;
  // The slots that changed after the cursor, without those that `peer` wrote or sent. 0: no peer.
  Changes changes(uint64_t cursor, Life peer, size_t most) const;
  Result<void> merge(std::span<const SlotEntry> entries, Life from);  // fails with limit

 private:
  friend class Hold;
  struct Known {
    Life life = 0, from = 0;
    Slot slot;
    uint64_t sequence = 0;
  };
  struct Account {
    std::vector<Known> slots;  // this life's too, as last published
    Amount others_used = 0, others_claimed = 0;
    Amount limit = 0;
    Amount used = 0, reserved = 0;
    Amount confirmed = 0, asked = 0;
    Amount taken_now = 0, taken_before = 0;  // in this second and the one before
    Amount taken_last = 0;
    Amount excess = 0;  // of the last call that was settled
    uint64_t excess_second = 0;
    bool is_active = false, is_lenient = false;

    Amount held() const { return plus(used, reserved); }
    Amount spare() const { return minus(confirmed, held()); }
    Amount room() const { return std::max(spare(), minus(limit, plus(others_claimed, held()))); }
    Amount ahead(size_t nodes) const;
    bool runs_low(size_t nodes) const { return !is_lenient && spare() < ahead(nodes) / 2; }
  };
  Account* open(const Share& share);
  void activate(const Window& window, Account& account);
  void settle(const Hold& hold, Amount tokens, Amount money);
  Amount room_if_yielding(const Account& account, const std::set<Life>& yielding, Life above) const;
  void publish(const Window& window, Account& account);
  Known& slot_of(Account& account, Life life);
  void note_change(const Window& window, Known& known);
  void expire(int64_t before_ms);

  const Life life_;
  std::function<void()> on_overrun_;
  mutable std::mutex mutex_;
  std::map<Window, Account> accounts_;
  std::set<Window> active_;  // this life's slot may have to change
  std::set<Window> asking_;  // with a claim that is not confirmed
  std::map<uint64_t, std::pair<Window, Life>> changes_;
  uint64_t sequence_ = 0;
  int64_t expired_before_ms_ = 0;
  MonoTime next_second_{};
  uint64_t seconds_ = 0;
};

}  // namespace kith::metering
