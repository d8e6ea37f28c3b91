// `http:` and `tls:`.

#include <algorithm>
#include <map>

#include "base/text.h"
#include "http/keys.h"
#include "http/keys_acme.h"

namespace kith::http {

using namespace config;

namespace {

constexpr size_t kMaxPemBytes = 1 << 20;

// "192.0.2.0/24", "::1": kept as written, checked here.
Codec<std::string> network() {
  return checked_text("an IP address or a network such as 10.0.0.0/8",
                      [](const std::string& text) -> Result<std::string> {
                        size_t slash = text.find('/');
                        auto address = IpAddress::parse(text.substr(0, slash));
                        if (!address) return plain_mismatch();
                        if (slash == std::string::npos) return text;
                        auto bits = parse_u64(text.substr(slash + 1));
                        if (!bits || *bits > (address->is_v4() ? 32U : 128U)) return plain_mismatch();
                        return text;
                      });
}

Keys<RoutingConfig> routing_keys() {
  using Prefer = RoutingConfig::Prefer;
  using Lost = RoutingConfig::Lost;
  return {
      key("enabled", &RoutingConfig::enabled, flag(),
          "Allows forwarding a request to the node that holds the newest version of its session. Without it "
          "a node only waits and pulls.")
          .needs_restart(&RoutingConfig::enabled),
      fixed_word<RoutingConfig>("type", "cluster", "The only routing type."),
      group<RoutingConfig>("cluster", "The cluster in which requests are forwarded.",
                           {key("name", &RoutingConfig::cluster, name("the name of a cluster"),
                                "The name of an entry in clusters, by default that of the session store.")
                                .needs_restart(&RoutingConfig::cluster)}),
      key("prefer", &RoutingConfig::prefer,
          choice<Prefer>({{"pull", Prefer::pull}, {"forward", Prefer::forward}}),
          "What a node that is behind tries first: pulling the session or forwarding the request."),
      key("wait", &RoutingConfig::wait, duration(0s, 10s),
          "How long a node first waits for replication to deliver the session."),
      key("timeout", &RoutingConfig::timeout, duration(1ms, 60s),
          "How long another node may take to respond to a pull or to accept a forwarded request."),
      key("onLost", &RoutingConfig::lost,
          choice<Lost>({{"reauth", Lost::reauth}, {"stale", Lost::stale}, {"fail", Lost::fail}}),
          "What happens when no node has the newest version of a session: a new login (reauth), use of the "
          "older version (stale), or 503 (fail)."),
  };
}

Keys<ServerOptions> server_keys() {
  return {
      key("readTimeoutSeconds", &ServerOptions::read_timeout, seconds(),
          "The time allowed to read a request with its body. A body that arrives at "
          "limits.bodyBytesPerSecond or faster may take longer. 0 means no limit."),
      key("readHeaderTimeoutSeconds", &ServerOptions::read_header_timeout, seconds(),
          "The time allowed to read the request line and headers. 0 means readTimeoutSeconds."),
      key("writeTimeoutSeconds", &ServerOptions::write_timeout, seconds(),
          "How long writing a response may make no progress. 0 means no limit."),
      key("idleTimeoutSeconds", &ServerOptions::idle_timeout, seconds(),
          "How long a keep-alive connection may be idle between requests."),
  };
}

Keys<ServerOptions> limit_keys() {
  return {
      key("headBytes", &ServerOptions::max_head_bytes, number<size_t>(1024, kMaxHeadBytes),
          "The maximum size of the request line and headers, in bytes."),
      key("headers", &ServerOptions::max_headers, number<size_t>(10, kMaxHeaders),
          "The maximum number of request headers."),
      key("bodyBytes", &ServerOptions::max_body_bytes, number<uint64_t>(0, uint64_t{1} << 50),
          "The maximum size of a request body, in bytes. A larger body gets 413. 0 means no limit."),
      key("connections", &ServerOptions::max_connections, number<size_t>(1, 1'000'000),
          "The maximum open connections, divided among the workers (one per core). At the limit, the "
          "connections that have waited longest for a request are closed to make room. If there are none, "
          "new connections are closed."),
      key("connectionsPerClient", &ServerOptions::max_connections_per_client, number<size_t>(0, 1'000'000),
          "The maximum open connections from one client address (for IPv6, its /64). Further ones are "
          "closed. trustedProxies are exempt. 0 means no limit."),
      key("memoryMiB", &ServerOptions::max_memory_mib, number<size_t>(0, 1 << 24),
          "Large prompts and MCP messages wait for room below it. When the process uses more memory than "
          "this, requests with a body over 16 KiB or of unknown length get 503. 0 means no limit."),
      key("bodyBytesPerSecond", &ServerOptions::min_body_rate, number<size_t>(0, 1'000'000'000),
          "The minimum rate of a request body that takes longer than readTimeoutSeconds. With 0, no body may "
          "take longer."),
  };
}

Keys<ServerOptions> http2_keys() {
  return {
      inverted("disabled", &ServerOptions::http2, "Serves HTTP/1.1 only."),
      key("maxConcurrentStreams", &ServerOptions::max_streams, number<size_t>(1, 1000),
          "The maximum concurrent requests on one connection."),
  };
}

Codec<std::string> served_name() {
  return checked_text("a host such as app.example.test, or *.example.test for all one label below",
                      [](const std::string& value) -> Result<std::string> {
                        const std::string_view host =
                            std::string_view(value).substr(value.starts_with("*.") ? 2 : 0);
                        if (!is_host_name(host) || host.ends_with('.') || IpAddress::parse(host))
                          return plain_mismatch();
                        return lower(value);
                      });
}

Codec<std::string> server_name() {
  return checked_text("a host such as app.example.test", [](const std::string& value) -> Result<std::string> {
    if (!is_host_name(value) || IpAddress::parse(value)) return plain_mismatch();
    return lower(value);
  });
}

Keys<HostConfig> host_keys() {
  return {
      key("name", &HostConfig::name, served_name(), "The server name (SNI) that selects this entry."),
      key("tls", &HostConfig::tls, name("the name of a TLS profile"), "The TLS profile for this name.")
          .required(),
      key("default", &HostConfig::is_default, flag(),
          "Also uses this entry for clients that send an unlisted server name, or none."),
  };
}

std::string why_no_pem(std::string_view content) {
  if (content.starts_with("\xFF\xFE") || content.starts_with("\xFE\xFF"))
    return "it is saved as UTF-16: save it as ASCII or UTF-8";
  // Both begin with a sequence of ASN.1.
  if (content.starts_with('0') && content.find('\x02') < 16)
    return "it is DER or PKCS #12 (PFX): convert it with openssl x509, pkey or pkcs12";
  return "it holds no PEM block";
}

// Reads a PEM file, or takes the PEM that a secret reference stood for.
Key<TlsProfileConfig> pem_key(std::string name, bool secret, std::string doc,
                              std::function<void(TlsProfileConfig&, std::string)> put,
                              std::function<json::value(const TlsProfileConfig&)> show) {
  Shape shape{Shape::Kind::text, "a PEM file that can be read"};
  shape.secret = secret;
  return {Property{std::move(name), std::move(doc), shape},
          [shape, put](config::Reader& reader, const Node& node, TlsProfileConfig& out) {
            auto text = reader.scalar(node, shape.expected);
            if (!text) return;
            if (text->text.find("-----BEGIN ") != std::string::npos) return put(out, std::move(text->text));
            if (text->text.empty()) return reader.mismatch(node, shape.expected);
            const std::string path = reader.absolute(text->text);
            if (shape.secret && reader.around().is_exposed(path))
              return reader.mismatch(node, shape.expected, kExposed);
            auto content = reader.around().files->read(path, kMaxPemBytes);
            if (!content) return reader.mismatch(node, shape.expected, content.error().message());
            if (content->find("-----BEGIN ") == std::string::npos) {
              return reader.mismatch(node, shape.expected, why_no_pem(*content));
            }
            put(out, std::move(*content));
            out.files.push_back(path);
          },
          [show](const TlsProfileConfig& value) { return if_worth_showing(show(value)); }};
}

json::value show_pem(const std::string& pem) {
  return pem.empty() ? json::value() : json::value("(PEM of " + std::to_string(pem.size()) + " bytes)");
}

// Only suites with forward secrecy and authenticated encryption, under both of their customary names.
struct Suite {
  std::string_view iana, openssl;
};
constexpr Suite kSuites[] = {
    {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "ECDHE-ECDSA-AES128-GCM-SHA256"},
    {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "ECDHE-RSA-AES128-GCM-SHA256"},
    {"TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", "ECDHE-ECDSA-AES256-GCM-SHA384"},
    {"TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", "ECDHE-RSA-AES256-GCM-SHA384"},
    {"TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-ECDSA-CHACHA20-POLY1305"},
    {"TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", "ECDHE-RSA-CHACHA20-POLY1305"},
};

Codec<std::string> suite() {
  Shape shape{Shape::Kind::text,
              "an ECDHE suite with AES-GCM or ChaCha20, such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"};
  return leaf<std::string>(
      shape,
      [](const std::string& text) -> Result<std::string> {
        for (const Suite& one : kSuites) {
          if (text == one.iana || text == one.openssl) return std::string(one.openssl);
        }
        return plain_mismatch();
      },
      [](const std::string& value) { return json::value(value); });
}

// The profile holds the suites joined by ':', the file holds a list.
Key<TlsProfileConfig> suites_key() {
  auto codec = list(suite(), "a list of cipher suites");
  return {
      Property{"enabledCiphers",
               "The cipher suites for TLS 1.2, in place of the built-in list. Those of TLS 1.3 are fixed.",
               codec.shape},
      [codec](config::Reader& reader, const Node& node, TlsProfileConfig& out) {
        std::vector<std::string> names;
        codec.read(reader, node, names);
        out.profile.ciphers.clear();
        for (const std::string& one : names)
          out.profile.ciphers += (out.profile.ciphers.empty() ? "" : ":") + one;
      },
      [](const TlsProfileConfig& value) -> std::optional<json::value> {
        if (value.profile.ciphers.empty()) return std::nullopt;
        json::array out;
        for (std::string_view one : split(value.profile.ciphers, ':')) out.push_back(json::value(one));
        return json::value(std::move(out));
      }};
}

Key<TlsProfileConfig> client_cas_key() {
  Codec<TlsProfileConfig> one{
      {Shape::Kind::text, "a PEM file that can be read"},
      pem_key(
          "", false, "",
          [](TlsProfileConfig& out, std::string pem) { out.profile.client_ca_pem += pem + "\n"; },
          [](const TlsProfileConfig&) { return json::value(); })
          .read,
      [](const TlsProfileConfig&) { return json::value(); }};
  Shape shape{Shape::Kind::list, "a list of PEM files", {}, 0, 0, {}, {one.shape}};
  return {
      Property{"clientCAFiles", "The CAs that are trusted to issue client certificates (mTLS).", shape},
      [one, shape](config::Reader& reader, const Node& node, TlsProfileConfig& out) {
        read_items(reader, node, shape, [&](const Node& item) { one.read(reader, item, out); });
      },
      [](const TlsProfileConfig& value) { return if_worth_showing(show_pem(value.profile.client_ca_pem)); }};
}

Key<TlsProfileConfig> client_crls_key() {
  constexpr size_t kMaxCrlBytes = 16 << 20;  // some 400,000 certificates
  const Shape file{Shape::Kind::text, "a file with revocation lists, as PEM or DER"};
  const Shape shape{Shape::Kind::list, "a list of files", {}, 0, 0, {}, {file}};
  const auto read_file = [file](config::Reader& reader, const Node& node, TlsProfileConfig& out) {
    const auto name = reader.scalar(node, file.expected);
    if (!name) return;
    out.files.push_back(reader.absolute(name->text));
    auto content = reader.around().files->read(out.files.back(), kMaxCrlBytes);
    if (!content) return reader.mismatch(node, file.expected, content.error().message());
    out.profile.client_crls.push_back(std::move(*content));
  };
  return {Property{"clientCRLFiles",
                   "Revocation lists (CRLs). With them a client certificate needs a current list of its "
                   "issuer that does not name it.",
                   shape},
          [read_file, shape](config::Reader& reader, const Node& node, TlsProfileConfig& out) {
            read_items(reader, node, shape, [&](const Node& item) { read_file(reader, item, out); });
          },
          [](const TlsProfileConfig& value) -> std::optional<json::value> {
            if (value.profile.client_crls.empty()) return std::nullopt;
            return json::value("(" + std::to_string(value.profile.client_crls.size()) + " files)");
          }};
}

Keys<crypto::TlsProfile> profile_keys() {
  using ClientAuth = crypto::TlsProfile::ClientAuth;
  return {
      key("clientAuth", &crypto::TlsProfile::client_auth,
          choice<ClientAuth>({{"NoClientCert", ClientAuth::none},
                              {"RequestClientCert", ClientAuth::request},
                              {"RequireAnyClientCert", ClientAuth::require_any},
                              {"VerifyClientCertIfGiven", ClientAuth::verify_if_given},
                              {"RequireAndVerifyClientCert", ClientAuth::require_and_verify}}),
          "Whether clients must present a certificate (mTLS)."),
      key("minVersion", &crypto::TlsProfile::min_version, choice<int>({{"1.2", 12}, {"1.3", 13}}),
          "The minimum TLS version."),
      key("serverName", &crypto::TlsProfile::server_name, server_name(),
          "For outgoing connections, the name to send as SNI and to verify in the server's certificate. The "
          "default is the host of the URL; set it for servers given by IP address."),
      key("systemCAs", &crypto::TlsProfile::system_cas, flag(),
          "For outgoing connections, trusts the system's CAs. With false, only those of caFile are trusted."),
      key("ocspStapling", &crypto::TlsProfile::ocsp_stapling, flag(),
          "Staples an OCSP response to the certificate. The node fetches it from the responder that the "
          "certificate names."),
  };
}

Keys<RedirectConfig> redirect_keys() {
  return {
      address_key(&RedirectConfig::host, &RedirectConfig::port, "0.0.0.0:80 or :80", "Its listen address.")
          .required(),
      key("httpsPort", &RedirectConfig::https_port, number<uint16_t>(1, 65'535),
          "The port at which clients reach HTTPS.")};
}

// Guides to HSTS give it in seconds or days.
Codec<Duration> hsts_age() {
  return leaf<Duration>(
      {Shape::Kind::text, "a duration such as 365d"},
      [](const std::string& value) -> Result<Duration> {
        const Result<Duration> age = parse_duration(value);
        if (!age || *age < Duration::zero()) return plain_mismatch();
        return *age;
      },
      [](const Duration& value) { return json::value(value == Duration(0) ? "0" : format_duration(value)); });
}

Keys<HstsConfig> hsts_keys() {
  return {
      key("maxAge", &HstsConfig::max_age, hsts_age(),
          "How long browsers refuse plain HTTP for the host. 0s makes them forget it."),
      key("includeSubDomains", &HstsConfig::includes_subdomains, flag(), "Also for all hosts below it."),
      key("preload", &HstsConfig::preloads, flag(), "Allows browsers' makers to list the host for good.")};
}

Keys<TlsProfileConfig> tls_profile_keys() {
  Keys<TlsProfileConfig> files = {
      pem_key(
          "certFile", false, "The certificate chain, leaf first: a path, or a secret that holds the PEM.",
          [](TlsProfileConfig& out, std::string pem) { out.profile.certificate_pem = std::move(pem); },
          [](const TlsProfileConfig& value) { return show_pem(value.profile.certificate_pem); }),
      pem_key(
          "keyFile", true, "The private key: a path, or a secret that holds the PEM.",
          [](TlsProfileConfig& out, std::string pem) {
            out.profile.private_key_pem = crypto::Secret(std::string_view(pem));
          },
          [](const TlsProfileConfig& value) {
            return value.profile.private_key_pem.empty() ? json::value() : json::value(kMasked);
          }),
      pem_key(
          "caFile", false, "CAs to trust in addition to the system's.",
          [](TlsProfileConfig& out, std::string pem) { out.profile.ca_pem = std::move(pem); },
          [](const TlsProfileConfig& value) { return show_pem(value.profile.ca_pem); }),
      client_cas_key(),
      client_crls_key(),
      suites_key(),
      optional_key("acme", &TlsProfileConfig::acme, acme_codec(),
                   "Has the certificate issued and renewed by ACME, in place of certFile and keyFile.")};
  return files + of(&TlsProfileConfig::profile, profile_keys());
}

}  // namespace

Codec<std::string> url() {
  return checked_text("an absolute URL such as https://apps.example.test/path",
                      [](const std::string& value) -> Result<std::string> {
                        if (value.find("{{") != std::string::npos) {
                          return Error(Code::invalid, "templates are not supported here", Side::config);
                        }
                        if (!parse_url(value)) return plain_mismatch();
                        return value;
                      });
}

Codec<std::string> local_path() {
  return checked_text("a path such as /status, without query and percent signs where none are needed",
                      [](const std::string& value) -> Result<std::string> {
                        auto target = parse_target(value);
                        if (!target || target->has_query || target->path != value) return plain_mismatch();
                        return value;
                      });
}

Keys<HttpConfig> http_keys() {
  return Keys<HttpConfig>{
             address_key(&HttpConfig::host, &HttpConfig::port, "0.0.0.0:9443, [::1]:9443 or :9443",
                         "The listen address. Without a host, Kith listens on all addresses. "
                         "KITH_HTTP_ADDRESS overrides it."),
             key("tls", &HttpConfig::tls, name("the name of a TLS profile"),
                 "The listener's TLS profile, which needs certFile and keyFile, or acme. Without it the "
                 "listener serves plain HTTP."),
             key("hosts", &HttpConfig::hosts, list(object<HostConfig>(host_keys()), "a list of hosts"),
                 "TLS profiles by server name (SNI), in place of tls. Without a default entry, other names "
                 "are refused.")} +
         of(&HttpConfig::server, server_keys()) +
         Keys<HttpConfig>{
             key("endpointTimeoutSeconds", &HttpConfig::endpoint_timeout, seconds(),
                 "The timeout of endpoints that Kith serves itself."),
             group<HttpConfig>(
                 "accessLog", "The access log, with one line per request.",
                 {inverted("disabled", &HttpConfig::access_log, "Turns the access log off."),
                  key("level", &HttpConfig::access_log_level,
                      level({{"debug", Level::debug}, {"info", Level::info}, {"error", Level::error}}),
                      "The log level of access log lines."),
                  key("healthChecks", &HttpConfig::logs_each_health_check,
                      choice<bool>({{"all", true}, {"changes", false}}),
                      "Which health checks are logged. With changes, only one whose status differs from that "
                      "of the check before it.")}),
             key("trustedProxies", &HttpConfig::trusted_proxies, list(network(), "a list of networks"),
                 "The proxies whose X-Forwarded-* or Forwarded headers are trusted. By default none are."),
             key("forwardedHost", &HttpConfig::forwarded_host, flag(),
                 "Also takes the host and port from trustedProxies (X-Forwarded-Host and X-Forwarded-Port, "
                 "or Forwarded). Enable it only if the proxy sets them: most pass on what the client sent, "
                 "and applications build links from it."),
             key("proxyProtocol", &HttpConfig::proxy_protocol, flag(),
                 "Expects the PROXY protocol, version 1 or 2, on connections from trustedProxies. It is "
                 "meant for layer 4 load balancers."),
             optional_key(
                 "redirect", &HttpConfig::redirect, object<RedirectConfig>(redirect_keys()),
                 "A plain HTTP listener that redirects to HTTPS, and answers the challenges of ACME.")
                 .needs_restart(&HttpConfig::redirect),
             optional_key("hsts", &HttpConfig::hsts, object<HstsConfig>(hsts_keys()),
                          "Adds Strict-Transport-Security to responses that have none."),
             group<HttpConfig>("http2",
                               "HTTP/2 for clients, negotiated by ALPN or as h2c with prior knowledge.",
                               of(&HttpConfig::server, http2_keys())),
             group<HttpConfig>("limits", "Limits on requests, connections and memory.",
                               of(&HttpConfig::server, limit_keys())),
             group<HttpConfig>("drain", "Graceful shutdown on SIGTERM.",
                               {key("delay", &HttpConfig::drain_delay, duration(0s, 5min),
                                    "How long the node keeps accepting requests after the health endpoint "
                                    "starts to report draining."),
                                key("timeout", &HttpConfig::drain_timeout, duration(0s, 1h),
                                    "How long requests in flight may take to finish after the delay."),
                                key("beforeRestart", &HttpConfig::drains_alone,
                                    choice<bool>({{"always", true}, {"withMembers", false}}),
                                    "When `kith restart` fails the health endpoint for the delay. With "
                                    "withMembers, a node that has none stays in its load balancer.")}),
             group<HttpConfig>(
                 "routing",
                 "What a node does when it has not yet received the latest write to a request's session.",
                 of(&HttpConfig::routing, routing_keys()))};
}

Codec<std::vector<TlsProfileConfig>> tls_codec() {
  auto profile = object<TlsProfileConfig>(tls_profile_keys());
  Shape shape{Shape::Kind::map, "a map of TLS profiles by name", {}, 0, 0, {}, {profile.shape}};
  auto name_codec = name("the name of a TLS profile");
  return {shape,
          [profile, shape, name_codec](config::Reader& reader, const Node& node,
                                       std::vector<TlsProfileConfig>& out) {
            read_map(reader, node, shape, [&](const std::string& key, const Node& value) {
              TlsProfileConfig& one = out.emplace_back();
              one.name = key;
              profile.read(reader, value, one);
            });
          },
          [profile](const std::vector<TlsProfileConfig>& profiles) {
            json::object out;
            for (const TlsProfileConfig& one : profiles) out[one.name] = profile.show(one);
            return json::value(std::move(out));
          }};
}

}  // namespace kith::http
