#include "modes/mcp/methods/handover.h"

#include "modes/mcp/methods/calls.h"
#include "modes/mcp/resource.h"

namespace kith::modes::mcp {

Handover::Handover(Call& call, Reply& reply) : call_(call), reply_(reply) {
  gateway::UnderWay* under_way = call.services.node.under_way;
  if (under_way == nullptr) return;
  has_lost_route_ = !under_way->streams().allows(*call.context);
  on_reload_.emplace(under_way->streams(), *call.context, [this] { has_lost_route_ = true; });
}

Services* Handover::find_endpoint() const {
  return has_lost_route_ ? nullptr : call_.services.state.present_like(call_.services);
}

Task<void> Handover::carry_out() {
  Services* present = find_endpoint();
  if (present != nullptr && present->config.stream_enabled) {
    Task<bool> serving = present->host.run_as_request(serve_at(*present));
    const bool has_run = co_await std::move(serving);
    if (has_run) co_return;
  }
  const Refusal gone = refusal(404, kServerError, "This call has not run, since its endpoint is gone.");
  co_await refuse("endpoint removed", gone);
}

Task<void> Handover::serve_at(Services& present) {
  const Result<PrincipalPtr> found = co_await present.tokens.verify_again(call_.principal);
  if (!found && found.error().code() == Code::unauthenticated) {
    Refusal invalid = refusal(401, kAccessDenied, "The bearer token is no longer valid here.");
    invalid.challenge = R"(error="invalid_token")";
    co_return co_await refuse("invalid token", invalid);
  }
  if (!found) {
    Refusal later = refusal(503, kServerError, "The token cannot be verified now. Try again in a moment.");
    later.retry_after_seconds = 1;
    co_return co_await refuse("token not verified", later);
  }
  const PrincipalPtr& principal = *found;
  if (present.lacks_required_scopes(*principal)) {
    const Refusal narrow = insufficient_scope(*principal, present.config.required_scopes, "");
    co_return co_await refuse("insufficient scope", narrow);
  }
  Call again(present, principal, call_.context);
  again.message = call_.message;
  again.is_modern = call_.is_modern;
  again.has_answered_prompt = call_.has_answered_prompt;
  again.has_accepted_prompt = call_.has_accepted_prompt;
  again.stop = call_.stop;
  again.halted = call_.halted;
  call_.unlink();  // or the former policies would go on judging it
  co_await serve_call(again, reply_);
}

Task<void> Handover::refuse(std::string_view reason, const Refusal& refused) {
  call_.context->decision = "deny";
  call_.context->reason = reason;
  return reply_.refuse(call_.message.id, refused);
}

}  // namespace kith::modes::mcp
