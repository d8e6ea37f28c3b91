// The way back from a provider. A callback whose transaction is gone is no dead end: with a session the
// browser goes on to the link that it asked for, without one it gets one new login or a page with a link.

#include <algorithm>

#include "base/text.h"
#include "base/utf8.h"
#include "config/typing.h"
#include "gateway/factors/factor_flow.h"
#include "gateway/history/notes.h"
#include "gateway/login/context_class.h"
#include "gateway/login/diagnosis.h"
#include "gateway/login/form_frame.h"
#include "gateway/login/group_gaps.h"
#include "gateway/login/login.h"
#include "gateway/login/participants.h"
#include "gateway/login/return_target.h"
#include "gateway/login_notes.h"
#include "gateway/session/cookie_scope.h"
#include "gateway/session/remembered.h"
#include "gateway/signals/ledger.h"
#include "http/read_body.h"
#include "identity/authentication.h"
#include "identity/factors/proof.h"
#include "identity/page_parts.h"
#include "identity/password_connector.h"
#include "identity/users.h"
#include "runtime/within.h"

namespace kith::gateway {

namespace {

// In the form that we make a browser send again.
constexpr const char* kRepostedField = "kith_reposted";
constexpr size_t kMaxUserAgentBytes = 200;  // that a session keeps; those of browsers are shorter

int status_of(const Error& error) {
  switch (error.code()) {
    case Code::denied:
    case Code::unauthenticated: return 403;
    case Code::timeout: return 504;
    case Code::limit: return error.side() == Side::client ? 413 : 503;
    case Code::unavailable:
    case Code::unreachable:
    case Code::refused: return 503;
    default: return error.side() == Side::client ? 400 : 502;
  }
}

identity::Connector::Place place_of(const RequestContext& context, const identity::Connector& connector) {
  for (auto& place : connector.login_callbacks())
    if (place.path == context.request().target.path) return std::move(place);
  return {};
}

std::string parameter_of(const identity::Callback& callback, const std::string& name) {
  const auto found = callback.params.find(name);
  return found == callback.params.end() ? std::string() : found->second;
}

void note_origin(const RequestContext& context, identity::Identity& identity) {
  const std::string_view agent = context.request().headers.get("User-Agent");
  const bool remembers = is_remembered(identity);
  identity.claims[std::string(identity::kOriginClaim)] = {
      {context.client.address.text(), config::as_utf8(utf8_prefix(agent, kMaxUserAgentBytes))}, true};
  if (remembers) note_remembered(identity);
}

std::string_view name_in(std::string_view state) { return state.substr(0, state.find('.')); }

void note_application(const RequestContext& context, const HandOver& hand_over, const LoginRequest& request) {
  if (context.history != nullptr && context.application.empty())
    context.application = application_at(context, hand_over.destination_of(request.return_url));
}

// A POST from the provider's site comes without our SameSite=Lax cookies. The same form, sent from a page of
// ours, brings them. It proves no more than before: the state must still match this browser's transaction.
runtime::Task<void> repost(RequestContext& context, std::map<std::string, std::string> fields) {
  context.reason = "cross-site form";
  fields[kRepostedField] = "1";
  std::string page = identity::repost_page(own_target(context), fields);
  return answer_page(context, 200, std::move(page), {}, identity::repost_policy());
}

runtime::Task<void> publish(RequestContext& context, const identity::Publication& publication) {
  context.decision = "allow";
  http::ResponseHead head;
  head.headers.add("Cache-Control", "public, max-age=300");
  head.headers.add("X-Content-Type-Options", "nosniff");
  std::string body = publication.body;
  std::string type = publication.content_type;
  (void)co_await context.exchange.respond(std::move(head), std::move(body), std::move(type));
}

}  // namespace

runtime::Task<Result<identity::Callback>> read_callback(RequestContext& context, size_t max_bytes) {
  const http::RequestHead& request = context.request();
  std::string text = request.target.query;
  if (request.method == "POST") {
    KITH_CO_TRY(text, co_await http::read_form(context.exchange, max_bytes));
  } else if (request.method != "GET") {
    co_return Error(Code::invalid, "method not served here", Side::client);
  }
  KITH_CO_TRY(auto pairs, http::parse_form(text));
  identity::Callback callback{
      .method = request.method, .path = request.target.path, .params = {}, .client = context.client.address};
  for (auto& [name, value] : pairs) callback.params.emplace(std::move(name), std::move(value));
  if (request.method == "GET") callback.query = std::move(text);
  co_return callback;
}

runtime::Task<void> LoginFlow::callback(RequestContext& context, identity::Connector& connector) {
  for (const identity::Publication& publication : connector.publications())
    if (publication.path == context.request().target.path) co_return co_await publish(context, publication);
  if (factors_ != nullptr && context.request().target.query == kCeremonyField && !context.is_safe_method())
    co_return co_await factors_->serve(context);
  context.decision = "login";
  const identity::Connector::Place place = place_of(context, connector);
  auto callback = co_await read_callback(context, place.max_bytes);
  const auto respond = [&]() -> runtime::Task<void> {
    if (!callback) return fail(context, callback.error(), {});
    if (auto ticket =
            tickets_.open(parameter_of(*callback, std::string(kTicketParameter)), kTicketParameter)) {
      // A reload may have removed connectors since.
      std::erase_if(ticket->request.connectors,
                    [&](const std::string& name) { return !find_connector(name); });
      if (!ticket->request.connectors.empty()) return resume(context, *std::move(ticket));
    }
    const std::string state = parameter_of(*callback, place.state_parameter);
    const bool is_reposted = callback->params.erase(kRepostedField) > 0;
    auto transaction = transactions_.find(context.request().headers, name_in(state), context.now);
    if (transaction) {
      // Connectors may share a callback.
      identity::Connector* own = find_connector(transaction->connector);
      if (own == nullptr || place_of(context, *own).path.empty()) return recover(context, connector, "");
      return complete(context, *own, std::move(*callback), std::move(*transaction), state);
    }
    if (callback->method == "POST" && place.cross_site && !is_reposted &&
        (!state.empty() || place.reads_messages))
      return repost(context, std::move(callback->params));
    if (place.reads_messages) return accept_unsolicited(context, connector, std::move(*callback), state);
    return recover(context, connector, state);
  };
  runtime::Task<void> responding = respond();
  co_await std::move(responding);
}

// What the login of this state was for, with or without its transaction.
std::optional<Ticket> LoginFlow::recall(const RequestContext& context, const identity::Connector& connector,
                                        std::string_view state) const {
  const std::string_view name = name_in(state);
  if (name.size() < state.size()) return tickets_.open(state.substr(name.size() + 1), name);
  auto bookmark = bookmarks_.find(context.request().headers, name);
  if (!bookmark || bookmark->target.empty()) return std::nullopt;
  Ticket ticket;
  ticket.request.connectors = {connector.name()};
  ticket.request.return_url = std::move(bookmark->target);
  return ticket;
}

runtime::Task<void> LoginFlow::complete(RequestContext& context, identity::Connector& connector,
                                        identity::Callback callback, Transaction transaction,
                                        std::string state) {
  LoginRequest request;
  request.connectors = {connector.name()};
  request.return_url = safe_return_target(transaction.return_target);
  identity::Private remembered = transaction.remembered;
  remembered.erase(kReplacesIdentity);
  remembered.erase(kBeganWithoutCookies);
  if (const auto kept = remembered.extract(kKeptTicket)) {
    if (auto ticket = tickets_.open(kept.mapped(), transaction.state)) request = std::move(ticket->request);
  }
  // With a damaged ticket the connector finds that the state is not the one that it sent.
  if (auto ticket = state == transaction.state ? std::nullopt : recall(context, connector, state)) {
    request = std::move(ticket->request);
    for (auto& entry : remembered)
      if (entry.second == transaction.state) entry.second = state;
  }
  remembered[identity::kRememberedRequestId] = context.request_id;
  const bool remembers = asks_to_be_remembered(context, callback.params);
  const std::string typed_name = parameter_of(callback, "username");
  note_application(context, hand_over_, request);
  auto finishing = connector.finish_login(std::move(callback), std::move(remembered));
  auto result =
      co_await runtime::within(ports_.loop, scope_, context.endpoint_deadline, std::move(finishing));
  if (const auto* page = result ? std::get_if<identity::Page>(&*result) : nullptr;
      page && !page->failure.empty()) {
    note_typed_name(context, connector.name(), typed_name);
    note_refused_sign_in(context, page->failure);
    if (page->status < 500) refused_passwords_.add();  // a directory that is down refuses nothing
  }
  identity::Identity* proven = result ? std::get_if<identity::Identity>(&*result) : nullptr;
  if (proven != nullptr) {
    proven->connector = connector.name();
    proven->claims.erase(std::string(identity::kFactorClaim));
    proven->acr = std::string(context_class_of(context, *proven));
    if (remembers && is_password_login(*proven)) note_remembered(*proven);
  }
  SignalLedger::Login verdict = SignalLedger::Login::accept;
  if (proven != nullptr && ledger_ != nullptr)
    verdict = co_await ledger_->judge_login(*proven, request.options.prompt == identity::Prompt::login);
  const auto respond = [&]() -> runtime::Task<void> {
    // A provider may void this code when another tab logs in, which has then done the work.
    const bool is_done = context.claims().authenticated(connector.name()) &&
                         !request.options.forces_login() &&
                         !transaction.remembered.contains(kReplacesIdentity);
    if (!result && is_done && status_of(result.error()) == 400)
      return go_on(context, request.return_url, {transactions_.end(transaction)});
    if (!result) return fail(context, result.error(), request);
    if (proven == nullptr)
      return show_form(context, std::get<identity::Page>(*result), request, transaction.state, remembers);
    if (verdict == SignalLedger::Login::accept)
      return finish(context, transaction, std::move(*proven), request);
    return authenticate_again(context, transaction, request,
                              verdict == SignalLedger::Login::repeat_with_prompt);
  };
  runtime::Task<void> responding = respond();
  co_await std::move(responding);
}

runtime::Task<void> LoginFlow::show_form(RequestContext& context, const identity::Page& page,
                                         const LoginRequest& request, const std::string& state,
                                         bool remembers) {
  if (page.title.empty()) return answer_connector_page(context, page);
  Notice notice{.kind = PageKind::login, .status = page.status, .title = page.title, .form_html = page.html};
  if (is_at_login_host(context))
    identity::add_check_box(notice.form_html, kRememberField, "Remember this browser", remembers);
  if (factors_ != nullptr) factors_->add_passkey_login(context, request, state, notice);
  frame_password_form(context, hand_over_, request, notice.form_html);
  return answer_notice(context, std::move(notice));
}

runtime::Task<void> LoginFlow::authenticate_again(RequestContext& context, const Transaction& transaction,
                                                  LoginRequest request, bool may_prompt) {
  if (!may_prompt || request.options.prompt == identity::Prompt::none) {
    const Error stale(Code::denied, "a signal asked for a new authentication, and the provider made none",
                      Side::upstream);
    return fail(context, stale, request);
  }
  context.reason = "new authentication";
  request.options.prompt = identity::Prompt::login;
  request.options.max_age = 0s;  // for which the provider must tell auth_time
  return start(context, *find_connector(transaction.connector),
               {.request = std::move(request), .restarted = false});
}

// The result is the value of its Set-Cookie header.
runtime::Task<Result<std::string>> LoginFlow::create_session(RequestContext& context,
                                                             identity::Identity identity) {
  note_origin(context, identity);
  note_groups_of_login(context, identity);
  identity::LoginLog::Facts facts = login_facts(identity);
  const std::string provider(identity::provider_of(identity));
  auto creating = sessions_.create(context.session, std::move(identity), context.now, cookie_scope(context));
  auto created = co_await std::move(creating);
  if (!created) co_return std::move(created).error();
  log_.info("login completed", {{"request_id", context.request_id},
                                {"connector", facts.connector},
                                {"user_id", facts.subject},
                                {"client_ip", context.client.address.text()}});
  note_login(context, std::move(facts), provider);
  if (created->former && created->former->was_live)
    scope_.spawn(sessions_.follow(created->key, *created->former, scope_.stop_token()));
  if (created->former && participants_ != nullptr)
    co_await participants_->session_replaced(created->former->key, created->key, created->former->was_live);
  co_return std::move(created->cookie);
}

runtime::Task<void> LoginFlow::accept_unsolicited(RequestContext& context, identity::Connector& connector,
                                                  identity::Callback callback, std::string state) {
  auto accepting = connector.accept_unsolicited(std::move(callback));
  auto login = co_await runtime::within(ports_.loop, scope_, context.endpoint_deadline, std::move(accepting));
  if (!login && login.error().code() == Code::not_found) {
    auto recovering = recover(context, connector, state);
    co_return co_await std::move(recovering);
  }
  if (login) {
    login->identity.connector = connector.name();
    SignalLedger::Login verdict = SignalLedger::Login::accept;
    if (ledger_ != nullptr) verdict = co_await ledger_->judge_login(login->identity, false);
    if (verdict != SignalLedger::Login::accept)
      login = Error(Code::denied, "a signal asked for a new authentication", Side::upstream);
  }
  const auto respond = [&]() -> runtime::Task<void> {
    if (!login) return fail(context, login.error(), {});
    return sign_in(context, std::move(login->identity), std::move(login->target), false);
  };
  runtime::Task<void> responding = respond();
  co_await std::move(responding);
}

runtime::Task<bool> LoginFlow::confirm_factor(RequestContext& context, identity::Identity user) {
  if (factors_ == nullptr) co_return true;
  auto confirming = factors_->confirm(context, std::move(user));
  co_return co_await std::move(confirming);
}

runtime::Task<void> LoginFlow::sign_in(RequestContext& context, identity::Identity user,
                                       std::string return_url, bool wants_passkey) {
  LoginRequest request;
  request.connectors.push_back(user.connector);
  request.return_url = allowed_return_url(context, return_url).value_or(home_url(context));
  note_application(context, hand_over_, request);
  user.claims.erase(std::string(identity::kFactorClaim));
  if (factors_ != nullptr &&
      (wants_passkey || (factors_->is_due(user, request) && !factors_->take_confirmation(context, user)))) {
    const auto purpose = wants_passkey ? Ceremony::Purpose::invitation : Ceremony::Purpose::login;
    auto asking = factors_->begin(context, purpose, std::move(user), std::move(request), "");
    co_return co_await std::move(asking);
  }
  auto creating = create_session(context, std::move(user));
  Result<std::string> cookie = co_await std::move(creating);
  context.reason = "logged in";
  auto responding =
      cookie ? go_on(context, request.return_url, Cookies(1, *cookie)) : fail(context, cookie.error(), {});
  co_await std::move(responding);
}

runtime::Task<void> LoginFlow::finish(RequestContext& context, const Transaction& transaction,
                                      identity::Identity identity, LoginRequest request, Cookies cookies) {
  note_application(context, hand_over_, request);
  const http::Headers& headers = context.request().headers;
  // Another tab has logged the same user in since this login began. A new session would end that tab's.
  const identity::Identity* present = context.claims().find_identity(identity.connector);
  const bool is_done = present != nullptr && present->subject == identity.subject &&
                       present->issuer == identity.issuer &&
                       !transaction.remembered.contains(kReplacesIdentity) && !request.options.forces_login();
  // Tabs that open together also begin without cookies, but before there is a session.
  if (is_done && transaction.remembered.contains(kBeganWithoutCookies) &&
      context.session.created < transaction.created &&
      bookmarks_.finished_since(headers, context.now - kLoopWindow) >= kLoopLogins) {
    const std::string cause = kProxyWithholdsCookies;
    auto reporting = report_loop(context, cause, link_to_retry(context, request));
    co_return co_await std::move(reporting);
  }
  const bool has_factor = factor_time(identity).has_value();
  if (!has_factor && !(is_done && factor_time(*present)) && factors_ != nullptr &&
      factors_->is_due(identity, request)) {
    auto asking = factors_->begin(context, Ceremony::Purpose::login, std::move(identity), std::move(request),
                                  transaction.state);
    co_return co_await std::move(asking);
  }
  if (!is_done || has_factor) {
    auto creating = create_session(context, std::move(identity));
    Result<std::string> created = co_await std::move(creating);
    if (!created) {
      auto failing = fail(context, created.error(), request);
      co_await std::move(failing);
      co_return;
    }
    cookies.push_back(std::move(*created));
  }
  context.reason = "logged in";
  cookies.push_back(transactions_.end(transaction));
  for (std::string& ended : bookmarks_.trim_finished(headers, Bookmarks::kMaxFinished - 1))
    cookies.push_back(std::move(ended));
  Bookmark bookmark = bookmarks_.find(headers, transaction.state).value_or(Bookmark());
  bookmark.finished = context.now;
  cookies.push_back(bookmarks_.set(transaction.state, bookmark, routes_.config.session.login_timeout));
  // A logout that was under way was of another session.
  const std::string logout = routes_.cookies.logout_name();
  const http::CookieLookup left = http::find_cookie(headers, logout);
  if (left.value || left.duplicate) cookies.push_back(routes_.cookies.expire_short(logout));
  auto leaving = go_on(context, std::move(request.return_url), std::move(cookies));
  co_await std::move(leaving);
}

// A redirect would still count as coming from the provider's site, and a SameSite=Strict cookie would not be
// sent with it.
runtime::Task<void> LoginFlow::go_on(RequestContext& context, std::string return_url, Cookies cookies) {
  if (routes_.config.session.cookie.same_site == CookieConfig::SameSite::strict)
    return answer_page(context, 200, identity::onward_page(return_url), std::move(cookies));
  return answer_onward(context, 303, std::move(return_url), std::move(cookies), 200);
}

runtime::Task<void> LoginFlow::recover(RequestContext& context, identity::Connector& connector,
                                       std::string_view state) {
  std::optional<Ticket> ticket = recall(context, connector, state);
  identity::Connector* own = &connector;
  if (ticket) own = find_connector(ticket->request.connectors.front());
  if (own == nullptr) ticket.reset();
  const bool has_options = ticket && ticket->request.options.forces_login();
  if (own != nullptr && context.claims().authenticated(own->name()) && !has_options) {
    context.reason = "already logged in";
    return go_on(context, ticket ? ticket->request.return_url : home_url(context), {});
  }
  // Without a sign that this browser keeps our cookies, a new login would end here again.
  const std::string prefix = routes_.cookies.transaction_prefix();
  const bool keeps_cookies = context.session.known ||
                             std::ranges::any_of(cookie_names(context.request().headers),
                                                 [&](const auto& name) { return name.starts_with(prefix); });
  if (ticket && !ticket->restarted && keeps_cookies) {
    context.reason = "login restarted";
    ticket->restarted = true;
    return start(context, *own, *std::move(ticket));
  }
  // Many tabs are logging in at once, and one of them is about to bring the session. This is no loop: in each
  // round the login that holds the slot gets through.
  if (ticket && transactions_.was_pushed_out(context.request().headers, name_in(state), context.now)) {
    context.reason = "another tab is logging in";
    return answer_page(context, 200, identity::onward_page(ticket->request.return_url));
  }
  counters_.logins_failed.add();
  context.reason = "no such login";
  if (ticket && ticket->request.options.prompt == identity::Prompt::none &&
      !ticket->request.failure_url.empty())
    return go_on(context, ticket->request.failure_url, {});
  Notice notice{.status = 400,
                .title = "This sign-in has expired",
                .message = "This login has expired, or was begun in another browser.",
                .links = {{.text = "Sign in again",
                           .url = ticket ? link_to_retry(context, ticket->request) : home_url(context)}}};
  const std::string cause = keeps_cookies ? "" : diagnose_missing_login_cookie(context);
  note_failed_login(context,
                    cause.empty() ? "the login has expired, or was begun in another browser" : cause);
  if (!cause.empty()) {
    log_.warn(
        "login failed",
        {{"request_id", context.request_id}, {"client_ip", context.client.address.text()}, {"error", cause}});
    notice.title = "Signing in needs cookies";
    notice.message = "Your browser did not send the cookie of this login. For the administrator: " + cause;
  } else if (!keeps_cookies) {
    notice.message += " Signing in needs cookies: check that your browser allows them for this site.";
  }
  return answer_notice(context, std::move(notice));
}

runtime::Task<void> LoginFlow::fail(RequestContext& context, const Error& error,
                                    const LoginRequest& request) {
  const int status = status_of(error);
  const bool is_silent = request.options.prompt == identity::Prompt::none;
  const std::string message = identity::without_user(error.message());
  // That a silent login finds nobody signed in is its ordinary result.
  if (!is_silent || status != 403) {
    counters_.logins_failed.add();
    note_person(context, error);
    note_failed_login(context, message);
    if (status >= 500) note_login_outage(context, error);
    log_.warn("login failed", {{"request_id", context.request_id},
                               {"client_ip", context.client.address.text()},
                               {"error_code", to_string(error.code())},
                               {"error", message}});
  }
  context.reason = "login failed";
  if (!request.failure_url.empty() && (is_silent || status == 403))
    return answer_onward(context, 303, request.failure_url, {}, 401);
  Notice notice{.status = status, .title = "Signing in failed"};
  if (status == 503) notice.headers.add("Retry-After", "5");
  notice.message =
      status == 403
          ? "The identity provider did not confirm who you are, or your account is not admitted here."
      : status < 500 ? "The identity provider's response could not be read."
                     : "Signing in does not work right now. Try again in a moment.";
  if (identity::is_disabled_user(error)) notice.message = "Your account is disabled.";
  notice.return_url = request.return_url.empty() ? home_url(context) : request.return_url;
  notice.links = {{.text = "Try again", .url = link_to_retry(context, request)}};
  return answer_notice(context, std::move(notice));
}

}  // namespace kith::gateway
