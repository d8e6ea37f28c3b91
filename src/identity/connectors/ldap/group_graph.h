// Who is in which group, for all users at once: two searches instead of several for each user.
#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "identity/connectors/ldap/config.h"

namespace kith::identity::ldap {

inline constexpr size_t kMaxGroupDepth = 16;

// The normalized form, or the text itself where it is no DN.
std::string dn_key(const std::string& dn);

class GroupGraph {
 public:
  // groups: with their name, member, uniqueMember, memberUid and memberOf.
  GroupGraph(const GroupsConfig& config, const std::vector<SearchEntry>& groups);

  // The names of the user's groups. Groups may be members of each other in a cycle.
  std::vector<std::string> groups_of(const SearchEntry& user) const;

 private:
  using Index = std::unordered_map<std::string, std::vector<size_t>>;
  void add_parents(const SearchEntry& entry, std::vector<size_t>& out) const;

  const bool nested_;
  std::vector<std::string> names_;
  std::vector<std::vector<size_t>> parents_;  // of each group
  Index by_dn_, by_member_, by_member_uid_;
};

}  // namespace kith::identity::ldap
