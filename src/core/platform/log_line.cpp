#include "platform/log_line.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <limits>

#include "base/byte_block.h"
#include "base/recycle.h"
#include "base/text.h"
#include "base/utf8.h"

namespace kith::platform {
namespace {

constexpr std::string_view kLevelNames[] = {"debug", "info", "warn", "error"};

// The documented order of fields; what is not named here comes after them, by name.
constexpr std::string_view kOrder[] = {
    "node",        "cluster",   "request_id", "trace_id",  "span_id",      "client_ip",
    "method",      "host",      "path",       "route",     "status",       "duration_seconds",
    "bytes_in",    "bytes_out", "upstream",   "served_by", "forwarded_to", "user_id",
    "session_ref", "decision",  "rule",       "reason",    "error",        "error_code"};

// Stands in a JSON string as it is.
template <class Text>  // a ByteBlock, or one signed char
auto is_plain(Text text) {
  return (text >= 0x20) & (text != '"') & (text != '\\') & (text != 0x7f);
}
// Needs no quotes in key=value form.
template <class Text>
auto is_word(Text text) {
  return (text > ' ') & (text != '"') & (text != '\\') & (text != 0x7f) & (text != '=');
}

bool all(ByteBlock truths) { return bits_of(truths) == 0xffff; }

// Copies a text of one to two words by its first and its last, and fills a block with these. A block that is
// put together in memory cannot be read until all its parts are written.
template <class Word>
ByteBlock copy_ends(char* to, std::string_view text) {
  constexpr uint64_t kRepeat = ~uint64_t{0} / std::numeric_limits<Word>::max();
  auto copy = [&](size_t at) {
    Word word;
    std::memcpy(&word, text.data() + at, sizeof word);
    std::memcpy(to + at, &word, sizeof word);
    return word * kRepeat;
  };
  using Halves = uint64_t __attribute__((vector_size(sizeof(ByteBlock))));
  return std::bit_cast<ByteBlock>(Halves{copy(0), copy(text.size() - sizeof(Word))});
}

// Whether all characters are such. They are copied on the way.
template <class Test>  // for a ByteBlock
[[gnu::always_inline]] inline bool copy_if_all(char* to, std::string_view text, Test test) {
  ByteBlock block;
  if (text.size() < sizeof block) {
    if (text.size() >= 8) return all(test(copy_ends<uint64_t>(to, text)));
    if (text.size() >= 4) return all(test(copy_ends<uint32_t>(to, text)));
    if (text.size() >= 2) return all(test(copy_ends<uint16_t>(to, text)));
    return text.empty() || all(test(copy_ends<uint8_t>(to, text)));
  }
  const size_t last = text.size() - sizeof block;  // overlaps what was copied before
  for (size_t i = 0;; i = std::min(i + sizeof block, last)) {
    std::memcpy(&block, text.data() + i, sizeof block);
    if (!all(test(block))) return false;
    std::memcpy(to + i, &block, sizeof block);
    if (i == last) return true;
  }
}

// A number as JSON has it (RFC 8259 section 6) without an exponent, or a boolean. Anything else gets
// quotes, whatever the field says.
bool is_bare(std::string_view text) {
  if (text == "true" || text == "false") return true;
  if (text.starts_with('-')) text.remove_prefix(1);
  size_t dot = text.find('.');
  std::string_view whole = text.substr(0, dot);
  auto digits = [](std::string_view part) {
    return !part.empty() && std::all_of(part.begin(), part.end(), is_digit);
  };
  if (!digits(whole) || (whole.size() > 1 && whole[0] == '0')) return false;
  return dot == std::string_view::npos || digits(text.substr(dot + 1));
}

class Writer {
 public:
  Writer(char* to, bool json) : json_(json), begin_(to), at_(to) {
    if (json) put("{");
  }

  void add(std::string_view key, std::string_view value, bool quoted = true) {
    if (!add_words(key, value)) add_any(key, value, quoted);
  }

  char* finish() {
    put(json_ ? "}\n" : "\n");
    return at_;
  }

 private:
  // Nearly all fields of the key=value form need neither quotes nor a cut. False: nothing was added.
  bool add_words(std::string_view key, std::string_view value) {
    static_assert(kMaxLogValue + 4 <= kMaxLogLine);
    const auto used = static_cast<size_t>(at_ - begin_);
    if (json_ || used == 0 || value.empty() || used + key.size() + value.size() > kMaxLogValue) return false;
    const auto are_words = [](ByteBlock some) { return is_word(some); };
    char* const blank = at_;
    char* const sign = blank + 1 + key.size();
    if (!copy_if_all(blank + 1, key, are_words) || !copy_if_all(sign + 1, value, are_words)) return false;
    *blank = ' ';
    *sign = '=';
    at_ = sign + 1 + value.size();
    return true;
  }

  [[gnu::noinline]] void add_any(std::string_view key, std::string_view value, bool quoted) {
    char* const before = at_;
    const bool first = at_ - begin_ == (json_ ? 1 : 0);
    if (json_) {
      put(first ? "\"" : ",\"");
      put_escaped(key);
      put("\":");
    } else {
      if (!first) put(" ");
      if (!put_without_quotes(key, true))
        for (char c : key.substr(0, kMaxLogValue)) *at_++ = is_word(static_cast<signed char>(c)) ? c : '_';
      put("=");
    }
    if (!put_without_quotes(value, quoted)) {
      put("\"");
      put_escaped(value);
      put("\"");
    }
    if (at_ - begin_ + 2 > static_cast<ptrdiff_t>(kMaxLogLine)) at_ = before;
  }

  void put(std::string_view text) {
    std::memcpy(at_, text.data(), text.size());
    at_ += text.size();
  }
  bool put_without_quotes(std::string_view value, bool quoted);
  void put_escaped(std::string_view text);
  size_t put_one_escaped(std::string_view text);
  void put_code(uint32_t code) {
    static constexpr char kDigits[] = "0123456789abcdef";
    put("\\u");
    for (int shift = 12; shift >= 0; shift -= 4) *at_++ = kDigits[(code >> shift) & 15];
  }

  const bool json_;
  char* const begin_;
  char* at_;
};

bool Writer::put_without_quotes(std::string_view value, bool quoted) {
  if (value.empty() || value.size() > kMaxLogValue) return false;
  if (json_ && (quoted || !is_bare(value))) return false;
  if (!copy_if_all(at_, value, [](ByteBlock some) { return is_word(some); })) return false;
  at_ += value.size();
  return true;
}

// Text as the inside of a JSON string, cut when it gets long: valid UTF-8 stays, all else (controls,
// quotes, broken or overlong sequences, line separators that some readers break at) is escaped.
void Writer::put_escaped(std::string_view text) {
  if (text.size() <= kMaxLogValue && copy_if_all(at_, text, [](ByteBlock some) { return is_plain(some); })) {
    at_ += text.size();
    return;
  }
  char* const end = at_ + kMaxLogValue;
  while (!text.empty()) {
    if (at_ >= end) return put("...");
    text.remove_prefix(put_one_escaped(text));
  }
}

// The first character of the text, escaped where that is due; returns how many bytes it has.
size_t Writer::put_one_escaped(std::string_view text) {
  const auto byte = static_cast<uint8_t>(text.front());
  if (byte < 0x80) {
    if (byte == '"' || byte == '\\') {
      put("\\");
      put(text.substr(0, 1));
    } else if (byte == '\n') {
      put("\\n");
    } else if (byte < 0x20 || byte == 0x7f) {
      put_code(byte);
    } else {
      put(text.substr(0, 1));
    }
    return 1;
  }
  const size_t size = utf8_size(text);
  if (size == 0) {
    put_code(0xfffd);
    return 1;
  }
  const char32_t code = utf8_code_point(text.substr(0, size));
  // C1 controls, bidirectional marks and the line separators.
  const bool hidden = code < 0xa0 || (code >= 0x200b && code <= 0x200f) ||
                      (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069) ||
                      code == 0xfeff;
  if (hidden) {
    put_code(code);
  } else {
    put(text.substr(0, size));
  }
  return size;
}

void add_in_order(Writer& out, std::span<const Field> fields, bool session_ref) {
  struct Place {
    size_t rank;
    const Field* field;
    bool operator<(const Place& other) const {
      if (rank != other.rank) return rank < other.rank;
      return rank == std::size(kOrder) && field->key < other.field->key;
    }
  };
  recycle::Vector<Place> places;
  places.reserve(fields.size());
  for (const Field& field : fields) {
    if (field.key == "session_ref" && !session_ref) continue;
    const auto* known = std::find(std::begin(kOrder), std::end(kOrder), field.key);
    places.push_back({static_cast<size_t>(known - std::begin(kOrder)), &field});
  }
  std::stable_sort(places.begin(), places.end());
  for (const Place& place : places) out.add(place.field->key, place.field->value(), place.field->quoted);
}

}  // namespace

char* write_line(char* to, const LoggerConfig& config, const LogLine& line) {
  const bool json = config.json_output;
  Writer out(to, json);
  out.add(json ? "time" : "ts", line.time);
  out.add("level", kLevelNames[static_cast<size_t>(line.level)]);
  if (json) {
    out.add("msg", line.message);
    out.add("component", line.component);
  } else {
    out.add("service", line.component);
    out.add("msg", line.message);
  }
  if (config.field_ordering) {
    add_in_order(out, line.fields, config.log_session_id);
  } else {
    for (const Field& field : line.fields) {
      if (config.log_session_id || field.key != "session_ref")
        out.add(field.key, field.value(), field.quoted);
    }
  }
  return out.finish();
}

}  // namespace kith::platform
