// The request that a proxy asks about. Each proxy describes it in its own way:
//
//   Caddy, Traefik   X-Forwarded-Method, X-Forwarded-Proto, X-Forwarded-Host, X-Forwarded-Uri
//   NGINX            what its configuration says, by custom X-Original-URL (or -URI) and X-Original-Method
//   Envoy            the request itself, without its body, with our endpoint before its path
//
// Proxies also pass on the client's own headers, so a client can add the form that its proxy does not use.
// All forms that are present therefore have to agree.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/result.h"
#include "http/message.h"

namespace kith::modes::forward_auth {

struct OriginalRequest {
  std::optional<std::string> method;  // not every configuration of NGINX tells it
  std::string scheme;                 // "": as X-Forwarded-Proto says
  std::string host;                   // as RequestHead::host
  http::Target target;
};

using HostNames = std::set<std::string, std::less<>>;

// Whether the request has a header that describes another request's target.
bool names_an_original(const http::RequestHead& request);

// app_hosts: those that routes name. A Host header that is none of them may be our own address. invalid: a
// description is missing, malformed or contradicted.
Result<OriginalRequest> original_from_headers(const http::RequestHead& request, const HostNames& app_hosts);
// prefix: of the endpoint, with which the request's path begins.
Result<OriginalRequest> original_from_path(const http::RequestHead& request, std::string_view prefix);

}  // namespace kith::modes::forward_auth
