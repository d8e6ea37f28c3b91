#include "modes/llm/dialects/translate/reply.h"

#include <algorithm>

#include "base/text.h"
#include "modes/llm/dialects/translate/translation.h"

namespace kith::modes::llm::dialects {

namespace {

// Nothing means that generation failed.
std::optional<Finish> finish_of(std::string_view reason) {
  const auto among = [reason](Names names) {
    return std::find(names.begin(), names.end(), reason) != names.end();
  };
  if (among({"length", "model_length", "max_tokens", "max_output_tokens", "incomplete",
             "model_context_window_exceeded", "pause_turn", "MAX_TOKENS"}))
    return Finish::length;
  if (among({"content_filter", "refusal", "SAFETY", "RECITATION", "BLOCKLIST", "PROHIBITED_CONTENT", "SPII",
             "IMAGE_SAFETY", "LANGUAGE"}))
    return Finish::content_filter;
  if (among({"error", "failed", "cancelled", "insufficient_system_resource", "schema_enforcement_failed",
             "server_timeout", "OTHER", "MALFORMED_FUNCTION_CALL", "UNEXPECTED_TOOL_CALL",
             "MISSING_THOUGHT_SIGNATURE"}))
    return std::nullopt;
  return Finish::stop;
}

std::unique_ptr<ReplyWriter> make_reply_writer(const Bridge& bridge) {
  if (bridge.client == Dialect::messages) return make_messages_writer(bridge);
  if (bridge.client == Dialect::gemini) return make_gemini_writer();
  return bridge.client == Dialect::responses ? make_responses_writer(bridge) : make_chat_writer(bridge);
}

}  // namespace

bool is_filter_finish(std::string_view reason) { return finish_of(reason) == Finish::content_filter; }

JsonWriter begin_typed_event(std::string& out, std::string_view type) {
  out.append("event: ").append(type).append("\ndata: {\"type\":\"").append(type).push_back('"');
  return JsonWriter(out);
}

ReplyBuilder::ReplyBuilder(const Bridge& bridge, bool stream)
    // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): writer_ owns it
    : bridge_(bridge), writer_(make_reply_writer(bridge)), stream_(stream) {}

void ReplyBuilder::start(std::string_view provider_id, std::string_view model) {
  constexpr size_t kMaxIdBytes = 40;
  if (started()) return;
  for (const std::string_view prefix : {"chatcmpl-", "msg_", "resp_"}) {
    if (provider_id.starts_with(prefix)) provider_id.remove_prefix(prefix.size());
  }
  for (const char c : provider_id.substr(0, kMaxIdBytes))
    reply_.id.push_back(is_letter_or_digit(c) || c == '-' ? c : '_');
  if (reply_.id.empty())
    reply_.id = std::to_string(bridge_.created_s) + "-" + std::to_string(bridge_.estimated_input_tokens);
  reply_.model = escape(model.empty() ? bridge_.model : model);
  if (stream_) writer_->start(reply_, *out_);
}

void ReplyBuilder::open(Block block) {
  start({}, {});
  close_block();
  reply_.blocks.push_back(std::move(block));
  open_ = true;
  block_has_text_ = false;
  if (stream_) writer_->open_block(reply_, *out_);
}

void ReplyBuilder::add_delta(std::string_view escaped) {
  if (escaped.empty()) return;
  block_has_text_ = true;
  if (!stream_ || writer_->repeats_text()) reply_.blocks.back().text.append(escaped);
  if (stream_) writer_->add_delta(reply_, escaped, *out_);
}

void ReplyBuilder::add_text(Block::Kind kind, std::string_view escaped) {
  if (escaped.empty()) return;
  if (!is_open(kind)) open({.kind = kind});
  add_delta(escaped);
}

void ReplyBuilder::add_reasoning_detail(std::string_view detail) {
  if (!is_open(Block::Kind::reasoning)) open({.kind = Block::Kind::reasoning});
  JsonWriter(reply_.blocks.back().details).list(compact(detail));
}

void ReplyBuilder::add_late_detail(std::string_view detail) {
  JsonWriter(reply_.late_details).list(compact(detail));
}

void ReplyBuilder::add_media(std::string_view media_type, std::string_view base64) {
  if (base64.empty()) return;
  open({.kind = media_type.starts_with("audio") ? Block::Kind::audio : Block::Kind::image,
        .text = std::string(base64),
        .name = std::string(media_type)});
  close_block();
}

void ReplyBuilder::open_call(std::string_view id, std::string_view name) {
  // The writer for Responses needs more of a wrapped tool than its name.
  for (const Bridge::WrappedTool& tool : bridge_.wrapped_tools) {
    if (bridge_.client == Dialect::responses || tool.function_name != name) continue;
    name = tool.name;
    break;
  }
  open({.kind = Block::Kind::call,
        .call_id = id.empty() ? new_call_id() : std::string(id),
        .name = std::string(name)});
}

void ReplyBuilder::add_arguments(std::string_view escaped) {
  if (is_open(Block::Kind::call)) add_delta(escaped);
}

void ReplyBuilder::close_block() {
  if (!open_) return;
  // Clients parse the arguments, also of a function without parameters.
  if (!block_has_text_) add_arguments("{}");
  open_ = false;
  if (stream_) writer_->close_block(reply_, *out_);
}

std::string ReplyBuilder::new_call_id() {
  // OpenAI takes ids of up to 40 characters, should the conversation go there.
  constexpr size_t kReplyIdBytes = 24;
  std::string id(kOwnCallPrefix);
  id.append(reply_.id, 0, kReplyIdBytes).append("_").append(std::to_string(made_ids_++));
  return id;
}

Result<void> ReplyBuilder::end(std::string_view finish_reason, const Usage& usage) {
  const bool calls = std::any_of(reply_.blocks.begin(), reply_.blocks.end(),
                                 [](const Block& block) { return block.kind == Block::Kind::call; });
  // The call is whole, and names a tool that was not offered. Other providers hand that to the client too.
  const std::optional<Finish> finish =
      calls && finish_reason == "UNEXPECTED_TOOL_CALL" ? Finish::stop : finish_of(finish_reason);
  if (!finish) {
    return Error(Code::protocol, "the provider ended its response with " + std::string(finish_reason),
                 Side::upstream);
  }
  start({}, {});
  // Gemini, and some chat servers, say "stop" after calls.
  reply_.finish = calls && finish == Finish::stop ? Finish::tool_calls : *finish;
  if (has_cut_call_ && reply_.finish == Finish::tool_calls) reply_.finish = Finish::length;
  reply_.usage = usage;
  close_block();
  if (stream_) writer_->end(reply_, *out_);
  return {};
}

void ReplyBuilder::fail(const ApiError& error) {
  // The SDK takes response.failed only after response.created.
  if (bridge_.client == Dialect::responses) start({}, {});
  writer_->fail(reply_, error, *out_);
}

}  // namespace kith::modes::llm::dialects
