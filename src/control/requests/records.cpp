#include "requests/records.h"

#include <algorithm>
#include <array>
#include <boost/json/serialize.hpp>

#include "admin/api/parameters.h"
#include "base/text.h"
#include "state/rows.h"
#include "users/user_rows.h"

namespace kith::requests {
namespace {

constexpr std::array<std::string_view, 5> kStateNames = {"waiting", "approved", "refused", "withdrawn",
                                                         "expired"};
constexpr size_t kGroupHashBytes = 16;

constexpr std::pair<std::string_view, std::string Request::*> kRequestTexts[] = {
    {"id", &Request::id},       {"connector", &Request::connector}, {"subject", &Request::subject},
    {"group", &Request::group}, {"team", &Request::team},           {"reason", &Request::reason},
    {"note", &Request::note},   {"languages", &Request::languages}, {"decided_by", &Request::decided_by}};
constexpr std::pair<std::string_view, WallTime Request::*> kRequestTimes[] = {
    {"requested_ms", &Request::requested}, {"decided_ms", &Request::decided}, {"until_ms", &Request::until}};

std::string row_id_of(const Request& request) {
  const std::string hash = request.is_earlier ? users::hash_texts({request.group, request.id})
                                              : users::hash_texts({request.group});
  return users::user_key(request.connector, request.subject) + hash.substr(0, kGroupHashBytes);
}

Span span_in(const json::object& fields, std::string_view name) {
  return std::clamp(Span(find_int(fields, name).value_or(0)), Span(1), kLongestSpan);
}

std::optional<Request> request_in(const rows::RowPtr& row, WallTime now) {
  if (!row || row->state != rows::State::live) return std::nullopt;
  const json::object fields = state::fields_of(*row);
  Request request;
  for (const auto& [name, text] : kRequestTexts) request.*text = find_string(fields, name);
  for (const auto& [name, time] : kRequestTimes)
    request.*time =
        from_unix_ms(std::clamp<int64_t>(find_int(fields, name).value_or(0), 0, admin::kLatestMs));
  request.wanted = {std::string(find_string(fields, "wanted_kind")),
                    std::string(find_string(fields, "wanted")), std::string(find_string(fields, "url"))};
  request.amount = find_double(fields, "amount").value_or(0);
  request.span = span_in(fields, "seconds");
  request.stamp = row->stamp;
  request.is_earlier = find_bool(fields, "earlier").value_or(false);
  const auto* named = std::ranges::find(kStateNames, find_string(fields, "state"));
  if (named == kStateNames.end() || request.id.empty()) return std::nullopt;
  request.state = static_cast<Request::State>(named - kStateNames.begin());
  if (request.state == Request::State::waiting && now >= request.expires())
    request.state = Request::State::expired;
  return request;
}

}  // namespace

Result<Span> parse_span(std::string_view text) {
  const Span span = std::chrono::floor<Span>(parse_duration(text).value_or(Duration()));
  if (span < 1s || span > kLongestSpan)
    return Error(Code::invalid, "expected a duration of up to 366 days, such as 30d, 8h or 90m",
                 Side::client);
  return span;
}

std::string span_text(Span span) {
  constexpr std::pair<Span, char> kUnits[] = {{24h, 'd'}, {1h, 'h'}, {1min, 'm'}};
  for (const auto& [unit, letter] : kUnits)
    if (span % unit == 0s) return std::to_string(span / unit) + letter;
  return std::to_string(span.count()) + 's';
}

std::string Request::user_id() const { return hex(as_bytes(users::user_key(connector, subject))); }

std::string_view to_string(Request::State state) { return kStateNames[static_cast<size_t>(state)]; }

std::vector<std::string> Records::open_names() const {
  std::vector<std::string> names;
  if (table_.count(kOpenGroups) == 0) return names;
  for (const rows::RowPtr& row : table_.all(kOpenGroups))
    if (row->state == rows::State::live) names.push_back(row->id);
  std::ranges::sort(names);
  return names;
}

std::optional<OpenGroup> Records::find_group(const std::string& name) const {
  const rows::RowPtr row = table_.find(kOpenGroups, name).row;
  if (!row || row->state != rows::State::live) return std::nullopt;
  const json::object fields = state::fields_of(*row);
  return OpenGroup{name, find_strings(fields, "owners"), span_in(fields, "longest_seconds")};
}

rows::RowPtr Records::row_of(const OpenGroup& group, WallTime now) const {
  json::object fields;
  fields["owners"] = json::array(group.owners.begin(), group.owners.end());
  fields["longest_seconds"] = group.longest.count();
  return next_row(kOpenGroups, group.name, json::serialize(fields), now);
}

rows::RowPtr Records::closing_row(const std::string& name, WallTime now) const {
  return next_row(kOpenGroups, name, "", now);
}

std::vector<Request> Records::list_if(const std::function<bool(const rows::Row&)>& is_wanted,
                                      WallTime now) const {
  std::vector<Request> found;
  if (table_.count(kRequests) == 0) return found;
  for (const rows::RowPtr& row : table_.all(kRequests)) {
    if (!is_wanted(*row)) continue;
    if (std::optional<Request> request = request_in(row, now)) found.push_back(*std::move(request));
  }
  std::ranges::sort(found, std::greater(),
                    [](const Request& one) { return std::tie(one.requested, one.id); });
  return found;
}

std::vector<Request> Records::list(WallTime now) const {
  return list_if([](const rows::Row& /*row*/) { return true; }, now);
}

std::vector<Request> Records::list_of(std::string_view connector, std::string_view subject,
                                      WallTime now) const {
  const std::string key = users::user_key(connector, subject);
  return list_if([&key](const rows::Row& row) { return row.id.starts_with(key); }, now);
}

std::vector<Request> Records::list_waiting(WallTime now) const {
  constexpr Request::State kWaiting = Request::State::waiting;
  std::vector<Request> found = list_if(
      [](const rows::Row& row) { return row.body.find(to_string(kWaiting)) != std::string::npos; }, now);
  std::erase_if(found, [](const Request& one) { return one.state != kWaiting; });
  return found;
}

std::optional<Request> Records::find(std::string_view id, WallTime now) const {
  if (id.empty() || table_.count(kRequests) == 0) return std::nullopt;
  for (const rows::RowPtr& row : table_.all(kRequests)) {
    if (row->body.find(id) == std::string::npos) continue;
    if (std::optional<Request> request = request_in(row, now); request && request->id == id) return request;
  }
  return std::nullopt;
}

std::optional<Request> Records::find_like(const Request& request, WallTime now) const {
  return request_in(table_.find(kRequests, row_id_of(request)).row, now);
}

rows::RowPtr Records::row_of(const Request& request, WallTime now) const {
  json::object fields;
  for (const auto& [name, text] : kRequestTexts) fields[name] = request.*text;
  for (const auto& [name, time] : kRequestTimes) fields[name] = unix_ms(request.*time);
  fields["wanted_kind"] = request.wanted.kind;
  fields["wanted"] = request.wanted.name;
  fields["url"] = request.wanted.url;
  fields["amount"] = request.amount;
  fields["seconds"] = request.span.count();
  fields["state"] = to_string(request.state);
  if (request.is_earlier) fields["earlier"] = true;
  return next_row(kRequests, row_id_of(request), json::serialize(fields), now);
}

rows::RowPtr Records::deleting_row(const Request& request, WallTime now) const {
  return next_row(kRequests, row_id_of(request), "", now);
}

rows::RowPtr Records::next_row(rows::Kind kind, std::string id, std::string body, WallTime now) const {
  const rows::RowPtr former = table_.find(kind, id).row;
  const rows::State state = body.empty() ? rows::State::deleted : rows::State::live;
  return std::make_shared<const rows::Row>(
      rows::next_version(former.get(), kind, std::move(id), state, std::move(body), now));
}

}  // namespace kith::requests
