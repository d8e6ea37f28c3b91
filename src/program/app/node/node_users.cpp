// Wires the users to the stores, the clusters and the control plane.
#include "app/node/node_users.h"

#include <algorithm>
#include <cstdio>

#include "admin/losses.h"
#include "app/node/last_connectors.h"
#include "app/node/node_parts.h"
#include "app/node/node_plans.h"
#include "app/node/node_regions.h"
#include "app/node/row_watch.h"
#include "app/outbound_proxy.h"
#include "app/upgrade/earlier_run.h"
#include "base/text.h"
#include "config/level_rules.h"
#include "gateway/agent_servers.h"
#include "identity/connectors/continuity/config.h"
#include "platform/system.h"
#include "roots/disk_key.h"
#include "state/crowding.h"
#include "storage/row_tables.h"
#include "users/factor_kinds.h"
#include "users/user_backup.h"

namespace kith::app {
namespace {

constexpr metrics::WarningKind kUsersDeleted{
    "users_deleted", metrics::Severity::warning,
    "Check kith users list. Restore a backup or disable the users again, and run kith acknowledge."};
constexpr metrics::WarningKind kUsersUnsaved{"users_unsaved", metrics::Severity::critical,
                                             "Make room in the state folder, or make it writable."};

std::vector<std::string> ways_to(const gateway::GatewayConfig& config, const std::string& connector) {
  std::vector<std::string> names;
  for (const identity::ConnectorConfig& entry : config.connectors) {
    const auto* continuity = dynamic_cast<const identity::ContinuityConfig*>(entry.get());
    if (continuity == nullptr && entry->name == connector) names.insert(names.begin(), connector);
    if (continuity != nullptr && std::ranges::count(continuity->idps, connector) > 0)
      names.push_back(entry->name);
  }
  // A mode that verifies tokens itself stands for their issuers.
  if (const auto block = config.blocks.find(connector);
      block != config.blocks.end() && block->second.mode->bearer_max_age() > Duration(0))
    names.push_back(connector);
  return names;
}

runtime::Task<void> follow_statuses(NodeUsers& users, runtime::Loop& loop) {
  const std::stop_token stop = users.scope.stop_token();
  RowWatch changes(loop);
  changes.watch(users.store.rows());
  for (bool goes_on = true, was_ready = false; goes_on;) {
    const bool is_ready = users.store.is_ready();
    if (users.disabled.refresh()) {
      co_await users.sessions->end_watched(loop);
      co_await users.control->end_under_late_blocks(was_ready);
    }
    was_ready = is_ready;
    goes_on = co_await changes.wait(is_ready, stop);
  }
}

// A node with a control plane has this route for all that it may lose.
runtime::Task<admin::ControlReply> accept_lost_users(users::UserStore& store, std::string node_name) {
  json::object opened;
  if (store.loss()) {
    runtime::Task<Result<void>> accepting = store.accept_loss();
    const Result<void> accepted = co_await std::move(accepting);
    if (!accepted) co_return admin::failure_of(accepted.error());
    opened[node_name].emplace_array().emplace_back("users");
  }
  admin::ControlReply reply;
  reply.body["opened"] = std::move(opened);
  reply.body["missing_nodes"].emplace_array();
  co_return reply;
}

// Checks the users' database as the start does once it has opened it. Release 0.3.0 keeps no note of its
// connectors.
Result<void> rehearse_renames(const Config& config, const part::StateFiles& state) {
  if (!refuses_renames(config) || has_release_0_3_run(config.state_path)) return {};
  const users::ConnectorTypes last = read_last_connectors(state.path(kConnectorsNote));
  const std::string database = state.path("users.db"), key_file = state.path("users-key");
  platform::SystemFiles files;
  if (last == users::types_of(config.gateway.connectors) || !files.exists(key_file)) return {};
  platform::SystemEntropy entropy;
  const Result<crypto::Secret> key = roots::load_disk_key(key_file, files, entropy);
  const auto connection = storage::connect_beside_writer(database);
  if (!key || !connection) return {};
  rows::Table table;
  const auto merge = [&table](rows::RowPtr row, uint64_t /*fingerprint*/) { table.merge(std::move(row)); };
  (void)storage::scan_rows(connection->get(), merge, *key);  // the start too goes by the intact rows
  return users::check_renames(table, last, config.gateway.connectors);
}

}  // namespace

void NodeUsers::reload(const gateway::Routes& routes) {
  factors.reload(routes.config.connectors);
  spellings.reload(routes.config);
  records.consult(provisioning != nullptr ? provisioning : routes.stores->service<gateway::Provisioning>(),
                  routes.config.connectors, routes.config.compatibility);
}

void NodeUsers::add_backup_parts(part::BackupParts& out) { users::add_user_parts(out, store); }

void NodeUsers::start() {
  store.start();
  scope.spawn(follow_statuses(*this, loop));
}

part::Readiness NodeUsers::readiness() const {
  if (store.is_ready()) return {};
  return {part::Health::syncing, "users", "the members' users have not been fetched yet"};
}

void NodeUsers::collect(metrics::Samples& out) const {
  out.gauge("users", "User records.", {}, store.table().count(users::kUserRecords));
  if (reports_loss) admin::collect_failing_closed(out, "users", store.loss().has_value());
}

void NodeUsers::add_keyed_values(part::KeyedValues& out) const {
  if (store.rows().table().count(users::kFactors) > 0)
    out.push_back(
        {.name = "secrets of one-time codes",
         .after_routine = "stay valid",
         .after_leak = "stay valid. Run kith users reset-factors if a disk or a backup has leaked"});
}

void NodeUsers::add_warnings(metrics::Warnings& out) const {
  factors.add_warnings(out);
  spellings.add_warnings(out);
  // A disk that is full or read-only is told of for the whole folder.
  if (store.rows().unsaved() > 0 && !store.rows().failure().empty())
    out.push_back({kUsersUnsaved, "Changes to users cannot be saved: " + store.rows().failure()});
  if (const auto loss = store.loss(); loss && reports_loss)
    out.push_back({admin::kStateLost, admin::sentence_of("users", *loss)});
}

runtime::Task<void> NodeUsers::leave(MonoTime /*deadline*/) {
  co_await scope.close();
  co_await store.leave();
}

void NodeUsers::watch_loss(admin::ControlPlane* plane, admin::RouteTable& table, const std::string& node_name,
                           const Log& log) {
  if (plane != nullptr) {
    plane->losses().add({.name = "users",
                         .look = [this] { return store.loss(); },
                         .accept = [this] { return store.accept_loss(); },
                         .pack = [this] { return store.pack_loss(); },
                         .take = [this](const json::object& packed, bool) { store.take_loss(packed); }});
    return;
  }
  table.on("POST /v1/storage/accept-loss",
           [this, node_name](const admin::ControlRequest&) { return accept_lost_users(store, node_name); });
  reports_loss = true;
  if (const auto loss = store.loss())
    log.error("stored state is missing", {{"detail", admin::sentence_of("users", *loss)}});
}

void plan_users(const Config& config, part::StartPlan& plan) {
  plan.files.add("users-key");
  plan.files.add_database("users.db");
  plan.files.add_optional(kConnectorsNote);  // only the names of its files are read
  plan.dry_runs.emplace_back([&config, files = plan.files] { return rehearse_renames(config, files); });
}

state::SessionStore& Node::build_users(state::SessionStore& sessions) {
  users::UserStore::Options options;
  options.is_out_of_reach = folder_.is_unreadable();
  if (folder_.is_held() || options.is_out_of_reach) {
    options.path = folder_.path("users.db");
    options.marker = config_.state_path + ".has-disabled-users";
    // Release 0.3.0 lets an operator empty the folder, and the marker file would keep the user store failing
    // closed.
    runtime::Files& files = runtime_.control_ports().files;
    if (!config::holds("deleted_state_is_damage", config_.gateway.compatibility) && folder_.is_held() &&
        !files.exists(options.path) && !files.exists(options.path + ".witness") &&
        std::remove(options.marker.c_str()) == 0)
      incidents_.report(kUsersDeleted, "the users' database of " + name_ + " was gone at " +
                                           format_rfc3339(runtime_.control().wall_now()) +
                                           ". Unless a member has them, disabled users are admitted again");
    options.key = folder_.is_held() ? journals_.folder_key("users-key")
                                    : Result<crypto::Secret>(Error(Code::io, folder_.problem()));
  }
  options.node_name = name_;
  options.check_folder = [this] {
    return folder_.is_held() ? StateFolder::check(config_.state_path) : Error(Code::io, folder_.problem());
  };
  options.audit_retention = config_.control_plane.storage.audit_retention;
  const Reach reach = reach_of(config_);
  for (const std::string& name : reach.users)
    if (cluster::Cluster* cluster = clusters_.find(name)) options.clusters.push_back(cluster);
  if (reach.has_border) options.all_regions = clusters_.events;
  if (!reach.users_cache.empty()) options.redis = redis_rows_options(config_, tls_.clients(), name_, "users");
  const Log log = log_.named("users");
  users_ = std::make_shared<NodeUsers>(std::move(options), runtime_.control_ports(), log);
  users_->control.emplace(users::UserAdmin::Parts{
      .loop = runtime_.control(),
      .store = users_->store,
      .disabled = users_->disabled,
      .records = users_->records,
      .ways_to = [this](const std::string& connector) { return ways_to(config_.gateway, connector); },
      .is_provisioned =
          [this](const std::string& connector) {
            return std::ranges::any_of(config_.gateway.connectors,
                                       [&](const identity::ConnectorConfig& entry) {
                                         return entry->name == connector && entry->scim;
                                       });
          },
      .routes = [this] { return routes_; },
      .has_separate_stores = clusters_.events != nullptr,
      .unreached = unreached_by_statuses(config_),
      .log = log,
      .plane = plane_.get()});
  if (plane_) plane_->set_users(users_->records);
  users_->factors.audit_in(plane_.get());
  users_->access_requests.emplace(*users_->control, runtime_.control_ports().entropy, counts_.counters,
                                  sessions_.cookie_keys);
  users_->outbox.emplace(
      runtime_.control_ports(), tls_.clients(),
      http::make_client(runtime_.control_ports(), {.proxy = outbound_proxy().value_or(nullptr)}),
      log_.named("mail"));
  users_->own.emplace(*users_->control, runtime_.control_ports().entropy).serve(*control_);
  users_->memberships.emplace(*users_->control).serve(*control_);
  users_->watch_loss(plane_.get(), *control_, name_, log);
  return users_->sessions.emplace(sessions, users_->disabled);
}

void Node::offer_services(state::Stores& stores) {
  state::ServicesByType services = plane_ ? plane_->services() : state::ServicesByType();
  services.insert(mode_parts_.services().begin(), mode_parts_.services().end());
  services[typeid(identity::PasswordPool)] = &password_pool_;
  services[typeid(gateway::OtherRegions)] = &regions_->others;
  services[typeid(state::Rehearsal)] = &identity_->own_generation().rehearsal();
  services[typeid(http::BodyBudget)] = &body_budget_;
  services[typeid(identity::ProviderClock)] = &provider_clock_;
  services[typeid(metrics::CellPool)] = &metrics_.pool();
  services[typeid(state::Crowding)] = stores.service<state::Crowding>();
  auto& choices = stores.own(std::make_unique<gateway::ChoiceSupport>());
  choices.is_on_all_nodes = [this] {
    return std::ranges::all_of(clusters_.all,
                               [](const auto& one) { return one->all_speak(cluster::kRelease04Version); });
  };
  services[typeid(gateway::ChoiceSupport)] = &choices;
  services[typeid(identity::LoginLog)] = &login_log_;
  services[typeid(identity::OwnUsers)] = static_cast<identity::OwnUsers*>(&users_->own->directory());
  services[typeid(gateway::Mailer)] = static_cast<gateway::Mailer*>(&*users_->outbox);
  services[typeid(gateway::PasswordPages)] = static_cast<gateway::PasswordPages*>(&*users_->own);
  services[typeid(gateway::AccountSection)] = static_cast<gateway::AccountSection*>(&*users_->own);
  services[typeid(gateway::Memberships)] = static_cast<gateway::Memberships*>(&*users_->memberships);
  services[typeid(gateway::AccessRequests)] =
      static_cast<gateway::AccessRequests*>(&*users_->access_requests);
  services[typeid(users::OwnService)] = &*users_->own;
  services[typeid(identity::Users)] = static_cast<identity::Users*>(&users_->records);
  services[typeid(admin::KnownUsers)] = static_cast<admin::KnownUsers*>(&users_->records);
  services[typeid(users::UserControl)] = static_cast<users::UserControl*>(&*users_->control);
  services[typeid(admin::FindSubjects)] = &stores.own(std::make_unique<admin::FindSubjects>(
      std::bind_front(&users::UserAdmin::find_subjects, &*users_->control)));
  stores.set_rows(stores.rows(), std::move(services));
  stores.decorate_records([this](state::SessionStore& records) {
    return std::make_unique<users::WithoutDisabledUsers>(records, users_->disabled);
  });
}

}  // namespace kith::app
