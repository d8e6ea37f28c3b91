// The control plane of one node: its rows, their replication, and the routes that manage them.
// On the control loop, unless a method says otherwise.
//
// Nearly every room above includes this header, so it only declares the cluster and the replicator.
#pragma once

#include "admin/cluster_identity.h"
#include "admin/config.h"
#include "admin/extension.h"
#include "base/node.h"
#include "metrics/incidents.h"
#include "runtime/notifier.h"
#include "state/stores.h"
#include "storage/row_store.h"

namespace kith::cluster {
class Peers;
}
namespace kith::storage {
class Replicator;
struct ReplicatorPeer;
}  // namespace kith::storage

namespace kith::admin {

class Losses;
class Backups;
class KnownUsers;

using Report = Result<json::object>;
struct Reports {
  std::vector<std::pair<std::string, json::object>> by_node;
  json::array missing_nodes;
  json::array gaps;  // {"node_id", "since"}: a copy stands in for that node, and lacks what came later
};

class ControlPlane final : public part::Group {
 public:
  // Opens the database and loads it. The ports are the control loop's. pool: as in RowStore::Options.
  static Result<std::unique_ptr<ControlPlane>> open(ControlPlaneConfig config, std::string node_name,
                                                    const Extensions& extensions, runtime::Ports& ports,
                                                    Log log, runtime::Pool* pool = nullptr);
  ~ControlPlane() override;
  // Before start(). cluster: the one that shares the rows, or null. requests: how many the node has served.
  Result<void> attach(cluster::Peers* cluster, RouteTable& table, PresentRoutes routes,
                      std::function<uint64_t()> requests);
  // The rows' database is open from before the first part starts until the last has stopped.
  void start() override;
  part::Readiness readiness() const override;
  bool is_degraded() const override;
  void collect(metrics::Samples& out) const override;
  void add_warnings(metrics::Warnings& out) const override;
  void add_keyed_values(part::KeyedValues& out) const override;
  bool has_fetched() const override;
  void begin_sync() override;
  bool is_synced() const override;
  runtime::Task<void> stop() override;

  // From any thread.
  bool is_ready() const;
  const ControlPlaneConfig& config() const { return config_; }
  const ApiSpec& spec() const { return spec_; }
  storage::RowStore& store() { return *store_; }
  const storage::RowStore& store() const { return *store_; }
  const Extensions& extensions() const { return extensions_; }
  const RowKinds& kinds() const { return kinds_; }
  json::object view(const rows::Row& row) const;  // of a known kind, as the API shows it
  WallTime now() const { return ports_.loop.wall_now(); }
  const Log& log() const { return log_; }
  runtime::Ports& ports() const { return ports_; }
  const metrics::Incidents& incidents() const { return incidents_; }
  void report_to(metrics::Incidents incidents) { incidents_ = std::move(incidents); }  // before attach()

  // Calls the listener after the rows, the replicator's peers or is_ready() may have changed.
  [[nodiscard]] runtime::Subscription on_change(std::function<void()> listener) {
    return changes_.subscribe(std::move(listener));
  }

  cluster::Peers* cluster() const { return cluster_; }
  storage::Replicator* replicator() const { return replicator_.get(); }  // null without a cluster
  Losses& losses() const { return *losses_; }                            // once attached
  Backups& backups() const { return *backups_; }                         // from Extension::attach on
  void set_restoring(bool is_restoring);                                 // the node is not ready meanwhile
  std::shared_ptr<const gateway::Routes> routes() const { return routes_(); }
  const std::string& node_id() const;
  ClusterIdentity& identity() const {
    return *identity_;
  }  // which the node saves, and shares with the members
  void share_identity(std::shared_ptr<ClusterIdentity> identity) { identity_ = std::move(identity); }
  json::object node_info() const;
  // Before start(), where the rows reach further than the users do. That cluster outlives the use of this.
  void keep_people_within(const cluster::Peers* region) { region_ = region; }
  bool is_abroad(const NodeId& member) const;
  // Logs name people, so their copies stay in the region.
  bool shares_records_with(const storage::ReplicatorPeer& peer) const;
  // Whether a node that stops can hope to leave its records with that one. It may be starting, or have fallen
  // silent a moment ago: a pause of two seconds ends a membership.
  bool may_take_records(const storage::ReplicatorPeer& peer) const;
  // Until when the parts together may wait for that. The time runs from the first call.
  MonoTime handover_deadline();
  // Before leave(): the node is back at once with its disk, and requests wait meanwhile.
  void note_restarting() { is_restarting_ = true; }
  bool is_restarting() const { return is_restarting_; }
  // For what the node knows about its members and the rows do not: a sentence, or nothing.
  void watch_members(std::function<std::string()> concern) { members_concern_ = std::move(concern); }
  std::string members_concern() const { return members_concern_ ? members_concern_() : ""; }
  void watch_withdrawals(std::function<bool(const NodeId&)> tells) { is_withdrawn_ = std::move(tells); }
  // Tells whether a member, or this node, has said that it has withdrawn.
  bool is_withdrawn(const NodeId& member) const { return is_withdrawn_ && is_withdrawn_(member); }
  // Before start(). They outlive every request, and are for any thread. Null until then.
  void set_users(const KnownUsers& users) { users_ = &users; }
  const KnownUsers* users() const { return users_; }

  // Saves the rows together with an audit entry, and spreads them. Returns the fields `confirmed` and
  // `waiting_for` of the response. Fails as RowStore::write, unless it takes access away.
  runtime::Task<Result<json::object>> write(std::vector<rows::RowPtr> rows, Caller caller, std::string action,
                                            std::string target, std::string changes);
  // Likewise, with the entry's `changes` taken from the rows of a RowKind.
  runtime::Task<Result<json::object>> write(std::vector<rows::RowPtr> rows, Caller caller, std::string action,
                                            std::string target);
  // Counts the restores and imports at this node, which may have brought back what was erased.
  void note_transfer() { ++transfers_; }
  uint64_t transfers() const { return transfers_; }
  // Records a change that is no row's and has happened already.
  runtime::Task<void> audit(Caller caller, std::string action, std::string target);

  // Adds members to this node's report for each query with this `op`. The query outlives the task.
  using Reporter = std::function<runtime::Task<Report>(const json::object& query)>;
  void on_report(const std::string& op, Reporter reporter) { reporters_[op].push_back(std::move(reporter)); }
  // Adds to what gather() has found for this `op`. The references outlive the task.
  using Completer = std::function<runtime::Task<void>(const json::object& query, Duration timeout, Reports&)>;
  void on_gathered(const std::string& op, Completer completer) { completers_[op] = std::move(completer); }
  // Asks this node and every member. One that does not know query.op is among the missing.
  runtime::Task<Reports> gather(json::object query, Duration timeout = 10s);
  // Asks one member, or with none this node.
  runtime::Task<Report> ask(std::optional<NodeId> member, json::object query, Duration timeout);

 private:
  ControlPlane(ControlPlaneConfig config, std::string node_name, Extensions extensions, runtime::Ports& ports,
               Log log);
  void serve_reports();
  runtime::Task<Report> report_locally(json::object query);
  runtime::Task<Report> report(json::object query);
  runtime::Task<Report> report_changes(const json::object& query);
  void announce(const storage::AuditEntry& entry);

  const ControlPlaneConfig config_;
  const std::string node_name_;
  runtime::Ports& ports_;
  Log log_;
  metrics::Incidents incidents_;
  std::shared_ptr<ClusterIdentity> identity_ = std::make_shared<ClusterIdentity>();
  const Extensions extensions_;
  const RowKinds kinds_{extensions_};
  const ApiSpec spec_{extensions_};
  std::unique_ptr<storage::RowStore> store_;
  cluster::Peers* cluster_ = nullptr;
  const cluster::Peers* region_ = nullptr;
  std::unique_ptr<storage::Replicator> replicator_;
  Losses* losses_ = nullptr;  // one of the parts
  std::map<std::string, std::vector<Reporter>, std::less<>> reporters_;
  std::map<std::string, Completer, std::less<>> completers_;
  Backups* backups_ = nullptr;  // likewise
  std::atomic<bool> is_restoring_{false};
  std::optional<MonoTime> handover_deadline_;
  const KnownUsers* users_ = nullptr;
  bool is_restarting_ = false;
  uint64_t transfers_ = 0;
  PresentRoutes routes_;
  std::function<uint64_t()> requests_;
  std::function<std::string()> members_concern_;
  std::function<bool(const NodeId&)> is_withdrawn_;
  runtime::Notifier changes_{ports_.loop};
  runtime::Subscription rows_changed_, peers_changed_;
};

}  // namespace kith::admin
