// Wires the root secrets to the clusters, the rows and the reports.
#include "app/node/node_parts.h"
#include "roots/root_routes.h"

namespace kith::app {

void Node::build_roots() {
  const Log log = log_.named("roots");
  roots::Roots::Options options{.path = folder_.is_held() ? folder_.path("roots") : "", .node_name = name_};
  roots_ = std::make_unique<roots::Roots>(
      std::move(options), roots::configured_keys(config_.control_plane, config_.clusters, config_.clusters),
      runtime_.control_ports(), log);
  const cluster::Cluster* of_rows = plane_ ? find_cluster(config_.control_plane.storage.cluster) : nullptr;
  for (const auto& cluster : clusters_)
    roots_->attach(*cluster, cluster.get() == of_rows ? &plane_->store() : nullptr);
  if (plane_ && of_rows == nullptr) roots_->attach_alone(plane_->store());
  if (plane_) seal_watch_ = std::make_unique<roots::SealWatch>(*plane_);
  roots::serve_roots(*control_, {.roots = *roots_,
                                 .session = config_.gateway.session,
                                 .storage = config_.control_plane.storage,
                                 .plane = plane_.get(),
                                 .log = log});
  concerns_.emplace_back([this](std::vector<std::string>& concerns) {
    roots_->add_concerns(concerns);
    if (seal_watch_) seal_watch_->add_concerns(concerns);
  });
  metrics_.add_collector([this](metrics::Samples& out) {
    roots_->collect(out);
    if (seal_watch_) seal_watch_->collect(out);
  });
}

}  // namespace kith::app
