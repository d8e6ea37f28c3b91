// The events of a Converse stream as the chunks of a chat stream.
#pragma once

#include <string>
#include <string_view>

#include "modes/llm/dialects/json_writer.h"
#include "modes/llm/dialects/request.h"

namespace kith::modes::llm::dialects {

class ConverseChunks {
 public:
  ConverseChunks(const Bridge& bridge, std::string_view request_id);

  // Appends server-sent events. A type that is not known gives none.
  void add_event(std::string_view type, Json event, std::string& out);

 private:
  void add_delta(Json delta, std::string& out);
  void end_block(std::string& out);
  void write_arguments(std::string_view escaped, std::string& out);
  void write_chunk(std::string_view delta_members, std::string& out,
                   std::string_view finish_reason = {}) const;

  std::string head_;                   // the members that every chunk begins with
  std::string reasoning_, signature_;  // of the open block, escaped
  uint64_t calls_ = 0, details_ = 0;
  bool has_begun_ = false, is_in_call_ = false, has_arguments_ = false, has_stopped_ = false,
       has_usage_ = false;
};

}  // namespace kith::modes::llm::dialects
