#include "modes/ldap/tree.h"

#include <algorithm>
#include <map>
#include <unordered_set>

namespace kith::modes::ldap {
namespace {

uint32_t posting_hash(const AttributeType* type, std::string_view key) {
  const std::hash<std::string_view> hash;
  return static_cast<uint32_t>(hash(key) ^ hash(type->name));
}

size_t bucket_of(uint32_t hash, size_t count) { return (uint64_t{hash} * count) >> 32; }

}  // namespace

Tree::Tree(std::shared_ptr<const Layout> layout, std::vector<Entry> users)
    : layout_(std::move(layout)), entries_(layout_->containers()) {
  struct Group {
    Value dn;
    std::vector<Value> members;
  };
  std::map<std::string, Group> groups;
  std::unordered_set<std::string> seen;
  for (Entry& user : users) {
    if (!seen.insert(user.key).second) continue;
    if (const EntryAttribute* member_of = user.find(layout_->member_of)) {
      for (const Value& dn : member_of->values) {
        Group& group = groups[dn.key];
        if (group.members.empty()) group.dn = dn;
        group.members.push_back({user.dn, user.key});
      }
    }
    entries_.push_back(std::move(user));
  }
  for (auto& [key, group] : groups)
    entries_.push_back(layout_->make_group(group.dn, std::move(group.members)));
  build_index();
}

void Tree::build_index() {
  for (uint32_t position = 0; position < entries_.size(); ++position) {
    version_ = version_ * 31 + posting_hash(layout_->entry_dn, entries_[position].key);
    for (const EntryAttribute& attribute : entries_[position].attributes)
      for (const Value& value : attribute.values)
        postings_.push_back({posting_hash(attribute.type, value.key), position});
  }
  std::sort(postings_.begin(), postings_.end());
  const size_t count = postings_.size() / 4 + 1;
  buckets_.assign(count + 1, 0);
  for (const Posting& posting : postings_) ++buckets_[bucket_of(posting.hash, count) + 1];
  for (size_t i = 1; i <= count; ++i) buckets_[i] += buckets_[i - 1];
}

std::span<const Tree::Posting> Tree::lookup(const AttributeType* type, std::string_view key) const {
  const uint32_t hash = posting_hash(type, key);
  const size_t bucket = bucket_of(hash, buckets_.size() - 1);
  const Posting* const end = postings_.data() + buckets_[bucket + 1];
  const Posting* const first = std::lower_bound(postings_.data() + buckets_[bucket], end, Posting{hash, 0});
  return {first, std::upper_bound(first, end, Posting{hash, UINT32_MAX})};
}

std::optional<size_t> Tree::find(std::string_view key) const {
  for (const Posting& posting : lookup(layout_->entry_dn, key))
    if (entries_[posting.position].key == key) return posting.position;
  return std::nullopt;
}

void View::add_user(Entry user) {
  if (find(user.key)) return;
  const Layout& layout = tree_->layout();
  const size_t listed = tree_->entries().size();
  if (const EntryAttribute* member_of = user.find(layout.member_of)) {
    for (const Value& dn : member_of->values) {
      const std::optional<size_t> position = find(dn.key);
      std::vector<Value> members;
      if (position) members = at(*position)->find(layout.member)->values;
      members.push_back({user.dn, user.key});
      Entry group = layout.make_group(position ? Value{at(*position)->dn, dn.key} : dn, std::move(members));
      if (position && *position >= listed) {
        added_[*position - listed] = std::move(group);
        continue;
      }
      if (position) replaced_.insert(*position);
      append(std::move(group));
    }
  }
  append(std::move(user));
}

void View::append(Entry entry) {
  added_positions_.emplace(entry.key, size());
  added_.push_back(std::move(entry));
}

const Entry* View::at(size_t position) const {
  const std::vector<Entry>& listed = tree_->entries();
  if (position >= listed.size()) return &added_[position - listed.size()];
  return replaced_.contains(position) ? nullptr : &listed[position];
}

std::optional<size_t> View::find(std::string_view key) const {
  const auto added = added_positions_.find(key);
  return added != added_positions_.end() ? added->second : tree_->find(key);
}

std::string View::matched_dn(std::string_view key) const {
  for (key = protocol::parent_dn(key); !key.empty(); key = protocol::parent_dn(key))
    if (const auto position = find(key)) return at(*position)->dn;
  return "";
}

}  // namespace kith::modes::ldap
