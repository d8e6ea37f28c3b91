#include "rego/lexer.h"

#include <algorithm>
#include <cmath>

#include "base/text.h"

namespace kith::rego {
namespace {

bool is_name_byte(char c) { return is_letter_or_digit(c) || c == '_'; }

size_t number_length(std::string_view rest) {
  size_t end = 1;
  while (end < rest.size() && (is_name_byte(rest[end]) || rest[end] == '.' ||
                               ((rest[end] == '+' || rest[end] == '-') && lower(rest[end - 1]) == 'e')))
    ++end;
  return end;
}

size_t string_length(std::string_view rest) {
  size_t end = 1;
  while (end < rest.size() && rest[end] != '"' && rest[end] != '\n') end += rest[end] == '\\' ? 2 : 1;
  return end + 1;
}

Result<void> read_token(std::string_view rest, Token& token) {
  const char first = rest.front();
  token.kind = Token::Kind::literal;
  if (is_digit(first) || first == '"') {
    token.text = rest.substr(0, first == '"' ? string_length(rest) : number_length(rest));
    const Result<json::value> value = parse_json(token.text);
    if (!value || (value->is_double() && !std::isfinite(value->get_double())))
      return mistake(token.line,
                     first == '"' ? "a string is malformed or not closed" : "a number is malformed");
    token.value = first == '"' ? Value::from_json(*value)
                               : Value::number(std::strtold(std::string(token.text).c_str(), nullptr));
  } else if (first == '`') {
    const size_t end = rest.find('`', 1);
    if (end == std::string_view::npos) return mistake(token.line, "a raw string is not closed");
    token.text = rest.substr(0, end + 1);
    token.value = Value::string(std::string(rest.substr(1, end - 1)));
  } else if (is_name_byte(first)) {
    token.kind = Token::Kind::name;
    token.text =
        rest.substr(0, static_cast<size_t>(std::ranges::find_if_not(rest, is_name_byte) - rest.begin()));
  } else {
    token.kind = Token::Kind::symbol;
    const bool is_pair =
        rest.size() > 1 && rest[1] == '=' && std::string_view(":=!<>").find(first) != std::string_view::npos;
    token.text = rest.substr(0, is_pair ? 2 : 1);
    if (first == '$') return beyond_subset(token.line, "a template string");
    if (static_cast<uint8_t>(first) >= 0x80)
      return mistake(token.line,
                     "a character that is not ASCII, such as a curly quote or a no-break space, stands "
                     "outside a string");
    if (!is_pair && std::string_view("()[]{},;:.=<>+-*/%|&").find(first) == std::string_view::npos)
      return mistake(token.line, "unexpected character " + printable(token.text));
  }
  return {};
}

}  // namespace

Error mistake(int line, std::string_view cause) {
  return Error(Code::invalid, "line " + std::to_string(line) + ": " + std::string(cause), Side::config)
      .at_line(line);
}

Error beyond_subset(int line, std::string_view what) {
  return mistake(line, std::string(what) + " is not in the subset of Rego that Kith evaluates");
}

Result<std::vector<Token>> tokenize(std::string_view source) {
  if (source.starts_with("\xEF\xBB\xBF")) source.remove_prefix(3);
  std::vector<Token> tokens;
  Token next;
  while (!source.empty()) {
    const char first = source.front();
    size_t length = first == '#' ? std::min(source.find('\n'), source.size()) : 1;
    if (first == '#' || first == ' ' || first == '\t' || first == '\r' || first == '\n') {
      next.follows_space = true;
      next.begins_line |= first == '\n';
      next.line += first == '\n' ? 1 : 0;
    } else {
      KITH_TRY_VOID(read_token(source, next));
      length = next.text.size();
      const int line = next.line + static_cast<int>(std::ranges::count(next.text, '\n'));
      tokens.push_back(std::exchange(next, Token{.line = line}));
    }
    source.remove_prefix(length);
  }
  next.begins_line = next.follows_space = true;
  if (!tokens.empty()) next.line = tokens.back().line;
  tokens.push_back(std::move(next));
  return tokens;
}

}  // namespace kith::rego
