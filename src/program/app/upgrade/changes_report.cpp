#include "app/upgrade/changes_report.h"

#include <algorithm>

#include "app/configuration/compatibility.h"
#include "base/readable.h"
#include "base/text.h"
#include "config/typing.h"

namespace kith::app {
namespace {

constexpr size_t kMaxChangeText = 2000;

std::string reason_of_level(Config::LevelSource source, const Decision& decision) {
  switch (source) {
    case Config::LevelSource::installation:
      return std::string("set at the installation, in the file ") + kInstalledLevelFile;
    case Config::LevelSource::variable: return std::string("set by ") + kLevelVariable;
    case Config::LevelSource::file: return "set in the file";
    case Config::LevelSource::version: return "set in the cluster's version of the configuration";
    case Config::LevelSource::decided: break;
  }
  if (const std::optional<Release> release = decision.former_release())
    return "decided, since the installation comes from release " + release_name(*release);
  return "the default, since nothing shows an earlier release";
}

bool is_in_force_at(const BehaviorChange& change, Compatibility level) {
  return !change.level || release_of_level(level) >= release_of_level(*change.level);
}

bool was_in_force_before(const BehaviorChange& change, Release release, Compatibility level) {
  const auto former = static_cast<Release>(static_cast<int>(change.release) - 1);
  return change.scope == RuleScope::extended && release >= former && release_of_level(level) >= former;
}

// A rule that was given back, as its release's users at a lower level meet it.
BehaviorChange as_return(BehaviorChange change) {
  const Compatibility level = level_of_release(change.release);
  change.message = "below level " + level_name(level) +
                   " the behavior of 0.3.0 returns, and this no longer holds: " + change.message;
  change.remedy = "to keep the behavior of " + release_name(change.release) + ", raise the level to " +
                  level_name(level) + ". Or, once all nodes are upgraded, " + change.remedy;
  change.release = Release::v0_5;
  change.level.reset();
  return change;
}

std::string scope_text(const BehaviorChange& change) {
  if (change.level) return " (from level " + level_name(*change.level) + " on)";
  return change.scope == RuleScope::given_back ? "" : " (at every level)";
}

}  // namespace

BehaviorChanges changes_since(Release release, Compatibility level, std::span<const BehaviorChange> all) {
  BehaviorChanges chosen;
  for (const BehaviorChange& change : all) {
    if (was_in_force_before(change, release, level)) continue;
    const bool is_in_force = is_in_force_at(change, level);
    if (is_in_force && change.release > release) chosen.push_back(change);
    if (!is_in_force && change.scope == RuleScope::given_back && change.release == release)
      chosen.push_back(as_return(change));
  }
  return chosen;
}

BehaviorChanges changes_above(Compatibility level, std::span<const BehaviorChange> all) {
  BehaviorChanges chosen;
  for (const BehaviorChange& change : all)
    if (!is_in_force_at(change, level)) chosen.push_back(change);
  std::stable_sort(chosen.begin(), chosen.end(), [](const BehaviorChange& one, const BehaviorChange& other) {
    return one.release < other.release;
  });
  return chosen;
}

json::array changes_as_json(std::span<const BehaviorChange> changes) {
  json::array list;
  for (const BehaviorChange& change : changes) {
    json::object one;
    one["rule"] = change.rule;
    one["release"] = release_name(change.release);
    one["level"] = change.level ? json::value(level_name(*change.level)) : json::value();
    one["path"] = config::as_utf8(change.path);
    one["message"] = config::as_utf8(change.message);
    one["remedy"] = config::as_utf8(change.remedy);
    list.push_back(std::move(one));
  }
  return list;
}

std::string changes_as_text(std::span<const BehaviorChange> changes) {
  std::string text;
  for (const BehaviorChange& change : changes) {
    text.append("- ").append(change.path.empty() ? "" : printable(change.path) + ": ");
    text.append(readable(change.message, kMaxChangeText)).append(scope_text(change)).append("\n");
    if (!change.remedy.empty())
      text.append("  Remedy: ").append(readable(change.remedy, kMaxChangeText)).append("\n");
  }
  return text;
}

json::object level_as_json(Compatibility level, Config::LevelSource source, const Decision& decision) {
  json::object shown;
  shown["level"] = level_name(level);
  shown["source"] = level_source_name(source);
  shown["reason"] = reason_of_level(source, decision);
  return shown;
}

}  // namespace kith::app
