#include "app/cli/stdio_trial.h"

#include "base/json.h"
#include "config/yaml_tree.h"
#include "gateway/stdio_bridge.h"
#include "http/client/client.h"
#include "platform/runtime.h"
#include "runtime/scope.h"

namespace kith::app {
namespace {

constexpr Duration kStdioTrialTime = 5s, kStdioTrialPause = 50ms;
constexpr size_t kMaxStdioTrialBytes = 1 << 20;
constexpr const char* kStdioTrialBody = R"({"jsonrpc":"2.0","id":1,"method":"initialize","params":{}})";

struct StdioTrial {
  platform::Runtime& threads;
  http::Client& client;
  const crypto::Secret& token;
  size_t open_count = 0;
  std::vector<std::string> errors{};
};

// Any other status than 200 is about this request, as for a server that needs a user's own secret.
std::string start_error_in(const http::Client::Whole& response) {
  const auto body = parse_json(response.body);
  if (response.head.status != 200 || !body || !body->is_object()) return "";
  const json::object* error = find_object(body->get_object(), "error");
  return error != nullptr ? std::string(find_string(*error, "message")) : "";
}

runtime::Task<void> try_stdio_server(StdioTrial& trial, http::Url url) {
  runtime::Loop& loop = trial.threads.control();
  const MonoTime deadline = loop.now() + kStdioTrialTime;
  while (loop.now() + kStdioTrialPause < deadline) {
    http::ClientRequest request;
    request.url = url;
    request.head.method = "POST";
    request.head.headers.add_named("Content-Type", "application/json");
    request.head.headers.add_named("X-Bridge-Token", trial.token.reveal_text());
    request.total_timeout = deadline - loop.now();
    std::string body = kStdioTrialBody;
    const Result<http::Client::Whole> response =
        co_await trial.client.fetch(std::move(request), std::move(body), kMaxStdioTrialBytes);
    if (std::string error = response ? start_error_in(*response) : ""; !error.empty())
      trial.errors.push_back(std::move(error));
    if (response || response.error().code() != Code::refused) break;
    co_await runtime::sleep(loop, kStdioTrialPause);  // systemd does not wait until the bridge listens
  }
  if (--trial.open_count == 0) trial.threads.stop();
}

runtime::Task<void> knock_at_bridge(platform::Runtime& threads, http::Client& client, bool& is_refused) {
  http::ClientRequest request;
  request.url = *http::parse_url(gateway::stdio_bridge_origin() + "/");
  request.head.method = "GET";
  request.head.headers.add_named("Origin", "null");  // refused before the bridge would log a wrong token
  request.total_timeout = kStdioTrialTime;
  std::string no_body;
  const Result<http::Client::Whole> response =
      co_await client.fetch(std::move(request), std::move(no_body), kMaxStdioTrialBytes);
  is_refused = !response && response.error().code() == Code::refused;
  threads.stop();
}

}  // namespace

bool has_stdio_bridge_ended(std::string_view bridge_file_text) {
  config::Problems ignored;
  if (config::parse_yaml(bridge_file_text, "", ignored).root.find("address") != nullptr) return false;
  platform::Runtime threads(0);
  const auto client = http::make_client(threads.control_ports(), {});
  bool is_refused = false;
  runtime::Scope scope;
  threads.control().post([&] { scope.spawn(knock_at_bridge(threads, *client, is_refused)); });
  threads.control().run();
  return is_refused;
}

std::vector<std::string> try_stdio_servers(std::string_view bridge_file_text, const crypto::Secret& token) {
  config::Problems ignored;  // the bridge reports them
  const config::YamlDocument file = config::parse_yaml(bridge_file_text, "", ignored);
  const config::Entry* servers = file.root.find("servers");
  if (servers == nullptr || file.root.find("address") != nullptr) return {};
  std::vector<http::Url> urls;
  for (const config::Entry& server : servers->value.entries)
    if (auto url = http::parse_url(gateway::stdio_bridge_origin() + "/" + server.key))
      urls.push_back(*std::move(url));
  if (urls.empty()) return {};

  platform::Runtime threads(0);
  const auto client = http::make_client(threads.control_ports(), {});
  StdioTrial trial{threads, *client, token, urls.size()};
  runtime::Scope scope;
  threads.control().post([&] {
    for (const http::Url& url : urls) scope.spawn(try_stdio_server(trial, url));
  });
  threads.control().run();
  return std::move(trial.errors);
}

}  // namespace kith::app
