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

// Sends bytes on a new connection, and reads until the response has the given size or the peer closes.
runtime::Task<Result<std::string>> talk(Stage& stage, uint16_t port, std::string_view request, size_t size) {
  const MonoTime deadline = stage.ports.loop.now() + kTimeout;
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

// Returns an access token for the MCP gateway.
runtime::Task<Result<std::string>> show_openid_provider(Stage& stage) {
  Browser client(stage.client, stage.site);
  const std::string credentials = "reports:" + stage.site.client_secret;
  Request request{.method = "POST",
                  .target = "/oauth2/token",
                  .headers = {{"Authorization", "Basic " + base64(as_bytes(credentials))}},
                  .content_type = "application/x-www-form-urlencoded",
                  .body = "grant_type=client_credentials&resource=" +
                          http::encode_component(stage.site.origin() + "/mcp")};
  KITH_CO_TRY(const Response issued, co_await client.send(stage.site.nodes[0].http_port, request));
  KITH_CO_TRY_VOID(issued.expect(200, "the token request"));
  request.target = "/oauth2/introspect";
  request.body = "token=" + http::encode_component(issued.field("/access_token"));
  KITH_CO_TRY(const Response judged, co_await client.send(stage.site.nodes[2].http_port, request));
  if (judged.field("/active") != "true") co_return unexpected("an active token", judged.body);
  stage.narrator.passed("OpenID provider: node a issues an access token, and node c finds it active");
  co_return issued.field("/access_token");
}

runtime::Task<Result<void>> show_mcp_gateway(Stage& stage, std::string_view token) {
  Browser agent(stage.client, stage.site);
  KITH_CO_TRY(Request request, co_await open_mcp_session(agent, stage.site.nodes[0].http_port, token));
  request.body = R"({"jsonrpc": "2.0", "id": 2, "method": "tools/call", "params": {"name": "api_whoami"}})";
  KITH_CO_TRY(const Response called, co_await agent.send(stage.site.nodes[1].http_port, request));
  if (called.body.find("clicks") == std::string::npos) co_return unexpected("the tool's result", called.body);
  stage.narrator.passed(
      "MCP gateway: with that token an agent opens a session on node a, and calls a tool on b");
  co_return Result<void>();
}

runtime::Task<Result<void>> show_saml_provider(Stage& stage, Browser& alice) {
  KITH_CO_TRY(const Response page, co_await alice.open(stage.site.nodes[2].http_port, "/go/payroll"));
  const auto decoded = unbase64(text_between(page.body, "name=\"SAMLResponse\" value=\"", "\""));
  const std::string response = decoded ? to_string(*decoded) : "";
  if (response.find("SignatureValue") == std::string::npos || response.find(">alice") == std::string::npos)
    co_return unexpected("a signed SAML response about Alice", response.empty() ? page.body : response);
  stage.narrator.passed("SAML provider: node c signs an assertion from her session, with no second login");
  co_return Result<void>();
}

// The result code of a simple bind as Alice (RFC 4511 section 4.2). All lengths fit BER's short form.
runtime::Task<Result<int>> ldap_bind(Stage& stage, std::string_view password) {
  const auto element = [](char tag, std::string_view content) {
    return std::string{tag, static_cast<char>(content.size())}.append(content);
  };
  const std::string bind = element('\x02', "\x03") +
                           element('\x04', "uid=alice,ou=users,dc=example,dc=test") +
                           element('\x80', password);
  const std::string request = element('\x30', element('\x02', "\x01") + element('\x60', bind));
  // The encoder may use long lengths, so the code is found by its own header: ENUMERATED, one byte.
  constexpr size_t kShortestResponse = 14;
  KITH_CO_TRY(const std::string response,
              co_await talk(stage, stage.site.nodes[1].ldap_port, request, kShortestResponse));
  const size_t at = response.find("\x0a\x01");
  if (at == std::string::npos || at + 2 >= response.size())
    co_return unexpected("an LDAP response", response);
  co_return static_cast<int>(static_cast<uint8_t>(response[at + 2]));
}

runtime::Task<Result<void>> show_ldap_provider(Stage& stage) {
  constexpr int kSuccess = 0, kInvalidCredentials = 49;
  KITH_CO_TRY(const int right, co_await ldap_bind(stage, kAlice.password));
  KITH_CO_TRY(const int wrong, co_await ldap_bind(stage, "a guess"));
  if (right != kSuccess || wrong != kInvalidCredentials)
    co_return unexpected("the LDAP results 0 and 49",
                         std::to_string(right) + " and " + std::to_string(wrong));
  stage.narrator.passed("LDAP provider: node b accepts a bind with her password, and refuses a wrong one");
  co_return Result<void>();
}

runtime::Task<Result<void>> show_redis_endpoint(Stage& stage) {
  constexpr std::string_view kStored = "+OK\r\n", kValue = "$5\r\nhello\r\n", kNone = "$-1\r\n";
  KITH_CO_TRY(const std::string stored,
              co_await talk(stage, stage.site.nodes[0].redis_port, "SET greeting hello\r\n", kStored.size()));
  if (stored != kStored) co_return unexpected("OK", stored);
  const MonoTime deadline = stage.ports.loop.now() + kTimeout;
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

runtime::Task<Result<Request>> open_mcp_session(Browser& agent, uint16_t port, std::string_view token) {
  Request request = json_request("POST", "/mcp", token,
                                 R"({"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": {
      "protocolVersion": "2025-11-25", "capabilities": {}, "clientInfo": {"name": "demo", "version": "1"}}})");
  request.headers.emplace_back("Accept", "application/json, text/event-stream");
  KITH_CO_TRY(const Response opened, co_await agent.send(port, request));
  KITH_CO_TRY_VOID(opened.expect(200, "MCP's initialize"));
  request.headers.emplace_back("Mcp-Session-Id", opened.headers.get("Mcp-Session-Id"));
  request.headers.emplace_back("MCP-Protocol-Version", "2025-11-25");
  request.body = R"({"jsonrpc": "2.0", "method": "notifications/initialized"})";
  KITH_CO_TRY(const Response accepted, co_await agent.send(port, request));
  KITH_CO_TRY_VOID(accepted.expect(202, "MCP's notification"));
  co_return request;
}

runtime::Task<Result<void>> show_modes(Stage& stage) {
  Browser alice(stage.client, stage.site);
  KITH_CO_TRY_VOID(co_await show_dashboard(stage, alice));
  stage.narrator.step("The same three processes are more than a proxy");
  KITH_CO_TRY_VOID(co_await show_forward_auth(stage, alice));
  KITH_CO_TRY_VOID(co_await show_saml_provider(stage, alice));
  KITH_CO_TRY_VOID(co_await show_ldap_provider(stage));
  KITH_CO_TRY(const std::string token, co_await show_openid_provider(stage));
  KITH_CO_TRY_VOID(co_await show_mcp_gateway(stage, token));
  co_return co_await show_redis_endpoint(stage);
}

}  // namespace kith::demo
