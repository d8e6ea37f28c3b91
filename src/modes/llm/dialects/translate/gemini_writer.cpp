// A reply as a response of Gemini's generateContent, or as its chunks. Gemini does not stream a call, and its
// clients send a signature back with the first call. So the calls wait for the last chunk.
#include "base/bytes.h"
#include "modes/llm/dialects/translate/reply.h"
#include "modes/llm/dialects/translate/translation.h"

namespace kith::modes::llm::dialects {

namespace {

class GeminiWriter final : public ReplyWriter {
 public:
  void start(const Reply& /*reply*/, std::string& /*out*/) override {}
  void close_block(const Reply& /*reply*/, std::string& /*out*/) override {}

  void open_block(const Reply& reply, std::string& out) override {
    const Block& block = reply.blocks.back();
    if (block.is_media()) write_chunk(reply, part_of(block, block.text), false, out);
  }

  void add_delta(const Reply& reply, std::string_view escaped, std::string& out) override {
    const Block& block = reply.blocks.back();
    if (block.kind != Block::Kind::call) write_chunk(reply, part_of(block, escaped), false, out);
  }

  void end(const Reply& reply, std::string& out) override {
    write_chunk(reply, last_parts(reply, true), true, out);
  }

  void fail(const Reply& /*reply*/, const ApiError& error, std::string& out) override {
    out.append("data: ").append(error_body(Dialect::gemini, error)).append("\n\n");
  }

  bool repeats_text() const override { return true; }
  std::string response_id(const Reply& reply) const override { return reply.id; }

  Result<std::string> whole_response(const Reply& reply) const override {
    std::string parts, out;
    for (const Block& block : reply.blocks)
      if (block.kind != Block::Kind::call && !block.text.empty())
        JsonWriter(parts).list(part_of(block, block.text));
    const std::string last = last_parts(reply, parts.empty());
    JsonWriter(parts).list(last);
    write_response(reply, parts, true, out);
    return out;
  }

 private:
  static std::string part_of(const Block& block, std::string_view escaped) {
    std::string part;
    JsonWriter json(part);
    json.object();
    if (block.is_media()) {
      json.object("inlineData").escaped("mimeType", block.name).escaped("data", escaped).end_object();
    } else {
      json.escaped("text", escaped);
    }
    if (block.kind == Block::Kind::reasoning) json.raw("thought", "true");
    json.end_object();
    return part;
  }

  // Empty if they are no JSON object, as when the call was cut off.
  static std::string arguments_of(const Block& call) {
    const std::string text = unescape(call.text);
    JsonIndex index;
    return index.parse(text, 0) && index.root().is_object() ? compact(index.root().raw()) : "";
  }

  // The field holds bytes, so the list of details is in plain base64, prefix and all.
  static std::string signature_of(const Reply& reply) {
    std::string details;
    for (const Block& block : reply.blocks) JsonWriter(details).list(block.details);
    return details.empty() ? "" : base64(as_bytes(std::string(kCarrierPrefix) + "[" + details + "]"));
  }

  static std::string last_parts(const Reply& reply, bool needs_one) {
    std::string parts;
    JsonWriter json(parts);
    const std::string signature = signature_of(reply);
    const auto end_part = [&](bool is_first) {
      if (is_first && !signature.empty()) json.escaped("thoughtSignature", signature);
      json.end_object();
    };
    for (const Block& block : reply.blocks) {
      const std::string arguments = block.kind == Block::Kind::call ? arguments_of(block) : "";
      if (arguments.empty()) continue;
      const bool is_first = parts.empty();
      json.object().object("functionCall").escaped("id", block.call_id).escaped("name", block.name);
      json.raw("args", arguments).end_object();
      end_part(is_first);
    }
    if (parts.empty() && (needs_one || !signature.empty())) {
      json.object().escaped("text", "");
      end_part(true);
    }
    return parts;
  }

  static std::string_view finish_reason(const Reply& reply) {
    if (reply.finish == Finish::length) return "MAX_TOKENS";
    if (reply.finish == Finish::content_filter) return "SAFETY";
    for (const Block& block : reply.blocks)
      if (block.kind == Block::Kind::call && arguments_of(block).empty()) return "MALFORMED_FUNCTION_CALL";
    return "STOP";
  }

  static void write_chunk(const Reply& reply, std::string_view parts, bool is_last, std::string& out) {
    write_response(reply, parts, is_last, out.append("data: "));
    out.append("\n\n");
  }

  static void write_response(const Reply& reply, std::string_view parts, bool is_last, std::string& out) {
    JsonWriter json(out);
    json.object().array("candidates").object().object("content").escaped("role", "model");
    json.array("parts").list(parts).end_array().end_object().number("index", 0);
    if (is_last) json.escaped("finishReason", finish_reason(reply));
    if (is_last && !reply.grounding.empty()) json.raw("groundingMetadata", reply.grounding);
    json.end_object().end_array();
    if (is_last) {
      const Usage& usage = reply.usage;
      json.object("usageMetadata").number("promptTokenCount", usage.input_tokens);
      json.number("cachedContentTokenCount", usage.cache_read_tokens);
      json.number("candidatesTokenCount", usage.output_tokens - usage.reasoning_tokens);
      json.number("thoughtsTokenCount", usage.reasoning_tokens);
      json.number("totalTokenCount", usage.total_tokens()).end_object();
    }
    json.escaped("modelVersion", reply.model).escaped("responseId", reply.id).end_object();
  }
};

}  // namespace

std::unique_ptr<ReplyWriter> make_gemini_writer() { return std::make_unique<GeminiWriter>(); }

}  // namespace kith::modes::llm::dialects
