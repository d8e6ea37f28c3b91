#include "modes/mcp/session/forward.h"

#include "gateway/config.h"
#include "gateway/upstream/headers.h"

namespace kith::modes::mcp {
namespace {

void prepare_forwarding(gateway::RequestContext& context) {
  http::RequestHead head = context.request();
  head.headers.remove_folded(gateway::kRequestIdHeader.text);
  head.headers.add_named(gateway::kRequestIdHeader, context.request_id);
  context.trace.replace_in(head.headers);
  context.exchange.replace_request(std::move(head));
  context.exchange.let_another_answer(true);
}

}  // namespace

runtime::Task<Forwarded> forward_to_owner(const gateway::Services& node, gateway::RequestContext& context,
                                          NodeId owner) {
  if (node.forwarder == nullptr || !context.forwarded_by().empty()) co_return Forwarded::owner_gone;
  context.forwarded_to = node.forwarder->node_name(owner);
  prepare_forwarding(context);
  // A forwarded stream ends only when the owner ends it or the client leaves. A node that stops has to end it
  // too.
  std::optional<std::stop_callback<std::function<void()>>> on_shutdown;
  if (context.request().method == "GET" && node.under_way != nullptr) {
    context.place.unlink();
    on_shutdown.emplace(node.under_way->streams_end(), [&context] { context.exchange.end_forwarding(); });
  }
  runtime::Loop& loop = node.ports.loop;
  const MonoTime deadline = loop.now() + context.routes.config.http.routing.timeout;
  const Result<void> sent = co_await node.forwarder->forward(loop, context.exchange, owner, deadline);
  if (sent) {
    node.counters.requests_forwarded_out.add();
    context.decision = "forward";
    co_return Forwarded::answered;
  }
  node.counters.forward_failures.add();
  context.exchange.let_another_answer(false);
  context.forwarded_to.clear();
  const Code code = sent.error().code();
  const bool is_stopping = node.under_way != nullptr && node.under_way->streams_end().stop_requested();
  const bool is_gone = code == Code::unreachable || code == Code::closed || code == Code::reset;
  co_return is_gone && !is_stopping ? Forwarded::owner_gone : Forwarded::owner_busy;
}

}  // namespace kith::modes::mcp
