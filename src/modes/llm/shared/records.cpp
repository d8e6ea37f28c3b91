#include "modes/llm/shared/records.h"

#include "base/codec.h"

namespace kith::modes::llm {
namespace {

// A later version may append fields, which this one passes over.
constexpr uint8_t kRecordVersion = 1;
constexpr size_t kMaxNameBytes = 4 << 10, kMaxRecordBodyBytes = 4 << 20;
constexpr uint64_t kMaxRecordTokens = 1'000'000'000;

Reader open_record(ByteView bytes) {
  Reader reader(bytes);
  if (reader.u8() != kRecordVersion) reader.fail();
  return reader;
}

}  // namespace

Bytes encode(const BreakerRecord& record) {
  Bytes bytes(1, kRecordVersion);
  Writer writer(bytes);
  for (const uint32_t count : {record.failures, record.successes, record.turn}) writer.u32(count);
  writer.u64(static_cast<uint64_t>(record.open_until_ms));
  return bytes;
}

Bytes encode(const CachedResponse& record) {
  Bytes bytes(1, kRecordVersion);
  Writer writer(bytes);
  for (const std::string* name : {&record.provider, &record.provider_type, &record.model})
    writer.string(*name);
  writer.varint(record.input_tokens);
  writer.varint(record.output_tokens);
  writer.string(record.body);
  return bytes;
}

Bytes encode(const StoredResponse& record) {
  Bytes bytes(1, kRecordVersion);
  Writer writer(bytes);
  for (const std::string* name :
       {&record.owner, &record.provider, &record.model, &record.user_path, &record.previous_id})
    writer.string(*name);
  writer.u8(static_cast<uint8_t>((record.is_native ? 1 : 0) | (record.is_pending ? 2 : 0)));
  writer.string(record.request);
  writer.string(record.response);
  return bytes;
}

std::optional<BreakerRecord> decode_breaker(ByteView bytes) {
  Reader reader = open_record(bytes);
  BreakerRecord record;
  for (uint32_t* count : {&record.failures, &record.successes, &record.turn}) *count = reader.u32();
  record.open_until_ms = static_cast<int64_t>(reader.u64());
  return reader.ok() && record.open_until_ms >= 0 ? std::optional(record) : std::nullopt;
}

std::optional<CachedResponse> decode_cached(ByteView bytes) {
  Reader reader = open_record(bytes);
  CachedResponse record;
  for (std::string* name : {&record.provider, &record.provider_type, &record.model})
    *name = reader.string(kMaxNameBytes);
  record.input_tokens = reader.varint();
  record.output_tokens = reader.varint();
  record.body = reader.string(kMaxRecordBodyBytes);
  if (!reader.ok() || record.input_tokens > kMaxRecordTokens || record.output_tokens > kMaxRecordTokens)
    return std::nullopt;
  return record;
}

std::optional<StoredResponse> decode_stored(ByteView bytes) {
  Reader reader = open_record(bytes);
  StoredResponse record;
  for (std::string* name :
       {&record.owner, &record.provider, &record.model, &record.user_path, &record.previous_id})
    *name = reader.string(kMaxNameBytes);
  const uint8_t flags = reader.u8();
  record.is_native = (flags & 1) != 0;
  record.is_pending = (flags & 2) != 0;
  record.request = reader.string(kMaxRecordBodyBytes);
  record.response = reader.string(kMaxRecordBodyBytes);
  if (!reader.ok()) return std::nullopt;
  return record;
}

}  // namespace kith::modes::llm
