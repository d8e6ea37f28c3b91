// A reply as a chat completion or its chunks.
#include "modes/llm/dialects/translate/reply.h"

namespace kith::modes::llm::dialects {

namespace {

class ChatWriter final : public ReplyWriter {
 public:
  explicit ChatWriter(const Bridge& bridge) : bridge_(bridge) {}

  void start(const Reply& reply, std::string& out) override {
    chunk_head_ = "data: ";
    JsonWriter json(chunk_head_);
    write_head(json, reply, "chat.completion.chunk");
    begin_delta(out).escaped("role", "assistant").escaped("content", "");
    end_delta(out);
  }

  void open_block(const Reply& reply, std::string& out) override {
    const Block& block = reply.blocks.back();
    if (block.kind != Block::Kind::call) return;
    JsonWriter json = begin_delta(out);
    json.array("tool_calls").object().number("index", calls_++);
    write_call(json, block, "");
    json.end_object().end_array();
    end_delta(out);
  }

  void add_delta(const Reply& reply, std::string_view escaped, std::string& out) override {
    JsonWriter json = begin_delta(out);
    switch (reply.blocks.back().kind) {
      case Block::Kind::text: json.escaped("content", escaped); break;
      case Block::Kind::refusal: json.escaped("refusal", escaped); break;
      case Block::Kind::reasoning: json.escaped("reasoning_content", escaped); break;
      case Block::Kind::call:
        json.array("tool_calls").object().number("index", calls_ - 1);
        json.object("function").escaped("arguments", escaped).end_object().end_object().end_array();
    }
    end_delta(out);
  }

  void close_block(const Reply& /*reply*/, std::string& /*out*/) override {}

  void end(const Reply& reply, std::string& out) override {
    // All details come in one chunk, since OpenAI's SDK keeps only the last value of a field that it does not
    // know.
    JsonWriter json = begin_delta(out);
    write_details(json, reply);
    json.end_object().escaped("finish_reason", finish_reason(reply));
    out.append("}]}\n\n");
    if (bridge_.wants_usage) {
      out.append(chunk_head_);
      json.array("choices").end_array();
      write_usage(json, reply.usage);
      out.append("}\n\n");
    }
    out.append("data: [DONE]\n\n");
  }

  void fail(const Reply& /*reply*/, const ApiError& error, std::string& out) override {
    out.append("data: ").append(error_body(Dialect::chat, error)).append("\n\n");
  }

  std::string response_id(const Reply& reply) const override { return "chatcmpl-" + reply.id; }

  Result<std::string> whole_response(const Reply& reply) const override {
    std::string text, reasoning, calls;
    for (const Block& block : reply.blocks) {
      if (block.kind == Block::Kind::call) {
        JsonWriter call(calls);
        write_call(call.object(), block, block.text);
        call.end_object();
      } else {
        (block.kind == Block::Kind::reasoning ? reasoning : text).append(block.text);
      }
    }
    std::string out;
    JsonWriter json(out);
    write_head(json, reply, "chat.completion");
    json.array("choices").object().number("index", 0).object("message").escaped("role", "assistant");
    if (text.empty() && !calls.empty()) {
      json.null("content");
    } else {
      json.escaped("content", text);
    }
    json.null("refusal");
    if (!reasoning.empty()) json.escaped("reasoning_content", reasoning);
    write_details(json, reply);
    if (!calls.empty()) json.array("tool_calls").list(calls).end_array();
    json.end_object()
        .null("logprobs")
        .escaped("finish_reason", finish_reason(reply))
        .end_object()
        .end_array();
    write_usage(json, reply.usage);
    json.end_object();
    return out;
  }

 private:
  void write_head(JsonWriter& json, const Reply& reply, std::string_view object) const {
    json.object().escaped("id", response_id(reply)).escaped("object", object);
    json.number("created", bridge_.created_s).escaped("model", reply.model);
  }

  JsonWriter begin_delta(std::string& out) const {
    out.append(chunk_head_).append(R"(,"choices":[{"index":0,"delta":{)");
    return JsonWriter(out);
  }

  static void end_delta(std::string& out) { out.append("},\"finish_reason\":null}]}\n\n"); }

  static void write_call(JsonWriter& json, const Block& call, std::string_view arguments) {
    json.escaped("id", call.call_id).escaped("type", "function");
    json.object("function").escaped("name", call.name).escaped("arguments", arguments).end_object();
  }

  static void write_details(JsonWriter& json, const Reply& reply) {
    std::string details;
    for (const Block& block : reply.blocks) JsonWriter(details).list(block.details);
    JsonWriter(details).list(reply.late_details);
    if (!details.empty()) json.array("reasoning_details").list(details).end_array();
  }

  static void write_usage(JsonWriter& json, const Usage& usage) {
    json.object("usage").number("prompt_tokens", usage.input_tokens);
    json.number("completion_tokens", usage.output_tokens).number("total_tokens", usage.total_tokens());
    json.object("prompt_tokens_details").number("cached_tokens", usage.cache_read_tokens);
    json.number("cache_write_tokens", usage.cache_write_tokens).end_object();
    json.object("completion_tokens_details").number("reasoning_tokens", usage.reasoning_tokens).end_object();
    json.end_object();
  }

  static std::string_view finish_reason(const Reply& reply) {
    switch (reply.finish) {
      case Finish::length: return "length";
      case Finish::tool_calls: return "tool_calls";
      case Finish::content_filter: return "content_filter";
      case Finish::stop: break;
    }
    return "stop";
  }

  const Bridge& bridge_;
  std::string chunk_head_;
  uint64_t calls_ = 0;
};

}  // namespace

std::unique_ptr<ReplyWriter> make_chat_writer(const Bridge& bridge) {
  return std::make_unique<ChatWriter>(bridge);
}

}  // namespace kith::modes::llm::dialects
