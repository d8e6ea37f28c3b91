#include "config/level_defaults.h"

#include <gtest/gtest.h>

#include "config/level_table.h"

#include <array>
#include <boost/json/serialize.hpp>

#include "config/tree_json.h"

namespace kith::config {
namespace {

constexpr std::array kInventedDefaults{
    LevelDefault{"short_timeouts", Release::v0_5, "apps.*.timeout", "5s", "apps wait less", "set timeout"},
    LevelDefault{"two_dialects", Release::v0_5, "providers.*.dialects", "[chat, responses]", "", ""},
    LevelDefault{"strict_cookie", Release::v0_5, "session.cookie.strict", "true", "", ""}};

struct TreeWithDefaults {
  std::string json, paths;
};

TreeWithDefaults with_defaults(std::string_view text, Compatibility level) {
  Problems problems;
  Node root = parse_yaml(text, "kith.yaml", problems).root;
  std::string paths;
  for (const BehaviorChange& change : apply_level_defaults(root, level, kInventedDefaults)) {
    EXPECT_EQ(change.level, Compatibility::v0_5);
    paths += change.path + " ";
  }
  return {json::serialize(json_of_tree(root)), paths};
}

TEST(LevelDefaults, fill_each_key_without_a_value_in_the_blocks_that_are_present) {
  const TreeWithDefaults filled = with_defaults(
      "apps: [{timeout: 1m}, {name: b}, {timeout: ~}, text]\nproviders: {west: {}}\nsession: {}",
      Compatibility::v0_5);
  EXPECT_EQ(filled.json, R"({"apps":[{"timeout":"1m"},{"name":"b","timeout":"5s"},{"timeout":"5s"},"text"],)"
                         R"("providers":{"west":{"dialects":["chat","responses"]}},"session":{}})");
  EXPECT_EQ(filled.paths, "apps[1].timeout apps[2].timeout providers.west.dialects ");
}

TEST(LevelDefaults, leave_blocks_of_other_types_alone) {
  const std::array rows{LevelDefault{"of_a_type", Release::v0_5, "apps.*.slash", "last", "", "", "", "b"}};
  Problems problems;
  Node root = parse_yaml("apps: [{type: a}, {type: b}, {}]", "kith.yaml", problems).root;
  EXPECT_EQ(apply_level_defaults(root, Compatibility::v0_5, rows).size(), 1u);
  EXPECT_EQ(json::serialize(json_of_tree(root)), R"({"apps":[{"type":"a"},{"type":"b","slash":"last"},{}]})");
}

TEST(LevelDefaults, make_a_block_that_another_key_implies) {
  const std::array rows{
      LevelDefault{"implied", Release::v0_5, "logout.fresh", "first", "", "", "", "", true, "", "logins"}};
  const auto filled = [&rows](std::string_view text) {
    Problems problems;
    Node root = parse_yaml(text, "kith.yaml", problems).root;
    (void)apply_level_defaults(root, Compatibility::v0_5, rows);
    return json::serialize(json_of_tree(root));
  };
  EXPECT_EQ(filled("logins: [a]"), R"({"logins":["a"],"logout":{"fresh":"first"}})");
  EXPECT_EQ(filled("logins: [a]\nlogout: {fresh: last}"), R"({"logins":["a"],"logout":{"fresh":"last"}})");
  EXPECT_EQ(filled("apps: []"), R"({"apps":[]})");
}

TEST(LevelDefaults, are_only_noted_at_a_lower_level) {
  const TreeWithDefaults kept = with_defaults("session: {cookie: {name: a}}", Compatibility::v0_4);
  EXPECT_EQ(kept.json, R"({"session":{"cookie":{"name":"a"}}})");
  EXPECT_EQ(kept.paths, "session.cookie.strict ");
}

TEST(LevelDefaults, are_the_only_rules_of_level_0_5) {
  for (const LevelRule& rule : kLevelRules)
    EXPECT_TRUE(rule.release < Release::v0_5 || !follows_level(rule.scope)) << rule.name;
  for (const LevelDefault& row : level_defaults()) {
    Problems problems;
    EXPECT_NE(parse_yaml(row.value, "", problems).root.kind, Node::Kind::null) << row.name;
    EXPECT_TRUE(problems.empty()) << row.name;
  }
}

}  // namespace
}  // namespace kith::config
