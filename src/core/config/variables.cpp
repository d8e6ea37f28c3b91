#include "config/variables.h"

#include <algorithm>

#include "base/text.h"
#include "config/typing.h"

namespace kith::config {
namespace {

// What a variable holds is not expanded again. unset: gets the names that had no value and no default.
std::string with_variables(std::string_view text, const Surroundings& around,
                           std::vector<std::string>& unset) {
  std::string out;
  for (;;) {
    const size_t begin = text.find("${");
    const size_t end = text.find('}', begin);
    if (end == std::string_view::npos) return out += text;
    const std::string_view inner = text.substr(begin + 2, end - begin - 2);
    const size_t fallback = inner.find(":-");
    const std::string name(inner.substr(0, fallback));
    if (is_shell_name(name)) {
      const std::optional<std::string> value = around.env(name);
      const bool takes_default = fallback != std::string_view::npos && value.value_or("").empty();
      if (!value && !takes_default) unset.push_back(name);
      out += text.substr(0, begin);
      out += takes_default ? std::string(inner.substr(fallback + 2)) : value.value_or("");
    } else {
      out += text.substr(0, end + 1);
    }
    text.remove_prefix(end + 1);
  }
}

std::string with_plain_spaces(std::string_view text) {
  std::string out;
  for (size_t at = text.find(kNoBreakSpace); at != std::string_view::npos; at = text.find(kNoBreakSpace)) {
    out.append(text.substr(0, at)).append(" ");
    text.remove_prefix(at + kNoBreakSpace.size());
  }
  return out.append(text);
}

}  // namespace

std::optional<FilledText> fill_in_variables(std::string_view text, const Surroundings& around) {
  FilledText out;
  for (;;) {
    const size_t begin = text.find("{{");
    const size_t end = text.find("}}", begin);
    if (end == std::string_view::npos) break;
    const std::string_view written = text.substr(begin + 2, end - begin - 2);
    const std::string inner = with_plain_spaces(written);
    if (trim(around.has_strict_references ? inner : written).starts_with("env.")) {
      const std::string name(trim(trim(inner).substr(4)));
      if (!is_shell_name(name)) return std::nullopt;
      const std::optional<std::string> value = around.env(name);
      if (!value) out.unset.push_back(name);
      out.text.append(text.substr(0, begin)).append(value.value_or(""));
      out.has_variables = true;
    } else {
      out.text += text.substr(0, end + 2);
    }
    text.remove_prefix(end + 2);
  }
  out.text += text;
  return out;
}

bool uses_environment(std::string_view text) {
  for (size_t at = text.find("{{"); at != std::string_view::npos; at = text.find("{{", at + 2))
    if (trim(with_plain_spaces(text.substr(at + 2, 64))).starts_with("env.")) return true;
  return false;
}

void expand_variables(Node& node, const std::string& path, const std::string& file,
                      const Surroundings& around, Problems& problems) {
  std::vector<std::string> unset;
  node.text = with_variables(node.text, around, unset);
  for (const std::string& name : unset)
    problems.push_back({Severity::warning, file, node.place, path,
                        "the environment variable " + name + " is not set and counts as empty", "", "", ""});
  for (Node& item : node.items) expand_variables(item, path, file, around, problems);
  for (Entry& entry : node.entries)
    expand_variables(entry.value, path + "." + entry.key, file, around, problems);
  std::erase_if(node.entries, [](const Entry& entry) {
    return entry.value.kind == Node::Kind::scalar && entry.value.text.empty();
  });
}

}  // namespace kith::config
