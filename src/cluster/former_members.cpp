#include "cluster/former_members.h"

#include <algorithm>

namespace kith::cluster {

FormerMembers::FormerMembers(const std::vector<Member>& recovered, MonoTime until)
    : former_size_(recovered.size() + 1), await_until_(until) {
  for (const Member& member : recovered) awaited_.emplace(member.id, member);
}

// A node without a key file has a new id at each start, so a present member with an unknown id stands for one
// former member of its name.
std::vector<FormerMembers::Member> FormerMembers::missing(const Present& present) const {
  std::map<NodeId, Member> left = awaited_;
  std::vector<std::string_view> new_names;
  for (const membership::NodeRecord& record : present)
    if (left.erase(record.id) == 0 && !settled_.contains(record.id)) new_names.push_back(record.name);
  std::vector<Member> out;
  for (auto& [id, member] : left) {
    const auto same = std::find(new_names.begin(), new_names.end(), member.name);
    if (same == new_names.end()) {
      out.push_back(std::move(member));
    } else {
      new_names.erase(same);
    }
  }
  return out;
}

void FormerMembers::caught_up_with(const Present& present) {
  if (awaited_.empty()) return;
  const std::vector<Member> still = missing(present);
  for (const membership::NodeRecord& record : present) settled_.insert(record.id);
  if (still.size() == awaited_.size()) return;
  awaited_.clear();
  for (const Member& member : still) awaited_.emplace(member.id, member);
  has_changed_ = true;
}

void FormerMembers::await_nobody(MonoTime now) {
  for (const auto& [id, member] : std::exchange(awaited_, {}))
    listed_.try_emplace(id, Listed{member, now + kListedWhenGone});
}

void FormerMembers::member_up(const membership::NodeRecord& record) {
  // A former incarnation under another id will not come back.
  has_changed_ |= std::erase_if(listed_, [&](const auto& each) {
                    const Listed& one = each.second;
                    return one.until != kNever && one.member.name == record.name && each.first != record.id;
                  }) > 0;
  has_changed_ |=
      listed_.insert_or_assign(record.id, Listed{{record.id, record.name, record.membership}}).second;
}

void FormerMembers::member_down(const NodeId& node, membership::DownReason why, MonoTime now) {
  const auto known = listed_.find(node);
  if (known == listed_.end()) return;
  known->second.until = now + kListedWhenGone;
  if (why != membership::DownReason::left) return;
  listed_.erase(known);
  has_changed_ = true;
}

void FormerMembers::forget(const NodeId& node) {
  has_changed_ |= awaited_.erase(node) + listed_.erase(node) > 0;
}

void FormerMembers::expire(MonoTime now) {
  has_changed_ |= std::erase_if(listed_, [now](const auto& each) { return each.second.until <= now; }) > 0;
  if (now < await_until_ || awaited_.empty()) return;
  awaited_.clear();
  has_changed_ = true;
}

journal::MembersRecord FormerMembers::take_record() {
  has_changed_ = false;
  journal::MembersRecord record;
  for (const auto& [id, member] : awaited_) record.members.push_back(member);
  for (const auto& [id, one] : listed_)
    if (!awaited_.contains(id)) record.members.push_back(one.member);
  if (record.members.size() > journal::MembersRecord::kMax)
    record.members.resize(journal::MembersRecord::kMax);
  return record;
}

}  // namespace kith::cluster
