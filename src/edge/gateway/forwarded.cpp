#include "gateway/forwarded.h"

#include "base/text.h"
#include "http/chars.h"

namespace kith::gateway {
namespace {

constexpr auto kNone = std::string_view::npos;

// Where the last piece of text begins that the separator ends, outside of quotes; nullopt: a quote is open.
// Backslashes in quotes are for characters that stand in no address, host or protocol; whoever uses them is
// not read.
std::optional<size_t> last_piece(std::string_view text, char separator) {
  bool quoted = false;
  for (size_t at = text.size(); at > 0; --at) {
    const char c = text[at - 1];
    if (c == '"') quoted = !quoted;
    if (c == '\\') return std::nullopt;
    if (c == separator && !quoted) return at;
  }
  return quoted ? std::nullopt : std::optional<size_t>(0);
}

// Takes the last piece, with its separator, from text.
std::optional<std::string_view> take_last(std::string_view& text, char separator) {
  const auto begin = last_piece(text, separator);
  if (!begin) return std::nullopt;
  const std::string_view piece = trim(text.substr(*begin));
  text = text.substr(0, *begin == 0 ? 0 : *begin - 1);
  return piece;
}

// A token, or a quoted text without its quotes.
std::optional<std::string_view> parse_value(std::string_view text) {
  if (http::chars::is_token(text)) return text;
  if (text.size() < 2 || text.front() != '"' || text.back() != '"') return std::nullopt;
  text = text.substr(1, text.size() - 2);
  if (text.find('"') != kNone) return std::nullopt;
  return text;
}

std::optional<ForwardedHop> parse_hop(std::string_view text) {
  ForwardedHop hop;
  std::string_view node;
  const std::pair<std::string_view, std::string_view*> known[] = {
      {"for", &node}, {"host", &hop.host}, {"proto", &hop.proto}};
  while (!text.empty()) {
    const auto pair = take_last(text, ';');
    if (!pair) return std::nullopt;
    if (pair->empty()) continue;
    const size_t equals = pair->find('=');
    const auto value = equals == kNone ? std::nullopt : parse_value(pair->substr(equals + 1));
    if (!value || !http::chars::is_token(pair->substr(0, equals))) return std::nullopt;
    for (const auto& [name, to] : known) {
      if (!iequals(pair->substr(0, equals), name)) continue;
      if (!to->empty()) return std::nullopt;  // said twice
      *to = *value;
    }
  }
  hop.client = parse_node(node);
  return hop;
}

void append_value(Text& out, std::string_view value) {
  if (http::chars::is_token(value)) {
    out.append(value);
    return;
  }
  out += '"';
  if (value.find('"') == kNone && value.find('\\') == kNone) {
    out.append(value).append("\"");
    return;
  }
  for (char c : value) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  out += '"';
}

}  // namespace

std::optional<IpAddress> parse_node(std::string_view node) {
  const bool v6 = node.starts_with('[');
  const size_t end = node.find(v6 ? ']' : ':');
  if (v6 && end == kNone) return std::nullopt;
  const std::string_view rest = end == kNone ? "" : node.substr(v6 ? end + 1 : end);
  if (!rest.empty() && (rest.size() < 2 || rest.front() != ':')) return std::nullopt;
  const std::string_view text = v6 ? node.substr(1, end - 1) : node.substr(0, end);
  auto address = IpAddress::parse(text);
  if (!address || (v6 && text.find(':') == kNone)) return std::nullopt;
  return *address;
}

std::vector<ForwardedHop> parse_forwarded(std::string_view value, size_t max_hops) {
  std::vector<ForwardedHop> hops;
  while (!value.empty() && hops.size() < max_hops) {
    const auto text = take_last(value, ',');
    if (!text) break;
    if (text->empty()) continue;
    const auto hop = parse_hop(*text);
    if (!hop) break;
    hops.push_back(*hop);
    if (!hop->client) break;
  }
  return hops;
}

Text format_forwarded(const ClientFacts& client) {
  Text out;
  out.reserve(client.forwarded_for.size() + client.authority.size() + 50);
  std::string_view rest = client.forwarded_for;
  for (bool first = true; !rest.empty(); first = false) {
    const size_t comma = rest.find(", ");
    const std::string_view address = rest.substr(0, comma);
    rest = comma == kNone ? "" : rest.substr(comma + 2);
    out.append(first ? "for=" : ", for=");
    if (address.find(':') != kNone) {
      out.append("\"[").append(address).append("]\"");
    } else {
      out.append(address);
    }
    if (!first) continue;
    if (!client.authority.empty()) append_value(out.append(";host="), client.authority);
    out.append(";proto=").append(client.scheme);
  }
  return out;
}

}  // namespace kith::gateway
