#include "modes/llm/rows/budgets.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "modes/llm/rows/fields.h"
#include "modes/llm/rows/user_path.h"

namespace kith::modes::llm {
namespace {

constexpr int64_t kHourSeconds = 3600, kDaySeconds = 86'400, kWeekSeconds = 604'800,
                  kMonthSeconds = 2'592'000, kLongestPeriodSeconds = kDaySeconds * 366 * 10;
constexpr std::array<std::pair<std::string_view, int64_t>, 4> kNamedPeriods = {
    {{"hourly", kHourSeconds}, {"daily", kDaySeconds}, {"weekly", kWeekSeconds}, {"monthly", kMonthSeconds}}};

struct AnchorField {
  std::string_view name;
  int64_t ResetAnchors::*member;
  int64_t least, most;
};
constexpr std::array<AnchorField, 8> kAnchorFields = {{
    {"daily_reset_hour", &ResetAnchors::daily_reset_hour, 0, 23},
    {"daily_reset_minute", &ResetAnchors::daily_reset_minute, 0, 59},
    {"weekly_reset_weekday", &ResetAnchors::weekly_reset_weekday, 0, 6},
    {"weekly_reset_hour", &ResetAnchors::weekly_reset_hour, 0, 23},
    {"weekly_reset_minute", &ResetAnchors::weekly_reset_minute, 0, 59},
    {"monthly_reset_day", &ResetAnchors::monthly_reset_day, 1, 31},
    {"monthly_reset_hour", &ResetAnchors::monthly_reset_hour, 0, 23},
    {"monthly_reset_minute", &ResetAnchors::monthly_reset_minute, 0, 59},
}};

constexpr std::string_view kBudgetNameInfix = "/name:";
constexpr size_t kMaxBudgetNameBytes = 64;

// The name is the last segment before the period, if kBudgetNameInfix introduces that segment.
std::optional<std::string_view> name_of_budget(std::string_view id) {
  const size_t end = id.rfind('/');
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view head = id.substr(0, end), mark = kBudgetNameInfix.substr(1);
  const std::string_view segment = head.substr(head.rfind('/') + 1);  // npos + 1 is 0
  return segment.starts_with(mark) ? std::optional(segment.substr(mark.size())) : std::nullopt;
}

bool is_budget_name(std::string_view name) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyz0123456789_.-";
  return !name.empty() && name.size() <= kMaxBudgetNameBytes &&
         lower(name).find_first_not_of(kAllowed) == std::string::npos;
}

std::optional<int64_t> seconds_of_budget(std::string_view id) {
  const std::string_view period = id.substr(id.rfind('/') + 1);  // npos + 1 is 0
  for (const auto& [name, seconds] : kNamedPeriods)
    if (name == period) return seconds;
  const uint64_t seconds = parse_u64(period).value_or(0);
  if (seconds == 0 || seconds > kLongestPeriodSeconds) return std::nullopt;
  return static_cast<int64_t>(seconds);
}

int64_t ms_into_day(int64_t hour, int64_t minute) { return (hour * 60 + minute) * 60'000; }

// Of what format_rfc3339 has written, or the same without its milliseconds; 0 for anything shorter.
int64_t ms_of_timestamp(std::string_view text) {
  namespace chrono = std::chrono;
  if (text.size() < 19) return 0;
  const auto part = [text](size_t at, size_t size) {
    return static_cast<int>(parse_u64(text.substr(at, size)).value_or(1));
  };
  const chrono::sys_days day = chrono::year(part(0, 4)) / part(5, 2) / part(8, 2);
  const int ms = text.size() >= 23 && text[19] == '.' ? part(20, 3) : 0;
  return (day.time_since_epoch().count() * kDaySeconds + part(17, 2)) * 1000 + ms +
         ms_into_day(part(11, 2), part(14, 2));
}

Period repeating(int64_t now_ms, int64_t seconds, int64_t offset_ms) {
  const int64_t length_ms = seconds * 1000;
  const int64_t start_ms = now_ms - ((now_ms - offset_ms) % length_ms + length_ms) % length_ms;
  return {start_ms, start_ms + length_ms};
}

// A day that a month does not have stands for its last one.
Period calendar_month(int64_t now_ms, const ResetAnchors& anchors) {
  namespace chrono = std::chrono;
  const auto start_of = [&anchors](chrono::year_month month) {
    const chrono::day day =
        std::min(chrono::day(static_cast<unsigned>(anchors.monthly_reset_day)), (month / chrono::last).day());
    return chrono::sys_days(month / day).time_since_epoch().count() * kDaySeconds * 1000 +
           ms_into_day(anchors.monthly_reset_hour, anchors.monthly_reset_minute);
  };
  const chrono::year_month_day today{chrono::sys_days(chrono::days(now_ms / 1000 / kDaySeconds))};
  chrono::year_month month = today.year() / today.month();
  if (now_ms < start_of(month)) month -= chrono::months(1);
  return {start_of(month), start_of(month + chrono::months(1))};
}

// Both times are local.
Period local_period(int64_t now_ms, int64_t seconds, const ResetAnchors& anchors) {
  if (seconds == kMonthSeconds) return calendar_month(now_ms, anchors);
  if (seconds == kDaySeconds)
    return repeating(now_ms, seconds, ms_into_day(anchors.daily_reset_hour, anchors.daily_reset_minute));
  const int64_t days = anchors.weekly_reset_weekday - 4;  // 1970 began on a Thursday
  return repeating(
      now_ms, seconds,
      days * kDaySeconds * 1000 + ms_into_day(anchors.weekly_reset_hour, anchors.weekly_reset_minute));
}

}  // namespace

Result<std::string> canonical_budget_id(std::string_view id) {
  const std::optional<int64_t> seconds = seconds_of_budget(id);
  if (!seconds)
    return Error(Code::invalid,
                 "expected PATH/PERIOD with hourly, daily, weekly, monthly or a number of seconds");
  const std::optional<std::string_view> own_name = name_of_budget(id);
  if (own_name && !is_budget_name(*own_name))
    return Error(Code::invalid, "expected a name of 1 to 64 letters, digits, '_', '.' or '-' after name:");
  KITH_TRY(const std::string path, canonical_user_path(path_of_budget(id)));
  std::string period = std::to_string(*seconds);
  for (const auto& [name, length] : kNamedPeriods)
    if (length == *seconds) period = name;
  std::string canonical = budget_id(path, own_name.value_or(""), period);
  if (canonical.size() > rows::kMaxId) return Error(Code::invalid, "expected at most 512 bytes");
  return canonical;
}

std::string budget_id(std::string_view user_path, std::string_view name, std::string_view period) {
  std::string id(user_path == "/" ? "" : user_path);
  if (!name.empty()) id.append(kBudgetNameInfix).append(name);
  return id.append("/").append(period);
}

std::string_view path_of_budget(std::string_view id) {
  return name_of_budget(id) ? parent_path(parent_path(id)) : parent_path(id);
}

ResetAnchors ResetAnchors::of(const state::Rows& rows) {
  const rows::RowPtr row = rows.find(kSettingsKind, kBudgetSettingsId);
  return of(row ? state::fields_of(*row) : json::object());
}

ResetAnchors ResetAnchors::of(const json::object& fields) {
  ResetAnchors anchors;
  for (const AnchorField& field : kAnchorFields)
    if (const json::value* value = find(fields, field.name); value != nullptr && value->is_int64())
      anchors.*field.member = std::clamp(value->get_int64(), field.least, field.most);
  if (const std::string_view name = find_string(fields, "time_zone"); !name.empty()) {
    anchors.zone_name = name;
    anchors.zone = TimeZone::of_json(array_at(fields, "utc_offsets"));
  }
  return anchors;
}

json::object ResetAnchors::to_json() const {
  json::object fields;
  for (const AnchorField& field : kAnchorFields) fields[field.name] = this->*field.member;
  fields["time_zone"] = zone_name;
  return fields;
}

json::object ResetAnchors::to_row() const {
  json::object fields = to_json();
  if (zone_name == "UTC") {
    fields.erase("time_zone");
  } else {
    fields["utc_offsets"] = zone.to_json();
  }
  return fields;
}

Budget Budget::of(const rows::Row& row) {
  const json::object fields = state::fields_of(row);
  const json::value* amount = find(fields, "amount");
  const std::string_view tenant = find_string(fields, "tenant_id");
  return {.id = row.id,
          .user_path = std::string(path_of_budget(row.id)),
          .tenant = std::string(tenant.empty() ? "default" : tenant),
          .period_seconds = seconds_of_budget(row.id).value_or(kLongestPeriodSeconds),
          .amount = amount != nullptr && amount->is_number() ? to_amount(amount->to_number<double>()) : 0,
          .reset_ms = ms_of_timestamp(find_string(fields, "last_reset_at")),
          .limit = metering::limit_id("budget " + row.id + " " +
                                      std::string(find_string(fields, "last_reset_at"))),
          .name = std::string(name_of_budget(row.id).value_or("")),
          .rules = BudgetRules::of(fields)};
}

std::optional<Budget> Budget::stated_by_key(std::string_view first_key_id, const json::object& fields) {
  const std::optional<double> dollars = find_double(fields, "budget");
  if (!dollars) return std::nullopt;
  const std::string_view period = find_string(fields, "budget_period");
  rows::Row row;
  row.id = budget_id(std::string("/key:").append(first_key_id), "", period.empty() ? "monthly" : period);
  row.body = "{}";
  Budget budget = of(row);
  budget.amount = to_amount(*dollars);
  budget.is_of_one_key = true;
  return budget;
}

Budget Budget::of_key(std::string_view holder) const {
  Budget own = *this;
  own.limit = metering::limit_id("key " + limit.hex() + " " + std::string(holder));
  own.is_of_one_key = true;
  return own;
}

Budget Budget::of_end_user(std::string_view key) const {
  Budget own = *this;
  own.end_user = key;
  own.common_limit = limit;
  if (!key.empty()) own.limit = metering::limit_id("end user " + limit.hex() + " " + own.end_user);
  if (const auto listed = rules->end_user_amounts.find(key); listed != rules->end_user_amounts.end())
    own.amount = listed->second;
  return own;
}

metering::Window Budget::seats(int64_t ends_ms) const {
  return {ends_ms, metering::limit_id("seats " + common_limit.hex())};
}

metering::Window Budget::own_seat(int64_t ends_ms) const {
  return {ends_ms, metering::limit_id("seat " + limit.hex())};
}

Period Budget::period_at(WallTime now, const ResetAnchors& anchors) const {
  const int64_t now_ms = unix_ms(now);
  if (period_seconds != kDaySeconds && period_seconds != kWeekSeconds && period_seconds != kMonthSeconds)
    return repeating(now_ms, period_seconds, 0);
  const TimeZone& zone = anchors.zone;
  Period local = local_period(zone.to_local(now_ms), period_seconds, anchors);
  // Clocks that were put back show a time of the period that has just ended.
  while (zone.to_unix(local.end_ms) <= now_ms) local = local_period(local.end_ms, period_seconds, anchors);
  return {zone.to_unix(local.start_ms), zone.to_unix(local.end_ms)};
}

void BudgetIndex::reload() {
  const uint64_t revision = rows_.revision(kBudgetKind) + rows_.revision(kSettingsKind);
  if (std::exchange(revision_, revision) == revision) return;
  anchors_ = ResetAnchors::of(rows_);
  by_path_.clear();
  for (const rows::RowPtr& row : rows_.list(kBudgetKind))
    by_path_.emplace(path_of_budget(row->id), Entry{row, std::nullopt});
}

const Budget* BudgetIndex::counted_for(const Budget& budget, const Budget* own, const Spender& spender) {
  if (budget.is_per_end_user()) return &of_spender_.emplace_back(budget.of_end_user(spender.end_user));
  if (!budget.is_per_key()) return &budget;
  Budget& of_key = of_spender_.emplace_back(budget.of_key(spender.key_holder));
  if (own != nullptr && own->is_of_one_key && own->period_seconds == budget.period_seconds &&
      !budget.is_selective()) {
    of_key.amount = own->amount;
    std::erase(found_, own);
  }
  return &of_key;
}

const std::vector<const Budget*>& BudgetIndex::covering(std::string_view user_path, std::string_view tenant,
                                                        const Budget* own, const Spender& spender) {
  reload();
  found_.clear();
  of_spender_.clear();
  if (own != nullptr) found_.push_back(own);
  const auto add_those_at = [&](std::string_view path) {
    for (auto [at, end] = by_path_.equal_range(path); at != end; ++at) {
      std::optional<Budget>& budget = at->second.budget;
      if (!budget) budget = Budget::of(*at->second.row);
      if (budget->tenant != "default" && budget->tenant != tenant) continue;
      const Budget* counted = counted_for(*budget, own, spender);
      found_.push_back(counted);
    }
  };
  for (std::string_view path = user_path; !by_path_.empty(); path = parent_path(path)) {
    add_those_at(path);
    if (path == "/") break;
  }
  // One sum for the whole gateway is nobody's own.
  const auto is_callers = [](const Budget* budget) {
    return !budget->is_selective() && (budget->user_path != "/" || budget->is_of_one_key);
  };
  if (spender.app_path.empty() || std::ranges::any_of(found_, is_callers)) return found_;
  for (std::string_view path = spender.app_path; path != "/" && !is_within_path(user_path, path);
       path = parent_path(path))
    add_those_at(path);
  return found_;
}

}  // namespace kith::modes::llm
