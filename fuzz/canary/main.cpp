// Makes the mistake that its input names. ./dev fuzz begins with this: a build that is blind, for an option
// of its sanitizer or for memory that we recycle, says as little as one that has found nothing.
#include <cstdint>
#include <string_view>

#include "base/recycle.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view mistake(reinterpret_cast<const char*>(data), size);
  if (mistake == "leak") {
    for (int i = 0; i < 10; ++i) {  // a register may still point to the last
      kith::recycle::give(kith::recycle::take(size), size);
      kith::recycle::take(size);  // which the heap does not hear of, where memory is recycled
    }
  } else if (mistake == "heap-use-after-free") {
    void* memory = kith::recycle::take(size);
    kith::recycle::give(memory, size);
    *static_cast<volatile char*>(memory) = 0;
  }
  return 0;
}
