#include "modes/llm/shared/stored_responses.h"

#include "modes/llm/dialects/request.h"

namespace kith::modes::llm {
namespace {

constexpr size_t kMaxTurns = 2000;
constexpr size_t kRoomForNames = 32 << 10;

std::string response_key(std::string_view id) { return "/llm/response:" + hex(crypto::sha256(as_bytes(id))); }

}  // namespace

runtime::Task<Result<void>> StoredResponses::put(std::string id, StoredResponse record) {
  if (record.request.size() + record.response.size() + kRoomForNames > Blobs::kMaxBytes)
    record.request.clear();
  return blobs_.put(response_key(id), encode(record), ttl_);
}

runtime::Task<Result<StoredResponse>> StoredResponses::find(std::string id, const Caller& caller) {
  auto reading = blobs_.get(response_key(id));
  KITH_CO_TRY(const std::optional<Bytes> bytes, co_await std::move(reading));
  std::optional<StoredResponse> record = bytes ? decode_stored(*bytes) : std::nullopt;
  if (!record) co_return Error(Code::not_found, "there is no such response");
  if (!caller.is_master() && record->owner != caller.identity())
    co_return Error(Code::denied, "it is another caller's");
  co_return std::move(*record);
}

runtime::Task<Result<void>> StoredResponses::remove(std::string id) {
  return blobs_.remove(response_key(id));
}

runtime::Task<Result<std::string>> StoredResponses::conversation(StoredResponse last, const Caller& caller,
                                                                 size_t max_bytes) {
  Strings turns;  // the last one first
  size_t bytes = 0;
  for (;;) {
    if (last.request.empty()) co_return Error(Code::not_found, "a request was too large to be stored");
    turns.push_back(dialects::conversation_items(last.request, last.response));
    bytes += turns.back().size();
    if (bytes > max_bytes || turns.size() > kMaxTurns)
      co_return Error(Code::limit, "the conversation is too long");
    if (last.previous_id.empty()) break;
    auto finding = find(last.previous_id, caller);
    KITH_CO_TRY(last, co_await std::move(finding));
  }
  std::string items = "[";
  for (auto turn = turns.rbegin(); turn != turns.rend(); ++turn) {
    if (turn->size() <= 2) continue;
    if (items.size() > 1) items += ',';
    items.append(*turn, 1, turn->size() - 2);
  }
  items += ']';
  co_return items;
}

}  // namespace kith::modes::llm
