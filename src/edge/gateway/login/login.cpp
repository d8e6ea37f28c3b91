#include "gateway/login/login.h"

#include <algorithm>

#include "base/text.h"
#include "gateway/config.h"
#include "gateway/factors/factor_flow.h"
#include "gateway/login/diagnosis.h"
#include "gateway/login/return_target.h"
#include "gateway/login_notes.h"
#include "gateway/session/affinity.h"
#include "gateway/session/logout_note.h"
#include "http/read_body.h"
#include "runtime/within.h"

namespace kith::gateway {

namespace {

// For whom a tab stays at the provider beyond the login's timeout, the link is still known.
constexpr Duration kBookmarkGrace = 2h;
// What fits into a transaction's cookie. A longer ticket travels in the state, for providers that take it.
constexpr size_t kMaxKeptTicket = 2400;

// Such a login is written as 0.1.0 writes all, so that a node of that release can finish it.
bool needs_no_ticket(const Ticket& ticket) {
  const LoginRequest& request = ticket.request;
  return !ticket.restarted && request.failure_url.empty() && request.options == identity::LoginOptions() &&
         request.return_url.size() <= Bookmarks::kMaxTarget &&
         safe_return_target(request.return_url) == request.return_url;
}

// The provider has been told these by then, and without them a node of release 0.2.0 can finish the login.
Ticket for_the_way_back(Ticket ticket) {
  ticket.request.options.acr_comparison.clear();
  ticket.request.options.subject.clear();
  return ticket;
}

bool drop_query(std::string& url) {
  const size_t query = url.find_first_of("?#");
  if (query != std::string::npos) url.erase(query);
  return query != std::string::npos;
}

runtime::Task<void> send_to_login(RequestContext& context, const identity::LoginStart& start,
                                  Cookies cookies) {
  if (start.form.empty()) return answer_onward(context, 302, start.redirect, std::move(cookies), 401);
  // A forward auth proxy would take 2xx for permission, and a browser runs the page at either status.
  const bool is_relayed = context.app == nullptr || context.app->config.mode->relays();
  return answer_page(context, is_relayed ? 200 : 401,
                     identity::repost_page(start.redirect, {start.form.begin(), start.form.end()}),
                     std::move(cookies), identity::repost_policy());
}

}  // namespace

runtime::Task<void> answer_navigation(RequestContext& context, const identity::Navigation& to,
                                      Cookies cookies) {
  if (to.form.empty()) return answer_onward(context, 303, to.url, std::move(cookies), 200);
  return answer_page(context, 200, identity::repost_page(to.url, {to.form.begin(), to.form.end()}),
                     std::move(cookies), identity::repost_policy());
}

ChosenCallback choose_callback(const RequestContext& context,
                               const std::vector<identity::Connector::Place>& places) {
  using Host = ChosenCallback::Host;
  const std::string& here = context.client.authority;
  for (const auto& place : places)
    if (place.host.empty() || place.host == here) return {place, Host::same};
  // A load balancer may have changed the port.
  for (const auto& place : places)
    if (host_name(place.host) == host_name(here)) return {place, Host::same};
  const CookieConfig& cookie = context.routes.config.session.cookie;
  for (const auto& place : places) {
    if (cookie_domain_covers(cookie, here) && cookie_domain_covers(cookie, place.host))
      return {place, Host::shares_cookie};
  }
  return places.empty() ? ChosenCallback() : ChosenCallback{places.front(), Host::unrelated};
}

LoginFlow::LoginFlow(const Routes& routes, runtime::Ports& ports, runtime::Scope& scope,
                     SessionManager& sessions,
                     const std::vector<std::unique_ptr<identity::Connector>>& connectors,
                     std::shared_ptr<const state::CookieKeys> cookie_keys, Counters& counters,
                     metrics::Cells& metrics, Log log)
    : routes_(routes),
      ports_(ports),
      scope_(scope),
      sessions_(sessions),
      connectors_(connectors),
      transactions_(routes.cookies, cookie_keys, ports.entropy, routes.config.session.login_timeout),
      hand_over_(*this, cookie_keys, ports.entropy),
      tickets_(std::move(cookie_keys), ports.entropy),
      bookmarks_(routes.cookies),
      counters_(counters),
      refused_passwords_(refusal_counter(metrics, LoginStep::password)),
      log_(std::move(log)) {
  refusal_counter(metrics, LoginStep::second_factor);  // a rate needs the series before its first refusal
}

identity::Connector* LoginFlow::find_connector(std::string_view name) const {
  for (const auto& connector : connectors_)
    if (connector->name() == name) return connector.get();
  return nullptr;
}

Ticket LoginFlow::checked(const RequestContext& context, LoginRequest request) const {
  const auto allowed = [&](const std::string& url) {
    auto result = allowed_return_url(context, url);
    if (result) return *std::move(result);
    log_.warn("the URL to return to after the login is not one of our apps'",
              {{"request_id", context.request_id}, {"url", printable(url.substr(0, url.find('?')))}});
    return home_url(context);
  };
  request.return_url = request.return_url.empty() ? own_target(context) : allowed(request.return_url);
  if (!request.failure_url.empty()) request.failure_url = allowed(request.failure_url);
  std::erase_if(request.connectors, [this](const std::string& name) {
    const identity::Connector* connector = find_connector(name);
    return connector == nullptr || !connector->has_logins();
  });
  if (request.options.prompt == identity::Prompt::none && !request.connectors.empty())
    request.connectors.resize(1);
  if (factors_ != nullptr) factors_->narrow(context, request);
  return {.request = std::move(request), .restarted = false};
}

// What does not fit is given up piece by piece: a login that ends near its link is better than none.
std::string LoginFlow::seal(const RequestContext& context, Ticket ticket, std::string_view bound,
                            size_t max_text) {
  if (auto text = tickets_.seal(ticket, bound); text && text->size() <= max_text) return *std::move(text);
  LoginRequest& request = ticket.request;
  log_.warn("the link is too long to survive the login, which will end at its path or at the home page",
            {{"request_id", context.request_id}, {"link_bytes", std::to_string(request.return_url.size())}});
  if (drop_query(request.return_url)) {
    if (auto text = tickets_.seal(ticket, bound); text && text->size() <= max_text) return *std::move(text);
  }
  request.return_url = home_url(context);
  request.failure_url.clear();
  request.options.login_hint.clear();
  return tickets_.seal(ticket, bound).value_or("");
}

std::string LoginFlow::link(const RequestContext& context, LoginRequest request) {
  Ticket ticket = checked(context, std::move(request));
  if (hand_over_.applies(context, ticket.request)) return hand_over_.link(context, std::move(ticket));
  return link_to(context, std::move(ticket));
}

// A mode that has named a failure_url takes a browser that comes back without a login for a refusal.
std::string LoginFlow::link_to_retry(const RequestContext& context, const LoginRequest& request) {
  std::string url = request.failure_url.empty() ? "" : link(context, request);
  if (url.empty()) url = request.return_url;
  return url.empty() ? home_url(context) : url;
}

std::string LoginFlow::link_to(const RequestContext& context, Ticket ticket) {
  using Host = ChosenCallback::Host;
  std::vector<identity::Connector::Place> places;
  for (const std::string& name : ticket.request.connectors) {
    const auto own = find_connector(name)->active().login_callbacks();
    places.insert(places.end(), own.begin(), own.end());
  }
  if (places.empty()) return {};
  const ChosenCallback chosen = choose_callback(context, places);
  const identity::Connector::Place& place = chosen.place;
  // Behind a TLS terminator that is not a trusted proxy, only the callback's URL tells the scheme.
  const std::string& scheme = place.scheme == "https" ? place.scheme : context.client.scheme;
  if (chosen.host == Host::shares_cookie) {
    for (std::string* url : {&ticket.request.return_url, &ticket.request.failure_url})
      if (url->starts_with('/')) url->insert(0, scheme + "://" + context.client.authority);
  }
  const bool is_local = place.host.empty() || place.host == context.client.authority;
  const std::string origin = (place.scheme.empty() ? scheme : place.scheme) + "://" + place.host;
  return (is_local ? "" : origin) + place.path + "?" + std::string(kTicketParameter) + "=" +
         seal(context, std::move(ticket), kTicketParameter);
}

runtime::Task<void> LoginFlow::begin(RequestContext& context, identity::Connector& connector) {
  LoginRequest request;
  request.connectors = {connector.name()};
  return begin(context, std::move(request));
}

runtime::Task<void> LoginFlow::begin(RequestContext& context, LoginRequest request) {
  context.decision = "login";
  if (!request.interactive && !is_navigation(context.request()))
    return refuse_without_login(context, request);
  Ticket ticket = checked(context, std::move(request));
  const std::vector<std::string>& names = ticket.request.connectors;
  if (names.empty()) {
    context.decision = "deny";
    context.reason = "no such connector";
    return answer_error(context, 403, "There is no way to sign in to this page.");
  }
  if (const std::string cause = diagnose_stray_callback(context, ticket.request); !cause.empty())
    return report_dead_end(context, cause, "");
  if (hand_over_.applies(context, ticket.request)) return hand_over_.begin(context, std::move(ticket));
  identity::Connector& first = *find_connector(names.front());
  const ChosenCallback::Host host = choose_callback(context, first.active().login_callbacks()).host;
  if (names.size() > 1 || host == ChosenCallback::Host::shares_cookie)
    return answer_onward(context, 302, link_to(context, std::move(ticket)), {}, 401);
  return start(context, first, std::move(ticket));
}

// The form is not stored, but the browser still has it: after a login in another tab, a reload sends it
// again.
runtime::Task<void> LoginFlow::refuse_without_login(RequestContext& context, const LoginRequest& request) {
  Notice notice{.status = 401, .title = "Sign in first", .message = "Log in first."};
  notice.headers.add("WWW-Authenticate", "Cookie realm=\"kith\"");
  if (!wants_html(context.request())) return answer_notice(context, std::move(notice));
  LoginRequest again = request;
  const bool is_form = !context.is_safe_method();
  if (is_form) again.return_url = referring_url(context).value_or(again.return_url);
  notice.message = is_form ? "You are not signed in, so your form was not sent. Sign in in a new tab, then "
                             "come back and reload this page to send it again."
                           : "You need to sign in to see this page.";
  notice.links = {{.text = "Sign in", .url = link(context, std::move(again)), .new_tab = is_form}};
  return answer_notice(context, std::move(notice));
}

// At a callback, with the ticket of link_to().
runtime::Task<void> LoginFlow::resume(RequestContext& context, Ticket ticket) {
  const std::vector<std::string> names = ticket.request.connectors;
  if (names.size() == 1) return start(context, *find_connector(names.front()), std::move(ticket));
  context.reason = "choice of provider";
  Notice notice{
      .kind = PageKind::choose, .status = 200, .title = "Sign in", .message = "Choose how to sign in."};
  for (const std::string& name : names) {
    ticket.request.connectors = {name};
    const auto shown = routes_.config.pages.connector_names.find(name);
    const bool is_named = shown != routes_.config.pages.connector_names.end();
    notice.links.push_back({.text = is_named ? shown->second : name, .url = link_to(context, ticket)});
  }
  return answer_notice(context, std::move(notice));
}

// The cookie of a logout's round is deleted when the browser is back from the last provider.
bool LoginFlow::is_after_logout(const RequestContext& context) const {
  const bool is_in_logout = !context.session.live &&
                            http::find_cookie(context.request().headers, routes_.cookies.logout_name()).value;
  return is_in_logout || has_logout_note(context);
}

runtime::Task<void> LoginFlow::start(RequestContext& context, identity::Connector& connector, Ticket ticket) {
  const http::Headers& headers = context.request().headers;
  const LoginRequest& request = ticket.request;
  context.connector = &connector;  // for its errorPage
  if (context.is_withdrawn) co_return co_await answer_withdrawn(context);
  if (is_after_logout(context)) {
    if (request.options.prompt == identity::Prompt::none) {
      const Error logged_out(Code::denied, "the user has logged out", Side::client);
      auto failing = fail(context, logged_out, request);
      co_await std::move(failing);
      co_return;
    }
    ticket.request.options.follows_logout =
        routes_.config.single_logout.demands_fresh_login && !request.options.forces_login();
    ticket.request.options.prompt = identity::Prompt::login;
  }
  const std::string cause = diagnose_loop(context, request);
  if (!cause.empty()) {
    std::string return_url = link_to_retry(context, request);
    co_await report_loop(context, cause, std::move(return_url));
    co_return;
  }
  if (factors_ != nullptr) {
    const bool has_responded = co_await factors_->intercept(context, connector, ticket);
    if (has_responded) co_return;
  }
  const ChosenCallback chosen = choose_callback(context, connector.active().login_callbacks());
  if (chosen.host == ChosenCallback::Host::unrelated && !routes_.login_host.empty()) {
    const std::string reason = diagnose_unrelated_host(context, chosen.place);
    auto reporting = report_dead_end(context, reason, "");
    co_return co_await std::move(reporting);
  }
  if (chosen.host == ChosenCallback::Host::unrelated) {
    log_.warn("this login cannot finish: add a redirect URL on this host, or set session.cookie.domain",
              {{"request_id", context.request_id},
               {"connector", connector.name()},
               {"host", context.client.authority},
               {"expected_host", chosen.place.host},
               {"hint",
                "a proxy in front has to pass the header Host; the key url needs no further redirect URL"}});
  }
  const bool is_bookmarked = needs_no_ticket(ticket) && bookmarks_.has_room(headers);
  Transaction transaction{.connector = connector.name(),
                          .state = transactions_.new_state(headers, context.now, ticket.restarted),
                          .return_target = is_bookmarked ? request.return_url : "/",
                          .remembered = {},
                          .created = context.now};
  const std::string sealed = is_bookmarked ? "" : seal(context, for_the_way_back(ticket), transaction.state);
  const bool keeps_ticket = !is_bookmarked && chosen.place.short_state && sealed.size() <= kMaxKeptTicket;
  const std::string state =
      is_bookmarked || keeps_ticket ? transaction.state : transaction.state + "." + sealed;
  identity::LoginOptions options =
      factors_ != nullptr ? factors_->for_provider(connector, request.options) : request.options;
  auto starting = connector.start_login(state, context.client.origin(), std::move(options));
  auto started =
      co_await runtime::within(ports_.loop, scope_, context.endpoint_deadline, std::move(starting));
  Result<Cookies> cookies = Cookies();
  if (started) {
    transaction.remembered = std::move(started->remember);
    // The ticket stays out of the cookie; complete() puts it back.
    for (auto& entry : transaction.remembered)
      if (entry.second == state) entry.second = transaction.state;
    if (keeps_ticket) transaction.remembered[kKeptTicket] = sealed;
    if (context.claims().authenticated(connector.name())) transaction.remembered[kReplacesIdentity] = "";
    if (context.app != nullptr && !context.app->config.mode->relays() && !headers.find("Cookie"))
      transaction.remembered[kBeganWithoutCookies] = "";
    cookies = transactions_.begin(headers, transaction);
  }
  if (!started || !cookies) {
    auto failing = fail(context, started ? cookies.error() : started.error(), request);
    co_await std::move(failing);
    co_return;
  }
  if (is_bookmarked) {
    cookies->push_back(bookmarks_.set(transaction.state, {.target = request.return_url, .finished = {}},
                                      routes_.config.session.login_timeout + kBookmarkGrace));
  }
  if (!context.session.live && expects_affinity(routes_.config)) cookies->push_back(affinity_cookie(context));
  counters_.logins_started.add();
  auto leaving = send_to_login(context, *started, std::move(*cookies));
  co_await std::move(leaving);
}

std::string LoginFlow::diagnose_loop(const RequestContext& context, const LoginRequest& request) const {
  if (bookmarks_.finished_since(context.request().headers, context.now - kLoopWindow) < kLoopLogins)
    return {};
  if (!context.session.live) return diagnose_missing_session_cookie(context);
  const size_t scheme_end = request.return_url.find("://");
  if (request.return_url.starts_with('/') || request.options != identity::LoginOptions()) return {};
  const std::string_view rest = std::string_view(request.return_url).substr(scheme_end + 3);
  const std::string_view host = host_name(rest.substr(0, rest.find('/')));
  if (host == host_name(context.client.authority) || (context.has_login_host && routes_.names_host(host)) ||
      cookie_domain_covers(routes_.config.session.cookie, host))
    return {};
  return "The session cookie does not reach " + std::string(host) +
         ". Set session.cookie.domain to a domain that includes both hosts.";
}

// A provider's response that misses its callback looks like a new visit, which would begin the next login.
std::string LoginFlow::diagnose_stray_callback(const RequestContext& context,
                                               const LoginRequest& request) const {
  const http::RequestHead& head = context.request();
  if (head.target.query.empty() || context.own_place != OwnPlace::none) return {};
  for (const std::string& name : request.connectors) {
    const ChosenCallback chosen = choose_callback(context, find_connector(name)->active().login_callbacks());
    const identity::Connector::Place& place = chosen.place;
    const std::string state = http::form_value(head.target.query, place.state_parameter);
    const bool is_elsewhere = chosen.host == ChosenCallback::Host::unrelated;
    if (state.empty() || (!is_elsewhere && place.path == head.target.path)) continue;
    const auto transaction =
        transactions_.find(head.headers, std::string_view(state).substr(0, state.find('.')), context.now);
    // An application at a host that gets a hand-over may have a callback of its own at this path.
    const bool is_at_path = place.path == head.target.path && !hand_over_.applies(context, request);
    if (is_at_path || (transaction && transaction->connector == name))
      return diagnose_wrong_address(context, "The identity provider's response",
                                    url_of_place(context, place));
  }
  return {};
}

// The login host usually has no app, so there a step that misses its address begins no login.
std::optional<runtime::Task<void>> LoginFlow::report_stray_step(RequestContext& context) {
  if (routes_.login_host.empty() || context.request().target.query.empty()) return std::nullopt;
  if (hand_over_.has_request(context)) return hand_over_.report_wrong_address(context);
  LoginRequest any;
  for (const auto& connector : connectors_)
    if (connector->has_logins()) any.connectors.push_back(connector->name());
  const std::string cause = diagnose_stray_callback(context, any);
  if (cause.empty()) return std::nullopt;
  context.decision = "login";
  return report_dead_end(context, cause, "");
}

runtime::Task<void> LoginFlow::report_dead_end(RequestContext& context, const std::string& cause,
                                               std::string retry_url) {
  counters_.logins_failed.add();
  context.reason = "login cannot finish";
  log_.error("login cannot finish", {{"request_id", context.request_id}, {"error", cause}});
  note_failed_login(context, cause);
  Notice notice{
      .status = 500, .title = "Signing in cannot finish", .message = "For the administrator: " + cause};
  if (!retry_url.empty()) notice.links = {{.text = "Try again", .url = std::move(retry_url)}};
  return answer_notice(context, std::move(notice));
}

runtime::Task<void> LoginFlow::report_loop(RequestContext& context, const std::string& cause,
                                           std::string return_url) {
  counters_.logins_failed.add();
  context.reason = "login loop";
  log_.error("login loop", {{"request_id", context.request_id}, {"error", cause}});
  Notice notice{
      .status = 500,
      .title = "Signing in does not last",
      .message = "You signed in several times, but the session did not stay. For the administrator: " + cause,
      .links = {{.text = "Try again", .url = std::move(return_url)}},
      .cookies = bookmarks_.trim_finished(context.request().headers, 0)};
  return answer_notice(context, std::move(notice));
}

}  // namespace kith::gateway
