// Aurora's two further views of the audit log: its console of requests, and the turns of one conversation.
#include "admin/api/logs.h"
#include "base/json_text.h"
#include "base/text.h"
#include "modes/llm/admin/routes.h"

namespace kith::modes::llm {
namespace {

// In each direction. Only the bodies link two turns, and no index has them.
constexpr int kMaxSearchedPages = 20;
constexpr int64_t kSearchedPageEntries = 50;

// By its first occurrence, since a logged body may be a stream, or cut off.
std::string first_text_named(std::string_view body, std::string_view quoted_name) {
  const size_t name = body.find(quoted_name);
  const size_t value =
      name == std::string_view::npos ? name : body.find_first_not_of(": \t\r\n", name + quoted_name.size());
  return value == std::string_view::npos ? ""
                                         : text_of(body.substr(value, json_value_size(body.substr(value))));
}

struct LoggedTurn {
  std::string id, response_id, previous_id;
};

LoggedTurn turn_of(const json::object& entry) {
  return {std::string(find_string(entry, "id")),
          first_text_named(find_string(entry, "response_body"), R"("id")"),
          first_text_named(find_string(entry, "request_body"), R"("previous_response_id")")};
}

runtime::Task<admin::LogPage> read_details(ControlPlane& plane, const std::string& before, json::object equal,
                                           int64_t limit) {
  json::object query;
  query["log"] = "detail";
  query["kind"] = "request";
  query["before"] = before;
  query["equal"] = std::move(equal);
  return read_log_page(plane, std::move(query), limit);
}

class Conversation {
 public:
  Conversation(ControlPlane& plane, const json::object& anchor) : plane_(plane), anchor_(turn_of(anchor)) {
    equal_["key_id"] = find_string(anchor, "auth_key_id");
    equal_["path"] = find_string(anchor, "path");
  }

  // The ids of the entries, oldest first.
  runtime::Task<std::set<std::string>> find(size_t limit) {
    std::set<std::string> ids, responses;
    ids.insert(anchor_.id);
    responses.insert(anchor_.response_id);
    std::vector<LoggedTurn> earlier, later;
    if (!anchor_.previous_id.empty()) co_await read_turns(true, earlier);
    std::string_view wanted = anchor_.previous_id;
    for (const LoggedTurn& turn : earlier) {
      if (wanted.empty() || turn.response_id != wanted || ids.size() == limit) continue;
      ids.insert(turn.id);
      wanted = turn.previous_id;
    }
    if (anchor_.response_id.starts_with("resp")) co_await read_turns(false, later);
    for (size_t at = later.size(); at-- > 0 && ids.size() < limit;) {
      if (later[at].previous_id.empty() || !responses.contains(later[at].previous_id)) continue;
      ids.insert(later[at].id);
      responses.insert(later[at].response_id);
    }
    is_partial_ = is_partial_ || !wanted.empty() || ids.size() == limit;
    co_return ids;
  }

  bool is_partial() const { return is_partial_; }

 private:
  // Newest first.
  runtime::Task<void> read_turns(bool is_before_anchor, std::vector<LoggedTurn>& turns) {
    std::string before = is_before_anchor ? anchor_.id : "";
    for (int pages = 0; pages < kMaxSearchedPages; ++pages) {
      auto reading = read_details(plane_, before, equal_, kSearchedPageEntries);
      const admin::LogPage page = co_await std::move(reading);
      is_partial_ = is_partial_ || !page.missing_nodes.empty();
      for (const json::value& entry : page.entries) turns.push_back(turn_of(entry.as_object()));
      before = page.next;
      if (before.empty() || (!is_before_anchor && before <= anchor_.id)) co_return;
    }
    is_partial_ = is_partial_ || !is_before_anchor;
  }

  ControlPlane& plane_;
  LoggedTurn anchor_;
  json::object equal_;
  bool is_partial_ = false;
};

// The route is looked up at the call, since the log's own are added after those of the modes.
runtime::Task<ControlReply> ask_audit_log(const RouteTable& table, std::string_view path,
                                          ControlRequest request) {
  request.query["kind"] = "request";
  return table.match("GET", path).route->action(std::move(request));
}

runtime::Task<ControlReply> audit_conversation(const RouteTable& table, ControlPlane& plane,
                                               ControlRequest request) {
  constexpr std::string_view kDetail = "/v1/audit/log/id";
  int64_t limit = 40;
  if (read_count(request, "limit", 1, 200, limit))
    co_return field_failure(400, "limit", "expected a number from 1 to 200");
  request.argument = request.get("log_id");
  if (request.argument.empty()) co_return field_failure(400, "log_id", "is required");
  auto asking = ask_audit_log(table, kDetail, request);
  ControlReply anchor = co_await std::move(asking);
  if (anchor.status != 200) co_return anchor;
  Conversation conversation(plane, anchor.body);
  const std::set<std::string> ids = co_await conversation.find(static_cast<size_t>(limit));
  ControlReply reply;
  reply.body["anchor_id"] = request.argument;
  reply.body["truncated"] = conversation.is_partial();
  json::array& entries = reply.body["entries"].emplace_array();
  for (const std::string& id : ids) {
    request.argument = id;
    auto reading = ask_audit_log(table, kDetail, request);
    ControlReply turn = co_await std::move(reading);
    if (turn.status == 200) entries.push_back(std::move(turn.body));
  }
  co_return reply;
}

}  // namespace

void serve_console(RouteTable& table, ControlPlane& plane) {
  table.on("GET /v1/console/recent", [&table](ControlRequest request) {
    return ask_audit_log(table, "/v1/audit/log", std::move(request));
  });
  table.on("GET /v1/console/events", [&table](ControlRequest request) {
    return ask_audit_log(table, "/v1/audit/log/events", std::move(request));
  });
  table.on("GET /v1/audit/conversation", [&table, &plane](ControlRequest request) {
    return audit_conversation(table, plane, std::move(request));
  });
}

}  // namespace kith::modes::llm
