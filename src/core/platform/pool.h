// A few threads for blocking or long work (password hashing, name look-ups). A thread starts when a job finds
// none free, and then stays, so a feature that is not used costs no thread.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <vector>

#include "runtime/ports.h"

namespace kith::platform {

class ThreadPool final : public runtime::Pool {
 public:
  // A full queue refuses work: the caller answers "busy" instead of piling up. So does a pool that has no
  // thread while the system refuses to start one.
  ThreadPool(size_t max_threads, size_t max_queued);
  ~ThreadPool() override;
  // Finishes what runs, drops what waits, takes no more. Before the loops that it answers go.
  void stop();

  bool submit(std::function<void()> work, runtime::Loop& loop, std::function<void()> done) override;

 private:
  struct Job {
    std::function<void()> work;
    runtime::Loop* loop;
    std::function<void()> done;
  };
  void add_thread();
  void run();

  const size_t max_threads_, max_queued_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<Job> queue_;
  size_t running_count_ = 0;
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace kith::platform
