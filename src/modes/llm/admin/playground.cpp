#include "modes/llm/admin/playground.h"

#include "gateway/context.h"
#include "modes/llm/config.h"

namespace kith::modes::llm {
namespace {

constexpr std::string_view kChatPath = "/v1/chat/completions";

// The router has the last word: another app that took the request would pass the key on to its upstream.
bool aim_at_llm_gateway(const gateway::Routes& routes, http::RequestHead& request) {
  for (size_t i = 0; i < routes.apps.size(); ++i) {
    const gateway::AppConfig& app = routes.apps[i].config;
    if (app.mode->type() != LlmConfig::kType) continue;
    for (const std::string& pattern : app.mode->route_patterns(app)) {
      if (!pattern.ends_with(kChatPath)) continue;
      const size_t slash = pattern.find('/');
      const std::string host = slash > 0 ? pattern.substr(0, slash) : "localhost";
      if (routes.router.find(host, pattern.substr(slash)) != i) continue;
      request.host = host;
      request.target = {};
      request.target.path = pattern.substr(slash);
      return true;
    }
  }
  return false;
}

// Turns the request into a chat completion with the key in X-Kith-Key, which the gateway then serves as any
// other. The caller's own credentials stay behind. Responds only with a failure.
runtime::Task<void> pass_to_llm_gateway(gateway::RequestContext& context) {
  http::RequestHead request = context.request();
  if (!aim_at_llm_gateway(context.routes, request)) {
    runtime::Task<void> refusing =
        send_failure(context.exchange, admin::control_failure(409, "this node serves no models"),
                     admin::ErrorStyle::typed);
    co_return co_await std::move(refusing);
  }
  const http::Headers given = std::exchange(request.headers, {});
  request.headers.add("Host", request.host);
  request.headers.add("Content-Type", "application/json");
  if (const auto key = given.find("X-Kith-Key"))
    request.headers.add("Authorization", "Bearer " + std::string(*key));
  // Heeded from trusted proxies alone, as on any request.
  if (context.client.peer_trusted) request.headers.add("X-Forwarded-For", context.client.address.text());
  context.exchange.replace_request(std::move(request));
  context.is_passed_to_apps = true;
}

}  // namespace

void serve_playground(admin::RouteTable& table) {
  const auto refuse = [](const admin::ControlRequest&) {
    return admin::reply_now(admin::control_failure(404, "only the admin API has this route"));
  };
  table.on("POST /v1/playground/chat", refuse, {.intercept = pass_to_llm_gateway});
}

}  // namespace kith::modes::llm
