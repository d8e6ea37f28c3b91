// Runs the guardrails of a request over its body, and later over the response. Each sees what the one before
// has left.
#pragma once

#include "modes/llm/serving/visit.h"

namespace kith::modes::llm {

// The visit outlives it.
class Guard {
 public:
  Guard(Visit& visit, const Workflow& workflow);

  bool has_input() const;
  bool has_output() const;
  bool calls_a_model() const;
  // Changes when a guardrail of the output does, for the key of the exact cache.
  std::string output_version() const;

  // Both may rewrite the body, which is in the client's dialect. The error is a 400 when a guardrail blocks,
  // and a 502 or 503 when one that fails closed cannot run.
  runtime::Task<std::optional<dialects::ApiError>> check_request(dialects::Operation operation,
                                                                 std::string& body);
  runtime::Task<std::optional<dialects::ApiError>> check_response(std::string& body);

 private:
  struct Pass;
  runtime::Task<std::optional<dialects::ApiError>> run(Pass pass);
  runtime::Task<Result<Passage>> apply(const Guardrail& guardrail, Pass& pass);

  Visit& visit_;
  std::vector<GuardrailStep> steps_;
};

}  // namespace kith::modes::llm
