#include "modes/llm/rows/refunds.h"

#include "modes/llm/rows/fields.h"

namespace kith::modes::llm {

std::string window_name(const metering::Window& window) {
  return std::to_string(window.ends_ms) + "-" + window.limit.hex();
}

std::span<const std::string> WindowNames::of_budgets(std::span<const metering::Share> shares) {
  size_t count = 0;
  for (const metering::Share& share : shares) {
    if (share.unit != metering::Unit::money) continue;
    if (count == windows_.size() || windows_[count] != share.window) {
      windows_.resize(count);
      names_.resize(count);
      windows_.push_back(share.window);
      names_.push_back(window_name(share.window));
    }
    ++count;
  }
  return std::span(names_).first(count);
}

Refund Refunds::of(const metering::Window& window) {
  if (const uint64_t revision = rows_.revision(kRefundKind); revision != revision_) {
    revision_ = revision;
    by_window_.clear();
    sums_.clear();
    for (const rows::RowPtr& row : rows_.list(kRefundKind))
      by_window_[row->id.substr(0, row->id.find('/'))].push_back(row);
  }
  if (by_window_.empty()) return {};
  if (const auto known = sums_.find(window); known != sums_.end()) return known->second;
  const auto refunds = by_window_.find(window_name(window));
  if (refunds == by_window_.end()) return {};
  Refund sum;
  for (const rows::RowPtr& row : refunds->second) {
    const json::object fields = state::fields_of(*row);
    sum.amount = metering::plus(sum.amount, count_at(fields, "amount"));
    sum.excess = metering::plus(sum.excess, count_at(fields, "excess"));
  }
  return sums_[window] = sum;
}

}  // namespace kith::modes::llm
