#include "modes/mcp/bridge/fetch.h"

#include "modes/mcp/upstream/transport.h"
#include "runtime/stop_link.h"

namespace kith::modes::mcp {
namespace {

constexpr Duration kFetchTimeout = 30s, kFirstRetry = 1s, kLongestFetchRetry = 30s;
constexpr size_t kMaxLoggedWarnings = 50;

// Only the API's own origin gets its TLS profile, its headers and its fixed credential.
Task<Result<std::string>> fetch_document(Call& call, const App& app) {
  App bare;
  KITH_CO_TRY(bare.url, http::parse_url(app.settings.spec_uri));
  bare.name = app.name;
  bare.authority = bare.url.authority();
  const bool is_at_api = bare.url.origin() == app.url.origin();
  bare.state = app.state;
  bare.settings.uses_proxy = true;
  if (is_at_api) {
    bare.settings.uses_proxy = app.settings.uses_proxy;
    bare.settings.tls = app.settings.tls;
    bare.settings.outbound.headers = app.settings.outbound.headers;
  }
  const bool has_credential = is_at_api && app.settings.outbound.type == OutboundConfig::Type::credential;
  HttpCall request;
  request.method = "GET";
  request.target = &bare.url.target;
  request.headers.add_named("Accept", "application/json, application/yaml, */*;q=0.8");
  request.deadline = call.services.loop.now() + kFetchTimeout;
  request.is_repeatable = true;
  request.uses_proxy = !is_at_api;
  const App& source = has_credential ? app : bare;
  KITH_CO_TRY(const IncomingPtr response, co_await send_http(call, source, request));
  KITH_CO_TRY_VOID(co_await response->read_whole());
  if (response->status() / 100 == 3) co_return missing_response(*response);
  if (response->status() != 200)
    co_return Error(Code::protocol, "its URL responded with status " + std::to_string(response->status()),
                    Side::upstream);
  co_return response->body();
}

// Null when it is as `known`. A large document takes a second to read, which a loop must not.
Task<Result<ApiPtr>> fetch_api(Call& call, const App& app, HashKey& known) {
  KITH_CO_TRY(const std::string text, co_await fetch_document(call, app));
  const HashKey hash = hash_of({text});
  if (hash == known) co_return ApiPtr();
  std::function<Result<Api>()> read = [&app, &text] { return app.settings.read_api(text, app.name); };
  auto reading = runtime::run_in_pool(call.services.loop, call.services.node.ports.pool, std::move(read));
  std::optional<Result<Api>> api = co_await std::move(reading);
  if (!api) co_return Error(Code::limit, "the node is too busy to read it");
  if (!*api) co_return api->error();
  known = hash;
  co_return std::make_shared<const Api>(*std::move(*api));
}

void take_api(Services& services, const App& app, ApiPtr api) {
  for (size_t i = 0; i < std::min(api->warnings.size(), kMaxLoggedWarnings); ++i)
    services.log.warn("openapi document has a problem", {{"app", app.name}, {"error", api->warnings[i]}});
  for (const NameProblem& problem : find_name_problems(app.settings, app.prefix, api.get()))
    services.log.warn("openapi document has a problem",
                      {{"app", app.name}, {"error", problem.key + ": " + problem.message}});
  const OutboundConfig& outbound = app.settings.outbound;
  if (!api->security_scheme.empty() && outbound.type == OutboundConfig::Type::unprotected &&
      outbound.headers.empty())
    services.log.warn("openapi document has a problem",
                      {{"app", app.name}, {"error", "it asks for a credential, and the app sends none"}});
  services.log.info("openapi document read",
                    {{"app", app.name}, {"tools", api->tools.size()}, {"warnings", api->warnings.size()}});
  app.state->set_api(std::move(api));
  app.state->note_success();
  services.state.announce_change();
}

}  // namespace

Task<void> keep_document_fresh(Services& services, const App& app) {
  const uint64_t turn = ++app.state->fetcher_count;
  const auto nobody = std::make_shared<const Principal>();
  Call call(services, nobody, nullptr);
  const runtime::StopLink on_stop(services.scope.stop_token(), call.stop);
  HashKey known;
  for (Duration retry = kFirstRetry; turn == app.state->fetcher_count.load();) {
    Result<ApiPtr> api = co_await fetch_api(call, app, known);
    if (call.is_stopped() || turn != app.state->fetcher_count.load()) co_return;
    const Duration pause = api ? app.settings.spec_refresh : std::min(retry, app.settings.spec_refresh);
    retry = api ? kFirstRetry : std::min(retry * 2, kLongestFetchRetry);
    if (!api) {
      note_failure(call, app, std::move(api).error().within("the OpenAPI document"));
    } else if (*api) {
      take_api(services, app, *std::move(api));
    } else {
      app.state->note_success();
    }
    std::stop_token stop = call.stop.get_token();
    const bool has_slept = co_await runtime::sleep(services.loop, pause, std::move(stop));
    if (!has_slept) co_return;
  }
}

}  // namespace kith::modes::mcp
