#include "modes/llm/serving/provider_identity.h"

#include "cloud/aws_credentials.h"
#include "modes/llm/routing/cloud_identity.h"
#include "modes/llm/serving/failure.h"
#include "runtime/sync.h"

namespace kith::modes::llm {
namespace {

// Another loop may be the one that fetches, so a call polls.
constexpr Duration kTokenPollTick = 5ms;

// It may outlive the provider.
runtime::Task<void> renew_token(Services& services, std::string name,
                                std::shared_ptr<const ProviderConfig> settings,
                                std::shared_ptr<ProviderState> state) {
  auto fetching = fetch_provider_token(services.loop, std::move(settings), services.config.compatibility);
  Result<FetchedToken> fetched = co_await std::move(fetching);
  if (fetched && fetched->token.identity != state->tokens.identity()) {
    services.log.info("identity of a provider", {{"provider", name}, {"identity", fetched->token.identity}});
    if (!fetched->change.empty())
      services.log.warn("compatibility level 0.4 changes the identity of a provider",
                        {{"provider", name}, {"change", fetched->change}});
  }
  if (fetched) {
    state->tokens.put(std::move(fetched->token), fetched->lifetime, services.loop.now());
    co_return;
  }
  services.log.warn("no token for a provider", {{"provider", name}, {"error", fetched.error().message()}});
  state->tokens.fail(fetched.error().message(), services.loop.now());
}

runtime::Task<Result<std::shared_ptr<const ProviderToken>>> find_token(Services& services,
                                                                       const Provider& provider,
                                                                       std::stop_token stop) {
  for (;;) {
    const TokenCache::Look look = provider.state->tokens.look(services.loop.now());
    if (look.must_fetch) {
      auto renewing = renew_token(services, provider.name,
                                  std::make_shared<const ProviderConfig>(provider.config), provider.state);
      if (!look.token || services.scope.stopping()) {
        co_await std::move(renewing);
        continue;
      }
      services.scope.spawn(std::move(renewing));
    }
    if (look.token) co_return look.token;
    if (!look.is_coming) co_return Error(Code::unauthenticated, look.error, Side::upstream);
    auto sleeping = runtime::sleep(services.loop, kTokenPollTick, stop);
    const bool has_slept = co_await std::move(sleeping);
    if (!has_slept) co_return Error(Code::cancelled, "the call was cancelled");
  }
}

void put_token(const ProviderToken& token, const Provider& provider, http::ClientRequest& request,
               std::string_view body, WallTime now) {
  if (!token.quota_project.empty() && !request.head.headers.find("x-goog-user-project"))
    request.head.headers.add("x-goog-user-project", token.quota_project);
  if (token.aws_key_id.empty())
    return request.head.headers.set("Authorization",
                                    std::string("Bearer ").append(token.value.reveal_text()));
  const bool is_mantle = request.url.host.find("bedrock-mantle") != std::string::npos;
  cloud::sign_for_aws(request.head.method, request.url, request.head.headers, body,
                      {token.aws_key_id, token.aws_key, token.value},
                      {provider.config.cloud.region, is_mantle ? "bedrock-mantle" : "bedrock", now});
}

runtime::Task<Result<std::unique_ptr<http::ClientResponse>>> send_with_token(
    Services& services, const Provider& provider, http::ClientRequest& request, std::string_view body,
    Duration repeat_within, std::function<bool()> is_abandoned) {
  http::ClientRequest again = request;
  auto adding = add_identity(services, provider, request, body);
  KITH_CO_TRY(const std::shared_ptr<const ProviderToken> token, co_await std::move(adding));
  auto sending = http::send_text(services.loop, services.client, request, body, repeat_within, is_abandoned);
  Result<std::unique_ptr<http::ClientResponse>> response = co_await std::move(sending);
  if (!response || !refuses_token((*response)->head().status, (*response)->head().headers) ||
      !provider.state->tokens.discard(token, services.loop.now()))
    co_return response;

  if (again.progress != nullptr) *again.progress = {};
  auto adding_again = add_identity(services, provider, again, body);
  KITH_CO_TRY(const std::shared_ptr<const ProviderToken> next, co_await std::move(adding_again));
  if (*next == *token) co_return response;
  response->reset();
  auto repeating = http::send_text(services.loop, services.client, again, body, repeat_within, is_abandoned);
  co_return co_await std::move(repeating);
}

}  // namespace

runtime::Task<Result<std::shared_ptr<const ProviderToken>>> add_identity(Services& services,
                                                                         const Provider& provider,
                                                                         http::ClientRequest& request,
                                                                         std::string_view body) {
  if (!provider.has_identity) co_return std::shared_ptr<const ProviderToken>();
  auto finding = find_token(services, provider, request.stop);
  KITH_CO_TRY(std::shared_ptr<const ProviderToken> token, co_await std::move(finding));
  put_token(*token, provider, request, body, services.loop.wall_now());
  co_return token;
}

runtime::Task<Result<std::unique_ptr<http::ClientResponse>>> send_to_provider(
    Services& services, const Provider& provider, http::ClientRequest& request, std::string_view body,
    Duration repeat_within, std::function<bool()> is_abandoned) {
  if (provider.has_identity)
    return send_with_token(services, provider, request, body, repeat_within, std::move(is_abandoned));
  return http::send_text(services.loop, services.client, request, body, repeat_within,
                         std::move(is_abandoned));
}

}  // namespace kith::modes::llm
