#include "state/fair_shares.h"

#include <algorithm>
#include <map>
#include <unordered_map>

#include "base/text.h"
#include "store/held_values.h"
#include "store/session_table.h"

namespace kith::state {
namespace {

constexpr double kDominantShare = 0.5;
constexpr Duration kWriterNamedFor = 30min;

class FairSeenIds final : public SeenIds {
 public:
  FairSeenIds(SeenIds& inner, size_t capacity) : inner_(inner), capacity_(capacity) {}

  runtime::Task<Claim> claim(runtime::Loop& here, std::string kind, std::string issuer, std::string id,
                             WallTime until, MonoTime deadline) override {
    const Holder holder{std::hash<std::string>()(kind), std::hash<std::string>()(kind + " " + issuer)};
    if (!admits(holder, here.wall_now())) co_return Claim::unavailable;
    auto claiming = inner_.claim(here, std::move(kind), std::move(issuer), std::move(id), until, deadline);
    const Claim outcome = co_await std::move(claiming);
    if (outcome == Claim::first) count(holder, until + 2 * store::kTombstoneGrace);
    co_return outcome;
  }

 private:
  struct Holder {
    size_t kind = 0, issuer = 0;  // hashes
    auto operator<=>(const Holder&) const = default;
  };

  // Some issuers cost nothing to make, such as the key of a DPoP proof. So all those of one kind get only the
  // first half of the reserve, as a client does in a table of sessions.
  bool admits(Holder holder, WallTime now) {
    const std::lock_guard lock(mutex_);
    forget_expired(now);
    const size_t left = capacity_ - std::min(capacity_, total_);
    const size_t reserve = capacity_ / store::kLimitPerReserve;
    if (left > reserve) return true;
    return held_by(holder.issuer) < left && (left > reserve / 2 || held_by(holder.kind) < left);
  }

  size_t held_by(size_t hash) const {
    const auto found = held_.find(hash);
    return found == held_.end() ? 0 : found->second;
  }

  void forget_expired(WallTime now) {
    while (!by_expiry_.empty() && by_expiry_.begin()->first.first < unix_ms(now) / 1000) {
      const auto expired = by_expiry_.extract(by_expiry_.begin());
      total_ -= expired.mapped();
      for (const size_t hash : {expired.key().second.kind, expired.key().second.issuer}) {
        held_[hash] -= expired.mapped();
        if (held_[hash] == 0) held_.erase(hash);
      }
    }
  }

  void count(Holder holder, WallTime until) {
    const std::lock_guard lock(mutex_);
    ++by_expiry_[{unix_ms(until) / 1000, holder}];
    ++held_[holder.kind];
    ++held_[holder.issuer];
    ++total_;
  }

  SeenIds& inner_;
  const size_t capacity_;
  std::mutex mutex_;
  std::map<std::pair<int64_t, Holder>, size_t> by_expiry_;  // counts, by second and holder
  std::unordered_map<size_t, size_t> held_;                 // by kind, and by issuer
  size_t total_ = 0;
};

// Null for a store without shares.
store::SessionTable* table_with_shares(SessionStore& records) {
  store::SessionTable* table = records.table();
  return table != nullptr && table->shares() != nullptr ? table : nullptr;
}

}  // namespace

Result<void> admit_holder(SessionStore& records, const store::Holder& holder) {
  const store::SessionTable* table = table_with_shares(records);
  if (table == nullptr) return {};
  Result<void> admitted = table->shares()->admit(holder, table->fill());
  if (admitted || !table->is_of_cluster()) return admitted;  // the limits of a local one have no key
  return Error(Code::limit, admitted.error().message() + " (session.store.cluster.capacity or maxMemoryMiB)");
}

bool has_shared_room(SessionStore& records) {
  const store::SessionTable* table = table_with_shares(records);
  return table != nullptr && table->fill() < table->shares()->max_fill();
}

bool FairCache::is_dominant(std::string_view holder) const {
  return fill() >= store::kCrowdedFill && share_of(store::holder_number(holder)) >= kDominantShare;
}

void FairCache::note_writer(std::string_view holder, MonoTime now) {
  if (!is_dominant(holder)) return;
  const std::lock_guard lock(writer_mutex_);
  writer_ = holder;
  written_ = now;
}

std::optional<store::Holding> FairCache::dominant_writer(MonoTime now) const {
  const std::lock_guard lock(writer_mutex_);
  if (writer_.empty() || now - written_ > kWriterNamedFor || !is_dominant(writer_)) return std::nullopt;
  return store::Holding{"caller " + printable(writer_), share_of(store::holder_number(writer_))};
}

void FairCache::forget_writer() {
  const std::lock_guard lock(writer_mutex_);
  writer_.clear();
}

std::unique_ptr<SeenIds> make_fair_seen_ids(SeenIds& inner, size_t capacity) {
  return std::make_unique<FairSeenIds>(inner, capacity);
}

}  // namespace kith::state
