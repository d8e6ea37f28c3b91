#include "http/read_body.h"

#include <array>

#include "base/text.h"

namespace kith::http {

runtime::Task<Result<std::string>> read_body(BodyReader& body, size_t max_bytes, Side side) {
  std::string text;
  std::array<uint8_t, 4096> buffer;
  for (;;) {
    KITH_CO_TRY(const size_t size, co_await body.read(buffer));
    if (size == 0) co_return text;
    if (size > max_bytes - text.size()) co_return Error(Code::limit, "the body is too large", side);
    text += as_text(ByteView(buffer).first(size));
  }
}

runtime::Task<Result<std::string>> read_body(Exchange& exchange, size_t max_bytes) {
  const RequestHead& head = exchange.request();
  if (head.content_length.value_or(0) > max_bytes)
    co_return Error(Code::limit, "the body is too large", Side::client);
  if (!head.has_body()) co_return std::string();
  co_return co_await read_body(exchange.body(), max_bytes, Side::client);
}

runtime::Task<Result<std::string>> read_form(Exchange& exchange, size_t max_bytes) {
  const std::string_view type = exchange.request().headers.get("Content-Type");
  if (!iequals(trim(type.substr(0, type.find(';'))), "application/x-www-form-urlencoded"))
    co_return Error(Code::invalid, "not a form", Side::client);
  co_return co_await read_body(exchange, max_bytes);
}

}  // namespace kith::http
