#include "gateway/relay/shared_caches.h"

#include "base/text.h"
#include "gateway/policy/access.h"

namespace kith::gateway {
namespace {

// Caches obey these in place of Cache-Control. The suffix is that of RFC 9213, as in CDN-Cache-Control.
bool overrides_cache_control(const http::Header& header) {
  constexpr std::string_view kSuffix = "-cache-control";
  const std::string_view name = header.name;
  return header.is("surrogate-control") || header.is("edge-control") || header.is("x-accel-expires") ||
         (name.size() > kSuffix.size() && iequals(name.substr(name.size() - kSuffix.size()), kSuffix));
}

// What a hook would have to decide is not open.
bool is_open_to_strangers(const RequestContext& context) {
  return judge_request(*context.app, context.request(), Claims()).decision == Decision::allow;
}

struct CacheDirectives {
  std::string for_browsers;
  bool offers_sharing = false, forbids_sharing = false;
};

CacheDirectives read_cache_directives(const http::Headers& response) {
  CacheDirectives found;
  for (const http::Header& header : response) {
    if (!header.is("cache-control")) continue;
    for (const std::string_view part : split(header.value, ',')) {
      const std::string_view directive = trim(part);
      if (iequals(directive, "private") || iequals(directive, "no-store")) found.forbids_sharing = true;
      if (iequals(directive, "public") || iequals(directive.substr(0, directive.find('=')), "s-maxage")) {
        found.offers_sharing = true;
      } else if (!directive.empty()) {
        found.for_browsers.append(found.for_browsers.empty() ? "" : ", ").append(directive);
      }
    }
  }
  return found;
}

}  // namespace

void keep_from_shared_caches(const RequestContext& context, http::Headers& response) {
  const bool has_user = !context.session.identities().empty();
  // Only a hook can tell such a caller from a stranger.
  if (!has_user && !context.app->has_policy_hooks) return;
  CacheDirectives directives = read_cache_directives(response);
  if ((!has_user || directives.offers_sharing) && is_open_to_strangers(context)) return;
  std::string& value = directives.for_browsers;
  if (!directives.forbids_sharing) value.insert(0, value.empty() ? "private" : "private, ");
  response.remove_if([](const http::Header& header) {
    return header.is("Cache-Control") || overrides_cache_control(header);
  });
  response.add_named("Cache-Control", value);
}

}  // namespace kith::gateway
