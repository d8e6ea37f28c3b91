// The tools of an OpenAPI 3 document: one for each operation that has an operationId.
//
// A tool's arguments are the operation's parameters and the properties of its body. A body that is no plain
// object, or whose names collide with a parameter, is the one argument `body`.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "modes/mcp/bridge/schema.h"

namespace kith::modes::mcp {

struct Parameter {
  enum class In : uint8_t { path, query, header, cookie };
  std::string name;
  std::string argument;  // the name, unless two parameters share it
  In in = In::query;
  char delimiter = ',';  // between the items of a list that is not exploded
  bool explode = false;
  bool is_deep_object = false;
  bool is_json = false;  // it has `content` in place of a schema
};

struct Operation {
  enum class Body : uint8_t { none, json, form, text };
  std::string method;
  std::string path;  // with {templates}
  std::vector<Parameter> parameters;
  Body body = Body::none;
  std::string content_type;
  std::string body_argument;  // "" when the arguments that are no parameters make up the body
  bool needs_body = false;
  json::object input_schema;
  std::string definition;  // as tools/list has it
};

struct Api {
  std::string server_url;          // the document's first, or ""
  std::vector<std::string> tools;  // in the document's order
  std::map<std::string, Operation, std::less<>> operations;
  SchemaPatterns patterns;
  std::vector<std::string> warnings;  // operations that were left out, and why
};

// Parameters named like `own_header`, in which the gateway sends its credential, are left out. invalid, side
// config.
Result<Api> read_openapi(std::string_view text, std::string_view own_header);

}  // namespace kith::modes::mcp
