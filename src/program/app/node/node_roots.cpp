// Wires the root secrets to the clusters, the rows and the backups.
#include <filesystem>

#include "admin/backup/backups.h"
#include "app/configuration/cluster_file.h"
#include "app/node/node_parts.h"
#include "app/node/node_plans.h"
#include "config/level_rules.h"
#include "gateway/config.h"
#include "gateway/routes.h"
#include "roots/root_routes.h"
#include "roots/seal_watch.h"

namespace kith::app {
namespace {

// Each member's, since a node with local sessions has a root that it shares with nobody.
class RootsBackup final : public part::BackupPart {
 public:
  RootsBackup(roots::Roots& roots, std::string node_id)
      : BackupPart({.name = "roots", .stage = Stage::keys, .is_replicated = true}),
        roots_(roots),
        node_id_(std::move(node_id)) {}

  runtime::Task<Result<part::BackupPage>> read(std::string /*cursor*/) override {
    part::BackupPage page;
    page.items.emplace_back(roots_.exported().reveal_text());
    co_return page;
  }

  runtime::Task<Result<size_t>> merge(json::array items) override {
    if (items.size() != 1 || !items.front().is_string())
      co_return Error(Code::invalid, "the root secrets are malformed");
    const json::array before = roots_.describe();
    KITH_CO_TRY_VOID(roots_.merge(crypto::Secret(std::string_view(items.front().get_string()))));
    has_news_ = roots_.describe() != before;
    co_return has_news_ ? size_t{1} : size_t{0};
  }

  runtime::Task<std::vector<std::string>> confirm() override {
    if (!has_news_ && roots_.is_on_disk()) co_return std::vector<std::string>();
    runtime::Task<std::vector<std::string>> confirming = roots_.confirm();
    std::vector<std::string> lacking = co_await std::move(confirming);
    if (!roots_.is_on_disk()) lacking.push_back(node_id_);
    co_return lacking;
  }

 private:
  roots::Roots& roots_;
  const std::string node_id_;
  bool has_news_ = false;  // in the last merge
};

// Of the keys with which Roots::wrap() seals, the first. Any of the others would do as well.
std::string name_of_backup_key(const Config& config) {
  const std::string key = !config.control_plane.storage.key.empty()         ? "storage.keys.current"
                          : !config.control_plane.server.master_key.empty() ? "server.master_key"
                                                                            : "";
  for (const auto& [name, use] : config.secret_uses) {
    const auto is_it = [&key](const std::string& path) {
      return key.empty() ? path.starts_with("cluster") && path.find("psk") != std::string::npos : path == key;
    };
    if (std::ranges::any_of(use.keys, is_it))
      return std::string("the secret <")
          .append(name)
          .append(use.source == SecretUse::Source::file ? "> of secrets.yaml" : ">");
  }
  return key.empty() ? "the cluster's pre-shared key" : "the value of " + key;
}

// config_file: "" if the configuration is no file.
std::vector<std::string> names_of_needed_files(const Config& config, const std::string& config_file) {
  constexpr size_t kMaxNamedFiles = 12;  // for a note that people read
  std::vector<std::string> names;
  const auto add = [&names](const std::string& path) {
    if (!path.empty() && names.size() < kMaxNamedFiles && std::ranges::count(names, path) == 0)
      names.push_back(path);
  };
  if (config.has_cluster_file) add(std::filesystem::path(cluster_file_of(config_file)).filename().string());
  for (const http::TlsProfileConfig& profile : config.gateway.tls) std::ranges::for_each(profile.files, add);
  for (const auto& key : config.gateway.assertions.signing_keys) add(key.file);
  add(config.gateway.pages.logo_file);
  return names;
}

// The clusters' readiness includes the roots, since each cluster has its own.
class RootsPart final : public part::Part {
 public:
  RootsPart(const Config& running, std::string config_file, roots::Roots& roots, admin::ControlPlane* plane)
      : running_(running),
        config_file_(std::move(config_file)),
        roots_(roots),
        plane_(plane),
        seal_watch_(plane ? std::make_unique<roots::SealWatch>(*plane) : nullptr) {}

  void add_backup_parts(part::BackupParts& out) override {
    plane_->backups().wrap_keys_with(
        {.wrap = [this](ByteView key) { return roots_.wrap(key); },
         .unwrap = [this](std::string_view wrapped,
                          const std::vector<std::string>& former) { return roots_.unwrap(wrapped, former); },
         .name_key = [this] { return name_of_backup_key(running_); },
         .name_files = [this] { return names_of_needed_files(running_, config_file_); }});
    out.push_back(std::make_unique<RootsBackup>(roots_, plane_->node_id()));
  }
  void reload(const gateway::Routes& routes) override {
    follows_psk_ = !config::holds("signing_keys_outlive_psk", routes.config.compatibility);
    roots_.follow_psk(follows_psk_);
  }
  void start() override { roots_.start(); }
  bool is_degraded() const override { return roots_.is_degraded(); }
  void collect(metrics::Samples& out) const override {
    roots_.collect(out);
    if (seal_watch_) seal_watch_->collect(out);
  }
  void add_warnings(metrics::Warnings& out) const override {
    static constexpr metrics::WarningKind kOutlived{
        "roots_outlived_key", metrics::Severity::warning,
        "Run kith roots replace, with --now if the former key has leaked."};
    roots_.add_warnings(out);
    // In release 0.2.0 a new key ended the former signing keys, and a runbook for a leak may rely on that.
    if (follows_psk_ && roots_.has_outlived_a_key(true)) {
      out.push_back({kOutlived,
                     "a pre-shared key or the master key has changed, and the former signing keys are "
                     "still valid: run kith roots replace"});
    }
    if (seal_watch_) seal_watch_->add_warnings(out);
  }
  bool is_synced() const override { return !roots_.awaits_disk(); }
  runtime::Task<void> disconnect() override { return roots_.stop(); }

 private:
  const Config& running_;
  const std::string config_file_;
  roots::Roots& roots_;
  admin::ControlPlane* const plane_;                    // null: the node keeps no rows
  const std::unique_ptr<roots::SealWatch> seal_watch_;  // likewise
  bool follows_psk_ = false;
};

}  // namespace

void plan_roots(part::StartPlan& plan) { plan.files.add("roots"); }

void Node::build_roots() {
  const Log log = log_.named("roots");
  roots::Roots::Options options{.path = folder_.is_held() ? folder_.path("roots") : "", .node_name = name_};
  roots_ = std::make_unique<roots::Roots>(
      std::move(options), roots::configured_keys(config_.control_plane, config_.clusters, config_.clusters),
      runtime_.control_ports(), log);
  const cluster::Cluster* of_rows = plane_ ? clusters_.find(config_.control_plane.storage.cluster) : nullptr;
  for (const auto& cluster : clusters_.all)
    roots_->attach(*cluster, cluster.get() == of_rows ? &plane_->store() : nullptr);
  if (plane_ && of_rows == nullptr) roots_->attach_alone(plane_->store());
  clusters_.has_roots = [this](const cluster::Cluster& cluster) { return roots_->has_caught_up(cluster); };
  roots_part_ = std::make_unique<RootsPart>(config_, reloader_.source().file, *roots_, plane_.get());
  roots::serve_roots(*control_, {.roots = *roots_,
                                 .parts = parts_,
                                 .session = config_.gateway.session,
                                 .storage = config_.control_plane.storage,
                                 .plane = plane_.get(),
                                 .log = log});
}

}  // namespace kith::app
