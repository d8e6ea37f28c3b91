#include "modes/mcp/methods/dispatch.h"

#include "modes/mcp/methods/calls.h"
#include "modes/mcp/methods/catalog.h"
#include "modes/mcp/methods/relay.h"
#include "modes/mcp/methods/streams.h"
#include "modes/mcp/protocol/tags.h"

namespace kith::modes::mcp {
namespace {

// A session keeps them, for servers that it meets later.
constexpr size_t kMaxCapabilitiesBytes = 8 << 10, kMaxClientInfoBytes = 1 << 10;
constexpr std::string_view kLogLevels[] = {"debug", "info",     "notice", "warning",
                                           "error", "critical", "alert",  "emergency"};

// What one of them offers is offered.
std::string merge_capabilities(std::string_view into, std::string_view from) {
  if (!is_object(into) || !is_object(from)) return std::string(into.empty() || from == "true" ? from : into);
  std::string merged(into);
  for (Elements each(from); each.next();)
    merged = with_member(merged, each.name(), merge_capabilities(member(merged, each.name()), each.value()));
  return merged;
}

Task<void> describe_app(Call& call, const App& app, Description& out) {
  // A server that is down now may be back later in the session.
  out.capabilities = R"({"tools":{},"prompts":{},"resources":{}})";
  const MonoTime now = call.services.loop.now();
  if (app.state->is_resting(now)) co_return;
  Result<Description> found = co_await describe(call, app, now + call.services.config.list_timeout);
  if (!found) co_return note_failure(call, app, found.error(), true);
  out = *std::move(found);
}

// The members that the results of `initialize` and `server/discover` have in common.
Task<std::string> describe_all(Call& call) {
  const std::vector<const App*>& apps = call.services.provider.proxies;
  std::vector<Description> descriptions(apps.size());
  runtime::Scope asking;
  for (size_t i = 0; i < apps.size(); ++i) asking.spawn(describe_app(call, *apps[i], descriptions[i]));
  co_await asking.close();
  std::string capabilities = R"({"tools":{}})", instructions;
  for (size_t i = 0; i < apps.size(); ++i) {
    for (Elements each(descriptions[i].capabilities); each.next();) {
      // The methods of an extension name no server.
      const std::string_view name = each.name();
      const bool is_routed = name == "tools" || name == "prompts" || name == "resources" ||
                             name == "logging" || name == "completions";
      if (is_object(descriptions[i].capabilities) && (is_routed || apps.size() == 1))
        capabilities =
            with_member(capabilities, name, merge_capabilities(member(capabilities, name), each.value()));
    }
    const std::string text = text_of(descriptions[i].instructions);
    if (text.empty()) continue;
    if (!instructions.empty()) instructions += "\n\n";
    if (!apps[i]->prefix.empty())
      instructions.append("About the names that begin with ").append(apps[i]->prefix).append(":\n");
    instructions += text;
  }
  const std::string result = with_member("{}", "capabilities", capabilities);
  co_return instructions.empty() ? result : with_member(result, "instructions", quote(instructions));
}

std::optional<Refusal> begin_session(Call& call, std::string_view version) {
  Services& services = call.services;
  std::string_view capabilities = member(call.message.params, "capabilities");
  std::string_view client = member(call.message.params, "clientInfo");
  if (!is_object(capabilities)) capabilities = "{}";
  if (!is_object(client) || client.size() > kMaxClientInfoBytes) client = own_implementation();
  if (capabilities.size() > kMaxCapabilitiesBytes)
    return refusal(400, kInvalidParams, "The capabilities are longer than 8 KiB.");
  if (call.session && !call.session->version().empty())
    return refusal(400, kInvalidRequest, "The session is initialized already.");
  if (!call.session && !services.config.sessions_enabled) return std::nullopt;
  if (!call.session) {
    SessionPtr session = services.add_session(services.random_key(), Session::Kind::stream, call.principal);
    if (!session || !call.join(std::move(session))) return too_many_sessions();
    call.context->exchange.response_headers().add(
        services.config.session_header, SessionId{services.node.routing_id, call.session->key}.text());
  }
  const std::string params =
      with_member(with_member("{}", "protocolVersion", quote(version)), "capabilities", capabilities);
  call.session->initialize(version, with_member(params, "clientInfo", client));
  return std::nullopt;
}

Task<void> serve_initialize(Call& call, Reply& reply) {
  const std::string_view wanted = member(call.message.params, "protocolVersion");
  std::string_view version = find_legacy_version(text_of(wanted));
  if (version.empty()) version = kLegacyVersions[0];
  const std::optional<Refusal> refused =
      is_string(wanted) ? begin_session(call, version)
                        : refusal(400, kInvalidParams, "The params need a protocolVersion.");
  if (refused) co_return co_await reply.refuse(call.message.id, *refused);
  std::string result = co_await describe_all(call);
  result =
      with_member(with_member(result, "protocolVersion", quote(version)), "serverInfo", own_implementation());
  co_await finish_with_result(call, reply, result);
}

Task<void> serve_discover(Call& call, Reply& reply) {
  std::string result = co_await describe_all(call);
  result = with_member(result, "supportedVersions", supported_versions());
  result = with_member(with_member(result, "ttlMs", "0"), "cacheScope", R"("private")");
  result = with_member(result, "_meta", with_member("{}", kMetaServerInfo, own_implementation()));
  co_await finish_with_result(call, reply, result);
}

// A server that does not log refuses it, which is no matter.
Task<void> set_level_at(Call& call, const App& app) {
  const MonoTime deadline = call.services.loop.now() + call.services.config.list_timeout;
  const Result<Answer> answer = co_await ask(call, app, call.message.method, call.message.params, deadline);
  if (!answer) note_failure(call, app, answer.error(), true);
}

Task<void> serve_set_level(Call& call, Reply& reply) {
  if (std::ranges::count(kLogLevels, text_of(member(call.message.params, "level"))) == 0) {
    const Refusal invalid = refusal(200, kInvalidParams, "The level is not known.");
    co_return co_await reply.refuse(call.message.id, invalid);
  }
  runtime::Scope setting;
  for (const App* app : call.services.provider.proxies) {
    const LinkPtr link = call.session ? call.session->link(app->tag) : nullptr;
    if (link && !link->is_modern) setting.spawn(set_level_at(call, *app));
  }
  co_await setting.close();
  co_await finish_with_result(call, reply, "{}");
}

// Which server a message is for, and the message for it. "" for a tag: all.
std::optional<Untagged> address_message(Call& call) {
  const Message& message = call.message;
  if (message.kind == Message::Kind::response) {
    std::optional<Untagged> to = untag_id(message.id);
    if (to)
      to->value = message.error.empty() ? format_result(to->value, message.result)
                                        : format_error(to->value, message.error);
    return to && !to->app_tag.empty() ? to : std::nullopt;
  }
  if (message.method == "notifications/progress") {
    const std::string_view token = member(message.params, "progressToken");
    std::optional<Untagged> to = untag_id(token);
    if (to) to->value = format_request({}, message.method, spliced(message.params, token, to->value));
    return to && !to->app_tag.empty() ? to : std::nullopt;
  }
  // Each server was told so when its own session began.
  if (message.method == "notifications/initialized") return std::nullopt;
  Untagged to{"", format_request({}, message.method, message.params)};
  if (message.method != "notifications/cancelled") return to;
  to.app_tag = call.session->cancel(member(message.params, "requestId"));
  // A request whose stream was cut is no longer known here. A server ignores an id that it does not know.
  return to;
}

}  // namespace

Task<void> serve_request(Call& call, Reply& reply) {
  const std::string& method = call.message.method;
  const std::string_view version = call.is_modern ? kModernVersion
                                   : call.session ? call.session->version()
                                                  : "";
  call.services.count_request(method, version);
  if (call.is_modern) {
    if (method == "server/discover") return serve_discover(call, reply);
    if (method == "subscriptions/listen") return serve_listen(call, reply);
  } else {
    if (method == "initialize") return serve_initialize(call, reply);
    if (method == "ping") return finish_with_result(call, reply, "{}");
    if (call.session && version.empty())
      return reply.refuse(call.message.id, refusal(400, kInvalidRequest, "The session is not initialized."));
    if (method == "logging/setLevel") return serve_set_level(call, reply);
  }
  const bool is_of_other_era = call.is_modern
                                   ? method == "resources/subscribe" || method == "resources/unsubscribe"
                                   : method == "server/discover" || method == "subscriptions/listen";
  if (is_of_other_era)
    return reply.refuse(call.message.id,
                        refusal(call.is_modern ? 404 : 200, kMethodNotFound, "Method not found"));
  if (const ListKind* kind = find_list_kind(method)) return serve_list(call, reply, *kind);
  return serve_call(call, reply);
}

Task<void> pass_on(Call& call) {
  if (!call.has_own_session()) co_return;
  // The stream of the SSE transport waits for this before it listens to the servers.
  if (call.message.method == "notifications/initialized" && call.session->kind == Session::Kind::sse) {
    if (const std::shared_ptr<Outbox> outbox = call.session->outbox()) outbox->wake();
  }
  const std::optional<Untagged> to = address_message(call);
  if (!to) co_return;
  runtime::Scope telling;
  for (const LinkPtr& link : call.session->links()) {
    const App* app = call.services.provider.find_by_tag(link->app_tag);
    if (app != nullptr && (to->app_tag.empty() || to->app_tag == app->tag))
      telling.spawn(tell(call, *app, link, to->value));
  }
  co_await telling.close();
}

}  // namespace kith::modes::mcp
