#include "modes/llm/dialects/usage_reader.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "base/text.h"

namespace kith::modes::llm::dialects {
namespace {

constexpr size_t kMaxIterations = 64;  // each is priced and stored; further ones are added to the last
constexpr size_t kMaxBilledNameBytes = 128;

void take(Json value, uint64_t& count) {
  if (const auto number = value.count()) count = std::min(*number, kMaxTokenCount);
}

uint64_t count_of(Json value) { return std::min(value.count().value_or(0), kMaxTokenCount); }

void take_seconds(Json value, uint64_t& ms) {
  if (const auto seconds = value.number(); seconds >= 0.0)
    ms = static_cast<uint64_t>(std::min(std::ceil(*seconds * 1000), static_cast<double>(kMaxTokenCount)));
}

void take_name(Json value, std::string& name) {
  if (!value.escaped().empty() && value.escaped().size() <= kMaxBilledNameBytes) name = value.text();
}

void take_tier(Json value, std::string& tier) {
  if (value.is_string()) tier = tier_name(value.escaped());
}

Json either(Json one, Json other) { return one ? one : other; }

Json either_member(Json object, std::string_view name, std::string_view other) {
  const Json found = object[name];
  return found ? found : object[other];
}

void read_stated_cost(Json counts, Usage& usage) {
  constexpr double kTicksPerDollar = 1e10;
  const Json cost = counts["cost"];
  if (const auto dollars = either(cost["total_cost"], cost).number(); dollars >= 0.0) {
    // With the customer's own key, OpenRouter's `cost` is only its fee.
    const Json upstream = counts["is_byok"].is_true() ? counts["cost_details"] : Json();
    usage.cost_usd = *dollars + std::max(upstream["upstream_inference_cost"].number().value_or(0), 0.0);
  }
  // Resellers of xAI's models send 0.
  if (const auto ticks = counts["cost_in_usd_ticks"].number(); ticks > 0.0)
    usage.cost_usd = *ticks / kTicksPerDollar;
}

// The counts if they have a member that OpenAI's own lack, and otherwise nothing. That spares most responses
// the search for each name of the other providers.
Json if_extended(Json counts) {
  if (!counts.is_object()) return {};
  for (const Json member : counts) {
    std::string_view name = member.key().escaped();
    if (name.ends_with("_details")) name.remove_suffix(std::string_view("_details").size());
    if (name != "prompt_tokens" && name != "completion_tokens" && name != "input_tokens" &&
        name != "output_tokens" && name != "total_tokens")
      return counts;
  }
  return {};
}

void read_input_details(Json counts, Json extended, Usage& usage) {
  const Json details = either(either_member(counts, "prompt_tokens_details", "input_tokens_details"),
                              extended["input_token_details"]);
  if (!details && !extended) return;
  take(details["cached_tokens"], usage.cache_read_tokens);
  // DeepSeek, Moonshot, Mistral and xAI.
  for (const std::string_view name :
       {"prompt_cache_hit_tokens", "cached_tokens", "num_cached_tokens", "cached_prompt_text_tokens"})
    usage.cache_read_tokens = std::max(usage.cache_read_tokens, count_of(extended[name]));
  take(details["cache_write_tokens"], usage.cache_write_tokens);
  take(details["audio_tokens"], usage.input_audio_tokens);
  take(details["image_tokens"], usage.input_image_tokens);
  take(details["video_tokens"], usage.input_video_tokens);
  take(details["cached_tokens_details"]["audio_tokens"], usage.cache_audio_read_tokens);
  take(details["cached_tokens_details"]["image_tokens"], usage.cache_image_read_tokens);
}

void read_output_details(Json counts, Json extended, Usage& usage) {
  const Json details = either(either_member(counts, "completion_tokens_details", "output_tokens_details"),
                              extended["output_token_details"]);
  if (!details && !extended) return;
  take(either(details["reasoning_tokens"], extended["reasoning_tokens"]), usage.reasoning_tokens);
  take(details["audio_tokens"], usage.output_audio_tokens);
  take(details["image_tokens"], usage.output_image_tokens);
  take(extended["citation_tokens"], usage.citation_tokens);
}

void read_openai_tokens(Json counts, Json extended, Usage& usage) {
  const Json input = either_member(counts, "prompt_tokens", "input_tokens");
  const Json output = either_member(counts, "completion_tokens", "output_tokens");
  // Some servers give only the total for embeddings.
  take(input || output ? input : counts["total_tokens"], usage.input_tokens);
  take(output, usage.output_tokens);
  read_input_details(counts, extended, usage);
  read_output_details(counts, extended, usage);
  if (!output) return;
  // Perplexity counts these two beside the output and the total.
  if (extended["citation_tokens"] || extended["num_search_queries"])
    usage.output_tokens += usage.citation_tokens + count_of(extended["reasoning_tokens"]);
  // xAI and Gemini leave reasoning out of the output, which shows in their total.
  if (const uint64_t total = count_of(counts["total_tokens"]); input && total > usage.total_tokens()) {
    const uint64_t hidden = total - usage.total_tokens();
    usage.output_tokens += hidden;
    usage.reasoning_tokens = std::max(usage.reasoning_tokens, hidden);
  }
}

void read_other_units(Json counts, Usage& usage) {
  for (const std::string_view name : {"seconds", "prompt_audio_seconds", "billable_audio_seconds"})
    take_seconds(counts[name], usage.input_ms);
  take(counts["input_text_messages"], usage.input_text_messages);
  take(counts["num_search_queries"], usage.web_searches);
  take(either(counts["server_tool_use"], counts["server_tool_use_details"])["web_search_requests"],
       usage.web_searches);
  const Json calls = counts["server_side_tool_usage_details"];
  take(calls["web_search_calls"], usage.web_searches);
  take(calls["x_search_calls"], usage.social_searches);
  take(calls["file_search_calls"], usage.storage_searches);
  take(calls["code_interpreter_calls"], usage.code_executions);
}

void read_anthropic_tokens(Json counts, uint64_t& uncached, Usage& usage) {
  take(counts["input_tokens"], uncached);
  take(counts["cache_read_input_tokens"], usage.cache_read_tokens);
  take(counts["cache_creation_input_tokens"], usage.cache_write_tokens);
  take(counts["cache_creation"]["ephemeral_1h_input_tokens"], usage.cache_write_1h_tokens);
  take(counts["output_tokens"], usage.output_tokens);
  take(counts["output_tokens_details"]["thinking_tokens"], usage.reasoning_tokens);
  usage.input_tokens = uncached + usage.cache_read_tokens + usage.cache_write_tokens;
}

void read_converse_tokens(Json counts, Usage& usage) {
  take(either(counts["cacheReadInputTokens"], counts["cacheReadTokens"]), usage.cache_read_tokens);
  take(either(counts["cacheWriteInputTokens"], counts["cacheWriteTokens"]), usage.cache_write_tokens);
  for (const Json detail : counts["cacheDetails"])
    if (detail["ttl"] == "1h") take(detail["inputTokens"], usage.cache_write_1h_tokens);
  usage.input_tokens = count_of(counts["inputTokens"]) + usage.cache_read_tokens + usage.cache_write_tokens;
  take(counts["outputTokens"], usage.output_tokens);
}

void read_interaction_tokens(Json counts, Usage& usage) {
  take(counts["total_cached_tokens"], usage.cache_read_tokens);
  take(counts["total_thought_tokens"], usage.reasoning_tokens);
  usage.input_tokens = count_of(counts["total_input_tokens"]) + count_of(counts["total_tool_use_tokens"]);
  usage.output_tokens = count_of(counts["total_output_tokens"]) + usage.reasoning_tokens;
}

struct Modalities {
  uint64_t audio = 0, image = 0, video = 0;
};

Modalities modalities_of(std::initializer_list<Json> lists) {
  Modalities sum;
  for (const Json list : lists) {
    for (const Json detail : list) {
      const Json kind = detail["modality"];
      const uint64_t tokens = count_of(detail["tokenCount"]);
      if (kind == "AUDIO") sum.audio += tokens;
      if (kind == "IMAGE" || kind == "DOCUMENT") sum.image += tokens;
      if (kind == "VIDEO") sum.video += tokens;
    }
  }
  return sum;
}

// Gemini 3 bills each query, and earlier models each prompt that led to one.
uint64_t grounded_searches(Json queries, Json model) {
  JsonIndex index;
  if (!queries.is_array() || !index.parse(queries.raw(), 1)) return 0;
  uint64_t count = 0;
  for (const Json query : index.root()) count += query.escaped().empty() ? 0U : 1U;
  const bool is_per_prompt = model.escaped().find("gemini-2") != std::string_view::npos;
  return is_per_prompt ? std::min<uint64_t>(count, 1) : count;
}

}  // namespace

std::string tier_name(std::string_view said) {
  constexpr std::array<std::string_view, 8> kUsual = {
      "default", "standard", "standard_only", "auto", "on_demand", "global", "not_available", "unspecified"};
  std::string name = lower(said.substr(0, kMaxBilledNameBytes));
  if (std::ranges::find(kUsual, name) != kUsual.end()) return "";
  constexpr std::string_view kOfVertex = "on_demand_";
  return name.starts_with(kOfVertex) ? name.substr(kOfVertex.size()) : name;
}

Json interaction_usage(Json response) {
  const Json counts = either(response["interaction"], response)["usage"];
  return count_of(counts["total_input_tokens"]) > 0 ? counts : Json();
}

void UsageReader::read_openai(Json response) {
  take_tier(response["service_tier"], usage_.tier.service_tier);
  const Json counts = response["usage"];
  if (counts.empty()) return;
  const Json extended = if_extended(counts);
  read_openai_tokens(counts, extended, usage_);
  if (!extended) return;
  read_other_units(counts, usage_);
  read_stated_cost(counts, usage_);
}

void UsageReader::read_output_items(Json response) {
  if (const Json counts = response["tool_usage"]["image_gen"]; !counts.empty())
    read_openai_tokens(counts, if_extended(counts), image_tool());
  // The whole list repeats the items that a stream has sent one by one.
  UsageReader listed;
  for (const Json item : response["output"]) listed.read_output_item(item);
  for (const auto count : {&Usage::web_searches, &Usage::storage_searches, &Usage::code_executions})
    usage_.*count = std::max(usage_.*count, listed.usage_.*count);
  tool_images_ = std::max(tool_images_, listed.tool_images_);
  if (!image_tool_ && !listed.image_tool_) return;
  Usage& tool = image_tool();
  tool.output_image_tokens =
      tool.output_tokens > 0 ? tool.output_tokens
                             : std::max(tool.output_image_tokens, listed.image_tool().output_image_tokens);
}

Usage& UsageReader::image_tool() {
  if (!image_tool_) image_tool_ = std::make_unique<Usage>();
  return *image_tool_;
}

void UsageReader::read_output_item(Json item) {
  const Json type = item["type"], action = item["action"]["type"];
  // Opening a page, and looking in it, are free.
  if (type == "web_search_call" && (!action || action == "search")) ++usage_.web_searches;
  if (type == "file_search_call") ++usage_.storage_searches;
  if (type == "code_interpreter_call") ++usage_.code_executions;
  if (type != "image_generation_call" || item["status"] == "failed") return;
  // OpenAI's table of image tokens, by quality: a square, a landscape, and a portrait or any other size.
  constexpr std::array<std::array<uint64_t, 3>, 3> kImageTokens = {
      {{272, 400, 408}, {1056, 1568, 1584}, {4160, 6208, kLargeImageTokens}}};
  const Json quality = item["quality"], size = item["size"];
  const auto& by_size = kImageTokens.at(quality == "low" ? 0 : quality == "medium" ? 1 : 2);
  image_tool().output_image_tokens += by_size.at(size == "1024x1024" ? 0 : size == "1536x1024" ? 1 : 2);
  ++tool_images_;
}

void UsageReader::read_anthropic(Json counts) {
  read_anthropic_tokens(counts, uncached_input_tokens_, usage_);
  take(counts["server_tool_use"]["web_search_requests"], usage_.web_searches);
  // Anthropic's priority tier is capacity that was paid for beforehand, with no price of its own.
  if (counts["service_tier"] != "priority") take_tier(counts["service_tier"], usage_.tier.service_tier);
  take_tier(counts["speed"], usage_.tier.speed);
  take_tier(counts["inference_geo"], usage_.tier.inference_geo);
  read_stated_cost(counts, usage_);
  if (counts["iterations"].is_array()) read_iterations(counts["iterations"].raw());
}

// Some streams of Bedrock have the cache's counts only here. The other counts here can be too low.
void UsageReader::read_message_stop(Json event) {
  if (usage_.cache_read_tokens + usage_.cache_write_tokens > 0 || !usage_.iterations.empty()) return;
  const Json counts = event["usage"], metrics = event["amazon-bedrock-invocationMetrics"];
  take(either(counts["cache_read_input_tokens"], metrics["cacheReadInputTokenCount"]),
       usage_.cache_read_tokens);
  take(either(counts["cache_creation_input_tokens"], metrics["cacheWriteInputTokenCount"]),
       usage_.cache_write_tokens);
  usage_.input_tokens += usage_.cache_read_tokens + usage_.cache_write_tokens;
}

// The counts at the top are those of the messages of the model that answered, and of nothing else.
void UsageReader::read_iterations(std::string_view list) {
  JsonIndex index;
  if (!index.parse(list, 3)) return;
  bool has_fallen_back = false;
  for (const Json entry : index.root())
    has_fallen_back = has_fallen_back || entry["type"] == "fallback_message";
  usage_.iterations.clear();
  for (const Json entry : index.root()) {
    if (entry["type"] == "fallback_message") {
      take_name(entry["model"], usage_.model);
      continue;
    }
    Usage own;
    uint64_t uncached = 0;
    read_anthropic_tokens(entry, uncached, own);
    // A model that declined before it wrote anything is not billed.
    if (entry["type"] == "message" && (!has_fallen_back || own.output_tokens == 0)) continue;
    take_name(entry["model"], own.model);
    if (usage_.iterations.size() < kMaxIterations) {
      usage_.iterations.push_back(std::move(own));
    } else {
      Usage& last = usage_.iterations.back();
      last.input_tokens = std::min(last.input_tokens + own.input_tokens, kMaxTokenCount);
      last.output_tokens = std::min(last.output_tokens + own.output_tokens, kMaxTokenCount);
    }
  }
}

void UsageReader::read_gemini(Json chunk) {
  const Json queries = chunk["candidates"].first()["groundingMetadata"]["webSearchQueries"];
  usage_.web_searches = std::max(usage_.web_searches, grounded_searches(queries, chunk["modelVersion"]));
  for (const Json prediction : chunk["predictions"])
    usage_.output_images += prediction["bytesBase64Encoded"] ? 1U : 0U;
  if (const Json totals = interaction_usage(chunk)) read_interaction_tokens(totals, usage_);
  const Json counts = chunk["usageMetadata"];
  if (counts.empty()) return;
  uint64_t answer_tokens = usage_.output_tokens - usage_.reasoning_tokens;
  // A new cachedContent has only a total, which is all input.
  take(counts[chunk["expireTime"] ? "totalTokenCount" : "promptTokenCount"], prompt_tokens_);
  take(counts["toolUsePromptTokenCount"], tool_prompt_tokens_);
  take(counts["cachedContentTokenCount"], usage_.cache_read_tokens);
  take(counts["candidatesTokenCount"], answer_tokens);
  take(counts["thoughtsTokenCount"], usage_.reasoning_tokens);
  usage_.input_tokens = prompt_tokens_ + tool_prompt_tokens_;
  usage_.output_tokens = answer_tokens + usage_.reasoning_tokens;
  const Modalities input =
      modalities_of({counts["promptTokensDetails"], counts["toolUsePromptTokensDetails"]});
  const Modalities cached = modalities_of({counts["cacheTokensDetails"]});
  const Modalities output = modalities_of({counts["candidatesTokensDetails"]});
  usage_.input_audio_tokens = input.audio;
  usage_.input_image_tokens = input.image;
  usage_.input_video_tokens = input.video;
  usage_.cache_audio_read_tokens = cached.audio;
  usage_.cache_image_read_tokens = cached.image;
  usage_.cache_video_read_tokens = cached.video;
  // A later chunk of a stream may leave these details out.
  usage_.output_audio_tokens = std::max(usage_.output_audio_tokens, output.audio);
  usage_.output_image_tokens = std::max(usage_.output_image_tokens, output.image);
  usage_.output_video_tokens = std::max(usage_.output_video_tokens, output.video);
  take_tier(either(counts["serviceTier"], counts["trafficType"]), usage_.tier.service_tier);
}

bool UsageReader::read_other_api(Json response) {
  for (const Json entry : response["data"])
    usage_.output_images += entry["b64_json"] || entry["url"] ? 1U : 0U;
  const Json counts = response["usage"];
  if (usage_.output_images > 0 && !counts["output_tokens_details"])
    usage_.output_image_tokens = usage_.output_tokens;
  if (counts["inputTokens"]) read_converse_tokens(counts, usage_);
  if (usage_.input_ms == 0) take_seconds(response["duration"], usage_.input_ms);
  take(response["usage_info"]["pages_processed"], usage_.pages);
  if (response["document_annotation"]) usage_.annotated_pages = usage_.pages;
  const Json cohere =
      either(counts["billed_units"], either(response["meta"]["billed_units"], counts["tokens"]));
  take(cohere["input_tokens"], usage_.input_tokens);
  take(cohere["output_tokens"], usage_.output_tokens);
  take(cohere["search_units"], usage_.rerank_searches);
  return usage_.pages > 0 || !cohere.empty();
}

Usage UsageReader::usage() const {
  Usage usage = usage_;
  if (tool_images_ == 0) return usage;
  Usage& tool = usage.iterations.emplace_back(*image_tool_);
  tool.model = kImageToolModel;
  tool.estimated = tool.output_tokens == 0;
  tool.output_tokens = std::max(tool.output_tokens, tool.output_image_tokens);
  tool.output_images = tool_images_;
  return usage;
}

}  // namespace kith::modes::llm::dialects
