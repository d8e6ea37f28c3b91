// A tool has one name of its own, the server's, and may have others: with the app's prefix, its new name, and
// its operationId as the document writes it. People write any of them into a policy or a limit.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "modes/mcp/config.h"

namespace kith::modes::mcp {

struct OtherNames {
  std::string prefix;
  Strings names;  // without the prefix

  // A pattern is taken for a prefixed name only if it spells the prefix out: "git*" is not for all of
  // github_.
  bool match(const Strings& patterns, std::string_view own) const;
};

// api: null for a proxy, and while a bridge has no document.
OtherNames other_tool_names(const ServerSettings& settings, const std::string& prefix, const Api* api,
                            std::string_view own);
// What a limit of the whole gateway may call the tool.
Strings outward_tool_names(const OtherNames& others, const ServerSettings& settings, std::string_view own);

std::string prefixed_name_warning(const std::string& prefix);

struct NameProblem {
  std::string key;  // below the app
  std::string message;
};
// Names in the app's policies, limits and settings of tools that do less than they seem to.
std::vector<NameProblem> find_name_problems(const ServerSettings& settings, const std::string& prefix,
                                            const Api* api);

// The names in policies with an approval that are of none of the tools, each as "has no tool ...". A pattern
// may be meant for tools to come, so it counts only where its policy names no tool at all.
Strings find_unmatched_approvals(const ServerSettings& settings, const std::string& prefix, const Api* api,
                                 const Strings& tools, const std::function<bool(std::string_view)>& was_seen);

}  // namespace kith::modes::mcp
