#include "state/cas_values.h"

#include "base/codec.h"
#include "state/single_flight.h"

namespace kith::state {
namespace {

constexpr uint8_t kCasFormat = 1;
constexpr uint64_t kLatestMs = uint64_t{1} << 46;  // in the year 4199; sums of such times do not overflow

WallTime read_time(Reader& in) {
  const uint64_t ms = in.u64();
  if (ms > kLatestMs) in.fail();
  return from_unix_ms(in.ok() ? static_cast<int64_t>(ms) : 0);
}

}  // namespace

Bytes CodeValue::encode() const {
  Bytes bytes;
  Writer out(bytes);
  out.u8(kCasFormat);
  out.u8(required ? 1 : 0);
  if (required) out.id(*required);
  out.bytes(payload);
  out.u64(nonce);
  out.id(winner);
  out.u64(static_cast<uint64_t>(unix_ms(won_at)));
  return bytes;
}

std::optional<CodeValue> CodeValue::decode(ByteView bytes) {
  Reader in(bytes);
  CodeValue value;
  const uint8_t format = in.u8();
  const uint8_t has_required = in.u8();
  if (has_required == 1) value.required = in.id<once::ProofHash>();
  const ByteView payload = in.bytes(once::kMaxPayload);
  value.payload.assign(payload.begin(), payload.end());
  value.nonce = in.u64();
  value.winner = in.id<once::ProofHash>();
  value.won_at = read_time(in);
  if (!in.ok() || format != kCasFormat || has_required > 1) return std::nullopt;
  return value;
}

Bytes FlightValue::encode() const {
  Bytes bytes;
  Writer out(bytes);
  out.u8(kCasFormat);
  out.u8(static_cast<uint8_t>(state));
  out.u64(number);
  out.u64(nonce);
  out.u64(static_cast<uint64_t>(unix_ms(until)));
  out.bytes(result);
  return bytes;
}

std::optional<FlightValue> FlightValue::decode(ByteView bytes) {
  Reader in(bytes);
  FlightValue value;
  const uint8_t format = in.u8();
  value.state = static_cast<State>(in.u8());
  value.number = in.u64();
  value.nonce = in.u64();
  value.until = read_time(in);
  const ByteView result = in.bytes(SingleFlight::kMaxResult);
  value.result.assign(result.begin(), result.end());
  if (!in.ok() || format != kCasFormat || value.state > State::done || value.number > kMaxNumber)
    return std::nullopt;
  return value;
}

}  // namespace kith::state
