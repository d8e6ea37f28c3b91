
#include <algorithm>

#include "modes/llm/routing/breakers.h"

namespace kith::modes::llm {
namespace {

constexpr Duration kBreakerTimeout = 200ms;  // that a request waits for the other nodes
constexpr Duration kFailuresRemembered = 10min;
constexpr Duration kShortestProbeSlot = 5s;
constexpr Duration kSameRest = 1s;  // calls that were under way together all report one rest

std::string breaker_key(const Provider& provider) { return "/llm/breaker:" + provider.fingerprint; }

Health health_of(const HealthRecord& record, std::string_view model) {
  const auto found = std::ranges::find(record, model, &Health::model);
  return found != record.end() ? *found : Health{.model = std::string(model)};
}

// The latest comes last, and the first makes room.
void put_health(HealthRecord& record, Health health, int64_t now_ms) {
  if (health == health_of(record, health.model)) return;
  std::erase_if(record, [&health](const Health& other) { return other.model == health.model; });
  if (health.breaker == BreakerRecord() && health.rests_until_ms <= now_ms) return;
  health.expires_ms = health.rests_until_ms;
  if (health.breaker != BreakerRecord())
    health.expires_ms = std::max(health.expires_ms,
                                 std::max(health.breaker.open_until_ms, now_ms) + kFailuresRemembered / 1ms);
  if (record.size() >= kMaxHealthEntries) record.erase(record.begin());
  record.push_back(std::move(health));
}

}  // namespace

runtime::Task<HealthRecord> Breakers::look(const Provider& provider) {
  auto reading = store_.cache.get(loop_, breaker_key(provider), {}, loop_.now() + kBreakerTimeout);
  const Result<std::optional<Bytes>> entry = co_await std::move(reading);
  HealthRecord record;
  if (entry && *entry) {
    record = decode_health(**entry).value_or(HealthRecord());
    const int64_t now_ms = unix_ms(loop_.wall_now());
    for (Health& health : record)
      if (health.expires_ms == 0) health.expires_ms = now_ms + kFailuresRemembered / 1ms;
    std::erase_if(record, [now_ms](const Health& health) { return health.expires_ms <= now_ms; });
  }
  provider.state->note_health(record);
  co_return record;
}

runtime::Task<Breakers::Admission> Breakers::admit(const Provider& provider, std::string_view model,
                                                   const Caller& caller, bool heeds_rest) {
  const HealthRecord record = co_await look(provider);
  Admission admission;
  if (record.empty()) co_return admission;
  const int64_t now_ms = unix_ms(loop_.wall_now());
  const Health of_provider = health_of(record, ""), of_model = health_of(record, model);
  admission.is_resting = std::max(of_provider.rests_until_ms, of_model.rests_until_ms) > now_ms;
  const CallerTag tag = tag_of(caller);
  admission.provider = gate_of(of_provider, tag, provider.resilience, now_ms);
  admission.model = gate_of(of_model, tag, provider.resilience, now_ms);
  const auto is_open = [](Gate gate) { return gate == Gate::held || gate == Gate::probe; };
  admission.fails_slowly = (is_open(admission.provider) && of_provider.fails_slowly) ||
                           (is_open(admission.model) && of_model.fails_slowly);
  if (!admission.is_probe()) co_return admission;
  bool is_probe = false;
  if (!admission.is_held() && !(admission.is_resting && heeds_rest)) {
    const BreakerRecord breaker = admission.provider == Gate::probe ? of_provider.breaker : of_model.breaker;
    is_probe = co_await claim_probe(provider, breaker);
  }
  if (!is_probe && admission.provider == Gate::probe) admission.provider = Gate::held;
  if (!is_probe && admission.model == Gate::probe) admission.model = Gate::held;
  co_return admission;
}

runtime::Task<bool> Breakers::claim_probe(const Provider& provider, BreakerRecord breaker) {
  const WallTime now = loop_.wall_now();
  // A probe whose node has died never reports, so each slot of time allows another.
  const Duration slot_length = std::max(provider.resilience.open_for, kShortestProbeSlot);
  const int64_t slot = (unix_ms(now) - breaker.open_until_ms) / (slot_length / 1ms);
  std::string id =
      std::to_string(breaker.open_until_ms) + "/" + std::to_string(breaker.turn) + "/" + std::to_string(slot);
  const uint64_t probe = std::hash<std::string>()(id);
  if (provider.state->last_probe.exchange(probe) == probe) co_return false;
  const WallTime until =
      now + std::chrono::ceil<std::chrono::milliseconds>(std::min<Duration>(slot_length, 1h));
  auto claiming = store_.seen_ids.claim(loop_, "llm/probe", provider.fingerprint, std::move(id), until,
                                        loop_.now() + kBreakerTimeout);
  const state::Claim claim = co_await std::move(claiming);
  // When the cluster cannot decide, each node has a probe of its own.
  co_return claim != state::Claim::seen;
}

bool Breakers::matters(const Provider& provider, Admission admission, const Report& call) {
  // A success also ends a row of failures that began while its call was under way.
  const bool is_known_healthy = admission.provider == Gate::healthy && admission.model == Gate::healthy &&
                                !admission.is_resting && provider.state->is_healthy();
  return !is_known_healthy || call.rest > Duration::zero() || call.verdict == Verdict::model_failed ||
         call.verdict == Verdict::provider_failed;
}

runtime::Task<void> Breakers::report(const Provider& provider, std::string_view model, const Caller& caller,
                                     Admission admission, Report call) {
  const HealthRecord before = co_await look(provider);
  Health of_provider = health_of(before, ""), of_model = health_of(before, model);
  std::optional<bool> has_provider_failed, has_model_failed;
  if (call.verdict != Verdict::none) has_provider_failed = call.verdict == Verdict::provider_failed;
  if (has_provider_failed == false) has_model_failed = call.verdict == Verdict::model_failed;
  const CallerTag tag = tag_of(caller);
  count(provider, of_provider, {tag, admission.provider, has_provider_failed, call.is_slow});
  count(provider, of_model, {tag, admission.model, has_model_failed, call.is_slow});
  // A call that began before the rest says nothing about its end.
  if (admission.is_resting && call.status / 100 == 2)
    of_provider.rests_until_ms = of_model.rests_until_ms = 0;
  if (call.rest > Duration::zero()) rest(provider, call.rests_all_models ? of_provider : of_model, call);
  HealthRecord record = before;
  const int64_t now_ms = unix_ms(loop_.wall_now());
  put_health(record, std::move(of_provider), now_ms);
  put_health(record, std::move(of_model), now_ms);
  if (record == before) co_return;
  auto writing = write(provider, std::move(record));
  const Result<void> written = co_await std::move(writing);
  if (!written)
    log_.warn("circuit breaker not saved",
              {{"provider", provider.name}, {"error", written.error().message()}});
}

runtime::Task<Result<void>> Breakers::reset(const Provider& provider) {
  const HealthRecord before = co_await look(provider);
  if (before.empty()) co_return Result<void>();
  log_.info("circuit breakers reset", {{"provider", provider.name}});
  auto writing = write(provider, HealthRecord());
  co_return co_await std::move(writing);
}

void Breakers::count(const Provider& provider, Health& health, const CountedCall& call) {
  const BreakerChange change = count_call(health, call, provider.resilience, unix_ms(loop_.wall_now()));
  if (change == BreakerChange::closes) {
    log_.info("circuit breaker closes", {{"provider", provider.name}, {"model", health.model}});
  } else if (change != BreakerChange::none) {
    log_.warn("circuit breaker opens", {{"provider", provider.name},
                                        {"model", health.model},
                                        {"for_seconds", provider.resilience.open_for / 1s},
                                        {"for_all_callers", change == BreakerChange::opens_for_all}});
  }
}

void Breakers::rest(const Provider& provider, Health& health, const Report& call) {
  const int64_t now_ms = unix_ms(loop_.wall_now()), until_ms = now_ms + call.rest / 1ms;
  const bool was_resting = health.rests_until_ms > now_ms;
  if (was_resting && until_ms < health.rests_until_ms + kSameRest / 1ms) return;
  health.rests_until_ms = until_ms;
  health.rest_status = static_cast<uint16_t>(call.status);
  if (was_resting) return;
  log_.warn("provider rests", {{"provider", provider.name},
                               {"model", health.model},
                               {"status", call.status},
                               {"for_seconds", call.rest / 1s}});
}

runtime::Task<Result<void>> Breakers::write(const Provider& provider, HealthRecord record) {
  provider.state->note_health(record);
  const state::WriteTerms terms(loop_.now() + kBreakerTimeout, state::AckLevel::all);
  Duration ttl = 1ms;
  for (const Health& health : record)
    ttl = std::max<Duration>(ttl, from_unix_ms(health.expires_ms) - loop_.wall_now());
  auto writing = record.empty() ? store_.cache.remove(loop_, breaker_key(provider), terms)
                                : store_.cache.set(loop_, breaker_key(provider), encode(record), ttl, terms);
  Result<state::CacheWrite> written = co_await std::move(writing);
  if (!written) co_return std::move(written).error();
  co_return Result<void>();
}

}  // namespace kith::modes::llm
