// The HTTP headers that mirror a request's body (MCP 2026-07-28, Streamable HTTP, "Request Metadata").
// Routing and policy go by the body alone, and a request whose headers say something else is refused.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "http/headers.h"
#include "modes/mcp/protocol/message.h"

namespace kith::modes::mcp {

inline constexpr std::string_view kVersionHeader = "MCP-Protocol-Version";
inline constexpr std::string_view kSessionHeader = "Mcp-Session-Id";

bool is_printable_ascii(std::string_view value);  // which any header can carry
// As it is, or as =?base64?...?= where a header could not carry it.
std::string encode_header_value(std::string_view value);
std::optional<std::string> decode_header_value(std::string_view value);

// The member of params that Mcp-Name mirrors; "" when the method has none.
std::string_view name_member_of(std::string_view method);

bool is_modern_request(const http::Headers& headers, const Message& message);
std::optional<Refusal> check_request_headers(const http::Headers& headers, const Message& message,
                                             bool is_modern);
Refusal unsupported_version(std::string_view requested);

// An argument that a tool's schema marks with x-mcp-header.
struct MirroredArgument {
  std::string header;  // Mcp-Param-Region
  std::vector<std::string> path;
};
std::vector<MirroredArgument> find_mirrored_arguments(std::string_view input_schema);
bool is_param_header(const http::Header& header);
// Without needs_all, headers that are absent are left to the server, whose schema may be newer than the one
// we saw.
std::optional<Refusal> check_param_headers(const http::Headers& headers, std::string_view arguments,
                                           const std::vector<MirroredArgument>& mirrored, bool needs_all);
std::optional<Refusal> add_param_headers(http::Headers& headers, std::string_view arguments,
                                         const std::vector<MirroredArgument>& mirrored);

}  // namespace kith::modes::mcp
