// A call at an app with `guardrails` or a `price`, which are those of the LLM gateway (gateway/tool_meter.h).
#pragma once

#include "modes/mcp/protocol/texts.h"
#include "modes/mcp/services.h"

namespace kith::modes::mcp {

// For one call, whose `metering` it is while it lives. The references outlive it.
class CallMetering {
 public:
  CallMetering(Call& call, const App& app) : call_(call), app_(app) { call_.metering = this; }
  ~CallMetering() { call_.metering = nullptr; }
  CallMetering(const CallMetering&) = delete;
  CallMetering& operator=(const CallMetering&) = delete;

  // Checks the arguments, which may be others afterwards. Errors are sentences for the caller.
  Task<Result<void>> begin(Target& target);
  // Reserves the price, after begin(). The error of a budget has the code limit.
  Task<Result<void>> admit() { return metered_->admit(); }
  std::string_view tool() const { return tool_; }  // after begin()
  bool has_rewritten_arguments() const { return !arguments_.empty(); }
  // The client's inputResponses as the guardrails have passed them. Empty if there is nothing to replace.
  const std::string& input_responses() const { return input_responses_; }
  // A server's response as the client may have it. Its views last until the next call of this.
  Task<Message> check_response(const Message& response);
  // Where the result would mislead about whether the tool has done its work.
  void note_work(bool is_done) { has_worked_ = is_done; }
  // result: as CallOutcome has it.
  void settle(std::string_view result);

 private:
  Call& call_;
  const App& app_;
  std::unique_ptr<gateway::MeteredCall> metered_;
  std::string tool_, arguments_, response_;
  std::string input_responses_;
  bool needs_input_ = false;
  std::optional<bool> has_worked_;
};

// For what passes between a client and a guarded app beside calls and their results: notifications, the
// server's requests, and the client's responses. Each gives the JSON as the guardrails leave it, or fails
// when they block it. The arguments outlive the task.
Task<Result<std::string>> guard_for_client(Call& call, const App& app, std::string_view json);
Task<Result<std::string>> guard_for_server(Call& call, const App& app, std::string_view json);

}  // namespace kith::modes::mcp
