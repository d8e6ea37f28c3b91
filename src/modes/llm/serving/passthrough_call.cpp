#include "modes/llm/serving/passthrough_call.h"

#include <algorithm>

#include "base/text.h"
#include "http/message.h"
#include "modes/llm/dialects/request.h"

namespace kith::modes::llm {
namespace {

using dialects::ApiError;

bool has_any_word(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(
      words, [text](std::string_view word) { return text.find(word) != std::string_view::npos; });
}

// Google's "/models/MODEL:generateContent".
std::string model_in_path(std::string_view path) {
  constexpr std::string_view kPrefix = "/models/";
  const size_t colon = path.rfind(':');
  if (!path.starts_with(kPrefix) || colon == std::string_view::npos) return "";
  return http::decode_component(path.substr(kPrefix.size(), colon - kPrefix.size())).value_or("");
}

// The field `model` of multipart/form-data (RFC 7578), as the audio and image APIs take it.
std::optional<ApiError> find_form_model(std::string_view content_type, std::string_view body,
                                        std::string& model) {
  const size_t at = lower(content_type).find("boundary=");
  if (at == std::string::npos) return std::nullopt;
  std::string_view boundary = content_type.substr(at + 9);
  boundary = trim(boundary.substr(0, boundary.find(';')));
  if (boundary.size() >= 2 && boundary.front() == '"') boundary = boundary.substr(1, boundary.size() - 2);
  const std::string delimiter = "\r\n--" + std::string(boundary);
  for (size_t begin = 0; begin < body.size();) {
    const size_t end = std::min(body.find(delimiter, begin + 1), body.size());
    const std::string_view part = body.substr(begin, end - begin);
    begin = end;
    const size_t head_size = part.find("\r\n\r\n");
    if (head_size == std::string_view::npos) continue;
    const std::string head = lower(part.substr(0, head_size)) + "\r";
    if (!has_any_word(head, {" name=\"model\"", ";name=\"model\"", " name=model\r", ";name=model\r"}))
      continue;
    if (!model.empty()) return ApiError{400, "The form has the field model twice.", "", "model"};
    model = part.substr(head_size + 4, 1024);
  }
  return std::nullopt;
}

}  // namespace

std::optional<ApiError> inspect_passthrough(std::string_view method, std::string_view path,
                                            std::string_view content_type, std::string_view body,
                                            PassthroughCall& out) {
  out = {};
  if (method == "GET" || method == "HEAD" || method == "DELETE") return std::nullopt;
  const std::string words = lower(path);
  if (words.starts_with("/files") || words.starts_with("/uploads") || words.ends_with("/cancel"))
    return std::nullopt;
  out.runs_a_model = true;
  out.generates_text = has_any_word(
      words, {"complet", "generatecontent", "batch", "responses", "messages", "threads", "interactions"});
  out.is_stream = words.ends_with(":streamgeneratecontent");
  out.model = model_in_path(path);
  if (!out.model.empty()) return std::nullopt;
  if (iequals(content_type.substr(0, 10), "multipart/"))
    return find_form_model(content_type, body, out.model);
  // A batch names its models in a file or deeper in the body, whatever stands at the top.
  dialects::Request request;
  if (has_any_word(words, {"batch"}) ||
      dialects::scan_request(dialects::Dialect::chat, dialects::Operation::generate, body, request))
    return std::nullopt;
  out.model = std::move(request.model);
  out.max_tokens = request.max_tokens;
  out.is_stream = request.stream;
  return std::nullopt;
}

std::string_view CredentialMask::pass(std::string_view piece) {
  if (credential_.empty()) return piece;
  text_.erase(0, sent_).append(piece);
  for (size_t at = text_.find(credential_); at != std::string::npos;
       at = text_.find(credential_, at + credential_.size()))
    text_.replace(at, credential_.size(), credential_.size(), '*');
  // An end that could be the beginning of the credential waits for the next piece.
  size_t held = piece.empty() ? 0 : std::min(text_.size(), credential_.size() - 1);
  while (held > 0 && !text_.ends_with(credential_.substr(0, held))) --held;
  sent_ = text_.size() - held;
  return std::string_view(text_).substr(0, sent_);
}

}  // namespace kith::modes::llm
