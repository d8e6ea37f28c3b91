#include "modes/proxy/login_form.h"

#include <algorithm>
#include <charconv>

#include "base/text.h"
#include "base/text_search.h"

namespace kith::modes::proxy {
namespace {

constexpr size_t kMaxHiddenFields = 100;
constexpr std::string_view kHtmlSpace = " \t\r\n\f";

// Removes and returns the text before `end`, or all of it.
std::string_view take_until(std::string_view& text, size_t end) {
  const std::string_view taken = text.substr(0, end);
  text.remove_prefix(taken.size());
  return taken;
}

// name: between & and ;.
std::optional<char> referenced_character(std::string_view name) {
  constexpr std::pair<std::string_view, char> kNamed[] = {
      {"amp", '&'}, {"lt", '<'}, {"gt", '>'}, {"quot", '"'}, {"apos", '\''}};
  for (const auto& [known, character] : kNamed)
    if (name == known) return character;
  if (name.size() < 2 || name.front() != '#') return std::nullopt;
  const bool is_hex = lower(name[1]) == 'x';
  name.remove_prefix(is_hex ? 2 : 1);
  unsigned code = 0;
  const auto parsed = std::from_chars(name.data(), name.data() + name.size(), code, is_hex ? 16 : 10);
  if (parsed.ptr != name.data() + name.size() || code == 0 || code > 0x7f) return std::nullopt;
  return static_cast<char>(code);
}

std::string decode_references(std::string_view text) {
  constexpr size_t kLongestReference = 10;
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const size_t end = text[i] == '&' ? text.substr(i, kLongestReference).find(';') : std::string_view::npos;
    const auto character =
        end != std::string_view::npos ? referenced_character(text.substr(i + 1, end - 1)) : std::nullopt;
    out += character.value_or(text[i]);
    if (character) i += end;
  }
  return out;
}

struct HtmlTag {
  std::string name;  // in lower case; "/form" for an end tag
  std::string_view type, field, value;
};

// html: begins behind the '<'.
HtmlTag take_tag(std::string_view& html) {
  HtmlTag tag;
  tag.name = lower(take_until(html, html.find_first_of(" \t\r\n\f/>", 1)));
  for (;;) {
    take_until(html, html.find_first_not_of(" \t\r\n\f/"));
    if (html.empty() || html.front() == '>') return tag;
    const std::string_view name = take_until(html, html.find_first_of(" \t\r\n\f/>=", 1));
    take_until(html, html.find_first_not_of(kHtmlSpace));
    if (!html.starts_with('=')) continue;
    take_until(html, html.find_first_not_of(kHtmlSpace, 1));
    std::string_view value;
    if (html.starts_with('"') || html.starts_with('\'')) {
      const char quote = take_until(html, 1).front();
      value = take_until(html, html.find(quote));
      take_until(html, 1);
    } else {
      value = take_until(html, html.find_first_of(" \t\r\n\f>"));
    }
    if (iequals(name, "type")) tag.type = value;
    if (iequals(name, "name")) tag.field = value;
    if (iequals(name, "value")) tag.value = value;
  }
}

void skip_script(std::string_view& html) { take_until(html, ifind(html, "</script")); }

}  // namespace

std::optional<FormFields> read_login_form(std::string_view html, std::string_view password_field) {
  FormFields hidden;
  bool has_password = false;
  for (take_until(html, html.find('<')); !html.empty(); take_until(html, html.find('<'))) {
    html.remove_prefix(1);
    if (html.starts_with("!--")) {
      take_until(html, html.find("-->"));
      continue;
    }
    if (html.empty() || (html.front() != '/' && (lower(html.front()) < 'a' || lower(html.front()) > 'z')))
      continue;
    const HtmlTag tag = take_tag(html);
    if (tag.name == "script") skip_script(html);
    if (tag.name == "form" || tag.name == "/form") {
      if (has_password) break;
      hidden.clear();
    }
    if (tag.name != "input" || tag.field.empty()) continue;
    std::string field = decode_references(tag.field);
    has_password |= field == password_field;
    if (iequals(tag.type, "hidden") && hidden.size() < kMaxHiddenFields)
      hidden.emplace_back(std::move(field), decode_references(tag.value));
  }
  return has_password ? std::optional(std::move(hidden)) : std::nullopt;
}

}  // namespace kith::modes::proxy
