// Where this node keeps marks beside its session store, and who has to confirm them
// (docs/decisions/0045-revocations.md).
#include "app/node/node_parts.h"
#include "app/serving/node_stores.h"

namespace kith::app {

// The local session store and Redis may forget, so their marks are always in a session table as well.
state::SessionStore& Node::build_global_revocations() {
  clusters_.events = clusters_.find(events_cluster_name(config_));
  std::vector<cluster::Cluster*> clusters;
  clusters.reserve(clusters_.all.size());
  for (const auto& cluster : clusters_.all) clusters.push_back(cluster.get());
  confirmer_ = std::make_unique<admin::Confirmer>(
      admin::Confirmer::Parts{.loop = runtime_.control(),
                              .clusters = std::move(clusters),
                              .sessions = clusters_.sessions,
                              .events = clusters_.events,
                              .asks_members = clusters_.events != nullptr && !names_events_cluster(config_),
                              .has_local_sessions = local_sessions_ != nullptr});
  if (clusters_.events == nullptr && clusters_.sessions != nullptr) return session_store();
  global_revocations_ = std::make_unique<state::GlobalRevocations>(
      session_store(), clusters_.events != nullptr ? clusters_.events->sessions() : *local_records_);
  if (clusters_.events == nullptr) return *global_revocations_;
  clusters_.events->on_marks([this] {
    runtime::Scope& scope = clusters_.events->scope();
    if (!scope.stopping()) scope.spawn(global_revocations_->end_watched(runtime_.control()));
  });
  return *global_revocations_;
}

}  // namespace kith::app
