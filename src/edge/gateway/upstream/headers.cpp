#include "gateway/upstream/headers.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "gateway/forwarded.h"
#include "http/hop_headers.h"

namespace kith::gateway {

namespace {

constexpr size_t kMaxInjectedValue = 64 << 10;  // as much as a session holds
// How a message came here, and who we are (RFC 9110 section 7.6.3).
constexpr std::string_view kViaHttp1 = "1.1 kith", kViaHttp2 = "2.0 kith";

// What a client may not say about itself: we say it, or nobody does. "Proxy" becomes HTTP_PROXY in a CGI
// program, which many HTTP clients obey ("httpoxy").
const http::NameSet& ours() {
  static const http::NameSet names = {"forwarded",      "x-real-ip",     "x-request-id",
                                      "x-original-url", "x-rewrite-url", "proxy"};
  return names;
}
constexpr std::array<std::string_view, 2> kOursPrefix = {"x-forwarded-", "x-kith-"};

// Where Rails, and libraries of Express and Go, look for the client's address. Balancers pass on what a
// client says there.
const http::NameSet& client_addresses() {
  static const http::NameSet names = {"client-ip",           "x-client-ip",      "true-client-ip",
                                      "x-cluster-client-ip", "cf-connecting-ip", "fastly-client-ip"};
  return names;
}

bool starts_folded(std::string_view name, std::string_view prefix) {
  return name.size() >= prefix.size() && http::same_folded(name.substr(0, prefix.size()), prefix);
}

bool is_ours(const http::Header& header) {
  return ours().contains(header) ||
         std::any_of(kOursPrefix.begin(), kOursPrefix.end(),
                     [&](std::string_view prefix) { return starts_folded(header.name, prefix); });
}

// Names that the message's Connection header declares to be of that connection. They are few: the parser
// takes no long list.
http::NameSet connection_names(const http::Headers& headers) {
  http::NameSet names;
  for (const http::Header& header : headers) {
    if (!header.is("Connection")) continue;
    for (std::string_view rest = header.value; !rest.empty();) {
      const size_t comma = rest.find(',');
      const std::string_view name = trim(rest.substr(0, comma));
      rest = comma == std::string_view::npos ? std::string_view() : rest.substr(comma + 1);
      // These two name no header of the message, or one that is dropped anyway.
      if (!iequals(name, "close") && !iequals(name, "keep-alive")) names.add(name);
    }
  }
  return names;
}

bool is_control(char c) { return static_cast<uint8_t>(c) < 0x20 || c == 0x7f; }

// Beside what was received: what we add to a head.
constexpr size_t kOwnHeaders = 20;
constexpr size_t kOwnBytes = 640;

}  // namespace

std::string fold_header_name(std::string_view name) {
  std::string folded(name);
  for (char& c : folded) c = http::fold_name(c);
  return folded;
}

bool is_injectable(std::string_view name) {
  if (name.empty()) return false;
  for (char c : name) {
    char small = lower(c);
    if (!is_digit(c) && !(small >= 'a' && small <= 'z') && c != '-' && c != '_') return false;
  }
  const http::Header header{name, {}, http::name_key(name)};
  static const http::NameSet others = {"host",
                                       "cookie",
                                       "via",
                                       "x-forwarded-for",
                                       "x-forwarded-proto",
                                       "x-forwarded-host",
                                       "x-forwarded-port",
                                       "x-forwarded-prefix"};
  if (http::hop_headers().contains(header) || others.contains(header)) return false;
  // X-Forwarded-User and its like are where many applications look for the user.
  return !is_ours(header) || starts_folded(name, "x-forwarded-");
}

bool is_for_its_app_alone(const HeaderConfig& header) {
  static const http::NameSet verified_or_harmless = {
      "authorization", "accept", "accept-encoding", "accept-language", "cache-control",
      "content-type",  "origin", "referer",         "user-agent",      "x-requested-with"};
  if (verified_or_harmless.contains(header.name)) return true;
  // A token made of claims may be read without being verified.
  if (header.create || std::ranges::any_of(header.value.parts, &Template::Part::is_claim)) return false;
  const std::string name = fold_header_name(header.name);
  return name.ends_with("key") || name.ends_with("token") || name.ends_with("secret") ||
         name.ends_with("password") || name.ends_with("authorization");
}

http::Headers upstream_headers(const http::RequestHead& request, const http::NameSet& injected,
                               const CookieJar& cookies, const UpstreamFacts& facts) {
  http::Headers headers;
  headers.reserve(request.headers.size() + kOwnHeaders, request.headers.wire_size() + kOwnBytes);
  const http::NameSet connection = connection_names(request.headers);
  const http::NameSet& hops = http::hop_headers();
  for (const http::Header& header : request.headers) {
    if (header.is("host") || hops.contains(header) || is_ours(header)) continue;
    if (connection.contains(header) || injected.contains(header)) continue;
    if (header.is("cookie")) {
      const std::string theirs =
          http::strip_cookies(header.value, [&](std::string_view name) { return cookies.is_ours(name); });
      if (!theirs.empty()) headers.add_named("Cookie", theirs);
    } else if (client_addresses().contains(header)) {
      headers.add(header.name, facts.client.address.text());
    } else {
      headers.add_view(header);
    }
  }

  headers.add_named("X-Forwarded-For", facts.client.forwarded_for);
  headers.add_named("X-Forwarded-Proto", facts.client.scheme);
  headers.add_named("X-Forwarded-Host", facts.client.authority);
  headers.add_named("X-Forwarded-Port", facts.client.port);
  if (!facts.prefix.empty()) headers.add_named("X-Forwarded-Prefix", facts.prefix);
  headers.add_named("Forwarded", format_forwarded(facts.client));
  headers.add_named(kRequestIdHeader, facts.request_id);
  headers.add_named(kNodeHeader, facts.node_name);
  if (!facts.forwarded_by.empty()) headers.add_named(kForwardedByHeader, facts.forwarded_by);
  headers.add_named("Via", request.http2 ? kViaHttp2 : kViaHttp1);
  return headers;
}

void inject_headers(http::Headers& headers, const std::vector<HeaderConfig>& configured, const Claims& claims,
                    const HeaderDropped& dropped) {
  for (const HeaderConfig& header : configured) {
    if (header.create) continue;
    Rendered rendered = render(header.value, claims);
    std::erase_if(rendered.text, is_control);
    const std::string_view value = trim(rendered.text);
    if (rendered.complete && !value.empty() && value.size() <= kMaxInjectedValue) {
      headers.add(header.name, value);
    } else if (dropped) {
      dropped(header, !rendered.complete ? "the user has no such claim"
                      : value.empty()    ? "the value is empty"
                                         : "the value is longer than 64 KiB");
    }
  }
}

http::Headers client_headers(const http::Headers& upstream, const CookieJar& cookies, const Mount& mount,
                             bool http2) {
  http::Headers headers;
  headers.reserve(upstream.size() + kOwnHeaders, upstream.wire_size() + kOwnBytes);
  const http::NameSet connection = connection_names(upstream);
  const http::NameSet& hops = http::hop_headers();
  for (const http::Header& header : upstream) {
    if (hops.contains(header) || starts_folded(header.name, "x-kith-") || connection.contains(header))
      continue;
    if (header.is("set-cookie")) {
      // A browser sends a nameless cookie as its value alone, which may read as one of ours.
      std::string_view name = trim(header.value.substr(0, header.value.find_first_of("=;")));
      if (name.empty() || cookies.is_ours(name)) continue;
      headers.add_named("Set-Cookie", mount.outer_cookie(header.value));
    } else if (header.is("location")) {
      headers.add_named("Location", mount.outer_location(header.value));
    } else {
      headers.add_view(header);
    }
  }
  headers.add_named("Via", http2 ? kViaHttp2 : kViaHttp1);
  return headers;
}

}  // namespace kith::gateway
