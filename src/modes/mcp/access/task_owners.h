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
// that it must not list.
Task<std::string> review_tasks(Call& call, const App& app, std::string_view result);
Task<bool> may_list_task(Call& call, const App& app, std::string_view id);
// For the call of an extension's method, if it names a task that the caller must not use.
Task<std::optional<Refusal>> check_task_owner(Call& call, const App& app, std::string_view id);

}  // namespace kith::modes::mcp
