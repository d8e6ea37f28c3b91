#include "modes/mcp/tool_names.h"

#include <algorithm>
#include <set>

#include "base/in_words.h"
#include "base/text.h"
#include "config/checks.h"
#include "modes/mcp/access/rules.h"
#include "modes/mcp/bridge/openapi.h"

namespace kith::modes::mcp {
namespace {

std::string_view new_name_of(const ServerSettings& settings, std::string_view own) {
  const auto tool = std::ranges::find(settings.tools, own, &ToolConfig::name);
  return tool != settings.tools.end() ? std::string_view(tool->rename) : std::string_view();
}

std::string with_hint(std::string problem, std::optional<std::string_view> meant) {
  return meant ? problem.append(", did you mean ").append(printable(*meant)).append("?") : problem;
}

std::string has_no_tool(const std::string& name, const Strings& tools) {
  const std::optional<std::string_view> meant = nearest(name, {tools.begin(), tools.end()});
  return with_hint("has no tool " + printable(name), meant) + (meant ? "" : ".") + " It has " +
         printable(in_words(tools), 600);
}

// The tools that the configuration tells of: all of a document, and otherwise those that `tools` has.
class KnownTools {
 public:
  KnownTools(const ServerSettings& settings, const std::string& prefix, const Api* api) {
    if (api != nullptr) own_ = api->tools;
    for (const ToolConfig& tool : settings.tools)
      if (api == nullptr) own_.push_back(tool.name);
    others_.reserve(own_.size());
    for (const std::string& own : own_) others_.push_back(other_tool_names(settings, prefix, api, own));
  }

  bool has(const std::string& pattern) const {
    return std::ranges::any_of(own_, [&](const std::string& own) { return matches_pattern(pattern, own); });
  }
  // The own name of a tool that the pattern names otherwise, or "".
  std::string meant_by(const std::string& pattern) const {
    const Strings patterns(1, pattern);
    for (size_t i = 0; i < own_.size(); ++i)
      if (others_[i].match(patterns, own_[i])) return own_[i];
    return "";
  }
  std::string no_such_tool(const std::string& name) const {
    return "the document " + has_no_tool(name, own_);
  }

 private:
  Strings own_;
  std::vector<OtherNames> others_;
};

// "" when there is none.
std::string policy_name_problem(const KnownTools& known, const std::string& pattern,
                                const std::string& prefix, bool has_document) {
  if (known.has(pattern)) return "";
  if (const std::string own = known.meant_by(pattern); !own.empty())
    return "under the name " + printable(pattern) + " a policy can bar the tool " + printable(own) +
           " but not allow it: write the tool's own name";
  if (has_document) return known.no_such_tool(pattern);
  return !prefix.empty() && pattern.starts_with(prefix) ? prefixed_name_warning(prefix) : "";
}

// The paths that its rules and those of its approval read.
std::set<std::string> arguments_read_by(const PolicyConfig& policy) {
  constexpr std::string_view kStart = "arguments.";
  std::set<std::string> paths;
  const auto add = [&](const std::vector<gateway::Rule>& rules) {
    for (const gateway::Rule& rule : rules)
      for (const gateway::Condition& condition : rule.conditions)
        for (const gateway::Template* operand : {&condition.left, &condition.right})
          for (const gateway::Template::Part& part : operand->parts)
            if (part.is_claim && part.text.starts_with(kStart)) paths.insert(part.text.substr(kStart.size()));
  };
  add(policy.rules);
  if (policy.approval) add(policy.approval->when);
  return paths;
}

// Null unless this is the whole list of an object's members.
const json::object* listed_members(const json::value& schema) {
  if (!schema.is_object()) return nullptr;
  for (const char* more : {"$ref", "allOf", "anyOf", "oneOf", "if", "dependentSchemas", "patternProperties",
                           "additionalProperties"})
    if (const json::value* found = find(schema.get_object(), more); found != nullptr && *found != false)
      return nullptr;
  // Generators give a free object an empty list.
  const json::object* members = find_object(schema.get_object(), "properties");
  return members != nullptr && !members->empty() ? members : nullptr;
}

// Nothing if the operation may have the argument. Otherwise the path that was probably meant, or "".
std::optional<std::string> argument_in_place_of(const Operation& operation, std::string_view path) {
  const json::object* members = find_object(operation.input_schema, "properties");
  std::string above;
  for (const std::string_view step : split(path, '.')) {
    if (members == nullptr) break;
    if (const json::value* found = find(*members, step)) {
      members = listed_members(*found);
      above.append(step).append(".");
      continue;
    }
    std::vector<std::string_view> names;
    for (const auto& member : *members) {
      // Some bodies are the one argument `body`, which the document does not show.
      const json::object* inner = listed_members(member.value());
      if (inner != nullptr && inner->contains(step))
        return above.append(member.key()).append(".").append(step);
      names.emplace_back(member.key());
    }
    const std::optional<std::string_view> near = nearest(step, names);
    return near ? above.append(*near) : "";
  }
  return std::nullopt;
}

// A condition on a missing argument counts against the caller, so the slip denies each call or has each one
// approved. It is enough that one of the policy's tools has the argument. "" when there is no problem.
std::string argument_problem(const Api& api, const Strings& patterns, const std::string& path) {
  std::optional<std::string> meant;
  for (const auto& [tool, operation] : api.operations) {
    if (!matches_any(patterns, tool)) continue;
    std::optional<std::string> other = argument_in_place_of(operation, path);
    if (!other) return "";
    if (!meant || meant->empty()) meant = std::move(other);
  }
  if (!meant) return "";  // it is the names of the tools that are wrong
  const std::string problem =
      "the document has no argument " + printable(path) + " for " + printable(joined(patterns, " or "));
  return meant->empty() ? problem : with_hint(problem, *meant);
}

}  // namespace

bool OtherNames::match(const Strings& patterns, std::string_view own) const {
  const auto has_name = [this](std::string_view pattern) {
    return std::ranges::any_of(names,
                               [pattern](const std::string& one) { return matches_pattern(pattern, one); });
  };
  return std::ranges::any_of(patterns, [&](std::string_view pattern) {
    if (has_name(pattern)) return true;
    if (prefix.empty() || !pattern.starts_with(prefix)) return false;
    pattern.remove_prefix(prefix.size());
    return matches_pattern(pattern, own) || has_name(pattern);
  });
}

OtherNames other_tool_names(const ServerSettings& settings, const std::string& prefix, const Api* api,
                            std::string_view own) {
  OtherNames others;
  others.prefix = prefix;
  if (const std::string_view name = new_name_of(settings, own); !name.empty())
    others.names.emplace_back(name);
  if (api == nullptr) return others;
  const auto operation = api->operations.find(own);
  if (operation != api->operations.end() && !operation->second.id.empty() && operation->second.id != own)
    others.names.push_back(operation->second.id);
  if (prefix.size() + own.size() > kMaxNameBytes) {
    const std::string cut = shortened_name(std::string(prefix).append(own));
    others.names.push_back(cut.starts_with(prefix) ? cut.substr(prefix.size()) : cut);
  }
  return others;
}

Strings outward_tool_names(const OtherNames& others, const ServerSettings& settings, std::string_view own) {
  Strings names(1, std::string(others.prefix).append(own));
  names.reserve(others.names.size() + 3);
  if (names.front().size() > kMaxNameBytes) names.push_back(shortened_name(names.front()));
  for (const std::string& name : others.names) names.push_back(others.prefix + name);
  if (const std::string_view name = new_name_of(settings, own); !name.empty()) names.emplace_back(name);
  return names;
}

std::string prefixed_name_warning(const std::string& prefix) {
  return "a name begins with the app's prefix " + prefix +
         ", and policies see names without it: with it, a policy can bar but not allow";
}

std::vector<NameProblem> find_name_problems(const ServerSettings& settings, const std::string& prefix,
                                            const Api* api) {
  const KnownTools known(settings, prefix, api);
  std::vector<NameProblem> problems;
  for (size_t i = 0; i < settings.policies.size(); ++i) {
    const PolicyConfig& policy = settings.policies[i];
    const auto add = [&](std::string problem) {
      if (!problem.empty())
        problems.push_back({config::item("authorization.inbound.policies", i), std::move(problem)});
    };
    for (const std::string& pattern : policy.tools)
      add(policy_name_problem(known, pattern, prefix, api != nullptr));
    if (api == nullptr) continue;
    for (const std::string& path : arguments_read_by(policy)) add(argument_problem(*api, policy.tools, path));
  }
  for (size_t i = 0; api != nullptr && i < settings.rate_limits.size(); ++i) {
    for (const std::string& pattern : settings.rate_limits[i].tools)
      if (!known.has(pattern) && known.meant_by(pattern).empty())
        problems.push_back({config::item("rateLimits", i), known.no_such_tool(pattern)});
  }
  const auto check_own = [&](std::string key, const std::string& name) {
    if (known.has(name) && name.find('*') == std::string::npos) return;
    const std::string own = known.meant_by(name);
    if (!own.empty()) {
      problems.push_back({std::move(key), "has no effect: write the tool's own name, " + printable(own)});
    } else if (api != nullptr) {
      problems.push_back({std::move(key), known.no_such_tool(name)});
    } else if (name.find('*') != std::string::npos) {
      problems.push_back({std::move(key), "has no effect: a * is no wildcard here, so list each tool"});
    }
  };
  for (size_t i = 0; i < settings.tools.size(); ++i)
    check_own(config::item("tools", i), settings.tools[i].name);
  for (size_t i = 0; i < settings.outbound.tools.size(); ++i)
    check_own(config::item("authorization.outbound.tokenExchange.tools", i), settings.outbound.tools[i].tool);
  return problems;
}

Strings find_unmatched_approvals(const ServerSettings& settings, const std::string& prefix, const Api* api,
                                 const Strings& tools,
                                 const std::function<bool(std::string_view)>& was_seen) {
  const auto names_a_tool = [&](const std::string& pattern) {
    return was_seen(pattern) || std::ranges::any_of(tools, [&](const std::string& own) {
             return matches_pattern(pattern, own) ||
                    other_tool_names(settings, prefix, api, own).match({pattern}, own);
           });
  };
  Strings problems;
  for (const PolicyConfig& policy : settings.policies) {
    if (!policy.approval) continue;
    Strings unmatched = policy.tools;
    if (std::erase_if(unmatched, names_a_tool) > 0)
      std::erase_if(unmatched, [](const std::string& one) { return one.find('*') != std::string::npos; });
    for (const std::string& pattern : unmatched) problems.push_back(has_no_tool(pattern, tools));
  }
  return problems;
}

}  // namespace kith::modes::mcp
