#include "crypto/secret.h"

#include <openssl/crypto.h>

namespace kith::crypto {

void wipe(MutableByteView memory) {
  if (!memory.empty()) OPENSSL_cleanse(memory.data(), memory.size());
}

bool equal_constant_time(ByteView a, ByteView b) {
  if (a.size() != b.size()) return false;
  // OpenSSL compares this many bytes at once, and any other number one by one.
  constexpr size_t kPiece = 16;
  if (a.size() < kPiece) return a.empty() || CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
  const size_t last = a.size() - kPiece;  // overlaps the piece before it
  int differs = CRYPTO_memcmp(&a[last], &b[last], kPiece);
  for (size_t at = 0; at < last; at += kPiece) differs |= CRYPTO_memcmp(&a[at], &b[at], kPiece);
  return differs == 0;
}

}  // namespace kith::crypto
