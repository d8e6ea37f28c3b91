// The usage log, and the requests in the audit log.

#include <algorithm>

#include "admin/api/logs.h"
#include "base/text.h"
#include "modes/llm/admin/routes.h"
#include "modes/llm/admin/teams.h"
#include "modes/llm/usage/logged_request.h"

namespace kith::modes::llm {
namespace {

// Parameter and column.
constexpr std::array<std::pair<const char*, std::string_view>, 9> kTextFilters = {
    {{"auth_key_id", "key_id"},
     {"tenant_id", "tenant"},
     {"model", "model"},
     {"end_user", "end_user"},
     {"tag", "tag"},
     {"error_type", "error_type"},
     {"requested_model", "requested_model"},
     {"method", "method"},
     {"path", "path"}}};

// A report would show everybody's spending in place of the part that was meant. Parameters that resemble no
// filter are ignored, as they always were.
FieldCheck find_mistyped_filter(const ControlRequest& request) {
  constexpr size_t kShortestPart = 3, kShortestMisspelling = 5;
  std::vector<std::string_view> filters = {"user_path",  "provider", "status_code", "stream", "cache_mode",
                                           "start_date", "end_date", "days",        "search"};
  for (const auto& filter : kTextFilters) filters.emplace_back(filter.first);
  for (const auto& parameter : request.query) {
    const std::string name = parameter.first.substr(0, 64);
    if (std::ranges::count(filters, name) > 0) continue;
    std::optional<std::string_view> meant;
    if (name.size() >= kShortestMisspelling) meant = nearest(name, filters);
    for (const std::string_view filter : filters) {
      const bool is_part = name.size() >= kShortestPart && filter.find(name) != std::string_view::npos;
      if (!meant && (is_part || name.starts_with(filter))) meant = filter;
    }
    if (meant)
      return FieldError{printable(name), "unknown filter, did you mean " + std::string(*meant) + "?"};
  }
  return std::nullopt;
}

FieldCheck choose_entries(const ControlRequest& request, bool needs_requests, json::object& query) {
  std::string_view kind = request.get("kind");
  if (!kind.empty() && kind != "request" && kind != "change")
    return FieldError{"kind", "expected request or change"};
  if (needs_requests && kind == "change")
    return FieldError{"kind", "changes have none of the fields of requests"};
  if (needs_requests) kind = "request";
  query["kind"] = kind;
  query["counts"] = kind == "request" ? 1 : 0;
  return std::nullopt;
}

FieldCheck read_usage_log_query(ControlRequest& request, WallTime now, json::object& query) {
  request.query.emplace("cache_mode", "uncached");
  if (auto error = read_usage_query(request, now, kDefaultUsageDays, query)) return error;
  return choose_entries(request, true, query);
}

// A filter that only requests have leaves out the changes.
FieldCheck read_audit_log_query(ControlRequest& request, WallTime now, json::object& query) {
  if (auto error = read_usage_query(request, now, 0, query)) return error;
  const bool filters_requests = !query.at("equal").as_object().empty() || !request.get("provider").empty() ||
                                !request.get("user_path").empty();
  return choose_entries(request, filters_requests, query);
}

constexpr admin::LogKind kUsageLog{
    "usage", 50, 200,
    "timestamp,id,node_id,request_id,auth_key_id,tenant_id,user_path,requested_model,provider_name,provider,"
    "model,endpoint,status_code,cache_type,input_tokens,cached_input_tokens,cache_write_input_tokens,"
    "output_tokens,reasoning_tokens,total_tokens,estimated,input_cost,output_cost,total_cost,cost_source,"
    "end_user,tags",
    read_usage_log_query};
constexpr admin::LogKind kAuditLog{
    "audit", 25, 100,
    "timestamp,id,node_id,kind,client_ip,actor,action,target,request_id,auth_method,auth_key_id,subject,"
    "tenant_id,user_path,method,path,requested_model,provider_name,resolved_model,status_code,error_type,"
    "error_message,stream,cache_type,duration_ns,total_tokens,total_cost,user_agent,end_user,tags",
    read_audit_log_query};

runtime::Task<ControlReply> audit_detail(ControlPlane& plane, ControlRequest request) {
  const std::string& id = request.argument;
  if (id.size() > 16 && id.size() <= 64 && unhex(id)) {
    json::object query;
    query["log"] = "detail";
    query["kind"] = "request";
    query["before"] = id + "0";
    runtime::Task<admin::LogPage> reading = read_log_page(plane, std::move(query), 1);
    admin::LogPage page = co_await std::move(reading);
    if (!page.entries.empty() && find_string(page.entries.front().as_object(), "id") == id) {
      split_logged_request(page.entries.front().as_object());
      co_return ControlReply{200, std::move(page.entries.front().as_object())};
    }
  }
  co_return control_failure(404, "no reachable node has the request " + printable(id));
}

}  // namespace

FieldCheck read_usage_query(const ControlRequest& request, WallTime now, int64_t default_days,
                            json::object& query) {
  if (auto error = admin::read_dated_query(request, now, default_days, query)) return error;
  if (auto error = find_mistyped_filter(request)) return error;
  json::object equal;
  for (const auto& [name, column] : kTextFilters)
    if (!request.get(name).empty()) equal[column] = request.get(name);
  int64_t status = 0;
  if (auto error = read_count(request, "status_code", 100, 599, status)) return error;
  if (status != 0) equal["status"] = status;
  if (const std::string_view stream = request.get("stream"); !stream.empty()) {
    if (stream != "true" && stream != "false") return FieldError{"stream", "expected true or false"};
    equal["is_stream"] = stream == "true" ? 1 : 0;
  }
  if (const std::string_view cache = request.get("cache_mode"); !cache.empty() && cache != "all") {
    if (cache != "cached" && cache != "uncached")
      return FieldError{"cache_mode", "expected uncached, cached or all"};
    equal["is_cached"] = cache == "cached" ? 1 : 0;
  }
  if (equal.contains("end_user") || equal.contains("tag"))
    query[kEqualWithLabels] = std::exchange(equal, json::object{{"is_cached", -1}});
  query["equal"] = std::move(equal);
  std::string user_path;
  if (auto error = read_reached_path(request.caller, request.get("user_path"), user_path)) return error;
  query["user_path"] = user_path;
  query["provider"] = request.get("provider");
  return std::nullopt;
}

const admin::LogKind& audit_log() { return kAuditLog; }

void serve_logs(RouteTable& table, ControlPlane& plane) {
  serve_log(table, plane, kUsageLog);
  table.on("GET /v1/audit/log/{id}",
           [&plane](ControlRequest request) { return audit_detail(plane, std::move(request)); });
}

}  // namespace kith::modes::llm
