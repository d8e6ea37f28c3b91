#include "modes/oidc/clients/client_documents.h"

#include <cstdlib>

#include "base/text.h"
#include "base/text_search.h"
#include "http/client/outbound_proxy.h"
#include "identity/jose/strict_json.h"
#include "identity/oidc/metadata.h"
#include "identity/outbound.h"
#include "modes/oidc/clients/registration.h"

namespace kith::modes::oidc {
namespace {

constexpr size_t kMaxDocumentUrlBytes = 512;
constexpr size_t kMaxDocumentBytes = 10 << 10;  // the draft recommends 5 KB
constexpr Duration kDocumentTimeout = 5s;
constexpr Duration kDocumentLifetime = 5min;
constexpr size_t kMaxDocumentFetches = 32;  // in flight, likewise

struct Ipv4Range {
  uint32_t first;
  int bits;
};
constexpr Ipv4Range kSpecialRanges[] = {
    {0x00000000, 8},  {0x0a000000, 8},  {0x64400000, 10}, {0x7f000000, 8},  {0xa9fe0000, 16},
    {0xac100000, 12}, {0xc0000000, 24}, {0xc0000200, 24}, {0xc0586300, 24}, {0xc0a80000, 16},
    {0xc6120000, 15}, {0xc6336400, 24}, {0xcb007100, 24}, {0xe0000000, 3}};

class PublicNetwork final : public runtime::Network {
 public:
  explicit PublicNetwork(runtime::Network& inner) : inner_(inner) {}

  Result<std::unique_ptr<runtime::Listener>> listen(const kith::Endpoint& at,
                                                    const runtime::ListenOptions& options) override {
    return inner_.listen(at, options);
  }
  Task<Result<std::unique_ptr<runtime::Stream>>> connect(kith::Endpoint to, MonoTime deadline) override {
    if (!is_public_address(to.address))
      co_return Error(Code::denied, to.address.text() + " is not a public address");
    co_return co_await inner_.connect(to, deadline);
  }

 private:
  runtime::Network& inner_;
};

Error bad_document(std::string_view description) { return oauth_error("invalid_client", description); }

// Null when the URL is reached directly.
std::shared_ptr<const http::OutboundProxy> proxy_for(const http::Url& url) {
  auto proxy = http::OutboundProxy::from_environment([](const char* name) { return std::getenv(name); });
  return proxy && *proxy && !(*proxy)->is_bypassed(url.host, url.port) ? *std::move(proxy) : nullptr;
}

// A proxy resolves the name itself, so only what the URL shows can be judged. A resolver takes a last label
// that begins with a digit for a part of an address, as in 0x7f.1.
bool looks_public(std::string host) {
  if (const Result<IpAddress> address = IpAddress::parse(host)) return is_public_address(*address);
  while (host.ends_with('.')) host.pop_back();
  return identity::oidc::reach_of(host) == identity::oidc::Reach::internet &&
         !is_digit(host[host.rfind('.') + 1]);
}

// With a client of its own: the loop's would keep connections and names of strangers.
Task<Result<identity::Answer>> get_document(Services& services, const Client& terms, const std::string& url) {
  identity::Call call;
  KITH_CO_TRY(call.url, http::parse_url(url));
  KITH_CO_TRY(call.tls, services.tls_of(terms));
  if (!call.tls && !services.documents.system_tls) {
    const crypto::TlsProfile system;
    KITH_CO_TRY(services.documents.system_tls, crypto::make_client_context(system));
  }
  if (!call.tls) call.tls = services.documents.system_tls;
  call.max_bytes = kMaxDocumentBytes;
  call.new_connection = true;
  const runtime::Ports& real = services.node.ports;
  PublicNetwork fenced(real.network);
  const bool may_be_private = terms.config.registration.allow_private_addresses;
  http::ClientOptions options;
  options.proxy = proxy_for(call.url);
  if (options.proxy && !may_be_private && !looks_public(call.url.host))
    co_return Error(Code::denied, call.url.host + " is not a public address");
  runtime::Network& network = may_be_private || options.proxy ? real.network : fenced;
  runtime::Ports ports{real.loop, network, real.resolver, real.entropy, real.files, real.pool};
  const std::unique_ptr<http::Client> client = http::make_client(ports, options);
  Result<identity::Answer> answer =
      co_await identity::exchange(services.loop, *client, std::move(call), kDocumentTimeout);
  co_await client->close();
  co_return answer;
}

Result<ClientMetadata> read_document(const std::string& body, const std::string& id,
                                     const RegistrationConfig& limits) {
  const Result<json::object> document = jose::parse_strict_object(body, JsonLimits());
  if (!document) return bad_document("The application's metadata document is not a JSON object.");
  if (find_string(*document, "client_id") != id)
    return bad_document("The application's metadata document names another client_id.");
  const std::string_view method = find_string(*document, "token_endpoint_auth_method");
  const Strings offered = find_strings(*document, "token_endpoint_auth_methods_supported");
  const bool may_be_public =
      method.empty() || method == "none" || (method == "private_key_jwt" && contains(offered, "none"));
  if (!may_be_public || find(*document, "client_secret") != nullptr)
    return bad_document("The application's metadata document must have the token_endpoint_auth_method none.");
  return read_client_metadata(*document, limits);
}

}  // namespace

bool is_public_address(const IpAddress& address) {
  const auto& bytes = address.bytes;
  if (address.is_v4()) {
    const uint32_t value =
        uint32_t{bytes[12]} << 24 | uint32_t{bytes[13]} << 16 | uint32_t{bytes[14]} << 8 | bytes[15];
    return std::ranges::none_of(kSpecialRanges, [value](const Ipv4Range& range) {
      return (value ^ range.first) >> (32 - range.bits) == 0;
    });
  }
  // Global unicast, but for Teredo and its neighbours, documentation, and 6to4, which can hold any IPv4
  // address.
  const unsigned first = unsigned{bytes[0]} << 8 | bytes[1], second = unsigned{bytes[2]} << 8 | bytes[3];
  if (first == 0x2001) return second >= 0x200 && second != 0xdb8;
  return first >> 13 == 1 && first != 0x2002 && first != 0x3fff;
}

Result<void> check_document_url(std::string_view id, const RegistrationConfig& limits) {
  const Result<http::Url> url = http::parse_url(id);
  if (id.size() > kMaxDocumentUrlBytes || !url || url->target.path == "/" || url->text() != id)
    return bad_document(
        "A client_id that is a URL must be canonical, have a path, and be at most 512 bytes.");
  if (!limits.document_hosts.empty() && !is_listed_host(limits.document_hosts, url->host))
    return bad_document("Applications of this host are not allowed here.");
  return {};
}

Task<Result<ClientMetadata>> fetch_client_document(Services& services, const RequestContext& context,
                                                   const std::string& id) {
  const Client& terms = *services.provider.registration_terms;
  ClientDocuments& documents = services.documents;
  const ClientDocuments::Entry* cached = documents.cache.find(id);
  if (cached != nullptr && services.loop.now() < cached->expires) co_return cached->metadata;
  const std::string address = context.client.address.network().text();
  if (documents.in_flight >= kMaxDocumentFetches ||
      !services.take_quota("document " + address, terms.config.registration.per_minute))
    co_return oauth_error("temporarily_unavailable", "Too many new applications. Try again in a minute.");
  ++documents.in_flight;
  const Result<identity::Answer> answer = co_await get_document(services, terms, id);
  --documents.in_flight;
  if (!answer || answer->status != 200) {
    const std::string cause = answer ? "status " + std::to_string(answer->status) : answer.error().message();
    services.log.info("cannot fetch a client ID metadata document",
                      {{"request_id", context.request_id}, {"client_id", id}, {"error", cause}});
    co_return bad_document("The application's metadata document cannot be fetched.");
  }
  KITH_CO_TRY(ClientMetadata metadata, read_document(answer->body, id, terms.config.registration));
  if (icontains(answer->cache_control, "no-store")) co_return metadata;
  ClientDocuments::Entry entry;
  entry.metadata = metadata;
  entry.expires = services.loop.now() + kDocumentLifetime;
  documents.cache.put(id, std::move(entry));
  co_return metadata;
}

}  // namespace kith::modes::oidc
