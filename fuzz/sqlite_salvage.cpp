// The reader of damaged SQLite files. The input is a file and, after the first "\n-wal\n", its write-ahead
// log. Nothing outside of them is read.
#include <algorithm>

#include "base/check.h"
#include "storage/salvage.h"

using namespace kith;

namespace {

storage::FileImage image_of(std::string_view bytes) {
  return {bytes.size(), [bytes](uint64_t offset, std::span<uint8_t> out) {
            KITH_CHECK(offset + out.size() <= bytes.size());
            std::copy_n(bytes.begin() + static_cast<ptrdiff_t>(offset), out.size(), out.begin());
            return true;
          }};
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  constexpr std::string_view kSeparator = "\n-wal\n";
  const std::string_view input = as_text(ByteView(data, size));
  const std::string_view file = input.substr(0, input.find(kSeparator));
  const std::string_view log = input.substr(std::min(input.size(), file.size() + kSeparator.size()));
  storage::salvage(image_of(file), image_of(log), [size](const storage::SalvagedRecord& record) {
    std::string copied;
    for (const storage::SalvagedRecord::Field& field : record.fields) copied += field.bytes;
    KITH_CHECK(copied.size() <= size);
  });
  return 0;
}
