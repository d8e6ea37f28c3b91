// Asks several servers at once, and waits for none so long that the others' tools come too late.
//
// A coding agent begins its turn without a gateway that is slow to list. So after `listGrace` the client gets
// what has come. The late request goes on by itself: its session at the server is kept, the server is waited
// for longer from then on, and the client hears that its list has changed.
#pragma once

#include <functional>

#include "modes/mcp/services.h"

namespace kith::modes::mcp {

// It gets a call of its own, with the same user and session, and may outlive gather(). So it owns the place
// of its result. It ends within `listTimeout`. True when the server has answered well.
using Errand = std::function<Task<bool>(Call&, const App&)>;

// For work of the same request that may outlive it. It has no session yet.
std::unique_ptr<Call> call_beside(const Call& call);
// Tells the call which accounts a server has refused meanwhile to such work.
void take_refused_accounts(Call& call, const Call& side);

enum class GatherWait : uint8_t { grace, all };

// By the index of the app: whether its errand has ended. The references outlive the task.
Task<std::vector<bool>> gather(Call& call, const std::vector<const App*>& apps, const Errand& errand,
                               GatherWait wait_for = GatherWait::grace);

}  // namespace kith::modes::mcp
