// `http:` and `tls:`.

#include <algorithm>
#include <map>

#include "base/text.h"
#include "http/keys.h"

namespace kith::http {

using namespace config;

namespace {

constexpr size_t kMaxPemBytes = 1 << 20;

// "192.0.2.0/24", "::1": kept as written, checked here.
Codec<std::string> network() {
  return leaf<std::string>(
      {Shape::Kind::text, "an IP address or a network such as 10.0.0.0/8"},
      [](const std::string& text) -> Result<std::string> {
        size_t slash = text.find('/');
        auto address = IpAddress::parse(text.substr(0, slash));
        if (!address) return plain_mismatch();
        if (slash == std::string::npos) return text;
        auto bits = parse_u64(text.substr(slash + 1));
        if (!bits || *bits > (address->is_v4() ? 32U : 128U)) return plain_mismatch();
        return text;
      },
      [](const std::string& value) { return json::value(value); });
}

Keys<RoutingConfig> routing_keys() {
  using Prefer = RoutingConfig::Prefer;
  using Lost = RoutingConfig::Lost;
  return {
      key("enabled", &RoutingConfig::enabled, flag(),
          "forward a request to the node that holds the user's newest state; without it this node waits and "
          "pulls only")
          .needs_restart(&RoutingConfig::enabled),
      fixed_word<RoutingConfig>("type", "cluster", "the only way of routing there is"),
      group<RoutingConfig>(
          "cluster", "the cluster that requests are forwarded in",
          {key("name", &RoutingConfig::cluster, name("the name of a cluster"), "a defined cluster's name")
               .needs_restart(&RoutingConfig::cluster)}),
      key("prefer", &RoutingConfig::prefer,
          choice<Prefer>({{"pull", Prefer::pull}, {"forward", Prefer::forward}}),
          "what a node that is behind does first: pull the session, or forward the request"),
      key("wait", &RoutingConfig::wait, duration(0s, 10s), "how long a write on its way is waited for first"),
      key("timeout", &RoutingConfig::timeout, duration(1ms, 60s),
          "how long another node may take to answer a pull, or to take over a request"),
      key("onLost", &RoutingConfig::lost,
          choice<Lost>({{"reauth", Lost::reauth}, {"stale", Lost::stale}, {"fail", Lost::fail}}),
          "when the newest state is nowhere to be had: log in again, use the older state, or answer 503"),
  };
}

Keys<ServerOptions> server_keys() {
  return {
      key("readTimeoutSeconds", &ServerOptions::read_timeout, seconds(),
          "how long a request may be waited for, with its body; 0 = no limit. One that comes at "
          "limits.bodyBytesPerSecond may take longer"),
      key("readHeaderTimeoutSeconds", &ServerOptions::read_header_timeout, seconds(),
          "a request's head; 0 = readTimeoutSeconds"),
      key("writeTimeoutSeconds", &ServerOptions::write_timeout, seconds(),
          "a write of response bytes without progress; 0 = no limit"),
      key("idleTimeoutSeconds", &ServerOptions::idle_timeout, seconds(),
          "an idle connection between requests"),
  };
}

Keys<ServerOptions> limit_keys() {
  return {
      key("headBytes", &ServerOptions::max_head_bytes, number<size_t>(1024, kMaxHeadBytes),
          "request line and headers, in bytes"),
      key("headers", &ServerOptions::max_headers, number<size_t>(10, kMaxHeaders), "headers of a request"),
      key("bodyBytes", &ServerOptions::max_body_bytes, number<uint64_t>(0, uint64_t{1} << 50),
          "the body of a request, in bytes; a larger one is answered with 413. 0 = any number"),
      key("connections", &ServerOptions::max_connections, number<size_t>(1, 1'000'000),
          "open connections, shared out among the workers (one for each core). Beyond it those that have "
          "waited longest for a request make room; when there are none new ones are closed"),
      key("connectionsPerClient", &ServerOptions::max_connections_per_client, number<size_t>(0, 1'000'000),
          "open connections from one address (IPv6: from one network of 64 bits) but for trustedProxies; "
          "further ones are closed. 0 = any number"),
      key("memoryMiB", &ServerOptions::max_memory_mib, number<size_t>(0, 1 << 24),
          "memory of the process. Beyond it requests with a body of more than 16 KiB, or of unknown length, "
          "are answered with 503. 0 = any amount"),
      key("bodyBytesPerSecond", &ServerOptions::min_body_rate, number<size_t>(0, 1'000'000'000),
          "the least rate of a request's body that takes longer than readTimeoutSeconds; 0 = none may"),
  };
}

Keys<ServerOptions> http2_keys() {
  return {
      inverted("disabled", &ServerOptions::http2, "speak HTTP/1.1 only"),
      key("maxConcurrentStreams", &ServerOptions::max_streams, number<size_t>(1, 1000),
          "requests at a time on one connection"),
  };
}

Codec<std::string> served_name() {
  return leaf<std::string>(
      {Shape::Kind::text, "a host such as app.example.test, or *.example.test for all one label below"},
      [](const std::string& value) -> Result<std::string> {
        const std::string_view host = std::string_view(value).substr(value.starts_with("*.") ? 2 : 0);
        if (!is_host_name(host) || host.ends_with('.') || IpAddress::parse(host)) return plain_mismatch();
        return lower(value);
      },
      [](const std::string& value) { return json::value(value); });
}

Codec<std::string> server_name() {
  return leaf<std::string>(
      {Shape::Kind::text, "a host such as app.example.test"},
      [](const std::string& value) -> Result<std::string> {
        if (!is_host_name(value) || IpAddress::parse(value)) return plain_mismatch();
        return lower(value);
      },
      [](const std::string& value) { return json::value(value); });
}

Keys<HostConfig> host_keys() {
  return {
      key("name", &HostConfig::name, served_name(), "the name that clients ask for"),
      key("tls", &HostConfig::tls, name("the name of a TLS profile"), "what they are served with").required(),
      key("default", &HostConfig::is_default, flag(),
          "for clients that ask for a name that is not listed, or for none, too"),
  };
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
              return reader.mismatch(node, shape.expected, "it holds no PEM block");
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
  return {Property{"enabledCiphers", "suites for TLS 1.2, if not our own list; TLS 1.3 has its fixed ones",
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
      Property{"clientCAFiles", "authorities of client certificates", shape},
      [one, shape](config::Reader& reader, const Node& node, TlsProfileConfig& out) {
        read_items(reader, node, shape, [&](const Node& item) { one.read(reader, item, out); });
      },
      [](const TlsProfileConfig& value) { return if_worth_showing(show_pem(value.profile.client_ca_pem)); }};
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
          "whether clients have to show a certificate"),
      key("minVersion", &crypto::TlsProfile::min_version, choice<int>({{"1.2", 12}, {"1.3", 13}}),
          "the oldest TLS version that is spoken; older ones are refused"),
      key("serverName", &crypto::TlsProfile::server_name, server_name(),
          "to servers: the name that their certificates have to bear and that they are asked for (SNI), "
          "where it is not the host of the URL, as with servers given by address"),
      key("systemCAs", &crypto::TlsProfile::system_cas, flag(),
          "to servers: believe the system's authorities; false leaves those of caFile alone to be believed"),
      key("ocspStapling", &crypto::TlsProfile::ocsp_stapling, flag(),
          "show clients with the certificate that its authority has not revoked it: the node asks the OCSP "
          "responder that the certificate names"),
  };
}

Keys<TlsProfileConfig> tls_profile_keys() {
  Keys<TlsProfileConfig> files = {
      pem_key(
          "certFile", false, "certificate chain, leaf first: a path, or a secret that holds the PEM",
          [](TlsProfileConfig& out, std::string pem) { out.profile.certificate_pem = std::move(pem); },
          [](const TlsProfileConfig& value) { return show_pem(value.profile.certificate_pem); }),
      pem_key(
          "keyFile", true, "private key: a path, or a secret that holds the PEM",
          [](TlsProfileConfig& out, std::string pem) {
            out.profile.private_key_pem = crypto::Secret(std::string_view(pem));
          },
          [](const TlsProfileConfig& value) {
            return value.profile.private_key_pem.empty() ? json::value() : json::value(kMasked);
          }),
      pem_key(
          "caFile", false, "authorities to believe, added to the system's",
          [](TlsProfileConfig& out, std::string pem) { out.profile.ca_pem = std::move(pem); },
          [](const TlsProfileConfig& value) { return show_pem(value.profile.ca_pem); }),
      client_cas_key(), suites_key()};
  return files + of(&TlsProfileConfig::profile, profile_keys());
}

}  // namespace

Codec<std::string> url() {
  return leaf<std::string>(
      {Shape::Kind::text, "an absolute URL such as https://apps.example.test/path"},
      [](const std::string& value) -> Result<std::string> {
        if (value.find("{{") != std::string::npos) {
          return Error(Code::invalid, "templates are not supported here", Side::config);
        }
        if (!parse_url(value)) return plain_mismatch();
        return value;
      },
      [](const std::string& value) { return json::value(value); });
}

Codec<std::string> local_path() {
  return leaf<std::string>(
      {Shape::Kind::text, "a path such as /status, without query and percent signs where none are needed"},
      [](const std::string& value) -> Result<std::string> {
        auto target = parse_target(value);
        if (!target || target->has_query || target->path != value) return plain_mismatch();
        return value;
      },
      [](const std::string& value) { return json::value(value); });
}

Keys<HttpConfig> http_keys() {
  return Keys<HttpConfig>{
             address_key(&HttpConfig::host, &HttpConfig::port, "0.0.0.0:9443, [::1]:9443 or :9443",
                         "where HTTP is served; no host means all addresses. KITH_HTTP_ADDRESS wins over it"),
             key("tls", &HttpConfig::tls, name("the name of a TLS profile"),
                 "TLS profile to serve with, which needs certFile and keyFile; without it plain HTTP"),
             key("hosts", &HttpConfig::hosts, list(object<HostConfig>(host_keys()), "a list of hosts"),
                 "TLS profiles by the name that a client asks for (SNI), in place of tls. Without a default, "
                 "other names are refused")} +
         of(&HttpConfig::server, server_keys()) +
         Keys<HttpConfig>{
             key("endpointTimeoutSeconds", &HttpConfig::endpoint_timeout, seconds(),
                 "an endpoint that kith itself answers"),
             group<HttpConfig>(
                 "accessLog", "one line for each request",
                 {inverted("disabled", &HttpConfig::access_log, "no access log"),
                  key("level", &HttpConfig::access_log_level,
                      level({{"debug", Level::debug}, {"info", Level::info}, {"error", Level::error}}),
                      "the level of its lines")}),
             key("trustedProxies", &HttpConfig::trusted_proxies, list(network(), "a list of networks"),
                 "proxies whose X-Forwarded-* or Forwarded headers are believed; by default nobody's are"),
             key("forwardedHost", &HttpConfig::forwarded_host, flag(),
                 "believe trustedProxies about the host and port as well (X-Forwarded-Host and "
                 "X-Forwarded-Port, or Forwarded). Only for proxies that set them: most pass on what a "
                 "client sends, and applications make links of it"),
             key("proxyProtocol", &HttpConfig::proxy_protocol, flag(),
                 "connections from trustedProxies begin with the PROXY protocol, version 1 or 2: for "
                 "balancers that pass bytes and no requests"),
             group<HttpConfig>("http2", "HTTP/2 to clients that offer it: with TLS, or by beginning with it",
                               of(&HttpConfig::server, http2_keys())),
             group<HttpConfig>("limits", "sizes and counts beyond which requests are refused",
                               of(&HttpConfig::server, limit_keys())),
             group<HttpConfig>(
                 "drain", "how the node stops on SIGTERM",
                 {key("delay", &HttpConfig::drain_delay, duration(0s, 5min),
                      "how long requests are still taken while the status already says draining"),
                  key("timeout", &HttpConfig::drain_timeout, duration(0s, 1h),
                      "how long the requests in flight may take after that")}),
             group<HttpConfig>("routing", "what happens when this node is behind the user's last write",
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
