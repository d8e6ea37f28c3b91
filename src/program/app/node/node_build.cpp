// Wires the parts of a node from its configuration.
#include <algorithm>
#include <cstdlib>

#include "admin/audit_copies.h"
#include "admin/backup/backups.h"
#include "admin/cache_control.h"
#include "admin/dashboard.h"
#include "admin/dashboard_link.h"
#include "admin/event_control.h"
#include "admin/grant_control.h"
#include "admin/history/routes.h"
#include "admin/session_control.h"
#include "admin/traffic_control.h"
#include "app/configuration/in_container.h"
#include "app/configuration/keys.h"
#include "app/configuration/sources.h"
#include "app/node/former_database.h"
#include "app/node/last_connectors.h"
#include "app/node/node_parts.h"
#include "app/node/node_plans.h"
#include "app/node/node_regions.h"
#include "app/node/node_users.h"
#include "app/records/size_part.h"
#include "app/serving/left_sessions.h"
#include "app/serving/node_stores.h"
#include "app/status/audit_outputs.h"
#include "app/version.h"
#include "base/text.h"
#include "cluster/links/node_key.h"
#include "config/level_rules.h"
#include "platform/limits.h"
#include "runtime/sync.h"
#include "versions/stream_gate.h"

namespace kith::app {
namespace {

// Returns the arguments that name this node to kubectl, or "" if it is no pod of the chart. A pod without a
// service account's files has its namespace only in the name by which it finds the others.
std::string pod_for_kubectl(const Config& config, const config::Surroundings& around) {
  if (!is_pod_of_chart(around)) return "";
  std::string pod = around.env("KITH_NODE_NAME").value_or("");
  if (pod.empty() || config.clusters.empty() || config.clusters.front().srv.names.empty()) return pod;
  const std::vector<std::string_view> labels = split(config.clusters.front().srv.names.front(), '.');
  // _membership._tcp.SERVICE.NAMESPACE.svc.DOMAIN
  return labels.size() > 4 && labels[4] == "svc" ? "-n " + std::string(labels[3]) + " " + pod : pod;
}

// On a busy machine a healthy node can be silent for seconds (tools/harness/timers.py).
std::optional<Duration> silence_for_tests() {
  const char* text = std::getenv("KITH_TEST_SILENCE_SECONDS");
  const uint64_t seconds = parse_u64(text != nullptr ? text : "").value_or(0);
  if (seconds == 0 || seconds > 3600) return std::nullopt;
  return std::chrono::seconds(static_cast<int64_t>(seconds));
}

Result<void> check_renames_since_last_run(const std::string& note, const rows::Table& user_rows,
                                          const Config& config, const Log& log) {
  Result<void> kept = users::check_renames(user_rows, read_last_connectors(note), config.gateway.connectors);
  if (kept || refuses_renames(config)) return kept;
  log.warn(kept.error().message());
  return {};
}

}  // namespace

Result<void> Node::build_clusters() {
  if (!config_.clusters_enabled) return {};
  runtime::Ports& ports = runtime_.control_ports();
  KITH_TRY(auto passing_key, cluster::load_node_key("", ports.files, ports.entropy, log_));
  const auto digest = shared_digest(config_);
  const std::optional<uint64_t> incarnation = journals_.next_incarnation();
  bool several = config_.clusters.size() > 1;
  for (const cluster::ClusterConfig& entry : config_.clusters) {
    if (entry.disabled) continue;
    const gateway::SessionConfig& session = config_.gateway.session;
    store::SessionLimits limits{.idle_timeout = session.idle_timeout, .has_reserve = true};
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
        .disk = &journals_.disk(),
        .state_journal = journals_.state_journal(entry),
        .members_file =
            folder_.is_held() ? folder_.path("members-" + http::encode_component(entry.name)) : "",
        .keeps_rows = plane_ && config_.control_plane.storage.cluster == entry.name,
        .limits = limits,
        // What others put there is here, too, also when this node has no use for it.
        .cache_limits = cache_mib > 0 ? store::CacheLimits{cache_mib << 20} : store::CacheLimits{},
        .cookie_memory = config_.gateway.session.max_timeout,
        .doorkeeper = doorkeeper_,
        .node_label = plane_ ? plane_->node_id() : std::string(),
    };
    options.incarnation = incarnation;
    options.silence = silence_for_tests();
    options.guards_members_writes = [this] {
      return config::holds("refused_writes_are_damage", config_.gateway.compatibility);
    };
    options.founders = identity_->founders_of(entry);
    options.generations = &identity_->own_generation();
    Log log = log_.named(several ? "cluster " + entry.name : "cluster");
    KITH_TRY(auto opened, cluster::Cluster::open(journals_.with_node_key(entry), std::move(options), ports,
                                                 std::move(log)));
    clusters_.digests.push_back(std::make_unique<ConfigDigests>(*opened, digest));
    clusters_.successions.push_back(std::make_unique<cluster::Succession>(*opened, [this] {
      const part::Readiness found = life_.readiness();
      return std::string(found.health == part::Health::standby ? "" : found.reason);
    }));
    clusters_.peers.push_back(opened.get());
    clusters_.all.push_back(std::move(opened));
  }
  return {};
}

Result<void> Node::add_stream_server(const net::StreamOptions& options,
                                     std::unique_ptr<net::StreamHandler> handler, const Log& log) {
  std::vector<runtime::Ports*> loops;
  loops.reserve(runtime_.worker_count());
  for (size_t i = 0; i < runtime_.worker_count(); ++i) loops.push_back(&runtime_.worker_ports(i));
  if (versions_) handler = versions::gate_by_policies(std::move(handler), life_);
  KITH_TRY(auto server, net::StreamServer::bind(options, loops, std::move(handler), log));
  workers_.stream_servers.push_back(std::move(server));
  return {};
}

Result<void> Node::build_caches() {
  std::map<std::string, redis::PubSub*> channels;
  for (auto& cluster : clusters_.all) {
    redis::Executor::serve(cluster->cache());
    channels_.push_back(std::make_unique<redis::PubSub>(cluster->cache()));
    channels[cluster->name()] = channels_.back().get();
  }
  for (const redis::CacheConfig& entry : config_.caches) {
    cluster::Cluster* cluster = clusters_.find(entry.cluster);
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
  const auto expect_one_less = [this] {
    if (size_) size_->expect_one_less();
  };
  serve_node(*control_, {name_, runtime_.control(), life_, clusters_, workers_, parts_, expect_one_less});
  return {};
}

Result<void> Node::attach_control_plane() {
  const admin::ControlPlaneConfig& config = config_.control_plane;
  const admin::PresentRoutes routes = [this] { return routes_; };
  KITH_TRY_VOID(plane_->attach(clusters_.find(config.storage.cluster), *control_, routes, [this] {
    uint64_t requests = 0;
    for (const auto& worker : workers_.all) requests += worker->counters().requests.value();
    return requests;
  }));
  plane_->backups().keep_generation_in(*identity_);
  if (plane_->cluster() != nullptr) plane_->keep(std::make_unique<admin::AuditCopies>(*plane_));
  auto history = std::make_unique<admin::History>(*plane_);
  plane_->offer<gateway::History>(*history);
  plane_->offer<admin::History>(*history);
  admin::serve_history(*control_, *history);
  plane_->keep(std::move(history));
  auto link = std::make_unique<admin::DashboardLink>(
      *plane_, config_.admin, config_.gateway.url,
      pod_for_kubectl(config_, system_surroundings(runtime_.control_ports().files)));
  plane_->offer<gateway::DashboardLink>(*link);
  plane_->keep(std::move(link));
  plane_->watch_members([this] { return clusters_.other_configurations(); });
  plane_->watch_withdrawals([this](const NodeId& member) { return clusters_.withdrawn.is_said_by(member); });
  admin::serve_traffic(*control_, {.loop = runtime_.control(),
                                   .node_id = plane_->node_id(),
                                   .routes = routes,
                                   .scrape = [this] { return reports_->scrape(); }});
  if (config_.admin.enabled || !config.server.master_key.empty())
    front_ = std::make_unique<admin::Front>(*plane_, *control_, life_, config_.admin.enabled,
                                            admin::serve_dashboard);
  return {};
}

Result<void> Node::build_admin() {
  if (!config_.admin.enabled) return {};
  auto scrape_there = [this] {
    return runtime::run_on<std::string>(admin_ports().loop, runtime_.control(),
                                        [this] { return reports_->scrape(); });
  };
  auto opened =
      admin::Listener::open(admin_ports(), config_.admin, tls_.server(config_.admin.tls),
                            {.health = life_,
                             .scrape = scrape_there,
                             .other_paths = front_ ? &workers_.first().management_handler() : nullptr},
                            log_.named("admin"));
  if (!opened) return std::move(opened).error().within("admin.address");
  admin_ = std::move(*opened);
  return {};
}

// The commands of the control socket on sessions, grants and caches.
void Node::serve_state() {
  const gateway::SessionConfig& session = config_.gateway.session;
  auto connectors = [this] {
    std::vector<std::string> names;
    names.reserve(config_.gateway.connectors.size());
    for (const identity::ConnectorConfig& entry : config_.gateway.connectors)
      names.push_back(identity::connector_name(entry));
    for (const auto& [key, block] : config_.gateway.blocks)
      if (block.mode->bearer_max_age() > Duration(0)) names.push_back(key);
    return names;
  };
  auto find_present = [this](const gateway::Identities& identities) {
    auto find = [worker = &workers_.first(), identities] { return worker->find_present(identities); };
    return runtime::run_on<gateway::Identities>(runtime_.control(), runtime_.worker(0), std::move(find));
  };
  const admin::FindSubjects find_subjects = [this](std::string connector, std::string name) {
    return users_->control->find_subjects(std::move(connector), std::move(name));
  };
  const auto is_reset = [this](const identity::Identity& login) {
    return users_->factors.is_from_before_reset(login, WallTime::max());
  };
  const admin::UserSessions of_users = admin::serve_sessions(
      *control_, {.loop = runtime_.control(),
                  .store = *observed_sessions_,
                  .cluster = clusters_.sessions,
                  .cookie_keys = sessions_.cookie_keys,
                  .connectors = connectors,
                  .longest = std::chrono::duration_cast<std::chrono::milliseconds>(session.max_timeout),
                  .token_age = [this] { return longest_token(config_.gateway); },
                  .confirmer = *sessions_.confirmer,
                  .global = sessions_.global_revocations.get(),
                  .find_present = find_present,
                  .find_subjects = find_subjects,
                  .is_reset = is_reset,
                  .log = log_.named("sessions")});
  users_->control->serve(*control_, of_users);
  admin::serve_grants(*control_, {runtime_.control(), *observed_sessions_, clusters_.sessions,
                                  *sessions_.confirmer, log_.named("sessions"), find_subjects});
  admin::serve_status_routes(*control_, admin_extensions(), [this] { return routes_; });
  std::vector<admin::CacheControl::Entry> caches;
  for (const redis::CacheConfig& entry : config_.caches) {
    const bool has_sessions = sessions_.redis.sessions && entry.name == session.redis_cache;
    if (auto redis = sessions_.redis.caches.find(entry.name); redis != sessions_.redis.caches.end())
      caches.push_back(
          {entry, nullptr, redis->second.get(), has_sessions ? sessions_.redis.sessions.get() : nullptr});
    if (auto* cluster = clusters_.find(entry.cluster)) caches.push_back({entry, &cluster->cache()});
  }
  admin::serve_caches(*control_, {runtime_.control(), std::move(caches), log_.named("caches")});
}

void Node::build_reports() {
  reports_.emplace(NodeReports::Needs{.running = config_,
                                      .name = name_,
                                      .started = started_,
                                      .ports = runtime_.control_ports(),
                                      .life = life_,
                                      .parts = parts_,
                                      .metrics = metrics_,
                                      .reloader = reloader_,
                                      .routes = routes_,
                                      .workers = workers_,
                                      .clusters = clusters_,
                                      .sessions = *observed_sessions_,
                                      .logins = login_log_,
                                      .level = *level_,
                                      .rows = plane_ ? &plane_->store().table() : nullptr,
                                      .identity = *identity_,
                                      .incidents = *known_incidents_});
}

Result<void> Node::build() {
  report_former_database(config_, is_successor_, incidents_, log_);
  build_level();
  read_records();
  if (config_.control_plane.enabled) {  // first: the socket and the node key may be in the database's folder
    KITH_TRY(plane_, admin::ControlPlane::open(config_.control_plane, name_, admin_extensions(),
                                               runtime_.control_ports(), log_.named("admin")));
    plane_->report_to(incidents_);
  }
  begin_with_version();
  KITH_TRY_VOID(build_control());
  journals_.find_former_stores();
  KITH_TRY_VOID(build_clusters());
  for (const auto& cluster : clusters_.all) level_->attach(*cluster);
  admin::serve_events(*control_, runtime_.control(), clusters_.peers);
  serve_records();
  serve_newcomers();
  build_roots();
  if (plane_) KITH_TRY_VOID(attach_control_plane());
  const part::FindStateFile find_file = [this](std::string_view name) {
    const std::string path = folder_.path(name);
    return folder_.is_held() ? path : std::string();
  };
  for (const admin::Extension* mode : admin_extensions())
    if (mode->add_parts != nullptr)
      KITH_TRY_VOID(mode->add_parts(mode_parts_, runtime_.control_ports(), find_file, log_));
  KITH_TRY_VOID(tls_.load(config_));
  KITH_TRY_VOID(build_caches());
  KITH_TRY(sessions_.redis, build_redis(config_, runtime_, tls_.clients(), log_));
  KITH_TRY_VOID(sessions_.open(*roots_));
  if (clusters_.sessions != nullptr) {
    attempts_.on_stopped([cluster = clusters_.sessions](std::string_view limit, const IpAddress& client) {
      cluster->events().tell(Level::warn, "login.limited", {{"client_ip", client.text()}, {"limit", limit}});
    });
  }
  observed_sessions_ = std::make_unique<gateway::ObservedSessions>(build_users(sessions_.with_revocations()));
  const std::string connectors_note = folder_.is_held() ? folder_.path(kConnectorsNote) : "";
  KITH_TRY_VOID(check_renames_since_last_run(connectors_note, users_->store.table(), config_, log_));
  const std::shared_ptr<state::Stores> stores =
      build_stores(config_, clusters_.all, sessions_.redis, plane_.get(), *sessions_.local_records,
                   runtime_.control_ports().entropy);
  stores_ = stores;
  put_back_cache(sessions_.left_records, stores_->main().cache, runtime_.control());
  journals_.keep_records(std::exchange(sessions_.left_records, {}), plane_.get());
  build_regions();
  offer_services(*stores);
  cluster::Cluster* of_rows = plane_ ? clusters_.find(config_.control_plane.storage.cluster) : nullptr;
  counts_.share(clusters_.sessions != nullptr ? clusters_.sessions : of_rows, runtime_.control().wall_now(),
                log_);
  build_reports();
  KITH_TRY(telemetry_, reports_->make_exporter(log_.named("telemetry")));
  if (plane_ && config_.telemetry.audit.is_on()) {
    KITH_TRY(auto outputs, make_audit_outputs(config_.telemetry.audit, *plane_, telemetry_.get()));
    plane_->keep(std::move(outputs));
  }
  KITH_TRY_VOID(build_workers());
  KITH_TRY_VOID(build_acme());
  KITH_TRY_VOID(build_mode_listeners());
  KITH_TRY_VOID(build_admin());
  serve_state();
  serve_versions();
  reports_->serve(*control_);
  if (plane_) serve_dashboard_routes();
  list_parts();
  const auto follow_reload = [this] {
    level_->follow_reload();
    regions_->follow_reload();
    follow_secrets();
  };
  reloads_.emplace(NodeReloads{config_, routes_, tls_, workers_, *observed_sessions_, parts_, clusters_,
                               *roots_, versions_.get(), *control_, vitals_, *reports_, *sink_,
                               users_->store.table(), connectors_note, runtime_.control(), reloader_.pool(),
                               log_, follow_reload});
  note_connectors(connectors_note, users::types_of(config_.gateway.connectors));

  std::vector<cluster::Worker> handlers;
  handlers.reserve(workers_.all.size());
  for (size_t i = 0; i < workers_.all.size(); ++i)
    handlers.push_back({&runtime_.worker(i), &workers_.all[i]->handler(), &workers_.all[i]->scope()});
  if (regions_->others.rows) clusters_.events->hub().set_workers(handlers);  // for calls with personal keys
  // Requests are taken from the members of one cluster; a node that does not route itself still takes them.
  cluster::Cluster* from = clusters_.routing != nullptr ? clusters_.routing : clusters_.sessions;
  if (from != nullptr) from->hub().set_workers(std::move(handlers));
  return {};
}

Result<void> Node::build_mode_listeners() {
  for (const gateway::App& app : routes_->apps) {
    for (const gateway::ModeListener& listener : app.mode->listeners()) {
      auto added = add_stream_server(listener.options, listener.make_handler(tls_.server(listener.tls)),
                                     log_.named(app.config.name));
      if (!added) return std::move(added).error().within(app.config.name);
    }
  }
  return {};
}

void plan_routes(const Config& config, part::StartPlan& plan) {
  plan.dry_runs.emplace_back([&config]() -> Result<void> {
    KITH_TRY_VOID(gateway::make_routes(config.gateway, place_of(config)));
    return {};
  });
}

Result<void> Node::build_workers() {
  KITH_TRY(routes_, gateway::make_routes(config_.gateway, place_of(config_), nullptr, stores_));
  observed_sessions_->observe(*routes_);
  const Serving serving{routes_, std::make_shared<const gateway::TlsContexts>(tls_.clients())};
  const auto setup = std::make_shared<const WorkerSetup>(WorkerSetup{
      .node_name = name_,
      .workers = runtime_.worker_count(),
      .sessions = *observed_sessions_,
      .stores = *stores_,
      .session_cluster = clusters_.sessions,
      .routing_cluster = clusters_.routing,
      .cookie_keys = sessions_.cookie_keys,
      .limits = counts_.counters,
      .strict_limits = counts_.shared_with != nullptr ? &counts_.shared_with->counters() : nullptr,
      .attempts = attempts_,
      .health = life_,
      .tls = tls_.http(),
      .clients = std::make_shared<http::ClientConnections>(),
      .is_short_of_memory = vitals_.is_short_of_memory(),
      .metrics = metrics_,
      .tracer = telemetry_ ? telemetry_->tracer() : nullptr,
      .management = front_.get(),
      .has_management_on_main = front_ && !config_.admin.enabled,
      .files = platform::raise_file_limit(),
      .log = log_,
      .control = runtime_.control()});
  const http::HttpConfig& http = config_.gateway.http;
  auto address = IpAddress::parse(http.host.empty() ? "::" : http.host);
  if (!address) return std::move(address).error().within("http.address");
  Endpoint at{*address, http.port};
  for (size_t i = 0; i < runtime_.worker_count(); ++i) {
    KITH_TRY(auto worker, Worker::make(runtime_.worker_ports(i), setup, serving, i == 0, at));
    at.port = worker->address().port;  // that the first one got
    workers_.all.push_back(std::move(worker));
  }
  return {};
}

}  // namespace kith::app
