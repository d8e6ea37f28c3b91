#include "admin/history/routes.h"

#include <algorithm>

#include "admin/api/audit_names.h"
#include "admin/api/parameters.h"
#include "admin/history/query.h"
#include "base/in_words.h"
#include "base/text.h"
#include "base/utf8.h"
#include "gateway/config.h"
#include "gateway/facade/ldap_apps.h"

namespace kith::admin {
namespace {

constexpr int64_t kUsualHistoryPage = 50;
constexpr size_t kMaxHistoryFilterBytes = 1024, kMaxLatestUsers = 500;
constexpr Duration kLatestTimeout = 3s;
constexpr std::array<std::string_view, 8> kHistoryTextFilters = {"outcome", "app",        "model",  "tool",
                                                                 "key",     "request_id", "search", "before"};
constexpr std::array<std::string_view, 7> kOtherHistoryParameters = {"user",  "connector", "kind", "team",
                                                                     "since", "until",     "limit"};
constexpr std::string_view kHistoryCsvColumns =
    "timestamp,id,node_id,kind,outcome,count,user,user_name,client_ip,door,app,model,tool,key,key_name,user_"
    "path,"
    "client,cause,request_id,status,duration_ms,provider,input_tokens,cached_input_tokens,output_tokens,cost,"
    "actor,action,target";

// Reads "12:30", "12:30:05" or "12:30:05.123" into milliseconds.
std::optional<int64_t> parse_time_of_day(std::string_view text) {
  const size_t dot = std::min(text.find('.'), text.size());
  const std::vector<std::string_view> parts = split(text.substr(0, dot), ':');
  if (parts.size() < 2 || parts.size() > 3) return std::nullopt;
  uint64_t seconds = 0;
  for (size_t i = 0; i < 3; ++i) {
    const std::optional<uint64_t> number = i < parts.size() ? parse_u64(parts[i]) : uint64_t{0};
    if (!number || *number > (i == 0 ? 23U : 59U)) return std::nullopt;
    seconds = seconds * 60 + *number;
  }
  const std::string fraction = dot == text.size() ? "" : std::string(text.substr(dot + 1));
  if (!std::ranges::all_of(fraction, is_digit)) return std::nullopt;
  return static_cast<int64_t>(seconds * 1000 + parse_u64((fraction + "000").substr(0, 3)).value_or(0));
}

// A mistyped filter would show everybody's entries in place of those that were meant.
FieldCheck check_history_parameters(const ControlRequest& request) {
  std::vector<std::string_view> known(kHistoryTextFilters.begin(), kHistoryTextFilters.end());
  known.insert(known.end(), kOtherHistoryParameters.begin(), kOtherHistoryParameters.end());
  for (const auto& [name, value] : request.query) {
    if (std::ranges::count(known, name) == 0) {
      const std::optional<std::string_view> meant = nearest(name.substr(0, 64), known);
      return FieldError{printable(name, 80), meant
                                                 ? "unknown filter, did you mean " + std::string(*meant) + "?"
                                                 : "unknown filter"};
    }
    if (value.size() > kMaxHistoryFilterBytes) return FieldError{name, "is too long"};
    if (!is_utf8(value)) return FieldError{name, "is not UTF-8"};
  }
  const std::string_view outcome = request.get("outcome");
  if (!outcome.empty() && outcome != "ok" && outcome != "refused" && outcome != "failed")
    return FieldError{"outcome", "expected ok, refused or failed"};
  if (!request.get("connector").empty() && request.get("user").empty())
    return FieldError{"connector", "needs a user"};
  return std::nullopt;
}

FieldCheck read_history_filters(const ControlRequest& request, WallTime now, json::object& query) {
  if (FieldCheck error = check_history_parameters(request)) return error;
  query["op"] = kHistoryOp;
  for (const std::string_view name : kHistoryTextFilters) query[name] = request.get(std::string(name));
  json::array& kinds = query["kinds"].emplace_array();
  for (const std::string_view kind : split(request.get("kind"), ',')) {
    if (kind.empty()) continue;
    if (std::ranges::count(gateway::kHistoryKinds, kind) == 0)
      return FieldError{"kind", "expected some of " +
                                    joined({gateway::kHistoryKinds.begin(), gateway::kHistoryKinds.end()})};
    kinds.emplace_back(kind);
  }
  for (const auto& [name, member] : {std::pair("since", "from_ms"), std::pair("until", "to_ms")}) {
    if (request.get(name).empty()) continue;
    const std::optional<int64_t> time_ms =
        parse_history_time(request.get(name), now, name == std::string_view("until"));
    if (!time_ms)
      return FieldError{
          name,
          "expected a date such as 2026-11-21, a time such as 2026-11-21T09:14:30Z, or an age such as 7d"};
    query[member] = *time_ms;
  }
  if (integer_at(query, "from_ms") >= integer_at(query, "to_ms", INT64_MAX))
    return FieldError{"since", "is after the end"};
  std::string team(request.get("team"));
  if (!team.empty() && !team.starts_with('/')) team.insert(0, "/");
  query["team"] = team.empty() ? request.caller.team : team;
  return std::nullopt;
}

// Somebody who has only sent tokens has no record, and neither has a person of another region.
runtime::Task<std::vector<std::string>> history_users_named(const History& history, std::string connector,
                                                            std::string name) {
  runtime::Task<History::People> finding = history.find_people(connector, name);
  History::People people = co_await std::move(finding);
  const std::shared_ptr<const gateway::Routes> routes = history.plane().routes();
  std::vector<std::string> users;
  if (people.empty()) {
    for (const identity::ConnectorConfig& one : routes->config.connectors) {
      if (connector.empty() || one->name == connector) people.emplace_back(one->name, name);
      if (name.starts_with(one->name + ":"))
        people.emplace_back(one->name, name.substr(one->name.size() + 1));
    }
    users.push_back(connector + ":" + name);
    // The entries of a connector that has been removed since.
    if (name.find(':') != std::string::npos) users.push_back(name);
  }
  for (const auto& person : people)
    for (std::string& user : history_names_of(*routes, person.first, person.second))
      users.push_back(std::move(user));
  std::ranges::sort(users);
  users.erase(std::unique(users.begin(), users.end()), users.end());
  co_return users;
}

// Returns the refusal, if there is one. The request and the query outlive the task.
runtime::Task<std::optional<ControlReply>> read_history_query(const History& history,
                                                              const ControlRequest& request,
                                                              json::object& query) {
  if (const FieldCheck error = read_history_filters(request, history.plane().now(), query))
    co_return error->reply();
  if (const std::string& own = request.caller.team; !own.empty()) {
    const std::string asked = std::string(find_string(query, "team")) + "/";
    if (!asked.starts_with(own + "/") && own != "/")
      co_return field_failure(403, "team", "is outside your team");
    if (!request.get("user").empty())
      co_return field_failure(403, "user", "a role in a team selects a person by their user path, as team");
    query["for_team"] = true;
  }
  if (request.get("user").empty()) co_return std::nullopt;
  auto finding =
      history_users_named(history, std::string(request.get("connector")), std::string(request.get("user")));
  const std::vector<std::string> users = co_await std::move(finding);
  query["users"] = json::array(users.begin(), users.end());
  co_return std::nullopt;
}

runtime::Task<ControlReply> list_history(History& history, ControlRequest request) {
  json::object query;
  int64_t limit = kUsualHistoryPage;
  if (const FieldCheck error = read_count(request, "limit", 1, kMaxLogPage, limit)) co_return error->reply();
  std::optional<ControlReply> refusal = co_await read_history_query(history, request, query);
  if (refusal) co_return *std::move(refusal);
  runtime::Task<LogPage> reading = read_log_page(history.plane(), std::move(query), limit);
  LogPage page = co_await std::move(reading);
  for (json::value& entry : page.entries)
    add_audit_names(history.plane(), request.caller, entry.get_object());
  ControlReply reply;
  reply.body["entries"] = std::move(page.entries);
  reply.body["next"] = page.next.empty() ? json::value() : json::value(page.next);
  reply.body["enabled"] = history.is_enabled();
  reply.body["missing_nodes"] = std::move(page.missing_nodes);
  if (!page.gaps.empty()) reply.body["gaps"] = std::move(page.gaps);
  co_return reply;
}

runtime::Task<ControlReply> export_history(History& history, ControlRequest request) {
  json::object query;
  std::optional<ControlReply> refusal = co_await read_history_query(history, request, query);
  if (refusal) co_return *std::move(refusal);
  runtime::Task<ControlReply> exporting =
      export_log_pages(history.plane(), "history", kHistoryCsvColumns, std::move(query));
  co_return co_await std::move(exporting);
}

runtime::Task<ControlReply> show_history_entry(History& history, ControlRequest request) {
  const std::string& id = request.argument;
  if (id.size() > 16 && id.size() <= 64 && unhex(id)) {
    json::object query;
    query["op"] = kHistoryOp;
    query["before"] = id + "0";
    query["from_ms"] = last_history_stamp(query) >> kStampShift;
    query["with_bodies"] = true;
    runtime::Task<LogPage> reading = read_log_page(history.plane(), std::move(query), 1);
    LogPage page = co_await std::move(reading);
    if (!page.entries.empty() && find_string(page.entries.front().as_object(), "id") == id) {
      add_audit_names(history.plane(), request.caller, page.entries.front().as_object());
      co_return ControlReply{200, std::move(page.entries.front().as_object())};
    }
  }
  co_return control_failure(404, "no reachable node has the entry " + printable(id));
}

runtime::Task<Report> report_history_marks(const History& history, const json::object& query) {
  json::array times;
  for (const json::value& tag : array_at(query, "tags"))
    times.emplace_back(tag.is_int64() ? unix_ms(history.last(tag.get_int64())) : 0);
  json::object made;
  made["times_ms"] = std::move(times);
  co_return made;
}

std::vector<std::string> names_of_applications(const gateway::GatewayConfig& config) {
  std::vector<std::string> names;
  names.reserve(config.apps.size());
  for (const gateway::AppConfig& app : config.apps) names.push_back(app.name);
  for (const auto& [key, block] : config.blocks)
    if (const auto* ldap = gateway::find_mode<gateway::LdapApps>(block))
      for (std::string& name : ldap->app_names()) names.push_back(std::move(name));
  return names;
}

runtime::Task<ControlReply> list_latest(History& history, ControlRequest request) {
  struct Marked {
    const char* list;
    std::string name;
    int64_t time_ms = 0;
  };
  std::vector<Marked> marked;
  json::array tags;
  const std::string names(request.get("users"));
  std::vector<std::string_view> users = split(names, ',');
  std::erase(users, "");
  if (users.size() > kMaxLatestUsers || !is_utf8(names))
    co_return field_failure(400, "users", "expected at most 500 ids or names, with commas between");
  for (const std::string_view name : users) {
    auto finding = history_users_named(history, "", std::string(name));
    const std::vector<std::string> found = co_await std::move(finding);
    for (const std::string& user : found) {
      marked.push_back({"users", std::string(name)});
      tags.emplace_back(sign_in_tag(user));
    }
  }
  for (const std::string& app : names_of_applications(history.plane().routes()->config)) {
    marked.push_back({"apps", app});
    tags.emplace_back(app_use_tag(app));
  }
  json::object query;
  query["op"] = "history.marks";
  query["tags"] = std::move(tags);
  runtime::Task<Reports> gathering = history.plane().gather(std::move(query), kLatestTimeout);
  Reports reports = co_await std::move(gathering);
  for (const auto& [node_id, report] : reports.by_node) {
    const json::array& times = array_at(report, "times_ms");
    for (size_t i = 0; i < std::min(times.size(), marked.size()); ++i)
      if (times[i].is_int64())
        marked[i].time_ms = std::clamp(times[i].get_int64(), marked[i].time_ms, kLatestMs);
  }
  std::ranges::stable_sort(marked, {}, &Marked::time_ms);
  ControlReply reply;
  reply.body["users"].emplace_object();
  reply.body["apps"].emplace_object();
  for (const Marked& one : marked)
    reply.body[one.list].as_object()[one.name] =
        one.time_ms == 0 ? json::value() : json::value(format_rfc3339(from_unix_ms(one.time_ms)));
  reply.body["missing_nodes"] = std::move(reports.missing_nodes);
  co_return reply;
}

}  // namespace

std::optional<int64_t> parse_history_time(std::string_view text, WallTime now, bool is_end) {
  constexpr size_t kDateBytes = 10;
  if (const Result<Duration> age = parse_duration(text))
    return std::max<int64_t>(0, unix_ms(now) - *age / 1ms);
  const std::optional<int64_t> day_ms = parse_date(text.substr(0, kDateBytes));
  if (!day_ms) return std::nullopt;
  if (text.size() == kDateBytes) return *day_ms + (is_end ? kDayMs : 0);
  if (text[kDateBytes] != 'T' && text[kDateBytes] != ' ') return std::nullopt;
  text.remove_prefix(kDateBytes + 1);
  // A plus sign that was not encoded arrives as a blank.
  const size_t zone = std::min(text.find_first_of("Z+- "), text.size());
  const bool is_utc = zone == text.size() || text.substr(zone) == "Z";
  const std::optional<int64_t> clock_ms = parse_time_of_day(text.substr(0, zone));
  const std::optional<int64_t> offset_ms = is_utc ? int64_t{0} : parse_time_of_day(text.substr(zone + 1));
  if (!clock_ms || !offset_ms || (!is_utc && text[zone] == 'Z')) return std::nullopt;
  return std::max<int64_t>(0,
                           *day_ms + *clock_ms + (!is_utc && text[zone] == '-' ? *offset_ms : -*offset_ms));
}

void serve_history(RouteTable& table, History& history) {
  serve_history_reports(history);
  history.plane().on_report("history.marks", [&history](const json::object& query) {
    return report_history_marks(history, query);
  });
  table.on("GET /v1/history", std::bind_front(list_history, std::ref(history)));
  table.on("GET /v1/history/export", std::bind_front(export_history, std::ref(history)));
  table.on("GET /v1/history/latest", std::bind_front(list_latest, std::ref(history)));
  table.on("GET /v1/history/{id}", std::bind_front(show_history_entry, std::ref(history)));
}

}  // namespace kith::admin
