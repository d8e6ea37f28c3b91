// What this node keeps in its state folder without being configured to, and what it says when it cannot
// (docs/decisions/0046-state-folder.md).
#include <algorithm>

#include "app/node/node_parts.h"
#include "cluster/links/node_key.h"
#include "journal/file.h"
#include "roots/disk_key.h"
#include "state/local_records.h"

namespace kith::app {
namespace {

constexpr std::string_view kLocalJournal = "local";
// How long `kith status` tells of damage, which needs no repair but explains why users had to log in again.
constexpr auto kDamageShown = std::chrono::hours(24);

Duration longest_token(const gateway::GatewayConfig& config) {
  Duration longest(0);
  for (const identity::ConnectorConfig& entry : config.connectors)
    longest = std::max(longest, entry->bearer_max_age());
  for (const auto& [key, block] : config.blocks) longest = std::max(longest, block.mode->bearer_max_age());
  return longest;
}

// What a damaged key has sealed is lost either way.
Result<crypto::Secret> load_or_replace_key(const std::string& path, platform::Runtime& machine) {
  runtime::Ports& ports = machine.control_ports();
  auto key = roots::load_disk_key(path, ports.files, ports.entropy);
  if (key || key.error().code() != Code::invalid) return key;
  KITH_TRY_VOID(machine.disk().rename(path, path + ".unreadable"));
  return roots::load_disk_key(path, ports.files, ports.entropy);
}

}  // namespace

Result<crypto::Secret> Node::folder_key(std::string_view name) {
  return load_or_replace_key(folder_.path(name), runtime_);
}

// Files without their key are opened all the same, with one that fits none, so that they count as damaged.
cluster::StateJournalOptions Node::state_journal(std::string_view name) {
  cluster::StateJournalOptions options{.token_age = longest_token(config_.gateway)};
  if (!folder_.is_held() && !folder_.is_unreadable()) return options;
  runtime::Ports& ports = runtime_.control_ports();
  const std::string directory = folder_.path(name);
  auto key = folder_.is_held() ? load_or_replace_key(folder_.path("journal-key"), runtime_)
                               : Result<crypto::Secret>(Error(Code::io, folder_.problem()));
  if (key) {
    options.files = {.directory = directory, .key = std::move(*key)};
    return options;
  }
  state_problem_ = key.error().message();
  if (folder_.is_held() && !ports.files.exists(directory)) return options;
  Bytes random(journal::kSealKeyBytes);
  ports.entropy.fill(random);
  options.files = {.directory = directory, .key = crypto::Secret(std::move(random))};
  return options;
}

cluster::StateJournalOptions Node::state_journal(const cluster::ClusterConfig& entry) {
  if (!entry.journal.directory.empty()) return {.token_age = longest_token(config_.gateway)};
  return state_journal("cluster-" + http::encode_component(entry.name));
}

// A node key that the disk does not take costs the node its name among the members, and nothing else. Any
// other failure is a mistake in the configuration, which Cluster::open reports.
cluster::ClusterConfig Node::with_node_key(cluster::ClusterConfig entry) {
  runtime::Ports& ports = runtime_.control_ports();
  if (entry.node_key_file.empty() || ports.files.exists(entry.node_key_file)) return entry;
  const auto made =
      cluster::load_node_key(entry.node_key_file, ports.files, ports.entropy, log_.named("cluster"));
  if (made || (folder_.is_usable() && !is_disk_fault(made.error()))) return entry;
  log_.warn("the node key cannot be saved: this node has a new id at each start",
            {{"cluster", entry.name}, {"error", made.error().message()}});
  concerns_.emplace_back([why = made.error().message()](std::vector<std::string>& out) {
    out.push_back("The node key cannot be saved, so this node has a new id at each start: " + why + ".");
  });
  entry.node_key_file.clear();
  return entry;
}

void Node::keep_records(state::SessionStore& records) {
  const Bytes handed_over = std::exchange(left_records_, {});
  store::SessionTable* table = state::local_table(records);
  cluster::StateJournalOptions options;
  if (table != nullptr) options = state_journal(kLocalJournal);
  if (!options.files.directory.empty()) {
    local_journal_ = cluster::StateJournal::open(std::move(options), runtime_.disk(),
                                                 runtime_.control_ports(), *table, log_.named("journal"));
    // Its grants are this node's alone, but any member may have revoked their user.
    if (cluster::Cluster* events = events_cluster_) {
      local_journal_->withhold_while([events] { return events->may_lack_revocations(); });
      if (local_journal_->has_read_grants()) events->await_former_members_without_end();
    }
    state::keep_local_records(records, *local_journal_);
  }
  state::restore_local_records(records, handed_over, runtime_.control().wall_now());
  has_own_memory_ = !handed_over.empty();
  watch_state_folder();
}

// The former program's memory has all that its journal had.
void Node::start_keeping() {
  if (!local_journal_) return;
  local_journal_->start();
  (void)local_journal_->settle(has_own_memory_);
}

std::vector<const cluster::StateJournal*> Node::state_journals() const {
  std::vector<const cluster::StateJournal*> journals;
  if (local_journal_) journals.push_back(local_journal_.get());
  for (const auto& cluster : clusters_)
    if (cluster->state_journal() != nullptr) journals.push_back(cluster->state_journal());
  return journals;
}

// A disk that was full at the start may have room by now, which the journals know.
std::string Node::why_not_durable() const {
  const auto journals = state_journals();
  for (const cluster::StateJournal* journal : journals)
    if (!journal->failing().empty()) return journal->failing();
  if (!state_problem_.empty()) return state_problem_;
  return journals.empty() ? folder_.problem() : "";
}

void Node::watch_state_folder() {
  if (const std::string& why = folder_.is_usable() ? state_problem_ : folder_.problem(); !why.empty())
    log_.warn("the state folder cannot be written",
              {{"reason", why}, {"a_stop_loses", lost_at_a_stop(config_)}});
  metrics_.add_collector([this](metrics::Samples& out) {
    out.gauge("state_durable", "0 while the node cannot write to its state folder.", {},
              why_not_durable().empty());
  });
  concerns_.emplace_back([this](std::vector<std::string>& out) {
    if (const std::string why = why_not_durable(); !why.empty())
      out.push_back("The state folder cannot be written (" + why + "). A stop loses " +
                    lost_at_a_stop(config_) + ".");
    const bool is_recent = runtime_.control().wall_now() - started_ < kDamageShown;
    for (const cluster::StateJournal* journal : state_journals()) {
      if (journal->has_ended_all() && is_recent)
        out.push_back("The journal in " + journal->directory() +
                      " was damaged, so all grants and tokens from before the start were ended.");
      if (journal->is_withholding() && journal->has_read_grants())
        out.emplace_back(
            "Grants from before the start are refused until the former members are back, which may have "
            "revoked them. Start those members, or give them up with kith forget.");
    }
  });
}

}  // namespace kith::app
