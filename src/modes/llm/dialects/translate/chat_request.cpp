#include "modes/llm/dialects/translate/chat_request.h"

namespace kith::modes::llm::dialects {

std::vector<ChatFunction> chat_functions(Json body, Translation& translation) {
  const ToolChoice choice(body["tool_choice"]);
  std::vector<ChatFunction> functions;
  size_t index = 0;
  for (const Json tool : translation.array("tools", body["tools"])) {
    const std::string at = item_path("", "tools", index++);
    const Json function = tool["function"];
    if (tool["type"] != "function") translation.refuse_unsupported(at + ".type", tool["type"]);
    if (choice.allows(function["name"].escaped()))
      functions.push_back({tool, function, translation.string(at + ".function", function, "name")});
  }
  return functions;
}

std::string_view chosen_function(Json choice, Translation& translation) {
  return translation.string("tool_choice.function", choice["function"], "name");
}

std::vector<ChatCall> chat_calls(Json message, const std::string& at, Translation& translation) {
  std::vector<ChatCall> calls;
  for (const Json call : translation.array(at + ".tool_calls", message["tool_calls"])) {
    std::string call_at = item_path(at, "tool_calls", calls.size());
    const std::string_view id = translation.string(call_at, call, "id");
    const std::string_view name = translation.string(call_at + ".function", call["function"], "name");
    calls.push_back({call, std::move(call_at), id, name});
  }
  return calls;
}

Json format_type(Json format, Translation& translation) {
  const Json type = format["type"];
  if (format && !is_one_of(type, {"text", "json_object", "json_schema"}))
    translation.refuse_unsupported("response_format.type", type);
  return type;
}

void write_stop_list(JsonWriter& json, std::string_view key, Json stop) {
  if (stop.is_string()) json.array(key).list(stop.raw()).end_array();
  if (!stop.empty()) json.copy(key, stop);
}

void write_object_schema(JsonWriter& json, std::string_view key, Json schema) {
  json.object(key);
  if (!schema["type"]) json.escaped("type", "object");
  for (const Json member : schema.is_object() ? schema : Json())
    if (member) json.member(member);
  if (schema["properties"].raw() == "null") json.raw("properties", "{}");
  json.end_object();
}

bool is_blank_text(std::string_view escaped) {
  return escaped.find_first_not_of(" \\nrt") == std::string_view::npos &&
         unescape(escaped).find_first_not_of(" \n\r\t") == std::string::npos;
}

}  // namespace kith::modes::llm::dialects
