// A reply as a chat completion or its chunks.
#include "base/bytes.h"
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
    if (block.kind == Block::Kind::audio) {
      JsonWriter json = begin_delta(out);
      write_audio(json, reply, block.text);
      end_delta(out);
    }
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
      case Block::Kind::image:
      case Block::Kind::audio: break;
      case Block::Kind::call:
        json.array("tool_calls").object().number("index", calls_ - 1);
        json.object("function").escaped("arguments", escaped).end_object().end_object().end_array();
    }
    end_delta(out);
  }

  void close_block(const Reply& /*reply*/, std::string& /*out*/) override {}

  void end(const Reply& reply, std::string& out) override {
    // All details and images come in one chunk, since OpenAI's SDK keeps only the last value of a field that
    // it does not know.
    JsonWriter json = begin_delta(out);
    write_details(json, reply);
    write_images(json, reply);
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
    Bytes sound;
    for (const Block& block : reply.blocks) {
      if (block.kind == Block::Kind::call) {
        JsonWriter call(calls);
        write_call(call.object(), block, block.text);
        call.end_object();
      } else if (block.kind == Block::Kind::audio) {
        const std::optional<Bytes> piece = unbase64(unescape(block.text));
        if (!piece) return Error(Code::protocol, "the provider's audio is not in base64", Side::upstream);
        sound.insert(sound.end(), piece->begin(), piece->end());
      } else if (block.kind != Block::Kind::image) {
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
    write_images(json, reply);
    if (!sound.empty()) write_audio(json, reply, base64(sound));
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
    if (!reply.grounding.empty()) json.raw("grounding_metadata", reply.grounding);
  }

  // In OpenRouter's form, since OpenAI's chat API has none.
  static void write_images(JsonWriter& json, const Reply& reply) {
    std::string images;
    for (const Block& block : reply.blocks) {
      if (block.kind != Block::Kind::image) continue;
      JsonWriter image(images);
      image.object().escaped("type", "image_url").object("image_url");
      image.escaped("url", "data:" + block.name + ";base64," + block.text).end_object().end_object();
    }
    if (!images.empty()) json.array("images").list(images).end_array();
  }

  // Nothing is kept under the id, so it has expired at once.
  void write_audio(JsonWriter& json, const Reply& reply, std::string_view data) const {
    json.object("audio").escaped("id", "audio_" + reply.id).escaped("data", data).escaped("transcript", "");
    json.number("expires_at", bridge_.created_s).end_object();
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
