#include "modes/llm/shared/breakers.h"

#include <algorithm>

namespace kith::modes::llm {
namespace {

constexpr Duration kBreakerTimeout = 200ms;  // that a request waits for the other nodes
constexpr Duration kFailuresRemembered = 10min;
constexpr Duration kShortestProbeSlot = 5s;

std::string breaker_key(const Provider& provider) { return "/llm/breaker:" + provider.fingerprint; }

}  // namespace

runtime::Task<BreakerRecord> Breakers::look(const Provider& provider) {
  auto reading = store_.cache.get(loop_, breaker_key(provider), {}, loop_.now() + kBreakerTimeout);
  const Result<std::optional<Bytes>> entry = co_await std::move(reading);
  const BreakerRecord record =
      entry && *entry ? decode_breaker(**entry).value_or(BreakerRecord()) : BreakerRecord();
  if (provider.state->open_until_ms.load() != record.open_until_ms)
    provider.state->open_until_ms = record.open_until_ms;
  co_return record;
}

runtime::Task<Breakers::Admission> Breakers::admit(const Provider& provider) {
  if (provider.resilience.failure_threshold == 0) co_return Admission::healthy;
  const BreakerRecord record = co_await look(provider);
  if (record.open_until_ms == 0) co_return record.failures == 0 ? Admission::healthy : Admission::doubted;
  const WallTime now = loop_.wall_now();
  if (unix_ms(now) < record.open_until_ms) co_return Admission::refused;

  // A probe whose node has died never reports, so each slot of time allows another.
  const Duration slot_length = std::max(provider.resilience.open_for, kShortestProbeSlot);
  const int64_t slot = (unix_ms(now) - record.open_until_ms) / (slot_length / 1ms);
  std::string id =
      std::to_string(record.open_until_ms) + "/" + std::to_string(record.turn) + "/" + std::to_string(slot);
  const uint64_t probe = std::hash<std::string>()(id);
  if (provider.state->last_probe.exchange(probe) == probe) co_return Admission::refused;
  const WallTime until =
      now + std::chrono::ceil<std::chrono::milliseconds>(std::min<Duration>(slot_length, 1h));
  auto claiming = store_.seen_ids.claim(loop_, "llm/probe", provider.fingerprint, std::move(id), until,
                                        loop_.now() + kBreakerTimeout);
  const state::Claim claim = co_await std::move(claiming);
  // When the cluster cannot decide, each node has a probe of its own.
  co_return claim == state::Claim::seen ? Admission::refused : Admission::probe;
}

bool Breakers::matters(Admission admission, Verdict verdict) {
  return admission == Admission::probe || verdict == Verdict::failure ||
         (admission == Admission::doubted && verdict == Verdict::success);
}

runtime::Task<void> Breakers::report(const Provider& provider, Admission admission, Verdict verdict) {
  const Resilience& resilience = provider.resilience;
  if (resilience.failure_threshold == 0) co_return;
  BreakerRecord record = co_await look(provider);
  const bool is_open = record.open_until_ms != 0;
  // A call that began before it opened, or a probe that ends after it closed, decides nothing.
  if (is_open != (admission == Admission::probe)) co_return;
  if (verdict == Verdict::failure && (is_open || ++record.failures >= resilience.failure_threshold)) {
    record = {.open_until_ms = unix_ms(loop_.wall_now()) + std::max<int64_t>(resilience.open_for / 1ms, 1)};
    log_.warn("circuit breaker opens",
              {{"provider", provider.name}, {"for_seconds", resilience.open_for / 1s}});
  } else if (verdict == Verdict::success &&
             (!is_open || ++record.successes >= resilience.success_threshold)) {
    if (is_open) log_.info("circuit breaker closes", {{"provider", provider.name}});
    record = {};
  } else if (is_open) {
    ++record.turn;
  }
  co_await write(provider, record);
}

runtime::Task<void> Breakers::write(const Provider& provider, BreakerRecord record) {
  provider.state->open_until_ms = record.open_until_ms;
  const state::WriteTerms terms(loop_.now() + kBreakerTimeout, state::AckLevel::all);
  const Duration ttl = provider.resilience.open_for + kFailuresRemembered;
  auto writing = record == BreakerRecord()
                     ? store_.cache.remove(loop_, breaker_key(provider), terms)
                     : store_.cache.set(loop_, breaker_key(provider), encode(record), ttl, terms);
  const Result<state::CacheWrite> written = co_await std::move(writing);
  if (!written)
    log_.warn("circuit breaker not saved",
              {{"provider", provider.name}, {"error", written.error().message()}});
}

}  // namespace kith::modes::llm
