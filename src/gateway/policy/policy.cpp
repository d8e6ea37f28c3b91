#include "gateway/policy/policy.h"

#include <algorithm>
#include <span>

#include "base/text.h"

namespace kith::gateway {

namespace {

std::span<const std::string> values_of(const Rendered& operand) {
  return operand.is_list ? operand.list : std::span(&operand.text, 1);
}

bool equals(const Rendered& left, const Rendered& right) {
  auto on_the_right = [&](const std::string& value) {
    auto values = values_of(right);
    return std::find(values.begin(), values.end(), value) != values.end();
  };
  auto values = values_of(left);
  return std::any_of(values.begin(), values.end(), on_the_right);
}

// An empty text is part of every text, which nobody means by it.
bool says_something(const Rendered& parts) {
  auto values = values_of(parts);
  return std::any_of(values.begin(), values.end(), [](const std::string& part) { return !part.empty(); });
}

bool contains(const Rendered& whole, const Rendered& parts) {
  if (whole.is_list) return equals(whole, parts);
  auto values = values_of(parts);
  return std::any_of(values.begin(), values.end(), [&](const std::string& part) {
    return !part.empty() && whole.text.find(part) != std::string::npos;
  });
}

bool is_allowed(const PolicyConfig& policy, const Claims& claims) {
  if (policy.allow_all) return true;
  if (policy.rules.empty()) return false;
  auto ok = [&](const Rule& rule) { return holds(rule, claims); };
  return policy.aggregation == Rule::Join::all ? std::all_of(policy.rules.begin(), policy.rules.end(), ok)
                                               : std::any_of(policy.rules.begin(), policy.rules.end(), ok);
}

Verdict judge_by(const PolicyConfig& policy, const Claims& claims) {
  Verdict verdict{.policy = &policy};
  bool known = std::any_of(policy.idps.begin(), policy.idps.end(),
                           [&](const std::string& idp) { return claims.authenticated(idp); });
  if (!known && !policy.allow_unauthenticated) {
    bool can_login = !policy.idps.empty();
    verdict.decision = can_login ? Decision::login : Decision::deny;
    verdict.reason = can_login ? "not authenticated" : "no identity provider";
    return verdict;
  }
  bool allowed = is_allowed(policy, claims);
  verdict.decision = allowed ? Decision::allow : Decision::deny;
  verdict.reason = allowed ? (known ? "authenticated" : "public") : "rules";
  return verdict;
}

}  // namespace

bool holds(const Condition& condition, const Claims& claims) {
  Rendered left = render(condition.left, claims);
  Rendered right = render(condition.right, claims);
  if (!left.complete || !right.complete) return false;
  switch (condition.op) {
    case Condition::Op::equals: return equals(left, right);
    case Condition::Op::not_equals: return !equals(left, right);
    case Condition::Op::contains: return says_something(right) && contains(left, right);
    case Condition::Op::not_contains: return says_something(right) && !contains(left, right);
  }
  return false;
}

bool holds(const Rule& rule, const Claims& claims) {
  if (rule.conditions.empty()) return false;
  auto ok = [&](const Condition& condition) { return holds(condition, claims); };
  return rule.join == Rule::Join::all ? std::all_of(rule.conditions.begin(), rule.conditions.end(), ok)
                                      : std::any_of(rule.conditions.begin(), rule.conditions.end(), ok);
}

Result<PolicySet> PolicySet::compile(const std::vector<PolicyConfig>& policies) {
  PolicySet set;
  for (const PolicyConfig& policy : policies) {
    Entry entry{.policy = policy};
    if (policy.location.starts_with('~')) {
      const std::string_view text = trim(std::string_view(policy.location).substr(1));
      auto pattern = Pattern::compile(text);
      if (!pattern) return std::move(pattern).error().within("policy location " + policy.location);
      entry.pattern = std::move(*pattern);
      KITH_TRY(entry.pattern_in_any_case,
               Pattern::compile((text.starts_with("(?i)") ? "" : "(?i)") + std::string(text)));
    } else {
      auto prefix = clean_prefix(policy.location);
      if (!prefix) return std::move(prefix).error().within("policy location");
      entry.prefix = std::move(*prefix);
    }
    set.entries_.push_back(std::move(entry));
  }
  std::stable_sort(set.entries_.begin(), set.entries_.end(), [](const Entry& a, const Entry& b) {
    if (a.pattern.has_value() != b.pattern.has_value()) return a.pattern.has_value();
    return !a.pattern && a.prefix.size() > b.prefix.size();
  });
  return set;
}

bool PolicySet::Entry::matches(std::string_view path, Case letters) const {
  if (!pattern) return path_under(path, prefix, letters);
  return (letters == Case::counts ? pattern : pattern_in_any_case)->matches(path);
}

// Neither way to match includes the other: "[^a]" takes "A" only where case counts.
recycle::Vector<const PolicyConfig*> PolicySet::find(std::string_view path, Case letters) const {
  recycle::Vector<const PolicyConfig*> found;
  for (const Entry& entry : entries_) {
    const bool as_it_is = entry.matches(path, Case::counts);
    const bool as_it_is_read = letters == Case::counts ? as_it_is : entry.matches(path, letters);
    if (as_it_is || as_it_is_read) found.push_back(&entry.policy);
    if (as_it_is && as_it_is_read) return found;
  }
  return {};
}

Verdict PolicySet::judge(std::string_view path, const Claims& claims, Case letters) const {
  Verdict strictest;
  for (const PolicyConfig* policy : find(path, letters)) {
    const Verdict verdict = judge_by(*policy, claims);
    if (verdict.decision != Decision::allow) return verdict;
    if (strictest.policy == nullptr || !strictest.policy->fail_closed) strictest = verdict;
  }
  return strictest;
}

}  // namespace kith::gateway
