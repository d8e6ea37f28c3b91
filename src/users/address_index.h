// Finds the records that may have an email address.
//
// Problem: each disable names the other accounts with the user's address, and reading every record for that
// keeps a core busy just when the disable spreads. Idea: four bytes for each record, by the leaves of the
// table. They are made at the first question, and again only for a leaf that has changed.
#pragma once

#include <bitset>

#include "rows/table.h"
#include "runtime/ports.h"

namespace kith::users {

// Of one loop.
class AddressIndex {
 public:
  // Both outlive this.
  AddressIndex(const rows::Table& table, runtime::Loop& loop) : table_(table), loop_(loop) {}

  // The rows of all records with this address in any case, and of a few others.
  runtime::Task<std::vector<rows::RowPtr>> candidates(std::string address);

 private:
  struct Leaf {
    uint64_t sum = 0;  // of the table's leaf that was read
    std::vector<uint32_t> hashes;
  };
  void read_leaf(uint16_t number);

  const rows::Table& table_;
  runtime::Loop& loop_;
  std::vector<Leaf> leaves_;
  // By a hash's last byte, the leaves that have such a hash. It spares a question most of the leaves' memory.
  std::vector<std::bitset<rows::kLeafCount>> leaves_by_byte_;
};

}  // namespace kith::users
