// Wires the versions of the cluster's configuration to the reloads, the routes and the reports.
#include "app/configuration/changes.h"
#include "app/node/node_parts.h"
#include "app/versions/version_routes.h"

namespace kith::app {

// So a node never has its file's policies in force in place of a version that it knows.
void Node::begin_with_version() {
  if (config_.source != Config::Source::cluster) return;
  versions_ = std::make_unique<ReloadingVersions>(
      ReloadingVersions::Parts{.plane = *plane_,
                               .reloader = reloader_,
                               .scope = reload_scope_,
                               .running = config_,
                               .rehearse = [this](Config fresh) { return rehearse(std::move(fresh)); },
                               .log = log_.named("configuration")});
  std::optional<Config> amended = versions_->begin();
  if (!amended) return;
  if (amended->logger != config_.logger) sink_->change(amended->logger);
  config_ = std::move(*amended);
}

bool Node::has_current_policies() const {
  return !versions_ || versions_->state() == versions::Versions::State::current;
}

runtime::Task<Result<void>> Node::rehearse(Config fresh) {
  KITH_CO_TRY(const Changes changes, compare(config_, fresh));
  co_return co_await serve_anew(changes.next, true);
}

void Node::serve_versions() {
  if (versions_) agreement_ = std::make_unique<versions::Agreement>(*versions_);
  serve_version_routes(*control_, versions_.get(), agreement_.get());
  if (!versions_) return;
  concerns_.emplace_back([this](std::vector<std::string>& concerns) {
    if (versions_->state() == versions::Versions::State::failed)
      concerns.push_back("This node cannot run the cluster's configuration, and serves nobody: " +
                         versions_->problem());
    if (versions_->state() == versions::Versions::State::current && plane_->replicator() != nullptr &&
        plane_->replicator()->is_degraded())
      concerns.push_back("This node runs version " + std::to_string(versions_->running_number()) +
                         " of the configuration, and a node that it has not reached may have a later one");
  });
  metrics_.add_collector([this](metrics::Samples& out) {
    out.gauge("config_version", "The version of the cluster's configuration that runs. 0 is the node's file.",
              {}, versions_->running_number());
  });
}

}  // namespace kith::app
