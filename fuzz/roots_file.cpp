// The root secrets as a disk or a backup may hold them. What is read is written and read again the same, and
// a ring that has a root has one that signs.
#include "roots/roots_file.h"

#include "base/check.h"
#include "base/text.h"
#include "crypto/hash.h"
#include "roots/envelope.h"
#include "roots/root_ring.h"

// The first line of the file; its checksum is added here.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kith;
  using namespace kith::roots;
  const ByteView bytes(data, size);
  (void)open_envelope({crypto::Secret(Bytes(32, 1))}, as_text(bytes));
  const auto saved = decode_roots(std::string(as_text(bytes)) + "\n" + hex(crypto::sha256(bytes)) + "\n");
  if (!saved) return 0;
  const crypto::Secret text = encode_roots(*saved);
  KITH_CHECK(encode_roots(decode_roots(text.reveal_text()).value()) == text);
  for (const auto& [name, list] : saved->tables) {
    rows::Table table;
    for (const rows::RowPtr& row : list) table.merge(row);
    RootRing ring(table, kCookieRoots);
    const bool has_root = !ring.roots().empty();
    ring.drop_ended(saved->stopped);
    KITH_CHECK(ring.keys_at(saved->stopped, kMaxCookieRoots).empty() != has_root);
  }
  return 0;
}
