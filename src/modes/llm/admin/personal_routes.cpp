
#include <algorithm>

#include "admin/access/known_users.h"
#include "admin/grant_control.h"
#include "admin/row_changes.h"
#include "base/text.h"
#include "base/text_search.h"
#include "base/utf8.h"
#include "gateway/config.h"
#include "gateway/user_apps.h"
#include "http/message.h"
#include "identity/config.h"
#include "modes/llm/admin/aurora_bodies.h"
#include "modes/llm/admin/budget_gate.h"
#include "modes/llm/admin/personal_routes.h"
#include "modes/llm/personal/key_rows.h"
#include "modes/llm/personal/own_amount.h"
#include "modes/llm/personal/person.h"
#include "modes/llm/prices/price.h"
#include "modes/llm/rows/refunds.h"
#include "modes/llm/rows/user_path.h"
#include "modes/llm/usage/limit_status.h"
#include "modes/llm/usage/totals.h"
#include "state/stores.h"

namespace kith::modes::llm {
namespace {

constexpr int64_t kPersonalKeyPage = 200, kMaxPersonalKeyPage = 2000;
constexpr size_t kMaxPersonNameBytes = 1024;  // a longer one fits no user path
constexpr size_t kMaxNamesakesNamed = 10;     // so that the refusal stays readable
constexpr int64_t kDaysOfLongestPeriod = 32;  // a month in any time zone
constexpr size_t kPeopleAtOnce = 200;         // then the control loop does its other work

using PersonalHandler = runtime::Task<ControlReply> (*)(Metering&, ControlRequest);

std::string user_of_owner(const state::Rows& all, std::string_view owner) {
  const std::optional<KeyHolder> holder = KeyHolder::of_owner(all, owner);
  if (!holder) return "";
  return counted_name(holder->identities.front());
}

runtime::Task<ControlReply> list_personal_keys(Metering& meter, ControlRequest request) {
  int64_t limit = kPersonalKeyPage, offset = 0;
  if (auto error = read_count(request, "limit", 1, kMaxPersonalKeyPage, limit))
    return reply_now(error->reply());
  if (auto error = read_count(request, "offset", 0, INT32_MAX, offset)) return reply_now(error->reply());
  const state::Rows& all = meter.plane().store();
  std::vector<rows::RowPtr> found = all.list(kPersonalKeyKind);
  std::erase_if(found, [](const rows::RowPtr& row) { return !PersonalKey::is_id(row->id); });
  std::ranges::sort(found, {}, [](const rows::RowPtr& row) { return std::string_view(row->id); });
  const std::string search(request.get("search"));
  json::array items;
  int64_t total = 0;
  for (const rows::RowPtr& row : found) {
    PersonalKey key(row);
    if (meter.plane().now() >= key.ends(kMaxKeyLifetime)) continue;
    const bool is_on_page = total >= offset && total < offset + limit;
    // A holder has all claims of a person, so only those are unpacked that are needed.
    const std::optional<KeyHolder> holder =
        is_on_page || !search.empty() ? KeyHolder::of_owner(all, key.owner()) : std::nullopt;
    const std::string user = holder ? counted_name(holder->identities.front()) : "";
    json::value person = person_label(meter.plane(), request.caller, user);
    std::string words = row->id + "\n" + user + "\n" + std::string(find_string(key.fields, "name"));
    if (person.is_string()) words.append("\n").append(person.get_string());
    if (!icontains(words, search)) continue;
    ++total;
    if (!is_on_page) continue;
    if (holder) key.judge(meter.plane().users(), *holder);
    json::object view = key.view(kMaxKeyLifetime);
    view["user"] = user;
    view["person"] = std::move(person);
    items.emplace_back(std::move(view));
  }
  ControlReply reply = list_reply(items);
  reply.headers.emplace_back("X-Total-Count", std::to_string(total));
  return reply_now(std::move(reply));
}

runtime::Task<ControlReply> write_for_operator(ControlPlane& plane, rows::RowPtr version,
                                               ControlRequest request, std::string action,
                                               std::string changes = "") {
  std::vector<rows::RowPtr> versions(1, version);
  auto writing = plane.write(std::move(versions), std::move(request.caller), std::move(action),
                             request.argument, std::move(changes));
  Result<json::object> confirmation = co_await std::move(writing);
  if (!confirmation) co_return failure_of(confirmation.error());
  co_return ControlReply{200, std::move(*confirmation)};
}

runtime::Task<ControlReply> delete_personal_key(Metering& meter, ControlRequest request) {
  ControlPlane& plane = meter.plane();
  const rows::RowPtr row = plane.store().find(kPersonalKeyKind, request.argument);
  if (!row || !PersonalKey::is_id(row->id))
    return reply_now(control_failure(404, "there is no personal key " + printable(request.argument)));
  return write_for_operator(plane, personal_row(row.get(), row->id, "", plane.now()), std::move(request),
                            "personal_key.deleted");
}

// The amounts follow from claims, which are not known of a person who has only tokens. The counts are.
runtime::Task<json::array> count_personal_spending(Metering& meter, std::string user) {
  const ControlPlane& plane = meter.plane();
  const auto anchors = ResetAnchors::of(plane.store());
  std::vector<metering::Window> windows;
  windows.reserve(kAllowancePeriods.size());
  for (const std::string_view period : kAllowancePeriods) {
    Allowance allowance;
    allowance.period = period;
    windows.push_back(
        personal_budget(user, "", allowance, &plane.store(), plane.now()).window_at(plane.now(), anchors));
  }
  runtime::Task<void> refreshing = meter.quotas().refresh(windows);
  co_await std::move(refreshing);
  Refunds refunds(plane.store());
  const std::optional<json::object> own =
      own_amount_of(plane.store().find(kPersonalKeyKind, own_amount_id(user)), plane.now());
  json::array counts;
  for (size_t i = 0; i < windows.size(); ++i) {
    const metering::QuotaTable::Totals counted = meter.quotas().table().totals(windows[i]);
    if (counted.claimed == 0) continue;
    json::object entry;
    entry["user"] = user;
    entry["period"] = kAllowancePeriods[i];
    entry["spent"] = to_dollars(refunds.of(windows[i]).spent_of(counted.used));
    entry["period_end"] = format_rfc3339(from_unix_ms(windows[i].ends_ms));
    if (own) entry["amount"] = own->at("amount");
    counts.emplace_back(std::move(entry));
  }
  co_return counts;
}

// name: CONNECTOR:SUBJECT
std::optional<admin::KnownUsers::Maker> recorded_user(const ControlPlane& plane, std::string_view name) {
  const size_t colon = name.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  return plane.users()->maker(name.substr(0, colon), name.substr(colon + 1));
}

Error name_of_several(const ControlPlane& plane, const std::string& name, const admin::Subjects& users) {
  std::string words = "several users go by " + printable(name) + "; name one as";
  size_t count = 0;
  for (const auto& [connector, subject] : users) {
    if (count == kMaxNamesakesNamed) break;
    const std::string exact = std::string(connector).append(":").append(subject);
    const json::object user = plane.users()->named_in(exact);
    words.append(count++ == 0 ? " " : " or ").append(printable(exact));
    if (const std::string_view own = find_string(user, "username"); !own.empty() && own != subject)
      words.append(" (").append(printable(own)).append(")");
  }
  return Error(Code::conflict, std::move(words), Side::client);
}

// The CONNECTOR:SUBJECT of a user's name or address, with or without CONNECTOR: before it. What names nobody
// stays as it is, since a caller who has only tokens has no record.
runtime::Task<Result<std::string>> counted_name_of(Metering& meter, std::string name) {
  const ControlPlane& plane = meter.plane();
  if (name.size() > kMaxPersonNameBytes || !is_utf8(name)) co_return name;
  if (recorded_user(plane, name)) co_return name;
  const size_t colon = name.find(':');
  const bool has_connector = colon != std::string::npos;
  const admin::FindSubjects& find_subjects = *plane.routes()->stores->service<admin::FindSubjects>();
  runtime::Task<admin::Subjects> finding =
      find_subjects(name.substr(0, has_connector ? colon : 0), name.substr(has_connector ? colon + 1 : 0));
  const admin::Subjects users = co_await std::move(finding);
  if (users.empty()) co_return name;
  auto counting = count_personal_spending(meter, name);
  const json::array counts = co_await std::move(counting);
  if (!counts.empty()) co_return name;
  if (users.size() > 1) co_return name_of_several(plane, name, users);
  co_return users.begin()->first + ":" + users.begin()->second;
}

runtime::Task<ControlReply> act_on_counted_name(Metering& meter, PersonalHandler handler,
                                                ControlRequest request) {
  const std::string user = request.argument;
  runtime::Task<ControlReply> handling = handler(meter, std::move(request));
  ControlReply reply = co_await std::move(handling);
  if (reply.status == 200 && reply.text.empty()) reply.body["user"] = user;
  co_return reply;
}

runtime::Task<ControlReply> act_on_person(Metering& meter, PersonalHandler handler, ControlRequest request) {
  auto naming = counted_name_of(meter, request.argument);
  const Result<std::string> user = co_await std::move(naming);
  if (!user) co_return failure_of(user.error());
  request.argument = *user;
  auto acting = act_on_counted_name(meter, handler, std::move(request));
  co_return co_await std::move(acting);
}

// By the claims that the user's keys go by, or else by those of their record.
std::optional<Person> find_person(const ControlPlane& plane, const gateway::GatewayConfig& config,
                                  identity::Identity recorded) {
  const gateway::AccountPage* page = gateway::find_account_page(config);
  const LlmConfig* llm = llm_config_of(config);
  if (page == nullptr || llm == nullptr) return std::nullopt;
  const SelfServiceConfig& service = llm->self_service;
  const std::string provider = recorded.connector;
  recorded.claims[std::string(identity::kProviderClaim)].values.assign(1, provider);
  for (const identity::ConnectorConfig& way : config.connectors) {
    const auto providers = identity::providers_of(config.connectors, way->name);
    if (!service.enabled || !page->serves_users_of(way->name) ||
        std::ranges::count(providers, provider, &identity::ConnectorSettings::name) == 0)
      continue;
    recorded.connector = way->name;
    const std::optional<KeyHolder> holder =
        KeyHolder::of_owner(plane.store(), owner_name(way->name, recorded.subject));
    identity::Identity who = holder ? holder->identities.front() : recorded;
    if (auto present = plane.users()->decide(who, {identity::Credential::admin_token}).claims)
      who.claims = *std::move(present);
    if (Result<Person> person = person_of(service, std::move(who), &plane.store(), plane.now()))
      return *std::move(person);
  }
  return std::nullopt;
}

std::optional<Person> find_person(const ControlPlane& plane, identity::Identity recorded) {
  return find_person(plane, plane.routes()->config, std::move(recorded));
}

runtime::Task<ControlReply> show_personal_spending(Metering& meter, ControlRequest request) {
  const auto user = recorded_user(meter.plane(), request.argument);
  if (!user) co_return control_failure(404, "there is no user " + printable(request.argument));
  const std::optional<Person> person = find_person(meter.plane(), user->identity);
  ControlReply reply;
  reply.body["user_path"] = nullptr;
  if (person) reply.body = co_await describe_spending(meter, person->caller);
  co_return reply;
}

// Counts are stored by a hash of the name, so the recorded usage has to tell who may have one.
runtime::Task<ControlReply> list_personal_spending(Metering& meter, ControlRequest request) {
  ControlPlane& plane = meter.plane();
  request.query.clear();
  json::object query;
  (void)read_usage_query(request, plane.now(), kDaysOfLongestPeriod, query);  // it has nothing to refuse
  runtime::Task<UsageTotals> summing = sum_usage(plane, std::move(query), Strings(1, "user_path"));
  const UsageTotals totals = co_await std::move(summing);
  std::map<std::string, Budget> budgets;  // by user, who has several paths after a change of team
  size_t seen = 0;
  for (const auto& group : totals.groups) {
    if (++seen % kPeopleAtOnce == 0) {
      auto pausing = runtime::sleep(plane.ports().loop, 1ms);
      (void)co_await std::move(pausing);
    }
    const std::string user = user_of_path(plane, group.first.front());
    const auto recorded = recorded_user(plane, user);
    const std::optional<Person> person = recorded ? find_person(plane, recorded->identity) : std::nullopt;
    if (person && person->caller.budget) budgets.emplace(user, *person->caller.budget);
  }
  const auto anchors = ResetAnchors::of(plane.store());
  std::vector<metering::Window> windows;
  windows.reserve(budgets.size());
  for (const auto& entry : budgets) windows.push_back(entry.second.window_at(plane.now(), anchors));
  runtime::Task<void> refreshing = meter.quotas().refresh(windows);
  co_await std::move(refreshing);

  Refunds refunds(plane.store());
  std::multimap<double, json::object, std::greater<>> by_share;
  auto window = windows.begin();
  for (const auto& [user, budget] : budgets) {
    const metering::Amount spent = refunds.of(*window).spent_of(meter.quotas().table().totals(*window).used);
    const double share = budget.amount == 0 ? 1 : to_dollars(spent) / to_dollars(budget.amount);
    json::object item;
    item["user"] = user;
    item["person"] = person_label(plane, request.caller, user);
    item["amount"] = to_dollars(budget.amount);
    item["spent"] = to_dollars(spent);
    item["spent_percent"] = static_cast<int64_t>(std::min(share * 100, 1e15));
    item["period_end"] = format_rfc3339(from_unix_ms(window++->ends_ms));
    by_share.emplace(share, std::move(item));
  }
  json::array items;
  for (auto& entry : by_share) items.emplace_back(std::move(entry.second));
  ControlReply reply = list_reply(items);
  add_missing_header(reply, totals.missing_nodes);
  if (totals.is_truncated) reply.headers.emplace_back("X-Truncated", "true");
  co_return reply;
}

// Else a misspelt name would seem to have spent nothing, or to have been reset.
ControlReply nothing_counted_for(const ControlPlane& plane, const std::string& user) {
  const char* why = recorded_user(plane, user)
                        ? ": they have spent nothing of a personal budget in this period"
                        : ", and no user has this name or address";
  return control_failure(404, "nothing is counted for " + printable(user) + why);
}

runtime::Task<ControlReply> show_personal_budgets(Metering& meter, ControlRequest request) {
  auto counting = count_personal_spending(meter, request.argument);
  const json::array counts = co_await std::move(counting);
  if (counts.empty()) co_return nothing_counted_for(meter.plane(), request.argument);
  co_return list_reply(counts);
}

runtime::Task<ControlReply> reset_personal_budgets(Metering& meter, ControlRequest request) {
  auto counting = count_personal_spending(meter, request.argument);
  const json::array counts = co_await std::move(counting);
  if (counts.empty()) co_return nothing_counted_for(meter.plane(), request.argument);
  ControlPlane& plane = meter.plane();
  std::string id = budget_reset_id(request.argument);
  const rows::RowPtr former = plane.store().table().find(kPersonalKeyKind, id).row;
  json::object fields;
  fields["last_reset_at"] =
      format_rfc3339(former ? std::max(plane.now(), former->updated() + 1ms) : plane.now());
  rows::RowPtr version = personal_row(former.get(), std::move(id), admin::stored_text(fields), plane.now());
  auto writing = write_for_operator(plane, std::move(version), std::move(request), "personal_budget.reset");
  co_return co_await std::move(writing);
}

runtime::Task<ControlReply> list_own_amounts(Metering& meter, ControlRequest request) {
  const ControlPlane& plane = meter.plane();
  std::map<std::string, json::object> by_user;
  for (const rows::RowPtr& row : plane.store().list(kPersonalKeyKind)) {
    if (!is_own_amount_id(row->id)) continue;
    if (const auto own = own_amount_of(row, plane.now()))
      by_user[std::string(find_string(*own, "user"))] = *own;
  }
  json::array items;
  for (auto& [user, own] : by_user) {
    own["person"] = person_label(plane, request.caller, user);
    items.emplace_back(std::move(own));
  }
  return reply_now(list_reply(items));
}

// The entry's target names the person.
json::object audited_amount(const rows::RowPtr& row, WallTime now) {
  json::object fields = own_amount_of(row, now).value_or(json::object());
  fields.erase("user");
  return fields;
}

runtime::Task<ControlReply> set_own_amount(Metering& meter, ControlRequest request) {
  ControlPlane& plane = meter.plane();
  const std::string user = request.argument;
  const size_t colon = user.find(':');
  if (colon == 0 || colon >= user.size() - 1 || user.empty() || user.size() > kMaxPersonNameBytes ||
      !is_utf8(user))
    co_return field_failure(400, "id",
                            "names no user: expected a user's name or address, or CONNECTOR:SUBJECT");
  json::object fields;
  if (auto error = read_checked_body(request, plane.spec(), "PersonalAmount", fields))
    co_return error->reply();
  fields["user"] = user;
  // A node that is away, and older, only keeps to the amount of the terms.
  auto checking = check_budget_gate(plane, AbsentNodes::pass, "a person's own amount");
  std::optional<ControlReply> refusal = co_await std::move(checking);
  if (refusal) co_return std::move(*refusal);
  auto counting = count_personal_spending(meter, user);
  const json::array counts = co_await std::move(counting);

  std::string id = own_amount_id(user);
  const rows::RowPtr former = plane.store().table().find(kPersonalKeyKind, id).row;
  rows::RowPtr version = personal_row(former.get(), std::move(id), admin::stored_text(fields), plane.now());
  if (!own_amount_of(version, plane.now())) co_return field_failure(400, "expires_at", "lies in the past");
  std::string changes =
      admin::describe_changes(audited_amount(former, plane.now()), audited_amount(version, plane.now()));
  auto writing = write_for_operator(plane, std::move(version), std::move(request), "personal_budget.updated",
                                    std::move(changes));
  ControlReply reply = co_await std::move(writing);
  if (reply.status != 200) co_return reply;
  for (const auto& field : fields) reply.body[field.key()] = field.value();
  if (!counts.empty()) co_return reply;
  const auto recorded = recorded_user(plane, user);
  const std::optional<Person> person = recorded ? find_person(plane, recorded->identity) : std::nullopt;
  if (person && person->caller.budget) co_return reply;
  reply.body["warnings"].emplace_array().emplace_back(
      recorded
          ? "the amount has no effect until the user has terms with a budget"
          : "no user has this name, and nothing is counted for it yet: the amount holds only for an exact "
            "CONNECTOR:SUBJECT whose terms have a budget");
  co_return reply;
}

runtime::Task<ControlReply> delete_own_amount(Metering& meter, ControlRequest request) {
  ControlPlane& plane = meter.plane();
  const rows::RowPtr row = plane.store().find(kPersonalKeyKind, own_amount_id(request.argument));
  if (!row)
    return reply_now(control_failure(404, printable(request.argument) + " has no amount of their own"));
  return write_for_operator(plane, personal_row(row.get(), row->id, "", plane.now()), std::move(request),
                            "personal_budget.deleted");
}

// An amount that was set before a user had that name can still be deleted.
runtime::Task<ControlReply> delete_amount_by_any_name(Metering& meter, ControlRequest request) {
  if (meter.plane().store().find(kPersonalKeyKind, own_amount_id(request.argument)))
    return act_on_counted_name(meter, delete_own_amount, std::move(request));
  return act_on_person(meter, delete_own_amount, std::move(request));
}

// field: gets the name of each item.
json::array list_usage(const std::map<std::string, Sums>& by_name, std::string_view field) {
  json::array usage;
  for (const auto& [name, sums] : by_name) {
    if (sums.count(Sum::metered) == 0) continue;  // all were refused
    json::object used;
    used[field] = name;
    sums.describe(used);
    usage.emplace_back(std::move(used));
  }
  return usage;
}

}  // namespace

json::value personal_key_name(const state::Rows& all, std::string_view id) {
  const rows::RowPtr row = all.find(kPersonalKeyKind, id);
  if (!row || !PersonalKey::is_id(id)) return nullptr;
  const PersonalKey key(row);
  return json::string(std::string(find_string(key.fields, "name")) + " of " +
                      user_of_owner(all, key.owner()));
}

std::string user_of_personal_key(const state::Rows& all, std::string_view id) {
  const rows::RowPtr row = all.find(kPersonalKeyKind, id);
  return row && PersonalKey::is_id(id) ? user_of_owner(all, PersonalKey(row).owner()) : "";
}

// person_of() ends the path in the connector and the subject.
std::string user_of_path(const ControlPlane& plane, std::string_view user_path) {
  const std::string_view parent = parent_path(user_path);
  const Result<std::string> subject = http::decode_component(user_path.substr(user_path.rfind('/') + 1));
  if (parent == "/" || !subject || plane.users() == nullptr) return "";
  const std::string connector(parent.substr(parent.rfind('/') + 1));
  if (plane.users()->maker(connector, *subject)) return connector + ":" + *subject;
  // With failover, the record is of the connector that logged the person in.
  return user_of_owner(plane.store(), owner_name(connector, *subject));
}

std::optional<Budget> budget_of_user(const ControlPlane& plane, const gateway::GatewayConfig& config,
                                     std::string_view user) {
  const auto recorded = recorded_user(plane, user);
  const std::optional<Person> person =
      recorded ? find_person(plane, config, recorded->identity) : std::nullopt;
  return person ? person->caller.budget : std::nullopt;
}

json::value person_label(const ControlPlane& plane, const admin::Caller& caller, std::string_view user) {
  const bool is_lead = caller.method == "session" && caller.role >= admin::Role::operator_;
  const auto recorded = (caller.team.empty() || is_lead) && plane.users() != nullptr
                            ? recorded_user(plane, user)
                            : std::nullopt;
  if (!recorded) return nullptr;
  if (!caller.team.empty()) {
    // A lead can give a key any path of the team, so a path in the usage does not prove a member.
    const std::optional<Person> person = find_person(plane, recorded->identity);
    if (!person || !is_within_path(person->caller.user_path, caller.team)) return nullptr;
  }
  for (const char* name : {"email", "username"})
    if (const auto claim = recorded->identity.claims.find(name);
        claim != recorded->identity.claims.end() && !claim->second.values.empty())
      return json::string(claim->second.values.front());
  return nullptr;
}

runtime::Task<json::object> describe_spending(Metering& meter, const Caller& caller) {
  json::object shown;
  shown["user_path"] = caller.user_path;
  json::array budgets = co_await budget_status_of(meter, caller, caller.user_path);
  for (json::value& budget : budgets)
    budget.as_object()["personal"] =
        find_string(budget.as_object(), "id").starts_with(caller.user_path + "/");
  shown["budgets"] = std::move(budgets);
  ControlRequest request;
  request.query["cache_mode"] = "uncached";
  json::object query;
  (void)read_usage_query(request, meter.plane().now(), kDefaultUsageDays, query);  // it has nothing to refuse
  query["user_path"] = caller.user_path;
  const Strings columns{"day", "model"};
  runtime::Task<UsageTotals> summing = sum_usage(meter.plane(), std::move(query), columns);
  const UsageTotals totals = co_await std::move(summing);
  std::map<std::string, Sums> by_model;
  for (const auto& group : totals.groups) by_model[group.first.back()].add(group.second);
  shown["usage"] = list_usage(by_model, "model");
  shown["usage_by_day"] = list_usage(by_interval(totals, "daily"), "date");
  shown["usage_is_partial"] = !totals.missing_nodes.empty() || totals.is_truncated;
  co_return shown;
}

void serve_personal(RouteTable& table, Metering& meter) {
  const auto on = [&](std::string_view route, PersonalHandler handler, admin::RouteOptions options = {}) {
    const auto action = [&meter, handler](ControlRequest request) {
      return handler(meter, std::move(request));
    };
    table.on(route, when_ready(meter.plane(), action), options);
  };
  const auto on_person = [&](std::string_view route, PersonalHandler handler,
                             admin::RouteOptions options = {}) {
    const auto action = [&meter, handler](ControlRequest request) {
      return act_on_person(meter, handler, std::move(request));
    };
    table.on(route, when_ready(meter.plane(), action), options);
  };
  on("GET /v1/personal-keys", list_personal_keys);
  on("DELETE /v1/personal-keys/{id}", delete_personal_key, {.audits_itself = true});
  on("GET /v1/personal-budgets", list_own_amounts);
  on("GET /v1/personal-spending", list_personal_spending);
  on_person("GET /v1/personal-spending/{id}", show_personal_spending);
  on_person("PUT /v1/personal-budgets/{id}", set_own_amount,
            {.max_body_bytes = 1 << 10, .audits_itself = true});
  on("DELETE /v1/personal-budgets/{id}", delete_amount_by_any_name, {.audits_itself = true});
  on_person("GET /v1/personal-budgets/{id}", show_personal_budgets);
  on_person("POST /v1/personal-budgets/{id}/reset", reset_personal_budgets, {.audits_itself = true});
}

}  // namespace kith::modes::llm
