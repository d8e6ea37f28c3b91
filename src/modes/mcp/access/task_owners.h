// A server has to keep a task to whoever began it (MCP 2025-11-25, "Task Isolation and Access Control"). One
// that gets the same credential for all callers takes them for one, so the gateway notes whose a task is.
// The notes are in the cache and can be lost. The id is then all that protects a task.
#pragma once

#include "modes/mcp/services.h"

namespace kith::modes::mcp {

// Ids are the server's own, as JSON. Arguments outlive the tasks.

// Whether a server's result has to pass review_tasks().
bool may_name_tasks(const Call& call, const App& app, std::string_view result);
// Notes the task that the result begins, which can fail with a log line. Gives the result without the tasks
// that it must not list, and fails as listable_tasks() does.
Task<Result<std::string>> review_tasks(Call& call, const App& app, std::string_view result);
// For each id, whether the caller's list may have it. Fails from level 0.4 while the cache does, and the
// client then gets kTasksUnchecked as its error.
Task<Result<std::vector<bool>>> listable_tasks(Call& call, const App& app, const Strings& ids);
inline constexpr std::string_view kTasksUnchecked =
    R"({"code":-32603,"message":"The tasks cannot be checked now. Try again in a moment."})";
// For the call of an extension's method, if it names a task that the caller must not use.
Task<std::optional<Refusal>> check_task_owner(Call& call, const App& app, std::string_view id);

}  // namespace kith::modes::mcp
