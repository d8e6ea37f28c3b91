// What ./dev fuzz --light does around each run, in place of two things that took half of its time
// (decision 0024): the leak sanitizer's heap, and libFuzzer's look at each edge that a run has taken.
#include <jemalloc/jemalloc.h>

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <cstdlib>
#include <span>
#include <vector>

#include "base/check.h"

// Of the linker: the counters of all edges, and the target, before which --wrap puts us.
extern "C" uint8_t __start___sancov_cntrs[], __stop___sancov_cntrs[];
extern "C" int __real_LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

namespace {

const volatile uint64_t& heap_counter(const char* name) {
  uint64_t* bytes = nullptr;
  size_t size = sizeof bytes;
  KITH_CHECK(mallctl(name, &bytes, &size, nullptr, 0) == 0);
  return *bytes;
}

// Bytes that this thread has taken and not given back, which jemalloc counts anyway.
int64_t held() {
  static const volatile uint64_t& taken = heap_counter("thread.allocatedp");
  static const volatile uint64_t& given = heap_counter("thread.deallocatedp");
  return static_cast<int64_t>(taken - given);
}

void run_without_leak(const uint8_t* data, size_t size) {
  int64_t kept = 0;
  for (int run = 0; run < 3; ++run) {  // what is made once, or grows to its size, does not do so again
    const int64_t before = held();
    __real_LLVMFuzzerTestOneInput(data, size);
    kept = held() - before;
    if (kept <= 0) return;
  }
  std::fprintf(stderr, "SUMMARY: a leak of %" PRId64 " bytes each time that this input is run\n", kept);
  std::abort();
}

// A bit for each class of counts that libFuzzer tells apart (its CounterToFeature), without a branch.
constexpr uint8_t class_of(uint8_t n) {
  uint8_t bit = n < 3 ? n : 4;
  for (uint8_t least : {4, 8, 16, 32, 128}) bit += n >= least ? bit : uint8_t{0};
  return bit;
}
static_assert(class_of(0) == 0 && class_of(3) == 4 && class_of(127) == 64 && class_of(255) == 128);

// Nearly all runs take no edge a new number of times. libFuzzer would keep none of them, and need not look.
void forget_unless_new() {
  const std::span<uint8_t> counts(__start___sancov_cntrs, __stop___sancov_cntrs);
  static std::vector<uint8_t> classes(counts.size());
  uint8_t* const seen = classes.data();
  uint8_t news = 0;
#pragma clang loop vectorize_width(32)
  for (size_t i = 0; i < counts.size(); ++i) {
    const uint8_t now = class_of(counts[i]);
    news |= now & ~seen[i];
    seen[i] |= now;
  }
  if (news == 0) std::ranges::fill(counts, 0);
}

}  // namespace

extern "C" int __wrap_LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  run_without_leak(data, size);
  forget_unless_new();
  return 0;
}
