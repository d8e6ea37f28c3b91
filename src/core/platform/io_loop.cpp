#include "platform/io_loop.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <algorithm>

#include "platform/io_loop_impl.h"
#include "platform/wall_clock.h"

namespace kith::platform {
namespace {

constexpr int kMaxEvents = 256;               // of one epoll_wait
constexpr uint32_t kOperationsPerRound = 32;  // of one channel, before others go first
constexpr uint64_t kMostRounds = 32;          // without rest
// Each costs a close. Who came in a crowd is overdue in a crowd.
constexpr size_t kOverduePerRound = 4;
// Bytes. Larger transfers are made at once: to copy them is what costs, and the less so the fewer buffers
// there are at a time.
constexpr size_t kLargestGathered = 8 << 10;
constexpr Duration kLongestSleep = 24h;  // epoll_wait takes its milliseconds as an int

constinit thread_local LoopState* running_here = nullptr;

MonoTime clock_now() {
  return MonoTime(std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch()));
}

// Waits for events, to the nanosecond: timers of a millisecond are in the path of a replicated write.
int wait_for_events(int epoll, epoll_event* events, Duration timeout) {
  const auto nanoseconds = std::chrono::duration_cast<std::chrono::nanoseconds>(timeout).count();
  const timespec time{nanoseconds / 1'000'000'000, nanoseconds % 1'000'000'000};
  const int n = ::epoll_pwait2(epoll, events, kMaxEvents, &time, nullptr);
  if (n >= 0 || errno == EINTR) return std::max(n, 0);
  // Older kernels, and sandboxes that do not know the call.
  const int milliseconds = static_cast<int>((nanoseconds + 999'999) / 1'000'000);
  return std::max(::epoll_wait(epoll, events, kMaxEvents, milliseconds), 0);
}

// Enough to share system calls, and so few that what they need stays in the processor's cache. More where
// other work makes the rounds long, such as TLS handshakes or downloads: requests keep their share.
size_t arrivals_after(Duration last_round) {
  constexpr Duration kForEach = 60us;  // well above what a request takes, or they would make room for more
  return static_cast<size_t>(std::clamp<int64_t>(last_round / kForEach, 32, 128));
}

void wake_first(WaiterList& waiters, size_t count, Wake how) {
  for (; count > 0 && !waiters.empty(); --count) waiters.front().wake(how);
}

}  // namespace

// ---------------------------------------------------------------- deadlines and timers

WaiterList DeadlineWheel::advance(MonoTime now) {
  WaiterList due;
  // After a long pause one round over the wheel is enough.
  const int64_t last = tick_of(now), first = std::max(earliest_, last - kBuckets + 1);
  for (int64_t tick = first; tick <= last; ++tick) {
    // The others are for another round of the wheel, or for later within this tick.
    bucket(tick).remove_and_dispose_if([now](const Waiter& waiter) { return waiter.deadline <= now; },
                                       [&due](Waiter* waiter) { due.push_back(*waiter); });
  }
  // The last tick is not over, and is looked at again.
  earliest_ = last;
  while (earliest_ < last + kBuckets && bucket(earliest_).empty()) ++earliest_;
  if (earliest_ == last + kBuckets) earliest_ = kNoTick;
  return due;
}

runtime::Timer TimerQueue::add(MonoTime when, std::function<void()> fn) {
  auto node = std::make_unique<Node>();
  node->when = when;
  node->age = next_age_++;
  node->fn = std::move(fn);
  timers_.insert(*node);
  return node;
}

void TimerQueue::run(MonoTime now) {
  const uint64_t first_new = next_age_;
  for (auto it = timers_.begin(); it != timers_.end() && it->when <= now;) {
    if (it->age >= first_new) {
      ++it;
      continue;
    }
    auto call = std::move(it->fn);
    it->unlink();
    call();  // may add timers and drop any, this one among them
    it = timers_.begin();
  }
}

// ---------------------------------------------------------------- descriptors

Channel::Channel(LoopState& loop, int fd) : loop_(loop), fd_(fd) {
  epoll_event event{};
  event.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET;
  event.data.ptr = this;
  // Out of kernel memory or watches: every operation then says closed.
  if (::epoll_ctl(loop_.epoll.get(), EPOLL_CTL_ADD, fd_, &event) != 0) close();
}

Channel::~Channel() { close(); }

void Channel::close() {
  if (closed()) return;
  if (writer_.transfer != nullptr) std::exchange(writer_.transfer, nullptr)->run();
  // To close it is not enough: the kernel goes on telling of a socket that has another descriptor, such as
  // one that is handed to the next life of this process, or for a moment those of a program being started.
  ::epoll_ctl(loop_.epoll.get(), EPOLL_CTL_DEL, fd_, nullptr);
  ::close(std::exchange(fd_, -1));
  reader_.wake(Wake::closed);
  writer_.wake(Wake::closed);
}

void Channel::on_events(uint32_t events) {
  if (closed()) return;
  const bool was_readable = readable;
  broken = broken || (events & (EPOLLHUP | EPOLLERR)) != 0;
  if (broken || (events & EPOLLRDHUP) != 0) hung_up = true;
  if (hung_up || (events & EPOLLIN) != 0) readable = true;
  if (broken || (events & EPOLLOUT) != 0) writable = true;
  // Nobody waits when the reader has closed it. Who waits for a transfer has it at the end of the round.
  if (readable && reader_.transfer == nullptr) tell_reader(was_readable);
  if (writable && writer_.transfer == nullptr) writer_.wake(Wake::ready);
  if (hung_up && hang_up_handler_ != nullptr && !closed()) hang_up_handler_->on_hang_up(broken);
}

// To be accepted was the turn for the first bytes: a flood of connections does not fill the arrivals.
void Channel::tell_reader(bool knows) {
  const bool is_first = !std::exchange(has_spoken_, true);
  if (is_first || !reader_.takes_turns) return reader_.wake(Wake::ready);
  if (knows) return;  // and keeps its place
  reader_.unlink();
  loop_.arrivals.push_back(reader_);
}

void Channel::tell_hang_up(runtime::HangUpHandler* handler) {
  hang_up_handler_ = handler;
  if (handler != nullptr && hung_up) handler->on_hang_up(broken);
}

bool Channel::may_go_on() {
  if (round_ != loop_.round) {
    round_ = loop_.round;
    operations_ = 0;
  }
  return ++operations_ <= kOperationsPerRound;
}

// Another whose transfer was made in the same round may have closed it since.
bool Channel::Readiness::await_ready() const noexcept {
  if (channel.closed()) waiter.outcome = Wake::closed;
  return channel.closed();
}

void Channel::Readiness::await_suspend(std::coroutine_handle<> handle) {
  KITH_CHECK(!waiter.handle);  // one read and one write at a time
  waiter.handle = handle;
  waiter.deadline = deadline;
  waiter.takes_turns = takes_turns;
  const bool ready = &waiter == &channel.reader_ ? channel.readable : channel.writable;
  if (ready) {
    channel.loop_.yielded.push_back(waiter);
  } else if (deadline != kNever) {
    channel.loop_.wheel.add(waiter, channel.loop_.now);
  }
}

bool Channel::Transferring::await_ready() {
  if (channel.loop_.ring && transfer.size() <= kLargestGathered) return false;
  transfer.run();
  return true;
}

void Channel::Transferring::await_suspend(std::coroutine_handle<> handle) {
  Waiter& waiter = transfer.kind == Transfer::Kind::receive ? channel.reader_ : channel.writer_;
  KITH_CHECK(!waiter.handle);  // one read and one write at a time
  waiter.handle = handle;
  waiter.transfer = &transfer;
  channel.loop_.transfers.push_back(waiter);
}

// ---------------------------------------------------------------- the loop

LoopState::LoopState(IoLoop& owner, ThreadPool& threads, std::shared_ptr<SharedPorts> ports)
    : self(owner),
      pool(threads),
      shared_ports(std::move(ports)),
      epoll(::epoll_create1(EPOLL_CLOEXEC)),
      wake_up_(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {
  KITH_CHECK(epoll.get() >= 0 && wake_up_.get() >= 0);
  // Edge-triggered: every write wakes, and nobody has to read the counter.
  epoll_event event{};
  event.events = EPOLLIN | EPOLLET;
  event.data.ptr = nullptr;
  KITH_CHECK(::epoll_ctl(epoll.get(), EPOLL_CTL_ADD, wake_up_.get(), &event) == 0);
  network = make_network(*this);
  resolver = make_resolver(*this);
}

// While everything it uses is still there.
LoopState::~LoopState() { signals.reset(); }

void LoopState::run() {
  thread = std::this_thread::get_id();
  running_here = this;
  now = clock_now();
  wall_now = system_time();
  if (may_gather) ring = TransferRing::make();
  while (!stopped_.load(std::memory_order_relaxed)) {
    const MonoTime before = now;
    wait();
    run_posted();
    resume_yielded();
    wake_first(arrivals, arrivals_after(now - before), Wake::ready);
    timers.run(now);
    if (now >= wheel.next()) pass_deadlines();
    wake_first(overdue, kOverduePerRound, Wake::timeout);
    make_transfers();
    retired_.clear();
  }
  call_rests();
  ring.reset();
  running_here = nullptr;
  thread = std::thread::id();  // what happens from here on is teardown
}

void LoopState::pass_deadlines() {
  WaiterList due = wheel.advance(now);
  while (!due.empty()) {
    if (due.front().takes_turns) {
      overdue.splice(overdue.end(), due, due.begin());
    } else {
      due.front().wake(Wake::timeout);  // may end other waiters: they unlink themselves
    }
  }
}

// Those whose transfer was made go on, and may ask for the next: a request that was read is answered, or sent
// on, in the same round.
void LoopState::make_transfers() {
  std::array<Transfer*, TransferRing::kMost> asked;
  while (!transfers.empty()) {
    WaiterList made;
    size_t count = 0;
    while (!transfers.empty() && count < asked.size()) {
      Waiter& waiter = transfers.front();
      asked[count++] = std::exchange(waiter.transfer, nullptr);
      waiter.unlink();
      made.push_back(waiter);
    }
    ring->run(std::span(asked).first(count));
    while (!made.empty()) made.front().wake(Wake::ready);  // may close others, which end with what they got
  }
}

void LoopState::call_rests() {
  rested_ = round;
  for (auto& call : rests) call();
  rests.clear();
}

bool before_rest(std::function<void()> fn) {
  if (running_here == nullptr) return false;
  running_here->rests.push_back(std::move(fn));
  return true;
}

WallTime wall_now_here() { return running_here != nullptr ? running_here->wall_now : system_time(); }

// Waits until something is due, then takes the time and hands out the events.
void LoopState::wait() {
  Duration timeout = Duration::zero();
  const bool busy = !posted_here_.empty() || !yielded.empty() || !arrivals.empty() || !overdue.empty();
  if (!busy && rests.empty()) {
    const MonoTime next = std::min(timers.next(), wheel.next());
    timeout = std::clamp(next - clock_now(), Duration::zero(), kLongestSleep);
  }
  std::array<epoll_event, kMaxEvents> events;
  const int count = wait_for_events(epoll.get(), events.data(), timeout);
  now = clock_now();
  wall_now = system_time();
  ++round;
  if ((!busy && count == 0) || round - rested_ > kMostRounds) call_rests();
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events[static_cast<size_t>(i)];
    if (event.data.ptr == nullptr) {
      woken_ = true;
    } else {
      static_cast<Channel*>(event.data.ptr)->on_events(event.events);
    }
  }
}

void LoopState::post(std::function<void()> fn) {
  if (on_this_thread()) {
    posted_here_.push_back(std::move(fn));
    return;
  }
  std::lock_guard lock(mutex_);
  posted_elsewhere_.push_back(std::move(fn));
  if (posted_elsewhere_.size() == 1) {
    const uint64_t one = 1;
    KITH_CHECK(::write(wake_up_.get(), &one, sizeof one) == sizeof one);
  }
}

// What was posted up to now; what these calls post waits for the next round.
void LoopState::run_posted() {
  std::vector<std::function<void()>> calls;
  calls.swap(posted_here_);
  for (auto& call : calls) call();
  calls.clear();
  if (posted_here_.empty()) posted_here_.swap(calls);  // keeps its memory
  if (!std::exchange(woken_, false)) return;
  std::vector<std::function<void()>> remote;
  {
    std::lock_guard lock(mutex_);
    remote.swap(posted_elsewhere_);
  }
  for (auto& call : remote) call();
}

void LoopState::resume_yielded() {
  WaiterList now_due;
  now_due.swap(yielded);
  while (!now_due.empty()) now_due.front().wake(Wake::ready);
}

void LoopState::stop() {
  post([this] { stopped_ = true; });
}

void LoopState::retire(std::unique_ptr<Channel> channel) {
  if (!channel) return;
  channel->close();
  // When the loop does not run there is no round whose events could name it.
  if (on_this_thread()) retired_.push_back(std::move(channel));
}

IoLoop::IoLoop(ThreadPool& pool, std::shared_ptr<SharedPorts> shared_ports)
    : state_(std::make_unique<LoopState>(*this, pool, std::move(shared_ports))) {}

IoLoop::~IoLoop() = default;

void IoLoop::run() { state_->run(); }
void IoLoop::stop() { state_->stop(); }
void IoLoop::call_singly() { state_->may_gather = false; }
MonoTime IoLoop::now() const { return running_here == state_.get() ? state_->now : clock_now(); }
WallTime IoLoop::wall_now() const { return running_here == state_.get() ? state_->wall_now : system_time(); }
void IoLoop::post(std::function<void()> fn) { state_->post(std::move(fn)); }
runtime::Timer IoLoop::call_at(MonoTime when, std::function<void()> fn) {
  return state_->timers.add(when, std::move(fn));
}
bool IoLoop::on_this_thread() const { return state_->on_this_thread(); }
runtime::Network& IoLoop::network() { return *state_->network; }
runtime::Resolver& IoLoop::resolver() { return *state_->resolver; }

void IoLoop::on_signal(std::initializer_list<int> signals, std::function<void(int)> fn) {
  state_->signals.reset();
  state_->signals = std::make_unique<SignalPipe>(*state_, signals, std::move(fn));
}

}  // namespace kith::platform
