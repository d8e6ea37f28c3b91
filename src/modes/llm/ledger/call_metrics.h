// Metrics of model calls, named as OpenTelemetry's GenAI semantic conventions (1.41) name them.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "metrics/cells.h"
#include "modes/llm/ledger/ledger.h"
#include "modes/llm/prices/price.h"

namespace kith::modes::llm {
class ModelSeries;
}

namespace kith::modes::llm::ledger {

// The conventions' well-known value, where it differs from our type of provider.
std::string_view conventional_provider(std::string_view type);

// Of one loop.
class CallMetrics {
 public:
  explicit CallMetrics(metrics::Cells& cells) : cells_(cells) {}

  // Of a call that went to a provider.
  void observe(const Call& call, const Outcome& outcome, const Usage* usage, const std::optional<Cost>& cost,
               MonoTime now);
  void count_refusal(std::string_view code);

 private:
  struct Series {
    std::string provider, model;
    std::shared_ptr<metrics::Cells> cells;  // its own, so that it can be freed alone
    metrics::Labels labels;
    metrics::Histogram *duration, *input_tokens, *output_tokens;
    metrics::Counter *cost, *unpriced;
    metrics::Histogram* first_chunk = nullptr;
  };
  Series& series(const Call& call, const Model& model, bool is_proven);
  void drop_ended(ModelSeries& of_node);
  std::shared_ptr<metrics::Cells> new_cells(const Call& call);

  metrics::Cells& cells_;
  std::map<std::string, Series, std::less<>> series_;
  std::string key_;
  uint64_t ended_revision_ = 0;
};

}  // namespace kith::modes::llm::ledger
