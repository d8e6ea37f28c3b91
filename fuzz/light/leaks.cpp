// The search for leaks of ./dev fuzz --light, which has no sanitizer: the leak sanitizer's heap takes a
// quarter of the time of a target that allocates much. jemalloc counts the bytes of each thread anyway
// (jemalloc(3), "thread.allocatedp"), so it costs next to nothing to see that a run gives back all that it
// took.
#include <jemalloc/jemalloc.h>

#include <cinttypes>
#include <cstdio>
#include <cstdlib>

#include "base/check.h"

namespace {

const volatile uint64_t& counter(const char* name) {
  uint64_t* bytes = nullptr;
  size_t size = sizeof bytes;
  KITH_CHECK(mallctl(name, &bytes, &size, nullptr, 0) == 0);
  return *bytes;
}

// Bytes that this thread has taken and not given back.
int64_t held() {
  static const volatile uint64_t &taken = counter("thread.allocatedp"),
                                 &given = counter("thread.deallocatedp");
  return static_cast<int64_t>(taken - given);
}

}  // namespace

// The linker puts this between libFuzzer and the target (--wrap).
extern "C" int __real_LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);
extern "C" int __wrap_LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  int64_t kept = 0;
  for (int run = 0; run < 3; ++run) {  // what is made once, or grows to its size, does not do so again
    const int64_t before = held();
    const int result = __real_LLVMFuzzerTestOneInput(data, size);
    kept = held() - before;
    if (kept <= 0) return result;
  }
  std::fprintf(stderr, "SUMMARY: a leak of %" PRId64 " bytes each time that this input is run\n", kept);
  std::abort();
}
