// The control plane of one node: its rows, their replication, and the routes that manage them.
// On the control loop, unless a method says otherwise.
#pragma once

#include "admin/api/spec.h"
#include "admin/config.h"
#include "admin/storage/replicator.h"
#include "metrics/samples.h"

namespace kith::metering {
class Meter;
}

namespace kith::admin {

class Metering;

class ControlPlane {
 public:
  // Opens the database and loads it. The ports are the control loop's.
  static Result<std::unique_ptr<ControlPlane>> open(ControlPlaneConfig config, std::string node_name,
                                                    runtime::Ports& ports, Log log);
  // Before start(). cluster: the one that shares the rows, or null. requests: how many the node has served.
  void attach(cluster::Cluster* cluster, RouteTable& routes, std::function<uint64_t()> requests);
  void start();
  runtime::Task<void> leave(MonoTime deadline);  // after the last request, before the cluster leaves
  runtime::Task<void> stop();                    // after the cluster's and the listeners'

  // From any thread.
  bool is_ready() const { return !replicator_ || replicator_->is_ready(); }
  const ControlPlaneConfig& config() const { return config_; }
  const ApiSpec& spec() const { return spec_; }
  RowStore& store() { return *store_; }
  const RowStore& store() const { return *store_; }
  metering::Meter* meter() const;
  runtime::Ports& ports() const { return ports_; }

  cluster::Cluster* cluster() const { return cluster_; }
  Replicator* replicator() const { return replicator_.get(); }  // null without a cluster
  const std::string& node_id() const;
  json::object node_info() const;
  void collect(metrics::Samples& out) const;

  // Saves the rows together with an audit entry, and spreads them. Returns the fields `confirmed` and
  // `waiting_for` of the response. Fails as RowStore::write.
  runtime::Task<Result<json::object>> write(std::vector<rows::RowPtr> rows, Caller caller, std::string action,
                                            std::string target);
  // Records a change that is no row's and has happened already.
  runtime::Task<void> audit(Caller caller, std::string action, std::string target);

 private:
  ControlPlane(ControlPlaneConfig config, std::string node_name, runtime::Ports& ports, Log log)
      : config_(std::move(config)), node_name_(std::move(node_name)), ports_(ports), log_(std::move(log)) {}
  void announce(const AuditEntry& entry);

  const ControlPlaneConfig config_;
  const std::string node_name_;
  runtime::Ports& ports_;
  Log log_;
  const ApiSpec spec_;
  std::unique_ptr<RowStore> store_;
  cluster::Cluster* cluster_ = nullptr;
  std::unique_ptr<Replicator> replicator_;
  std::shared_ptr<Metering> metering_;  // shared, so that the type may be incomplete here
  std::function<uint64_t()> requests_;
};

}  // namespace kith::admin
