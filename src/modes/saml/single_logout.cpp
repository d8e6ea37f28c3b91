// A logout that an application asks for. The round of the others is in logout_round.cpp.

#include "modes/saml/single_logout.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/codec.h"
#include "gateway/answers.h"
#include "gateway/config.h"
#include "gateway/login/login.h"
#include "gateway/logout/logout.h"
#include "identity/saml/logout_messages.h"

namespace kith::modes::saml {
namespace {

constexpr size_t kMaxLogoutRelayState = 800;  // it travels in the gateway's logout cookie
// The stages of a request on its way. 0.2.0 reads all but kFinished as accepted.
constexpr uint8_t kAcceptedByRelease020 = 0, kFinished = 1, kAccepted = 2;

// A session beside the one whose round the browser makes. Returns whether it had apps that are not told.
Task<Result<bool>> end_without_round(Services& services, Participations& participations,
                                     const RequestContext& context, state::SessionKey session) {
  const auto revoked = co_await services.node.store.revoke(
      services.loop, session, state::EndReason::logout,
      shifted(context.now, services.provider.session_lifetime), context.routes.config.session.ack,
      services.loop.now() + kStoreTimeout);
  if (!revoked) co_return Error(Code::unavailable, "ending the session: " + revoked.error().message());
  KITH_CO_TRY(const std::vector<Participation> untold, co_await participations.take_all(session));
  co_return !untold.empty();
}

}  // namespace

// An application's LogoutRequest on its way through redirects.
struct SingleLogout::Pending {
  std::string entity_id;
  std::string request_id;
  std::string relay_state;
  std::string name;                       // the NameID of a request that is signed and new; else ""
  state::SessionKey session;              // that its SessionIndex names, or that was ended; zero = none
  bool is_finished = false;               // only the response is left to send
  bool is_unsure = false;                 // the cache could not say which session the SessionIndex names
  std::vector<state::SessionKey> others;  // that further SessionIndex elements name
  bool is_of_0_2_0 = false;               // whose node has left the named logins for the next step to remove

  Bytes encode() const {
    Bytes bytes;
    Writer out(bytes);
    for (const std::string* text : {&entity_id, &request_id, &relay_state, &name}) out.string(*text);
    out.id(session);
    out.u8(is_finished ? kFinished : kAccepted);
    out.u8(is_unsure ? 1 : 0);
    for (const state::SessionKey& other : others) out.id(other);
    return bytes;
  }

  static Result<Pending> decode(ByteView bytes) {
    Reader in(bytes);
    Pending pending;
    for (std::string* text : {&pending.entity_id, &pending.request_id, &pending.relay_state, &pending.name})
      *text = in.string(bytes.size());
    pending.session = in.id<state::SessionKey>();
    const uint8_t stage = in.u8();
    pending.is_finished = stage == kFinished;
    pending.is_of_0_2_0 = stage == kAcceptedByRelease020;
    pending.is_unsure = in.u8() == 1;
    while (in.ok() && in.remaining() > 0) pending.others.push_back(in.id<state::SessionKey>());
    if (!in.ok()) return refusal("the request is of another version");
    return pending;
  }
};

Task<void> SingleLogout::serve(RequestContext& context) {
  context.decision = "logout";
  const Result<void> served = co_await receive(context);
  if (served) co_return;
  auto refusing = services_.refuse(context, served.error(), nullptr);
  co_await std::move(refusing);
}

Task<Result<void>> SingleLogout::receive(RequestContext& context) {
  if (Services::is_resumed(context)) {
    KITH_CO_TRY(const Bytes bytes, services_.open_resumed(context));
    KITH_CO_TRY(Pending pending, Pending::decode(bytes));
    if (pending.is_finished) co_return co_await respond(context, pending);
    if (pending.is_of_0_2_0 && !pending.session.is_zero()) co_await withdraw_requester(pending);
    co_return co_await end_session(context, pending);
  }
  // Applications that know no single logout send the browser here without a message.
  if (context.request().target.query.empty() && !context.request().has_body()) {
    auto beginning = services_.logout.begin(context);
    co_await std::move(beginning);
    co_return Result<void>();
  }
  KITH_CO_TRY(const Inbound inbound, co_await services_.receive(context, services_.provider.logout_url));
  if (inbound.message.root().name() == "LogoutResponse") co_return co_await accept_response(context, inbound);
  co_return co_await accept_request(context, inbound);
}

// A node of 0.2.0 accepts a request without this step, and the round would visit the application that asked.
Task<void> SingleLogout::withdraw_requester(const Pending& pending) {
  std::vector<state::SessionKey> named = pending.others;
  named.push_back(pending.session);
  for (const state::SessionKey& session : named) {
    const Result<std::optional<Participation>> own =
        co_await participations_.find(session, pending.entity_id);
    if (own && *own)
      (void)co_await participations_.withdraw(session, pending.entity_id, (*own)->session_index);
  }
}

Task<Result<void>> SingleLogout::accept_request(RequestContext& context, const Inbound& inbound) {
  const App& app = *inbound.app;
  if (inbound.registration->must_sign && !inbound.is_verified)
    co_return refusal("the LogoutRequest of the app " + app.name + " is not signed");
  KITH_CO_TRY(const LogoutRequest request,
              read_logout_request(inbound.message.root(), nullptr, context.now, kClockSkew));
  Pending pending;
  pending.entity_id = inbound.registration->entity_id;
  pending.request_id = request.head.id;
  pending.relay_state = inbound.message.relay_state();
  if (pending.relay_state.size() > kMaxLogoutRelayState)
    co_return refusal("the RelayState is longer than 800 bytes");
  if (inbound.is_verified) {
    auto claiming = services_.provider.store->seen_ids.claim(
        services_.loop, "saml/logout", pending.entity_id, pending.request_id,
        shifted(request.head.issued, kLogoutRequestAge + kClockSkew), services_.loop.now() + kStoreTimeout);
    const state::Claim claim = co_await std::move(claiming);
    if (claim == state::Claim::first) pending.name = request.name.value;
  }
  // A cache that is down must not keep users from logging out: they are asked to confirm instead.
  for (const std::string& index : request.session_indexes) {
    const Result<std::optional<NamedSession>> named =
        co_await participations_.find_session(pending.entity_id, index);
    pending.is_unsure = !named;
    if (!named) break;
    if (!*named) continue;
    const state::SessionKey session = (*named)->key;
    if (pending.session.is_zero()) pending.session = session;
    if (session != pending.session && std::ranges::count(pending.others, session) == 0)
      pending.others.push_back(session);
    // The application is not told of the login that it names, but of a later one it is.
    if ((*named)->is_participation)
      (void)co_await participations_.withdraw(session, pending.entity_id, index);
  }
  services_.count_logout(app, "requested");
  services_.log.info(
      "logout requested",
      {{"request_id", context.request_id}, {"app", app.name}, {"name_id", request.name.value}});
  if (context.request().method == "GET" || context.session.known)
    co_return co_await end_session(context, pending);
  // A browser does not send a SameSite cookie with the POST of another site, and does with this GET.
  auto redirecting =
      gateway::answer_onward(context, 303, services_.resume_target(context, pending.encode()), {}, 200);
  co_await std::move(redirecting);
  co_return Result<void>();
}

// Only the application and the user know a SessionIndex, so it proves a request as a signature does.
Task<Result<void>> SingleLogout::end_session(RequestContext& context, Pending& pending) {
  const bool is_named = !pending.session.is_zero();
  // A login at a node of 0.2.0 notes no successor, but the browser's session knows the one that it replaced.
  if (context.session.live && context.session.holds) {
    const std::optional<gateway::FormerSession>& former = context.session.holds->former;
    const auto follow = [&](state::SessionKey& named) {
      if (former && former->was_live && former->key == named) named = context.session.known->key();
    };
    follow(pending.session);
    for (state::SessionKey& other : pending.others) follow(other);
    std::erase(pending.others, pending.session);
  }
  // The browser makes one round, which is that of its own session if the request names it.
  if (context.session.live && std::erase(pending.others, context.session.known->key()) > 0)
    pending.others.push_back(std::exchange(pending.session, context.session.known->key()));
  bool is_partial = is_named && pending.is_unsure;
  for (const state::SessionKey& other : pending.others) {
    KITH_CO_TRY(const bool has_untold,
                co_await end_without_round(services_, participations_, context, other));
    is_partial = is_partial || has_untold;
  }
  pending.others.clear();
  if (is_partial) co_await participations_.note_partial(pending.session);
  if (is_named && (!context.session.live || context.session.known->key() != pending.session))
    co_return co_await end_elsewhere(context, pending);
  if (!context.session.live) co_return co_await respond(context, pending);
  const Result<std::optional<Participation>> own =
      co_await participations_.find(context.session.known->key(), pending.entity_id);
  const bool is_proven = is_named || (own && *own && (*own)->name.value == pending.name);
  co_return co_await end_in_browser(context, pending, is_proven);
}

Task<Result<void>> SingleLogout::end_in_browser(RequestContext& context, Pending& pending, bool is_proven) {
  gateway::LogoutRequest request;
  // The user's hand on the page that asks is as good.
  request.confirmed = is_proven || gateway::is_from_here(context.request(), context.client);
  request.confirm_url = services_.resume_target(context, pending.encode());
  const bool is_named = !std::exchange(pending.session, context.session.known->key()).is_zero();
  pending.name.clear();
  pending.is_finished = true;
  const std::string& url = services_.provider.logout_url;
  request.return_url =
      url.substr(0, url.find('/', url.find("://") + 3)) + services_.resume_target(context, pending.encode());
  // Without an index the application has ended all its logins, and is not visited. If this fails, so does the
  // round.
  if (request.confirmed && !is_named)
    (void)co_await participations_.remove(pending.session, pending.entity_id);
  auto beginning = services_.logout.begin(context, std::move(request));
  co_await std::move(beginning);
  co_return Result<void>();
}

// The request came without the session's cookie, as it does in a frame.
Task<Result<void>> SingleLogout::end_elsewhere(RequestContext& context, Pending& pending) {
  const auto revoked = co_await services_.node.store.revoke(
      services_.loop, pending.session, state::EndReason::logout,
      shifted(context.now, services_.provider.session_lifetime), context.routes.config.session.ack,
      services_.loop.now() + kStoreTimeout);
  if (!revoked) co_return Error(Code::unavailable, "ending the session: " + revoked.error().message());
  pending.is_finished = true;
  Navigation last;
  last.url = services_.resume_target(context, pending.encode());
  const Navigation none;  // respond() finds out by itself
  KITH_CO_TRY(const Navigation next, co_await begin_round(pending.session, last, none));
  co_return co_await go_to(context, next, pending.session);
}

Task<Result<void>> SingleLogout::respond(RequestContext& context, const Pending& pending) {
  const App* app = services_.provider.find_app(pending.entity_id);
  if (app == nullptr) co_return refusal("the app has been removed");
  KITH_CO_TRY(const std::shared_ptr<const Registration> registration,
              co_await services_.registration_of(*app));
  Navigation next;
  if (const std::optional<LogoutService>& service = registration->logout_service) {
    Status status;
    // Without the browser's cookie nothing was ended, and the session may still be there.
    if (pending.is_unsure && !pending.is_finished) status.code = "Responder";
    if (!pending.session.is_zero()) {
      const bool is_partial = co_await participations_.is_partial(pending.session);
      if (is_partial) status.detail = "PartialLogout";
    }
    const Outgoing how =
        services_.outgoing(*app, {service->binding, service->response_url}, pending.relay_state);
    MessageHead head = services_.head_of(how);
    head.in_response_to = pending.request_id;
    auto encoding =
        services_.worker.run<Navigation>([&] { return encode_status(kLogoutResponse, head, status, how); });
    KITH_CO_TRY(next, co_await std::move(encoding));
  }
  co_return co_await go_to(context, next, pending.session);
}

}  // namespace kith::modes::saml
