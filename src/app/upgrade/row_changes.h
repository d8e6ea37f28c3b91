// Which stored rows another release treats differently. This goes by the released formats of the rows
// (docs/formats/rows.md), and not by the modes, since the rows may be those of another release's node. No IO.
#pragma once

#include <array>
#include <span>

#include "app/upgrade/changes_report.h"
#include "rows/table.h"

namespace kith::app {

// A live row.
struct StoredRow {
  rows::Kind kind{};
  std::string id;
  json::object fields;
};

struct NamedKind {
  rows::Kind kind;
  std::string_view name;  // as an export has it
};
// The kinds that changes_of_rows() looks at.
inline constexpr NamedKind kStoredKeys{rows::Kind{1}, "auth_key"};
inline constexpr NamedKind kStoredGuardrails{rows::Kind{6}, "guardrail"};
inline constexpr NamedKind kStoredProviders{rows::Kind{9}, "provider"};
inline constexpr NamedKind kStoredBudgets{rows::Kind{11}, "budget"};
inline constexpr std::array kChangedKinds{kStoredKeys, kStoredGuardrails, kStoredProviders, kStoredBudgets};

// Each change names the rows that it concerns.
BehaviorChanges changes_of_rows(std::span<const StoredRow> stored);

// What an earlier release would do with these rows: a clause for each, that follows "release 0.3.0".
std::vector<std::string> rows_ignored_by(Compatibility release, const rows::Table& table);

}  // namespace kith::app
