// The entries of all users and groups, with an equality index on every attribute, so that the cost of a
// login does not depend on their number.
//
// Translating filters for each kind of connector would give each its own gaps. A snapshot evaluates every
// filter in the same way, and makes a paging cookie a position that any node understands.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <span>

#include "base/time.h"
#include "modes/ldap/layout.h"

namespace kith::modes::ldap {

// Shared by all loops, and immutable once one of them reads it.
class Tree {
 public:
  // users: made by the layout. Of two with one DN, the first is kept.
  // former: the tree that this one replaces, or null. Entries that have not changed keep their time.
  Tree(std::shared_ptr<const Layout> layout, std::vector<Entry> users, const Tree* former = nullptr);
  // Gives the other entries their modifyTimestamp, which is not indexed. Does nothing the second time.
  void set_times(WallTime changed);

  const Layout& layout() const { return *layout_; }
  // The containers, the users, then the groups.
  const std::vector<Entry>& entries() const { return entries_; }
  std::span<const Entry> users() const {
    return std::span(entries_).subspan(layout_->containers().size(), user_count_);
  }
  // The same on all nodes where the same DNs have the same positions.
  uint32_t version() const { return version_; }

  struct Posting {
    uint32_t hash;
    uint32_t position;  // in entries()
    auto operator<=>(const Posting&) const = default;
  };
  // The entries that have the value, in order, and rarely others whose hash is the same.
  std::span<const Posting> lookup(const AttributeType* type, std::string_view key) const;
  // The position of the entry with that normalized DN.
  std::optional<size_t> find(std::string_view key) const;

 private:
  void build_index();
  void keep_times(const Tree& former);

  const std::shared_ptr<const Layout> layout_;
  std::vector<Entry> entries_;
  size_t user_count_ = 0;
  bool has_times_ = false;
  uint32_t version_ = 0;
  std::vector<Posting> postings_;  // sorted
  std::vector<uint32_t> buckets_;  // where the postings of each range of hashes begin
};

// The entries that one request sees: a tree's, and users from elsewhere with their groups.
class View {
 public:
  explicit View(std::shared_ptr<const Tree> tree) : tree_(std::move(tree)) {}

  const Tree& tree() const { return *tree_; }
  // Does nothing when there is an entry of that DN. Invalidates references to entries.
  void add_user(Entry user);

  // Positions below the size of the tree are the tree's.
  size_t size() const { return tree_->entries().size() + added_.size(); }
  // Null for a group whose place an added one has taken.
  const Entry* at(size_t position) const;
  std::optional<size_t> find(std::string_view key) const;
  // The nearest ancestor that exists, or "".
  std::string matched_dn(std::string_view key) const;

 private:
  void append(Entry entry);

  std::shared_ptr<const Tree> tree_;
  std::vector<Entry> added_;
  std::map<std::string, size_t, std::less<>> added_positions_;  // by normalized DN
  std::set<size_t> replaced_;
};

}  // namespace kith::modes::ldap
