// The long-lived streams to a client, each fed by the streams of all servers. A server's stream that ends is
// opened again for as long as the client's lasts.
#pragma once

#include "modes/mcp/reply.h"

namespace kith::modes::mcp {

Refusal too_many_sessions();

// The GET of Streamable HTTP. With the Last-Event-ID of a request's stream, it brings the rest of that alone.
Task<void> serve_session_stream(Call& call);
// The GET of the SSE transport, which begins a session and ends it.
Task<void> serve_sse_stream(Call& call, Reply& reply);
// subscriptions/listen.
Task<void> serve_listen(Call& call, Reply& reply);

}  // namespace kith::modes::mcp
