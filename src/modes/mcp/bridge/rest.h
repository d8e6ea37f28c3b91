// From a tool's arguments to an HTTP request, and from the response to the tool's result. Arguments stay
// data: no value adds a segment to the path, a parameter to the query or a header.
#pragma once

#include <string>

#include "http/message.h"
#include "modes/mcp/bridge/openapi.h"

namespace kith::modes::mcp {

struct RestRequest {
  std::string method;
  http::Target target;
  http::Headers headers;
  std::string body;
};

// arguments: a JSON object as text. invalid, with words for the caller, unless they fit the tool's schema.
Result<RestRequest> make_rest_request(const Api& api, const Operation& operation, const http::Target& base,
                                      std::string_view arguments);

// A status of 300 or more is an error of the tool.
std::string make_tool_result(int status, std::string_view content_type, std::string_view body);

}  // namespace kith::modes::mcp
