#include "modes/llm/admin/release_changes.h"

#include <array>

#include "modes/llm/admin/routing_rows.h"
#include "modes/llm/rows/kinds.h"

namespace kith::modes::llm {
namespace {

bool key_has_inner_wildcard(std::string_view /*id*/, const json::object& key) {
  for (const char* list : {"allowed_providers", "allowed_models", "denied_models"})
    for (const std::string& entry : find_strings(key, list))
      if (entry != "*" && entry.find('*') != std::string::npos) return true;
  return false;
}

bool provider_has_default_api_version(std::string_view /*id*/, const json::object& provider) {
  return find_string(provider, "type") == "azure" && find_string(provider, "api_version").empty();
}

bool guardrail_reads_texts(std::string_view /*id*/, const json::object& guardrail) {
  return find_string(guardrail, "type") != "system_prompt";
}

bool guardrail_is_of_0_4(std::string_view /*id*/, const json::object& guardrail) {
  return find_string(guardrail, "type") == "presidio" || find_string(guardrail, "type") == "bedrock";
}

bool settings_have_time_zone(std::string_view /*id*/, const json::object& settings) {
  return settings.contains("utc_offsets");
}

bool budget_has_name(std::string_view id, const json::object& /*budget*/) {
  return id.find("/name:") != std::string_view::npos;
}

bool budget_has_fallback_model(std::string_view /*id*/, const json::object& budget) {
  return budget.contains("fallback_model");
}

bool row_is_persons_amount(std::string_view id, const json::object& /*fields*/) {
  return id.starts_with("amount ");
}

bool row_is_personal_key(std::string_view id, const json::object& fields) {
  return !row_is_persons_amount(id, fields);
}

}  // namespace

std::span<const admin::RowChange> rows_changed_by_releases() {
  using admin::RowChange;
  static constexpr std::array kChanges{
      RowChange{kAuthKeyKind, key_has_inner_wildcard, Compatibility::v0_3,
                "a * within an entry of a key's lists matches any text",
                "check the allowed and denied models of these keys"},
      RowChange{kProviderKind, provider_has_default_api_version, Compatibility::v0_3,
                "the default api_version of Azure is 2025-04-01-preview, in place of 2024-10-21",
                "set api_version for these providers", true},
      RowChange{kBudgetKind, nullptr, Compatibility::v0_3,
                "budgets also count images, audio, hosted tools, service tiers and batches",
                "raise the amounts of budgets whose callers use these"},
      RowChange{kBudgetKind, nullptr, Compatibility::v0_4,
                "a call whose client leaves is charged what the provider bills",
                "raise the amounts of budgets whose callers often cancel"},
      RowChange{kGuardrailKind, guardrail_reads_texts, Compatibility::v0_4,
                "guardrails also read citations, the results of hosted tools and unknown fields",
                "check that these guardrails do not refuse such texts by mistake"},
      RowChange{kProviderKind, nullptr, Compatibility::v0_4,
                "an open circuit breaker makes a model the last resort, and refuses no request",
                "set resilience.circuit_breaker.fail_fast after the upgrade to get 503 instead"}};
  return kChanges;
}

std::span<const admin::RowChange> rows_added_by_releases() {
  using admin::RowChange;
  static constexpr std::array kAdded{
      RowChange{kPersonalKeyKind, row_is_personal_key, Compatibility::v0_3, "refuses personal keys"},
      RowChange{kPriceListKind, nullptr, Compatibility::v0_3, "ignores the updated price list"},
      RowChange{kObjectKind, nullptr, Compatibility::v0_3,
                "shows every caller's files and batches below /p/"},
      RowChange{kSettingsKind, settings_have_time_zone, Compatibility::v0_4,
                "ignores the budgets' time zone, and counts anew"},
      RowChange{kAliasKind, has_routing_fields_of_0_4, Compatibility::v0_4,
                "ignores the settings, guardrails and other models of aliases"},
      RowChange{kProviderKind, has_routing_fields_of_0_4, Compatibility::v0_4,
                "ignores the role, the profile and own_keys of providers"},
      RowChange{kBudgetKind, budget_has_name, Compatibility::v0_4,
                "does not enforce the budgets that have a name"},
      RowChange{kBudgetKind, budget_has_fallback_model, Compatibility::v0_4,
                "refuses the calls that a fallback model serves"},
      RowChange{kPersonalKeyKind, row_is_persons_amount, Compatibility::v0_4,
                "ignores the amounts of single people"},
      RowChange{kGuardrailKind, guardrail_is_of_0_4, Compatibility::v0_4,
                "refuses the calls that a guardrail of Presidio or Bedrock covers"}};
  return kAdded;
}

}  // namespace kith::modes::llm
