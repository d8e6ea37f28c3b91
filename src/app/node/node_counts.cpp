// With whom a node shares the counts of its rate limits, and what it keeps of them over `kith restart`.
#include "app/node/node_parts.h"

namespace kith::app {

void Node::share_counts() {
  counting_cluster_ = clusters_.sessions;
  if (counting_cluster_ == nullptr && plane_)
    counting_cluster_ = clusters_.find(config_.control_plane.storage.cluster);
  if (counting_cluster_ != nullptr) counting_cluster_->counters().share(counters_);
  const Bytes left = std::move(left_counts_);
  const auto merged = counters_.merge_all(counting_life(), left, runtime_.control().wall_now());
  if (!merged)
    log_.warn("the counts of rate limits are not taken over", {{"error", merged.error().message()}});
}

// In a cluster, the name under which the members hold this life's slots too, so that none counts twice.
Replica Node::counting_life() const {
  if (counting_cluster_ != nullptr) return counting_cluster_->self();
  return {NodeId(), static_cast<uint64_t>(unix_ms(started_))};
}

}  // namespace kith::app
