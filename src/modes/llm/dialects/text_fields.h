// What the name of a member says about its value, in a body of any dialect. Guardrails read each string that
// is not known to be structure. The names are those of OpenAI's and Anthropic's SDKs, and of the recorded
// traffic of servers that speak their dialects.
//
// Providers add fields faster than Kith is released. A list of the fields with text would let each new one
// pass unread, whereas a name that this list lacks only costs a needless check.
#pragma once

#include <string>
#include <string_view>

#include "base/json_index.h"

namespace kith::modes::llm::dialects {

enum class FieldKind : uint8_t {
  unknown,    // read, unless the value is a link or encoded data
  primary,    // what the parties say to each other
  arguments,  // likewise, and the names within are the caller's own, so that none of them means structure
  prose,      // read whatever it looks like
  record,     // likewise, with names within that are the caller's own
  token,      // structure if the value is one word, as those of an enumeration are
  structure,  // with all that it holds
};

// The key of a member as a provider that ignores case takes it.
class FieldName {
 public:
  explicit FieldName(Json member);
  FieldName(const FieldName&) = delete;
  FieldName& operator=(const FieldName&) = delete;

  bool operator==(std::string_view name) const { return folded_ == name; }
  FieldKind field() const;
  // Whether it is a setting at the top of a request. A response may repeat the known ones.
  bool is_known_setting() const;
  bool is_setting() const;  // also by its last word
  // Whether some server gives it to its model, if it stands at the top of a request beside the conversation.
  bool is_further_prompt() const;

 private:
  std::string storage_;
  std::string_view folded_;
  std::string_view last_word_;  // "id" of call_id and of toolUseId
};

// Whether this string, under a name of this kind, is a text.
bool is_text(FieldKind field, Json value);

}  // namespace kith::modes::llm::dialects
