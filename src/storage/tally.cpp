#include "storage/tally.h"

#include <algorithm>

#include "storage/witness.h"

namespace kith::storage {
namespace {

// In the order of rows::wins. No sum overflows below 2^32 rows.
std::array<uint64_t, 4> version_of(const rows::Row& row) {
  return {row.generation, static_cast<uint64_t>(row.state), row.stamp >> 32, row.stamp & 0xffffffffU};
}

json::array tallies_to_json(const Tallies& tallies) {
  json::array list;
  for (const auto& [kind, tally] : tallies) {
    json::array numbers(tally.progress.begin(), tally.progress.end());
    numbers.insert(numbers.begin(), {json::value(static_cast<uint64_t>(kind)), json::value(tally.digest)});
    list.emplace_back(std::move(numbers));
  }
  return list;
}

Tallies tallies_in(const json::value* list) {
  Tallies tallies;
  if (list == nullptr || !list->is_array()) return tallies;
  for (const json::value& entry : list->get_array()) {
    if (!entry.is_array()) continue;
    const auto number = [&entry](size_t at) {
      return to_uint(entry.get_array().if_contains(at)).value_or(0);
    };
    if (number(0) == 0 || number(0) >= rows::kKindCount) continue;
    tallies[static_cast<rows::Kind>(number(0))] = {number(1), {number(2), number(3), number(4), number(5)}};
  }
  return tallies;
}

}  // namespace

void Tally::add(const rows::Row& row, uint64_t fingerprint) {
  digest += fingerprint;
  std::ranges::transform(progress, version_of(row), progress.begin(), std::plus<>());
}

void Tally::remove(const rows::Row& row, uint64_t fingerprint) {
  digest -= fingerprint;
  std::ranges::transform(progress, version_of(row), progress.begin(), std::minus<>());
}

Tally tally_of(const rows::Table& table, rows::Kind kind) {
  Tally tally;
  for (size_t leaf = 0; leaf < rows::kLeafCount; ++leaf)
    for (const rows::Table::Slot& slot : table.leaf(kind, static_cast<uint16_t>(leaf)))
      tally.add(*slot.row, slot.fingerprint);
  return tally;
}

void RowLoss::add(const RowLoss& more) {
  if (more.kinds.empty()) return;
  since_ms = more.since_ms;
  cause = more.cause;
  for (const auto& [kind, tally] : more.kinds) {
    const auto [known, is_new] = kinds.try_emplace(kind, tally);
    if (!is_new && known->second != tally)
      known->second = {0, std::max(known->second.progress, tally.progress)};
  }
}

uint64_t RowLoss::mask() const {
  uint64_t bits = 0;
  for (const auto& [kind, tally] : kinds) bits |= uint64_t{1} << static_cast<size_t>(kind);
  return bits;
}

RowWitness RowWitness::of(const json::object& statement) {
  return {.held = tallies_in(find(statement, "held")),
          .checkpoint = static_cast<int64_t>(find_uint(statement, "checkpoint").value_or(0)),
          .loss = {.since_ms = static_cast<int64_t>(find_uint(statement, "lost_ms").value_or(0)),
                   .cause = std::string(find_string(statement, "cause")),
                   .kinds = tallies_in(find(statement, "lost"))}};
}

json::object RowWitness::to_json() const {
  json::object statement;
  statement["held"] = tallies_to_json(held);
  statement["checkpoint"] = checkpoint;
  if (loss.kinds.empty()) return statement;
  statement["lost"] = tallies_to_json(loss.kinds);
  statement["lost_ms"] = loss.since_ms;
  statement["cause"] = loss.cause;
  return statement;
}

Tallies lost_kinds(const Tallies& held, const Tallies& found, bool is_damaged) {
  Tallies lost;
  for (const auto& [kind, tally] : held) {
    const Tally left = found.contains(kind) ? found.at(kind) : Tally();
    if (left.progress < tally.progress || (is_damaged && left.digest != tally.digest)) lost[kind] = tally;
  }
  return lost;
}

}  // namespace kith::storage
