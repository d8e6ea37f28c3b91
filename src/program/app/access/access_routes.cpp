#include "app/access/access_routes.h"

#include <boost/json/serialize.hpp>

#include "admin/api/csv.h"
#include "admin/api/parameters.h"
#include "admin/api/pieces.h"
#include "admin/team_kind.h"
#include "app/access/comparison.h"
#include "app/access/people_preview.h"
#include "app/access/table.h"
#include "app/access/use_columns.h"
#include "app/configuration/changes.h"
#include "app/explain/explain_resource.h"
#include "base/in_words.h"
#include "base/text.h"
#include "config/level_rules.h"
#include "config/typing.h"
#include "runtime/awaited.h"
#include "users/own/own_service.h"
#include "users/provisioned_users.h"
#include "users/renamed_connectors.h"

namespace kith::app {
namespace {

constexpr int64_t kUsualAccessRows = 1000, kMaxAccessRows = 10'000;
constexpr size_t kAccessPieceBytes = 256 << 10;

// pool: null for that of the table.
template <class T>
runtime::Task<T> with_people(AccessParts parts, std::function<T(const PeopleSources&)> work,
                             runtime::Pool* pool = nullptr) {
  PeopleSources sources{parts.records, parts.user_rows, parts.ports.loop.wall_now()};
  const users::ProvisionedUsers provisioned(parts.plane);
  runtime::Task<void> visiting = provisioned.visit_joiners(
      "", "", users::ProvisionedUsers::Joiners::all,
      [&sources](users::UserRecord user) { sources.joiners.push_back(std::move(user)); });
  co_await std::move(visiting);
  runtime::Task<T> working = admin::in_pool<T>(parts.ports.loop, pool != nullptr ? *pool : parts.pool,
                                               [&] { return work(sources); });
  co_return co_await std::move(working);
}

Result<AccessRules> running_rules(const AccessParts& parts) {
  AccessRules rules{parts.routes, {}, {}};
  if (parts.plane == nullptr) return rules;
  if (!parts.plane->is_ready()) return Error(Code::unavailable, "this node is still catching up");
  rules.admin = parts.plane->config().admin;
  rules.teams = parts.plane->store().list(admin::kTeamKind);
  return rules;
}

admin::FieldCheck read_access_question(const admin::ControlRequest& request, AccessQuestion& question) {
  for (const auto& [name, value] : request.query)
    if (config::as_utf8(value) != value) return admin::FieldError{printable(name), "is no UTF-8"};
  question.user = request.get("user");
  question.connector = request.get("connector");
  question.kind = request.get("kind");
  question.name = request.get("name");
  question.part = request.get("part");
  question.team = request.caller.team;
  if (!question.kind.empty() && std::ranges::count(kResourceKinds, question.kind) == 0)
    return admin::FieldError{"kind", "expected app, client, model, tool or role"};
  if (!question.part.empty() && question.name.empty()) return admin::FieldError{"part", "needs a name"};
  const std::optional<Bytes> after = unhex(request.get("after"));
  if (!after) return admin::FieldError{"after", "expected the `next` of a page"};
  question.after = as_text(*after);
  return std::nullopt;
}

// Null unless the caller has asked for them, since scripts may count the columns.
using AskedUses = std::shared_ptr<const UseColumns>;

void append_json_row(std::string& out, const AskedUses& uses, const AccessRow& row) {
  json::object shown(row.size());
  for (size_t i = 0; i < kAccessFields.size(); ++i) shown[kAccessFields[i]] = row[i];
  if (!row.back().empty()) shown["until"] = row.back();
  if (uses) {
    const auto times = uses->of(row);
    for (size_t i = 0; i < times.size(); ++i)
      if (!times.at(i).empty()) shown[kUseFields.at(i)] = times.at(i);
  }
  out.append(json::serialize(shown)).push_back('\n');
}

void append_csv_row(std::string& out, const AskedUses& uses, const AccessRow& row) {
  for (const std::string_view text : std::span(row).first(kAccessFields.size())) {
    admin::append_csv_text(out, text);
    out += ',';
  }
  if (uses)
    for (const std::string& time : uses->of(row)) out.append(time).push_back(',');
  out.replace(out.size() - 1, 1, "\r\n");
}

admin::ControlReply page_of_table(AccessTable& table, const AskedUses& uses, int64_t limit) {
  admin::ControlReply reply;
  reply.text = R"({"rows":[)";
  int64_t count = 0;
  std::string last;
  while (!table.is_done() && count < limit) {
    last = table.read_person([&](const AccessRow& row) {
      if (count++ > 0) reply.text += ',';
      append_json_row(reply.text, uses, row);
    });
  }
  reply.text += R"(],"next":)" + (table.is_done() ? "null" : '"' + hex(as_bytes(last)) + '"') + "}";
  return reply;
}

// Streams the table as CSV or JSON. The last piece frees the table, so that this work is done in the pool
// too.
admin::ControlReply export_of_table(const AccessParts& parts, std::unique_ptr<AccessTable> whole,
                                    const AskedUses& uses, bool is_csv) {
  const auto next_piece = [rest = std::make_shared<std::unique_ptr<AccessTable>>(std::move(whole)), uses,
                           is_csv] {
    std::unique_ptr<AccessTable>& table = *rest;
    std::string text;
    while (table && !table->is_done() && text.size() < kAccessPieceBytes)
      table->read_person(std::bind_front(is_csv ? append_csv_row : append_json_row, std::ref(text), uses));
    if (table && table->is_done()) table.reset();
    return text;
  };
  admin::ControlReply reply;
  reply.lines = [parts, next_piece](const std::stop_token&) {
    return admin::in_pool<std::string>(parts.ports.loop, parts.pool, next_piece);
  };
  if (!is_csv) return reply;
  reply.type = "text/csv; charset=utf-8";
  reply.text = joined({kAccessFields.begin(), kAccessFields.end()}, ",");
  if (uses) reply.text.append(",").append(joined({kUseFields.begin(), kUseFields.end()}, ","));
  reply.text += "\r\n";
  reply.headers.emplace_back("Content-Disposition", "attachment; filename=\"access.csv\"");
  return reply;
}

runtime::Task<admin::ControlReply> read_access(AccessParts parts, bool is_export,
                                               admin::ControlRequest request) {
  AccessQuestion question;
  int64_t limit = kUsualAccessRows;
  const bool is_csv = request.get("format").empty() || request.get("format") == "csv";
  admin::FieldCheck error = read_access_question(request, question);
  if (!error) error = admin::read_count(request, "limit", 1, kMaxAccessRows, limit);
  if (!is_csv && request.get("format") != "jsonl")
    error = admin::FieldError{"format", "expected csv or jsonl"};
  const std::string_view last_use = request.get("last_use");
  if (!last_use.empty() && last_use != "true" && last_use != "false")
    error = admin::FieldError{"last_use", "expected true or false"};
  if (error) co_return error->reply();
  AskedUses uses;
  if (last_use == "true") {
    // A team's lead is not told when its members open applications.
    auto reading =
        UseColumns::read(question.team.empty() ? parts.plane : nullptr, parts.running.clusters.size() > 1);
    Result<UseColumns> read = co_await std::move(reading);
    if (!read) co_return admin::failure_of(read.error());
    uses = std::make_shared<const UseColumns>(*std::move(read));
  }
  auto answering = with_people<admin::ControlReply>(
      parts, [=, rules = running_rules(parts)](const PeopleSources& sources) {
        if (!rules) return admin::failure_of(rules.error());
        Result<std::unique_ptr<AccessTable>> table = AccessTable::open(sources, *rules, question);
        if (!table) return admin::failure_of(table.error());
        return is_export ? export_of_table(parts, std::move(*table), uses, is_csv)
                         : page_of_table(**table, uses, limit);
      });
  co_return co_await std::move(answering);
}

// Lists the resources. A team's lead sees only those that some member may use.
admin::ControlReply describe_resources(const Result<AccessRules>& rules, const std::string& team,
                                       const PeopleSources& sources) {
  if (!rules) return admin::failure_of(rules.error());
  Result<PartsInUse> used = team.empty() ? PartsInUse() : parts_used_by_team(sources, *rules, team);
  if (!used) return admin::failure_of(used.error());
  admin::ControlReply reply;
  json::array& listed = reply.body["resources"].emplace_array();
  for (const gateway::review::Resource& one : all_resources(*rules)) {
    const std::string kind(name_of(one.kind));
    const std::set<std::string>& parts = team.empty() ? one.parts : (*used)[{kind, one.name}];
    if (!parts.empty())
      listed.push_back(json::object{
          {"kind", kind}, {"name", one.name}, {"parts", json::array(parts.begin(), parts.end())}});
  }
  return reply;
}

runtime::Task<admin::ControlReply> list_resources(const AccessParts& parts,
                                                  const admin::ControlRequest& request) {
  return with_people<admin::ControlReply>(
      parts, std::bind_front(describe_resources, running_rules(parts), request.caller.team));
}

runtime::Task<admin::ControlReply> preview_plan(const AccessParts& parts,
                                                const admin::ControlRequest& request) {
  // The question about the last administrator must not wait behind somebody's large comparison.
  return with_people<admin::ControlReply>(
      parts, std::bind_front(preview_people, request, running_rules(parts)),
      asks_only_for_administrators(request) ? &parts.ports.pool : nullptr);
}

// Fills `proposed` with the running rules and those of `fresh`. It runs in the reloader's turn, in which the
// running configuration does not change. `proposed` outlives the task.
runtime::Task<Result<void>> build_proposed(AccessParts parts, ProposedAccess& proposed, Config fresh) {
  KITH_CO_TRY(proposed.before, running_rules(parts));
  const std::function<Result<void>()> job = [&]() -> Result<void> {
    const gateway::Routes& former = *proposed.before.routes;
    KITH_TRY(Changes changes, compare(parts.running, fresh));
    if (config::holds("connector_renames_refused", fresh.gateway.compatibility))
      KITH_TRY_VOID(users::check_renames(parts.user_rows, users::types_of(former.config.connectors),
                                         fresh.gateway.connectors));
    proposed.edits = edits_between(parts.running, fresh);
    proposed.after.teams = proposed.before.teams;
    if (fresh.control_plane.enabled) proposed.after.admin = fresh.control_plane.admin;
    KITH_TRY(proposed.after.routes,
             gateway::make_routes(std::move(changes.next.gateway), {}, &former, former.stores));
    return {};
  };
  auto building = admin::in_pool<Result<void>>(parts.ports.loop, parts.reloader.pool(), job);
  co_return co_await std::move(building);
}

runtime::Task<admin::ControlReply> preview_reload(AccessParts parts, PreviewReload preview,
                                                  admin::ControlRequest request) {
  const ReloadWish wish{request.caller, std::string(request.get("keep"))};
  auto previewing = runtime::await_in(
      parts.scope, preview ? preview(wish) : preview_access(parts, std::nullopt, request.caller.person));
  Result<json::object> changes = co_await std::move(previewing);
  if (!changes && changes.error().code() == Code::invalid)
    co_return admin::control_failure(422, changes.error().message());
  if (!changes) co_return admin::failure_of(changes.error());
  admin::ControlReply reply;
  reply.body = *std::move(changes);
  co_return reply;
}

}  // namespace

runtime::Task<Result<json::object>> preview_access(AccessParts parts, std::optional<config::Overlay> overlay,
                                                   std::optional<admin::Person> author) {
  ProposedAccess proposed;
  proposed.author = std::move(author);
  runtime::Task<Result<Loaded>> trying =
      parts.reloader.try_out(std::move(overlay), std::bind_front(build_proposed, parts, std::ref(proposed)));
  KITH_CO_TRY(const Loaded loaded, co_await std::move(trying));
  std::string errors;
  for (const config::Problem& problem : loaded.problems)
    if (problem.severity == config::Severity::error) errors += "\n" + config::to_line(problem);
  if (!loaded.ok())
    co_return Error(Code::invalid, "the new configuration is not valid" + errors, Side::config);
  auto comparing = with_people<Result<json::object>>(parts, [&proposed](const PeopleSources& sources) {
    return compare_access(sources, std::exchange(proposed, {}));
  });
  co_return co_await std::move(comparing);
}

runtime::Task<Result<json::object>> preview_users(AccessParts parts,
                                                  std::vector<users::PlannedUser> planned) {
  KITH_CO_TRY(const AccessRules rules, running_rules(parts));
  const PeopleSources sources{parts.records, parts.user_rows, parts.ports.loop.wall_now()};
  const std::function<Result<json::object>()> job = [&] { return compare_users(sources, rules, planned); };
  auto comparing = admin::in_pool<Result<json::object>>(parts.ports.loop, parts.pool, job);
  co_return co_await std::move(comparing);
}

runtime::Task<admin::ControlReply> reply_from_access(const AccessParts& parts, AccessJob job) {
  return with_people<admin::ControlReply>(
      parts, [job = std::move(job), rules = running_rules(parts)](const PeopleSources& sources) {
        return rules ? job(sources, *rules) : admin::failure_of(rules.error());
      });
}

runtime::Task<admin::ControlReply> explain_access(const AccessParts& parts, const ExplainQuestion& question) {
  return with_people<admin::ControlReply>(
      parts, [question, rules = running_rules(parts)](const PeopleSources& sources) {
        if (!rules) return admin::failure_of(rules.error());
        Result<json::object> told = explain_resource(sources, *rules, question);
        if (!told)
          return admin::control_failure(told.error().code() == Code::unavailable ? 503 : 400,
                                        told.error().message());
        admin::ControlReply reply;
        reply.body = *std::move(told);
        return reply;
      });
}

void serve_access_routes(admin::RouteTable& table, const AccessParts& parts, PreviewReload preview) {
  table.on("GET /v1/access", std::bind_front(read_access, parts, false));
  table.on("GET /v1/access/export", std::bind_front(read_access, parts, true));
  table.on("GET /v1/access/resources", std::bind_front(list_resources, parts));
  table.on("POST /v1/access/preview", std::bind_front(preview_plan, parts),
           {.max_body_bytes = kMaxPeoplePreviewBytes, .audits_itself = true});
  table.on("GET /v1/access/changes", std::bind_front(preview_reload, parts, std::move(preview)));
}

}  // namespace kith::app
