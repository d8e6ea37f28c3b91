#include "modes/mcp/access/task_owners.h"

#include "gateway/config.h"
#include "modes/mcp/sealed_cache.h"

namespace kith::modes::mcp {
namespace {

// Not the task's own ttl, which its server may prolong.
constexpr auto kTaskNoteLifetime = 24h * 7;

enum class Beginner : uint8_t { unknown, caller, another };

bool needs_notes(const Call& call, const App& app) {
  return call.services.config.oauth_enabled && !app.knows_users();
}

// Earlier releases let one caller hand a task to another, and list tasks that began elsewhere.
bool is_strict(const Call& call) { return call.services.routes.config.compatibility >= Compatibility::v0_4; }

// Such as a monitor. Its policies can only mean the tasks of others, and an id gets it no result.
bool only_lists(const Call& call, const App& app) {
  const json::object no_arguments;
  const auto verdict_on = [&](std::string_view method) {
    Target target;
    target.kind = Target::Kind::method;
    target.name = method;
    const OtherNames others = app.other_names(target);
    const Policies::Input input{target, call.principal->claims, call.principal->granted, no_arguments,
                                &others};
    return app.policies.judge(input).verdict;
  };
  using Verdict = Decision::Verdict;
  return !app.policies.empty() && verdict_on("tasks/list") == Verdict::allow &&
         verdict_on("tasks/get") == Verdict::deny && verdict_on("tasks/result") == Verdict::deny;
}

// The caller's note, and the one that says that it is somebody's. A server may count ids for each session, so
// several callers can have one id.
std::array<std::string, 2> note_names(const Call& call, const App& app, std::string_view id) {
  const std::string anybody =
      "task " + hash_of({app.tag, is_string(id) ? text_of(id) : std::string(id)}).hex();
  return {anybody + " " + call.principal->user.hex(), anybody};
}

Task<Result<Beginner>> find_beginner(Call& call, const App& app, std::string_view id) {
  SealedCache cache(call.services.node, call.services.credentials.accounts.sealer);
  const std::array<std::string, 2> names = note_names(call, app, id);
  KITH_CO_TRY(const json::object own, co_await cache.get(names[0]));
  if (!own.empty()) co_return Beginner::caller;
  KITH_CO_TRY(const json::object any, co_await cache.get(names[1]));
  co_return any.empty() ? Beginner::unknown : Beginner::another;
}

Task<void> note_task(Call& call, const App& app, std::string_view id) {
  SealedCache cache(call.services.node, call.services.credentials.accounts.sealer);
  json::object note;
  note["begun_ms"] = unix_ms(call.services.loop.wall_now());
  const std::array<std::string, 2> names = note_names(call, app, id);
  for (const std::string& name : names) {
    const Result<void> kept = co_await cache.set(name, note, kTaskNoteLifetime);
    if (!kept)
      call.services.log.warn("the owner of an mcp task may not be known to all nodes",
                             {{"app", app.name}, {"error", kept.error().message()}});
  }
}

}  // namespace

// A search is quick when its first character is rare.
bool may_name_tasks(const Call& call, const App& app, std::string_view result) {
  return needs_notes(call, app) && result.find("kId") != std::string_view::npos;
}

Task<Result<std::vector<bool>>> listable_tasks(Call& call, const App& app, const Strings& ids) {
  std::vector<bool> is_listed(ids.size(), true);
  if (!needs_notes(call, app) || (!is_strict(call) && only_lists(call, app))) co_return is_listed;
  for (size_t i = 0; i < ids.size(); ++i) {
    const Result<Beginner> beginner = co_await find_beginner(call, app, ids[i]);
    if (!beginner) {
      call.services.log.warn("the owners of mcp tasks are not known now",
                             {{"app", app.name}, {"error", beginner.error().message()}});
      if (is_strict(call)) co_return beginner.error();
      break;  // the rest count as tasks without a note, and nobody waits for the cache once for each
    }
    is_listed[i] = *beginner == Beginner::caller || (*beginner == Beginner::unknown && !is_strict(call));
  }
  co_return is_listed;
}

Task<Result<std::string>> review_tasks(Call& call, const App& app, std::string_view result) {
  const std::string_view task = member(result, "resultType") == R"("task")" ? result : member(result, "task");
  if (const std::string_view id = member(task, "taskId"); !id.empty()) co_await note_task(call, app, id);
  const std::string_view all = member(result, "tasks");
  if (!is_array(all)) co_return std::string(result);
  Strings ids;
  for (Elements each(all); each.next();) ids.emplace_back(member(each.value(), "taskId"));
  KITH_CO_TRY(const std::vector<bool> is_listed, co_await listable_tasks(call, app, ids));
  std::string kept;
  size_t index = 0;
  for (Elements each(all); each.next();)
    if (is_listed[index++]) kept.append(kept.empty() ? "" : ",").append(each.value());
  co_return spliced(result, all, "[" + kept + "]");
}

Task<std::optional<Refusal>> check_task_owner(Call& call, const App& app, std::string_view id) {
  if (!needs_notes(call, app) || !is_strict(call)) co_return std::nullopt;
  if (is_ambiguous(call.message.params, "taskId"))
    co_return refusal(200, kInvalidParams, "The taskId occurs twice, or is spelt in another case.");
  if (id.empty()) co_return std::nullopt;
  const Result<Beginner> beginner = co_await find_beginner(call, app, id);
  if (!beginner)
    co_return refusal(200, kInternalError, "The task cannot be checked now. Try again in a moment.");
  if (*beginner == Beginner::another) co_return refusal(200, kInvalidParams, "Task not found");
  co_return std::nullopt;
}

}  // namespace kith::modes::mcp
