#include "app/node/last_connectors.h"

#include <boost/json/serialize.hpp>

#include "base/json.h"
#include "platform/system.h"

namespace kith::app {
namespace {

constexpr size_t kMaxNote = 1 << 20;

}  // namespace

users::ConnectorTypes read_last_connectors(const std::string& path) {
  users::ConnectorTypes types;
  if (path.empty()) return types;
  const auto note = parse_json(platform::SystemFiles().read(path, kMaxNote).value_or(""));
  if (!note || !note->is_object()) return types;
  for (const auto& entry : note->as_object())
    types.emplace(entry.key(), find_string(note->as_object(), entry.key()));
  return types;
}

// A disk that refuses this is told of for the whole folder.
void note_connectors(const std::string& path, const Config& running) {
  const users::ConnectorTypes types = users::types_of(running.gateway.connectors);
  if (path.empty() || types == read_last_connectors(path)) return;
  json::object note;
  for (const auto& [name, type] : types) note[name] = type;
  (void)platform::SystemFiles().write(path, json::serialize(note), 0600);
}

}  // namespace kith::app
