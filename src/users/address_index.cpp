#include "users/address_index.h"

#include <algorithm>
#include <utility>

#include "identity/ldap/names.h"
#include "runtime/sync.h"
#include "users/user_rows.h"

namespace kith::users {
namespace {

constexpr size_t kAddressesPerTurn = 256;  // read before the loop gets to do something else
constexpr size_t kByteValues = 256;

uint32_t hash_of_address(std::string_view address) {
  return static_cast<uint32_t>(std::hash<std::string>()(identity::ldap::fold_case(address)));
}

}  // namespace

void AddressIndex::read_leaf(uint16_t number) {
  const std::vector<rows::Table::Slot> slots = table_.leaf(kUserRecords, number);
  Leaf& leaf = leaves_[number];
  for (const uint32_t hash : std::exchange(leaf, {}).hashes)
    leaves_by_byte_[hash % kByteValues].reset(number);
  leaf.hashes.reserve(slots.size());
  for (const rows::Table::Slot& slot : slots) {
    leaf.sum += slot.fingerprint;
    if (const std::optional<UserRecord> user = decode_user(slot.row->body, false))
      leaf.hashes.push_back(hash_of_address(user->email));
  }
  for (const uint32_t hash : leaf.hashes) leaves_by_byte_[hash % kByteValues].set(number);
}

runtime::Task<std::vector<rows::RowPtr>> AddressIndex::candidates(std::string address) {
  std::vector<rows::RowPtr> found;
  const uint32_t hash = hash_of_address(address);
  const rows::LeafSums sums = table_.leaf_sums(kUserRecords);
  leaves_.resize(rows::kLeafCount);
  leaves_by_byte_.resize(kByteValues);
  size_t read_count = 0;
  for (size_t i = 0; i < rows::kLeafCount; ++i) {
    const auto number = static_cast<uint16_t>(i);
    if (leaves_[i].sum != sums[i]) {
      read_leaf(number);
      read_count += leaves_[i].hashes.size();
    }
    if (leaves_by_byte_[hash % kByteValues][i] && std::ranges::count(leaves_[i].hashes, hash) > 0)
      for (rows::Table::Slot& slot : table_.leaf(kUserRecords, number)) found.push_back(std::move(slot.row));
    if (read_count < kAddressesPerTurn) continue;
    read_count = 0;
    (void)co_await runtime::sleep(loop_, 1us);
  }
  co_return found;
}

}  // namespace kith::users
