// The toy's part of a node: it counts greetings, with or without a control plane.
#pragma once

#include <atomic>

#include "base/log.h"
#include "part/part.h"

namespace kith::modes::toy {

class Tally final : public part::Part {
 public:
  explicit Tally(Log log) : log_(std::move(log)) {}

  void count_one() { ++count_; }  // from any thread

  void reload(const gateway::Routes& routes) override;
  void add_backup_parts(part::BackupParts& out) override;
  void start() override { log_.info("the tally starts"); }
  part::Readiness readiness() const override;
  void collect(metrics::Samples& out) const override;
  void add_warnings(metrics::Warnings& out) const override;
  runtime::Task<void> drain() override { return say("the tally drains"); }
  runtime::Task<void> leave(MonoTime /*deadline*/) override { return say("the tally leaves"); }
  runtime::Task<void> disconnect() override { return say("the tally disconnects"); }
  runtime::Task<void> stop() override { return say("the tally stops"); }

 private:
  runtime::Task<void> say(const char* step);

  const Log log_;
  std::atomic<uint64_t> count_{0};
  std::atomic<bool> is_closed_{false};
};

}  // namespace kith::modes::toy
