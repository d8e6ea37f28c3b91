// Budgets: an amount of money for a user path and all below it, in each period.
#pragma once

#include <list>
#include <map>
#include <optional>

#include "metering/quota/hold.h"
#include "modes/llm/rows/budget_rules.h"
#include "modes/llm/rows/kinds.h"
#include "modes/llm/rows/time_zone.h"

namespace kith::modes::llm {

inline constexpr std::string_view kBudgetSettingsId = "budgets";  // of kSettingsKind

// A budget's id is PATH/PERIOD, such as "/team/alpha/daily"; "/daily" is of the root. The period is hourly,
// daily, weekly, monthly or a number of seconds, and the canonical id has the name where there is one.
// A path can have further budgets, as PATH/name:NAME/PERIOD. No user path has a colon, so to release 0.3.0
// such a budget covers nobody.
Result<std::string> canonical_budget_id(std::string_view id);
std::string budget_id(std::string_view user_path, std::string_view name, std::string_view period);
std::string_view path_of_budget(std::string_view id);

// When daily, weekly and monthly periods begin, by the clocks of the zone.
struct ResetAnchors {
  int64_t daily_reset_hour = 0, daily_reset_minute = 0;
  int64_t weekly_reset_weekday = 1, weekly_reset_hour = 0, weekly_reset_minute = 0;  // Sunday is 0
  int64_t monthly_reset_day = 1, monthly_reset_hour = 0, monthly_reset_minute = 0;
  std::string zone_name = "UTC";
  TimeZone zone{};

  static ResetAnchors of(const state::Rows& rows);
  static ResetAnchors of(const json::object& fields);  // of the row
  json::object to_json() const;                        // as the API shows it
  json::object to_row() const;
};

struct Period {
  int64_t start_ms = 0, end_ms = 0;
};

struct Budget {
  static Budget of(const rows::Row& row);
  // The one that a key's row states, if any. Its id is /key:FIRST_KEY_ID/PERIOD, which no row can have.
  static std::optional<Budget> stated_by_key(std::string_view first_key_id, const json::object& fields);

  std::string id, user_path, tenant;
  int64_t period_seconds = 0;
  metering::Amount amount = 0;
  int64_t reset_ms = 0;     // 0: never
  metering::LimitId limit;  // another one after each reset
  std::string name{};
  std::shared_ptr<const BudgetRules> rules{};  // may be null
  // These two are set by of_end_user().
  std::string end_user{};
  metering::LimitId common_limit{};
  bool is_of_one_key = false;  // set by stated_by_key() and of_key()

  bool is_selective() const { return rules && rules->is_selective(); }
  bool is_per_end_user() const { return rules && rules->is_per_end_user; }
  bool is_per_key() const { return rules && rules->is_per_key; }
  Budget of_key(std::string_view holder) const;  // holder: as Spender has it
  // key: from end_user_key(). The calls that name nobody count in the budget's own limit.
  Budget of_end_user(std::string_view key) const;
  // An end user takes one of a limited number of seats in each period, unless the budget lists them.
  bool needs_seat() const { return !end_user.empty() && !rules->end_user_amounts.contains(end_user); }
  metering::Window seats(int64_t ends_ms) const;
  metering::Window own_seat(int64_t ends_ms) const;

  Period period_at(WallTime now, const ResetAnchors& anchors) const;
  metering::Window window_at(WallTime now, const ResetAnchors& anchors) const {
    return {period_at(now, anchors).end_ms, limit};
  }
};

// Whose count a call goes into, where a budget has several.
struct Spender {
  std::string_view end_user{};    // from end_user_key()
  std::string_view key_holder{};  // from Caller::key_holder()
  std::string_view app_path{};    // whose budgets count too if the caller has none for all models
};

// The budgets by path, kept up with the rows. For one thread.
class BudgetIndex {
 public:
  explicit BudgetIndex(const state::Rows& rows) : rows_(rows) {}

  // Those of the path and its ancestors. One of the tenant "default" covers every tenant. The result lasts
  // until the next call. own: the caller's, which is no row and comes first. A budget for each end user or
  // key comes as that of `spender`. A key's own amount replaces that of a budget for each key with the same
  // period and all models, and uses its count, so that raising one key's amount forgets nothing.
  const std::vector<const Budget*>& covering(std::string_view user_path, std::string_view tenant,
                                             const Budget* own = nullptr, const Spender& spender = {});
  const ResetAnchors& anchors() const { return anchors_; }  // as of that call

 private:
  struct Entry {
    rows::RowPtr row;
    std::optional<Budget> budget;  // parsed when first needed
  };
  void reload();
  const Budget* counted_for(const Budget& budget, const Budget* own, const Spender& spender);

  const state::Rows& rows_;
  std::optional<uint64_t> revision_;
  ResetAnchors anchors_;
  std::multimap<std::string_view, Entry> by_path_;
  std::vector<const Budget*> found_;
  std::list<Budget> of_spender_;
};

}  // namespace kith::modes::llm
