#include "app/upgrade/level_advice.h"

#include <algorithm>

#include "app/configuration/compatibility.h"
#include "base/readable.h"
#include "base/text.h"
#include "config/typing.h"

namespace kith::app {
namespace {

constexpr size_t kMaxRiskText = 400;

std::string line_advice(Compatibility level) {
  return "To raise the level, put this line into the configuration, and run kith reload:\n  " +
         level_line(level) + "\n";
}

}  // namespace

void add_risks(json::object& shown, Compatibility level, std::span<const BehaviorChange> changes) {
  json::array risks;
  std::vector<std::string> named;
  for (const BehaviorChange& change : changes_above(level, changes)) {
    if (change.risk.empty() || std::ranges::count(named, change.rule) > 0) continue;
    named.push_back(change.rule);
    json::object one;
    one["rule"] = change.rule;
    one["level"] = level_name(level_of_release(change.release));
    one["path"] = config::as_utf8(change.path);
    one["risk"] = change.risk;
    risks.push_back(std::move(one));
  }
  shown["line_to_add"] = risks.empty() ? json::value() : json::value(level_line(kNewestLevel));
  shown["risks"] = std::move(risks);
}

std::string risks_as_text(const json::object& shown) {
  std::string lines;
  for (const json::value& one : array_at(shown, "risks"))
    if (one.is_object()) lines += "- " + readable(find_string(one.get_object(), "risk"), kMaxRiskText) + "\n";
  if (lines.empty()) return "";
  // The node may be of another release, with another newest level.
  const std::vector<std::string_view> quoted = split(find_string(shown, "line_to_add"), '"');
  const std::optional<Compatibility> level = quoted.size() > 1 ? level_named(quoted[1]) : std::nullopt;
  return "Compatibility level " + printable(find_string(shown, "level")) + " leaves this open:\n" + lines +
         line_advice(level.value_or(kNewestLevel));
}

std::string level_advice(const Loaded& loaded, const Decision& decision) {
  const Compatibility level = loaded.config.gateway.compatibility;
  const BehaviorChanges above = changes_above(level, loaded.changes);
  if (above.empty()) return "";
  const bool is_new =
      loaded.config.level_source == Config::LevelSource::decided && !decision.former_release();
  const std::string list =
      is_new ? "" : "A higher compatibility level would change this:\n" + changes_as_text(above);
  json::object shown;
  shown["level"] = level_name(level);
  add_risks(shown, level, above);
  if (const std::string risks = risks_as_text(shown); !risks.empty()) return list + risks;
  const std::string reason = "Nothing sets a compatibility level, so it is " + level_name(level) + ".\n";
  return (is_new ? reason : list) + line_advice(kNewestLevel);
}

}  // namespace kith::app
