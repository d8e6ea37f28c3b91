#include "modes/llm/conversation/history.h"

#include <algorithm>
#include <array>

#include "base/byte_block.h"
#include "modes/llm/conversation/reasoning.h"
#include "modes/llm/conversation/tool_calls.h"

namespace kith::modes::llm {
namespace {

// Down to messages[].tool_calls[].extra_content.google.thought_signature.
constexpr size_t kHistoryLevels = 7;

// The end of a key or a type that only a tool loop or reasoning brings.
bool ends_with_mark(std::string_view text) {
  constexpr std::array<std::string_view, 8> kMarks = {"call_id",           "tool_calls", "tool_use",
                                                      "ignature",          "reasoning",  "reasoning_details",
                                                      "redacted_thinking", "compaction"};
  return std::ranges::any_of(kMarks, [text](std::string_view mark) { return text.ends_with(mark); });
}

}  // namespace

// A quote within a string follows a backslash, so a quote after a letter is rare in a long prompt.
bool History::may_need_repair(std::string_view body, Json indexed) {
  if (!indexed.may_have_string([](std::string_view text) { return ends_with_mark(text); })) return false;
  size_t at = 1;
  for (; at + sizeof(ByteBlock) <= body.size(); at += sizeof(ByteBlock)) {
    const char* const block = body.data() + at;
    uint64_t quotes = bits_of((load_block(block) == '"') & (load_block(block - 1) >= 'a'));
    for (; quotes != 0; quotes &= quotes - 1)
      if (ends_with_mark(body.substr(0, at + static_cast<size_t>(std::countr_zero(quotes))))) return true;
  }
  for (; at < body.size(); ++at)
    if (body[at] == '"' && ends_with_mark(body.substr(0, at))) return true;
  return false;
}

History::History(dialects::Dialect dialect, std::string_view body, JsonIndex whole)
    : dialect_(dialect), body_(body), index_(std::move(whole)), is_whole_(index_.root()) {
  if (is_whole_ || index_.parse(body, kHistoryLevels))
    reasoning_ = find_signed_reasoning(dialect, index_.root());
}

std::string_view History::last_signer() const {
  for (size_t at = reasoning_.size(); at-- > 0;)
    if (!reasoning_[at].signer.empty()) return reasoning_[at].signer;
  return {};
}

const SignedReasoning* History::compaction() const {
  for (size_t at = reasoning_.size(); at-- > 0;)
    if (reasoning_[at].holder["type"] == "compaction") return &reasoning_[at];
  return nullptr;
}

RepairedBody History::repair_for(const Recipient& recipient) const {
  RepairedBody repaired;
  std::vector<const SignedReasoning*> foreign;
  for (const SignedReasoning& one : reasoning_) {
    const bool is_own = one.signer.empty() ? recipient.is_presumed_signer : one.signer == recipient.name;
    if (is_own && !recipient.has_refused_reasoning) {
      repaired.has_reasoning = true;
      repaired.has_own_reasoning = repaired.has_own_reasoning || !one.signer.empty();
    } else {
      foreign.push_back(&one);
    }
  }
  Splices splices;
  if (!foreign.empty())
    repaired.dropped = remove_signed_reasoning(dialect_, index_.root(), foreign, recipient, splices);
  repaired.has_repeated_ids = repair_tool_calls(dialect_, index_.root(), recipient, splices);
  if (!splices.empty()) repaired.body = splices.apply_to(body_);
  return repaired;
}

}  // namespace kith::modes::llm
