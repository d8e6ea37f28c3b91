#include "identity/connectors/ldap/group_graph.h"

#include <set>

#include "identity/ldap/names.h"

namespace kith::identity::ldap {
namespace {

void append_indexed(const std::unordered_map<std::string, std::vector<size_t>>& index, const std::string& key,
                    std::vector<size_t>& out) {
  if (const auto found = index.find(key); found != index.end())
    out.insert(out.end(), found->second.begin(), found->second.end());
}

}  // namespace

std::string dn_key(const std::string& dn) {
  std::optional<Dn> parsed = parse_dn(dn);
  return parsed ? std::move(parsed->normalized) : std::string(dn);
}

GroupGraph::GroupGraph(const GroupsConfig& config, const std::vector<SearchEntry>& groups)
    : nested_(config.nested), names_(groups.size()), parents_(groups.size()) {
  for (size_t i = 0; i < groups.size(); ++i) {
    const SearchEntry& group = groups[i];
    if (const auto& names = group.values(config.name_attribute); !names.empty()) names_[i] = names.front();
    by_dn_[dn_key(group.dn)].push_back(i);
    for (const char* attribute : {"member", "uniqueMember"})
      for (const std::string& member : group.values(attribute)) by_member_[dn_key(member)].push_back(i);
    for (const std::string& uid : group.values("memberUid")) by_member_uid_[uid].push_back(i);
  }
  for (size_t i = 0; i < groups.size(); ++i) add_parents(groups[i], parents_[i]);
}

// Active Directory does not return `member` of a group with more than 1500 of them. Their memberOf says the
// same.
void GroupGraph::add_parents(const SearchEntry& entry, std::vector<size_t>& out) const {
  append_indexed(by_member_, dn_key(entry.dn), out);
  for (const std::string& group : entry.values("memberOf")) append_indexed(by_dn_, dn_key(group), out);
}

std::vector<std::string> GroupGraph::groups_of(const SearchEntry& user) const {
  std::vector<size_t> level;
  add_parents(user, level);
  for (const std::string& uid : user.values("uid")) append_indexed(by_member_uid_, uid, level);
  std::set<size_t> seen;
  std::set<std::string> names;
  for (size_t depth = 0; depth < (nested_ ? kMaxGroupDepth : 1) && !level.empty(); ++depth) {
    for (const size_t group : std::exchange(level, {})) {
      if (!seen.insert(group).second) continue;
      if (!names_[group].empty()) names.insert(names_[group]);
      level.insert(level.end(), parents_[group].begin(), parents_[group].end());
    }
  }
  return {names.begin(), names.end()};
}

}  // namespace kith::identity::ldap
