#include "gateway/logout/logout.h"

#include <algorithm>

#include "base/codec.h"
#include "base/html.h"
#include "base/text.h"
#include "gateway/config.h"
#include "gateway/hooks/runner.h"
#include "gateway/login/hand_over.h"
#include "gateway/login/login.h"
#include "gateway/login/participants.h"
#include "gateway/login/return_target.h"
#include "gateway/session/cookie_scope.h"
#include "gateway/session/logout_note.h"
#include "identity/authentication.h"
#include "identity/connectors/oidc/config.h"
#include "runtime/within.h"

namespace kith::gateway {

namespace {

constexpr size_t kStateBytes = 24;
constexpr size_t kMaxVisited = 16;
constexpr size_t kMaxName = 256;
// Among the visited connectors, none of which has such a name: a provider may have missed this logout.
constexpr const char* kUntold = "?";
// Likewise: a provider has a session of its own, and no logout to which the browser could be sent.
constexpr const char* kSkipped = "!";

bool is_untold(const std::vector<std::string>& visited) { return std::ranges::count(visited, kUntold) > 0; }

void mark(std::vector<std::string>& visited, const char* marker) {
  if (std::ranges::count(visited, marker) == 0) visited.emplace_back(marker);
}

// A guessed identity has only its connector's name.
bool is_of_provider(const RequestContext& context, const identity::Identity& identity) {
  if (context.session.holds) return !identity::is_password_login(identity);
  const auto* settings = identity::find_settings(context.routes.config.connectors, identity.connector);
  return settings != nullptr && !settings->has_directory();
}

// Whether a logout that misses this user's provider has to be followed by a fresh login.
bool demands_fresh_login(const GatewayConfig& config, const identity::Identity& user) {
  const auto* oidc = identity::find_settings<identity::OidcConnectorConfig>(config.connectors, user.connector);
  return config.single_logout.demands_fresh_login && (oidc == nullptr || !oidc->disable_provider_logout);
}

// Whether the request's app, or else the one at the root of its host, keeps a session of its own.
bool has_own_logout(const RequestContext& context) {
  if (!involves_application(context)) return false;
  if (context.app != nullptr && !context.app->config.logout_path.empty()) return true;
  const auto at_root = context.routes.router.find(context.request().host, "/");
  return at_root && !context.routes.apps[*at_root].config.logout_path.empty();
}

// None on a host that has no page of its own, as that of a provider.
std::vector<identity::Link> home_links(const RequestContext& context, std::string text) {
  std::string url = home_url(context);
  if (url == "/" && !context.routes.router.find(context.request().host, url)) return {};
  return {{.text = std::move(text), .url = std::move(url)}};
}

// Holds what it passes by reference for as long as it runs, which may be longer than the request.
runtime::Task<Result<std::optional<identity::Navigation>>> ask_provider(identity::Connector& connector,
                                                                        identity::Identity identity,
                                                                        std::string state,
                                                                        std::string origin) {
  auto asking = connector.start_logout(identity, std::move(state), std::move(origin));
  co_return co_await std::move(asking);
}

Notice logged_out_notice(const RequestContext& context, std::string message, Cookies cookies) {
  return {.kind = PageKind::logged_out,
          .title = "Logged out",
          .message = std::move(message),
          .links = home_links(context, "Sign in again"),
          .cookies = std::move(cookies)};
}

}  // namespace

bool is_from_here(const http::RequestHead& request, const ClientFacts& client) {
  std::string_view site = request.headers.get("Sec-Fetch-Site");
  if (!site.empty()) return site == "same-origin" || site == "none";
  // An older browser, or none: a form of another site always carries an Origin (Fetch section 3.2).
  std::string_view origin = request.headers.get("Origin");
  return request.method == "POST" && (origin.empty() || origin == client.origin());
}

runtime::Task<void> answer_logout_step(RequestContext& context, const identity::Navigation& to, Cookies cookies) {
  // The page posts a form by itself, and has nothing that a user could be tricked into clicking.
  if (!to.form.empty()) {
    context.exchange.adapt_response([](http::ResponseHead& head) {
      constexpr std::string_view kNoFrames = "; frame-ancestors 'none'";
      std::string policy(head.headers.get("Content-Security-Policy"));
      if (const size_t at = policy.find(kNoFrames); at != std::string::npos) policy.erase(at, kNoFrames.size());
      head.headers.set("Content-Security-Policy", std::move(policy));
      head.headers.remove("X-Frame-Options");
    });
  }
  return answer_navigation(context, to, std::move(cookies));
}

runtime::Task<void> answer_logged_out(RequestContext& context, std::string message, Cookies cookies) {
  return answer_notice(context, logged_out_notice(context, std::move(message), std::move(cookies)));
}

LogoutFlow::LogoutFlow(const Routes& routes, runtime::Ports& ports, runtime::Scope& scope,
                       SessionManager& sessions,
                       const std::vector<std::unique_ptr<identity::Connector>>& connectors,
                       std::shared_ptr<const state::CookieKeys> cookie_keys, state::Cache& cache, Log log)
    : routes_(routes),
      ports_(ports),
      scope_(scope),
      sessions_(sessions),
      connectors_(connectors),
      sealer_(std::move(cookie_keys), "kith logout cookie 2", ports.entropy),
      cache_(cache),
      log_(std::move(log)) {}

runtime::Task<void> LogoutFlow::begin(RequestContext& context) {
  // Another host has sent the browser here, at the end of advance().
  const std::string state = http::form_value(context.request().target.query, "state");
  if (is_at_login_host(context) && open_progress(state, context.now)) {
    context.decision = "logout";
    return resume(context, state, true);
  }
  return begin(context, {});
}

runtime::Task<void> LogoutFlow::begin(RequestContext& context, LogoutRequest request) {
  context.decision = "logout";
  const std::string& method = context.request().method;
  if (method != "GET" && method != "HEAD" && method != "POST")
    return answer_wrong_method(context, "GET, HEAD, POST", "Log out with GET or POST.");
  // This host may lack the browser's present session, which the next visit would then bring back.
  const bool is_for_login_host = needs_hand_over(context) && !context.session.live && !request.confirmed &&
                                 wants_html(context.request()) && !is_from_script(context.request()) &&
                                 !find_deferred(context).known;
  if (context.session.known && !request.confirmed && !is_for_login_host &&
      !is_from_here(context.request(), context.client)) {
    context.reason = "confirmation";
    // Without an action the form posts to the page's own address.
    const std::string action =
        request.confirm_url.empty() ? "" : " action=\"" + escape_html(request.confirm_url) + "\"";
    return answer_notice(context, {.kind = PageKind::logout,
                                   .title = "Sign out?",
                                   .links = home_links(context, "Stay signed in"),
                                   .form_html = "<form method=\"post\"" + action +
                                                "><button type=\"submit\">Sign out</button></form>\n"});
  }
  const auto known = context.session.known ? context.session.known : find_deferred(context).known;
  // Also after the application has had the request: whatever it has answered, it may not have logged out.
  if (has_own_logout(context) &&
      ((known && !is_for_login_host) || is_from_here(context.request(), context.client))) {
    context.exchange.adapt_response(
        [&context](http::ResponseHead& head) { end_application_cookies(context, head); });
  }
  if (is_for_login_host)
    return answer_redirect(context, 303, routes_.config.url + std::string(kLogoutPath),
                           ended_cookies(context, false));
  // The logout may end at a callback of the login host.
  if (needs_hand_over(context) && request.return_url.starts_with('/'))
    request.return_url.insert(0, receiving_origin(context));
  if (known && !request.confirmed && involves_application(context) && is_from_script(context.request()))
    return answer_script(context);
  if (request.return_url.size() > kMaxReturnUrl) {
    log_.warn("the URL to return to after the logout is too long", {{"request_id", context.request_id}});
    request.return_url.clear();
  }
  std::array<uint8_t, kStateBytes> random;
  ports_.entropy.fill(random);
  std::string likely = known || request.had_login ? likely_connector(context, request) : std::string();
  return advance(context,
                 {.state = base64url(random),
                  .session = known ? known->key().hex() : std::string(),
                  .created = context.now,
                  .visited = {},
                  .return_url = std::move(request.return_url),
                  .likely = std::move(likely)});
}

// With a choice none is visited: the user may never have been at the others.
std::string LogoutFlow::likely_connector(const RequestContext& context, const LogoutRequest& request) const {
  std::vector<std::string> names = request.connectors;
  if (names.empty() && context.app != nullptr) {
    for (const PolicyConfig& policy : context.app->config.policies)
      names.insert(names.end(), policy.idps.begin(), policy.idps.end());
  }
  if (names.empty()) return connectors_.size() == 1 ? connectors_.front()->name() : std::string();
  const bool is_one = std::ranges::count(names, names.front()) == std::ssize(names);
  return is_one ? names.front() : std::string();
}

runtime::Task<void> LogoutFlow::callback(RequestContext& context) {
  context.decision = "logout";
  const auto params = http::parse_form(context.request().target.query);
  std::optional<std::string> state;
  if (params) {
    for (const auto& [name, value] : *params)
      if (name == "state") state = value;
  }
  const http::RequestHead& request = context.request();
  if (context.connector != nullptr && !state && (request.method == "POST" || !request.target.query.empty())) {
    for (const identity::Connector::Place& place : context.connector->logout_callbacks())
      if (place.reads_messages && place.path == request.target.path) return receive(context, place.max_bytes);
  }
  return resume(context, state, params.has_value());
}

runtime::Task<void> LogoutFlow::resume(RequestContext& context, const std::optional<std::string>& state,
                                       bool is_readable) {
  std::optional<Progress> progress = state ? open_progress(*state, context.now) : std::nullopt;
  if (!progress) {
    const auto cookie = http::find_cookie(context.request().headers, routes_.cookies.logout_name());
    if (cookie.value) progress = open_progress(*cookie.value, context.now);
    // Some providers do not send the state back; another's is not ours to act on.
    if (progress && (!is_readable || (state && *state != progress->state))) progress.reset();
  }
  if (progress && (!context.session.known || progress->session == context.session.known->key().hex())) {
    // The logout began at another host, which has ended the session and told the providers.
    if (is_at_login_host(context) && context.session.known && !context.session.live) {
      context.exchange.add_cookie(is_untold(progress->visited)
                                      ? note_untold_logout(context)
                                      : routes_.cookies.expire_session(cookie_scope(context)));
      context.session = {};
    }
    return advance(context, *std::move(progress));
  }
  if (!context.session.live) return finish(context, Progress());
  context.reason = "no such logout";
  const std::string& again = routes_.config.single_logout.logout_url;
  Notice notice{.status = 400,
                .title = "You are still signed in",
                .message = "This logout has expired. Log out again."};
  if (!again.empty()) notice.links.push_back({.text = "Log out", .url = again});
  for (identity::Link& link : home_links(context, "Go to the home page")) notice.links.push_back(std::move(link));
  return answer_notice(context, std::move(notice));
}

runtime::Task<void> LogoutFlow::advance(RequestContext& context, Progress progress) {
  // Then the session has been ended already.
  const bool is_restored = co_await restore(context);
  Identities guessed;
  if (!context.session.holds && !progress.likely.empty()) guessed.emplace_back().connector = progress.likely;
  if (!context.session.holds && context.session.known) progress.visited.emplace_back(kUntold);
  const Identities& identities = context.session.holds ? context.session.identities() : guessed;
  // Then a page may follow that logs in by itself, and not ours with its link "Sign in again".
  const bool leads_on = is_restored || (context.own_place == OwnPlace::logout && context.app != nullptr) ||
                        !progress.return_url.empty() ||
                        !routes_.config.single_logout.post_logout_redirect_url.empty();
  // The hook has to run here, where it can read the session, and another session there is not this logout's.
  const bool may_go_to_login_host = needs_hand_over(context) && !routes_.config.single_logout.post_logout &&
                                    !context.login->hand_over().login_host_lacks_session(context);
  auto is_visited = [&](const identity::Identity& identity) {
    if (holds_only_attributes(identity)) return true;
    return std::find(progress.visited.begin(), progress.visited.end(), identity.connector) !=
           progress.visited.end();
  };
  for (const identity::Identity& identity : identities) {
    if (is_visited(identity)) continue;
    progress.visited.push_back(identity.connector);
    auto url = co_await provider_url(context, identity, progress);
    const bool is_late = ports_.loop.now() >= context.endpoint_deadline;
    const bool wants_note = leads_on || demands_fresh_login(routes_.config, identity);
    if (!url && (wants_note || is_late) && !identity::is_password_login(identity))
      mark(progress.visited, kUntold);
    if (!url && is_of_provider(context, identity)) mark(progress.visited, kSkipped);
    if (!url) continue;
    Cookies cookies = {
        routes_.cookies.set_short(routes_.cookies.logout_name(), seal_progress(progress), kLifetime)};
    const bool is_last = std::all_of(identities.begin(), identities.end(), is_visited);
    if (is_last) {
      bool ended = is_restored;
      if (!ended) ended = co_await end_session(context);
      if (!ended) co_return;
      for (std::string& cookie : ended_cookies(context, is_untold(progress.visited))) cookies.push_back(std::move(cookie));
    }
    const auto send = [&] {
      return is_last ? leave(context, *url, std::move(cookies), false, std::nullopt)
                     : answer_logout_step(context, *url, std::move(cookies));
    };
    auto leaving = send();
    co_await std::move(leaving);
    co_return;
  }
  bool ended = is_restored;
  if (!ended) ended = co_await end_session(context);
  if (!ended) co_return;
  const auto go_on = [&] {
    if (!context.session.known || !is_untold(progress.visited) || !may_go_to_login_host)
      return finish(context, std::move(progress));
    // All other hosts get their session from the login host, so the note has to be there too.
    const std::string url = routes_.config.url + std::string(kLogoutPath) +
                            "?state=" + http::encode_component(seal_progress(progress));
    return leave(context, {.url = url}, ended_cookies(context, true), false, std::nullopt);
  };
  auto finishing = go_on();
  co_await std::move(finishing);
}

runtime::Task<std::optional<identity::Navigation>> LogoutFlow::provider_url(
    RequestContext& context, const identity::Identity& identity, const Progress& progress) {
  for (const auto& connector : connectors_) {
    if (connector->name() != identity.connector) continue;
    // Our cookie does not reach a callback on another host, so there the state itself carries the progress.
    const auto host = choose_callback(context, connector->logout_callbacks()).host;
    const bool is_at_other_host = host == ChosenCallback::Host::shares_cookie ||
                                  (host == ChosenCallback::Host::unrelated && needs_hand_over(context));
    std::string state = is_at_other_host ? seal_progress(progress) : progress.state;
    auto asking = ask_provider(*connector, identity, std::move(state), context.client.origin());
    auto url = co_await runtime::within(ports_.loop, scope_, context.endpoint_deadline, std::move(asking));
    if (url) co_return std::move(*url);
    log_.warn("provider logout skipped", {{"request_id", context.request_id},
                                          {"connector", identity.connector},
                                          {"error", url.error().message()}});
  }
  co_return std::nullopt;
}

// False when it could not be ended, which was answered.
runtime::Task<bool> LogoutFlow::end_session(RequestContext& context) {
  if (!context.session.known) co_return true;
  auto revoked = co_await sessions_.revoke(context.session, state::EndReason::logout, context.now);
  if (revoked) co_return true;
  log_.error("session not revoked",
             {{"request_id", context.request_id}, {"error", revoked.error().message()}});
  context.reason = "not revoked";
  http::Headers extra;
  extra.add("Retry-After", "1");
  co_await answer_error(context, 503, "You are NOT logged out: try again in a moment.", std::move(extra));
  co_return false;
}

// Bookmarks of finished logins go with the session: they would make the next login look like a loop.
Cookies LogoutFlow::ended_cookies(const RequestContext& context, bool is_untold) const {
  Cookies cookies = Bookmarks(routes_.cookies).trim_finished(context.request().headers, 0);
  if (context.session.known)
    cookies.insert(cookies.begin(), is_untold ? note_untold_logout(context)
                                              : routes_.cookies.expire_session(cookie_scope(context)));
  return cookies;
}

runtime::Task<void> LogoutFlow::finish(RequestContext& context, Progress progress) {
  Cookies cookies = ended_cookies(context, is_untold(progress.visited));
  cookies.insert(cookies.begin(), routes_.cookies.expire_short(routes_.cookies.logout_name()));
  // The browser is back from the last provider, so the note of leave() has done its work.
  if (!context.session.known && !progress.session.empty() && !progress.visited.empty() &&
      !is_untold(progress.visited) && has_logout_note(context))
    cookies.push_back(routes_.cookies.expire_session(cookie_scope(context)));
  if (progress.return_url.empty()) progress.return_url = routes_.config.single_logout.post_logout_redirect_url;
  return leave(context, {.url = std::move(progress.return_url)}, std::move(cookies), true, std::nullopt,
               std::ranges::count(progress.visited, kSkipped) > 0);
}

// After the session has ended. partial_reply: of a logout that a provider has asked for.
runtime::Task<void> LogoutFlow::leave(RequestContext& context, identity::Navigation last, Cookies cookies,
                                      bool is_final, std::optional<identity::Navigation> partial_reply,
                                      bool has_skipped_provider) {
  std::optional<HookResponse> of_hook;
  if (is_final && routes_.config.single_logout.post_logout) {
    auto running = run_logout_hook(context, last.url);
    of_hook = co_await std::move(running);
    if (of_hook) last.url = of_hook->head.headers.get("Location");
  }
  const std::string destination = last.url;
  if (participants_ != nullptr && context.session.known) {
    auto visiting =
        participants_->visit_before(context, std::move(last), partial_reply.value_or(identity::Navigation()));
    last = co_await std::move(visiting);
    // An application that does not send the browser back keeps it from the provider.
    if (!is_final && !partial_reply && last.url != destination)
      std::ranges::replace(cookies, routes_.cookies.expire_session(cookie_scope(context)),
                           note_untold_logout(context));
  }
  const auto respond = [&] {
    if (of_hook && last.url == destination)
      return send_hook_response(context, *std::move(of_hook), std::move(cookies));
    if (!last.url.empty()) return answer_logout_step(context, last, std::move(cookies));
    Notice notice = logged_out_notice(context, "You have been logged out.", std::move(cookies));
    // Apart from the message, so that a site's translation without this text still covers the page.
    if (has_skipped_provider)
      notice.form_html =
          "<p>You may still be signed in at your identity provider. On a shared computer, sign out there "
          "too.</p>\n";
    return answer_notice(context, std::move(notice));
  };
  runtime::Task<void> responding = respond();
  co_await std::move(responding);
}

std::string LogoutFlow::seal_progress(const Progress& progress) {
  Bytes bytes;
  Writer writer(bytes);
  writer.string(progress.state);
  writer.string(progress.session);
  writer.u64(static_cast<uint64_t>(unix_ms(progress.created)));
  writer.varint(progress.visited.size());
  for (const std::string& name : progress.visited) writer.string(name);
  // Only when there is one: 0.1.0 reads nothing behind the list.
  if (!progress.return_url.empty()) writer.string(progress.return_url);
  return sealer_.seal(bytes, routes_.cookies.logout_name());
}

std::optional<LogoutFlow::Progress> LogoutFlow::open_progress(std::string_view text, WallTime now) const {
  auto plain = sealer_.open(text, routes_.cookies.logout_name());
  if (!plain) return std::nullopt;
  Reader reader(*plain);
  Progress progress;
  progress.state = reader.string(kMaxName);
  progress.session = reader.string(kMaxName);
  progress.created = from_unix_ms(static_cast<int64_t>(reader.u64()));
  uint64_t count = reader.varint();
  if (count > kMaxVisited) return std::nullopt;
  for (uint64_t i = 0; i < count && reader.ok(); ++i) progress.visited.push_back(reader.string(kMaxName));
  if (reader.remaining() > 0) progress.return_url = reader.string(kMaxReturnUrl);
  if (!reader.done() || now - progress.created > kLifetime) return std::nullopt;
  return progress;
}

}  // namespace kith::gateway
