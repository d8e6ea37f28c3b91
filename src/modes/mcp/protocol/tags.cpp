#include "modes/mcp/protocol/tags.h"

namespace kith::modes::mcp {
namespace {

std::string tagged_id(std::string_view app_tag, std::string_view id) {
  return quote(std::string(app_tag).append(":").append(id));
}

std::optional<Untagged> split_tag(std::string_view text) {
  const size_t colon = text.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  return Untagged{std::string(text.substr(0, colon)), std::string(text.substr(colon + 1))};
}

}  // namespace

std::string tag_message(std::string_view app_tag, const Message& message) {
  const bool is_request = message.kind == Message::Kind::request;
  std::string_view inner;
  if (is_request) inner = member(member(message.params, "_meta"), "progressToken");
  if (message.method == "notifications/cancelled") inner = member(message.params, "requestId");
  const std::string id = is_request ? tagged_id(app_tag, message.id) : "";
  if (inner.empty()) return format_request(id, message.method, message.params);
  return format_request(id, message.method, spliced(message.params, inner, tagged_id(app_tag, inner)));
}

std::optional<Untagged> untag_id(std::string_view id) {
  std::optional<Untagged> found = split_tag(text_of(id));
  // It goes into a message as it is, so it must be one value.
  if (!found || !(is_string(found->value) || is_number(found->value)) || !is_json(found->value))
    return std::nullopt;
  return found;
}

std::string tag_event_id(StreamKind kind, std::string_view app_tag, std::string_view id) {
  if (id.empty()) return "";
  return std::string(1, static_cast<char>(kind)).append(app_tag).append(":").append(id);
}

std::optional<Untagged> untag_event_id(StreamKind kind, std::string_view id) {
  if (!id.starts_with(static_cast<char>(kind))) return std::nullopt;
  return split_tag(id.substr(1));
}

}  // namespace kith::modes::mcp
