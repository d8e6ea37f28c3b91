#include "modes/mcp/upstream/list_cache.h"

#include "modes/mcp/access/rules.h"
#include "modes/mcp/sealed_cache.h"
#include "modes/mcp/upstream/client_capabilities.h"
#include "modes/mcp/upstream/gather.h"
#include "modes/mcp/upstream/link.h"
#include "modes/mcp/upstream/shared_links.h"
#include "runtime/stop_link.h"

namespace kith::modes::mcp {
namespace {

// A client asks for its several lists within this time.
constexpr Duration kLookingSessionIdle = 20s, kLookingSessionPoll = 2s, kLastLookPoll = 50ms;

// How the server sees a caller.
struct ServerView {
  HashKey key;
  std::string initialize_params;  // "": the gateway's own
  bool is_personal = false;
};

Task<Result<ServerView>> view_of_caller(Call& call, const App& app) {
  const Principal& who = *call.principal;
  KITH_CO_TRY(const CredentialPtr credential,
              co_await call.services.credentials.get(who, app, app.usual_terms));
  ServerView view;
  if (call.has_own_session())
    view.initialize_params =
        with_member(call.session->initialize_params(), "clientInfo", own_implementation());
  view.is_personal = app.knows_users();
  view.key = hash_of({app.tag, call.is_modern ? client_capabilities(call) : "", view.initialize_params,
                      app.settings.hides_roots ? "hidden" : "shown",
                      view.is_personal ? as_text(who.user.view()) : std::string_view(),
                      credential ? credential->value.reveal_text() : std::string_view()});
  for (const ServerHeaderConfig& header : app.settings.outbound.headers) {
    const std::string value = render_with_claims(header.value, who.claims);
    view.is_personal = view.is_personal || value != render_with_claims(header.value, json::object());
    view.key = hash_of({as_text(view.key.view()), header.name, value, header.secret.reveal_text()});
  }
  co_return view;
}

Task<void> end_looking_session(Services& services, SessionPtr session) {
  for (bool has_slept = true;
       has_slept && !session->is_idle_since(services.loop.now() - kLookingSessionIdle);) {
    std::stop_token stop = services.scope.stop_token();
    has_slept = co_await runtime::sleep(services.loop, kLookingSessionPoll, std::move(stop));
  }
  services.state.lookers.remove(session);
  // Another loop may be in the middle of a look, which has a deadline.
  while (session->in_flight_count() > 0) co_await runtime::sleep(services.loop, kLastLookPoll);
  co_await end_session(services, std::move(session));
}

// Null when the node has no room for it, or this configuration is ending.
SessionPtr looking_session(const Call& call, const ServerView& view) {
  Services& services = call.services;
  if (services.scope.stopping()) return nullptr;
  const SessionPtr made = services.make_session(view.key, Session::Kind::hidden, call.principal);
  made->initialize(kLegacyVersions[0], view.initialize_params);
  SessionPtr session = services.state.lookers.add(made, {.capacity = services.config.max_sessions});
  if (session == made) services.scope.spawn(end_looking_session(services, made));
  return session;
}

Task<Result<std::string>> look_beside(Call& call, Call& side, const Look& look) {
  const runtime::StopLink on_stop(call.stop.get_token(), side.stop);
  Result<std::string> answer = co_await look(side);
  take_refused_accounts(call, side);
  co_return answer;
}

bool is_fresh_answer(const Call& call, const App& app, const KeptAnswers::Answer& answer) {
  const auto age = std::chrono::abs(call.services.loop.wall_now() - answer.asked);
  return !answer.text.empty() && answer.asked >= app.state->lists_changed.load() &&
         age < std::chrono::duration_cast<WallTime::duration>(call.services.config.list_lifetime);
}

}  // namespace

bool defers_session(const Call& call, const App& app) {
  const ServerState& server = *app.state;
  if (call.services.config.list_lifetime == 0s || app.is_bridge || server.refuses_initialize) return false;
  if (server.was_initialized && !server.needs_session) return false;
  if (call.is_modern && server.last_era() == ServerState::Era::modern) return false;
  const SessionPtr session =
      call.session ? call.session : call.services.state.sessions.find(hidden_session_key(call));
  return !session || !session->link(app.tag);
}

Task<Result<std::string>> look_up(Call& call, const App& app, std::string_view question, const Look& look) {
  Services& services = call.services;
  KITH_CO_TRY(const ServerView view, co_await view_of_caller(call, app));
  const HashKey key = hash_of({as_text(view.key.view()), question});
  KeptAnswers::Answer answer = services.state.answers.find(key);
  if (is_fresh_answer(call, app, answer)) co_return std::move(answer.text);
  // What is no user's own spares the other nodes their look too, if it fits into their cache.
  SealedCache cache(services.node, services.credentials.accounts.sealer);
  const std::string name = "list " + key.hex();
  if (!view.is_personal) {
    const Result<json::object> shared = co_await cache.get(name);
    if (shared) answer.text = find_string(*shared, "text");
    if (shared) answer.asked = time_at(*shared, "asked_ms");
  }
  const bool was_shared = is_fresh_answer(call, app, answer);
  if (!was_shared) {
    const std::unique_ptr<Call> side = call_beside(call);
    SessionPtr session = looking_session(call, view);
    // The caller's own session may list what its calls have made, so that answer is kept for nobody.
    if (!session || !side->join(std::move(session))) co_return co_await look(call);
    answer.asked = services.loop.wall_now();
    KITH_CO_TRY(answer.text, co_await look_beside(call, *side, look));
  }
  services.state.answers.put(key, answer);
  if (!was_shared && !view.is_personal && answer.text.size() < state::kMaxValue) {
    json::object shared;
    shared["text"] = answer.text;
    shared["asked_ms"] = unix_ms(answer.asked);
    (void)co_await cache.set(name, shared, services.config.list_lifetime);
  }
  co_return std::move(answer.text);
}

}  // namespace kith::modes::mcp
