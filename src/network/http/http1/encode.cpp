#include <algorithm>

#include <array>
#include <charconv>
#include <cstdio>
#include <ctime>

#include "base/check.h"
#include "base/copy_text.h"
#include "base/text.h"
#include "http/chars.h"
#include "http/hop_headers.h"
#include "http/http1/codec.h"

namespace kith::http {
namespace {

constexpr size_t kFramingRoom = 320;  // start line, Date, Connection, framing

Error unsendable(std::string_view what) {
  return Error(Code::invalid, "cannot be sent: " + std::string(what));
}

// Response splitting ends here, whatever the values were made from.
Result<void> check_sendable(const Header& header) {
  if (!chars::is_token(header.name)) return unsendable("a header name");
  if (!chars::all_value(header.value)) return unsendable("the value of " + std::string(header.name));
  return {};
}

// Writes a head behind what `out` holds, into room that is made once.
class HeadWriter {
 public:
  HeadWriter(std::string& out, size_t room) : out_(out), begin_(out.size()) {
    out.resize(begin_ + room);
    at_ = out.data() + begin_;
    end_ = at_ + room;
  }
  ~HeadWriter() { out_.resize(static_cast<size_t>(at_ - out_.data())); }
  HeadWriter(const HeadWriter&) = delete;
  HeadWriter& operator=(const HeadWriter&) = delete;

  [[gnu::always_inline]] HeadWriter& put(std::string_view text) {
    KITH_CHECK(text.size() <= static_cast<size_t>(end_ - at_));
    at_ = copy_text(at_, text);
    return *this;
  }
  void put_number(uint64_t number) { at_ = std::to_chars(at_, end_, number).ptr; }
  [[gnu::always_inline]] void put_field(std::string_view name, std::string_view value) {
    KITH_CHECK(name.size() + value.size() + 4 <= static_cast<size_t>(end_ - at_));
    char* to = copy_text(at_, name);
    *to++ = ':';
    *to++ = ' ';
    to = copy_text(to, value);
    *to++ = '\r';
    *to++ = '\n';
    at_ = to;
  }
  void put_length(uint64_t length) {
    put("Content-Length: ").put_number(length);
    put("\r\n");
  }

 private:
  std::string& out_;
  const size_t begin_;
  char* at_;
  char* end_;
};

// parse_target() decides who may have bytes that are not ASCII there.
bool is_sendable_query(std::string_view query) {
  return std::ranges::all_of(
      query, [](char c) { return chars::is(c, chars::kVisible) || static_cast<uint8_t>(c) >= 0x80; });
}

}  // namespace

Result<void> encode_response(std::string& out, const ResponseHead& head, const ResponseWire& wire) {
  if (head.status < 100 || head.status > 599) return unsendable("a status");
  if (!chars::all_value(head.reason)) return unsendable("a reason");
  if (head.status == 101 && !chars::is_token(wire.upgrade)) return unsendable("an upgrade");
  const std::string_view reason =
      head.reason.empty() ? standard_reason(head.status) : std::string_view(head.reason);
  HeadWriter to(out, reason.size() + head.headers.wire_size() + wire.upgrade.size() + kFramingRoom);
  to.put("HTTP/1.1 ").put_number(static_cast<uint64_t>(head.status));
  to.put(" ").put(reason).put("\r\n");
  const NameSet& hops = hop_headers();
  bool dated = false;
  for (const Header& header : head.headers) {
    if (hops.contains(header)) continue;
    if (header.is("date")) dated = true;
    if (!header.checked) KITH_TRY_VOID(check_sendable(header));
    to.put_field(header.name, header.value);
  }
  if (!dated && !wire.date.empty()) to.put_field("Date", wire.date);

  if (head.status == 101) {
    to.put("Connection: Upgrade\r\n").put_field("Upgrade", wire.upgrade);
  } else if (!wire.keep_alive) {
    to.put("Connection: close\r\n");
  } else if (wire.request_minor == 0) {
    to.put("Connection: keep-alive\r\n");
  }
  // Without a body a length is still told where it means the body of a GET (HEAD, 304); never with
  // 1xx and 204 (RFC 9110 section 8.6).
  if (wire.framing == Framing::chunked) {
    to.put("Transfer-Encoding: chunked\r\n");
  } else if (head.content_length && head.status >= 200 && head.status != 204) {
    to.put_length(*head.content_length);
  }
  to.put("\r\n");
  return {};
}

Result<void> encode_request(std::string& out, const RequestHead& head, const Target& target,
                            std::string_view host) {
  if (!chars::is_token(head.method)) return unsendable("a method");
  if (host.empty() || !chars::all(host, chars::kVisible)) return unsendable("a host");
  if (!target.path.starts_with('/') || !chars::all(target.path, chars::kVisible) ||
      !is_sendable_query(target.query))
    return unsendable("a target");
  if (!head.upgrade.empty() && !chars::is_token(head.upgrade)) return unsendable("an upgrade");
  HeadWriter to(out, head.method.size() + target.path.size() + target.query.size() + host.size() +
                         head.headers.wire_size() + head.upgrade.size() + kFramingRoom);
  to.put(head.method).put(" ").put(target.path);
  if (target.has_query) to.put("?").put(target.query);
  to.put(" HTTP/1.1\r\n").put_field("Host", host);
  const NameSet& hops = hop_headers();
  for (const Header& header : head.headers) {
    if (hops.contains(header) || header.is("host")) continue;
    if (!header.checked) KITH_TRY_VOID(check_sendable(header));
    to.put_field(header.name, header.value);
  }
  if (!head.upgrade.empty()) to.put("Connection: Upgrade\r\n").put_field("Upgrade", head.upgrade);
  if (head.chunked) {
    to.put("Transfer-Encoding: chunked\r\n");
  } else if (head.content_length) {
    to.put_length(*head.content_length);
  }
  to.put("\r\n");
  return {};
}

std::string format_http_date(WallTime time) {
  static constexpr std::array<const char*, 7> kDays = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  static constexpr std::array<const char*, 12> kMonths = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                          "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  auto seconds =
      static_cast<std::time_t>(std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count());
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  char buffer[64];
  std::snprintf(buffer, sizeof buffer, "%s, %02d %s %04d %02d:%02d:%02d GMT",
                kDays[static_cast<size_t>(parts.tm_wday)], parts.tm_mday,
                kMonths[static_cast<size_t>(parts.tm_mon)], parts.tm_year + 1900, parts.tm_hour, parts.tm_min,
                parts.tm_sec);
  return buffer;
}

}  // namespace kith::http
