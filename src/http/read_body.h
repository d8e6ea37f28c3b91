// Whole bodies in memory, for endpoints that we serve ourselves and for small responses of others.
#pragma once

#include <string>

#include "http/exchange.h"

namespace kith::http {

// Fails with limit, on the given side, as soon as there is more than max_bytes.
runtime::Task<Result<std::string>> read_body(BodyReader& body, size_t max_bytes, Side side);
// Of a request. A Content-Length above the limit is refused before anything is read.
runtime::Task<Result<std::string>> read_body(Exchange& exchange, size_t max_bytes);
// Likewise, for parse_form. Fails with invalid unless the type is application/x-www-form-urlencoded.
runtime::Task<Result<std::string>> read_form(Exchange& exchange, size_t max_bytes);

}  // namespace kith::http
