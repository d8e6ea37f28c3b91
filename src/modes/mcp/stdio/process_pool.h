// All processes of a bridge, of which at most `maxProcesses` exist at a time.
#pragma once

#include <set>

#include "modes/mcp/stdio/server_process.h"
#include "runtime/scope.h"

namespace kith::modes::mcp::stdio {

class ProcessPool {
 public:
  ProcessPool(platform::IoLoop& loop, const BridgeFile& file, Log log)
      : loop_(loop), file_(file), log_(std::move(log)) {}

  // The process takes requests at once, and starts when those that are ending have made room. An unused
  // process for lists gives way, but that of a conversation never does: its state would be lost.
  Result<ProcessPtr> start(Launch launch, ServerProcess::Listener on_notification);
  void end_all_of(const ServerPtr& server, const std::string& reason);
  // Ends all processes, and completes when they are gone.
  Task<void> close();

 private:
  Task<void> run(ProcessPtr process);

  platform::IoLoop& loop_;
  const BridgeFile& file_;
  const Log log_;
  std::set<ProcessPtr> processes_;
  size_t running_count_ = 0;
  uint64_t started_count_ = 0;
  runtime::Event room_made_;
  runtime::Scope scope_;
};

}  // namespace kith::modes::mcp::stdio
