#include "admin/api/spec.h"

#include <re2/re2.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <chrono>
#include <cmath>

#include "admin/extension.h"
#include "base/text.h"
#include "base/utf8.h"
#include "http/chars.h"
#include "http/message.h"

namespace kith::admin {
namespace {

constexpr size_t kMaxPlainName = 128;

// Of ["string", "null"] the first: a null member has been dropped before its type is looked at.
std::string_view type_of(const json::object& schema) {
  const json::value& type = schema.at("type");
  return type.is_array() ? type.as_array().at(0).as_string() : type.as_string();
}

bool has_type(const json::value& value, std::string_view type) {
  if (type == "integer") return value.is_int64();
  if (type == "number") return value.is_number() && std::isfinite(value.to_number<double>());
  return (type == "string" && value.is_string()) || (type == "boolean" && value.is_bool()) ||
         (type == "array" && value.is_array()) || (type == "object" && value.is_object());
}

// Why `size` is outside the bounds, or "".
std::string beyond_bounds(const json::object& schema, std::string_view lower, std::string_view upper,
                          double size, const std::string& unit) {
  if (const json::value* least = find(schema, lower); least != nullptr && size < least->to_number<double>())
    return unit.empty() || size > 0 ? "expected at least " + json::serialize(*least) + unit
                                    : "must not be empty";
  if (const json::value* most = find(schema, upper); most != nullptr && size > most->to_number<double>())
    return "expected at most " + json::serialize(*most) + unit;
  return "";
}

// RFC 3339 section 5.6.
Result<std::string> canonical_time(const std::string& text) {
  static const RE2 form(
      R"((\d{4})-(\d\d)-(\d\d)[Tt ](\d\d):(\d\d):(\d\d)(?:\.(\d+))?(?:[Zz]|([+-]\d\d):(\d\d)))");
  const Error invalid(Code::invalid, "expected a time such as 2030-01-31T12:00:00Z");
  int year = 0;
  unsigned month = 0, day = 0, hour = 0, minute = 0, second = 0;
  std::string fraction, zone_hours, zone_minutes;
  if (!RE2::FullMatch(text, form, &year, &month, &day, &hour, &minute, &second, &fraction, &zone_hours,
                      &zone_minutes))
    return invalid;
  const std::chrono::year_month_day date{std::chrono::year(year), std::chrono::month(month),
                                         std::chrono::day(day)};
  if (!date.ok() || year < 1970 || hour > 23 || minute > 59 || second > 60) return invalid;
  auto number = [](std::string_view digits) { return static_cast<int64_t>(parse_u64(digits).value_or(0)); };
  int64_t offset = zone_hours.empty() ? 0 : (number(zone_hours.substr(1)) * 60) + number(zone_minutes);
  if (zone_hours.starts_with('-')) offset = -offset;
  const auto since_epoch = std::chrono::sys_days(date).time_since_epoch() + std::chrono::hours(hour) +
                           std::chrono::minutes(minute - offset) + std::chrono::seconds(second) +
                           std::chrono::milliseconds(number((fraction + "000").substr(0, 3)));
  constexpr int64_t kEndOfYear9999 = 253'402'300'799'999;
  return format_rfc3339(from_unix_ms(std::clamp<int64_t>(since_epoch / 1ms, 0, kEndOfYear9999)));
}

Result<std::string> in_format(std::string_view format, std::string text) {
  if (format == "date-time") return canonical_time(text);
  if (format == "name") return plain_id(text);
  if (format == "uri" && !http::parse_url(text))
    return Error(Code::invalid, "expected an http or https URL without credentials");
  if (format == "go-duration") {
    const Result<Duration> duration = parse_duration(text);
    if (!duration) return Error(Code::invalid, "expected a duration such as 500ms, 30s or 72h");
    // The text may be stored in a row, and earlier releases know no days.
    if (text.find('d') != std::string::npos) return format_duration(*duration);
  }
  if (format == "regex") {
    const RE2 pattern(text, RE2::Quiet);
    if (!pattern.ok()) return Error(Code::invalid, "is no RE2 expression: " + printable(pattern.error()));
  }
  return text;
}

// Why the text is refused, or "".
std::string check_text(const json::object& schema, const TextFormats& formats, json::value& value) {
  const json::string& text = value.as_string();
  const size_t characters = utf8_count(text);
  std::string why =
      beyond_bounds(schema, "minLength", "maxLength", static_cast<double>(characters), " characters");
  if (!why.empty()) return why;
  if (const json::value* choices = find(schema, "enum")) {
    const json::array& words = choices->as_array();
    if (std::find(words.begin(), words.end(), value) != words.end()) return "";
    for (const json::value& word : words)
      (why += why.empty() ? "expected one of " : ", ") += word.as_string();
    return why;
  }
  const std::string_view format = find_string(schema, "format");
  if (format.empty()) return "";
  const auto added = formats.find(format);
  auto canonical = added != formats.end() ? added->second(text) : in_format(format, std::string(text));
  if (!canonical) return canonical.error().message();
  value = *canonical;
  return "";
}

FieldError unknown_field(const json::object& properties, std::string_view name, std::string path) {
  std::vector<std::string_view> known;
  for (const auto& property : properties) known.push_back(property.key());
  const auto near = nearest(name.substr(0, 64), known);
  std::string message = near ? "unknown field, did you mean " + std::string(*near) + "?" : "unknown field;";
  // Long names share so many letters that the nearest can mean the opposite, as cache_write for cache_read.
  constexpr size_t kMaxSurelyGuessedBytes = 15;
  if (near && name.size() <= kMaxSurelyGuessedBytes) return {std::move(path), std::move(message)};
  message += near ? " The fields are" : " the fields are";
  for (const std::string_view one : known) message.append(one == known.front() ? " " : ", ").append(one);
  return {std::move(path), std::move(message)};
}

}  // namespace

bool is_plain_name(std::string_view text) {
  return !text.empty() && text.size() <= kMaxPlainName && text != "." && text != ".." &&
         http::chars::all(text, http::chars::kName);
}

ApiSpec::ApiSpec(const Extensions& extensions) : text_(json::serialize(make_document(extensions))) {
  text_.shrink_to_fit();
  for (const Extension* extension : extensions)
    formats_.insert(extension->formats.begin(), extension->formats.end());
}

const json::object& ApiSpec::document() const {
  std::call_once(is_parsed_, [this] {
    const std::string text = std::move(text_);
    Result<json::value> parsed = parse_json(text, {.max_bytes = text.size()});
    document_ = std::move(parsed.value().as_object());
  });
  return document_;
}

const json::object* ApiSpec::find_operation(std::string_view method, std::string_view path) const {
  const json::object* item = find_object(document().at("paths").as_object(), path);
  return item != nullptr ? find_object(*item, lower(method)) : nullptr;
}

bool ApiSpec::serves_teams(std::string_view method, std::string_view path) const {
  const json::object* operation = find_operation(method, path);
  return operation != nullptr && find_bool(*operation, "x-teams").value_or(false);
}

std::optional<Role> ApiSpec::role_for(std::string_view method, std::string_view path) const {
  const json::object* operation = find_operation(method, path);
  if (operation == nullptr) return std::nullopt;
  for (const Role role : {Role::none, Role::viewer, Role::operator_})
    if (find_string(*operation, "x-role") == to_string(role)) return role;
  return Role::admin;
}

bool ApiSpec::has_schema(std::string_view name) const {
  return document().at("components").at("schemas").as_object().contains(name);
}

const json::object& ApiSpec::schema(std::string_view name) const {
  return document().at("components").at("schemas").at(name).as_object();
}

const json::object& ApiSpec::resolve(const json::object& schema) const {
  const std::string_view reference = find_string(schema, "$ref");
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): every schema is a part of the document
  return reference.empty() ? schema : this->schema(reference.substr(reference.rfind('/') + 1));
}

json::value ApiSpec::inlined(const json::value& schema) const {
  if (!schema.is_object()) return schema;
  json::object copy;
  for (const auto& member : resolve(schema.as_object())) copy[member.key()] = inlined(member.value());
  return copy;
}

FieldCheck ApiSpec::check(const json::object& schema, json::object& value, Source source,
                          const std::string& path) const {
  const json::object* properties = find_object(schema, "properties");
  const json::object* others = find_object(schema, "additionalProperties");
  if (properties == nullptr && others == nullptr) return std::nullopt;
  const std::string prefix = path.empty() ? "" : path + ".";
  json::object kept;
  for (auto& member : value) {
    std::string field = prefix + printable(member.key(), 80);
    const json::object* property = properties != nullptr ? find_object(*properties, member.key()) : others;
    if (property == nullptr) return unknown_field(*properties, member.key(), std::move(field));
    const json::object& rules = resolve(*property);
    if (member.value().is_null() ||
        (source == Source::request && find_bool(rules, "readOnly").value_or(false)))
      continue;
    const bool is_unset = member.value() == json::value("") && find_string(rules, "format") != "name" &&
                          rules.contains("format");  // as a form sends an input that was left empty
    if (is_unset) continue;
    if (source == Source::stored && find_bool(rules, "writeOnly").value_or(false))
      return FieldError{std::move(field), "is never part of an export"};
    if (auto error = check_value(rules, member.value(), source, field)) return error;
    kept[member.key()] = std::move(member.value());
  }
  value = std::move(kept);
  for (const std::string& name : find_strings(schema, "required")) {
    // As OpenAPI has it, a read-only field is required of responses alone.
    const json::object& rules = resolve(object_at(object_at(schema, "properties"), name));
    if (!value.contains(name) && !find_bool(rules, "readOnly").value_or(false))
      return FieldError{prefix + name, "is required"};
  }
  return std::nullopt;
}

FieldCheck ApiSpec::check_items(const json::object& schema, json::array& items, Source source,
                                const std::string& path) const {
  std::string why =
      beyond_bounds(schema, "minItems", "maxItems", static_cast<double>(items.size()), " items");
  if (!why.empty()) return FieldError{path, std::move(why)};
  const json::object& rules = resolve(schema.at("items").as_object());
  for (size_t i = 0; i < items.size(); ++i)
    if (auto error = check_value(rules, items[i], source, path + "[" + std::to_string(i) + "]")) return error;
  return std::nullopt;
}

FieldCheck ApiSpec::check_value(const json::object& schema, json::value& value, Source source,
                                const std::string& path) const {
  const std::string type(type_of(schema));
  if (!has_type(value, type)) {
    const bool has_vowel = type == "array" || type == "object" || type == "integer";
    return FieldError{path, (has_vowel ? "expected an " : "expected a ") + type};
  }
  if (value.is_object()) return check(schema, value.as_object(), source, path);
  if (value.is_array()) return check_items(schema, value.as_array(), source, path);
  std::string why;
  if (value.is_string()) why = check_text(schema, formats_, value);
  if (value.is_number()) why = beyond_bounds(schema, "minimum", "maximum", value.to_number<double>(), "");
  return why.empty() ? FieldCheck() : FieldError{path, std::move(why)};
}

void ApiSpec::add_defaults(const json::object& schema, json::object& value) const {
  const json::object* properties = find_object(schema, "properties");
  if (properties == nullptr) return;
  for (const auto& property : *properties) {
    const json::object& rules = resolve(property.value().as_object());
    if (const json::value* fallback = find(rules, "default")) value.emplace(property.key(), *fallback);
    json::value* member = value.if_contains(property.key());
    if (member != nullptr && member->is_object()) add_defaults(rules, member->as_object());
  }
}

}  // namespace kith::admin
