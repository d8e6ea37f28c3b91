#include "modes/mcp/server_trial.h"

#include <set>

#include "gateway/stdio_bridge.h"
#include "modes/mcp/methods/catalog.h"
#include "modes/mcp/upstream/link.h"

namespace kith::modes::mcp {
namespace {

// A person waits. A server that takes longer goes on starting, and the next trial finds it.
constexpr Duration kTrialListTime = 5s, kTrialEndTime = 1s;

// Without a user, a server that expects one would be taken for broken.
bool needs_no_user(const App& app) { return !app.knows_users() && app.settings.outbound.headers.empty(); }

Task<void> try_one_server(Services& services, const App& app) {
  const auto nobody = std::make_shared<const Principal>();
  SessionPtr session = services.make_session(services.random_key(), Session::Kind::hidden, nobody);
  Call call(services, nobody, nullptr);
  call.join(session);
  co_await try_tool_list(call, app, kTrialListTime);
  co_await end_session(services, std::move(session), kTrialEndTime);
}

Task<void> try_endpoints(std::vector<Services*> endpoints, bool stdio_alone) {
  std::set<std::string> tried;  // endpoints may share a server
  runtime::Scope trying;
  for (Services* services : endpoints) {
    for (const App* app : services->provider.proxies) {
      const bool is_meant = !stdio_alone || app->url.origin() == gateway::stdio_bridge_origin();
      if (is_meant && needs_no_user(*app) && tried.insert(app->tag).second)
        trying.spawn(try_one_server(*services, *app));
    }
  }
  co_await trying.close();
}

// As a request, so that a reload does not take the services away meanwhile.
Task<bool> try_on_loop(NodeState& state, runtime::Loop& loop, bool stdio_alone) {
  const std::vector<Services*> endpoints = state.all_present_on(loop);
  if (endpoints.empty()) co_return false;
  Task<bool> running = endpoints.front()->host.run_as_request(try_endpoints(endpoints, stdio_alone));
  co_return co_await std::move(running);
}

}  // namespace

Task<void> try_servers(NodeState& state, runtime::Loop& here, bool stdio_alone) {
  runtime::Loop* there = state.any_loop();
  if (there == nullptr) co_return;
  auto running = runtime::run_on<bool>(here, *there, [&] { return try_on_loop(state, *there, stdio_alone); });
  (void)co_await std::move(running);
}

}  // namespace kith::modes::mcp
