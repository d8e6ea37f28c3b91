#include "gateway/hooks/phases.h"

#include <algorithm>

#include "base/text.h"
#include "gateway/config.h"
#include "gateway/hooks/hooks.h"
#include "gateway/hooks/runner.h"

namespace kith::gateway {
namespace {

constexpr std::string_view kLastUseSpace = "/hooks/used";

int64_t unix_seconds_of(WallTime time) { return unix_ms(time) / 1000; }

// A session store notes use only for an idleTimeout, and only to a twentieth of it. A hook may mean a much
// shorter time, so its last use is kept beside the session, to the second. If that entry is lost the session
// looks idle for longer, never for less.
runtime::Task<Result<bool>> has_idled(RequestContext& context, const Hook& hook) {
  const Services& node = context.hooks->runner().services;
  runtime::Loop& loop = node.ports.loop;
  state::Cache& cache = node.stores.main().cache;
  const std::string key = state::key_in(kLastUseSpace, context.session.known->key().hex());
  const MonoTime deadline = loop.now() + SessionManager::kStoreTimeout;
  auto getting = cache.get(loop, key, {}, deadline);
  const Result<std::optional<Bytes>> noted = co_await std::move(getting);
  if (!noted)
    co_return context.hooks->reject(hook, &context, "the last use is unknown: " + noted.error().message());
  int64_t last_used = unix_seconds_of(context.session.last_seen);
  if (*noted) last_used = std::max(last_used, static_cast<int64_t>(parse_u64(as_text(**noted)).value_or(0)));
  const Duration lifetime = std::max<Duration>(context.session.expires - context.now, 1s);

  auto testing = context.hooks->test(hook, &context, json::array(1, json::value(last_used)));
  KITH_CO_TRY(const bool has_expired, co_await std::move(testing));
  if (const int64_t now = unix_seconds_of(context.now); !has_expired && now > last_used) {
    const state::WriteTerms terms(loop.now() + SessionManager::kStoreTimeout, state::AckLevel::local);
    auto setting = cache.set(loop, key, to_bytes(std::to_string(now)), lifetime, terms);
    (void)co_await std::move(setting);  // the next request makes up for a failure
  }
  co_return has_expired;
}

runtime::Task<Result<void>> create_headers(RequestContext& context, const Hook& hook) {
  HookCall call(&context.hooks->runner(), *hook, &context);
  KITH_CO_TRY(const json::value headers, co_await call.runner->run(call));
  const Result<void> set = set_created_headers(context, headers);
  if (!set) co_return context.hooks->reject(hook, &context, set.error().message());
  co_return Result<void>();
}

}  // namespace

runtime::Task<void> already_responded() { co_return; }

bool needs_expiry_hooks(const RequestContext& context) {
  const SessionConfig& session = context.routes.config.session;
  return context.session.live && (session.eval_max_lifetime || session.eval_idle_timeout) &&
         context.own_place != OwnPlace::logout && context.own_place != OwnPlace::logout_callback;
}

runtime::Task<bool> expire_by_hooks(RequestContext& context) {
  const SessionConfig& config = context.routes.config.session;
  Result<bool> has_expired = false;
  std::string_view by = "evalMaxLifetimeSE";
  if (config.eval_max_lifetime) {
    const json::value created = unix_seconds_of(context.session.created);
    auto testing = context.hooks->test(config.eval_max_lifetime, &context, json::array(1, created));
    has_expired = co_await std::move(testing);
  }
  if (has_expired && !*has_expired && config.eval_idle_timeout && context.session.live) {
    by = "evalIdleTimeoutSE";
    has_expired = co_await has_idled(context, config.eval_idle_timeout);
  }
  if (!has_expired) co_return false;
  if (!*has_expired || !context.session.live) co_return true;

  HookRunner& runner = context.hooks->runner();
  const Result<void> revoked =
      co_await runner.sessions->revoke(context.session, state::EndReason::expired, context.now);
  runner.log.write(revoked ? Level::info : Level::error,
                   revoked ? "session expired by a hook" : "session not revoked",
                   {{"request_id", context.request_id},
                    {"session_ref", context.session.known->reference()},
                    {"hook", by}});
  context.session.live = false;
  context.session.holds = nullptr;
  context.reason = "session expired by a hook";
  co_return true;
}

[[gnu::noinline]] HookPhase run_expiry_hooks(RequestContext& context) {
  const bool has_verdict = co_await expire_by_hooks(context);
  if (!has_verdict) co_return answer_hook_failure(context);
  co_return std::nullopt;
}

// No phase of hooks is inlined, or every open request would keep its frame, also without hooks.
[[gnu::noinline]] HookPhase run_request_hooks(RequestContext& context) {
  if (context.is_preflight)
    co_return std::nullopt;  // nobody has been authorized, and a hook may add a credential
  const AppConfig& app = context.app->config;
  const bool had_user = context.session.holds != nullptr;
  for (const HeaderConfig& header : app.headers) {
    if (!header.create) continue;
    const Result<void> created = co_await create_headers(context, header.create);
    if (!created) co_return answer_hook_failure(context);
  }
  if (app.modify_request) {
    auto modifying = context.hooks->respond(app.modify_request, context, {});
    const Result<bool> has_responded = co_await std::move(modifying);
    if (!has_responded) co_return answer_hook_failure(context);
    if (*has_responded) co_return already_responded();
  }
  if (!had_user || context.session.holds != nullptr) co_return std::nullopt;
  context.decision = "deny";
  context.reason = "session ended by a hook";
  co_return answer_error(context, 401, "You have been logged out.");
}

[[gnu::noinline]] runtime::Task<bool> run_response_hook(RequestContext& context, http::ResponseHead& head,
                                                        http::ClientResponse& response) {
  RelayedResponse relayed{head, &response, std::nullopt};
  HookCall call(&context.hooks->runner(), *context.app->config.modify_response, &context);
  call.relayed = &relayed;
  const int status = head.status;
  const Result<json::value> result = co_await call.runner->run(call);
  const bool has_lost_body = head.status != status && (head.status == 204 || head.status == 304);
  const bool has_gained_body = head.status != status && (status == 204 || status == 304);
  if (has_lost_body || (has_gained_body && !relayed.body)) relayed.body = "";
  if (result && (!relayed.body || context.request().method == "HEAD")) co_return true;
  if (!response.body().complete()) response.abort();
  if (!result) {
    co_await answer_hook_failure(context);
    co_return false;
  }
  head.content_length.reset();
  auto sending = context.exchange.respond(std::move(head), std::move(*relayed.body));
  (void)co_await std::move(sending);
  co_return false;
}

runtime::Task<std::optional<HookResponse>> run_logout_hook(RequestContext& context, std::string url) {
  // The session has been revoked, so the hook can read what it held and change nothing.
  context.session.live = false;
  HookCall call(&context.hooks->runner(), *context.routes.config.single_logout.post_logout, &context);
  call.arguments.push_back(url.empty() ? json::value() : json::value(url));
  call.login.emplace();
  const Result<json::value> result = co_await call.runner->run(call);
  // A failure has nothing to deny: the user is logged out, and has to see that.
  if (!result) co_return std::nullopt;
  co_return std::move(call.response);
}

void apply_hook_headers(const RequestContext& context, http::Headers& headers) {
  for (const http::Header& header : context.hook_effects.headers) {
    headers.remove_folded(header.name);
    if (!header.value.empty()) headers.add(header.name, header.value);
  }
}

bool has_policy_hooks(const AppConfig& app) {
  return app.load_attrs || app.handle_unauthorized ||
         std::ranges::any_of(app.policies, [](const PolicyConfig& policy) {
           return policy.is_authenticated || policy.authenticate || policy.is_authorized;
         });
}

bool has_request_hooks(const AppConfig& app) {
  return app.modify_request || std::ranges::any_of(app.headers, [](const HeaderConfig& header) {
           return header.create != nullptr;
         });
}

}  // namespace kith::gateway
