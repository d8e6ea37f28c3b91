#include "modes/llm/traits/traits.h"

#include <algorithm>

#include "base/memo.h"
#include "base/text.h"
#include "modes/llm/traits/pattern.h"

namespace kith::modes::llm::traits {
namespace {

bool matches_any(const Words& patterns, std::initializer_list<std::string_view> texts) {
  for (const std::string& pattern : patterns) {
    for (const std::string_view text : texts)
      if (fits_pattern(pattern, text, /*ignores_case=*/true)) return true;
  }
  return patterns.empty();
}

// "Qwen/Qwen3", "us.anthropic.claude-opus-4-6" and "ft:gpt-4.1:acme" name the model after its vendor.
// Claude's versions are written with dots at some servers.
std::string bare_name(std::string_view model) {
  std::string name = lower(model.substr(model.rfind('/') + 1));
  if (name.starts_with("ft:")) name.erase(0, 3);
  if (const size_t claude = name.find("claude-"); claude != std::string::npos) {
    name.erase(0, claude);
    std::ranges::replace(name, '.', '-');
  }
  return name;
}

// At Bedrock, "us.openai.gpt-6" has the rules of "gpt-6".
std::string known_name(std::string bare) {
  constexpr std::string_view kVendor = "openai.";
  if (const size_t at = bare.find("openai.gpt-");
      at != std::string::npos && bare.find("gpt-oss") == std::string::npos)
    bare.erase(0, at + kVendor.size());
  return bare;
}

void apply_rule(const Rule& rule, Traits& traits) {
  for (const Quirk quirk : rule.quirks) traits.quirks |= quirk;
  for (const Quirk quirk : rule.without) traits.quirks &= ~static_cast<uint32_t>(quirk);
  if (rule.efforts) traits.efforts = &*rule.efforts;
  if (rule.max_output_tokens) traits.max_output_tokens = *rule.max_output_tokens;
  for (const std::string_view field : rule.refuses) {
    std::erase(traits.taken, field);
    traits.refused.push_back(field);
  }
  for (const std::string_view field : rule.takes) {
    std::erase(traits.refused, field);
    traits.taken.push_back(field);
  }
}

// The built-in rules have hundreds of patterns and never change, so each thread remembers the result. Its key
// has all that it depends on, and so nothing ever has to end it.
Traits built_in_traits(std::string_view rule_numbers, std::string_view model) {
  constexpr size_t kMaxRememberedBytes = 256 << 10;
  thread_local Memo<Traits> remembered(kMaxRememberedBytes);
  thread_local std::string key;
  key.clear();
  key += static_cast<char>(rule_numbers.size());
  key.append(rule_numbers).append(model);
  if (const Traits* known = remembered.find(key)) return *known;
  const std::string name = known_name(bare_name(model));
  Traits traits;
  for (const char number : rule_numbers) {
    const Rule& rule = built_in_rules()[static_cast<uint8_t>(number)];
    if (matches_any(rule.models, {name})) apply_rule(rule, traits);
  }
  remembered.note(key, traits, (traits.refused.size() + traits.taken.size()) * sizeof(std::string_view));
  return traits;
}

int rank_of(std::string_view effort) {
  return static_cast<int>(std::ranges::find(kEfforts, effort) - kEfforts.begin());
}

}  // namespace

bool Traits::takes(std::string_view field) const { return std::ranges::find(taken, field) != taken.end(); }

std::string_view Traits::nearest_effort(std::string_view wanted) const {
  if (takes_no_effort()) return {};
  const int rank = rank_of(wanted);
  if (efforts == nullptr || rank == static_cast<int>(kEfforts.size())) return wanted;
  const auto distance = [rank](const std::string& effort) {
    const int other = rank_of(effort);
    // Who asks for some reasoning gets some.
    if (other == 0 && rank > 0) return INT32_MAX;
    return other >= rank ? 2 * (other - rank) : 2 * (rank - other) + 1;
  };
  return *std::ranges::min_element(*efforts, {}, distance);
}

Table::Table(const Server& server, const std::vector<Rule>& operators_rules) {
  const std::vector<Rule>& rules = built_in_rules();
  KITH_CHECK(rules.size() <= UINT8_MAX);
  for (size_t i = 0; i < rules.size(); ++i)
    if (matches_any(rules[i].providers, {server.type, server.host, server.dialect}))
      built_in_ += static_cast<char>(i);
  for (const Rule& rule : operators_rules)
    if (matches_any(rule.providers, {server.name, server.type, server.host, server.dialect}))
      own_.push_back(rule);
}

std::string_view Table::like_of(std::string_view model) const {
  std::string_view like;
  for (const Rule& rule : own_)
    if (!rule.like.empty() && matches_any(rule.models, {model, bare_name(model)})) like = rule.like;
  return like;
}

Traits Table::find(std::string_view model) const {
  const std::string_view like = like_of(model);
  Traits traits = built_in_traits(built_in_, like.empty() ? model : like);
  if (own_.empty()) return traits;
  const std::string bare = bare_name(model);
  for (const Rule& rule : own_)
    if (matches_any(rule.models, {model, bare})) apply_rule(rule, traits);
  return traits;
}

}  // namespace kith::modes::llm::traits
