#include "config/level_rules.h"

namespace kith::config {

BehaviorChange change_by(const LevelRule& rule, std::string path, std::string_view detail) {
  BehaviorChange change{.rule = std::string(rule.name),
                        .release = rule.release,
                        .path = std::move(path),
                        .message = std::string(rule.notice),
                        .remedy = std::string(rule.remedy),
                        .risk = std::string(rule.risk),
                        .is_return = rule.scope == RuleScope::given_back};
  if (rule.scope != RuleScope::every_level) change.level = level_of_release(rule.release);
  if (!detail.empty()) change.message.append(": ").append(detail);
  return change;
}

}  // namespace kith::config
