// The demo's step for the LLM gateway. The model is the built-in stand-in, so no account is needed.

#include "demo/story.h"

namespace kith::demo {
namespace {

constexpr int kDemoRequestLimit = 6;

runtime::Task<Result<void>> ask_in_two_dialects(Stage& stage, Browser& client, std::string key) {
  Request request = json_request("POST", "/v1/chat/completions", key, kStandInQuestion);
  KITH_CO_TRY(const Response chat, co_await client.send(stage.site.nodes[1].http_port, request));
  KITH_CO_TRY_VOID(chat.expect(200, "the chat request"));
  const std::string answer = chat.field("/choices/0/message/content");
  stage.narrator.passed("node b takes it in OpenAI's API: \"" + answer + "\"");

  request.target = "/v1/messages";
  KITH_CO_TRY(const Response message, co_await client.send(stage.site.nodes[2].http_port, request));
  KITH_CO_TRY_VOID(message.expect(200, "the Messages request"));
  if (answer.empty() || message.field("/content/0/text") != answer)
    co_return Error(Code::protocol, "expected the same answer in both APIs, got " + message.body);
  stage.narrator.passed("node c gives the same answer in Anthropic's API");
  co_return Result<void>();
}

runtime::Task<Result<void>> use_up_limit(Stage& stage, Browser& client, std::string key, int admitted) {
  const Request request = json_request("POST", "/v1/chat/completions", key, kStandInQuestion);
  for (int round = 0; round < kDemoRequestLimit; ++round) {
    for (const Node& node : stage.site.nodes) {
      KITH_CO_TRY(const Response response, co_await client.send(node.http_port, request));
      if (response.status == 429) continue;
      KITH_CO_TRY_VOID(response.expect(200, "a request within the limit"));
      ++admitted;
    }
  }
  // The day can change in between, and the limit with it.
  if (admitted > 2 * kDemoRequestLimit) co_return Error(Code::protocol, "the key's limit did not hold");
  stage.narrator.passed("the three nodes together admit " + std::to_string(admitted) +
                        " requests, and answer the rest with 429");
  co_return Result<void>();
}

}  // namespace

runtime::Task<Result<void>> show_models(Stage& stage) {
  stage.narrator.step("The LLM gateway has one key and one limit on all nodes");
  Browser client(stage.client, stage.site);
  const std::string keys = "/admin/api/v1/auth-keys", limit = std::to_string(kDemoRequestLimit);
  Request request = json_request("POST", keys, stage.site.master_key,
                                 R"({"name":"demo","rate_limits":{"requests_per_day":)" + limit + "}}");
  KITH_CO_TRY(const Response made, co_await client.send(stage.site.nodes[0].http_port, request));
  KITH_CO_TRY_VOID(made.expect(201, "the new key"));
  const std::string key = made.field("/value");
  stage.narrator.passed("node a creates a key for " + limit + " requests a day");
  KITH_CO_TRY_VOID(co_await ask_in_two_dialects(stage, client, key));
  KITH_CO_TRY_VOID(co_await use_up_limit(stage, client, key, 2));

  request = json_request("POST", keys + "/" + made.field("/id") + "/deactivate", stage.site.master_key, "{}");
  KITH_CO_TRY(const Response ended, co_await client.send(stage.site.nodes[0].http_port, request));
  KITH_CO_TRY_VOID(ended.expect(200, "the key's deactivation"));
  request = json_request("POST", "/v1/chat/completions", key, kStandInQuestion);
  KITH_CO_TRY(const Response refused, co_await client.send(stage.site.nodes[2].http_port, request));
  KITH_CO_TRY_VOID(refused.expect(401, "a request with a deactivated key"));
  stage.narrator.passed("node a deactivates the key, and node c refuses it at once");
  co_return Result<void>();
}

}  // namespace kith::demo
