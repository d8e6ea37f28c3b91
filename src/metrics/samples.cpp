#include "metrics/samples.h"

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <limits>

#include "base/check.h"

namespace kith::metrics {

Samples::Series& Samples::series(Type type, std::string_view name, std::string_view help,
                                 const Labels& labels) {
  const std::string full = (name.starts_with("process_") ? "" : "kith_") + std::string(name);
  Family& family = families_.try_emplace(full, Family{type, std::string(help), {}}).first->second;
  KITH_CHECK(family.type == type);
  return family.series[labels];
}

void Samples::histogram(std::string_view name, std::string_view help, const Labels& labels,
                        const Histogram& cell) {
  Series& total = series(Type::histogram, name, help, labels);
  KITH_CHECK(total.counts.empty() || total.bounds == cell.bounds());
  total.bounds = cell.bounds();
  total.counts.resize(cell.counts().size());
  for (size_t i = 0; i < total.counts.size(); ++i) total.counts[i] += cell.counts()[i].value();
  total.value += cell.sum();
}

std::string Samples::text() const {
  using prometheus::MetricType;
  std::vector<prometheus::MetricFamily> out;
  for (const auto& [name, family] : families_) {
    const MetricType type = family.type == Type::counter ? MetricType::Counter
                            : family.type == Type::gauge ? MetricType::Gauge
                                                         : MetricType::Histogram;
    out.push_back({name, family.help, type, {}});
    for (const auto& [labels, total] : family.series) {
      prometheus::ClientMetric& metric = out.back().metric.emplace_back();
      for (const auto& [label, value] : labels) metric.label.push_back({label, value});
      // The serializer reads the member that the family's type names.
      metric.counter.value = metric.gauge.value = metric.histogram.sample_sum = total.value;
      for (size_t i = 0; i < total.counts.size(); ++i) {
        metric.histogram.sample_count += total.counts[i];
        const double bound =
            i < total.bounds.size() ? total.bounds[i] : std::numeric_limits<double>::infinity();
        metric.histogram.bucket.push_back({metric.histogram.sample_count, bound});
      }
    }
  }
  return prometheus::TextSerializer().Serialize(out);
}

}  // namespace kith::metrics
