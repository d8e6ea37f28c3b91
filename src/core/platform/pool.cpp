#include "platform/pool.h"

#include <csignal>
#include <system_error>

namespace kith::platform {

ThreadPool::ThreadPool(size_t max_threads, size_t max_queued)
    : max_threads_(max_threads), max_queued_(max_queued) {}

ThreadPool::~ThreadPool() { stop(); }

void ThreadPool::stop() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
    queue_.clear();
  }
  wake_.notify_all();
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
}

bool ThreadPool::submit(std::function<void()> work, runtime::Loop& loop, std::function<void()> done) {
  {
    std::lock_guard lock(mutex_);
    if (stopping_ || queue_.size() >= max_queued_) return false;
    if (threads_.size() < max_threads_ && threads_.size() <= running_count_ + queue_.size()) add_thread();
    if (threads_.empty()) return false;
    queue_.push_back({std::move(work), &loop, std::move(done)});
  }
  wake_.notify_one();
  return true;
}

// A thread inherits the signal mask of whoever starts it. It must take no signal that the main thread holds
// back later, as during a restart. The signals of its own faults stay open.
void ThreadPool::add_thread() {
  sigset_t held, before;
  sigfillset(&held);
  for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGABRT, SIGSYS}) sigdelset(&held, fault);
  ::pthread_sigmask(SIG_SETMASK, &held, &before);
  try {
    threads_.emplace_back([this] { run(); });
  } catch (const std::system_error&) {
    // At the system's limit of tasks the present threads do the work, and the next job tries again.
  }
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

void ThreadPool::run() {
  for (;;) {
    Job job;
    {
      std::unique_lock lock(mutex_);
      wake_.wait(lock, [this] { return stopping_ || !queue_.empty(); });
      if (stopping_) return;
      job = std::move(queue_.front());
      queue_.pop_front();
      ++running_count_;
    }
    job.work();
    job.work = nullptr;
    {
      // Before `done`, or a job that follows it would start another thread.
      std::lock_guard lock(mutex_);
      --running_count_;
    }
    job.loop->post(std::move(job.done));
  }
}

}  // namespace kith::platform
