// The one message of the quota protocol, in both directions (docs/formats/quotas.md).
#pragma once

#include <optional>
#include <vector>

#include "base/result.h"
#include "metering/quota/hold.h"
#include "metering/quota/roster.h"

namespace kith::metering {

// One run of a node's process. Random and never zero.
using Life = uint64_t;

// What one life has of one window. Only that life writes it, and the greatest version wins.
struct Slot {
  uint64_t version = 0;
  Amount used = 0;     // settled
  Amount held = 0;     // used, or reserved for calls in flight
  Amount claimed = 0;  // held, or kept for calls to come
};

struct SlotEntry {
  Window window;
  Life life = 0;
  Slot slot;
  bool is_valid() const;
};

struct QuotaMessage {
  static constexpr size_t kMaxEntries = 3000, kMaxReclaims = 2000;  // keep a message under 512 KiB

  Life life = 0;
  VoterId voter = 0;
  uint64_t roster_digest = 0;
  std::optional<Roster> roster;  // unless the other side is known to have the same
  // In a request: the sender has the changes of that life up to the cursor. In a response: the new cursor.
  Life cursor_life = 0;
  uint64_t cursor = 0;
  bool has_more = false;
  std::vector<Window> reclaims;  // of a request: give up what is claimed here and not held
  std::vector<SlotEntry> entries;
};

Bytes encode(const QuotaMessage& message);
Result<QuotaMessage> decode_quota_message(ByteView bytes);  // fails with protocol

}  // namespace kith::metering
