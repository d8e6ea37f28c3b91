// The facade's login at an application's form. Kith fetches the login page, posts the form, and hands the
// application's cookies to the browser. A marker cookie beside them names the Kith session that they belong
// to, so the next user of that browser does not inherit them.

#include <algorithm>

#include "base/text.h"
#include "crypto/hash.h"
#include "gateway/config.h"
#include "gateway/relay/upstream.h"
#include "gateway/tls_profile.h"
#include "gateway/upstream/headers.h"
#include "modes/proxy/login_form.h"
#include "modes/proxy/upstream_login.h"

namespace kith::modes::proxy {
namespace {

constexpr size_t kMaxLoginPageBytes = 1 << 20;
constexpr Duration kLoginTimeout = 10s;  // of each of the two requests
// So many logins in a row, each so soon after the last, are a redirect loop.
constexpr uint64_t kLoopLogins = 4, kLoopSeconds = 3;

Error login_refused(std::string why) { return Error(Code::protocol, std::move(why), Side::upstream); }

std::string short_hash(std::initializer_list<ByteView> pieces, size_t bytes) {
  const crypto::Digest digest = crypto::sha256(pieces);
  return hex(ByteView(digest).first(bytes));
}

// The cookie's value is "OWNER.TIME.STREAK". It needs no signature: who forges it only keeps cookies that
// they have anyway.
struct Marker {
  Marker(const gateway::RequestContext& context, const std::string& username)
      : name("kith_app_" + short_hash({as_bytes(context.app->config.name)}, 4)),
        owner(short_hash(
            {context.session.known ? context.session.known->key().view() : ByteView(), as_bytes(username)},
            12)),
        now(std::chrono::duration_cast<std::chrono::seconds>(context.now.time_since_epoch()).count()) {
    const http::CookieLookup cookie = http::find_cookie(context.request().headers, name);
    const std::vector<std::string_view> parts = split(cookie.value.value_or(""), '.');
    is_present = parts.size() == 3 && parts[0] == owner;
    if (is_present && parse_u64(parts[1]).value_or(0) + kLoopSeconds >= now)
      streak = parse_u64(parts[2]).value_or(0);
  }
  std::string next_value() const {
    return owner + "." + std::to_string(now) + "." + std::to_string(streak + 1);
  }

  std::string name;
  std::string owner;
  uint64_t now;
  bool is_present = false;
  uint64_t streak = 0;
};

std::string cookie_header(const std::map<std::string, std::string>& cookies) {
  std::string header;
  for (const auto& [name, value] : cookies)
    header.append(header.empty() ? "" : "; ").append(name).append("=").append(value);
  return header;
}

void replace_cookies(gateway::RequestContext& context, const std::map<std::string, std::string>& cookies) {
  http::RequestHead request = context.request();
  std::string header = cookie_header(cookies);
  for (const http::Header& sent : request.headers) {
    if (!sent.is("cookie")) continue;
    const std::string others = http::strip_cookies(
        sent.value, [&](std::string_view name) { return cookies.contains(std::string(name)); });
    if (!others.empty()) header.append("; ").append(others);
  }
  request.headers.set("Cookie", header);
  context.exchange.replace_request(std::move(request));
}

std::string form_body(FormFields fields, const std::map<std::string, std::string>& own) {
  std::erase_if(fields, [&own](const auto& field) { return own.contains(field.first); });
  fields.insert(fields.end(), own.begin(), own.end());
  std::string body;
  for (const auto& [name, value] : fields) {
    body.append(body.empty() ? "" : "&").append(http::encode_component(name));
    body.append("=").append(http::encode_component(value));
  }
  return body;
}

}  // namespace

runtime::Task<Result<bool>> UpstreamLogin::log_in_by_form(gateway::RequestContext& context,
                                                          gateway::FacadeUser user) {
  const UpstreamLoginConfig::Form& form = config_.form;
  const Marker marker(context, user.name);
  // The application sends a browser there when its own session has ended.
  const bool is_login_page = context.is_safe_method() && context.request().target.path == form.path;
  const http::CookieLookup session = http::find_cookie(context.request().headers, form.session_cookie);
  const bool has_session = form.session_cookie.empty() || session.value || session.duplicate;
  if (marker.is_present && has_session && !is_login_page) co_return false;
  if (is_login_page && marker.streak >= kLoopLogins)
    co_return login_refused("the application asks for a login again after each one");

  KITH_CO_TRY(FormLogin login, co_await submit_anywhere(context, user));
  succeeded_.add();
  log_.info("logged in to the application",
            {{"request_id", context.request_id}, {"app", pool_.name}, {"user", user.name}});
  login.set_cookies.push_back(context.routes.cookies.set_short(marker.name, marker.next_value(),
                                                               context.routes.config.session.max_timeout));
  if (is_login_page) {
    context.reason = "upstream login";
    std::string location = login.location.empty() ? context.app->config.strip_prefix + "/" : login.location;
    auto redirecting =
        gateway::answer_redirect(context, 303, std::move(location), std::move(login.set_cookies));
    co_await std::move(redirecting);
    co_return true;
  }
  replace_cookies(context, login.cookies);
  // They go before the cookies of the response, which are newer.
  context.exchange.adapt_response([cookies = std::move(login.set_cookies)](http::ResponseHead& head) {
    std::vector<std::string> all = cookies;
    for (const http::Header& header : head.headers)
      if (header.is("set-cookie")) all.emplace_back(header.value);
    head.headers.remove("Set-Cookie");
    for (const std::string& cookie : all) head.headers.add("Set-Cookie", cookie);
    head.headers.set("Cache-Control", "no-store");
  });
  co_return false;
}

// At the server that the user's requests go to, as far as loadBalancing tells, or else at the next one.
runtime::Task<Result<UpstreamLogin::FormLogin>> UpstreamLogin::submit_anywhere(
    gateway::RequestContext& context, const gateway::FacadeUser& user) {
  gateway::Servers& servers = pool_.servers;
  const identity::Identity& who = context.session.identities().front();
  const uint64_t key = servers.needs_key() ? gateway::Servers::key_of(who.connector + "\n" + who.subject) : 0;
  Result<void> submitted = Error(Code::unavailable, "the application's servers are busy");
  uint64_t tried = 0;
  for (size_t attempt = 0; attempt < gateway::Upstream::kMostAsked; ++attempt) {
    const std::optional<size_t> index = servers.choose(key, node_.ports.loop.now(), tried);
    if (!index) break;
    tried |= uint64_t{1} << *index;
    const gateway::Servers::Use use(servers, *index, node_.ports.loop.now());
    FormLogin login;
    login.server = &servers[*index];
    submitted = co_await submit(context, user, login);
    if (submitted) co_return login;
    if (submitted.error().side() != Side::upstream || submitted.error().code() == Code::protocol) break;
  }
  co_return submitted.error();
}

runtime::Task<Result<void>> UpstreamLogin::submit(gateway::RequestContext& context,
                                                  const gateway::FacadeUser& user, FormLogin& login) {
  const UpstreamLoginConfig::Form& form = config_.form;
  // The query of the login page tells the application where to go next.
  http::Target target =
      context.request().target.path == form.path ? context.request().target : http::Target();
  target.path = form.path;
  auto getting = fetch(context, login, target, "");
  KITH_CO_TRY(const http::Client::Whole page, co_await std::move(getting));
  if (page.head.status >= 400)
    co_return login_refused("its login page gave " + std::to_string(page.head.status));

  auto issuing = credentials_.issue(user, config_.lifetime);
  KITH_CO_TRY(const std::string password, co_await std::move(issuing));
  std::map<std::string, std::string> fields = form.fields;
  fields[form.username_field] = user.name;
  fields[form.password_field] = password;
  if (!form.action.empty()) target.path = form.action;
  auto posting =
      fetch(context, login, target,
            form_body(read_login_form(page.body, form.password_field).value_or(FormFields()), fields));
  const Result<http::Client::Whole> response = co_await std::move(posting);
  // This also ends a credential that the application has not used.
  auto redeeming = credentials_.redeem(user.name, password);
  const gateway::OneTimeCredentials::Redeemed redeemed = co_await std::move(redeeming);
  if (!response) co_return response.error();
  const int status = response->head.status;
  if (status >= 400)
    co_return login_refused("the application responded to the form with " + std::to_string(status));
  if (redeemed.use == gateway::OneTimeCredentials::Use::accepted)
    co_return login_refused("the application did not bind with the credential: check its LDAP settings");
  if (status == 200 && read_login_form(response->body, form.password_field))
    co_return login_refused("the application showed its login form again");
  if (login.cookies.empty() || (!form.session_cookie.empty() && !login.cookies.contains(form.session_cookie)))
    co_return login_refused("the application set no session cookie");
  co_return Result<void>();
}

runtime::Task<Result<http::Client::Whole>> UpstreamLogin::fetch(gateway::RequestContext& context,
                                                                FormLogin& login, http::Target target,
                                                                std::string body) {
  const gateway::UpstreamConfig& upstream = pool_.config;
  const gateway::Server& server = *login.server;
  const gateway::Mount mount{context.app->config.strip_prefix, server, context.client};
  http::ClientRequest request;
  request.url = server.url;
  request.url.target = std::move(target);
  request.url.target.path = mount.inner_path(request.url.target.path);
  request.host_header = upstream.preserve_host ? context.request().host : server.host;
  request.http2 = upstream.http2;
  request.head_timeout = upstream.timeout != Duration::zero() ? upstream.timeout : kLoginTimeout;
  KITH_CO_TRY(request.tls, gateway::tls_profile(node_.tls.get(), upstream.tls));
  // None of the browser's cookies: they may be of another user's session.
  http::RequestHead own;
  own.headers.add("Accept", "text/html,*/*");
  for (const char* name : {"User-Agent", "Accept-Language"})
    if (const auto value = context.request().headers.find(name)) own.headers.add(name, *value);
  if (!login.cookies.empty()) own.headers.add("Cookie", cookie_header(login.cookies));
  if (!body.empty()) {
    request.head.method = "POST";
    own.headers.add("Content-Type", "application/x-www-form-urlencoded");
    own.headers.add(
        "Referer", context.client.scheme + "://" + request.host_header + mount.inner_path(config_.form.path));
  }
  const gateway::UpstreamFacts facts{context.client, context.request_id, node_.node_name,
                                     context.forwarded_by(), context.app->config.strip_prefix};
  request.head.headers =
      gateway::upstream_headers(own, context.routes.injected, context.routes.cookies, facts);
  upstream_.app_headers().add(context, request.head.headers);
  KITH_CO_TRY(http::Client::Whole response,
              co_await node_.client.fetch(std::move(request), std::move(body), kMaxLoginPageBytes));

  const http::Headers headers = gateway::client_headers(response.head.headers, context.routes.cookies, mount);
  login.location = headers.get("Location");
  for (const http::Header& header : headers) {
    if (!header.is("set-cookie")) continue;
    login.set_cookies.emplace_back(header.value);
    const std::string_view pair = header.value.substr(0, header.value.find(';'));
    if (const size_t equals = pair.find('='); equals != std::string_view::npos)
      login.cookies[std::string(trim(pair.substr(0, equals)))] = trim(pair.substr(equals + 1));
  }
  co_return response;
}

}  // namespace kith::modes::proxy
