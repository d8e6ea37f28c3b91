#include "modes/forward_auth/login_paths.h"

#include "base/text.h"
#include "config/level_rules.h"
#include "crypto/hash.h"
#include "gateway/answers.h"
#include "gateway/config.h"
#include "gateway/login/diagnosis.h"
#include "gateway/login/login.h"
#include "identity/connector.h"

namespace kith::modes::forward_auth {

namespace {

// A round takes up to two redirects, and browsers give up after twenty.
constexpr uint64_t kMaxRounds = 5;
constexpr Duration kRoundLifetime = 5s;

void log_proxy_fault(const gateway::RequestContext& context, const gateway::Services& node,
                     const std::string& cause) {
  node.log.named("forward auth").error("login loop", {{"request_id", context.request_id}, {"error", cause}});
}

runtime::Task<void> report_proxy_fault(gateway::RequestContext& context, const gateway::Services& node,
                                       const std::string& cause) {
  context.decision = "deny";
  context.reason = "login loop";
  log_proxy_fault(context, node, cause);
  return gateway::answer_notice(
      context,
      {.status = 403, .title = "Signing in cannot finish", .message = "For the administrator: " + cause});
}

}  // namespace

runtime::Task<void> report_login_path(gateway::RequestContext& context, const gateway::Services& node,
                                      const std::string& path) {
  return report_proxy_fault(context, node,
                            "The proxy demands a login for " + path +
                                ", which is a part of the login. Have it send this path straight to Kith.");
}

runtime::Task<void> send_back(gateway::RequestContext& context, const gateway::Services& node,
                              std::string url) {
  const gateway::CookieJar& jar = context.routes.cookies;
  const std::string name = jar.bookmark_prefix() + "rounds";
  const std::string of_url = hex(crypto::sha256(as_bytes(url))).substr(0, 8);
  const std::string_view value = http::find_cookie(context.request().headers, name).value.value_or("");
  const uint64_t rounds = value.starts_with(of_url) ? parse_u64(value.substr(of_url.size())).value_or(0) : 0;
  if (rounds >= kMaxRounds && config::holds("start_loop_refusal", context.routes.config.compatibility))
    return report_proxy_fault(context, node, gateway::kProxyWithholdsCookies);
  // A person or a script may open one link as often, so without the rule this is only logged.
  if (rounds == kMaxRounds) log_proxy_fault(context, node, gateway::kProxyWithholdsCookies);
  return gateway::answer_redirect(context, 302, std::move(url),
                                  {jar.set_short(name, of_url + std::to_string(rounds + 1), kRoundLifetime)});
}

runtime::Task<void> serve_login_path(gateway::RequestContext& context, const gateway::Services& node,
                                     identity::Connector& connector) {
  const http::RequestHead& request = context.request();
  if (request.method != "GET" || ("&" + request.target.query).find("&code=") == std::string::npos)
    return report_login_path(context, node, request.target.path);
  if (!request.headers.find("Cookie"))
    return report_proxy_fault(
        context, node,
        "The callback has no cookies. Have the proxy pass the header Cookie to Kith, and "
        "Set-Cookie to the browser.");
  context.app = nullptr;
  context.connector = &connector;
  context.own_place = gateway::OwnPlace::login_callback;
  return context.login->callback(context, connector);
}

}  // namespace kith::modes::forward_auth
