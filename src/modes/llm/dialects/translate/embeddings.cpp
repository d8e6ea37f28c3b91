// OpenAI's embeddings on Gemini's batchEmbedContents.
#include <bit>
#include <cfloat>
#include <cmath>

#include "base/bytes.h"
#include "modes/llm/dialects/translate/translation.h"

namespace kith::modes::llm::dialects {

namespace {

// Little-endian floats of 32 bits, which OpenAI's SDKs ask for by default.
std::optional<std::string> packed_vector(Json values) {
  Bytes bytes;
  for (const Json value : values) {
    const std::optional<double> number = value.number();
    if (!number || std::abs(*number) > FLT_MAX) return std::nullopt;
    const auto bits = std::bit_cast<uint32_t>(static_cast<float>(*number));
    for (int shift = 0; shift < 32; shift += 8) bytes.push_back(static_cast<uint8_t>(bits >> shift));
  }
  return base64(bytes);
}

}  // namespace

std::string embeddings_to_gemini(Json body, Translation& translation) {
  // OpenAI's limit. Each input repeats the model's name, so without one a small body could grow a
  // hundredfold.
  constexpr size_t kMaxInputs = 2048;
  translation.check_fields(body, {"input", "encoding_format", "dimensions"}, {});
  translation.out.bridge.base64_embeddings = body["encoding_format"] == "base64";
  const Json input = body["input"];
  const std::optional<uint64_t> dimensions = body["dimensions"].count();
  if (body["dimensions"] && !dimensions) translation.refuse("dimensions", "must be a whole number");
  const std::string model = std::string("models/").append(gemini_model(translation.target));
  std::string out;
  JsonWriter json(out);
  json.object().array("requests");
  size_t count = 0;
  const auto add = [&](Json text) {
    if (!text.is_string())
      return translation.refuse("input", "must be text for this provider, not token ids");
    if (++count > kMaxInputs) return translation.refuse("input", "has more than 2048 items");
    json.object().text("model", model).object("content").array("parts");
    json.object().copy("text", text).end_object().end_array().end_object();
    if (dimensions) json.number("outputDimensionality", *dimensions);
    json.end_object();
  };
  if (input.is_array()) {
    for (const Json text : input) add(text);
  } else if (input) {
    add(input);
  }
  if (count == 0) translation.refuse("input", "is required");
  json.end_array().end_object();
  return out;
}

Result<std::string> embeddings_from_gemini(Json body, const Bridge& bridge, uint64_t input_tokens) {
  Error malformed(Code::protocol, "the provider's response holds no embeddings", Side::upstream);
  if (!body["embeddings"].is_array()) return malformed;
  std::string out;
  JsonWriter json(out);
  json.object().escaped("object", "list").array("data");
  size_t index = 0;
  for (const Json embedding : body["embeddings"]) {
    JsonIndex values;
    if (!values.parse(embedding.raw(), 2) || !values.root()["values"].is_array()) return malformed;
    json.object().escaped("object", "embedding").number("index", index++);
    if (!bridge.base64_embeddings) {
      json.raw("embedding", compact(values.root()["values"].raw()));
    } else if (const auto packed = packed_vector(values.root()["values"])) {
      json.escaped("embedding", *packed);
    } else {
      return malformed;
    }
    json.end_object();
  }
  json.end_array().text("model", bridge.model);
  json.object("usage")
      .number("prompt_tokens", input_tokens)
      .number("total_tokens", input_tokens)
      .end_object();
  json.end_object();
  return out;
}

}  // namespace kith::modes::llm::dialects
