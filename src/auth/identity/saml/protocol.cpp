#include "identity/saml/protocol.h"

#include <algorithm>

#include "base/text.h"
#include "config/typing.h"
#include "runtime/random.h"

namespace kith::identity::saml {
namespace {

constexpr std::string_view kStatusPrefix = "urn:oasis:names:tc:SAML:2.0:status:";

std::string status_code_of(Element element) {
  const std::string_view value = element.attribute("Value");
  return value.starts_with(kStatusPrefix) ? std::string(value.substr(kStatusPrefix.size()))
         : value.empty()                  ? std::string()
                                          : "<" + std::string(value) + ">";
}

// Takes the digits and then `after`, unless that is 0. -1 when they are not there.
int take_number(std::string_view& text, size_t digits, char after) {
  const std::optional<uint64_t> value =
      text.size() < digits ? std::nullopt : parse_u64(text.substr(0, digits));
  if (!value) return -1;
  text.remove_prefix(digits);
  if (after != 0 && !text.starts_with(after)) return -1;
  if (after != 0) text.remove_prefix(1);
  return static_cast<int>(*value);
}

}  // namespace

Error refusal(std::string why) { return {Code::invalid, std::move(why), Side::client}; }

std::string Status::describe() const {
  std::string text = code.empty() ? "no status" : code;
  if (!detail.empty()) text.append("/").append(detail);
  if (!message.empty()) text.append(": ").append(message);
  return printable(text, 400);
}

Status read_status(Element message) {
  const Element status = message.child(kProtocolNs, "Status");
  const Element code = status.child(kProtocolNs, "StatusCode");
  return {.code = status_code_of(code),
          .detail = status_code_of(code.child(kProtocolNs, "StatusCode")),
          .message = status.child(kProtocolNs, "StatusMessage").text()};
}

void write_status(XmlWriter& out, const Status& status) {
  out.open("samlp:Status");
  out.open("samlp:StatusCode", {{"Value", std::string(kStatusPrefix) + status.code}});
  if (!status.detail.empty())
    out.element("samlp:StatusCode", {{"Value", std::string(kStatusPrefix) + status.detail}});
  out.close();
  if (!status.message.empty()) out.element("samlp:StatusMessage", {}, status.message);
  out.close();
}

Result<NameId> read_name_id(Element element) {
  NameId name{.value = element.text(),
              .format = std::string(element.attribute("Format")),
              .name_qualifier = std::string(element.attribute("NameQualifier")),
              .sp_name_qualifier = std::string(element.attribute("SPNameQualifier"))};
  if (name.value.empty() || !element.children().empty())
    return refusal("there is no single NameID with a text");
  for (const std::string* part : {&name.value, &name.format, &name.name_qualifier, &name.sp_name_qualifier})
    if (part->size() > kMaxNameBytes) return refusal("the NameID is longer than 1024 bytes");
  return name;
}

void write_name_id(XmlWriter& out, const NameId& name) {
  out.element("saml:NameID",
              {{"Format", name.format},
               {"NameQualifier", name.name_qualifier},
               {"SPNameQualifier", name.sp_name_qualifier}},
              name.value);
}

Result<MessageHead> read_head(Element message, std::string_view name) {
  if (!message.is(kProtocolNs, name)) return refusal("the message is no SAML 2.0 " + std::string(name));
  if (message.attribute("Version") != "2.0") return refusal("the Version is not 2.0");
  const std::string_view id = message.attribute("ID");
  if (id.empty() || id.size() > kMaxIdBytes) return refusal("the ID is missing or longer than 256 bytes");
  const std::optional<WallTime> issued = parse_instant(message.attribute("IssueInstant"));
  if (!issued) return refusal("the IssueInstant is missing or malformed");
  if (message.children(kAssertionNs, "Issuer").size() > 1) return refusal("there are several Issuers");
  return MessageHead{.id = std::string(id),
                     .issuer = message.child(kAssertionNs, "Issuer").text(),
                     .issued = *issued,
                     .destination = std::string(message.attribute("Destination")),
                     .in_response_to = std::string(message.attribute("InResponseTo"))};
}

void write_head(XmlWriter& out, std::string_view name, const MessageHead& head) {
  out.open(name, {{"xmlns:samlp", kProtocolNs},
                  {"xmlns:saml", kAssertionNs},
                  {"ID", head.id},
                  {"Version", "2.0"},
                  {"IssueInstant", format_instant(head.issued)},
                  {"Destination", head.destination},
                  {"InResponseTo", head.in_response_to}});
  out.element("saml:Issuer", {}, head.issuer);
}

std::string random_id(runtime::Entropy& entropy) { return "_" + hex(runtime::random_array<20>(entropy)); }

bool is_xml_id(std::string_view text) {
  const auto is_name_character = [](char c) {
    return is_letter_or_digit(c) || c == '_' || c == '-' || c == '.';
  };
  // Some products begin with a digit, which the schema forbids and which does no harm.
  return !text.empty() && text.size() <= kMaxIdBytes && std::ranges::all_of(text, is_name_character);
}

std::optional<Duration> parse_xs_duration(std::string_view text) {
  struct Unit {
    char letter;
    bool is_of_time;
    uint64_t seconds;
  };
  constexpr uint64_t kDay = 86'400, kYear = 365 * kDay, kCentury = 100 * kYear;
  constexpr Unit kUnits[] = {{'Y', false, kYear}, {'M', false, 30 * kDay}, {'D', false, kDay},
                             {'H', true, 3600},   {'M', true, 60},         {'S', true, 1}};
  text = config::trim_space(text);
  if (!text.starts_with('P') || text.ends_with('P') || text.ends_with('T')) return std::nullopt;
  text.remove_prefix(1);
  uint64_t seconds = 0;
  bool is_in_time = false;
  for (const Unit& unit : kUnits) {
    if (unit.letter == 'H' && text.starts_with('T')) {
      is_in_time = true;
      text.remove_prefix(1);
    }
    const size_t end = text.find_first_not_of(unit.letter == 'S' ? "0123456789." : "0123456789");
    if (unit.is_of_time != is_in_time || end == std::string_view::npos || text[end] != unit.letter) continue;
    const std::optional<uint64_t> count = parse_u64(text.substr(0, std::min(end, text.find('.'))));
    if (!count) return std::nullopt;
    seconds = std::min(seconds + std::min(*count, kCentury) * unit.seconds, kCentury);
    text.remove_prefix(end + 1);
  }
  if (!text.empty()) return std::nullopt;
  return std::chrono::seconds(seconds);
}

std::optional<WallTime> parse_instant(std::string_view text) {
  using namespace std::chrono;
  text = config::trim_space(text);
  const int y = take_number(text, 4, '-'), mo = take_number(text, 2, '-'), d = take_number(text, 2, 'T');
  const int h = take_number(text, 2, ':'), mi = take_number(text, 2, ':'), s = take_number(text, 2, 0);
  if (std::min({y, mo, d, h, mi, s}) < 0 || h > 23 || mi > 59 || s > 59) return std::nullopt;
  const year_month_day date{year(y), month(static_cast<unsigned>(mo)), day(static_cast<unsigned>(d))};
  if (!date.ok()) return std::nullopt;
  milliseconds time = sys_days(date).time_since_epoch() + hours(h) + minutes(mi) + seconds(s);
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    for (int scale = 100; !text.empty() && is_digit(text.front()); scale /= 10, text.remove_prefix(1))
      time += milliseconds((text.front() - '0') * scale);
  }
  if (text.empty() || text == "Z") return WallTime(time);
  const int sign = text.front() == '+' ? 1 : text.front() == '-' ? -1 : 0;
  text.remove_prefix(1);
  const int zone_hours = take_number(text, 2, ':'), zone_minutes = take_number(text, 2, 0);
  if (sign == 0 || zone_hours < 0 || zone_hours > 14 || zone_minutes < 0 || zone_minutes > 59 ||
      !text.empty())
    return std::nullopt;
  return WallTime(time - sign * (hours(zone_hours) + minutes(zone_minutes)));
}

std::string format_instant(WallTime time) { return format_rfc3339(time).substr(0, 19) + "Z"; }

std::optional<Bytes> decode_base64(std::string_view text) {
  std::string dense(text);
  std::erase_if(dense, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
  return unbase64(dense);
}

}  // namespace kith::identity::saml
