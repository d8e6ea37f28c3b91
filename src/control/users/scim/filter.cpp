#include "users/scim/filter.h"

#include <algorithm>

#include "base/text.h"
#include "base/utf8.h"

namespace kith::users::scim {
namespace {

bool is_name_character(char c) { return is_letter_or_digit(c) || c == '-' || c == '_' || c == '$'; }

// Removes `urn` and the colon after it from the front of `name`. Returns false if they are not there.
bool take_urn(std::string_view& name, std::string_view urn) {
  if (name.size() <= urn.size() || name[urn.size()] != ':' || !iequals(name.substr(0, urn.size()), urn))
    return false;
  name.remove_prefix(urn.size() + 1);
  return true;
}

// Looks up a name of the form [URN:]attribute[.part] in the schema. An extension's attributes are also found
// without their URN, since Entra ID names `manager` that way.
std::optional<Path> resolve(const ResourceType& type, std::string_view name) {
  if (type.extension != nullptr && iequals(name, type.extension->name)) return Path{nullptr, type.extension};
  const bool is_extended = type.extension != nullptr && take_urn(name, type.extension->name);
  if (!is_extended) take_urn(name, type.urn);
  const size_t dot = name.find('.');
  const std::string_view first = name.substr(0, dot);
  Path path;
  if (!is_extended) path.attribute = find_attribute(type.attributes, first);
  if (!is_extended && path.attribute == nullptr) path.attribute = find_attribute(common_attributes(), first);
  if (path.attribute == nullptr && type.extension != nullptr)
    path = {type.extension, find_attribute(type.extension->parts, first)};
  if (path.attribute == nullptr) return std::nullopt;
  if (dot == std::string_view::npos) return path;
  path.part = find_attribute(path.attribute->parts, name.substr(dot + 1));
  if (path.part == nullptr) return std::nullopt;
  return path;
}

class FilterParser {
 public:
  FilterParser(const ResourceType& type, std::string_view text, std::string_view scim_type)
      : type_(type), rest_(trim(text)), scim_type_(scim_type) {}

  Result<void> check_text() const {
    if (rest_.size() > kMaxFilterBytes) return wrong("it is longer than 4096 bytes");
    if (!is_utf8(rest_)) return wrong("it is not UTF-8");
    return {};
  }

  Result<Filter> whole_filter() {
    Filter filter;
    for (bool goes_on = true; goes_on; goes_on = take_word("and")) {
      KITH_TRY(Path term, read_term());
      filter.push_back(std::move(term));
    }
    if (!rest_.empty()) return unexpected("`and` or the end");
    return filter;
  }

  Result<std::optional<Path>> whole_path() {
    const std::string_view name = take_name(":.");
    if (name.empty()) return unexpected("an attribute");
    std::optional<Path> path = resolve(type_, name);
    if (!path) return path;
    KITH_TRY_VOID(read_selection(*path));
    if (!rest_.empty()) return unexpected("the end");
    return path;
  }

 private:
  Error wrong(std::string detail) const { return mistake(scim_type_, std::move(detail)); }
  Error unexpected(std::string_view wanted) const {
    const std::string place = rest_.empty() ? "the end" : "\"" + printable(utf8_prefix(rest_, 40)) + "\"";
    return wrong(std::string("expected ").append(wanted).append(" at ").append(place));
  }
  Error unknown(std::string_view name) const {
    return name.empty() ? unexpected("an attribute") : wrong("there is no attribute " + printable(name));
  }

  std::string_view take_name(std::string_view also) {
    rest_ = trim(rest_);
    size_t size = 0;
    while (size < rest_.size() &&
           (is_name_character(rest_[size]) || also.find(rest_[size]) != std::string_view::npos))
      ++size;
    const std::string_view name = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return name;
  }

  bool take_word(std::string_view word) {
    const std::string_view before = trim(rest_);
    if (iequals(take_name(""), word)) return true;
    rest_ = before;
    return false;
  }

  bool take(char c) {
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  // Reads the value of a comparison. An unquoted word other than null is read as a string. That includes true
  // and false, which single_value() later converts to booleans.
  Result<json::value> read_literal() {
    rest_ = trim(rest_);
    if (!rest_.starts_with('"')) {
      const std::string_view word = take_name("@.");
      if (word.empty()) return unexpected("a value");
      return word == "null" ? json::value() : json::value(word);
    }
    size_t end = 1;
    while (end < rest_.size() && rest_[end] != '"') end += rest_[end] == '\\' ? 2 : 1;
    Result<json::value> text = parse_json(rest_.substr(0, end + 1));
    if (!text) return unexpected("a JSON string");
    rest_.remove_prefix(end + 1);
    return text;
  }

  Result<Comparison> read_comparison(const Attribute& attribute) {
    if (++comparison_count_ > kMaxComparisons) return wrong("it has more than 16 comparisons");
    if (!take_word("eq")) return unexpected("`eq`, the only comparison that is supported,");
    KITH_TRY(const json::value literal, read_literal());
    Result<json::value> value = single_value(attribute, literal);
    if (!value) return wrong(std::string(attribute.name) + " cannot have this value");
    return Comparison{&attribute, std::move(*value)};
  }

  // Parses the optional selection after an attribute in a path, such as [type eq "work"].value.
  Result<void> read_selection(Path& path) {
    if (!take('[')) return {};
    if (!path.attribute->is_list || path.part != nullptr) return wrong("only a list takes a filter");
    for (bool goes_on = true; goes_on; goes_on = take_word("and")) {
      const std::string_view name = take_name("");
      const Attribute* part = find_attribute(path.attribute->parts, name);
      if (part == nullptr) return unknown(name);
      KITH_TRY(Comparison comparison, read_comparison(*part));
      path.comparisons.push_back(std::move(comparison));
    }
    if (!take(']')) return unexpected("`and` or `]`");
    if (!take('.')) return {};
    const std::string_view name = take_name("");
    path.part = find_attribute(path.attribute->parts, name);
    if (path.part == nullptr) return unknown(name);
    return {};
  }

  Result<Path> read_term() {
    const std::string_view name = take_name(":.");
    std::optional<Path> path = resolve(type_, name);
    if (!path) return unknown(name);
    KITH_TRY_VOID(read_selection(*path));
    if (!path->comparisons.empty() && path->part == nullptr) return std::move(*path);
    const Attribute* compared = path->part != nullptr ? std::exchange(path->part, nullptr) : path->attribute;
    if (compared->type == Attribute::Type::complex) compared = find_attribute(compared->parts, "value");
    if (compared == nullptr) return wrong("compare a part of " + printable(name));
    KITH_TRY(Comparison comparison, read_comparison(*compared));
    path->comparisons.push_back(std::move(comparison));
    return std::move(*path);
  }

  const ResourceType& type_;
  std::string_view rest_;
  const std::string_view scim_type_;
  size_t comparison_count_ = 0;
};

bool holds(const Path& term, const json::object& resource) {
  const json::object* holder = &resource;
  if (term.extension != nullptr) {
    const json::value* extension = find(resource, term.extension->name);
    holder = extension == nullptr ? nullptr : extension->if_object();
    if (holder == nullptr) return false;
  }
  if (term.attribute->type != Attribute::Type::complex) return selects(term.comparisons, *holder);
  const auto is_selected = [&term](const json::value& one) {
    return one.is_object() && selects(term.comparisons, one.get_object());
  };
  const json::value* value = find(*holder, term.attribute->name);
  if (value == nullptr) return false;
  return value->is_array() ? std::ranges::any_of(value->get_array(), is_selected) : is_selected(*value);
}

}  // namespace

Result<Filter> parse_filter(const ResourceType& type, std::string_view text) {
  FilterParser parser(type, text, "invalidFilter");
  KITH_TRY_VOID(parser.check_text());
  return parser.whole_filter();
}

Result<std::optional<Path>> parse_path(const ResourceType& type, std::string_view text) {
  FilterParser parser(type, text, "invalidPath");
  KITH_TRY_VOID(parser.check_text());
  return parser.whole_path();
}

bool is_foreign(const ResourceType& type, std::string_view path) {
  return iequals(path.substr(0, 4), "urn:") && !take_urn(path, type.urn) &&
         (type.extension == nullptr || !take_urn(path, type.extension->name));
}

bool matches(const Filter& filter, const json::object& resource) {
  return std::ranges::all_of(filter, [&resource](const Path& term) { return holds(term, resource); });
}

bool selects(const std::vector<Comparison>& comparisons, const json::object& value) {
  return std::ranges::all_of(comparisons, [&value](const Comparison& one) {
    const json::value* held = find(value, one.attribute->name);
    return held == nullptr ? one.value.is_null() : is_equal(*one.attribute, *held, one.value);
  });
}

std::optional<std::string> demanded(const Filter& filter, std::string_view attribute) {
  for (const Path& term : filter) {
    if (term.attribute->name != attribute) continue;
    for (const Comparison& one : term.comparisons)
      if ((one.attribute == term.attribute || one.attribute->name == "value") && one.value.is_string())
        return std::string(one.value.get_string());
  }
  return std::nullopt;
}

}  // namespace kith::users::scim
