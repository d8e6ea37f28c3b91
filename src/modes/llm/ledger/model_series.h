// Ends the metric series of a model that is no longer in use. No IO.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <set>

#include "metrics/samples.h"

namespace kith::modes::llm {

class ModelSeries {
 public:
  // A model that its provider does not list can still be called, so only a long silence ends it.
  static constexpr Duration kIdleLifetime = 24h * 7;

  enum class Standing : uint8_t { listed, unlisted, removed };  // the last: its provider is gone
  using FindStanding = std::function<Standing(const std::string& provider, const std::string& model)>;

  // Whether the model may be a label. One count holds for all workers and through reloads. From any thread.
  bool admit(std::string_view provider, std::string_view model);
  // For each scrape. A model that ends gives its place back.
  void end_unused(metrics::Samples& samples, const FindStanding& standing, WallTime now);
  // As of the last scrape. The revision changes whenever a result does. From any thread.
  bool has_ended(const std::string& provider, const std::string& model);
  uint64_t revision() const { return revision_.load(); }

 private:
  struct Activity {
    double total = 0;  // of all its series; each call adds to it
    WallTime changed_at{};
    bool has_ended = false;
  };
  std::map<std::pair<std::string, std::string>, Activity> by_model_;
  std::mutex mutex_;
  std::set<std::pair<std::string, std::string>> admitted_, ended_;  // under the mutex
  std::atomic<uint64_t> revision_{0};
};

}  // namespace kith::modes::llm
