// Servers choose their request ids, progress tokens and event ids each for itself, and a client sees them
// all in one session. So they get the app's tag on the way out, and the tag says where a client's answer
// goes: nothing has to be remembered.
#pragma once

#include <optional>
#include <string>

#include "modes/mcp/protocol/message.h"

namespace kith::modes::mcp {

// A request or a notification of a server, for the client.
std::string tag_message(std::string_view app_tag, const Message& message);

struct Untagged {
  std::string app_tag;
  std::string value;
};
// Of an id or a progress token, as JSON. nullopt when tag_message made none like it.
std::optional<Untagged> untag_id(std::string_view id);

// An event is of the stream of one request, or of the session's own. An empty id stays empty.
enum class StreamKind : char { request = 'r', session = 's' };
std::string tag_event_id(StreamKind kind, std::string_view app_tag, std::string_view id);
std::optional<Untagged> untag_event_id(StreamKind kind, std::string_view id);

}  // namespace kith::modes::mcp
