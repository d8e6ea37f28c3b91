// What batches were charged at their start and did not use (docs/formats/llm-objects.md). A count never goes
// down, so a refund raises the limit of its window. A node that has not heard of one errs on the safe side.
#pragma once

#include <map>
#include <span>

#include "metering/quota/hold.h"
#include "modes/llm/rows/kinds.h"

namespace kith::modes::llm {

// As it stands in a batch's record, and at the beginning of a refund's id.
std::string window_name(const metering::Window& window);

// Keeps the last names, since calls that follow each other are mostly charged to the same windows.
class WindowNames {
 public:
  // Of the shares of money, as window_name() gives them. They last until the next call.
  std::span<const std::string> of_budgets(std::span<const metering::Share> shares);

 private:
  std::vector<metering::Window> windows_;
  std::vector<std::string> names_;  // of those
};

// Of all batches in one window.
struct Refund {
  metering::Amount amount = 0;
  metering::Amount excess = 0;  // what they cost beyond their charge, which lowers the limit

  metering::Amount limit_of(metering::Amount budget) const {
    return metering::minus(metering::plus(budget, amount), excess);
  }
  metering::Amount spent_of(metering::Amount count) const {
    return metering::minus(metering::plus(count, excess), amount);
  }
};

// Kept up with the rows, which outlive it. For one thread.
class Refunds {
 public:
  explicit Refunds(const state::Rows& rows) : rows_(rows) {}

  Refund of(const metering::Window& window);

 private:
  const state::Rows& rows_;
  std::optional<uint64_t> revision_;
  std::map<std::string, std::vector<rows::RowPtr>, std::less<>> by_window_;
  std::map<metering::Window, Refund> sums_;  // of those that were asked for
};

}  // namespace kith::modes::llm
