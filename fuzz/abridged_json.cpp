// What is kept of a large response: valid JSON if the response was, with the counts that follow the input,
// however the pieces are cut.
#include "modes/llm/dialects/abridged_json.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/json_text.h"

using namespace kith;
using modes::llm::dialects::AbridgedJson;

namespace {

constexpr std::string_view kCounts = R"(,"usage":{"n":2}})";

// Small inputs reach the abridging only after a large beginning, which is fed once and then copied.
AbridgedJson after_a_long_string() {
  AbridgedJson json;
  json.feed(R"({"image":")" + std::string(AbridgedJson::kMaxBytes, 'x') + R"(","value":)");
  return json;
}

// The limit is then reached at the input's 64th byte or so.
AbridgedJson in_a_long_list() {
  AbridgedJson json = after_a_long_string();
  json.feed("[" + std::string(AbridgedJson::kMaxBytes - 90, ' '));
  return json;
}

std::string kept_of(AbridgedJson json, std::string_view rest, size_t piece) {
  for (size_t at = 0; at < rest.size(); at += piece) json.feed(rest.substr(at, piece));
  return json.take();
}

void check(const AbridgedJson& beginning, std::string_view input, bool is_in_list) {
  const std::string rest = std::string(input) + (is_in_list ? "]" : "") + std::string(kCounts);
  const std::string kept = kept_of(beginning, rest, rest.size());
  KITH_CHECK(kept == kept_of(beginning, rest, 1 + input.size() % 7));
  KITH_CHECK(kept.size() <= 3 * AbridgedJson::kMaxBytes);
  if (!is_json("[[" + std::string(input) + "]]") || !is_json(input)) return;
  KITH_CHECK(is_json(kept));
  KITH_CHECK(member(kept, "usage") == R"({"n":2})");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const AbridgedJson short_beginning = after_a_long_string(), long_beginning = in_a_long_list();
  const std::string_view input = as_text(ByteView(data, size));
  check(short_beginning, input, false);
  if (size % 8 == 0) check(long_beginning, input, true);  // it is far slower
  return 0;
}
