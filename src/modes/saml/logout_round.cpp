// The browser's round of the applications of a session that has ended.

#include "gateway/answers.h"
#include "gateway/logout/logout.h"
#include "identity/saml/logout_messages.h"
#include "modes/saml/single_logout.h"

namespace kith::modes::saml {
namespace {

// Of a round without applications, which only says where the other one ends when it was partial.
std::string partial_round_id(const std::string& id) { return id + "-partial"; }

}  // namespace

Task<void> SingleLogout::session_replaced(state::SessionKey former, state::SessionKey successor,
                                          bool was_live) {
  const Result<std::vector<Participation>> taken = co_await participations_.take_all(former);
  Result<void> moved;
  if (!taken) moved = taken.error();
  for (size_t i = 0; moved && i < taken->size(); ++i)
    moved = co_await participations_.add(successor, (*taken)[i]);
  if (was_live) {
    const Result<void> noted = co_await participations_.note_successor(former, successor);
    if (moved) moved = noted;
  }
  if (!moved)
    services_.log.warn("a logout will miss applications of the former session",
                       {{"error", moved.error().message()}});
}

Task<Navigation> SingleLogout::visit_before(RequestContext& context, Navigation last, Navigation if_partial) {
  // The round ends at the provider's host.
  Navigation absolute = last;
  const Result<http::Url> own = http::parse_url(services_.provider.logout_url);
  if (last.url.starts_with('/') && own &&
      gateway::host_name(own->authority()) != gateway::host_name(context.client.authority))
    absolute.url.insert(0, context.client.origin());
  Result<Navigation> first = co_await begin_round(context.session.known->key(), absolute, if_partial);
  if (first)
    co_return first->url == absolute.url && first->form == absolute.form ? std::move(last)
                                                                         : std::move(*first);
  services_.log.warn("applications are not told of a logout",
                     {{"request_id", context.request_id}, {"error", first.error().message()}});
  co_return if_partial.url.empty() ? std::move(last) : std::move(if_partial);
}

Task<Result<Navigation>> SingleLogout::begin_round(state::SessionKey session, const Navigation& last,
                                                   const Navigation& if_partial) {
  LogoutRound round;
  round.session = session;
  round.last = last;
  KITH_CO_TRY(round.participations, co_await participations_.take_all(session));
  if (round.participations.empty()) co_return last;
  const std::string id = random_id(services_.node.ports.entropy);
  KITH_CO_TRY_VOID(co_await participations_.save_round(id, round));
  if (!if_partial.url.empty()) {
    LogoutRound partial;
    partial.last = if_partial;
    const std::string partial_id = partial_round_id(id);
    KITH_CO_TRY_VOID(co_await participations_.save_round(partial_id, partial));
  }
  co_return co_await next_in_round(id, round, 0);
}

Task<Navigation> SingleLogout::next_in_round(const std::string& id, const LogoutRound& round,
                                             size_t position) {
  for (; position < round.participations.size(); ++position) {
    const Participation& participation = round.participations[position];
    auto requesting = request_logout(participation, (id + "-").append(std::to_string(position)));
    Result<Navigation> next = co_await std::move(requesting);
    if (next) co_return std::move(*next);
    services_.log.warn("an application is not told of a logout",
                       {{"audience", participation.entity_id}, {"error", next.error().message()}});
    co_await participations_.note_partial(round.session);
  }
  const bool is_partial = co_await participations_.is_partial(round.session);
  if (!is_partial) co_return round.last;
  const std::string partial_id = partial_round_id(id);
  const Result<std::optional<LogoutRound>> partial = co_await participations_.find_round(partial_id);
  co_return partial&&* partial ? (*partial)->last : round.last;
}

Task<Result<Navigation>> SingleLogout::request_logout(const Participation& participation,
                                                      std::string request_id) {
  const App* app = services_.provider.find_app(participation.entity_id);
  if (app == nullptr) co_return refusal("the app has been removed");
  KITH_CO_TRY(const std::shared_ptr<const Registration> registration,
              co_await services_.registration_of(*app));
  const std::optional<LogoutService>& service = registration->logout_service;
  if (!service) co_return refusal("the app has no single logout service any more");
  Outgoing how = services_.outgoing(*app, {service->binding, service->url}, "");
  how.is_request = true;
  how.id = std::move(request_id);
  LogoutRequest request;
  request.head = services_.head_of(how);
  request.name = participation.name;
  request.session_indexes.push_back(participation.session_index);
  auto encoding = services_.worker.run<Navigation>([&] { return encode_logout_request(request, how); });
  co_return co_await std::move(encoding);
}

// The session has ended already, so a response need not be signed: it only moves the browser on.
Task<Result<void>> SingleLogout::accept_response(RequestContext& context, const Inbound& inbound) {
  KITH_CO_TRY(const MessageHead head, read_head(inbound.message.root(), "LogoutResponse"));
  const std::string_view request_id = head.in_response_to;
  const std::string id(request_id.substr(0, request_id.find('-')));
  const std::optional<uint64_t> position = parse_u64(request_id.substr(request_id.find('-') + 1));
  KITH_CO_TRY(const std::optional<LogoutRound> round, co_await participations_.find_round(id));
  if (!round || !position || *position >= round->participations.size() ||
      round->participations[*position].entity_id != inbound.registration->entity_id)
    co_return refusal("the LogoutResponse of the app " + inbound.app->name + " is for no logout in progress");
  const Status status = read_status(inbound.message.root());
  services_.count_logout(*inbound.app, status.is_success() ? "confirmed" : "failed");
  services_.log.write(
      status.is_success() ? Level::info : Level::warn, "application responded to a logout",
      {{"request_id", context.request_id}, {"app", inbound.app->name}, {"status", status.describe()}});
  if (!status.is_success()) co_await participations_.note_partial(round->session);
  const Navigation next = co_await next_in_round(id, *round, *position + 1);
  co_return co_await go_to(context, next, round->session);
}

Task<Result<void>> SingleLogout::go_to(RequestContext& context, const Navigation& next,
                                       state::SessionKey session) {
  if (!next.url.empty()) {
    auto leaving = gateway::answer_logout_step(context, next);
    co_await std::move(leaving);
    co_return Result<void>();
  }
  const bool is_partial = co_await participations_.is_partial(session);
  std::string message = "You have been logged out.";
  if (is_partial) message += " Not every application has confirmed that: close your browser to be sure.";
  auto showing = gateway::answer_logged_out(context, std::move(message));
  co_await std::move(showing);
  co_return Result<void>();
}

}  // namespace kith::modes::saml
