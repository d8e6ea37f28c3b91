#include "modes/llm/ledger/model_series.h"

namespace kith::modes::llm {
namespace {

constexpr size_t kMaxLabelledModels = 500;

std::pair<std::string, std::string> provider_and_model_in(const metrics::Labels& labels) {
  std::pair<std::string, std::string> found;
  for (const auto& [name, value] : labels) {
    if (name == "provider") found.first = value;
    if (name == "gen_ai_request_model") found.second = value;
  }
  return found;
}

}  // namespace

bool ModelSeries::admit(std::string_view provider, std::string_view model) {
  const std::pair<std::string, std::string> key(provider, model);
  const std::lock_guard lock(mutex_);
  if (admitted_.size() < kMaxLabelledModels) admitted_.insert(key);
  return admitted_.contains(key);
}

bool ModelSeries::has_ended(const std::string& provider, const std::string& model) {
  const std::lock_guard lock(mutex_);
  return ended_.contains({provider, model});
}

void ModelSeries::end_unused(metrics::Samples& samples, const FindStanding& standing, WallTime now) {
  decltype(by_model_) present;
  decltype(ended_) ended;
  for (const auto& family : samples.families()) {
    for (const auto& [labels, series] : family.second.series) {
      const auto key = provider_and_model_in(labels);
      if (!key.first.empty() && !key.second.empty()) present[key].total += series.value;
    }
  }
  for (auto& [key, activity] : present) {
    const auto former = by_model_.find(key);
    const bool is_idle = former != by_model_.end() && activity.total <= former->second.total;
    activity.changed_at = is_idle ? former->second.changed_at : now;
    const Standing found = standing(key.first, key.second);
    activity.has_ended = found == Standing::removed ||
                         (found == Standing::unlisted && now - activity.changed_at >= kIdleLifetime);
    if (activity.has_ended) ended.insert(key);
  }
  {
    const std::lock_guard lock(mutex_);
    for (const auto& key : ended) admitted_.erase(key);
    if (ended != ended_) ++revision_;
    ended_ = std::move(ended);
  }
  by_model_ = std::move(present);
  samples.erase_if([this](const metrics::Labels& labels) {
    const auto found = by_model_.find(provider_and_model_in(labels));
    return found != by_model_.end() && found->second.has_ended;
  });
}

}  // namespace kith::modes::llm
