// Keeps a cluster's root secrets equal on its members, by the summaries and pulls of the rows room. They
// have a table and a service of their own, because a node without a database needs them too, and because
// administrative rows are exported and stored by earlier releases. On the control loop.
#pragma once

#include <atomic>
#include <map>

#include "cluster/cluster.h"
#include "rows/messages.h"

namespace kith::roots {

class RootExchange {
 public:
  // What a node says of itself in each summary.
  struct Holder {
    bool has_disk = false;
    bool is_saved = true;     // its disk, if it has one, holds all that its table does
    bool keeps_rows = false;  // only those that do exchange sealing roots
  };

  // Before the cluster starts. on_news is called when the table or a member has changed, from anywhere in
  // the cluster's work. The cluster and the table outlive this.
  RootExchange(cluster::Cluster& cluster, rows::Table& table, std::function<Holder()> self,
               std::function<void()> on_news);

  // To be called often. Until then, no row of a table that has changed is handed to anybody.
  void tend();

  // From any thread: whether this node has taken the roots of the members that it found when it started.
  bool has_caught_up() const { return has_caught_up_.load(); }
  bool is_busy() const;                                  // tend() is due within milliseconds
  std::vector<std::string> outdated() const;             // members of a release without root secrets
  bool knows_releases() const;                           // of every member, whether it is outdated
  bool has_seen_disk() const { return has_seen_disk_; }  // on any other member, ever
  bool has_saved_seals() const;  // whether a member's disk has this node's sealing roots
  // Members that have not saved what this node has, and nodes that are gone without having left.
  std::vector<std::string> waiting_for() const;

 private:
  struct Peer {
    std::string name;
    uint64_t incarnation = 0;
    bool is_linked = false, is_asking = false;
    bool was_pulled = false;
    int refusals = 0;  // of the service as unknown
    int tries = 0;     // since it last agreed
    std::optional<Holder> holder;
    rows::Digests digests;
    MonoTime due{};
  };

  void refresh();
  void check_catching_up();
  uint64_t revision() const;
  Bytes summary(bool is_reaction) const;
  void note_summary(Peer& peer, const rows::Summary& theirs);
  std::vector<rows::Kind> differing(const Peer& peer) const;
  bool agrees(const Peer& peer) const;
  runtime::Task<void> exchange(NodeId id);
  runtime::Task<Result<void>> compare_and_pull(NodeId id);
  runtime::Task<Result<Bytes>> ask(NodeId id, Bytes request);
  runtime::Task<Result<Bytes>> respond(NodeId from, Bytes message);

  cluster::Cluster& cluster_;
  rows::Table& table_;
  const std::function<Holder()> self_;
  const std::function<void()> on_news_;
  std::map<NodeId, Peer> peers_;
  uint64_t tended_revision_ = 0;
  bool has_seen_disk_ = false;
  std::atomic<bool> has_caught_up_{false};
};

}  // namespace kith::roots
