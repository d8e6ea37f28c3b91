// The demo's step for users' own access to models: a key from the account page, `kith login`, and the end of
// both with their user.

#include <array>

#include "base/text.h"
#include "demo/story.h"
#include "platform/handover.h"
#include "runtime/sync.h"

namespace kith::demo {
namespace {

constexpr std::string_view kAccountPath = "/.kith/account";

Request account_request(std::string method, std::string_view below) {
  Request request;
  request.method = std::move(method);
  request.target = std::string(kAccountPath).append("/api").append(below);
  request.headers.emplace_back("X-Requested-With", "demo");
  return request;
}

runtime::Task<Result<Response>> call_stand_in(Stage& stage, const Node& node, std::string key) {
  Browser client(stage.client, stage.site);
  const Request request = json_request("POST", "/v1/chat/completions", key, kStandInQuestion);
  co_return co_await client.send(node.http_port, request);
}

// One of the user's commands, with the demo's folder in place of their home.
class UserCommand {
 public:
  UserCommand(Stage& stage, std::string_view name) : stage_(stage), log_(stage.site.folder + "/") {
    log_.append(name).append(".log");
  }

  Result<void> start(std::vector<std::string> words) {
    words.insert(words.begin(), platform::own_program());
    std::vector<std::string> environment = child_environment();
    environment.push_back("XDG_STATE_HOME=" + stage_.site.folder);
    KITH_TRY(process_, platform::Child::start({std::move(words), std::move(environment), log_}));
    return {};
  }

  std::string output() const { return stage_.ports.files.read(log_).value_or(""); }

  // Gives its output, once that has a whole line that begins so, or else once it has ended.
  runtime::Task<Result<std::string>> wait(std::string line) {
    const MonoTime deadline = stage_.ports.loop.now() + kTimeout;
    while (process_->is_running() && (line.empty() || text_between(output(), line, "\n").empty()))
      KITH_CO_TRY_VOID(co_await pause_for(stage_, deadline, "a command of the user"));
    co_return output();
  }

 private:
  Stage& stage_;
  std::string log_;
  std::unique_ptr<platform::Child> process_;
};

// The output of `kith token`, without the end of its line.
runtime::Task<Result<std::string>> ask_for_token(Stage& stage, std::string_view name) {
  UserCommand command(stage, name);
  KITH_CO_TRY_VOID(command.start(std::vector<std::string>(1, "token")));
  auto waiting = command.wait("");
  KITH_CO_TRY(const std::string output, co_await std::move(waiting));
  co_return output.substr(0, output.find('\n'));
}

runtime::Task<Result<void>> log_in_from_terminal(Stage& stage) {
  UserCommand command(stage, "login");
  std::vector<std::string> words(1, "login");
  words.emplace_back("--browser");
  words.push_back(stage.site.origin());
  KITH_CO_TRY_VOID(command.start(std::move(words)));
  auto waiting = command.wait(stage.site.origin());
  KITH_CO_TRY(const std::string prompt, co_await std::move(waiting));

  Browser bob(stage.client, stage.site);
  KITH_CO_TRY_VOID(co_await bob.log_in(stage.site.front_port, kBob));
  const std::string target(text_between(prompt, stage.site.origin(), "\n"));
  KITH_CO_TRY(const Response approved, co_await bob.get(stage.site.front_port, target));
  const Result<http::Url> callback = http::parse_url(approved.headers.get("Location"));
  if (!callback) co_return Error(Code::protocol, "kith login was not approved: " + printable(prompt, 300));
  const std::string way_back = callback->target.text();
  KITH_CO_TRY_VOID(co_await bob.get(callback->port, way_back));
  auto ending = command.wait("");
  KITH_CO_TRY(const std::string output, co_await std::move(ending));
  if (output.find("Logged in") != std::string::npos) co_return Result<void>();
  co_return Error(Code::protocol, "kith login has failed: " + printable(output, 600));
}

// The mode says how, since a program without it has no word of its rows.
runtime::Task<Result<void>> give_stand_in_a_cost(Stage& stage) {
  Browser admin(stage.client, stage.site);
  const Request request = json_request("GET", "/admin/api/v1/openapi.json", stage.site.master_key, "");
  KITH_CO_TRY(const Response document, co_await admin.send(stage.site.nodes[0].http_port, request));
  KITH_CO_TRY_VOID(document.expect(200, "the OpenAPI document"));
  auto putting = administer(stage, "PUT", document.field("/components/examples/DemoSetup/value/path"),
                            document.field("/components/examples/DemoSetup/value/body"));
  co_return co_await std::move(putting);
}

// A node writes a call down a moment after its response. The page takes 60 requests a minute.
runtime::Task<Result<void>> show_own_cost(Stage& stage, Browser& bob) {
  const Request request = account_request("GET", "");
  const MonoTime deadline = stage.ports.loop.now() + kTimeout;
  for (;;) {
    KITH_CO_TRY(const Response held, co_await bob.send(stage.site.nodes[2].http_port, request));
    KITH_CO_TRY_VOID(held.expect(200, "Bob's account"));
    if (held.field("/llm/usage/0/requests") == "2") {
      const Result<json::value> cost = parse_json(held.field("/llm/usage/0/total_cost"));
      if (!cost || !cost->is_number() || cost->to_number<double>() <= 0)
        co_return Error(Code::protocol, "expected the cost of Bob's calls, got " + held.field("/llm/usage"));
      stage.narrator.passed("his page at node c shows that both calls cost $" +
                            std::to_string(cost->to_number<double>()));
      co_return Result<void>();
    }
    co_await runtime::sleep(stage.ports.loop, 1200ms, stage.stop);
    KITH_CO_TRY_VOID(co_await pause_for(stage, deadline, "Bob's calls to be on his page"));
  }
}

runtime::Task<Result<void>> expect_all_refused(Stage& stage, const Browser& bob, std::string key,
                                               std::string token) {
  const std::array<std::string, 2> credentials = {std::move(key), std::move(token)};
  const Request page = account_request("GET", "");
  for (const Node& node : stage.site.nodes) {
    for (const std::string& credential : credentials) {
      auto calling = call_stand_in(stage, node, credential);
      KITH_CO_TRY(const Response refused, co_await std::move(calling));
      KITH_CO_TRY_VOID(refused.expect(401, "a call of a disabled user"));
    }
    Browser copy = bob;  // a refusal clears the cookie
    KITH_CO_TRY(const Response shut, co_await copy.send(node.http_port, page));
    KITH_CO_TRY_VOID(shut.expect(401, "the page of a disabled user"));
  }
  KITH_CO_TRY(const std::string output, co_await ask_for_token(stage, "token-refused"));
  if (output.find("login has ended") != std::string::npos) co_return Result<void>();
  co_return Error(Code::protocol, "kith token was not refused");
}

}  // namespace

runtime::Task<Result<void>> administer(Stage& stage, std::string method, std::string path, std::string body) {
  Browser admin(stage.client, stage.site);
  const Request request =
      json_request(std::move(method), "/admin/api/v1" + path, stage.site.master_key, body);
  KITH_CO_TRY(const Response response, co_await admin.send(stage.site.nodes[0].http_port, request));
  co_return response.status == 201 ? Result<void>() : response.expect(200, path);
}

runtime::Task<Result<void>> show_people(Stage& stage) {
  stage.narrator.step("Bob gets access to models by himself, and it ends with him");
  KITH_CO_TRY_VOID(co_await give_stand_in_a_cost(stage));
  Browser bob(stage.client, stage.site, stage.site.account_host());
  KITH_CO_TRY_VOID(co_await bob.log_in(stage.site.front_port, kBob));
  const Request making = account_request("POST", "/keys");
  KITH_CO_TRY(const Response made, co_await bob.send(stage.site.nodes[0].http_port, making));
  KITH_CO_TRY_VOID(made.expect(201, "Bob's new key"));
  const std::string key = made.field("/value");
  auto with_key = call_stand_in(stage, stage.site.nodes[1], key);
  KITH_CO_TRY(const Response first, co_await std::move(with_key));
  KITH_CO_TRY_VOID(first.expect(200, "the call with Bob's key"));
  stage.narrator.passed("he makes a key on his account page at node a, and calls a model at node b");

  KITH_CO_TRY_VOID(co_await log_in_from_terminal(stage));
  KITH_CO_TRY(const std::string token, co_await ask_for_token(stage, "token"));
  auto with_token = call_stand_in(stage, stage.site.nodes[2], token);
  KITH_CO_TRY(const Response second, co_await std::move(with_token));
  KITH_CO_TRY_VOID(second.expect(200, "the call with the output of kith token"));
  stage.narrator.passed("he runs kith login, and calls the model with what kith token prints");
  KITH_CO_TRY_VOID(co_await show_own_cost(stage, bob));

  auto disabling = administer(stage, "POST", "/users/bob/disable", "{}");
  KITH_CO_TRY_VOID(co_await std::move(disabling));
  auto refusing = expect_all_refused(stage, bob, key, token);
  KITH_CO_TRY_VOID(co_await std::move(refusing));
  stage.narrator.passed("an administrator disables him: key, token and page are refused at all three nodes");
  auto enabling = administer(stage, "POST", "/users/bob/enable", "{}");
  KITH_CO_TRY_VOID(co_await std::move(enabling));
  stage.narrator.passed("he is enabled again, so that you can log in as him");
  co_return Result<void>();
}

}  // namespace kith::demo
