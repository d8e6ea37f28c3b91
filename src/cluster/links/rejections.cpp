#include "cluster/links/rejections.h"

#include <algorithm>
#include <set>

namespace kith::cluster {
namespace {

bool keeps_us_out(const Refused& refusal) {
  switch (refusal.reason) {
    case mesh::Refusal::wrong_cluster:
    case mesh::Refusal::version: return true;  // either side may notice first
    case mesh::Refusal::unknown_key:
    case mesh::Refusal::retired_key:
    case mesh::Refusal::banned:
    case mesh::Refusal::not_admitted: return refusal.by_peer;
    default: return false;
  }
}

}  // namespace

void Rejections::refused(const Refused& refusal) {
  if (!refusal.dialled) return;
  pending_.erase(*refusal.dialled);
  if (keeps_us_out(refusal) && pending_.size() < Absences::kMaxAddresses)
    pending_[*refusal.dialled] = {{refusal.remote, refusal.dialled->port}, refusal.reason};
}

void Rejections::dialled(const Multiaddr& address, membership::DialOutcome outcome) {
  auto why = pending_.extract(address);
  rejected_.erase(address);
  if (why && outcome == membership::DialOutcome::rejected && rejected_.size() < Absences::kMaxAddresses)
    rejected_.insert(std::move(why));
}

size_t Rejections::nodes() const {
  std::set<std::string> v4, v6;
  for (const auto& [address, one] : rejected_)
    (one.remote.address.is_v4() ? v4 : v6).insert(one.remote.text());
  return std::max(v4.size(), v6.size());
}

mesh::Refusal Rejections::reason() const {
  return rejected_.empty() ? mesh::Refusal::none : rejected_.begin()->second.reason;
}

}  // namespace kith::cluster
