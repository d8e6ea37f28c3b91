#include "modes/llm/shared/blobs.h"

#include <algorithm>

#include "base/codec.h"
#include "crypto/hash.h"
#include "state/fair_shares.h"
#include "store/held_values.h"

namespace kith::modes::llm {
namespace {

constexpr size_t kPieceBytes = state::kMaxValue - 64;
constexpr Duration kBlobTimeout = 500ms;

std::string piece_key(const std::string& key, uint64_t tag, size_t offset) {
  return key + "/" + std::to_string(tag) + "/" + std::to_string(offset / kPieceBytes);
}

struct BlobHead {
  explicit BlobHead(ByteView entry) {
    Reader reader(entry);
    size = reader.u32();
    tag = reader.u64();
    first_piece = reader.raw(reader.remaining());
    is_valid = reader.ok() && size <= Blobs::kMaxBytes && first_piece.size() == std::min(size, kPieceBytes);
  }
  size_t size = 0;
  uint64_t tag = 0;
  ByteView first_piece;
  bool is_valid = false;
};

}  // namespace

state::WriteTerms Blobs::terms(state::AckLevel level) const { return {loop_.now() + kBlobTimeout, level}; }

runtime::Task<Result<void>> Blobs::put(std::string key, Bytes value, Duration ttl, std::string holder,
                                       state::AckLevel level) {
  if (value.size() > kMaxBytes) co_return Error(Code::limit, "it is larger than 4 MiB");
  const crypto::Digest hash = value.size() > kPieceBytes ? crypto::sha256(value) : crypto::Digest();
  uint64_t tag = Reader(hash).u64();
  if (cache_.fair() != nullptr) tag = store::holder_tag(store::holder_number(holder), tag);
  const ByteView whole = value;
  // Writes reach the other nodes in order, so the key's own entry comes last.
  for (size_t at = kPieceBytes; at < whole.size(); at += kPieceBytes) {
    const ByteView piece = whole.subspan(at, std::min(kPieceBytes, whole.size() - at));
    auto writing = cache_.set(loop_, piece_key(key, tag, at), Bytes(piece.begin(), piece.end()), ttl,
                              terms(state::AckLevel::local));
    KITH_CO_TRY_VOID(co_await std::move(writing));
  }
  Bytes head;
  Writer writer(head);
  writer.u32(static_cast<uint32_t>(whole.size()));
  writer.u64(tag);
  writer.raw(whole.first(std::min(kPieceBytes, whole.size())));
  auto writing = cache_.set(loop_, std::move(key), std::move(head), ttl, terms(level));
  KITH_CO_TRY_VOID(co_await std::move(writing));
  co_return Result<void>();
}

void Blobs::note_writer(std::string_view holder) {
  if (auto* fair = cache_.fair()) fair->note_writer(holder, loop_.now());
}

runtime::Task<Result<std::optional<Bytes>>> Blobs::get(std::string key) {
  const MonoTime deadline = loop_.now() + kBlobTimeout;
  auto reading = cache_.get(loop_, key, {}, deadline);
  KITH_CO_TRY(const std::optional<Bytes> entry, co_await std::move(reading));
  std::optional<Bytes> value;
  if (!entry) co_return value;
  const BlobHead head(*entry);
  if (!head.is_valid) co_return value;
  value.emplace(head.first_piece.begin(), head.first_piece.end());
  for (size_t at = kPieceBytes; at < head.size; at += kPieceBytes) {
    auto next = cache_.get(loop_, piece_key(key, head.tag, at), {}, deadline);
    KITH_CO_TRY(const std::optional<Bytes> piece, co_await std::move(next));
    if (!piece) break;
    append(*value, *piece);
  }
  if (value->size() != head.size) value.reset();
  co_return value;
}

runtime::Task<Result<void>> Blobs::remove(std::string key) {
  auto reading = cache_.get(loop_, key, {}, loop_.now() + kBlobTimeout);
  KITH_CO_TRY(const std::optional<Bytes> entry, co_await std::move(reading));
  const BlobHead head(entry ? ByteView(*entry) : ByteView());
  for (size_t at = kPieceBytes; head.is_valid && at < head.size; at += kPieceBytes) {
    auto removing = cache_.remove(loop_, piece_key(key, head.tag, at), terms(state::AckLevel::local));
    KITH_CO_TRY_VOID(co_await std::move(removing));
  }
  auto removing = cache_.remove(loop_, std::move(key), terms(state::AckLevel::all));
  KITH_CO_TRY_VOID(co_await std::move(removing));
  co_return Result<void>();
}

}  // namespace kith::modes::llm
