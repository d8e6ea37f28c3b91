#include "app/upgrade/row_changes.h"

#include <algorithm>

#include "app/configuration/changes.h"
#include "base/text.h"
#include "state/rows.h"

namespace kith::app {
namespace {

using RowTest = bool (*)(const StoredRow& row);

bool any_stored_row(const StoredRow& /*row*/) { return true; }

bool has_inner_wildcard(const StoredRow& key) {
  for (const char* list : {"allowed_providers", "allowed_models", "denied_models"})
    for (const std::string& entry : find_strings(key.fields, list))
      if (entry != "*" && entry.find('*') != std::string::npos) return true;
  return false;
}

bool has_default_azure_version(const StoredRow& provider) {
  return find_string(provider.fields, "type") == "azure" &&
         find_string(provider.fields, "api_version").empty();
}

bool reads_texts(const StoredRow& guardrail) {
  return find_string(guardrail.fields, "type") != "system_prompt";
}

struct RowChange {
  NamedKind of;
  RowTest concerns;
  Compatibility release;
  bool follows_level;
  std::string_view message, remedy;
};

constexpr std::array kRowChanges{
    RowChange{kStoredKeys, has_inner_wildcard, Compatibility::v0_3, false,
              "a * within an entry of a key's lists matches any text",
              "check the allowed and denied models of these keys"},
    RowChange{kStoredProviders, has_default_azure_version, Compatibility::v0_3, true,
              "the default api_version of Azure is 2025-04-01-preview, in place of 2024-10-21",
              "set api_version for these providers"},
    RowChange{kStoredBudgets, any_stored_row, Compatibility::v0_3, false,
              "budgets also count images, audio, hosted tools, service tiers and batches",
              "raise the amounts of budgets whose callers use these"},
    RowChange{kStoredBudgets, any_stored_row, Compatibility::v0_4, false,
              "a call whose client leaves is charged what the provider bills",
              "raise the amounts of budgets whose callers often cancel"},
    RowChange{kStoredGuardrails, reads_texts, Compatibility::v0_4, false,
              "guardrails also read citations, the results of hosted tools and unknown fields",
              "check that these guardrails do not refuse such texts by mistake"},
    RowChange{kStoredProviders, any_stored_row, Compatibility::v0_4, false,
              "an open circuit breaker makes a model the last resort, and refuses no request",
              "set resilience.circuit_breaker.fail_fast after the upgrade to get 503 instead"}};

bool has_time_zone(const StoredRow& settings) { return settings.fields.contains("utc_offsets"); }

bool has_budget_name(const StoredRow& budget) { return budget.id.find("/name:") != std::string::npos; }

bool has_fallback_model(const StoredRow& budget) { return budget.fields.contains("fallback_model"); }

bool is_persons_amount(const StoredRow& row) { return row.id.starts_with("amount "); }

bool is_personal_key(const StoredRow& row) { return !is_persons_amount(row); }

bool is_guardrail_of_0_4(const StoredRow& guardrail) {
  const std::string_view type = find_string(guardrail.fields, "type");
  return type == "presidio" || type.starts_with("bedrock");
}

struct IgnoredRows {
  uint8_t kind;
  RowTest concerns;
  Compatibility since;  // the first release that knows them
  std::string_view clause;
};

constexpr std::array kIgnoredRows{
    IgnoredRows{31, any_stored_row, Compatibility::v0_3, "refuses MCP keys"},
    IgnoredRows{32, is_personal_key, Compatibility::v0_3, "refuses personal keys"},
    IgnoredRows{34, any_stored_row, Compatibility::v0_3, "refuses admin tokens"},
    IgnoredRows{35, any_stored_row, Compatibility::v0_3, "ignores teams, and the models that they allow"},
    IgnoredRows{19, any_stored_row, Compatibility::v0_3, "ignores the users and groups of SCIM"},
    IgnoredRows{22, any_stored_row, Compatibility::v0_3, "ignores the updated price list"},
    IgnoredRows{25, any_stored_row, Compatibility::v0_3, "shows every caller's files and batches below /p/"},
    IgnoredRows{33, any_stored_row, Compatibility::v0_3, "ignores forced failovers"},
    IgnoredRows{12, has_time_zone, Compatibility::v0_4, "ignores the budgets' time zone, and counts anew"},
    IgnoredRows{11, has_budget_name, Compatibility::v0_4, "does not enforce the budgets that have a name"},
    IgnoredRows{11, has_fallback_model, Compatibility::v0_4,
                "refuses the calls that a fallback model serves"},
    IgnoredRows{32, is_persons_amount, Compatibility::v0_4, "ignores the amounts of single people"},
    IgnoredRows{6, is_guardrail_of_0_4, Compatibility::v0_4,
                "refuses the calls that a guardrail of Presidio or Bedrock covers"}};

}  // namespace

BehaviorChanges changes_of_rows(std::span<const StoredRow> stored) {
  BehaviorChanges changes;
  for (const RowChange& change : kRowChanges) {
    std::vector<std::string> names;
    for (const StoredRow& row : stored) {
      if (row.kind != change.of.kind || !change.concerns(row)) continue;
      const std::string_view name = find_string(row.fields, "name");
      names.push_back(printable(name.empty() ? row.id : name, 60));
    }
    if (names.empty()) continue;
    std::ranges::sort(names);
    changes.push_back({change.release, change.follows_level, "stored " + std::string(change.of.name),
                       std::string(change.message) + ": " + in_words(names), std::string(change.remedy)});
  }
  return changes;
}

std::vector<std::string> rows_ignored_by(Compatibility release, const rows::Table& table) {
  std::vector<std::string> clauses;
  for (const IgnoredRows& ignored : kIgnoredRows) {
    const auto is_concerned = [&ignored](const rows::RowPtr& row) {
      return row->state == rows::State::live &&
             ignored.concerns({row->kind, row->id, state::fields_of(*row)});
    };
    if (release < ignored.since && std::ranges::any_of(table.all(rows::Kind{ignored.kind}), is_concerned))
      clauses.emplace_back(ignored.clause);
  }
  return clauses;
}

}  // namespace kith::app
