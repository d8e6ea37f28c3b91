// The parts of a running node. Only node*.cpp include this: node_build.cpp wires them, node.cpp runs them,
// node_reload.cpp gives them a new configuration, node_status.cpp reports on them, and node_stop.cpp drains
// them.
#pragma once

#include <atomic>

#include "acme/certificates.h"
#include "admin/api/front.h"
#include "admin/confirmation.h"
#include "app/configuration/reload.h"
#include "app/node/node_control.h"
#include "app/node/state_folder.h"
#include "app/serving/node_redis.h"
#include "app/serving/tls_profiles.h"
#include "app/serving/worker.h"
#include "app/status/config_digests.h"
#include "app/status/heartbeat.h"
#include "app/status/memory_watch.h"
#include "app/status/service_status.h"
#include "app/versions/version_routes.h"
#include "cluster/cluster.h"
#include "gateway/session/observed_sessions.h"
#include "http/server/redirect.h"
#include "identity/login_log.h"
#include "identity/password_pool.h"
#include "platform/runtime.h"
#include "redis/server/endpoint.h"
#include "roots/roots.h"
#include "roots/seal_watch.h"
#include "runtime/dns.h"
#include "state/global_revocations.h"
#include "state/local_records.h"
#include "state/routed_sessions.h"
#include "telemetry/exporter.h"

namespace kith::admin {
struct UserSessions;
}

namespace kith::app {

struct NodeUsers;

// What a node is up to. Both ends begin with draining, and only a restart can still become the other.
enum class Aim { serve, restart, stop };

class Node final : public gateway::HealthSource {
 public:
  // before: what the program that ran in this process left for its successor.
  Node(Config config, std::shared_ptr<platform::LineLog> sink, ConfigSource source, size_t workers,
       platform::Handover before);
  ~Node() override = default;

  Result<void> build();
  int run();
  // After run(): for the program that is to take our place; nullopt: none is.
  std::optional<platform::Handover> left() {
    if (aim_ != Aim::restart) return std::nullopt;
    left_.lock = folder_.hand_over();
    return std::move(left_);
  }

  gateway::Health health() const override;
  cluster::Standing standing() const override;
  bool fresh() const override;
  bool degraded() const override;
  bool has_current_policies() const override;

 private:
  Result<void> build_clusters();
  cluster::StateJournalOptions state_journal(std::string_view name);
  cluster::StateJournalOptions state_journal(const cluster::ClusterConfig& entry);
  Result<crypto::Secret> folder_key(std::string_view name);  // made if it is missing or damaged
  cluster::ClusterConfig with_node_key(cluster::ClusterConfig entry);
  void keep_records(state::SessionStore& records);
  void start_keeping();
  std::vector<const cluster::StateJournal*> state_journals() const;
  std::string why_not_durable() const;
  void watch_state_folder();
  Result<void> build_workers();
  Result<void> build_mode_listeners();
  Result<void> build_acme();
  void build_roots();
  void build_backups();
  state::SessionStore& build_users(state::SessionStore& sessions);  // returns them without disabled users'
  void watch_lost_users();
  void add_users_to(state::Stores& stores);
  void serve_users(const admin::UserSessions& sessions);
  void tell_users_of_routes();  // whenever routes_ has changed
  void start_users();
  bool has_users() const;  // those of the members; from any thread
  runtime::Task<void> leave_users();
  runtime::Task<void> stop_users();
  Result<void> build_caches();
  Result<void> build_control();
  Result<void> build_admin();
  Result<void> attach_control_plane();
  void serve_state();
  runtime::Ports& admin_ports() { return front_ ? runtime_.worker_ports(0) : runtime_.control_ports(); }
  runtime::Task<bool> stop_admin_listener();
  void collect_metrics(metrics::Samples& out);
  runtime::Task<metrics::Samples> sample();
  runtime::Task<std::string> scrape();
  std::vector<std::string> warnings(const metrics::Samples& samples);
  std::string other_configurations() const;  // a sentence, or nothing
  Result<void> build_telemetry();
  void share_counts();
  Replica counting_life() const;
  void serve_diagnostics();
  void serve_dashboard_routes();
  void report_damage();
  runtime::Task<admin::ControlReply> status();
  runtime::Task<admin::ControlReply> diagnostics();
  Result<void> add_stream_server(const net::StreamOptions& options,
                                 std::unique_ptr<net::StreamHandler> handler, const Log& log);
  cluster::Cluster* find_cluster(const std::string& name);
  Result<std::shared_ptr<const state::CookieKeys>> build_sessions();
  state::SessionStore& build_global_revocations();
  bool uses_local_records();
  void carry_marks_into_cluster();
  gateway::Place place() const { return {config_.node.region, config_.node.zone}; }
  gateway::ObservedSessions& sessions() { return *observed_sessions_; }
  state::SessionStore& session_store() {
    if (session_cluster_ != nullptr) return session_cluster_->sessions();
    if (routed_sessions_) return *routed_sessions_;
    return redis_.sessions ? *redis_.sessions : *local_sessions_;
  }
  void start();
  void open_doors();
  runtime::Task<void> open_doors_when_ready();
  void on_signal(int signal);
  runtime::Task<void> obey(int signal);
  runtime::Task<Result<void>> restart();
  runtime::Task<void> wait_for_a_good_moment(MonoTime deadline);
  bool end(Aim how, Log::Fields why);
  runtime::Task<Result<Reloader::Taken>> apply(Config fresh);
  runtime::Task<Result<void>> serve_anew(const Config& next, bool is_rehearsal = false);
  runtime::Task<Result<void>> rehearse(Config fresh);
  void begin_with_version();
  void serve_versions();
  std::vector<std::string> reload_clusters(const std::vector<cluster::ClusterConfig>& fresh);
  void start_heartbeat();
  void watch_memory();
  state::ServicesByType node_services();
  runtime::Task<void> shut_down();
  runtime::Task<void> stop_accepting_on(size_t index);
  runtime::Task<void> drain_on(size_t index, MonoTime deadline);
  runtime::Task<bool> drain_worker(size_t index, MonoTime deadline);

  Config config_;  // what runs; of the control loop
  const std::shared_ptr<platform::LineLog> sink_;
  Log log_;
  const std::string name_;
  const bool is_successor_;
  crypto::Secret memory_;                 // until it is read
  Bytes left_counts_;                     // likewise
  const std::vector<std::string> check_;  // arguments; empty: there can be no restart
  StateFolder folder_;
  platform::Runtime runtime_;
  const std::unique_ptr<runtime::Dns> dns_ = runtime_.control().dns();
  const WallTime started_ = runtime_.control().wall_now();
  metrics::Registry metrics_;
  // Each adds what needs attention now, for `kith status`. Called on the control loop.
  std::vector<std::function<void(std::vector<std::string>&)>> concerns_;
  std::unique_ptr<telemetry::Exporter> telemetry_;  // null: nothing is exported
  Reloader reloader_;
  Reloader::Taken last_reload_;  // that succeeded
  ServiceStatus service_{runtime_, *this};
  const std::shared_ptr<cluster::Doorkeeper> doorkeeper_ = std::make_shared<cluster::Doorkeeper>();
  store::Counters counters_;
  cluster::Cluster* counting_cluster_ = nullptr;  // null: this node counts alone
  std::vector<std::unique_ptr<cluster::Cluster>> clusters_;
  std::unique_ptr<admin::ControlPlane> plane_;  // null: the node keeps no rows
  std::unique_ptr<admin::Front> front_;         // null: there is no admin API
  std::unique_ptr<ReloadingVersions> versions_;     // null: the node runs its own file
  std::unique_ptr<versions::Agreement> agreement_;  // likewise
  std::unique_ptr<roots::Roots> roots_;
  std::unique_ptr<roots::SealWatch> seal_watch_;  // null as plane_
  NodeRedis redis_;
  cluster::Cluster* session_cluster_ = nullptr;             // null: sessions are in Redis or local
  std::unique_ptr<state::SessionStore> local_sessions_;     // null: they are not
  cluster::Cluster* routing_cluster_ = nullptr;             // null: nothing is forwarded
  std::unique_ptr<state::RoutedSessions> routed_sessions_;  // null unless sessions are local and routed
  cluster::Cluster* events_cluster_ = nullptr;              // null: marks go to no other cluster
  // The records of modes if the sessions are local, and the marks if there is no cluster to keep them.
  std::unique_ptr<state::SessionStore> local_records_ = state::make_local_records({});
  std::unique_ptr<state::GlobalRevocations> global_revocations_;
  std::unique_ptr<admin::Confirmer> confirmer_;
  std::shared_ptr<NodeUsers> users_;                     // shared, so that its type need not be known here
  std::vector<std::unique_ptr<ConfigDigests>> digests_;  // as clusters_
  identity::AttemptLimiter attempts_{counters_};
  // A hash takes about 80 ms, and who would wait five seconds is told "busy" at once.
  platform::ThreadPool password_threads_{2, 128};
  identity::PasswordPool password_pool_{password_threads_};
  http::BodyBudget body_budget_;
  identity::LoginLog login_log_;
  std::shared_ptr<const state::CookieKeys> cookie_keys_;
  std::shared_ptr<const state::Stores> stores_;
  Bytes left_records_;                                    // from before a restart, until there are stores
  bool has_own_memory_ = false;                           // there were such records
  std::unique_ptr<cluster::StateJournal> local_journal_;  // of the records of no cluster; may be null
  std::string state_problem_;                             // why the journals have no key
  std::unique_ptr<gateway::ObservedSessions> observed_sessions_;
  TlsProfiles tls_;
  std::vector<std::unique_ptr<redis::PubSub>> channels_;            // of each cluster
  std::vector<std::unique_ptr<net::StreamServer>> stream_servers_;  // all listeners that are not HTTP
  std::shared_ptr<const gateway::Routes> routes_;
  std::vector<std::unique_ptr<Worker>> workers_;
  std::unique_ptr<acme::Certificates> acme_;
  std::unique_ptr<http::Redirect> redirect_;  // on the first worker; null: none is configured
  std::unique_ptr<Heartbeat> heartbeat_;
  const std::shared_ptr<std::atomic<bool>> is_short_of_memory_ = std::make_shared<std::atomic<bool>>(false);
  std::optional<MemoryWatch> memory_watch_;
  std::unique_ptr<admin::ControlServer> control_;
  std::unique_ptr<admin::Listener> admin_;  // null: none is configured
  runtime::Scope control_scope_;
  runtime::Scope reload_scope_;  // what goes on beside serving, and ends before this node drains
  std::atomic<bool> serving_{false};
  std::atomic<Aim> aim_{Aim::serve};  // changed by end() alone, on the control loop
  platform::Handover left_;           // for a restart
  int exit_status_ = 0;
};

}  // namespace kith::app
