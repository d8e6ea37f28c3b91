// Gives the backups what the control plane does not own: the root secrets and the session tables.
#include "admin/backup/table_parts.h"
#include "app/node/node_parts.h"

namespace kith::app {
namespace {

// Each member's, since a node with local sessions has a root that it shares with nobody.
class RootsPart final : public admin::BackupPart {
 public:
  RootsPart(roots::Roots& roots, std::string node_id)
      : BackupPart({.name = "roots", .stage = Stage::keys, .is_replicated = true}),
        roots_(roots),
        node_id_(std::move(node_id)) {}

  runtime::Task<Result<admin::BackupPage>> read(std::string /*cursor*/) override {
    admin::BackupPage page;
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

runtime::Task<bool> sync_journal(cluster::StateJournal* journal) {
  if (journal == nullptr) co_return false;
  co_return co_await journal->wait(true);
}

}  // namespace

void Node::build_backups() {
  admin::Backups& backups = plane_->backups();
  backups.wrap_keys_with(
      {.wrap = [this](ByteView key) { return roots_->wrap(key); },
       .unwrap = [this](std::string_view wrapped,
                        const std::vector<std::string>& former) { return roots_->unwrap(wrapped, former); }});
  backups.add(std::make_unique<RootsPart>(*roots_, plane_->node_id()));
  for (const auto& cluster : clusters_)
    admin::add_table_parts(backups, {.cluster = cluster.get(), .is_main = cluster.get() == session_cluster_});
  if (uses_local_records())
    admin::add_table_parts(backups, {.local = local_records_.get(),
                                     .is_main = session_cluster_ == nullptr,
                                     .is_alone = clusters_.empty(),
                                     .sync_local = [this] { return sync_journal(local_journal_.get()); }});
  concerns_.emplace_back([&backups](std::vector<std::string>& concerns) { backups.add_concerns(concerns); });
}

}  // namespace kith::app
