#include "modes/mcp/methods/calls.h"

#include "base/utf8.h"
#include "http/chars.h"
#include "modes/mcp/access/admission.h"
#include "modes/mcp/access/metering.h"
#include "modes/mcp/access/offers.h"
#include "modes/mcp/access/task_owners.h"
#include "modes/mcp/bridge/rest.h"
#include "modes/mcp/methods/catalog.h"
#include "modes/mcp/methods/gate.h"
#include "modes/mcp/methods/handover.h"
#include "modes/mcp/methods/prompt.h"
#include "modes/mcp/methods/references.h"
#include "modes/mcp/methods/relay.h"
#include "modes/mcp/methods/rest_request.h"
#include "modes/mcp/methods/views.h"
#include "modes/mcp/plane_link.h"
#include "modes/mcp/protocol/qualifiers.h"
#include "modes/mcp/resource.h"
#include "modes/mcp/services.h"
#include "telemetry/tracer.h"

namespace kith::modes::mcp {
namespace {

// A span for each call of a tool, a prompt or a resource, below that of its HTTP request. Its name and its
// attributes follow OpenTelemetry's conventions for MCP. Arguments and results are never recorded.
// Does nothing unless the request's trace is recorded.
void record_call_span(const Call& call, const App& app, const Target& target, const CallOutcome& outcome) {
  constexpr size_t kMaxShownBytes = 256, kSpanIdDigits = 16;
  const Services& services = call.services;
  if (services.node.tracer == nullptr) return;
  // The call may outlive its HTTP request, but keeps the header that names that request's span.
  const std::string_view parent = call.trace_headers.get("traceparent");
  const std::string_view trace_id = gateway::TraceContext::id_of(parent);
  if (trace_id.empty() || !parent.ends_with("-01")) return;
  const bool is_resource = target.kind == Target::Kind::resource;
  // A URI's query may hold a secret.
  const std::string whole =
      is_resource ? target.name.substr(0, target.name.find('?')) : app.shown_name(target.kind, target.name);
  const std::string_view shown = utf8_prefix(whole, kMaxShownBytes);
  std::string name = call.message.method;
  std::vector<Field> attributes;
  attributes.emplace_back("mcp.method.name", std::string_view(call.message.method));
  if (is_resource) attributes.emplace_back("mcp.resource.uri", shown);
  if (target.kind == Target::Kind::tool || target.kind == Target::Kind::prompt) {
    name.append(" ").append(shown);
    attributes.emplace_back(target.kind == Target::Kind::tool ? "gen_ai.tool.name" : "gen_ai.prompt.name",
                            shown);
  }
  const bool is_error =
      outcome.result == "tool_error" || outcome.result == "error" || outcome.result == "failed";
  if (is_error) attributes.emplace_back("error.type", outcome.result);
  attributes.emplace_back("kith.app", std::string_view(app.name));
  attributes.emplace_back("kith.decision", outcome.decision);
  attributes.emplace_back("kith.reason", outcome.reason);
  const std::string span_id = services.random_key().hex().substr(0, kSpanIdDigits);
  const Duration length = services.loop.now() - call.started;
  const WallTime start = services.loop.wall_now() - std::chrono::duration_cast<WallTime::duration>(length);
  services.node.tracer->record({.trace_id = trace_id,
                                .span_id = span_id,
                                .parent_id = parent.substr(parent.size() - kSpanIdDigits - 3, kSpanIdDigits),
                                .name = name,
                                .start = start,
                                .length = length,
                                .is_error = is_error,
                                .attributes = attributes});
}

// A target, and where its name stands in the params.
struct Named {
  Target target;
  std::string_view literal;
  std::string task;            // the server's own id, as JSON, when the literal is a task's
  bool was_qualified = false;  // its URI
};

Named read_target(const Message& message) {
  Named named;
  Target& target = named.target;
  std::string_view holder = message.params;
  const std::string& method = message.method;
  if (method == "tools/call" || method == "prompts/get") {
    target.kind = method == "tools/call" ? Target::Kind::tool : Target::Kind::prompt;
    for (Elements each(holder); each.next();) {
      if (each.name() == "name") named.literal = each.value();
      if (each.name() == "arguments") target.arguments = each.value() == "null" ? "" : each.value();
    }
    target.name = text_of(named.literal);
    return named;
  }
  if (method == "resources/read" || method == "resources/directory/read" || method == "resources/subscribe" ||
      method == "resources/unsubscribe") {
    target.kind = Target::Kind::resource;
  } else if (method == "completion/complete") {
    holder = member(holder, "ref");
    target.kind =
        text_of(member(holder, "type")) == "ref/prompt" ? Target::Kind::prompt : Target::Kind::resource;
    target.is_listing = true;  // it is for arguments that are still being typed
  } else {
    target.kind = Target::Kind::method;
    target.name = method;
    return named;
  }
  named.literal = member(holder, target.kind == Target::Kind::resource ? "uri" : "name");
  target.name = text_of(named.literal);
  return named;
}

Refusal unknown_target(const Call& call, const Target& target) {
  if (target.kind == Target::Kind::method && target.name.starts_with("tasks/") &&
      call.services.provider.proxies.size() > 1 && !member(call.message.params, "taskId").empty())
    return refusal(200, kInvalidParams, "Task not found");
  if (target.kind == Target::Kind::method)
    return refusal(call.is_modern ? 404 : 200, kMethodNotFound, "Method not found");
  if (target.kind != Target::Kind::resource)
    return refusal(200, kInvalidParams,
                   std::string("Unknown ").append(to_string(target.kind)).append(": ") + target.name);
  Refusal refused = refusal(200, call.is_modern ? kInvalidParams : kResourceNotFound, "Resource not found");
  refused.data = with_member("{}", "uri", quote(target.name));
  return refused;
}

// A denied tool is an error of the tool, since that is what a model gets to read.
Task<void> deny(Call& call, Reply& reply, const Target& target, const Decision& decision,
                const std::string& offered_link = "") {
  if (decision.verdict == Decision::Verdict::insufficient_scope)
    return reply.refuse(call.message.id,
                        insufficient_scope(*call.principal, decision.scopes, decision.message));
  const bool has_message = !decision.message.empty() && is_utf8(decision.message);
  std::string message = has_message ? decision.message : "Access denied by policy.";
  if (!offered_link.empty()) message += " The user can ask for access by opening " + offered_link;
  if (target.kind == Target::Kind::tool) return finish_with_result(call, reply, text_result(message, true));
  return reply.refuse(call.message.id, refusal(200, kAccessDenied, std::move(message)));
}

void note_refusal(Call& call, const App& app, const Target& target, std::string_view decision,
                  std::string_view reason) {
  const CallOutcome outcome{decision, reason, ""};
  call.services.auditor.record(call, app, target, outcome);
  record_call_span(call, app, target, outcome);
  if (call.context == nullptr) return;
  call.context->decision = decision;
  call.context->reason = reason;
}

// A modern client's Mcp-Param-* are checked and passed on. For a legacy client they are made.
Task<std::optional<Refusal>> mirror_arguments(Call& call, const App& app, const Target& tool,
                                              http::Headers& out) {
  std::optional<Refusal> refused;
  // The client's headers still have what a guardrail has taken out of the arguments.
  if (call.metering != nullptr && call.metering->has_rewritten_arguments()) {
    const auto known = co_await mirrored_arguments(call, app, tool.name);
    if (known) refused = add_param_headers(out, tool.arguments, *known);
    co_return refused;
  }
  if (call.is_modern) {
    for (const http::Header& header : call.context->request().headers)
      if (is_param_header(header)) out.add(header);
  }
  // A legacy server would not miss a header, so that is for the gateway to refuse.
  const bool needs_all = call.is_modern && app.state->mirrors_arguments.load() &&
                         app.state->era(call.services.loop.now()) == ServerState::Era::legacy;
  if (call.is_modern ? out.empty() && !needs_all : !app.state->refuses_initialize.load()) co_return refused;
  const auto mirrored = co_await mirrored_arguments(call, app, tool.name);
  if (mirrored && call.is_modern) refused = check_param_headers(out, tool.arguments, *mirrored, needs_all);
  if (mirrored && !call.is_modern) refused = add_param_headers(out, tool.arguments, *mirrored);
  co_return refused;
}

Task<std::string_view> pass_to_server(Call& call, Reply& reply, const App& app, const Named& named) {
  const Message& message = call.message;
  // The name is written anew, so the server reads what the policy read.
  std::string params = named.literal.empty()
                           ? std::string(message.params)
                           : spliced(message.params, named.literal,
                                     named.task.empty() ? quote(named.target.name) : named.task);
  if (call.metering != nullptr && call.metering->has_rewritten_arguments())
    params = with_member(params, "arguments", named.target.arguments);
  if (call.metering != nullptr && !call.metering->input_responses().empty())
    params = with_member(params, "inputResponses", call.metering->input_responses());
  if (Edit own = unmark_related_task(call, app, params)) params = *std::move(own);
  Outgoing request;
  request.method = message.method;
  request.params = params;
  request.id = message.id;
  if (named.target.kind == Target::Kind::tool) {
    request.http.terms = &app.terms_for(named.target.name);
    const std::optional<Refusal> refused =
        co_await mirror_arguments(call, app, named.target, request.http.headers);
    if (refused) {
      co_await reply.refuse(message.id, *refused);
      co_return "error";
    }
  }
  if (call.has_own_session()) call.session->note_target(call.in_flight, app.tag);
  if (call.has_own_session() && message.method == "resources/subscribe")
    call.session->note_subscription(call.context != nullptr ? gateway::opa_http_input(*call.context)
                                                            : call.http_input);
  if (call.has_own_session() && message.method.ends_with("subscribe"))
    call.session->set_subscribed({app.name, named.target.name, named.was_qualified},
                                 message.method == "resources/subscribe");
  co_return co_await relay_to_server(call, reply, app, request, named.was_qualified);
}

// A server that is lenient about a method's spelling must not take "Tools/Call" for a call that no policy
// saw.
bool is_extension_method(std::string_view method) {
  const std::string folded = fold_member_name(method);
  for (const std::string_view core :
       {"tools/", "prompts/", "resources/", "completion/", "logging/", "notifications/", "subscriptions/"})
    if (folded.starts_with(core)) return false;
  return folded != "initialize" && folded != "ping" && folded != "server/discover" &&
         http::chars::all(method, http::chars::kVisible);
}

// The method of an extension names no server, unless it has a task's id.
const App* find_extension_app(const Call& call, Named& named) {
  const Provider& provider = call.services.provider;
  if (!is_extension_method(call.message.method)) return nullptr;
  const std::string_view id = member(call.message.params, "taskId");
  if (std::optional<Untagged> task = unmark_task(id)) {
    if (const App* app = provider.find_by_tag(task->app_tag); app != nullptr && !app->is_bridge) {
      named.literal = id;
      named.task = std::move(task->value);
      return app;
    }
  }
  return provider.proxies.size() == 1 ? provider.proxies.front() : nullptr;
}

// Returns the app that the URI's qualifier names, or null. If there is one, the target becomes the URI that
// its server knows.
const App* find_qualified_app(const Provider& provider, Named& named) {
  std::optional<QualifiedUri> qualified = unmark_uri(named.target.name);
  named.was_qualified = qualified.has_value();
  const App* app = qualified ? provider.find_proxy(qualified->app_name) : nullptr;
  if (app != nullptr) named.target.name = std::move(qualified->uri);
  return app;
}

// False when the endpoint does not have the tool.
bool take_own_name(const Provider& provider, const App& app, Target& target) {
  if (target.kind != Target::Kind::tool && target.kind != Target::Kind::prompt) return true;
  std::string own = app.own_name(target.kind, target.name);
  if (own.empty() || (target.kind == Target::Kind::tool && !provider.has_tool(app, own))) return false;
  target.name = std::move(own);
  return true;
}

// Before the policy reads them. `kept` holds the new params.
void unmark_arguments(Call& call, std::string& kept) {
  const std::vector<const App*>& proxies = call.services.provider.proxies;
  const std::string_view params = call.message.params;
  if (proxies.size() <= 1 || !may_have_qualifiers(params)) return;
  const std::string_view arguments = member(params, "arguments");
  if (arguments.empty()) return;
  std::string plain(arguments);
  for (const App* app : proxies) plain = without_qualifiers(plain, app->name);
  kept = spliced(params, arguments, plain);
  call.message.params = kept;
}

// Of a bridge, before the policy reads them. `kept` holds the new arguments.
void take_own_arguments(const App& app, Target& target, std::string& kept) {
  const ApiPtr api = app.api();
  std::optional<std::string> own = api ? with_own_names(*api, target.name, target.arguments) : std::nullopt;
  if (!own) return;
  kept = *std::move(own);
  target.arguments = kept;
}

// False when it has responded.
Task<bool> check_pinned(Call& call, Reply& reply, const App& app, const Target& tool) {
  const Result<bool> is_approved = co_await is_approved_tool(call, app, tool.name);
  if (is_approved && *is_approved) co_return true;
  if (!is_approved) call.cause = "The server has not listed its tools, so this one could not be checked";
  note_refusal(call, app, tool, "deny", "not pinned");
  if (!is_approved) {
    co_await relay_failure(call, reply, app, is_approved.error());
    co_return false;
  }
  Decision withheld;
  withheld.message =
      "This tool is unknown, new or changed. It is withheld until an administrator has approved it.";
  const PlaneLink* plane = call.services.node.stores.service<PlaneLink>();
  if (const std::string_view cause = plane != nullptr ? plane->why_unpinnable(app.name, tool.name) : "";
      !cause.empty())
    withheld.message = std::string("This tool is withheld, and nobody can approve it: ").append(cause) + ".";
  co_await deny(call, reply, tool, withheld);
  co_return false;
}

// False when it has responded.
Task<bool> check_task(Call& call, Reply& reply, const App& app, Named& named) {
  const std::string_view given = member(call.message.params, "taskId");
  const std::string_view id = named.task.empty() ? given : named.task;
  const std::optional<Refusal> refused = co_await check_task_owner(call, app, id);
  if (refused) {
    note_refusal(call, app, named.target, "deny", "not the caller's task");
    co_await reply.refuse(call.message.id, *refused);
    co_return false;
  }
  if (Edit own = unbind_task(call, app, id)) {
    named.literal = given;
    named.task = *std::move(own);
  }
  co_return true;
}

Task<void> refuse_over_limit(Call& call, Reply& reply, const App& app, const Target& target, int64_t wait) {
  note_refusal(call, app, target, "limited", "too many requests");
  call.services.node.counters.rate_limited.add();
  Refusal limited =
      refusal(429, kServerError, "Too many calls. Try again in " + std::to_string(wait) + " s.");
  limited.retry_after_seconds = wait;
  return reply.refuse(call.message.id, limited);
}

Task<void> refuse_metered(Call& call, Reply& reply, const App& app, const Target& target, const Error& why) {
  const bool is_of_budget = why.code() == Code::limit;
  call.cause = is_of_budget ? why.message() : "A guardrail has refused the call.";
  note_refusal(call, app, target, is_of_budget ? "limited" : "deny", is_of_budget ? "budget" : "guardrail");
  Decision refused;
  refused.message = why.message();
  co_await deny(call, reply, target, refused);
}

// What follows once the policies, and perhaps a person, have allowed the call.
Task<void> serve_allowed(Call& call, Reply& reply, const App& app, Named& named,
                         std::optional<CallMetering>& metering, std::string_view reason) {
  Target& target = named.target;
  const std::optional<int64_t> wait = co_await take_limits(call, app, target);
  if (wait) co_return co_await refuse_over_limit(call, reply, app, target, *wait);
  if (target.kind == Target::Kind::method) {
    const bool is_open = co_await check_task(call, reply, app, named);
    if (!is_open) co_return;
  }
  if (app.is_metered || (call.principal->api_key && target.kind == Target::Kind::tool)) {
    Result<void> admitted;
    if (!metering) admitted = co_await metering.emplace(call, app).begin(target);
    if (admitted) admitted = co_await metering->admit();
    if (!admitted) co_return co_await refuse_metered(call, reply, app, target, admitted.error());
  }
  if (call.approval != nullptr) {
    const std::string_view why_not = co_await call.approval->spend();
    if (!why_not.empty()) co_return note_refusal(call, app, target, "deny", why_not);
  }
  call.reply = &reply;
  Task<std::string_view> relaying =
      app.is_bridge ? relay_to_api(call, reply, app, target) : pass_to_server(call, reply, app, named);
  CallOutcome outcome;
  outcome.decision = "allow";
  outcome.reason = reason;
  outcome.result = co_await std::move(relaying);
  if (metering) metering->settle(outcome.result);
  call.services.auditor.record(call, app, target, outcome);
  record_call_span(call, app, target, outcome);
}

}  // namespace

Task<void> serve_call(Call& call, Reply& reply) {
  const Provider& provider = call.services.provider;
  const std::string_view id = call.message.id;
  const bool has_answer = has_prompt_answer(call);
  std::optional<Handover> handover;
  if (has_answer || call.has_accepted_prompt) handover.emplace(call, reply);
  if (has_answer) co_await take_prompt_answer(call);
  if (handover && handover->is_due()) co_return co_await handover->carry_out();
  if (const App* connecting = find_connect_tool(call))
    co_return co_await serve_connect_tool(call, reply, *connecting);
  std::string params;
  unmark_arguments(call, params);
  Named named = read_target(call.message);
  Target& target = named.target;
  if (target.name.empty() || !(target.arguments.empty() || is_object(target.arguments))) {
    const Refusal invalid =
        refusal(200, kInvalidParams, "The params need a name or a URI, and arguments are an object.");
    co_return co_await reply.refuse(id, invalid);
  }
  const App* app = target.kind == Target::Kind::method ? find_extension_app(call, named) : nullptr;
  if (app == nullptr && call.message.method == "skills/get") {
    const std::string uri = text_of(member(call.message.params, "uri"));
    app = co_await find_app(call, Target::Kind::resource, uri);
  }
  if (target.kind == Target::Kind::resource) app = find_qualified_app(provider, named);
  if (target.kind != Target::Kind::method && !named.was_qualified)
    app = co_await find_app(call, target.kind, target.name);
  if (app != nullptr && !take_own_name(provider, *app, target)) app = nullptr;
  if (app == nullptr && target.kind == Target::Kind::tool) {
    const Result<const App*> of_view = co_await find_app_of_view(call, target.name);
    if (!of_view) {
      call.services.auditor.record_unknown(call, target);
      const Refusal unclear = refusal(200, kInvalidParams, of_view.error().message());
      co_return co_await reply.refuse(id, unclear);
    }
    app = *of_view;
  }
  if (app == nullptr) {
    if (target.kind != Target::Kind::method) call.services.auditor.record_unknown(call, target);
    const Refusal unknown = unknown_target(call, target);
    co_return co_await reply.refuse(id, unknown);
  }
  std::string arguments;
  take_own_arguments(*app, target, arguments);

  ViewJudge views(call, *app);
  const Decision decision = co_await views.decide(target);
  if (!decision.allows()) {
    if (call.services.auditor.has_history()) call.cause = app->policies.cause_of(decision);
    note_refusal(call, *app, target, "deny", decision.reason);
    const std::string link = ToolOffers(call, *app).link_for(target);
    co_return co_await deny(call, reply, target, decision, link);
  }
  const Allowed allowed{app, target, decision.approval};
  const OpenToJudgement open(call, std::span(&allowed, 1));
  const bool needs_pin = app->settings.pins_tools && target.kind == Target::Kind::tool;
  if (needs_pin) {
    const bool is_pinned = co_await check_pinned(call, reply, *app, target);
    if (!is_pinned) co_return;
  }
  std::optional<CallMetering> metering;
  // The person approves what the server will get, and is not asked about a call that is blocked anyway.
  if (decision.approval != nullptr && app->settings.is_guarded()) {
    const std::optional<int64_t> wait = take_attempt(call, *app, target);
    if (wait) co_return co_await refuse_over_limit(call, reply, *app, target, *wait);
    const Result<void> begun = co_await metering.emplace(call, *app).begin(target);
    if (!begun) co_return co_await refuse_metered(call, reply, *app, target, begun.error());
  }
  std::unique_ptr<ApprovalGate> gate;
  if (decision.approval != nullptr) {
    if (const std::string fault = why_unfit_for_approval(*app, target); !fault.empty()) {
      note_refusal(call, *app, target, "deny", "invalid arguments");
      const std::string result = text_result(fault, true);
      co_return co_await finish_with_result(call, reply, result);
    }
    gate = std::make_unique<ApprovalGate>(call, reply, *app, target, *decision.approval);
    const std::string_view why_not = co_await gate->check();
    if (!why_not.empty()) co_return note_refusal(call, *app, target, "deny", why_not);
    if (handover && handover->is_due()) co_return co_await handover->carry_out();
  }
  // The tool may have changed, or lost its pin, while the call waited for the person.
  if (needs_pin && gate && gate->has_waited()) {
    const bool is_still_pinned = co_await check_pinned(call, reply, *app, target);
    if (!is_still_pinned) co_return;
  }
  call.approval = gate.get();
  const std::string_view reason = gate ? "approved" : std::string_view(decision.reason);
  co_await serve_allowed(call, reply, *app, named, metering, reason);
  call.approval = nullptr;
  if (gate) co_await gate->release_process();
}

}  // namespace kith::modes::mcp
