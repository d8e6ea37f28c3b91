#include "modes/mcp/upkeep.h"

#include <set>

#include "modes/mcp/reply.h"
#include "modes/mcp/upstream/link.h"

namespace kith::modes::mcp {
namespace {

constexpr Duration kRevocationPoll = 1s, kRevocationPollElsewhere = 5s;
constexpr size_t kChecksPerTurn = 200;  // about a millisecond
constexpr size_t kSessionsEndedAtOnce = 16;
constexpr Duration kReloadSettles = 100ms;

Task<bool> pause_for(Services& services, Duration time) {
  return runtime::sleep(services.loop, time, services.scope.stop_token());
}

bool is_stream(const Call& call) {
  return call.message.method.empty() || call.message.method == "subscriptions/listen";
}

// A call that is stopped may take others along, so the list is not walked meanwhile.
void halt_calls_of(Services& services, const std::map<PrincipalPtr, Call::Halt>& halts) {
  std::vector<std::stop_source> stops;
  std::vector<SessionPtr> changed;
  for (Call& call : services.calls) {
    const auto halt = halts.find(call.principal);
    if (call.is_stopped() || halt == halts.end()) continue;
    // The client's next stream follows the servers that it has now, and tells it of the change.
    if (halt->second == Call::Halt::restart) {
      if (!is_stream(call) || !call.session) continue;
      changed.push_back(call.session);
    }
    call.halted = halt->second;
    stops.push_back(call.stop);
  }
  for (std::stop_source& stop : stops) stop.request_stop();
  for (const SessionPtr& session : changed) session->note_change();
}

}  // namespace

Task<void> watch_revocations(Services& services) {
  const Duration interval = services.node.store.is_elsewhere() ? kRevocationPollElsewhere : kRevocationPoll;
  for (;;) {
    const bool has_slept = co_await pause_for(services, interval);
    if (!has_slept) co_return;
    std::set<PrincipalPtr> present;
    std::map<PrincipalPtr, Call::Halt> halts;
    for (const Call& call : services.calls) present.insert(call.principal);
    size_t count = 0;
    for (const PrincipalPtr& principal : present) {
      const Result<bool> has_ended = co_await services.tokens.is_revoked(*principal);
      const Result<bool> has_changed = co_await services.tokens.has_other_servers(*principal);
      if (has_changed && *has_changed) halts[principal] = Call::Halt::restart;
      if (has_ended && *has_ended) halts[principal] = Call::Halt::revoked;
      if (++count % kChecksPerTurn == 0) co_await pause_for(services, 1ms);
      if (services.scope.stopping()) co_return;
    }
    if (!halts.empty()) halt_calls_of(services, halts);
  }
}

// One walk for all calls, so that a call which is soon over pays for no timer.
Task<void> keep_calls_alive(Services& services) {
  while (services.config.keep_alive) {
    const bool has_slept = co_await pause_for(services, services.config.keep_alive_interval / 2);
    if (!has_slept || services.scope.stopping()) co_return;
    for (Call& call : services.calls)
      if (call.reply != nullptr && !call.is_stopped()) call.reply->tick();
  }
}

Task<void> announce_reload(Services& services) {
  services.state.note_lineups(services.provider);
  const uint64_t count = ++services.state.start_count;
  if (services.state.sessions.size() + services.state.listeners.size() == 0) co_return;
  const bool has_slept = co_await pause_for(services, kReloadSettles);
  if (has_slept && count == services.state.start_count.load()) services.state.announce_change();
}

Task<void> sweep_sessions(Services& services) {
  const Duration timeout = services.config.session_timeout;
  const Duration interval = std::min<Duration>(timeout / 4, 10s);
  for (;;) {
    const bool has_slept = co_await pause_for(services, interval);
    if (!has_slept) co_return;
    const MonoTime now = services.loop.now();
    MonoTime due = services.state.next_sweep.load();
    if (now < due || !services.state.next_sweep.compare_exchange_strong(due, now + interval / 2)) continue;
    std::vector<SessionPtr> idle = services.state.sessions.idle_since(now - timeout);
    while (!idle.empty() && !services.scope.stopping()) {
      runtime::Scope ending;
      for (; !idle.empty() && ending.running() < kSessionsEndedAtOnce; idle.pop_back())
        if (idle.back()->is_idle_since(now - timeout)) ending.spawn(end_session(services, idle.back()));
      co_await ending.close();
    }
  }
}

}  // namespace kith::modes::mcp
