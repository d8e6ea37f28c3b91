#include "app/serving/left_sessions.h"

#include <algorithm>

#include "base/codec_fields.h"
#include "replication/op.h"
#include "runtime/scope.h"
#include "runtime/sync.h"
#include "state/local_cache.h"

namespace kith::app {
namespace {

constexpr std::string_view kForm = "kith sessions 1";
constexpr size_t kMaxKey = 64;

void put_time(Writer& out, WallTime time) { out.u64(static_cast<uint64_t>(unix_ms(time))); }
WallTime get_time(Reader& in) { return from_unix_ms(static_cast<int64_t>(in.u64())); }

runtime::Task<void> create(state::SessionStore& store, runtime::Loop& loop, state::SessionKey key,
                           state::SessionRecord record) {
  (void)co_await store.create(loop, key, std::move(record), state::AckLevel::local, kNever);
}

runtime::Task<void> set_cached(state::Cache& cache, runtime::Loop& loop, state::CachedValue entry,
                               MonoTime deadline) {
  auto setting = cache.set(loop, std::move(entry.key), std::move(entry.value), entry.ttl, deadline);
  (void)co_await std::move(setting);
}

std::vector<state::CachedValue> unpack_cache(ByteView records) {
  std::vector<state::CachedValue> entries;
  for (Reader in(records); in.ok() && in.remaining() > 0;) {
    const replication::StoreId kind{in.u8()};
    (void)in.id<store::Key>();
    Reader fields(in.bytes(replication::kMaxPayload));
    if (kind != replication::StoreId::cache) continue;
    state::CachedValue entry;
    entry.key = fields.string(state::kMaxKey);
    entry.value = read_bytes(fields, state::kMaxValue);
    entry.ttl = std::chrono::nanoseconds(static_cast<int64_t>(fields.u64()));
    if (fields.done()) entries.push_back(std::move(entry));
  }
  return entries;
}

}  // namespace

Bytes pack_sessions(state::SessionStore& store, const crypto::Secret& cookie_key, WallTime now,
                    ByteView records) {
  std::vector<state::SessionListing> live;
  for (size_t part = 0; part < state::SessionStore::kParts; ++part)
    for (state::SessionListing& each : store.list(part, now))
      if (each.view.state == state::SessionState::live) live.push_back(std::move(each));
  std::sort(live.begin(), live.end(),
            [](const auto& a, const auto& b) { return a.view.record->last_seen < b.view.record->last_seen; });
  Bytes packed;
  Writer out(packed);
  out.string(kForm);
  out.bytes(cookie_key.reveal());
  out.varint(live.size());
  for (const state::SessionListing& each : live) {
    const state::SessionRecord& record = *each.view.record;
    out.id(each.key);
    for (WallTime time : {record.created, record.expires, record.last_seen}) put_time(out, time);
    out.bytes(record.body);
    out.varint(record.scopes.size());
    for (const store::Key& scope : record.scopes) out.id(scope);
  }
  if (!records.empty()) out.bytes(records);  // without them, release 0.1.0 reads it too
  return packed;
}

std::optional<LeftSessions> unpack_sessions(ByteView packed) {
  Reader in(packed);
  if (in.string(kForm.size()) != kForm) return std::nullopt;
  LeftSessions left;
  left.cookie_key = crypto::Secret(read_bytes(in, kMaxKey));
  for (uint64_t count = in.varint(); count > 0 && in.ok(); --count) {
    state::SessionRecord record;
    const auto key = in.id<state::SessionKey>();
    for (WallTime* time : {&record.created, &record.expires, &record.last_seen}) *time = get_time(in);
    record.body = read_bytes(in, store::kMaxSessionBody);
    for (uint64_t scopes = in.varint(); scopes > 0 && in.ok(); --scopes)
      record.scopes.push_back(in.id<store::Key>());
    left.sessions.emplace_back(key, std::move(record));
  }
  if (in.remaining() > 0) {
    left.records = read_bytes(in, packed.size());
    if (left.records.empty()) return std::nullopt;
  }
  if (!in.done() || left.cookie_key.empty()) return std::nullopt;
  return left;
}

void put_back(LeftSessions left, state::SessionStore& store, runtime::Loop& loop) {
  runtime::Scope scope;  // the local store never waits
  for (auto& [key, record] : left.sessions) scope.spawn(create(store, loop, key, std::move(record)));
}

void pack_cache(state::Cache& cache, MonoTime now, Bytes& records) {
  // Their single-use codes stay behind, so a call that is approved already cannot run a second time.
  constexpr std::string_view kApprovalKeys = "/kith/mcp:approval";
  std::vector<state::CachedValue> entries = state::list_reserved(cache, now);
  for (state::CachedValue& entry : state::list_unreserved(cache, kApprovalKeys, now))
    entries.push_back(std::move(entry));
  Writer out(records);
  for (const state::CachedValue& entry : entries) {
    Bytes packed;
    Writer fields(packed);
    fields.string(entry.key);
    fields.bytes(entry.value);
    fields.u64(static_cast<uint64_t>(entry.ttl / 1ns));
    out.u8(static_cast<uint8_t>(replication::StoreId::cache));
    out.id(store::Key{});
    out.bytes(packed);
  }
}

void put_back_cache(ByteView records, state::Cache& cache, runtime::Loop& loop) {
  runtime::Scope scope;  // the local cache never waits
  for (state::CachedValue& entry : unpack_cache(records))
    scope.spawn(set_cached(cache, loop, std::move(entry), kNever));
}

runtime::Task<size_t> carry_sessions(LeftSessions left, state::SessionStore& store, state::Cache& cache,
                                     runtime::Loop& loop) {
  constexpr size_t kWritesPerTurn = 256;
  constexpr Duration kCacheTimeout = 5s;  // for all entries together
  size_t writes = 0, taken = 0;
  for (auto& [key, record] : left.sessions) {
    // A store takes a new record to be later than its revocation marks.
    if (store.marked_at(record.scopes, loop.wall_now()) >= record.created) continue;
    auto creating = store.create(loop, key, std::move(record), state::AckLevel::local, kNever);
    const Result<state::SessionWrite> created = co_await std::move(creating);
    if (created) ++taken;
    if (++writes % kWritesPerTurn == 0) (void)co_await runtime::sleep(loop, 1us);
  }
  const MonoTime deadline = loop.now() + kCacheTimeout;
  std::vector<state::CachedValue> entries = unpack_cache(left.records);
  for (state::CachedValue& entry : entries) {
    auto setting = set_cached(cache, loop, std::move(entry), deadline);
    co_await std::move(setting);
    if (++writes % kWritesPerTurn == 0) (void)co_await runtime::sleep(loop, 1us);
  }
  co_return taken;
}

}  // namespace kith::app
