#include "base/recycle.h"

#include <bit>
#include <cstdint>
#include <new>
#include <utility>

namespace kith::recycle {
namespace {

#ifdef KITH_SANITIZED
constexpr bool kReuse = false;  // see recycle.h
#else
constexpr bool kReuse = true;
#endif

constexpr size_t kStep = 32, kStepped = 64;  // size classes of 32 bytes up to 2 KiB ...
constexpr size_t kDoubled = 5;               // ... then 4 to 64 KiB; what is larger goes to the heap
constexpr size_t kClasses = kStepped + kDoubled;
constexpr size_t kKeptStepped = 256 << 10,
                 kKeptDoubled = 1 << 20;  // bytes per class: 21 MiB a thread at most

struct Free {
  Free* next;
};

// Plain data, so that reaching it costs one addition to the thread pointer and no check of a guard.
struct Lists {
  Free* heads[kClasses];
  uint32_t room[kClasses];  // how many more may be kept; 0 until the thread's first take, and after its end
};
constinit thread_local Lists lists{};

constexpr size_t class_of(size_t size) {
  if (size <= kStep * kStepped) return (size - 1) / kStep;
  return kStepped + static_cast<size_t>(std::bit_width((size - 1) / (kStep * kStepped))) - 1;
}
constexpr size_t bytes_of(size_t index) {
  return index < kStepped ? (index + 1) * kStep : (kStep * kStepped) << (index - kStepped + 1);
}
static_assert(class_of(2048) == 63 && class_of(2049) == 64 && class_of(4096) == 64 && class_of(4097) == 65);
static_assert(bytes_of(63) == 2048 && bytes_of(64) == 4096 && bytes_of(68) == 65536 &&
              class_of(65537) == kClasses);

// Opens the lists on a thread's first take and gives everything back when the thread ends.
struct Keeper {
  Keeper() {
    for (size_t i = 0; i < kClasses; ++i)
      lists.room[i] = static_cast<uint32_t>((i < kStepped ? kKeptStepped : kKeptDoubled) / bytes_of(i));
  }
  ~Keeper() {
    for (size_t i = 0; i < kClasses; ++i) {
      lists.room[i] = 0;
      while (lists.heads[i] != nullptr)
        ::operator delete(std::exchange(lists.heads[i], lists.heads[i]->next));
    }
  }
};

[[gnu::noinline]] void* fresh(size_t bytes) {
  if (kReuse) static thread_local Keeper keeper;
  return ::operator new(bytes);
}

}  // namespace

void* take(size_t size) {
  const size_t index = class_of(size);
  if (!kReuse || index >= kClasses) return fresh(size);
  Free* free = lists.heads[index];
  if (free == nullptr) return fresh(bytes_of(index));
  lists.heads[index] = free->next;
  __builtin_prefetch(free->next, 1);  // it was given back a round ago, and has left the nearest caches
  ++lists.room[index];
  return free;
}

void give(void* memory, size_t size) noexcept {
  const size_t index = class_of(size);
  if (!kReuse || index >= kClasses || lists.room[index] == 0) {
    ::operator delete(memory);
    return;
  }
  --lists.room[index];
  lists.heads[index] = new (memory) Free{lists.heads[index]};
}

}  // namespace kith::recycle
