#include "modes/llm/serving/front.h"

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "base/text.h"
#include "base/text_search.h"
#include "gateway/health.h"
#include "gateway/login_notes.h"
#include "gateway/policy/access.h"
#include "gateway/router.h"
#include "gateway/tokens/possession.h"
#include "modes/llm/alerts/endings.h"
#include "modes/llm/level_table.h"
#include "modes/llm/personal/app_callers.h"
#include "modes/llm/personal/key_rows.h"
#include "modes/llm/rows/auth_key.h"
#include "modes/llm/rows/user_path.h"
#include "modes/llm/serving/budget_watch.h"
#include "modes/llm/serving/call_report.h"
#include "modes/llm/serving/cloud_front.h"
#include "modes/llm/serving/cors.h"
#include "modes/llm/serving/discovery.h"
#include "modes/llm/serving/endpoints.h"
#include "modes/llm/serving/gemini_front.h"
#include "modes/llm/serving/model_api.h"
#include "modes/llm/serving/objects/routes.h"
#include "modes/llm/serving/price_schedule.h"
#include "modes/llm/serving/provider_http.h"

namespace kith::modes::llm {
namespace {

using dialects::ApiError;
using dialects::Dialect;
using dialects::Operation;

// Below /p/ it is passed on as it is.
constexpr std::string_view kInputTokensPath = "/responses/input_tokens";

constexpr std::string_view kExpiredKeyReason = "key expired";

struct InferenceRoute {
  std::string_view path;  // below the version
  Dialect dialect;
  Operation operation;
};

constexpr std::array<InferenceRoute, 5> kInferenceRoutes = {{
    {"/chat/completions", Dialect::chat, Operation::generate},
    {"/responses", Dialect::responses, Operation::generate},
    {"/messages", Dialect::messages, Operation::generate},
    {"/messages/count_tokens", Dialect::messages, Operation::count_tokens},
    {"/embeddings", Dialect::chat, Operation::embed},
}};

const InferenceRoute* find_inference_route(std::string_view path) {
  for (const InferenceRoute& route : kInferenceRoutes)
    if (route.path == path) return &route;
  return nullptr;
}

// A request's path, taken apart.
struct Address {
  bool is_passthrough = false;
  std::string_view provider;
  std::string_view rest;  // below the version or the provider, without a slash at the end
};

Address address_of(std::string_view path) {
  while (path.ends_with('/')) path.remove_suffix(1);
  if (!gateway::path_under(path, "/p", gateway::Case::counts)) {
    // As Azure has them.
    if (path.starts_with("/openai/") && !path.starts_with("/openai/deployments")) path.remove_prefix(7);
    if (path.starts_with("/anthropic/v1/")) path.remove_prefix(10);
    // OpenAI's SDK expects the version in the base URL, and Anthropic's adds it. Users mix them up.
    for (int count = 0; count < 2 && path.starts_with("/v1/"); ++count) path.remove_prefix(3);
    return {.rest = path};
  }
  path.remove_prefix(std::min<size_t>(path.size(), 3));
  const size_t slash = std::min(path.find('/'), path.size());
  return {true, path.substr(0, slash), path.substr(slash)};
}

// base_url has the version, and the SDKs of Anthropic and Google add it too. Azure's adds /openai.
std::string_view without_version(std::string_view rest, const Provider& provider) {
  const std::string_view base = provider.base.target.path;
  const std::string_view last = base.substr(std::min(base.rfind('/'), base.size()));
  for (const std::string_view prefix : {std::string_view(provider.type->has_deployments ? "/openai" : ""),
                                        last.starts_with("/v") ? last : ""})
    if (rest.starts_with(prefix) && rest.substr(prefix.size()).starts_with('/'))
      rest.remove_prefix(prefix.size());
  // Each of Google's SDKs adds a version of its own choice.
  if (provider.type->dialect == Dialect::gemini && last.starts_with("/v1"))
    for (const std::string_view version : {"/v1/", "/v1beta/", "/v1alpha/"})
      if (rest.starts_with(version)) return rest.substr(version.size() - 1);
  return rest;
}

Dialect dialect_of(const Address& address, const http::Headers& headers) {
  if (const InferenceRoute* route = find_inference_route(address.rest)) return route->dialect;
  if (address.rest == kCompactionPath || address.rest == kInputTokensPath) return Dialect::responses;
  if (!address.is_passthrough && is_gemini_route(address.rest)) return Dialect::gemini;
  if (const auto cloud = dialects::find_cloud_route(address.rest); cloud && !address.is_passthrough)
    return cloud->dialect();
  return address.rest.starts_with("/messages") || headers.find("anthropic-version") ? Dialect::messages
                                                                                    : Dialect::chat;
}

std::optional<std::string> user_path_of(const Caller& caller, const http::Headers& headers) {
  if (!caller.user_path.empty()) return caller.user_path;
  for (const http::Header& header : headers) {
    if (!header.is("X-Kith-User-Path") && !header.is("X-Aurora-User-Path") && !header.is("X-User-Path"))
      continue;
    Result<std::string> path = canonical_user_path(header.value);
    return path ? std::optional(std::move(*path)) : std::nullopt;
  }
  return "/";
}

http::Headers one_header(std::string_view name, std::string_view value) {
  http::Headers headers;
  headers.add(name, value);
  return headers;
}

bool has_token(const http::Header& header) {
  const std::string_view value = credential_in(header);
  return value.starts_with(kOpaqueAccessTokenPrefix) || std::ranges::count(value, '.') == 2;
}

runtime::Task<void> refuse_method(CallContext& ctx, std::string_view allowed) {
  std::string message = "This route takes " + std::string(allowed) + " only.";
  // On 426 Codex turns to HTTP at once, and on any other status only after five retries.
  const bool is_upgrade = !ctx.context.request().upgrade.empty();
  if (is_upgrade) message += " The gateway serves no WebSocket: ask for a stream over HTTP.";
  const int status =
      is_upgrade && config::holds(llm_rule("websocket_status_426"), ctx.services.config.compatibility) ? 426
                                                                                                       : 405;
  return send_error(ctx.context, ctx.dialect, {status, std::move(message), "", ""},
                    one_header("Allow", allowed));
}

runtime::Task<void> refuse_route(CallContext& ctx, std::string message) {
  return send_error(ctx.context, ctx.dialect, {404, std::move(message), "unknown_route", ""});
}

// The routes that the gateway knows are served as such below /p/ too, so limits and guardrails hold there.
runtime::Task<void> route_passthrough(CallContext& ctx, const Address& address) {
  const http::RequestHead& request = ctx.context.request();
  const LlmConfig& config = ctx.services.config;
  if (!config.passes_through) return refuse_route(ctx, "Passthrough is turned off at this gateway.");
  const auto covers_caller = [&ctx](const std::string& scope) {
    return is_within_path(ctx.user_path, scope);
  };
  if (std::ranges::none_of(config.passthrough_user_paths, covers_caller))
    return ctx.refuse({403,
                       "Passthrough is not open to the user path " + printable(ctx.user_path) +
                           ". To open it, an administrator lists that path or one above it in "
                           "llm.passthrough.userPaths.",
                       "passthrough_denied", ""});
  const Provider* provider = ctx.catalog->usable_provider(address.provider);
  if (const Provider* known = ctx.catalog->providers.find(address.provider);
      known != nullptr && known->problem == kCannotUnseal)
    return refuse_route(ctx, "The provider " + known->name + " is not in use: " + known->problem + ".");
  if (provider == nullptr || provider->is_stand_in())
    return refuse_route(ctx, "There is no provider " + printable(address.provider) + " to pass a call to.");
  const Strings& types = config.passthrough_types;
  if (!types.empty() && std::ranges::count(types, provider->config.type) == 0)
    return refuse_route(ctx,
                        "Passthrough is turned off for providers of the type " + provider->config.type + ".");
  const std::string_view rest = without_version(address.rest, *provider);
  if (request.target.is_ambiguous || request.method == "TRACE" || !request.upgrade.empty())
    return ctx.refuse({400, "A path with an encoded slash, TRACE and upgrades are not passed on.", "", ""});
  const InferenceRoute* route = find_inference_route(rest);
  if (route != nullptr && request.method == "POST") {
    ctx.dialect = route->dialect;
    return serve_inference(ctx, route->operation, provider->name);
  }
  if (const std::optional<ObjectRoute> object = find_object_route(rest)) {
    if (names_stored_object(ctx, *object)) return serve_objects(ctx, *object);
    if (lists_stored_objects(ctx, *provider, *object)) return serve_unowned(ctx, *provider, rest);
  }
  constexpr std::string_view kResponses = "/responses/";
  // Anywhere in the path, since a base_url may end before the version.
  const size_t at = ifind(rest, kResponses);
  if (at != std::string::npos && (request.method != "POST" || rest.ends_with("/cancel")))
    return serve_stored_response(ctx, rest.substr(at + kResponses.size()));
  return serve_passthrough(ctx, *provider, rest);
}

// For a route that is not served.
std::string way_around(std::string_view rest, std::string base) {
  base.resize(base.find_last_not_of('/') + 1);
  if (rest.starts_with("/realtime"))
    return "The gateway does not serve the Realtime API. Connect to the provider itself. For recorded "
           "speech, use " +
           base + "/v1/audio/transcriptions.";
  if (rest.starts_with("/openai/deployments"))
    return "The gateway does not serve this operation of a deployment. Use OpenAI's client with the base "
           "URL " +
           base + "/v1, and PROVIDER/DEPLOYMENT as the model.";
  return "The gateway does not serve " + printable(rest) + " itself. " + base + "/p/PROVIDER" +
         printable(rest) + " passes the call to one provider.";
}

runtime::Task<void> route(CallContext& ctx, const Address& address) {
  const http::RequestHead& request = ctx.context.request();
  if (is_in_a_loop(request))
    return ctx.refuse({508, "The base_url of a provider leads back to this gateway.", "loop_detected", ""});
  if (address.is_passthrough) return route_passthrough(ctx, address);
  const std::string_view rest = address.rest;
  if (!ctx.services.config.serves_messages && gateway::path_under(rest, "/messages", gateway::Case::counts))
    return refuse_route(ctx, "The Messages API is turned off at this gateway.");
  if (asks_for_gemini_models(request, rest)) return serve_gemini_models(ctx, rest);
  if (is_gemini_route(rest)) return serve_gemini(ctx, rest);
  if (rest == kInputTokensPath)
    return request.method == "POST" ? serve_inference(ctx, Operation::count_tokens, "")
                                    : refuse_method(ctx, "POST");
  if (rest == kCompactionPath)
    return request.method == "POST" ? serve_compaction(ctx) : refuse_method(ctx, "POST");
  if (const InferenceRoute* found = find_inference_route(rest))
    return request.method == "POST" ? serve_inference(ctx, found->operation, "") : refuse_method(ctx, "POST");
  if (rest == "/models" || rest.starts_with("/models/"))
    return request.method == "GET" ? serve_models(ctx, rest.substr(std::min<size_t>(rest.size(), 8)))
                                   : refuse_method(ctx, "GET");
  if (rest == "/kith/limits") return request.method == "GET" ? serve_limits(ctx) : refuse_method(ctx, "GET");
  if (rest.starts_with("/responses/")) return serve_stored_response(ctx, rest.substr(11));
  if (const std::optional<ObjectRoute> object = find_object_route(rest)) return serve_objects(ctx, *object);
  if (std::optional<dialects::CloudRoute> cloud = dialects::find_cloud_route(rest))
    return request.method == "POST" ? serve_cloud_client(ctx, std::move(*cloud)) : refuse_method(ctx, "POST");
  if (is_model_api(rest))
    return request.method == "POST" ? serve_model_api(ctx, rest) : refuse_method(ctx, "POST");
  return refuse_route(ctx, way_around(rest, ctx.services.config.base_path));
}

// A client retries after an error event, and may take a broken connection for the end of the answer.
runtime::Task<void> announce_last_moment(Services& services) {
  constexpr Duration kLead = 300ms, kTick = 500ms;
  while (services.loop.now() < services.health.drain_deadline() - kLead) {
    const MonoTime next = std::min(services.loop.now() + kTick, services.health.drain_deadline() - kLead);
    auto sleeping = runtime::sleep_until(services.loop, next, services.scope.stop_token());
    const bool has_slept = co_await std::move(sleeping);
    if (!has_slept) co_return;
    if (services.call_count > 0) continue;
    auto waiting = services.call_began.wait_until(services.loop, kNever, services.scope.stop_token());
    const bool has_call = co_await std::move(waiting);
    if (!has_call) co_return;
  }
  services.last_moment.request_stop();
}

class Front final : public gateway::Mode {
 public:
  Front(NodeServices& node, const gateway::ModeServices& services)
      : services_(node, services),
        app_callers_(services_.config, node.rows, services),
        prefix_bytes_(node.config->base_path.find_last_not_of('/') + 1) {}

  void start() override {
    services_.ledger.start();
    if (std::exchange(has_started_, true)) return;
    services_.scope.spawn(keep_up(services_));
    services_.scope.spawn(keep_prices_fresh(services_));
    services_.scope.spawn(announce_last_moment(services_));
    watch_budgets(services_);
    if (services_.call_webhook) services_.call_webhook->start();
  }
  bool accepts_bearer_tokens() const override { return true; }
  bool may_grant(const gateway::RequestContext& /*context*/) const override { return false; }
  // Policies judge tokens. Keys are checked in serve(), where a session cookie counts for nothing.
  gateway::Access access(const gateway::RequestContext& context) const override {
    return context.bearer == gateway::Bearer::valid ? gateway::Access::policy : gateway::Access::open;
  }

  runtime::Task<void> serve(gateway::RequestContext& context) override {
    std::optional<Entry> entry = co_await let_in(context);
    if (!entry) co_return;
    CallContext ctx(services_, context, std::move(entry->caller), std::move(entry->user_path),
                    entry->dialect);
    const HolderWatch watch =
        services_.personal_callers.watch(context, *ctx.caller, [&ctx] { ctx.hangup.happen(); });
    co_await route(ctx, entry->address);
    if (ctx.report) ctx.report->publish();
  }

 private:
  struct Entry {
    Address address;
    Dialect dialect;
    std::shared_ptr<const Caller> caller;
    std::string user_path;
  };

  // Nothing if it has responded itself. It is not inlined, or an open stream would keep its frame.
  [[gnu::noinline]] runtime::Task<std::optional<Entry>> let_in(gateway::RequestContext& context) {
    const http::RequestHead& request = context.request();
    const bool is_allowed_origin = allow_origin(services_.config, context);
    if (gateway::is_preflight(request)) {
      co_await answer_preflight(context, is_allowed_origin);
      co_return std::nullopt;
    }
    const Address address = address_of(std::string_view(request.target.path).substr(prefix_bytes_));
    const Dialect dialect = dialect_of(address, request.headers);
    if (!address.is_passthrough && address.rest == "/kith/login") {
      co_await offer_login(context);
      co_return std::nullopt;
    }
    Result<std::shared_ptr<const Caller>> caller = services_.callers.authenticate(context);
    if (caller && context.bearer == gateway::Bearer::valid)
      caller = services_.personal_callers.under_own_budget(context, *caller);
    const bool is_of_app = caller && !*caller && app_callers_.may_be_of_app(request.headers);
    if (is_of_app || (caller && !*caller && services_.config.self_service.enabled)) {
      if (is_of_app) caller = co_await app_callers_.authenticate(context);
      if (caller && !*caller && services_.config.self_service.enabled)
        caller = co_await services_.personal_callers.authenticate(context);
      if (caller && !*caller && services_.config.self_service.enabled) {
        const Result<bool> forwarded = co_await services_.personal_callers.forward(context);
        if (forwarded.value_or(false)) co_return std::nullopt;
        if (!forwarded) caller = forwarded.error();
      }
      if (!caller) {
        context.reason = caller.error().is(kKeyExpired) ? kExpiredKeyReason : "key's holder refused";
        ApiError refusal = personal_key_refusal(caller.error());
        const std::string cause = refusal.message.substr(0, refusal.message.size() - refusal.quoted_bytes);
        gateway::note_refusal(context, refusal.status, cause, "", owner_of_presented_key(context));
        http::Headers headers;
        if (refusal.status < 500) forbid_retry(services_.config, headers);
        auto refusing = send_error(context, dialect, std::move(refusal), std::move(headers));
        co_await std::move(refusing);
        co_return std::nullopt;
      }
    }
    // A key that is not found may be among those that are lost.
    const bool is_known = caller && *caller;
    const bool needs_keys = is_known ? !(*caller)->key_id.empty() : caller.has_value();
    if (std::optional<ledger::Refusal> closed =
            services_.ledger.refuse_if_failing_closed(needs_keys, is_known)) {
      context.reason = "storage damaged";
      auto refusing = send_error(context, dialect, std::move(closed->error),
                                 one_header(closed->headers.front().first, closed->headers.front().second));
      co_await std::move(refusing);
      co_return std::nullopt;
    }
    std::optional<std::string> user_path =
        caller && *caller ? user_path_of(**caller, request.headers) : std::nullopt;
    if (!user_path) {
      if (is_of_app && caller && !*caller) co_await app_callers_.note_refused_token(context);
      auto refusing = refuse_caller(context, dialect, caller);
      co_await std::move(refusing);
      co_return std::nullopt;
    }
    if (services_.endings != nullptr) services_.endings->note_caller(**caller, context.now);
    co_return Entry{address, dialect, std::move(*caller), std::move(*user_path)};
  }

  // As "connector:subject". Empty unless the request has a personal key.
  std::string owner_of_presented_key(const gateway::RequestContext& context) const {
    const state::Rows* all = services_.node.rows;
    for (const http::Header& header : context.request().headers) {
      const std::string_view value = credential_in(header);
      if (all == nullptr || !value.starts_with(kAuthKeyPrefix)) continue;
      const crypto::Digest hash = hash_auth_key(value);
      const rows::RowPtr row = all->find(kPersonalKeyKind, auth_key_id(hash));
      if (!row) continue;
      const PersonalKey key(row);
      if (!has_hash(key.fields, hash)) continue;
      const std::optional<KeyHolder> holder = KeyHolder::of_owner(*all, key.owner());
      if (holder) return holder->identities.front().connector + ":" + holder->identities.front().subject;
    }
    return "";
  }

  // Without a credential, since this is how `kith login` learns where to get one.
  runtime::Task<void> offer_login(gateway::RequestContext& context) const {
    const json::object& offer = services_.personal_callers.login_offer();
    if (offer.empty() || context.request().method != "GET") {
      auto refusing =
          send_error(context, Dialect::chat, {404, "No login is offered here.", "unknown_route", ""});
      co_return co_await std::move(refusing);
    }
    auto sending = context.exchange.respond({}, json::serialize(offer), std::string("application/json"));
    (void)co_await std::move(sending);
  }

  runtime::Task<void> refuse_caller(gateway::RequestContext& context, Dialect dialect,
                                    const Result<std::shared_ptr<const Caller>>& caller) const {
    if (!caller) return send_error(context, dialect, {403, caller.error().message(), "missing_claim", ""});
    if (*caller)
      return send_error(context, dialect,
                        {400, "A user path is like /team/alpha: at most 480 bytes, without '.', '..' or ':'.",
                         "invalid_user_path", ""});
    if (context.bearer == gateway::Bearer::unjudged)
      return send_error(context, dialect,
                        {503, "The token cannot be verified right now.", "token_not_verified", ""},
                        one_header("Retry-After", "5"));
    if (const rows::RowPtr key = services_.callers.find_expired_key(context.request().headers, context.now))
      return refuse_expired_key(context, dialect, *key);
    context.reason = "no valid key";
    if (!gateway::dpop_token_of(context.request().headers).empty())
      return send_error(context, dialect,
                        {401, "The token or its DPoP proof is not valid here.", "invalid_api_key", ""},
                        one_header("WWW-Authenticate", gateway::dpop_challenge(context)));
    http::Headers headers = one_header("WWW-Authenticate", "Bearer realm=\"kith\"");
    // With a token, the client's next try has a fresh one.
    if (std::ranges::any_of(context.request().headers, has_token))
      return send_error(
          context, dialect,
          {401,
           "The token has expired, has been revoked or does not open the models. Sign in again. "
           "An application's client needs actsAsUser, and has to send its access token.",
           "invalid_api_key", ""},
          std::move(headers));
    forbid_retry(services_.config, headers);
    // Claude Code shows "Not logged in" in place of a message that names the header of Anthropic's keys.
    return send_error(context, dialect,
                      {401,
                       "The API key is missing, wrong, expired or deactivated. Send it as Authorization: "
                       "Bearer. A key in the URL does not count.",
                       "invalid_api_key", ""},
                      std::move(headers));
  }

  runtime::Task<void> refuse_expired_key(gateway::RequestContext& context, Dialect dialect,
                                         const rows::Row& key) const {
    const json::object fields = state::fields_of(key);
    ApiError refusal = personal_key_refusal(expired_key_error(
        fields, find_string(fields, "expires_at"), "Ask the gateway's administrator for a new one."));
    context.reason = kExpiredKeyReason;
    gateway::note_refusal(context, refusal.status, refusal.message, "key " + key.id);
    if (services_.endings != nullptr) services_.endings->note_key(key.id, context.now);
    http::Headers headers = one_header("WWW-Authenticate", "Bearer realm=\"kith\"");
    forbid_retry(services_.config, headers);
    return send_error(context, dialect, std::move(refusal), std::move(headers));
  }

  Services services_;
  AppCallers app_callers_;
  const size_t prefix_bytes_;  // of basePath
  bool has_started_ = false;
};

}  // namespace

std::unique_ptr<gateway::Mode> make_front(NodeServices& node, const gateway::ModeServices& services) {
  return std::make_unique<Front>(node, services);
}

}  // namespace kith::modes::llm
