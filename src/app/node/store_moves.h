// Revocations and grants follow the operator's change of a store, a journal or a cluster's name
// (docs/decisions/0088-taking-access-away.md).
//
// Problem: each store has files of its own, so a node that starts with another one has forgotten what it
// revoked. Idea: the state folder notes where that state is. A start that finds it elsewhere merges the
// former place into the present one, and changes the note only when the disk has the result.
#pragma once

#include <map>
#include <optional>

#include "app/node/node_clusters.h"
#include "app/node/state_folder.h"
#include "platform/runtime.h"

namespace kith::app {

// A store goes by the name of its subfolder in the state folder.
inline constexpr std::string_view kLocalStore = "local";
std::string store_of_cluster(std::string_view cluster_name);

struct StoreLayout {
  std::string grants;  // the store that has them; "": Redis
  std::string marks;
  std::map<std::string, std::string> journals;  // of each store in use: the configured directory, or ""
  bool operator==(const StoreLayout&) const = default;
};

// On the control loop, once that runs.
class StoreMoves {
 public:
  // Before any journal is opened; blocks. Reads the former places, and flags a journal that may lack
  // revocations as damaged. The folder is held. The references outlive this.
  StoreMoves(const Config& running, const StateFolder& folder, platform::Runtime& machine,
             const NodeClusters& clusters, store::SessionTable& local_table, Log log);

  // In the turn in which the clusters start, and so before the node is ready. local: may be null.
  void start(cluster::StateJournal* local);
  runtime::Task<void> stop();

 private:
  struct Move {
    std::string from, to;
    bool has_grants = false;
  };

  std::string directory_of(const StoreLayout& layout, const std::string& store) const;
  std::optional<StoreLayout> read_note() const;
  StoreLayout guess_former_layout() const;
  void write_note(const StoreLayout& layout);
  void plan(const StoreLayout& former);
  bool read_former(const std::string& store, const std::string& directory);
  void flag_gap(const std::string& store, std::string_view why) const;
  cluster::Cluster* cluster_of(const std::string& store) const;
  store::SessionTable& table_of(const std::string& store) const;
  void carry(const Move& move);
  bool is_saved() const;
  void tend();
  runtime::Task<void> watch();

  const Config& config_;
  const StateFolder& folder_;
  platform::Runtime& runtime_;
  const NodeClusters& clusters_;
  store::SessionTable& local_table_;
  const Log log_;
  const StoreLayout layout_;
  const std::string marker_;  // beside the folder: this node has had revocations
  bool has_marker_;
  std::optional<StoreLayout> noted_;
  std::vector<Move> moves_;
  std::map<std::string, store::Tables> former_tables_;  // of places that the node no longer opens
  cluster::StateJournal* local_journal_ = nullptr;
  std::map<const cluster::Journal*, uint64_t> awaited_;  // the last write that was carried into each
  runtime::Scope scope_;
};

}  // namespace kith::app
