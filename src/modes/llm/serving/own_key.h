// A caller's own key for a provider, or the token of a subscription. It lasts as long as the request, and
// goes to one server alone: that of the model which was asked for, if its provider has `own_keys`.
// A proxy that reads the body's api_key gets that field back.
#pragma once

#include "modes/llm/routing/plan.h"

namespace kith::modes::llm {

class OwnKey {
 public:
  void take_from_headers(const gateway::RequestContext& context, Callers& callers);
  // Removes the member api_key, of which `request` is the scan. Says whether the body has changed.
  bool take_from_body(std::string& body, const dialects::Request& request, Callers& callers,
                      const gateway::RequestContext& context);

  // Leaves the candidates that take the key or, if there are none, those that need none. A later plan of the
  // request follows the first. The error is a 400 or a 403.
  std::optional<dialects::ApiError> choose(Plan& plan);

  // Gives the member api_key back to a body, if that body is for a server which expects the member. Call it
  // for each attempt.
  void restore_in(std::string& body, bool is_expected);

  bool is_in_use() const { return !origin_.empty(); }
  bool is_of_body() const { return is_of_body_; }
  bool is_dropped() const { return is_given_ && !is_in_use() && !is_restored_; }
  std::string_view value() const { return key_.reveal_text(); }

 private:
  std::optional<dialects::ApiError> choose_origin(const Plan& plan);

  crypto::Secret key_;
  std::string origin_;
  bool is_given_ = false, has_chosen_ = false, is_of_body_ = false, is_restored_ = false;
};

inline constexpr std::string_view kOwnKeyTag = "own-key";

// Whether a value is a credential for any part of Kith, also after "Bearer" or between spaces. No provider
// gets one from a body.
bool is_for_gateway(std::string_view value, const gateway::RequestContext& context, Callers& callers);

dialects::ApiError own_key_required(const Provider& provider);

}  // namespace kith::modes::llm
