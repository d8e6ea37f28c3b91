// The key `url`, which is Kith's own origin: its form, what modes need to derive their addresses from it, and
// the warnings of what does not fit it.
#pragma once

#include <functional>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "gateway/keys.h"

namespace kith::gateway {

inline constexpr const char* kUrlKey = "url";

config::Codec<std::string> own_url_codec();

// In lower case and without the port. "" for a text that is no URL, and for a pattern without a host.
std::string host_of_url(std::string_view url);
std::string host_of_pattern(std::string_view pattern);
// The hosts that routes, `url` and the dashboard's keys spell out, without ports.
std::set<std::string> hosts_named_by(const GatewayConfig& gateway);

// Where clients reach a top-level block: at `url`, unless its key `hosts` leaves that host out. Then it is
// the first of those, with the scheme and by default the port of `url`.
std::string origin_of_block(config::Node& block, const std::string& url);

// At `path`, if one of these addresses has the host of `url` and none has its scheme and port too.
void warn_of_other_origin(const Checks& checks, const std::string& path, std::span<const std::string> urls);
// A login at `url` is handed over only to a host that a route names. Warns at `path` if the app has a route
// without a host, and a provider whose login is at `url`.
void warn_of_route_without_host(const Checks& checks, const std::string& path, const AppConfig& app,
                                const std::function<bool(const identity::ConnectorSettings&)>& is_at_url);
// Checks `url` and session.cookie.domain against the hosts of the configuration.
void check_own_address(const Checks& checks);

}  // namespace kith::gateway
