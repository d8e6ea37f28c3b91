// Bedrock and Vertex AI serve the dialects in envelopes of their own. A request is made and fitted in its
// dialect first, and wrapped last; a response is unwrapped first. So the rest of the gateway sees Messages
// for Claude, Gemini's dialect at Vertex AI, and chat for Bedrock's Converse.
//
// Claude gets Anthropic's own body at Bedrock, since Converse would lose its newer features. Only known
// fields and betas are sent, because the clouds refuse others. There is no passthrough: the node's identity
// opens far more than models, and such calls could not be metered.
#pragma once

#include "modes/llm/dialects/translate/translation.h"

namespace kith::modes::llm::dialects {

// Of the `reasoning_details` that a model behind Converse has signed.
inline constexpr std::string_view kConverseFormat = "amazon-bedrock-v1";

// The media that Converse takes.
struct MediaFormat {
  std::string_view media_type, block, format;
};

inline constexpr std::array<MediaFormat, 13> kMediaFormats = {{
    {"image/png", "image", "png"},
    {"image/jpeg", "image", "jpeg"},
    {"image/jpg", "image", "jpeg"},
    {"image/gif", "image", "gif"},
    {"image/webp", "image", "webp"},
    {"video/mp4", "video", "mp4"},
    {"video/quicktime", "video", "mov"},
    {"video/webm", "video", "webm"},
    {"application/pdf", "document", "pdf"},
    {"application/msword", "document", "doc"},
    {"application/vnd.ms-excel", "document", "xls"},
    {"application/vnd.openxmlformats-officedocument.wordprocessingml.document", "document", "docx"},
    {"application/vnd.openxmlformats-officedocument.spreadsheetml.sheet", "document", "xlsx"},
}};

// The dialect in which a cloud serves this model, if it is another than `usual`.
Dialect dialect_at_cloud(Cloud cloud, std::string_view model, const traits::Traits& traits, Dialect usual);

// Whether a provider, which may be another Kith, responds that it does not fetch what a link names, as
// another may.
bool refuses_links(std::string_view error);

// Replaces the path and the body of translation.out, or refuses.
void wrap_for_cloud(Translation& translation);

// What Bedrock says in headers.
struct CloudHeaders {
  std::string_view request_id, input_tokens;
};

// Makes the body of a whole 2xx response one of bridge.provider. The error (Side::upstream) means that it is
// none of the cloud's.
Result<void> unwrap_from_cloud(const Bridge& bridge, const CloudHeaders& headers, std::string& body);

// The steps of these two. Each takes the body in its dialect, or from the cloud.
std::string claude_for_cloud(std::string_view body, Translation& translation);
std::string chat_to_converse(Json body, Translation& translation);
Result<std::string> chat_from_converse(Json body, const Bridge& bridge, std::string_view request_id);
std::string embeddings_for_bedrock(Json body, Translation& translation);
std::string embeddings_for_vertex(Json body, Translation& translation);
Result<std::string> embeddings_from_cloud(std::string_view body, const Bridge& bridge,
                                          std::string_view stated_tokens);

}  // namespace kith::modes::llm::dialects
