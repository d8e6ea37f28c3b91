#include "gateway/policy/location_syntax.h"

#include <re2/re2.h>

#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/text.h"

namespace kith::gateway {

namespace {

constexpr int kMaxGroupDepth = 32;
constexpr uint64_t kMaxCount = 255;          // in {m,n}
constexpr size_t kMaxRewritten = 128 << 10;  // bytes, with nested counts written out

// A part of the expression in RE2's syntax.
struct Piece {
  std::string text;
  bool may_be_empty = true;
  bool may_begin_with_slash = false;
  bool says_its_end = false;
  bool has_count = false;
};

struct Count {
  uint64_t min = 0;
  std::optional<uint64_t> max;
};

std::string as_literal(char c) {
  if (is_letter_or_digit(c)) return {c};
  const auto byte = static_cast<uint8_t>(c);
  return "\\x" + hex(ByteView(&byte, 1));
}

Piece one_of_class(std::string text) {
  const bool has_slash = RE2::FullMatch("/", RE2(text, RE2::Quiet));
  return {.text = std::move(text), .may_be_empty = false, .may_begin_with_slash = has_slash};
}

// Recursive descent; the depth is bounded by kMaxGroupDepth.
class SyntaxReader {
 public:
  explicit SyntaxReader(std::string_view text) : text_(text) {}

  Result<LocationSyntax> read() {
    KITH_TRY(Piece all, alternatives(0));
    if (more()) return fail("unmatched ')'");
    return LocationSyntax{.re2 = std::move(all.text),
                          .can_begin_a_path = all.may_be_empty || all.may_begin_with_slash,
                          .says_its_end = all.says_its_end};
  }

 private:
  Error fail(const std::string& what) const {
    return {Code::invalid, what + " at character " + std::to_string(at_ + 1), Side::config};
  }
  bool more() const { return at_ < text_.size(); }
  std::string_view rest() const { return text_.substr(at_); }
  bool take(char c) {
    if (!rest().starts_with(c)) return false;
    ++at_;
    return true;
  }
  // What the expression matches at this place, or "".
  std::string_view take_match(const RE2& expression) {
    re2::StringPiece left(rest().data(), rest().size());
    const size_t from = at_;
    if (RE2::Consume(&left, expression)) at_ = text_.size() - left.size();
    return text_.substr(from, at_ - from);
  }

  Result<Piece> alternatives(int depth) {
    if (depth > kMaxGroupDepth) return fail("groups nested too deeply");
    KITH_TRY(Piece all, sequence(depth));
    while (take('|')) {
      KITH_TRY(Piece next, sequence(depth));
      all.text += "|" + next.text;
      all.may_be_empty |= next.may_be_empty;
      all.may_begin_with_slash |= next.may_begin_with_slash;
      all.says_its_end &= next.says_its_end;
      all.has_count |= next.has_count;
    }
    return all;
  }

  Result<Piece> sequence(int depth) {
    Piece all;
    while (more() && text_[at_] != '|' && text_[at_] != ')') {
      KITH_TRY(Piece next, repeated(depth));
      all.text += next.text;
      all.may_begin_with_slash |= all.may_be_empty && next.may_begin_with_slash;
      all.may_be_empty &= next.may_be_empty;
      all.says_its_end = next.says_its_end;
      all.has_count |= next.has_count;
    }
    return all;
  }

  Result<Piece> repeated(int depth) {
    constexpr std::string_view kRepeats = "*+?{";
    KITH_TRY(Piece piece, atom(depth));
    if (!more() || kRepeats.find(text_[at_]) == std::string_view::npos) return piece;
    const char how = text_[at_];
    if (how == '{') {
      KITH_TRY(Count count, read_count());
      KITH_TRY_VOID(repeat(piece, count));
    } else {
      ++at_;
      piece.says_its_end |= piece.text == "." && how != '?';
      piece.may_be_empty |= how != '+';
      piece.text += how;
    }
    take('?');  // lazy, which cannot change a yes or no
    if (more() && kRepeats.find(text_[at_]) != std::string_view::npos)
      return fail("repetition of a repetition");
    return piece;
  }

  Result<Count> read_count() {
    const size_t close = text_.find('}', at_);
    if (close == std::string_view::npos) return fail("'{' without '}'");
    const std::string_view inside = text_.substr(at_ + 1, close - at_ - 1);
    const size_t comma = inside.find(',');
    const bool has_max = !inside.ends_with(',') || comma + 1 != inside.size();
    const auto min = parse_u64(inside.substr(0, comma));
    const auto max = comma != std::string_view::npos && has_max ? parse_u64(inside.substr(comma + 1)) : min;
    if (!min || !max || *max < *min || *max > kMaxCount) return fail("bad repetition");
    at_ = close + 1;
    return Count{.min = *min, .max = has_max ? max : std::nullopt};
  }

  // RE2 refuses nested counts whose product is above 1000, so the outer one is written out.
  Result<void> repeat(Piece& piece, const Count& count) const {
    piece.may_be_empty |= count.min == 0;
    piece.may_begin_with_slash &= count.max != 0;
    if (!std::exchange(piece.has_count, true)) {
      piece.text +=
          "{" + std::to_string(count.min) + "," + (count.max ? std::to_string(*count.max) : "") + "}";
      return {};
    }
    const uint64_t copies = count.max.value_or(count.min + 1);
    if (piece.text.size() * copies > kMaxRewritten) return fail("expression too large");
    const std::string once = std::exchange(piece.text, "");
    for (uint64_t i = 0; i < copies; ++i) piece.text += once + (i < count.min ? "" : count.max ? "?" : "*");
    return {};
  }

  Result<Piece> atom(int depth) {
    const char c = text_[at_];
    if (c == '*' || c == '+' || c == '?' || c == '{') return fail("nothing to repeat");
    ++at_;
    switch (c) {
      case '(': return group(depth);
      case '[': return bracket();
      case '^': return Piece{.text = "(?:^)"};
      case '$': return Piece{.text = "(?:$)", .may_be_empty = false, .says_its_end = true};
      case '.': return Piece{.text = ".", .may_be_empty = false, .may_begin_with_slash = true};
      case '\\': {
        KITH_TRY(std::string escaped, escape());
        return one_of_class(std::move(escaped));
      }
      default: return Piece{.text = as_literal(c), .may_be_empty = false, .may_begin_with_slash = c == '/'};
    }
  }

  Result<Piece> group(int depth) {
    std::string opening = "(?:";
    if (rest().starts_with('?') && take_match(group_name_).empty()) {
      opening = "(" + std::string(take_match(group_flags_));
      if (opening == "(") return fail("look-around is not supported");
      if (opening.ends_with(')')) return Piece{.text = opening};
    }
    KITH_TRY(Piece inner, alternatives(depth + 1));
    if (!take(')')) return fail("'(' without ')'");
    inner.text = opening + inner.text + ")";
    return inner;
  }

  // Behind the backslash.
  Result<std::string> escape() {
    if (!more()) return fail("'\\' at the end");
    if (!is_letter_or_digit(text_[at_])) return as_literal(text_[at_++]);
    const std::string_view known = take_match(known_escape_);
    if (known.empty()) return fail("unsupported escape");
    return "\\" + std::string(known);
  }

  // An escape is no end of a range: "[\.-_]" is three characters, and '/' is not among them.
  Result<Piece> bracket() {
    std::string text = take('^') ? "[^" : "[";
    for (bool first = true; more() && (first || text_[at_] != ']'); first = false) {
      if (const std::string_view named = take_match(class_name_); !named.empty()) {
        text += named;
      } else if (take('\\')) {
        KITH_TRY(std::string escaped, escape());
        text += escaped;
      } else {
        text += as_literal(text_[at_++]);
        if (rest().size() < 2 || rest()[0] != '-' || rest()[1] == ']') continue;
        if (rest()[1] == '\\' || static_cast<uint8_t>(rest()[1]) < static_cast<uint8_t>(text_[at_ - 1]))
          return fail("bad range");
        text += "-" + as_literal(rest()[1]);
        at_ += 2;
      }
    }
    if (!take(']')) return fail("'[' without ']'");
    return one_of_class(text + "]");
  }

  const RE2 group_name_{R"(\?P?<\w+>)"};
  const RE2 group_flags_{R"(\?(?:i?:|i\)))"};
  const RE2 known_escape_{R"([dDwWsS])"};
  const RE2 class_name_{R"(\[:\^?(?:alnum|alpha|ascii|digit|graph|lower|print|punct|upper|word|xdigit):\])"};
  std::string_view text_;
  size_t at_ = 0;
};

}  // namespace

Result<LocationSyntax> read_location_syntax(std::string_view text) { return SyntaxReader(text).read(); }

}  // namespace kith::gateway
