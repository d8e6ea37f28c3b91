#include "gateway/review/acting.h"

#include "gateway/config.h"
#include "gateway/policy/factor_demand.h"
#include "gateway/user_apps.h"

namespace kith::gateway::review {

Foresight ActingWay::foresight(const Login& login) const {
  return {login, app.config.attr_providers, app.config.load_attrs != nullptr};
}

Answer ActingWay::noted(Answer answer) const {
  if (answer.outcome == Outcome::deny) return answer;
  answer.note = "through the app " + app.config.name + (answer.note.empty() ? "" : "; ") + answer.note;
  return answer;
}

std::vector<ActingWay> acting_ways(const Routes& routes) {
  std::vector<ActingWay> ways;
  for (const App& app : routes.apps)
    if (const ActsAsUser* list = find_acts_as_user(app.config))
      ways.push_back({app, *list, judge_of_guarded_paths(routes, app)});
  return ways;
}

std::optional<Answer> doubt_about_verdict(const Foresight& foresight, const PolicyConfig& policy) {
  const Verdict verdict = judge_by(policy, foresight.claims());
  if (verdict.reason == kNeedsFactor) return unknown("it depends on a second factor");
  return verdict.decision == Decision::login ? std::nullopt : foresight.doubt_about(policy);
}

std::optional<Answer> doubt_about_client(const Foresight& foresight, const AppConfig& client) {
  const auto* listed = find_mode<ListedApp>(client);
  if (listed == nullptr) return std::nullopt;
  PolicyConfig policy = *listed->listing().policy;
  policy.allow_all |= !listed->listing().has_rules;
  return doubt_about_verdict(foresight, policy);
}

}  // namespace kith::gateway::review
