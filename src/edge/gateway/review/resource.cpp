#include "gateway/review/resource.h"

#include "gateway/policy/client_caller.h"
#include "identity/verified_address.h"

namespace kith::gateway::review {

Answer both(Answer one, Answer other) {
  const bool is_first = one.outcome == other.outcome ? !one.note.empty() : one.outcome < other.outcome;
  return is_first ? std::move(one) : std::move(other);
}

Answer either(Answer one, Answer other) {
  const bool is_first = one.outcome == other.outcome ? !other.note.empty() : one.outcome > other.outcome;
  return is_first ? std::move(one) : std::move(other);
}

bool Login::knows(std::string_view claim) const {
  if (claim == "authenticated" || claim == kClientClaim) return true;
  if (known) return known->contains(claim);
  // These tell how, when and from where somebody has logged in.
  if (claim == "acr" || claim == "amr" || claim == "auth_time") return false;
  return !claim.starts_with("kith.") || claim == identity::kAddressClaim || claim == identity::kDomainClaim ||
         claim == identity::kProviderClaim;
}

Resource client_resource(std::string name, std::function<Answer(const Login&)> judge) {
  const auto judge_of = [judge = std::move(judge)](const Names& parts) -> Judge {
    return [judge, count = parts.size()](const Login& login) { return std::vector(count, judge(login)); };
  };
  return {.kind = Kind::client, .name = std::move(name), .parts = {""}, .judge_of = judge_of};
}

}  // namespace kith::gateway::review
