#include "modes/mcp/stdio/process_pool.h"

namespace kith::modes::mcp::stdio {

Result<ProcessPtr> ProcessPool::start(Launch launch, ServerProcess::Listener on_notification) {
  if (scope_.stopping()) return Error(Code::unavailable, "The bridge is stopping.");
  size_t staying_count = 0;
  ProcessPtr spare;
  for (const ProcessPtr& process : processes_) {
    if (process->is_ending()) continue;
    ++staying_count;
    if (process->is_shared() && !process->is_busy() && (!spare || process->last_used() < spare->last_used()))
      spare = process;
  }
  if (staying_count >= file_.max_processes) {
    if (!spare) {
      log_.warn("no room for another process; raise maxProcesses", {{"server", launch.name}});
      return Error(Code::limit, "The server " + launch.name + " cannot start now, since its bridge runs " +
                                    std::to_string(staying_count) +
                                    " processes already (maxProcesses). Try again later.");
    }
    spare->end("made room for another");
  }
  auto process = std::make_shared<ServerProcess>(loop_, file_, log_, ++started_count_, std::move(launch),
                                                 std::move(on_notification));
  processes_.insert(process);
  scope_.spawn(run(process));
  return process;
}

Task<void> ProcessPool::run(ProcessPtr process) {
  // The caller makes its request first, so that a failure to start reaches it.
  co_await runtime::sleep(loop_, 0s);
  while (running_count_ >= file_.max_processes) co_await room_made_.wait_until(loop_, kNever);
  ++running_count_;
  co_await process->run();
  --running_count_;
  processes_.erase(process);
  room_made_.notify_all();
}

void ProcessPool::end_all_of(const ServerPtr& server, const std::string& reason) {
  for (const ProcessPtr& process : std::set(processes_))
    if (process->server() == server) process->end(reason);
}

Task<void> ProcessPool::close() {
  scope_.request_stop();
  for (const ProcessPtr& process : std::set(processes_)) process->end("was stopped with its bridge");
  co_await scope_.close();
}

}  // namespace kith::modes::mcp::stdio
