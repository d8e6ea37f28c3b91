#include "app/node.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdlib>

#include "admin/api/front.h"
#include "admin/cache_control.h"
#include "admin/dashboard.h"
#include "admin/event_control.h"
#include "admin/grant_control.h"
#include "admin/session_control.h"
#include "admin/traffic_control.h"
#include "app/changes.h"
#include "app/heartbeat.h"
#include "app/left_sessions.h"
#include "app/memory_watch.h"
#include "app/node_control.h"
#include "app/node_metrics.h"
#include "app/node_redis.h"
#include "app/node_stores.h"
#include "app/reload.h"
#include "app/tls_profiles.h"
#include "app/version.h"
#include "app/worker.h"
#include "cluster/cluster.h"
#include "cluster/links/node_key.h"
#include "cluster/metrics.h"
#include "gateway/request_metrics.h"
#include "platform/limits.h"
#include "platform/process_metrics.h"
#include "platform/runtime.h"
#include "redis/server/endpoint.h"
#include "runtime/awaited.h"
#include "runtime/dns.h"
#include "runtime/sync.h"
#include "state/global_revocations.h"
#include "state/local_records.h"
#include "state/routed_sessions.h"

namespace kith::app {
namespace {

// Handing over the last writes and telling the members, after the last request was answered.
constexpr Duration kLeaveTimeout = 3s;

// A restart: how long the program may take to say that it would start; how long a node that took over
// sockets lets who connects wait for it to be ready; what is under way for less is over soon; and how often
// that is looked at.
constexpr Duration kCheckTimeout = 20s, kLongestWait = 10s, kShort = 300ms, kLook = 10ms;

std::string node_name(const NodeConfig& config) {
  if (const char* name = std::getenv("KITH_NODE_NAME"); name != nullptr && *name != '\0') return name;
  if (!config.name.empty()) return config.name;
  char host[256] = {};
  if (::gethostname(host, sizeof host - 1) == 0 && host[0] != '\0') return host;
  return "kith";
}

// SIG_BLOCK: SIGTERM and SIGINT wait, in this thread and in those it starts, until SIG_UNBLOCK in one of
// them.
void hold_signals_to_end(int how) {
  sigset_t signals;
  sigemptyset(&signals);
  for (int signal : {SIGTERM, SIGINT}) sigaddset(&signals, signal);
  ::pthread_sigmask(how, &signals, nullptr);
}

// What a node is up to. Both ends begin with draining, and only a restart can still become the other.
enum class Aim { serve, restart, stop };

class Node final : public gateway::HealthSource {
 public:
  // before: from who was there before.
  Node(Config config, std::shared_ptr<platform::LineLog> sink, ConfigSource source, size_t workers,
       platform::Handover before)
      : config_(std::move(config)),
        sink_(std::move(sink)),
        log_(sink_, "node"),
        name_(node_name(config_.node)),
        is_successor_(!before.sockets.empty()),
        memory_(std::move(before.memory)),
        check_(source.check),
        runtime_(workers, std::move(before.sockets)),
        reloader_(
            runtime_.control_ports(), std::move(source),
            [this](Config fresh) { return apply(std::move(fresh)); }, log_.named("reload")),
        tls_(runtime_.control_ports(),
             std::make_shared<const crypto::TicketKeys>([this] { return cookie_keys_->current(); },
                                                        [this] { return runtime_.control().wall_now(); }),
             log_.named("tls")) {}
  ~Node() override = default;

  Result<void> build();
  int run();
  // After run(): for the program that is to take our place; nullopt: none is.
  std::optional<platform::Handover> left() {
    if (aim_ != Aim::restart) return std::nullopt;
    return std::move(left_);
  }

  gateway::Health health() const override;
  cluster::Standing standing() const override;
  bool fresh() const override;
  bool degraded() const override;

 private:
  Result<void> build_clusters();
  Result<void> build_workers();
  Result<void> build_caches();
  Result<void> build_control();
  Result<void> build_admin();
  void attach_control_plane();
  runtime::Ports& admin_ports() { return front_ ? runtime_.worker_ports(0) : runtime_.control_ports(); }
  runtime::Task<bool> stop_admin_listener();
  void collect_metrics(metrics::Samples& out);
  runtime::Task<std::string> scrape();
  Result<void> add_stream_server(const net::StreamOptions& options,
                                 std::unique_ptr<net::StreamHandler> handler, const Log& log);
  cluster::Cluster* find_cluster(const std::string& name);
  Result<std::shared_ptr<const state::CookieKeys>> build_sessions();
  state::SessionStore& build_global_revocations();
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
  runtime::Task<Result<void>> serve_anew(const Config& next);
  std::vector<std::string> reload_clusters(const std::vector<cluster::ClusterConfig>& fresh);
  void start_heartbeat();
  void watch_memory();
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
  const std::vector<std::string> check_;  // arguments; empty: there can be no restart
  platform::Runtime runtime_;
  const std::unique_ptr<runtime::Dns> dns_ = runtime_.control().dns();
  const WallTime started_ = runtime_.control().wall_now();
  metrics::Registry metrics_;
  Reloader reloader_;
  const std::shared_ptr<cluster::Doorkeeper> doorkeeper_ = std::make_shared<cluster::Doorkeeper>();
  store::Counters counters_;  // of the session cluster, where there is one
  std::vector<std::unique_ptr<cluster::Cluster>> clusters_;
  std::unique_ptr<admin::ControlPlane> plane_;  // null: the node keeps no rows
  std::unique_ptr<admin::Front> front_;         // null: there is no admin API
  NodeRedis redis_;
  cluster::Cluster* session_cluster_ = nullptr;             // null: sessions are in Redis or local
  std::unique_ptr<state::SessionStore> local_sessions_;     // null: they are not
  cluster::Cluster* routing_cluster_ = nullptr;             // null: nothing is forwarded
  std::unique_ptr<state::RoutedSessions> routed_sessions_;  // null unless sessions are local and routed
  cluster::Cluster* events_cluster_ = nullptr;              // null: revocations stay with the session store
  std::unique_ptr<state::GlobalRevocations> global_revocations_;
  std::vector<std::unique_ptr<ConfigDigests>> digests_;  // as clusters_
  identity::AttemptLimiter attempts_{counters_};
  std::shared_ptr<const state::CookieKeys> cookie_keys_;
  std::shared_ptr<const state::Stores> stores_;
  Bytes left_records_;  // from before a restart, until there are stores
  std::unique_ptr<gateway::ObservedSessions> observed_sessions_;
  TlsProfiles tls_;
  std::vector<std::unique_ptr<redis::PubSub>> channels_;            // of each cluster
  std::vector<std::unique_ptr<net::StreamServer>> stream_servers_;  // all listeners that are not HTTP
  std::shared_ptr<const gateway::Routes> routes_;
  std::vector<std::unique_ptr<Worker>> workers_;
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

// ---------------------------------------------------------------- building

cluster::Cluster* Node::find_cluster(const std::string& name) {
  for (auto& cluster : clusters_)
    if (cluster->name() == name) return cluster.get();
  return nullptr;
}

Result<void> Node::build_clusters() {
  if (!config_.clusters_enabled) return {};
  runtime::Ports& ports = runtime_.control_ports();
  KITH_TRY(auto passing_key, cluster::load_node_key("", ports.files, ports.entropy, log_));
  bool several = config_.clusters.size() > 1;
  for (const cluster::ClusterConfig& entry : config_.clusters) {
    if (entry.disabled) continue;
    const gateway::SessionConfig& session = config_.gateway.session;
    store::SessionLimits limits{.idle_timeout = session.idle_timeout};
    if (session.store == gateway::SessionConfig::Store::cluster && session.cluster == entry.name) {
      limits.max_entries = session.cluster_capacity;
      limits.indexes_scopes = session.max_per_user > 0;
      limits.max_bytes = session.cluster_memory_mib << 20;
    }
    size_t cache_mib = 0;
    for (const redis::CacheConfig& one : config_.caches)
      if (one.cluster == entry.name) cache_mib += one.max_memory_mib;
    cluster::ClusterOptions options{
        .node_name = name_,
        .software = "kith/" + std::string(version()),
        .region = config_.node.region,
        .zone = config_.node.zone,
        .key_without_file = passing_key,
        .dns = dns_.get(),
        .disk = &runtime_.disk(),
        .limits = limits,
        // What others put there is here, too, also when this node has no use for it.
        .cache_limits = cache_mib > 0 ? store::CacheLimits{cache_mib << 20} : store::CacheLimits{},
        .cookie_memory = config_.gateway.session.max_timeout,
        .doorkeeper = doorkeeper_,
    };
    Log log = log_.named(several ? "cluster " + entry.name : "cluster");
    KITH_TRY(auto opened, cluster::Cluster::open(entry, std::move(options), ports, std::move(log)));
    digests_.push_back(std::make_unique<ConfigDigests>(*opened, shared_digest(config_)));
    clusters_.push_back(std::move(opened));
  }
  return {};
}

Result<void> Node::add_stream_server(const net::StreamOptions& options,
                                     std::unique_ptr<net::StreamHandler> handler, const Log& log) {
  std::vector<runtime::Ports*> loops;
  for (size_t i = 0; i < runtime_.worker_count(); ++i) loops.push_back(&runtime_.worker_ports(i));
  KITH_TRY(auto server, net::StreamServer::bind(options, loops, std::move(handler), log));
  stream_servers_.push_back(std::move(server));
  return {};
}

Result<void> Node::build_caches() {
  std::map<std::string, redis::PubSub*> channels;
  for (auto& cluster : clusters_) {
    redis::Executor::serve(cluster->cache());
    channels_.push_back(std::make_unique<redis::PubSub>(cluster->cache()));
    channels[cluster->name()] = channels_.back().get();
  }
  for (const redis::CacheConfig& entry : config_.caches) {
    cluster::Cluster* cluster = find_cluster(entry.cluster);
    if (cluster == nullptr || !entry.has_endpoint) continue;
    auto endpoint = std::make_unique<redis::Endpoint>(
        entry.endpoint, cluster->cache(), entry.name, entry.ack, *channels[entry.cluster],
        tls_.server(entry.endpoint.tls), name_, runtime_.control().now(), log_.named("cache " + entry.name));
    auto added = add_stream_server(redis::stream_options(entry.endpoint), std::move(endpoint),
                                   log_.named("cache " + entry.name));
    if (!added) return std::move(added).error().within("caches: " + entry.name + ".endpoint.address");
  }
  return {};
}

// Without the customary place for its socket a node still serves; a place that was chosen has to work.
Result<void> Node::build_control() {
  const ControlConfig& config = config_.control;
  control_ = std::make_unique<admin::ControlServer>(runtime_, log_.named("control"));
  auto opened = config.enabled && !config.socket.empty() ? control_->listen(config.socket) : Result<void>();
  if (!opened && !config.is_default) return std::move(opened).error().within("control.socket");
  if (!opened)
    log_.warn("no control socket: kith members and its like cannot reach this node",
              {{"error", opened.error().message()}});
  serve_node(
      *control_,
      {.name = name_,
       .loop = runtime_.control(),
       .clusters = clusters_,
       .digests = digests_,
       .health = *this,
       .workers = workers_,
       .leave =
           [this] {
             (void)end(Aim::stop, {{"asked", "control socket"}});
           },
       .reload = [this] { return runtime::await_in(reload_scope_, reloader_.reload("control socket")); },
       .restart = [this] { return runtime::await_in(reload_scope_, restart()); }});
  admin::serve_events(*control_, runtime_.control(), clusters_);
  return {};
}

void Node::attach_control_plane() {
  const admin::ControlPlaneConfig& config = config_.control_plane;
  plane_->attach(find_cluster(config.storage.cluster), *control_, [this] {
    uint64_t requests = 0;
    for (const auto& worker : workers_) requests += worker->counters().requests.value();
    return requests;
  });
  metrics_.add_collector([this](metrics::Samples& out) { plane_->collect(out); });
  admin::serve_traffic(*control_, {.loop = runtime_.control(),
                                   .node_id = plane_->node_id(),
                                   .routes = [this] { return routes_; },
                                   .scrape = [this] { return scrape(); }});
  if (config_.admin.enabled || !config.server.master_key.empty())
    front_ = std::make_unique<admin::Front>(*plane_, *control_, *this, config_.admin.enabled,
                                            admin::serve_dashboard);
}

Result<void> Node::build_admin() {
  metrics_.add_collector([this](metrics::Samples& out) { collect_metrics(out); });
  if (!config_.admin.enabled) return {};
  auto scrape_there = [this] {
    return runtime::run_on<std::string>(admin_ports().loop, runtime_.control(), [this] { return scrape(); });
  };
  auto opened =
      admin::Listener::open(admin_ports(), config_.admin, tls_.server(config_.admin.tls),
                            {.health = *this,
                             .scrape = scrape_there,
                             .other_paths = front_ ? &workers_.front()->management_handler() : nullptr},
                            log_.named("admin"));
  if (!opened) return std::move(opened).error().within("admin.address");
  admin_ = std::move(*opened);
  return {};
}

void Node::collect_metrics(metrics::Samples& out) {
  const MonoTime now = runtime_.control().now();
  collect_node(config_, reloader_.outcome(), health(), out);
  platform::collect_process(started_, out);
  gateway::collect(*routes_, now, out);
  for (const auto& worker : workers_) gateway::collect(worker->counters(), out);
  for (const auto& cluster : clusters_) cluster::collect(*cluster, now, out);
  if (!sessions().is_elsewhere())
    out.gauge("sessions", "Sessions on this node, ended ones included until they would expire.", {},
              sessions().size());
}

runtime::Task<std::string> Node::scrape() {
  for (size_t i = 0; i < workers_.size(); ++i) {
    auto update = [worker = workers_[i].get()] { return worker->update_gauges(); };
    (void)co_await runtime::run_on<bool>(runtime_.control(), runtime_.worker(i), update);
  }
  co_return metrics_.scrape().text();
}

// Nodes that share sessions sign cookies with the same keys.
Result<std::shared_ptr<const state::CookieKeys>> Node::build_sessions() {
  using Store = gateway::SessionConfig::Store;
  const gateway::SessionConfig& session = config_.gateway.session;
  const crypto::Secret memory = std::move(memory_);
  if (session.store == Store::redis)
    return std::make_shared<const state::CookieKeys>(std::move(redis_.cookie_keys));
  const http::RoutingConfig& routing = config_.gateway.http.routing;
  if (routing.enabled) {
    routing_cluster_ = find_cluster(routing.cluster);
    if (routing_cluster_ == nullptr)
      return Error(Code::invalid, "http.routing.cluster.name: no running cluster '" + routing.cluster + "'",
                   Side::config);
  }
  if (session.store == Store::local) {
    local_sessions_ = state::make_local_session_store(session.local_capacity, session.idle_timeout,
                                                      session.max_per_user > 0);
    if (routing_cluster_ != nullptr)
      routed_sessions_ = std::make_unique<state::RoutedSessions>(*local_sessions_, routing_cluster_->self());
    if (auto former = unpack_sessions(memory.reveal())) {
      log_.info("sessions are taken over", {{"count", former->sessions.size()}});
      state::CookieKeys::List keys = {former->cookie_key};
      left_records_ = std::move(former->records);
      put_back(std::move(*former), *local_sessions_, runtime_.control());
      if (!routed_sessions_) return std::make_shared<const state::CookieKeys>(std::move(keys));
    }
    if (routed_sessions_) return routing_cluster_->cookie_keys();
    Bytes random(32);
    runtime_.control_ports().entropy.fill(random);
    return std::make_shared<const state::CookieKeys>(
        state::CookieKeys::List{crypto::Secret(std::move(random))});
  }
  session_cluster_ = find_cluster(session.cluster);
  if (session_cluster_ == nullptr)
    return Error(Code::invalid, "session.store.cluster.name: no running cluster '" + session.cluster + "'",
                 Side::config);
  // Whoever may be asked to forward a request has to read its cookie.
  auto cookie_keys = (routing_cluster_ != nullptr ? routing_cluster_ : session_cluster_)->cookie_keys();
  admin::name_sessions(*session_cluster_, cookie_keys);
  session_cluster_->counters().share(counters_);
  attempts_.on_stopped([cluster = session_cluster_](std::string_view limit, const IpAddress& client) {
    cluster->events().tell(Level::warn, "login.limited", {{"client_ip", client.text()}, {"limit", limit}});
  });
  return cookie_keys;
}

state::SessionStore& Node::build_global_revocations() {
  events_cluster_ = find_cluster(events_cluster_name(config_));
  if (events_cluster_ == nullptr) return session_store();
  global_revocations_ =
      std::make_unique<state::GlobalRevocations>(session_store(), events_cluster_->sessions());
  events_cluster_->on_marks([this] {
    runtime::Scope& scope = events_cluster_->scope();
    if (!scope.stopping()) scope.spawn(global_revocations_->end_watched(runtime_.control()));
  });
  return *global_revocations_;
}

Result<void> Node::build() {
  if (config_.control_plane.enabled) {  // first: the socket and the node key may be in the database's folder
    KITH_TRY(plane_, admin::ControlPlane::open(config_.control_plane, name_, runtime_.control_ports(),
                                               log_.named("admin")));
  }
  KITH_TRY_VOID(build_control());
  KITH_TRY_VOID(build_clusters());
  if (plane_) attach_control_plane();
  KITH_TRY_VOID(tls_.load(config_));
  KITH_TRY_VOID(build_caches());
  KITH_TRY(redis_, build_redis(config_, runtime_, tls_.clients(), log_));
  const gateway::SessionConfig& session = config_.gateway.session;
  counters_.on_full([log = log_] {
    log.warn("there are more clients and users than rate limits can count: new ones are not limited");
  });
  KITH_TRY(cookie_keys_, build_sessions());
  observed_sessions_ = std::make_unique<gateway::ObservedSessions>(build_global_revocations());
  stores_ = build_stores(config_, clusters_, redis_, plane_ ? &plane_->store() : nullptr,
                         runtime_.control_ports().entropy);
  state::restore_local_records(stores_->main().records, std::exchange(left_records_, {}),
                               runtime_.control().wall_now());
  KITH_TRY_VOID(build_workers());
  KITH_TRY_VOID(build_admin());
  if (control_) {
    auto token_age = [this] {
      Duration longest(0);
      for (const identity::ConnectorConfig& entry : config_.gateway.connectors)
        longest = std::max(longest, entry->bearer_max_age());
      return longest;
    };
    auto connectors = [this] {
      std::vector<std::string> names;
      for (const identity::ConnectorConfig& entry : config_.gateway.connectors)
        names.push_back(identity::connector_name(entry));
      return names;
    };
    admin::serve_sessions(
        *control_, {.loop = runtime_.control(),
                    .store = sessions(),
                    .cluster = session_cluster_,
                    .cookie_keys = cookie_keys_,
                    .connectors = connectors,
                    .longest = std::chrono::duration_cast<std::chrono::milliseconds>(session.max_timeout),
                    .token_age = token_age,
                    .events = events_cluster_,
                    .global = global_revocations_.get(),
                    .log = log_.named("sessions")});
    admin::serve_grants(*control_,
                        {runtime_.control(), sessions(), session_cluster_, log_.named("sessions")});
    std::vector<admin::CacheControl::Entry> caches;
    for (const redis::CacheConfig& entry : config_.caches) {
      const bool has_sessions = redis_.sessions && entry.name == session.redis_cache;
      if (auto redis = redis_.caches.find(entry.name); redis != redis_.caches.end())
        caches.push_back(
            {entry, nullptr, redis->second.get(), has_sessions ? redis_.sessions.get() : nullptr});
      if (auto* cluster = find_cluster(entry.cluster)) caches.push_back({entry, &cluster->cache()});
    }
    admin::serve_caches(*control_, {runtime_.control(), std::move(caches), log_.named("caches")});
  }

  if (session_cluster_ == nullptr && routing_cluster_ == nullptr) return {};
  std::vector<cluster::Worker> handlers;
  for (size_t i = 0; i < workers_.size(); ++i)
    handlers.push_back({&runtime_.worker(i), &workers_[i]->handler(), &workers_[i]->scope()});
  // Requests are taken from the members of one cluster; a node that does not route itself still takes them.
  cluster::Cluster* from = routing_cluster_ != nullptr ? routing_cluster_ : session_cluster_;
  from->hub().set_workers(std::move(handlers));
  return {};
}

Result<void> Node::build_workers() {
  KITH_TRY(routes_, gateway::make_routes(config_.gateway, place(), nullptr, stores_));
  sessions().observe(*routes_);
  const Serving serving{routes_, std::make_shared<const gateway::TlsContexts>(tls_.clients())};
  const auto setup = std::make_shared<const WorkerSetup>(
      WorkerSetup{.node_name = name_,
                  .workers = runtime_.worker_count(),
                  .sessions = sessions(),
                  .stores = *stores_,
                  .session_cluster = session_cluster_,
                  .routing_cluster = routing_cluster_,
                  .cookie_keys = cookie_keys_,
                  .limits = counters_,
                  .attempts = attempts_,
                  .health = *this,
                  .tls = tls_.http(),
                  .clients = std::make_shared<http::ClientConnections>(),
                  .is_short_of_memory = is_short_of_memory_,
                  .metrics = metrics_,
                  .management = front_.get(),
                  .has_management_on_main = front_ && !config_.admin.enabled,
                  .files = platform::raise_file_limit(),
                  .log = log_});
  const http::HttpConfig& http = config_.gateway.http;
  auto address = IpAddress::parse(http.host.empty() ? "::" : http.host);
  if (!address) return std::move(address).error().within("http.address");
  Endpoint at{*address, http.port};
  for (size_t i = 0; i < runtime_.worker_count(); ++i) {
    KITH_TRY(auto worker, Worker::make(runtime_.worker_ports(i), setup, serving, i == 0, at));
    at.port = worker->address().port;  // that the first one got
    workers_.push_back(std::move(worker));
  }
  return {};
}

// ---------------------------------------------------------------- running

gateway::Health Node::health() const {
  if (aim_ != Aim::serve) return gateway::Health::draining;
  if (!serving_) return gateway::Health::starting;
  for (const auto& cluster : clusters_) {
    const mesh::Refusal refusal = cluster->refusal();
    // A cluster that logins do not depend on fails alone: the node is degraded, and goes on.
    const bool is_secondary =
        session_cluster_ != nullptr && cluster.get() != session_cluster_ && cluster.get() != routing_cluster_;
    if (refusal != mesh::Refusal::none && is_secondary) continue;
    if (refusal == mesh::Refusal::unknown_key || refusal == mesh::Refusal::retired_key)
      return gateway::Health::key_refused;
    if (refusal != mesh::Refusal::none) return gateway::Health::refused;
    switch (cluster->phase()) {
      case cluster::Phase::syncing: return gateway::Health::syncing;
      case cluster::Phase::ready: break;
      case cluster::Phase::draining: return gateway::Health::draining;
      case cluster::Phase::left: return gateway::Health::left;
    }
    if (cluster->has_wrong_clock()) return gateway::Health::wrong_clock;
  }
  if (plane_ && !plane_->is_ready()) return gateway::Health::syncing;
  switch (standing().kind) {
    case cluster::Standing::Kind::serves: break;
    case cluster::Standing::Kind::standby: return gateway::Health::standby;
    case cluster::Standing::Kind::no_majority: return gateway::Health::no_majority;
  }
  return gateway::Health::up;
}

// The first cluster that does not let this node serve decides. A request can be forwarded to its leader
// only over the session cluster's links.
cluster::Standing Node::standing() const {
  MonoTime now = runtime_.control().now();
  for (const auto& cluster : clusters_) {
    cluster::Standing standing = cluster->standing(now);
    if (standing.kind == cluster::Standing::Kind::serves) continue;
    if (cluster.get() != session_cluster_) standing.leader.reset();
    return standing;
  }
  return {};
}

bool Node::fresh() const {
  return session_cluster_ == nullptr || session_cluster_->fresh(runtime_.control().now());
}

bool Node::degraded() const {
  return std::any_of(clusters_.begin(), clusters_.end(), [](const auto& cluster) {
    return cluster->degraded() || cluster->refusal() != mesh::Refusal::none;
  });
}

void Node::start() {
  for (auto& cluster : clusters_) cluster->start();
  if (plane_) plane_->start();
  control_->start();
  if (admin_) admin_ports().loop.post([this] { admin_->start(); });
  start_heartbeat();
  watch_memory();
  reloader_.watch(reload_scope_, config_);
  serving_ = true;
  for (const Endpoint& unused : runtime_.close_unused())
    log_.warn("a socket was handed to this node for an address where it does not listen",
              {{"address", unused.text()}});
  if (is_successor_) {
    reload_scope_.spawn(open_doors_when_ready());
  } else {
    open_doors();
  }
  // Last, since a signal may end what has to have begun.
  runtime_.control().on_signal({SIGTERM, SIGINT, SIGHUP, SIGUSR2}, [this](int signal) { on_signal(signal); });
  hold_signals_to_end(SIG_UNBLOCK);
  const http::HttpConfig& http = config_.gateway.http;
  log_.info("serving", {{"node", name_},
                        {"version", version()},
                        {"address", http.host + ":" + std::to_string(http.port)},
                        {"tls", tls_.http() != nullptr},
                        {"workers", workers_.size()},
                        {"apps", config_.gateway.apps.size()}});
}

void Node::open_doors() {
  for (size_t i = 0; i < workers_.size(); ++i) {
    Worker* worker = workers_[i].get();
    runtime_.worker(i).post([worker] { worker->start(); });
    for (auto& each : stream_servers_) {
      net::StreamServer* server = each.get();
      runtime_.worker(i).post([worker, server, i] { worker->scope().spawn(server->serve(i)); });
    }
  }
}

// Who connects meanwhile waits in the queues of the sockets, and would only hear that this node is not
// ready.
runtime::Task<void> Node::open_doors_when_ready() {
  runtime::Loop& loop = runtime_.control();
  const MonoTime latest = loop.now() + kLongestWait;
  while (health() == gateway::Health::syncing && loop.now() < latest) {
    const bool slept = co_await runtime::sleep(loop, kLook, reload_scope_.stop_token());
    if (!slept) co_return;
  }
  if (aim_ == Aim::serve) open_doors();
}

void Node::start_heartbeat() {
  const gateway::HealthConfig& health = config_.gateway.health;
  heartbeat_.reset();
  if (health.heartbeat)
    heartbeat_ =
        std::make_unique<Heartbeat>(runtime_.control(), health.heartbeat_interval, health.heartbeat_level,
                                    name_, std::string(version()), config_.version, log_.named("telemetry"));
}

void Node::watch_memory() {
  const uint64_t most = uint64_t{config_.gateway.http.server.max_memory_mib} << 20;
  memory_watch_.reset();
  if (most > 0) memory_watch_.emplace(runtime_.control(), most, is_short_of_memory_, log_.named("memory"));
}

int Node::run() {
  runtime_.start();
  runtime_.control().post([this] { start(); });
  runtime_.control().run();
  if (aim_ == Aim::restart) hold_signals_to_end(SIG_BLOCK);
  runtime_.stop();
  runtime_.join();
  return exit_status_;
}

// Both say in the log what became of it.
runtime::Task<void> Node::obey(int signal) {
  if (signal == SIGHUP) {
    (void)co_await reloader_.reload("SIGHUP");
  } else {
    (void)co_await restart();
  }
}

void Node::on_signal(int signal) {
  if (signal == SIGHUP || signal == SIGUSR2) {
    if (aim_ == Aim::serve) reload_scope_.spawn(obey(signal));
    return;
  }
  if (end(Aim::stop, {{"signal", signal}})) return;
  log_.warn("second signal: stopping at once");
  std::_Exit(128 + signal);
}

// False when that, or what cannot be taken back, has begun already.
bool Node::end(Aim how, Log::Fields why) {
  const Aim former = aim_;
  if (former == how || former == Aim::stop) return false;
  aim_ = how;
  if (former == Aim::restart) {
    log_.info("stopping, and not starting again", why);
    left_ = {};
  } else {
    log_.info("draining", why);
    control_scope_.spawn(shut_down());
  }
  return true;
}

// ---------------------------------------------------------------- a new configuration

runtime::Task<Result<Reloader::Taken>> Node::apply(Config fresh) {
  KITH_CO_TRY(Changes changes, compare(config_, fresh));
  KITH_CO_TRY_VOID(co_await serve_anew(changes.next));
  std::vector<std::string> refused = reload_clusters(fresh.clusters);
  const Config former = std::exchange(config_, std::move(changes.next));
  for (const auto& digests : digests_) digests->change(shared_digest(config_));
  if (config_.logger != former.logger) sink_->change(config_.logger);
  if (config_.gateway.health != former.gateway.health || config_.version != former.version) start_heartbeat();
  if (config_.gateway.http.server.max_memory_mib != former.gateway.http.server.max_memory_mib) watch_memory();
  log_.info("reloaded", {{"changed", changes.changed.empty() ? "nothing" : in_words(changes.changed)}});
  if (!changes.waiting.empty())
    log_.warn("some changes take effect at the next start only", {{"keys", in_words(changes.waiting)}});
  co_return Reloader::Taken{std::move(changes.changed), std::move(changes.waiting), std::move(refused)};
}

// Everything is made before anything is used: what cannot be made leaves all as it was.
runtime::Task<Result<void>> Node::serve_anew(const Config& next) {
  using Made = Result<std::shared_ptr<const gateway::Routes>>;
  KITH_CO_TRY(TlsProfiles::Renewal profiles, tls_.renew(next.gateway));
  std::function<Made()> make = [config = next.gateway, here = place(), former = routes_] {
    return gateway::make_routes(config, here, former.get(), former->stores);
  };
  runtime::Ports& ports = runtime_.control_ports();
  auto made = co_await runtime::run_in_pool<Made>(ports.loop, ports.pool, make);
  if (!made) co_return Error(Code::limit, "too much work at hand");
  KITH_CO_TRY(auto routes, std::move(*made));
  const Serving serving{routes, std::make_shared<const gateway::TlsContexts>(profiles.clients)};
  for (size_t i = 0; i < workers_.size(); ++i) {
    auto prepare = [worker = workers_[i].get(), serving] { return worker->prepare(serving); };
    auto prepared = co_await runtime::run_on<Result<void>>(ports.loop, runtime_.worker(i), prepare);
    if (prepared) continue;
    for (size_t with = 0; with < i; ++with)
      runtime_.worker(with).post([worker = workers_[with].get()] { worker->forget_prepared(); });
    co_return prepared;
  }

  tls_.take(std::move(profiles), next.gateway.http);
  for (size_t i = 0; i < workers_.size(); ++i)
    runtime_.worker(i).post([worker = workers_[i].get()] { worker->take_prepared(); });
  routes_ = std::move(routes);
  sessions().observe(*routes_);
  // After that on each loop: who hears that the configuration is taken over finds it everywhere.
  for (size_t i = 0; i < workers_.size(); ++i) {
    auto renew = [worker = workers_[i].get(), serving] { return worker->renew_checks(serving); };
    (void)co_await runtime::run_on<bool>(ports.loop, runtime_.worker(i), renew);
  }
  co_return Result<void>();
}

// Of clusters the pre-shared keys and admission. Returns what is refused, and why.
std::vector<std::string> Node::reload_clusters(const std::vector<cluster::ClusterConfig>& fresh) {
  std::vector<std::string> refused;
  for (const cluster::ClusterConfig& entry : fresh) {
    cluster::Cluster* running = find_cluster(entry.name);
    if (running == nullptr) continue;
    if (running->reload_admission(entry.admission))
      log_.info("admission reloaded", {{"cluster", entry.name}, {"banned", entry.admission.banned.size()}});
    auto reloaded = running->reload_keys(entry.psks);
    if (!reloaded) {
      log_.error("the new pre-shared keys are refused; the cluster goes on with those it has",
                 {{"cluster", entry.name}, {"error", reloaded.error().message()}});
      refused.push_back("the new pre-shared keys of cluster " + entry.name + ": " +
                        reloaded.error().message());
    } else if (*reloaded) {
      log_.info("pre-shared keys reloaded", {{"cluster", entry.name}, {"keys", entry.psks.size()}});
    }
  }
  return refused;
}

// ---------------------------------------------------------------- stopping

// The program that is there by now has to say first that it starts with the configuration that is there by
// now.
runtime::Task<Result<void>> Node::restart() {
  runtime::Ports& ports = runtime_.control_ports();
  std::function<Result<std::string>()> check = [arguments = check_]() -> Result<std::string> {
    if (arguments.empty())
      return Error(Code::invalid, "a configuration that came from standard input cannot be read again");
    return platform::run_program(platform::own_program(), arguments, kCheckTimeout);
  };
  auto checked = co_await runtime::run_in_pool<Result<std::string>>(ports.loop, ports.pool, check);
  if (!checked) checked.emplace(Error(Code::limit, "too much work at hand"));
  if (!*checked) {
    log_.error("not restarted: the node goes on as it is", {{"error", checked->error().message()}});
    co_return std::move(*checked).error();
  }
  if (!end(Aim::restart, {{"then", "restart"}})) co_return Error(Code::unavailable, "the node is stopping");
  co_return Result<void>();
}

// While requests go on being served, for each that is under way when the doors close keeps all others
// waiting: one at which none is that takes long. There may be none until the deadline.
runtime::Task<void> Node::wait_for_a_good_moment(MonoTime deadline) {
  runtime::Loop& loop = runtime_.control();
  for (;;) {
    MonoTime oldest = kNever;
    for (size_t i = 0; i < workers_.size(); ++i) {
      auto ask = [worker = workers_[i].get()] { return worker->oldest_request(); };
      oldest = std::min(oldest, co_await runtime::run_on<MonoTime>(loop, runtime_.worker(i), ask));
    }
    if (aim_ != Aim::restart || oldest > loop.now() - kShort || loop.now() >= deadline) co_return;
    co_await runtime::sleep(loop, kLook);
  }
}

runtime::Task<void> Node::stop_accepting_on(size_t index) {
  auto stop = [worker = workers_[index].get()] { return worker->stop_accepting(); };
  (void)co_await runtime::run_on<bool>(runtime_.control(), runtime_.worker(index), stop);
}

runtime::Task<void> Node::drain_on(size_t index, MonoTime deadline) {
  auto drain = [this, index, deadline] { return drain_worker(index, deadline); };
  (void)co_await runtime::run_on<bool>(runtime_.control(), runtime_.worker(index), drain);
}

runtime::Task<bool> Node::drain_worker(size_t index, MonoTime deadline) {
  runtime::Scope drains;
  for (auto& server : stream_servers_) drains.spawn(server->drain(index, deadline));
  drains.spawn(workers_[index]->drain(deadline));
  if (aim_ == Aim::restart) workers_[index]->end_streams();
  co_await drains.close();
  co_return true;
}

runtime::Task<bool> Node::stop_admin_listener() {
  co_await admin_->stop(admin_ports().loop.now() + kLeaveTimeout);
  co_return true;
}

runtime::Task<void> Node::shut_down() {
  runtime::Loop& loop = runtime_.control();
  // The status is down already; balancers get a moment to see it before connections are turned away.
  for (auto& cluster : clusters_) cluster->set_draining();
  co_await reload_scope_.close();
  control_->end_api_streams();
  const http::HttpConfig& http = config_.gateway.http;
  runtime_.worker(0).post([worker = workers_.front().get()] { worker->stop_checks(); });
  for (size_t i = 0; i < workers_.size(); ++i)
    runtime_.worker(i).post([worker = workers_[i].get()] { worker->part(); });
  co_await runtime::sleep(loop, http.drain_delay);
  if (aim_ == Aim::restart) co_await wait_for_a_good_moment(loop.now() + http.drain_timeout);
  if (aim_ == Aim::restart) left_.sockets = runtime_.keep_listening();
  MonoTime deadline = loop.now() + http.drain_timeout;
  runtime::Timer cut = loop.call_at(deadline, [this] {
    for (auto& cluster : clusters_) cluster->hub().reset_all();
  });
  // All, before anything ends: whoever then connects anew must not meet a worker that is ending, too.
  runtime::Scope doors;
  for (size_t i = 0; i < workers_.size(); ++i) doors.spawn(stop_accepting_on(i));
  co_await doors.close();
  runtime::Scope drains;
  for (size_t i = 0; i < workers_.size(); ++i) drains.spawn(drain_on(i, deadline));
  drains.spawn(tls_.close());
  co_await drains.close();
  for (auto& cluster : clusters_) {
    co_await cluster->leave(loop.now() + kLeaveTimeout);
    co_await cluster->stop();
  }
  if (aim_ == Aim::restart && local_sessions_)
    left_.memory = pack_sessions(*local_sessions_, cookie_keys_->current()->front(), loop.wall_now(),
                                 state::pack_local_records(stores_->main().records));
  heartbeat_.reset();
  memory_watch_.reset();
  auto stop_listener = [this] { return stop_admin_listener(); };
  if (admin_) (void)co_await runtime::run_on<bool>(loop, admin_ports().loop, stop_listener);
  co_await control_->stop(loop.now() + kLeaveTimeout);
  if (plane_) co_await plane_->stop();
  if (redis_.sessions) co_await redis_.sessions->stop();
  log_.info("stopped");
  runtime_.stop();
}

}  // namespace

int run_node(Config config, std::shared_ptr<platform::LineLog> sink, ConfigSource source) {
  Log log(sink, "node");
  // Until the node listens to them, and between two lives of this process, they must not end it.
  for (int signal : {SIGHUP, SIGUSR2}) std::signal(signal, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);  // a limit on the size of files fails the write, as a full disk does
  // The first process of a container would not even see those that it does not listen to.
  hold_signals_to_end(SIG_BLOCK);
  // Strangers may hold cluster::Doorkeeper::kMaxKnocking connections; the rest must be enough for all
  // others.
  if (size_t files = platform::raise_file_limit(); files < 4 * cluster::Doorkeeper::kMaxKnocking)
    log.warn("few connections can be open at a time: raise the limit of open files (LimitNOFILE)",
             {{"files", files}});
  platform::Handover before = platform::take_handover();
  // Each socket has a queue that one worker has to serve, also when there are fewer cores than before.
  const size_t workers =
      std::max(platform::usable_processors(), platform::most_of_one_address(before.sockets));
  const std::vector<std::string> again = source.run;
  std::optional<platform::Handover> left;
  {
    Node node(std::move(config), std::move(sink), std::move(source), workers, std::move(before));
    auto built = node.build();
    if (!built) {
      log.error("cannot start", {{"error", built.error().message()}});
      return 1;
    }
    const int status = node.run();
    left = node.left();
    if (!left) return status;
  }
  const Error failed = platform::become(platform::own_program(), again, std::move(*left));
  log.error("cannot start again", {{"error", failed.message()}});
  return 1;
}

}  // namespace kith::app
