// Tells a client where its user approves a call or connects an account: by URL elicitation if it can do that,
// else in a text. A headless client declares that it opens URLs, and then declines. So it is asked by a
// request, after which the text can follow. The error -32042 (urlElicitationError) ends the call, and the
// link is lost. A server lists nothing to a user without an account, so the gateway adds a tool that gives
// the link.
#pragma once

#include "modes/mcp/reply.h"

namespace kith::modes::mcp {

// Whether the endpoint may offer a tool of the app, by the beginnings of its patterns.
bool may_have_tools(const Provider& endpoint, const App& app);
// False when the caller can have no account at the app, or the endpoint or the app's own policies leave it no
// tool. Rego is not asked: it speaks of tools, whose names only an account reveals.
bool may_connect(const Call& call, const App& app);
// That tool's entry of a list.
std::string connect_tool_entry(const App& app, AccountProblem problem);
// The app, if the call is of that tool and may be made.
const App* find_connect_tool(const Call& call);
Task<void> serve_connect_tool(Call& call, Reply& reply, const App& app);

// How long a repeated call waits for its user. Clients and load balancers give a silent call a minute.
inline constexpr Duration kPromptTimeout = 45s, kPromptPoll = 250ms;
// That ends the wait, which would hold up a restart, at a node that takes no new configuration any more.
bool is_node_draining(const Call& call);

struct UserPrompt {
  std::string link;
  std::string text;     // for the model, with the link
  std::string request;  // for the user, by elicitation; "" = never in that way
  std::string state;    // for take_prompt_answer()
  AwaitedStep step;
  Duration lifetime = 1h;  // of the link
};
// Responds to the call with it. True, and it has not responded, when the user of a session has done the step
// meanwhile. The prompt outlives the task.
Task<bool> send_prompt(Call& call, Reply& reply, const UserPrompt& prompt);

// Responds to a call that has failed with account_error().
Task<void> prompt_to_connect(Call& call, Reply& reply, const App& app, AccountProblem problem);

// A modern client repeats its call with the user's answer. This takes the answer out of the params, which no
// server is to see, and waits a while for a user who has accepted.
Task<void> take_prompt_answer(Call& call);
bool has_prompt_answer(const Call& call);

// Of the servers whose tools come when the caller connects an account.
Task<Strings> unconnected_tags(Call& call);

}  // namespace kith::modes::mcp
