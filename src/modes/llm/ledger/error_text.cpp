#include "modes/llm/ledger/error_text.h"

#include <algorithm>
#include <bitset>
#include <cstring>
#include <unordered_map>
#include <vector>

#include "base/text.h"
#include "modes/llm/dialects/meter.h"

namespace kith::modes::llm::ledger {
namespace {

constexpr size_t kMaxErrorTextBytes = 400;
constexpr size_t kSharedRunBytes = 8;  // a shorter run is in most prompts by chance

std::string message_in(std::string_view error) {
  JsonIndex index;
  if (!index.parse(error, 5)) return std::string(error);
  std::string message = dialects::error_message_of(index.root());
  // As FastAPI reports a body that fails its checks, beside the whole input.
  return message.empty() ? index.root()["detail"].first()["msg"].text() : message;
}

void hide_quoted(std::string_view text, bool is_cut, std::vector<bool>& hidden) {
  size_t first = text.find_first_of("\"'`[{");
  while (first != std::string_view::npos && first > 0 && text[first] == '\'' && is_letter(text[first - 1]))
    first = text.find_first_of("\"'`[{", first + 1);
  if (first == std::string_view::npos) return;
  const size_t last = text.find_last_of("\"'`]}");
  const size_t end = is_cut || last == std::string_view::npos || last <= first ? text.size() : last + 1;
  for (size_t at = first; at < end; ++at) hidden[at] = true;
}

// One pass over the request, which may have megabytes.
void hide_shared(std::string_view text, std::string_view request, std::vector<bool>& hidden) {
  const auto run_at = [](std::string_view in, size_t at) {
    uint64_t run = 0;
    std::memcpy(&run, in.data() + at, kSharedRunBytes);
    return run;
  };
  const auto slot_of = [](uint64_t run) { return static_cast<size_t>(run * 0x9E3779B97F4A7C15U >> 48); };
  std::bitset<size_t{1} << 16> may_have;
  std::unordered_map<uint64_t, bool> is_shared;
  for (size_t at = 0; at + kSharedRunBytes <= text.size(); ++at) {
    may_have.set(slot_of(run_at(text, at)));
    is_shared[run_at(text, at)] = false;
  }
  for (size_t at = 0; at + kSharedRunBytes <= request.size(); ++at) {
    const uint64_t run = run_at(request, at);
    if (!may_have[slot_of(run)]) continue;
    if (const auto found = is_shared.find(run); found != is_shared.end()) found->second = true;
  }
  for (size_t at = 0; at + kSharedRunBytes <= text.size(); ++at)
    if (is_shared[run_at(text, at)])
      for (size_t i = 0; i < kSharedRunBytes; ++i) hidden[at + i] = true;
}

}  // namespace

std::string without_quotations(std::string_view error, std::string_view request_body) {
  const std::string message = message_in(error);
  const std::string_view text = std::string_view(message).substr(0, kMaxErrorTextBytes);
  std::vector<bool> hidden(text.size());
  hide_quoted(text, text.size() < message.size(), hidden);
  if (text.size() >= kSharedRunBytes) hide_shared(text, request_body, hidden);
  std::string shown;
  bool is_hiding = false;
  for (size_t at = 0; at < text.size(); ++at) {
    const bool hides = hidden[at] || static_cast<uint8_t>(text[at]) >= 0x80;
    if (!hides) shown += text[at];
    if (hides && !is_hiding) shown += "…";
    is_hiding = hides;
  }
  return shown;
}

}  // namespace kith::modes::llm::ledger
