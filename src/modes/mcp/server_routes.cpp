#include "modes/mcp/server_routes.h"

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "admin/access/known_users.h"
#include "admin/api/parameters.h"
#include "admin/control_plane.h"
#include "base/text.h"
#include "http/event_stream.h"
#include "modes/mcp/access/admission.h"
#include "modes/mcp/methods/calls.h"
#include "modes/mcp/methods/catalog.h"
#include "modes/mcp/server_trial.h"
#include "modes/mcp/upstream/link.h"
#include "runtime/stop_link.h"

namespace kith::modes::mcp {
namespace {

// A person waits for both.
constexpr Duration kShownListTime = 5s, kTriedCallTime = 25s;
constexpr size_t kMaxTriedCallBytes = 256 << 10;
constexpr JsonLimits kShownJsonLimits{1 << 20, 64};

// Holds what an administrator wants of one server, and what comes of it.
struct ServerVisit {
  std::string app;
  admin::Caller caller;
  std::optional<identity::Identity> person{};
  std::string tool{}, arguments{};  // no tool: the list is wanted
  admin::ControlReply reply{};
};

const App* find_server_named(const Provider& provider, std::string_view name) {
  const auto found = std::ranges::find(provider.apps, name, &App::name);
  return found != provider.apps.end() ? &*found : nullptr;
}

json::value shown_json(std::string_view text) { return parse_json(text, kShownJsonLimits).value_or(nullptr); }

// Whoever has seen a server's new tools expects agents to see them too. The dashboard asks often, so the
// cached lists stay while the tools are those of the last visit.
void drop_outdated_lists(ServerState& server, const std::vector<ToolList::Tool>& tools, WallTime now) {
  size_t digest = 1;
  for (const ToolList::Tool& tool : tools) digest += std::hash<std::string_view>{}(tool.text);
  if (server.visited_tools.exchange(digest) != digest) server.lists_changed = now;
}

// refusal: why the caller may call nothing, or "". The references outlive the task, here and below.
Task<void> list_for_visit(Call& call, const App& app, const std::string& refusal, json::object& body) {
  json::array& tools = body["tools"].emplace_array();
  if (!app.is_bridge && !can_be_tried(app) && (call.principal->person() == nullptr || !refusal.empty())) {
    body["problem"] = "The server lists its tools only to a person who may use it, so sign in as one.";
    co_return;
  }
  call.is_trial = can_be_tried(app);
  const Result<std::vector<ToolList::Tool>> listed = co_await fetch_all_tools(call, app, kShownListTime);
  if (!listed) {
    const bool lacks_account = account_problem_of(listed.error()) != AccountProblem::none;
    body["problem"] = lacks_account ? "Connect your own account at this server first, on your account page."
                                    : printable(listed.error().message(), 1000);
    co_return;
  }
  drop_outdated_lists(*app.state, *listed, call.services.loop.wall_now());
  for (const ToolList::Tool& tool : *listed) {
    Target target;
    target.name = tool.name;
    target.is_listing = true;
    const Decision decision = co_await judge(call, app, target);
    json::object shown;
    shown["name"] = tool.name;
    shown["shown_name"] = app.shown_name(target.kind, tool.name);
    shown["description"] = text_of(member(tool.text, "description"));
    if (json::value schema = shown_json(member(tool.text, "inputSchema")); schema.is_object())
      shown["input_schema"] = std::move(schema);
    shown["withheld"] = tool.is_withheld;
    shown["allowed"] = refusal.empty() && decision.allows();
    shown["needs_approval"] = decision.approval != nullptr;
    tools.emplace_back(std::move(shown));
  }
}

Task<void> call_into_outbox(Call& call, std::shared_ptr<Outbox> outbox) {
  Reply reply(call.services, outbox);
  co_await serve_call(call, reply);
  call.reply = nullptr;
  outbox->close();
}

// Takes the way of a call on the SSE transport, which has no HTTP request either. Returns the last message,
// which is the response unless the call was stopped.
Task<std::string> call_for_visit(Call& call) {
  runtime::Loop& loop = call.services.loop;
  const auto outbox = std::make_shared<Outbox>(loop);
  const MonoTime deadline = loop.now() + kTriedCallTime;
  http::EventStreamParser events(call.services.config.max_response_bytes);
  std::string last;
  runtime::Scope calling;
  calling.spawn(call_into_outbox(call, outbox));
  for (bool has_ended = false; !has_ended;) {
    has_ended = outbox->is_closed() || call.is_stopped() || loop.now() >= deadline;
    events.feed(outbox->take());
    while (events.next())
      if (events.event().has_data) last = events.event().data;
    if (!has_ended) (void)co_await outbox->wait_until(deadline, call.stop.get_token());
  }
  if (!outbox->is_closed()) call.stop.request_stop();
  outbox->close();
  co_await calling.close();
  co_return last;
}

Task<admin::ControlReply> try_for_visit(Call& call, const App& app, const ServerVisit& visit) {
  if (app.settings.outbound.passes_token_on())
    co_return admin::control_failure(409,
                                     "this server exchanges an agent's token, so only an agent can call it");
  const std::string name = app.shown_name(Target::Kind::tool, visit.tool);
  const App* owner = co_await find_app(call, Target::Kind::tool, name);
  if (owner != &app) co_return admin::field_failure(404, "tool", "agents do not reach it at this server");
  call.text = with_member(with_member("{}", "name", quote(name)), "arguments", visit.arguments);
  call.message = {.kind = Message::Kind::request, .method = "tools/call", .id = "1", .params = call.text};
  const std::string response = co_await call_for_visit(call);
  const std::string_view result = member(response, "result"), error = member(response, "error");
  if (call.is_stopped() || (result.empty() && error.empty()))
    co_return admin::control_failure(504, "the tool has not answered in time, and may still be at work");
  admin::ControlReply reply;
  reply.body["ok"] = error.empty() && member(result, "isError") != "true";
  std::string text = text_of(member(error, "message"));
  for (Elements each(member(result, "content")); each.next();)
    if (const std::string part = text_of(member(each.value(), "text")); !part.empty())
      text.append(text.empty() ? "" : "\n").append(part);
  if (text.size() > kShownJsonLimits.max_bytes) text = "The result is longer than 1 MiB, and is not shown.";
  reply.body["text"] = text;
  if (json::value whole = shown_json(result); whole.is_object()) reply.body["result"] = std::move(whole);
  co_return reply;
}

Task<void> visit_server(Services& services, const App& app, ServerVisit& visit) {
  Result<PrincipalPtr> principal =
      services.tokens.principal_of_administrator(visit.caller.name, visit.person);
  const std::string refusal =
      principal ? "" : "you could not connect an agent: " + principal.error().message();
  if (!principal && !visit.tool.empty()) {
    visit.reply = admin::control_failure(403, refusal);
    co_return;
  }
  Call call(services, principal ? *principal : std::make_shared<const Principal>(), nullptr);
  call.address = IpAddress::parse(visit.caller.client_ip).value_or(IpAddress());
  const runtime::StopLink on_stop(services.scope.stop_token(), call.stop);
  SessionPtr session = services.make_session(services.random_key(), Session::Kind::hidden, call.principal);
  call.join(session);
  if (visit.tool.empty()) {
    co_await list_for_visit(call, app, refusal, visit.reply.body);
  } else {
    visit.reply = co_await try_for_visit(call, app, visit);
  }
  co_await end_session(services, std::move(session), 1s);
}

// As a request, so that a reload does not take the services away meanwhile. False: no endpoint has the
// server.
Task<bool> visit_on_loop(NodeState& state, runtime::Loop& loop, ServerVisit& visit) {
  for (Services* services : state.all_present_on(loop)) {
    const App* app = find_server_named(services->provider, visit.app);
    if (app == nullptr || (!visit.tool.empty() && !services->provider.has_tool(*app, visit.tool))) continue;
    Task<bool> running = services->host.run_as_request(visit_server(*services, *app, visit));
    co_return co_await std::move(running);
  }
  co_return false;
}

// An admin token stands for its maker's role, and not for their accounts at other services.
std::optional<identity::Identity> person_of_visit(const admin::ControlPlane& plane,
                                                  const admin::Caller& caller) {
  if (caller.method != "session" || !caller.person || plane.users() == nullptr) return std::nullopt;
  std::optional<admin::KnownUsers::Maker> known =
      plane.users()->maker(caller.person->provider, caller.person->subject);
  if (!known) return std::nullopt;
  const identity::Decision decision =
      plane.users()->decide(known->identity, {identity::Credential::bearer_token});
  if (decision.claims) known->identity.claims = *decision.claims;
  return std::move(known->identity);
}

std::shared_ptr<ServedGateway> find_served_gateway(const admin::ControlPlane& plane) {
  const std::shared_ptr<const gateway::Routes> routes = plane.routes();
  return std::dynamic_pointer_cast<ServedGateway>(routes ? admin::factory_of(*routes, ProviderConfig::kType)
                                                         : nullptr);
}

Task<admin::ControlReply> list_servers(admin::ControlPlane& plane, admin::ControlRequest /*request*/) {
  admin::ControlReply reply;
  json::array servers;
  if (const std::shared_ptr<ServedGateway> served = find_served_gateway(plane)) {
    co_await try_servers(served->node_state(), plane.ports().loop, true);
    const Provider& provider = served->provider();
    for (const App& app : provider.apps) servers.emplace_back(served->status_of(app));
    if (!provider.resources.empty()) reply.body["url"] = provider.resources.front().first;
  }
  reply.body["servers"] = std::move(servers);
  co_return reply;
}

Task<admin::ControlReply> serve_visit(admin::ControlPlane& plane, bool is_call,
                                      admin::ControlRequest request) {
  const std::shared_ptr<ServedGateway> served = find_served_gateway(plane);
  const App* app = served ? find_server_named(served->provider(), request.argument) : nullptr;
  if (app == nullptr)
    co_return admin::control_failure(404, "this node serves no tool server " + printable(request.argument));
  ServerVisit visit{
      .app = app->name, .caller = request.caller, .person = person_of_visit(plane, request.caller)};
  if (is_call) {
    json::object body;
    if (auto error = admin::read_checked_body(request, plane.spec(), "McpToolCall", body))
      co_return error->reply();
    visit.tool = find_string(body, "tool");
    visit.arguments = json::serialize(object_at(body, "arguments"));
  }
  NodeState& state = served->node_state();
  runtime::Loop* there = state.any_loop();
  if (there == nullptr) co_return admin::control_failure(503, "the MCP gateway is starting");
  auto running =
      runtime::run_on<bool>(plane.ports().loop, *there, [&] { return visit_on_loop(state, *there, visit); });
  const bool has_run = co_await std::move(running);
  if (!has_run) co_return admin::control_failure(409, "no endpoint of the MCP gateway offers this now");
  if (!is_call) visit.reply.body["server"] = served->status_of(*app);
  co_return std::move(visit.reply);
}

}  // namespace

void serve_server_routes(admin::RouteTable& table, admin::ControlPlane& plane) {
  table.on("GET /v1/mcp-servers", std::bind_front(list_servers, std::ref(plane)));
  table.on("GET /v1/mcp-servers/{id}", std::bind_front(serve_visit, std::ref(plane), false));
  table.on("POST /v1/mcp-servers/{id}/call", std::bind_front(serve_visit, std::ref(plane), true),
           {.max_body_bytes = kMaxTriedCallBytes});
}

}  // namespace kith::modes::mcp
