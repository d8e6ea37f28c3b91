#include "modes/llm/serving/provider_http.h"

#include <algorithm>

#include "base/text.h"
#include "gateway/tls_profile.h"
#include "modes/llm/dialects/provider_guardrails.h"

namespace kith::modes::llm {
namespace {

constexpr std::string_view kViaEntry = "1.1 kith-llm";
constexpr size_t kMaxGateways = 4;

bool has_prefix(const http::Header& header, std::string_view prefix) {
  return header.name.size() > prefix.size() && iequals(header.name.substr(0, prefix.size()), prefix);
}

bool is_of_dialect(const http::Header& header) {
  static const http::NameSet names = {"openai-beta", "originator",      "session-id",
                                      "thread-id",   "conversation-id", "idempotency-key"};
  if (has_prefix(header, "anthropic-")) return !header.is("anthropic-workspace-id");
  return names.contains(header) || has_prefix(header, "x-codex-") || has_prefix(header, "x-claude-code-") ||
         has_prefix(header, "x-goog-upload-") || has_prefix(header, "x-amzn-bedrock-guardrail");
}

bool is_for_any_provider(const http::Header& header) {
  static const http::NameSet names = {"user-agent",   "traceparent", "tracestate",
                                      "http-referer", "x-title",     "via"};
  return names.contains(header);
}

// Not the provider's X-RateLimit-*, which is about the gateway's account and would be taken for the key's.
bool is_for_client(const http::Header& header, bool is_passthrough) {
  static const http::NameSet always = {"retry-after", "retry-after-ms",       "x-should-retry",
                                       "request-id",  "openai-processing-ms", "openai-version",
                                       "openai-model"};
  static const http::NameSet of_body = {
      "content-type", "content-disposition", "content-encoding", "content-range", "accept-ranges",
      "etag",         "last-modified",       "location",         "allow",         "openai-poll-after-ms"};
  if (always.contains(header) || has_prefix(header, "x-codex-")) return true;
  if (has_prefix(header, "anthropic-")) return !has_prefix(header, "anthropic-organization");
  return is_passthrough && (of_body.contains(header) || has_prefix(header, "x-goog-upload-"));
}

}  // namespace

Result<http::ClientRequest> make_provider_request(const Services& services, const Provider& provider,
                                                  dialects::Dialect dialect, std::string_view path,
                                                  std::string_view model, http::Headers headers) {
  http::ClientRequest request;
  request.url = provider.url_for(path, model);
  KITH_TRY(request.tls, gateway::tls_profile(services.tls.get(), provider.config.tls));
  request.head.headers = std::move(headers);
  request.head.headers.add_named("Via", kViaEntry);
  request.head.headers.add_named("Accept-Encoding", "identity");
  provider.authorize(request.head.headers, dialect);
  request.use_proxy = true;
  request.head_timeout = request.body_timeout = provider.config.timeout.value_or(services.config.timeout);
  return request;
}

http::Headers headers_for_provider(const gateway::RequestContext& context, const Provider& provider,
                                   bool is_native) {
  http::Headers headers;
  const Strings& dropped = provider.config.drop_fields;
  for (const http::Header& header : context.request().headers) {
    if (!is_for_any_provider(header) && !(is_native && is_of_dialect(header))) continue;
    if (dropped.empty() || !header.is("anthropic-beta")) {
      headers.add_view(header);
    } else if (const std::string rest = dialects::without_betas(header.value, dropped); !rest.empty()) {
      headers.add(header.name, rest);
    }
  }
  context.trace.replace_in(headers);
  return headers;
}

void add_bedrock_guardrails(const http::Headers* client, const Provider& provider, dialects::Target& target) {
  const auto take = [](dialects::BedrockGuardrail& guardrail, std::string_view name, std::string_view value) {
    value = value.substr(0, value.find_last_not_of("\r\n") + 1);  // from a file it ends with a line break
    if (iequals(name, dialects::kGuardrailIdHeader)) guardrail.id = value;
    if (iequals(name, dialects::kGuardrailVersionHeader)) guardrail.version = value;
    if (iequals(name, dialects::kGuardrailTraceHeader)) guardrail.trace = value;
  };
  for (const auto& [name, value] : provider.config.headers)
    take(target.configured_guardrail, name, value.reveal_text());
  if (client == nullptr) return;
  for (const http::Header& header : *client) take(target.clients_guardrail, header.name, header.value);
}

bool is_in_a_loop(const http::RequestHead& request) {
  size_t gateways = 0;
  for (const http::Header& header : request.headers) {
    if (!header.is("Via")) continue;
    for (const std::string_view entry : split(header.value, ','))
      if (trim(entry) == kViaEntry) ++gateways;
  }
  return gateways >= kMaxGateways;
}

void add_provider_headers(const http::Headers& from, const Provider& provider, bool is_passthrough,
                          http::Headers& to) {
  const std::string_view credential = provider.credential();
  for (const http::Header& header : from) {
    const bool is_request_id = header.is("x-request-id") || header.is("x-amzn-requestid");
    if (!is_request_id && !is_for_client(header, is_passthrough)) continue;
    if (credential.size() >= kShortestSecretCredential &&
        header.value.find(credential) != std::string_view::npos)
      continue;
    to.add(is_request_id ? "X-Provider-Request-Id" : header.name, header.value);
  }
}

InFlight::InFlight(ProviderState& state) : state_(&state) {
  state.in_flight.fetch_add(1, std::memory_order_relaxed);
  state.requests.fetch_add(1, std::memory_order_relaxed);
}

void note_provider_error(const Services& services, const Provider& provider, std::string_view request_id,
                         std::string message) {
  provider.redact(message);
  message = printable(message, 300);
  services.log.warn("provider failed",
                    {{"request_id", request_id}, {"provider", provider.name}, {"error", message}});
  provider.state->note_error(std::move(message));
}

dialects::ApiError unreachable_error(const Provider& provider, const Error& failure) {
  const std::string subject = "The provider " + provider.name;
  if (failure.code() == Code::timeout)
    return {504, subject + " did not respond in time.", "provider_timeout", ""};
  if (failure.code() == Code::unauthenticated)
    return {502, "The gateway has no token for the provider " + provider.name + ".", "provider_unreachable",
            ""};
  if (failure.code() == Code::refused || failure.code() == Code::unreachable)
    return {502, subject + " cannot be reached.", "provider_unreachable", ""};
  return {502, subject + " sent no valid response.", "provider_error", ""};
}

}  // namespace kith::modes::llm
