// The headers of apps[].headers and the assertion for one request, whether we send it upstream or a proxy in
// front does. One that cannot be sent is logged with its cause: an application that finds no X-Groups says
// little about why.
#pragma once

#include <map>
#include <string_view>
#include <utility>

#include "base/log.h"
#include "gateway/context.h"
#include "gateway/relay/header_memo.h"

namespace kith::gateway {

// Belongs to one loop.
class AppHeaders {
 public:
  explicit AppHeaders(Log log) : log_(std::move(log)) {}

  // Removes the names of App::injected_alone, in any spelling.
  void remove_reserved(const App& app, http::Headers& headers);
  void add(const RequestContext& context, http::Headers& headers);

 private:
  static constexpr Duration kLogInterval = 1min;  // for each header and cause

  void add_from_claims(const RequestContext& context, http::Headers& headers);
  void note_dropped(const RequestContext& context, const HeaderConfig& header, std::string_view cause);

  std::map<std::pair<const HeaderConfig*, std::string_view>, MonoTime> logged_;
  std::map<const App*, http::NameSet> reserved_;
  HeaderMemo memo_;
  Log log_;
};

}  // namespace kith::gateway
