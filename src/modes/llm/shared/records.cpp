#include "modes/llm/shared/records.h"

#include <algorithm>
#include <tuple>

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

void write_breaker(Writer& writer, const BreakerRecord& record) {
  for (const uint32_t count : {record.failures, record.successes, record.turn}) writer.u32(count);
  writer.u64(static_cast<uint64_t>(record.open_until_ms));
}

int64_t read_time_ms(Reader& reader) {
  constexpr uint64_t kLatestMs = 9'000'000'000'000;  // what a Duration since 1970 can hold
  const uint64_t ms = reader.u64();
  if (ms > kLatestMs) reader.fail();
  return static_cast<int64_t>(ms);
}

BreakerRecord read_breaker(Reader& reader) {
  BreakerRecord record;
  for (uint32_t* count : {&record.failures, &record.successes, &record.turn}) *count = reader.u32();
  record.open_until_ms = read_time_ms(reader);
  return record;
}

void write_callers(Writer& writer, const Health& health) {
  writer.varint(health.failed_callers.size());
  for (const FailedCaller& caller : health.failed_callers) {
    writer.u64(caller.tag);
    writer.u32(caller.failures);
  }
  writer.u64(health.failed_prober);
}

void read_callers(Reader& reader, Health& health) {
  const uint64_t count = reader.varint();
  if (count > kMaxFailedCallers) return reader.fail();
  health.failed_callers.resize(count);
  for (FailedCaller& caller : health.failed_callers) {
    caller.tag = reader.u64();
    caller.failures = reader.u32();
  }
  health.failed_prober = reader.u64();
}

void write_start(Writer& writer, const BackgroundStart& start) {
  for (const uint64_t count : {start.charged, start.input_tokens, start.output_tokens, start.cost})
    writer.varint(count);
  writer.u8(start.records_usage ? 1 : 0);
  writer.string(start.end_user);
  for (const auto* names : {&start.windows, &start.tags}) {
    writer.varint(names->size());
    for (const std::string& name : *names) writer.string(name);
  }
}

BackgroundStart read_start(Reader& reader) {
  BackgroundStart start;
  for (uint64_t* count : {&start.charged, &start.input_tokens, &start.output_tokens, &start.cost})
    *count = reader.varint();
  start.records_usage = reader.u8() != 0;
  start.end_user = reader.string(kMaxNameBytes);
  for (auto* names : {&start.windows, &start.tags})
    for (uint64_t left = reader.varint(); left > 0 && reader.ok(); --left)
      names->emplace_back(reader.string(kMaxNameBytes));
  return start;
}

}  // namespace

void Health::close_breaker() {
  breaker = {};
  failed_callers.clear();
  failed_prober = 0;
  fails_slowly = false;
}

BreakerRecord worst_breaker(const HealthRecord& record) {
  BreakerRecord worst;
  for (const Health& health : record)
    if (std::tie(health.breaker.open_until_ms, health.breaker.failures) >
        std::tie(worst.open_until_ms, worst.failures))
      worst = health.breaker;
  return worst;
}

Bytes encode(const BreakerRecord& record) {
  Bytes bytes(1, kRecordVersion);
  Writer writer(bytes);
  write_breaker(writer, record);
  return bytes;
}

// It begins with the one breaker that a node of release 0.2.0 has for a provider.
Bytes encode(const HealthRecord& record) {
  Bytes bytes = encode(worst_breaker(record));
  Writer writer(bytes);
  writer.varint(record.size());
  for (const Health& health : record) {
    writer.string(health.model);
    write_breaker(writer, health.breaker);
    writer.u64(static_cast<uint64_t>(health.rests_until_ms));
    writer.u16(health.rest_status);
    writer.u64(static_cast<uint64_t>(health.expires_ms));
  }
  // After all entries, where release 0.3.0 stops reading.
  const auto names_callers = [](const Health& health) {
    return !health.failed_callers.empty() || health.failed_prober != 0;
  };
  const bool has_slow_one = std::ranges::any_of(record, &Health::fails_slowly);
  if (has_slow_one || std::ranges::any_of(record, names_callers))
    for (const Health& health : record) write_callers(writer, health);
  // After all callers, where release 0.4.0 stops reading.
  if (has_slow_one)
    for (const Health& health : record) writer.u8(health.fails_slowly ? 1 : 0);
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
  if (record.is_pending && record.start) write_start(writer, *record.start);
  return bytes;
}

std::optional<BreakerRecord> decode_breaker(ByteView bytes) {
  Reader reader = open_record(bytes);
  const BreakerRecord record = read_breaker(reader);
  return reader.ok() ? std::optional(record) : std::nullopt;
}

std::optional<HealthRecord> decode_health(ByteView bytes) {
  Reader reader = open_record(bytes);
  const BreakerRecord lone = read_breaker(reader);
  if (reader.done()) return HealthRecord{Health{.breaker = lone}};
  const uint64_t count = reader.varint();
  if (count > kMaxHealthEntries) return std::nullopt;
  HealthRecord record(count);
  for (Health& health : record) {
    health.model = reader.string(kMaxNameBytes);
    health.breaker = read_breaker(reader);
    health.rests_until_ms = read_time_ms(reader);
    health.rest_status = reader.u16();
    health.expires_ms = read_time_ms(reader);
  }
  if (!reader.done())
    for (Health& health : record) read_callers(reader, health);
  if (!reader.done())
    for (Health& health : record) health.fails_slowly = reader.u8() != 0;
  if (!reader.ok()) return std::nullopt;
  return record;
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
  if (record.is_pending && reader.ok() && !reader.done()) record.start = read_start(reader);
  if (!reader.ok()) return std::nullopt;
  return record;
}

}  // namespace kith::modes::llm
