#include "modes/llm/dialects/json_writer.h"

#include "base/decimal.h"

namespace kith::modes::llm::dialects {

JsonWriter& JsonWriter::end_object() {
  out_.push_back('}');
  return *this;
}

JsonWriter& JsonWriter::end_array() {
  out_.push_back(']');
  return *this;
}

JsonWriter& JsonWriter::raw(std::string_view key, std::string_view json) {
  // The blank is the one after an event's "data:".
  const char last = out_.empty() ? ' ' : out_.back();
  if (last != '{' && last != '[' && last != ':' && last != ' ') out_.push_back(',');
  // Single bytes are pushed, since each append is a call into the library and another to memcpy.
  if (!key.empty()) {
    out_.push_back('"');
    out_.append(key).push_back('"');
    out_.push_back(':');
  }
  if (json.size() == 1) out_.push_back(json.front());
  if (json.size() > 1) out_.append(json);
  return *this;
}

JsonWriter& JsonWriter::escaped(std::string_view key, std::string_view inside) {
  raw(key, "\"");
  out_.append(inside).push_back('"');
  return *this;
}

JsonWriter& JsonWriter::text(std::string_view key, std::string_view value) {
  raw(key, "");
  append_quoted(out_, value);
  return *this;
}

JsonWriter& JsonWriter::number(std::string_view key, uint64_t value) {
  return raw(key, Digits(value).text());
}

JsonWriter& JsonWriter::member(Json value) {
  raw({}, value.key().raw());
  out_.append(":").append(value.raw());
  return *this;
}

std::string compact(std::string_view json) {
  std::string out(json.size(), '\0');
  char* to = out.data();
  bool in_string = false;
  for (size_t at = 0; at < json.size(); ++at) {
    const char c = json[at];
    if (!in_string && (c == ' ' || c == '\n' || c == '\r' || c == '\t')) continue;
    *to++ = c;
    if (c == '\\' && at + 1 < json.size()) *to++ = json[++at];
    if (c == '"') in_string = !in_string;
  }
  out.resize(static_cast<size_t>(to - out.data()));
  return out;
}

}  // namespace kith::modes::llm::dialects
