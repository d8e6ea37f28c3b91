// Who may hold writes that this node's journal lacks.
//
// Problem: after a full stop, a node that had died earlier than the others has an old journal. If it starts
// alone it serves sessions that were revoked since, and cannot tell. Idea: the journal names the members of
// the moment. A node that starts waits for them, and is degraded until it has caught up with each. A member
// that leaves in order has handed everything over and is struck off, so the last node to stop waits for
// nobody. One that crashed or hung stays listed for a while: it may only have been cut off. Source: Skeen,
// "Determining the last process to fail" (1985).
#pragma once

#include <map>
#include <set>
#include <vector>

#include "journal/records.h"
#include "membership/core.h"

namespace kith::cluster {

class FormerMembers {
 public:
  using Member = journal::MembersRecord::Member;
  using Present = std::vector<membership::NodeRecord>;  // other members that are linked now
  static constexpr Duration kListedWhenGone = 1h;

  // recovered: from the journal. until: when every session in that journal has expired.
  FormerMembers(const std::vector<Member>& recovered, MonoTime until);

  // Those from the journal that this node has not caught up with, and that are not present.
  std::vector<Member> missing(const Present& present = {}) const;
  bool has_missing() const { return !awaited_.empty(); }
  // Whether this node and those it has caught up with are no majority of the former cluster.
  bool lacks_majority() const { return 2 * awaited_.size() >= former_size_ && has_missing(); }
  // This node has all that these have.
  void caught_up_with(const Present& present);
  // It has caught up with a cluster that was running, which knows better than the journal.
  void await_nobody(MonoTime now);

  void member_up(const membership::NodeRecord& record);
  void member_down(const NodeId& node, membership::DownReason why, MonoTime now);
  void forget(const NodeId& node);
  void expire(MonoTime now);

  // What the journal is to say, and whether that has changed since it was last taken.
  bool has_changed() const { return has_changed_; }
  journal::MembersRecord take_record();
  size_t size() const { return awaited_.size() + listed_.size(); }

 private:
  struct Listed {
    Member member;
    MonoTime until = kNever;  // of one that is gone
  };
  std::map<NodeId, Member> awaited_;
  std::map<NodeId, Listed> listed_;
  std::set<NodeId> settled_;  // each has stood for a former member, or for none, once
  const size_t former_size_;  // with this node
  const MonoTime await_until_;
  bool has_changed_ = true;
};

}  // namespace kith::cluster
