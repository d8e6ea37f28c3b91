// The second half of the demo: the dashboard, and one check for each mode. What is made on one node is used
// on another.

#include <array>

#include "base/text.h"
#include "demo/story.h"

namespace kith::demo {
namespace {

Error unexpected(std::string_view what, std::string_view found) {
  return Error(Code::protocol,
               std::string("expected ").append(what).append(", got ").append(printable(found, 300)));
}

Request post_request(std::string target, std::string authorization, std::string type, std::string body) {
  return {.method = "POST",
          .target = std::move(target),
          .headers = {{"Authorization", std::move(authorization)}},
          .content_type = std::move(type),
          .body = std::move(body)};
}

// Sends bytes on a new connection, and reads until the response has the given size or the peer closes.
runtime::Task<Result<std::string>> talk(Stage& stage, uint16_t port, std::string_view request, size_t size) {
  const MonoTime deadline = stage.ports.loop.now() + kPatience;
  const Endpoint peer = on_loopback(port);
  KITH_CO_TRY(const auto stream, co_await stage.ports.network.connect(peer, deadline));
  KITH_CO_TRY_VOID(co_await stream->write_all(as_bytes(request), deadline));
  std::string response;
  std::array<uint8_t, 512> buffer{};
  while (response.size() < size) {
    KITH_CO_TRY(const size_t count, co_await stream->read(buffer, deadline));
    if (count == 0) break;
    response += as_text(ByteView(buffer).first(count));
  }
  co_return response;
}

runtime::Task<Result<void>> show_dashboard(Stage& stage, Browser& alice) {
  stage.narrator.step("Every node serves the dashboard and the admin API");
  KITH_CO_TRY_VOID(co_await alice.log_in(stage.site.front_port, kAlice));
  KITH_CO_TRY(const Response status,
              co_await alice.get(stage.site.front_port, "/admin/api/v1/cluster/status"));
  KITH_CO_TRY_VOID(status.expect(200, "the cluster's status"));
  stage.narrator.passed("Alice logs in again, and as an administrator sees " + status.field("/node_count") +
                        " nodes");
  KITH_CO_TRY(const Response page, co_await alice.get(stage.site.front_port, "/admin/dashboard/cluster"));
  if (page.status == 404) {
    stage.narrator.say("        this program was built without the dashboard");
    co_return Result<void>();
  }
  KITH_CO_TRY_VOID(page.expect(200, "the dashboard"));
  stage.narrator.passed("the dashboard is at " + stage.site.origin() + "/admin/dashboard");
  co_return Result<void>();
}

runtime::Task<Result<void>> show_forward_auth(Stage& stage, Browser& alice) {
  Request request;
  request.target = "/.kith/auth";
  request.headers.emplace_back("X-Forwarded-Host", "wiki.example.test");
  request.headers.emplace_back("X-Forwarded-Uri", "/");
  KITH_CO_TRY(const Response response, co_await alice.send(stage.site.nodes[1].http_port, request));
  KITH_CO_TRY_VOID(response.expect(200, "the forward auth request"));
  if (response.headers.get("X-User") != kAlice.name)
    co_return unexpected("alice", response.headers.get("X-User"));
  stage.narrator.passed("forward auth: another proxy asks node b about her cookie, and gets X-User: alice");
  co_return Result<void>();
}

runtime::Task<Result<void>> show_openid_provider(Stage& stage) {
  Browser client(stage.client, stage.site);
  const std::string credentials = "reports:" + stage.site.client_secret;
  Request request = post_request("/oauth2/token", "Basic " + base64(as_bytes(credentials)),
                                 "application/x-www-form-urlencoded", "grant_type=client_credentials");
  KITH_CO_TRY(const Response issued, co_await client.send(stage.site.nodes[0].http_port, request));
  KITH_CO_TRY_VOID(issued.expect(200, "the token request"));
  request.target = "/oauth2/introspect";
  request.body = "token=" + http::encode_component(issued.field("/access_token"));
  KITH_CO_TRY(const Response judged, co_await client.send(stage.site.nodes[2].http_port, request));
  if (judged.field("/active") != "true") co_return unexpected("an active token", judged.body);
  stage.narrator.passed("OpenID provider: node a issues an access token, and node c finds it active");
  co_return Result<void>();
}

runtime::Task<Result<void>> show_redis_endpoint(Stage& stage) {
  constexpr std::string_view kStored = "+OK\r\n", kValue = "$5\r\nhello\r\n", kNone = "$-1\r\n";
  KITH_CO_TRY(const std::string stored,
              co_await talk(stage, stage.site.nodes[0].redis_port, "SET greeting hello\r\n", kStored.size()));
  if (stored != kStored) co_return unexpected("OK", stored);
  const MonoTime deadline = stage.ports.loop.now() + kPatience;
  for (;;) {
    KITH_CO_TRY(const std::string value,
                co_await talk(stage, stage.site.nodes[1].redis_port, "GET greeting\r\n", kNone.size()));
    if (value == kValue) break;
    KITH_CO_TRY_VOID(co_await pause_for(stage, deadline, "the value to reach node b"));
  }
  stage.narrator.passed("Redis protocol: SET on node a, GET on node b (redis-cli -p " +
                        std::to_string(stage.site.nodes[1].redis_port) + " GET greeting)");
  co_return Result<void>();
}

}  // namespace

runtime::Task<Result<void>> show_modes(Stage& stage) {
  Browser alice(stage.client, stage.site);
  KITH_CO_TRY_VOID(co_await show_dashboard(stage, alice));
  stage.narrator.step("The same three processes are more than a proxy");
  KITH_CO_TRY_VOID(co_await show_forward_auth(stage, alice));
  KITH_CO_TRY_VOID(co_await show_openid_provider(stage));
  co_return co_await show_redis_endpoint(stage);
}

}  // namespace kith::demo
