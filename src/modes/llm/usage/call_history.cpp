#include "modes/llm/usage/call_history.h"

#include <sqlite3.h>
#include <cmath>

#include "admin/api/parameters.h"
#include "admin/history/query.h"
#include "base/text.h"
#include "gateway/history/history.h"
#include "modes/llm/usage/call_notes.h"
#include "modes/llm/usage/rollups.h"
#include "modes/llm/usage/usage_file.h"

namespace kith::modes::llm {
namespace {

constexpr std::string_view kCallOutcomeSql =
    "CASE WHEN status < 400 AND error_type = '' THEN 'ok' WHEN error_type IN ('authorization_error', "
    "'rate_limit_error', 'guardrail_error', 'not_found_error') THEN 'refused' ELSE 'failed' END";
// After the id and the counts of kUnits, the columns are named as in the schema HistoryEntry.
constexpr std::string_view kCallCounts =
    "id, input_tokens, cache_read_tokens, cache_write_tokens, cache_write_1h_tokens, input_audio_tokens, "
    "output_tokens, reasoning_tokens, output_audio_tokens, has_tokens, is_cached, is_stream, cost_source, "
    "provider_type, input_cost, output_cost, ";
constexpr int kFirstNamedCallColumn = 16;
constexpr std::string_view kNamedCallColumns =
    "request_id, status, path, key_id AS key, user_path, requested_model, provider_name AS provider, model, "
    "error_type AS reason, duration_us / 1000.0 AS duration_ms, input_cost + output_cost AS cost";
constexpr std::string_view kAuditedCallColumns =
    ", subject AS user, client_ip, method, error_message AS cause, ";

// The rates are looked up now, so they are shown only while they still give the recorded cost.
json::array cost_lines(Biller& biller, const ProviderModel& model, const Usage& usage, WallTime time,
                       const Cost& cost) {
  json::array lines;
  double rest = cost.total();
  const auto add = [&](std::string_view unit, std::optional<uint64_t> count, double dollars) {
    if (dollars < 1e-12) return;
    json::object& line = lines.emplace_back(nullptr).emplace_object();
    line["unit"] = unit;
    if (count) line["count"] = *count;
    line["cost"] = dollars;
    rest -= dollars;
  };
  const std::optional<Rates> rates = biller.rates_for(model, usage, time);
  for (const UnitNames& names : kUnits) {
    if (!rates || rates->find(names.unit) == nullptr || usage.*names.unit == 0) continue;
    Rates alone = *rates;
    alone.per_request = 0;
    for (auto& [unit, rate] : alone.by_unit)
      if (unit != names.unit) rate = rate.times(0);
    const double dollars = alone.cost_of(usage).total(),
                 price = rates->find(names.unit)->at(usage.input_tokens);
    if (price <= 0 || dollars < 1e-12) continue;
    add(names.count, static_cast<uint64_t>(std::llround(dollars * 1e6 / price)), dollars);
    lines.back().as_object()["cost_per_million"] = price;
  }
  if (rates) add("request", 1, rates->per_request);
  if (std::abs(rest) <= 1e-9 * std::max(1.0, cost.total())) return lines;
  lines.clear();
  const auto if_any = [](uint64_t count) { return count > 0 ? std::optional(count) : std::nullopt; };
  add("input", if_any(usage.input_tokens), cost.input);
  add("output", if_any(usage.output_tokens), cost.output);
  return lines;
}

void describe_consumption(storage::Statement& row, Biller& biller, json::object& entry) {
  const std::string source = row.text(12), provider(find_string(entry, "provider")), type = row.text(13);
  const std::string model(find_string(entry, "model"));
  const size_t blank = source.find(' ');
  Usage usage =
      blank == std::string::npos ? Usage() : usage_of_details(std::string_view(source).substr(blank + 1));
  for (size_t i = 0; i < kStoredUnits && blank == std::string::npos; ++i)
    usage.*kUnits.at(i).unit = static_cast<uint64_t>(row.number(1 + static_cast<int>(i)));
  entry["input_tokens"] = row.number(1);
  entry["cached_input_tokens"] = row.number(2);
  entry["cache_write_input_tokens"] = row.number(3);
  entry["output_tokens"] = row.number(6);
  entry["reasoning_tokens"] = row.number(7);
  entry["cost_source"] = entry.contains("cost") ? source.substr(0, blank) : "no_price";
  if (row.number(10) != 0) {
    entry["cost_source"] = "cache";
    entry["cost"] = 0;
  } else if (entry.contains("cost")) {
    const Cost cost{row.value(14).to_number<double>(), row.value(15).to_number<double>()};
    entry["cost_lines"] = cost_lines(biller, {provider, type, model, nullptr}, usage,
                                     from_unix_ms(row.number(0) >> kRequestIdShift), cost);
  }
}

// The notes have the attempts that brought no answer, and the row itself is the one that did.
void describe_course(const json::object& notes, bool is_cache_hit, json::object& entry) {
  if (const std::optional<int64_t> first = find_int(notes, "first_token_ms"))
    entry["first_token_ms"] = *first;
  json::array attempts = array_at(notes, "attempts");
  const std::string provider(find_string(entry, "provider"));
  std::string cause(find_string(entry, "cause"));
  if (find_string(entry, "outcome") != "ok") {
    if (cause.empty() && !attempts.empty() && attempts.back().is_object())
      cause = find_string(attempts.back().get_object(), "reason");
    if (admin::integer_at(entry, "status") == 499) cause = "The client left before the end of the answer";
    // Kith responds with 424 in place of the provider's own status (serving/error_owner.h).
    if (admin::integer_at(entry, "status") == 424 && !attempts.empty() && attempts.back().is_object() &&
        admin::integer_at(attempts.back().get_object(), "status") != 424)
      cause = "The provider " + provider +
              " refuses the gateway's own key or account, which may be revoked or unpaid";
    if (find_string(entry, "reason") == "provider_error" && !provider.empty() &&
        !cause.starts_with("The provider"))
      cause = "The provider " + provider + " has failed" + (cause.empty() ? "" : ": ") + cause;
    if (cause.empty())
      cause = "The call has ended with the status " + std::to_string(admin::integer_at(entry, "status"));
  } else if (is_cache_hit) {
    cause = "The answer came from Kith's cache";
  } else if (provider.empty()) {
    cause = "Kith has answered";
  } else {
    cause = "The provider " + provider + " has answered";
    if (!attempts.empty()) cause += ", in attempt " + std::to_string(attempts.size() + 1);
    json::object last;
    last["provider"] = provider;
    last["model"] = find_string(entry, "model");
    last["outcome"] = "ok";
    last["reason"] = "";
    attempts.emplace_back(std::move(last));
  }
  entry["cause"] = gateway::as_sentence(cause);
  if (!attempts.empty()) entry["attempts"] = std::move(attempts);
}

json::object call_entry_of(storage::Statement& row, std::string_view suffix, bool is_for_team,
                           Biller& biller) {
  json::object entry;
  for (int column = kFirstNamedCallColumn; column < row.columns(); ++column)
    if (json::value value = row.value(column); !value.is_null() && value != json::value(""))
      entry[row.name(column)] = std::move(value);
  const Result<json::value> notes = parse_json(find_string(entry, "notes"));
  entry.erase("notes");
  entry["id"] = storage::audit_id_at(static_cast<uint64_t>(row.number(0))).append(suffix);
  entry["timestamp"] = format_rfc3339(from_unix_ms(row.number(0) >> kRequestIdShift));
  entry["count"] = 1;
  const bool is_tool = row.text(13) == "mcp";
  entry["kind"] = is_tool ? gateway::kToolCall : gateway::kModelCall;
  entry["door"] = is_tool ? "mcpProvider" : "llm";
  entry["stream"] = row.number(11) != 0;
  if (row.number(9) != 0) describe_consumption(row, biller, entry);
  describe_course(notes && notes->is_object() ? notes->get_object() : json::object(), row.number(10) != 0,
                  entry);
  if (is_for_team) entry.erase("attempts");
  if (!entry.contains("model") && entry.contains("requested_model"))
    entry["model"] = std::string(find_string(entry, "requested_model"));
  if (is_tool) {
    const std::string name(find_string(entry, "model"));  // SERVER/TOOL
    entry["app"] = name.substr(0, name.find('/'));
    entry["tool"] = name.substr(name.find('/') + 1);
    for (const char* field : {"provider", "model", "requested_model", "attempts", "stream"})
      entry.erase(field);
  }
  return entry;
}

}  // namespace

Result<json::object> read_call_history(const std::string& path, const json::object& query,
                                       std::string_view suffix, bool has_tool_calls, Biller& biller) {
  const auto text = [&query](std::string_view name) { return find_string(query, name); };
  const bool is_for_team = query.contains("for_team");
  const bool wants_models = admin::wants_history_kind(query, gateway::kModelCall) && text("tool").empty();
  const bool wants_tools = admin::wants_history_kind(query, gateway::kToolCall) && text("model").empty() &&
                           (!has_tool_calls || !text("team").empty());
  if (!wants_models && !wants_tools) return json::object();
  const std::string notes(kCallNotesSql), outcome(kCallOutcomeSql);
  std::string sql =
      "SELECT " + std::string(kCallCounts).append(kNamedCallColumns) + ", " + outcome + " AS outcome";
  if (!is_for_team) sql.append(kAuditedCallColumns).append(notes).append(" AS notes");
  sql += " FROM requests WHERE id >= ?1 AND id <= ?2 AND ";
  sql += is_for_team ? "in_usage AND has_tokens"
                     : "(status < 400 OR NOT instr(" + notes + ", '{\"" + kInHistoryNote + "\":'))";
  if (wants_models != wants_tools)
    sql += wants_tools ? " AND provider_type = 'mcp'" : " AND provider_type != 'mcp'";
  std::vector<std::string> users = find_strings(query, "users");
  if (!users.empty()) sql += " AND subject != '' AND subject = ?3";
  const std::string keys = json::serialize(array_at(query, "key_ids"));
  // In each condition a question mark stands for its value.
  const std::pair<std::string_view, std::string> conditions[] = {
      {text("outcome"), outcome + " = ?"},
      {text("request_id"), "request_id = ?"},
      {text("key").empty() ? std::string_view() : std::string_view(keys),
       "key_id IN (SELECT value FROM json_each(?))"},
      {text("model"), "? IN (model, requested_model, provider_name || '/' || model)"},
      {text("tool"), "? IN (model, substr(model, instr(model, '/') + 1), replace(model, '/', '_'))"},
      {text("team"), "instr(user_path || '/', rtrim(?, '/') || '/') = 1"},
      {text("app"), "(? = iif(provider_type = 'mcp', substr(model, 1, instr(model, '/') - 1), 'llm') OR '" +
                        std::string(kAppTagPrefix) + "' || ? IN (SELECT value FROM json_each(" +
                        labels_sql("") + ", '$.tags')))"},
      {text("search"),
       std::string(
           "instr(lower(request_id || ' ' || key_id || ' ' || user_path || ' ' || requested_model || ' ' "
           "|| provider_name || '/' || model") +
           (is_for_team ? "" : " || ' ' || subject || ' ' || error_message") + "), lower(?))"}};
  std::vector<std::string_view> values;
  for (const auto& [value, condition] : conditions) {
    if (value.empty()) continue;
    values.push_back(value);
    sql += " AND ";
    for (const char c : condition)
      sql += c == '?' ? "?" + std::to_string(3 + values.size()) : std::string(1, c);
  }
  sql += " AND ?3 IS NOT NULL ORDER BY id DESC";
  KITH_TRY(const storage::Database::Connection connection, storage::connect_to(path, SQLITE_OPEN_READONLY));
  KITH_TRY(storage::Statement select, storage::Statement::prepare(connection.get(), sql.c_str()));
  const int64_t from_ms = std::clamp<int64_t>(admin::integer_at(query, "from_ms"), 0, admin::kLatestMs);
  admin::HistoryList list(query);
  if (users.empty()) users.emplace_back("-");
  for (const std::string& user : users) {
    select.bind(from_ms << kRequestIdShift, admin::last_history_stamp(query), user);
    for (const std::string_view value : values) select.add(value);
    // One row may be that of `before` itself, and one more tells whether there are more.
    for (size_t count = 0; count < list.limit() + 2; ++count) {
      KITH_TRY(const bool has_row, select.step());
      if (!has_row) break;
      list.add(call_entry_of(select, suffix, is_for_team, biller));
    }
  }
  return std::move(list).finish();
}

}  // namespace kith::modes::llm
