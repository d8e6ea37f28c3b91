#include "modes/llm/ledger/exposure.h"

#include <algorithm>
#include <cmath>

#include "base/json_index.h"
#include "base/search.h"
#include "base/text.h"
#include "modes/llm/dialects/usage_reader.h"
#include "modes/llm/prices/price.h"

namespace kith::modes::llm::ledger {
namespace {

using dialects::kMaxTokenCount;

constexpr size_t kMaxNamedModels = 16;  // each is looked up
constexpr uint64_t kMaxMultiple = 100'000;
// A hosted tool that the request does not limit, and what each of its results adds to the input.
constexpr uint64_t kLikelyToolCalls = 10, kMostToolCalls = 30;
constexpr uint64_t kLikelyResultTokens = 4000, kMostResultTokens = 20'000;
constexpr uint64_t kLikelyToolImages = 1, kMostToolImages = 4;
constexpr uint64_t kUnseenFileTokens = 200'000;  // of a file that the request only names, or of a PDF
constexpr uint64_t kLinkedImageTokens = 2000;
constexpr uint64_t kLikelyAdvice = 3;  // calls of an advisor
// Audio at 128 and at 16 kbit/s, and the tokens of its second.
constexpr uint64_t kLikelyAudioBytesPerMs = 16, kFewestAudioBytesPerMs = 2;
constexpr uint64_t kAudioTokensPerSecond = 32, kTranscriptTokensPerSecond = 5;
constexpr double kSpeechTokensPerCharacter = 1.5, kSpeechMsPerCharacter = 70;
constexpr uint64_t kLikelyPages = 30, kMostPages = 1000;  // the second is Mistral's limit
constexpr uint64_t kLongestVideoSeconds = 20;

bool is_named(Json member, std::initializer_list<std::string_view> names) {
  return std::ranges::any_of(names, [member](std::string_view name) { return folds_to(member.key(), name); });
}

// Lenient servers take "3" and 3.0 too. 0: there is none.
uint64_t whole_of(Json value) {
  const double number = value.is_string() ? static_cast<double>(parse_u64(trim(value.escaped())).value_or(0))
                                          : value.number().value_or(0);
  return static_cast<uint64_t>(std::clamp(std::ceil(number), 0.0, static_cast<double>(kMaxTokenCount)));
}

uint64_t largest(Json object, std::initializer_list<std::string_view> names) {
  uint64_t found = 0;
  if (!object.is_object()) return found;
  for (const Json member : object)
    if (is_named(member, names)) found = std::max(found, whole_of(member));
  return found;
}

// The largest number in the parts of this name of multipart/form-data.
uint64_t largest_in_form(std::string_view form, std::string_view name) {
  uint64_t found = 0;
  for (const std::string& mark : {"name=\"" + std::string(name) + "\"", "name=" + std::string(name) + "\r"}) {
    for (size_t at = form.find(mark); at != std::string_view::npos; at = form.find(mark, at)) {
      at = form.find("\r\n\r\n", at);
      if (at == std::string_view::npos) break;
      const std::string_view value = form.substr(at + 4, 20);
      found = std::max(found, parse_u64(trim(value.substr(0, value.find('\r')))).value_or(0));
    }
  }
  return std::min(found, kMaxMultiple);
}

uint64_t occurrences(std::string_view text, std::string_view part) {
  uint64_t count = 0;
  for (size_t at = text.find(part); at != std::string_view::npos; at = text.find(part, at + part.size()))
    ++count;
  return count;
}

// One pass finds that the text has none of these words, which all begin with the stem.
bool has_any_of_stem(std::string_view json, std::string_view stem,
                     std::initializer_list<std::string_view> words) {
  const size_t first = find_literal(json, stem);
  return first != std::string_view::npos && std::ranges::any_of(words, [&](std::string_view word) {
           return has_literal(json.substr(first), word);
         });
}

// is_telling() has to know each stem.
bool may_name_a_file(std::string_view json) {
  return has_any_of_stem(json, R"("file)",
                         {R"("file_id")", R"("file_url")", R"("fileUri")", R"("file_uri")"}) ||
         has_any_of_stem(json, R"("cached)", {R"("cachedContent")", R"("cached_content")"});
}

// Without such a key or string, a request has no long cache, no link, and no name of a file.
bool is_telling(std::string_view text) {
  return text == "1h" || text.ends_with("url") || text.starts_with("file") || text.starts_with("cached");
}

// Unlike a text that speaks of PDFs, or a function with a parameter of such a name.
bool surely_has_a_file(std::string_view json) {
  const auto has_text_member = [json](std::string_view name) {
    for (size_t at = find_literal(json, name); at != std::string_view::npos;
         at = find_literal(json, name, at + 1)) {
      const std::string_view rest = json.substr(at + name.size());
      const size_t value = rest.find_first_not_of(" \t\r\n:");
      if (value != std::string_view::npos && rest[value] == '"') return true;
    }
    return false;
  };
  using Names = std::initializer_list<std::string_view>;
  return std::ranges::any_of(Names{R"("file_id")", R"("file_url")", R"("fileUri")", R"("file_uri")",
                                   R"("cachedContent")", R"("cached_content")"},
                             has_text_member) ||
         has_literal(json, R"("application/pdf")") || has_literal(json, R"("data:application/pdf)");
}

// Members whose name ends in "url" and whose value is an address on the web, and so not data.
uint64_t count_links(std::string_view json) {
  constexpr std::string_view kName = R"(url")";
  uint64_t count = 0;
  for (size_t at = find_literal(json, kName); at != std::string_view::npos;
       at = find_literal(json, kName, at + 1)) {
    const size_t value = std::min(json.find_first_not_of(" \t\r\n:", at + kName.size()), json.size());
    count += json.substr(value).starts_with(R"("http)") ? 1U : 0U;
  }
  return count;
}

// OpenAI's table for a size of up to 1536 by 1024, and in proportion beyond.
uint64_t image_tokens(Json options) {
  const Json quality = options.is_ambiguous("quality") ? Json() : options["quality"];
  const uint64_t tokens = quality == "low" ? 408 : quality == "medium" ? 1584 : dialects::kLargeImageTokens;
  const std::vector<std::string_view> sides = split(options["size"].escaped().substr(0, 16), 'x');
  uint64_t pixels = 1;
  for (const std::string_view side : sides) pixels *= std::min<uint64_t>(parse_u64(side).value_or(1), 8192);
  constexpr uint64_t kUsualPixels = uint64_t{1536} * 1024, kPartialImageTokens = 100;
  const uint64_t scale = sides.size() == 2 ? (pixels + kUsualPixels - 1) / kUsualPixels : 1;
  return tokens * std::max<uint64_t>(scale, 1) +
         kPartialImageTokens * std::min<uint64_t>(largest(options, {"partial_images"}), 3);
}

class Reading {
 public:
  Reading(std::string_view json, uint64_t reserved_tokens, Exposure& out, Json indexed = {})
      : json_(json), reserved_tokens_(reserved_tokens), out_(out) {
    if (!indexed && index_.parse(json, 1)) indexed = index_.root();
    if (indexed.is_object()) root_ = indexed;
  }

  void read_generation() {
    read_members();
    if (out_.most_tool_calls == 0) out_.likely_tool_calls = out_.most_tool_calls = fewest_stated_calls_;
    out_.choices = std::min(out_.choices * prompts_, kMaxMultiple);
    const bool has_telling = root_.may_have_string([](std::string_view text) { return is_telling(text); });
    out_.writes_long_cache = has_telling && has_literal(json_, R"("1h")");
    out_.can_limit_tools = out_.most_tool_calls > 0 && !has_unlimited_tool_;
    const uint64_t links = has_telling ? count_links(json_) : 0;
    has_unseen_input_ = has_unseen_input_ || (links > 0 && has_literal(json_, R"("document")"));
    if (has_unseen_input_ || (has_telling && may_name_a_file(json_)) ||
        has_literal(json_, "application/pdf")) {
      out_.most.input_tokens += kUnseenFileTokens;
      if (has_unseen_input_ || surely_has_a_file(json_)) out_.file_tokens = kUnseenFileTokens;
    }
    if (links > 0 && (has_literal(json_, R"("image")") || has_literal(json_, R"("image_url")")))
      out_.link_tokens = links * kLinkedImageTokens;
    for (Usage* usage : {&out_.likely, &out_.most}) usage->input_tokens += out_.link_tokens;
  }

  void read_images(std::string_view upload) {
    read_generation();
    Usage& usage = out_.likely;
    usage.output_images = std::max(std::exchange(out_.choices, 1), root_ ? 0 : largest_in_form(upload, "n"));
    usage.output_tokens = usage.output_image_tokens = usage.output_images * image_tokens(root_);
    usage.input_images = root_ ? occurrences(json_, R"("image_url")") + occurrences(json_, R"("file_id")")
                               : occurrences(upload, "filename=");
    usage.input_tokens = usage.input_image_tokens = usage.input_images * dialects::kLargeImageTokens;
    presume();
  }

  void read_speech() {
    Usage& usage = out_.likely;
    double speed = 1;
    for (const Json member : root_) {
      if (is_named(member, {"speed"})) speed = std::clamp(member.number().value_or(1), 0.25, speed);
      if (!is_named(member, {"input", "text"})) continue;
      const std::string text = member.text();
      usage.input_characters +=
          static_cast<uint64_t>(std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
    }
    const double length = static_cast<double>(usage.input_characters) / speed;
    usage.output_tokens = usage.output_audio_tokens =
        static_cast<uint64_t>(length * kSpeechTokensPerCharacter);
    usage.output_ms = static_cast<uint64_t>(length * kSpeechMsPerCharacter);
    presume();
  }

  void read_transcription(std::string_view upload) {
    for (const auto& [usage, bytes_per_ms] :
         {std::pair(&out_.likely, kLikelyAudioBytesPerMs), std::pair(&out_.most, kFewestAudioBytesPerMs)}) {
      usage->input_ms = upload.size() / bytes_per_ms + 1;
      usage->input_tokens = usage->input_audio_tokens = usage->input_ms * kAudioTokensPerSecond / 1000;
      usage->output_tokens = usage->input_ms * kTranscriptTokensPerSecond / 1000;
    }
    out_.is_presumed = true;
  }

  void read_video(std::string_view upload) {
    read_generation();
    JsonIndex parameters;
    uint64_t seconds = root_ ? largest(root_, {"seconds", "duration"}) : largest_in_form(upload, "seconds");
    if (parameters.parse(root_["parameters"].raw(), 1))
      seconds = std::max(seconds, largest(parameters.root(), {"durationSeconds"}));
    seconds = seconds == 0 ? kLongestVideoSeconds : std::min(seconds, kMaxMultiple);
    out_.likely.output_ms = seconds * 1000 * std::exchange(out_.choices, 1);
    presume();
  }

  // Anthropic's requests[].params, and Gemini's batch.input_config.requests.requests[].request.
  void read_batch() {
    JsonIndex deep;
    out_.is_batch = true;
    out_.likely.tier.service_tier = "batch";
    if (root_ && deep.parse(json_, 6)) {
      const Json root = deep.root(), batch = root["batch"];
      const Json input = batch["input_config"] ? batch["input_config"] : batch["inputConfig"];
      for (const Json entry : root["requests"]) add_to_batch(entry["params"].raw());
      for (const Json entry : input["requests"]["requests"]) add_to_batch(entry["request"].raw());
      if (root.is_ambiguous("requests") || root.is_ambiguous("batch") || root["input_file_id"])
        out_.is_unbounded = true;
    }
    if (out_.likely.iterations.empty()) out_.is_unbounded = true;
    presume();
  }

 private:
  void presume() {
    out_.most = out_.likely;
    out_.is_presumed = true;
  }

  void read_choices(Json options) {
    const uint64_t count =
        largest(options, {"n", "best_of", "n_cmpl", "candidateCount", "candidate_count", "sampleCount"});
    out_.choices = std::clamp(count, out_.choices, kMaxMultiple);
  }

  void read_members() {
    bool has_read_counts = false;
    for (const Json member : root_) {
      // Nearly each request has these, and none of the names below is among them.
      if (const std::string_view key = member.key().escaped();
          !member || key == "model" || key == "messages" || key == "max_tokens" || key == "stream")
        continue;
      if (!std::exchange(has_read_counts, true)) {
        tool_limit_ = std::min(largest(root_, {"max_tool_calls"}), kMaxMultiple);
        read_choices(root_);
      }
      read_member(member);
    }
  }

  void read_member(Json member) {
    if (is_named(member, {"service_tier", "serviceTier"})) ask_for(&dialects::Tier::service_tier, member);
    if (is_named(member, {"speed"})) ask_for(&dialects::Tier::speed, member);
    if (is_named(member, {"inference_geo"})) ask_for(&dialects::Tier::inference_geo, member);
    if (is_named(member, {"web_search_options", "search_parameters", "plugins"})) {
      add_calls(&Usage::web_searches, 1);
      has_unlimited_tool_ = true;
    }
    if (is_named(member, {"background"}) && !member.is_false()) out_.is_background = true;
    // The provider has stored these. A prompt can have tools too.
    const bool is_stored_prompt = is_named(member, {"prompt"}) && member.is_object();
    if (is_stored_prompt || is_named(member, {"conversation"})) has_unseen_input_ = true;
    if (is_stored_prompt) add_calls(nullptr, 0);
    JsonIndex inner;
    const bool is_read =
        is_named(member, {"tools", "mcp_servers", "models", "fallbacks", "prompt", "context_management",
                          "generationConfig", "generation_config", "parameters"});
    if (!is_read || member.is_string()) return;
    if (!inner.parse(member.raw(), 2)) out_.is_unbounded = true;
    const Json value = inner.root();
    if (is_named(member, {"tools"})) {
      for (const Json tool : value) read_tool(tool);
    } else if (is_named(member, {"mcp_servers"})) {
      if (value.empty()) return;
      add_calls(nullptr, 0);
      add_rereads(0);
      has_unlimited_tool_ = true;
    } else if (is_named(member, {"models", "fallbacks"})) {
      for (const Json model : value) add_model(model.is_object() ? model["model"] : model);
    } else if (is_named(member, {"prompt"})) {
      uint64_t count = 0;  // a list of numbers is one prompt
      for (const Json prompt : value) count += value.is_array() && !prompt.number() ? 1U : 0U;
      prompts_ = std::clamp(count, prompts_, kMaxMultiple);
    } else if (is_named(member, {"context_management"})) {
      if (!has_literal(value.raw(), "compact") && !has_literal(value.raw(), "\\u")) return;
      add_pass("", 1, 1, reserved_tokens_);
      has_unlimited_tool_ = true;
    } else {
      read_choices(value);
      if (const uint64_t limit = largest(value, {"maxOutputTokens", "max_output_tokens"}); limit > 0)
        out_.max_tokens = std::max(out_.max_tokens.value_or(0), limit);
    }
  }

  // A cheaper tier may not be granted, so only a dearer one counts.
  void ask_for(std::string dialects::Tier::*field, Json value) {
    const std::string name = dialects::tier_name(value.text());
    if (may_be_dearer_tier(name)) out_.likely.tier.*field = out_.most.tier.*field = name;
  }

  void add_model(Json name) {
    if (out_.other_models.size() == kMaxNamedModels) out_.is_unbounded = true;
    if (name.is_string() && !out_.is_unbounded) out_.other_models.push_back(name.text());
  }

  void read_tool(Json tool) {
    if (!tool.is_object()) return;
    const uint64_t uses = std::min(largest(tool, {"max_uses"}), kMaxMultiple);
    for (const Json member : tool) {
      if (!member) continue;
      // Gemini names a tool by its key, and the others by its type.
      const std::string kind = lower(is_named(member, {"type"}) ? member.text() : member.key().text());
      const auto is_any = [&kind](std::initializer_list<std::string_view> words) {
        return std::ranges::any_of(words, [&kind](std::string_view word) { return has_literal(kind, word); });
      };
      if (is_any({"web_search_20", "web_fetch_20", "code_execution_20"})) add_rereads(uses);
      if (is_any({"code_execution", "codeexecution", "google", "url_context", "urlcontext", "filesearch",
                  "browser_search"}))
        has_unlimited_tool_ = true;
      if (is_any({"web_search", "google_search", "googlesearch", "x_search", "browser_search"})) {
        add_calls(&Usage::web_searches, uses);
      } else if (is_any({"file_search", "filesearch"})) {
        add_calls(&Usage::storage_searches, uses);
      } else if (is_any({"code_interpreter", "code_execution", "codeexecution"})) {
        add_calls(&Usage::code_executions, uses);
      } else if (kind == "mcp" || is_any({"web_fetch", "url_context", "urlcontext"})) {
        add_calls(nullptr, uses);
      } else if (kind.starts_with("advisor")) {
        note_calls(uses, kLikelyAdvice, kLikelyToolCalls);
        add_pass(tool["model"].text(), uses > 0 ? uses : kLikelyAdvice, uses > 0 ? uses : kLikelyToolCalls,
                 std::max(largest(tool, {"max_tokens"}), reserved_tokens_));
      } else if (kind == "image_generation") {
        add_tool_images(image_tokens(tool));
      }
    }
  }

  // A limit that the client states counts only if all tools have one, in case a translation loses it.
  void note_calls(uint64_t stated, uint64_t likely, uint64_t most) {
    const auto lower_to = [](uint64_t& calls, uint64_t limit) {
      calls = calls == 0 ? limit : std::min(calls, limit);
    };
    if (stated > 0) return lower_to(fewest_stated_calls_, stated);
    lower_to(out_.likely_tool_calls, likely);
    lower_to(out_.most_tool_calls, most);
  }

  void add_rereads(uint64_t limit) {
    out_.likely_rereads += limit > 0 ? limit : kLikelyToolCalls;
    out_.most_rereads += limit > 0 ? limit : kMostToolCalls;
  }

  // fee: null for a tool that costs only the tokens of its results. limit: 0 where the tool has none.
  void add_calls(Unit fee, uint64_t limit) {
    if (limit == 0) limit = tool_limit_;
    note_calls(limit, kLikelyToolCalls, kMostToolCalls);
    const uint64_t likely = limit > 0 ? limit : kLikelyToolCalls, most = limit > 0 ? limit : kMostToolCalls;
    if (fee != nullptr) {
      out_.likely.*fee += likely;
      out_.most.*fee += most;
    }
    out_.likely.input_tokens += likely * kLikelyResultTokens;
    out_.most.input_tokens += most * kMostResultTokens;
  }

  // Further passes over the whole conversation. model: "" for the one that answers.
  void add_pass(const std::string& model, uint64_t likely, uint64_t most, uint64_t output_tokens) {
    if (out_.most.iterations.size() >= kMaxNamedModels) {
      out_.is_unbounded = true;
      return;
    }
    const auto add = [&](Usage& usage, uint64_t times, uint64_t input_tokens) {
      Usage& pass = usage.iterations.emplace_back();
      pass.model = model;
      pass.prompt_tokens = input_tokens;
      pass.input_tokens = times * input_tokens;
      pass.output_tokens = times * output_tokens;
    };
    add(out_.likely, likely, json_.size() / 3);
    add(out_.most, most, json_.size());
  }

  void add_tool_images(uint64_t tokens) {
    if (out_.most.iterations.size() >= kMaxNamedModels) return;
    note_calls(tool_limit_, kLikelyToolImages, kMostToolImages);
    for (const auto& [usage, usual] :
         {std::pair(&out_.likely, kLikelyToolImages), std::pair(&out_.most, kMostToolImages)}) {
      Usage& images = usage->iterations.emplace_back();
      images.model = dialects::kImageToolModel;
      images.output_images = tool_limit_ > 0 ? tool_limit_ : usual;
      images.output_tokens = images.output_image_tokens = images.output_images * tokens;
    }
  }

  // One iteration for each model.
  void add_to_batch(std::string_view request) {
    Exposure own;
    Reading reading(request, reserved_tokens_, own);
    reading.read_generation();
    const std::string model = reading.root_["model"].text();
    std::vector<Usage>& sums = out_.likely.iterations;
    auto sum = std::ranges::find(sums, model, &Usage::model);
    const bool is_plain = reading.root_ && !reading.root_.is_ambiguous("model") && !own.is_unbounded &&
                          own.other_models.empty() && own.likely.iterations.empty();
    if (!is_plain || (sum == sums.end() && sums.size() == kMaxNamedModels)) {
      out_.is_unbounded = true;
      return;
    }
    if (sum == sums.end()) {
      sum = sums.emplace(sums.end());
      sum->model = model;
    }
    const uint64_t stated = std::max(largest(reading.root_, {"max_tokens"}), own.max_tokens.value_or(0));
    const uint64_t input_tokens = request.size() / 3 + own.likely.input_tokens;
    sum->prompt_tokens = std::max(sum->prompt_tokens, input_tokens);
    sum->input_tokens += input_tokens;
    sum->output_tokens += own.choices * (stated > 0 ? stated : reserved_tokens_);
    sum->web_searches += own.likely.web_searches;
    if (sum->total_tokens() > 100 * kMaxTokenCount) {
      out_.is_unbounded = true;
      sum->input_tokens = sum->output_tokens = 0;
    }
  }

  std::string_view json_;
  uint64_t reserved_tokens_, tool_limit_ = 0, fewest_stated_calls_ = 0, prompts_ = 1;
  bool has_unseen_input_ = false, has_unlimited_tool_ = false;
  Exposure& out_;
  JsonIndex index_;
  Json root_;
};

}  // namespace

Exposure exposure_of(std::string_view json, std::string_view path, std::string_view upload,
                     uint64_t reserved_tokens, Json indexed) {
  Exposure exposure;
  Reading reading(json, reserved_tokens, exposure, indexed);
  const auto read_generation = [&](bool is_for_gemini) {
    reading.read_generation();
    // Another API ignores Gemini's field, which must not make its reservation smaller.
    if (!is_for_gemini) exposure.max_tokens.reset();
  };
  if (path.empty()) {
    read_generation(false);
  } else if (const std::string words = lower(path);
             has_literal(words, "batch") && !words.ends_with(":batchembedcontents")) {
    reading.read_batch();
  } else if (has_literal(words, "tuning") || has_literal(words, "/realtime")) {
    exposure.is_unbounded = true;
  } else if (has_literal(words, "/images/") || words.ends_with(":predict")) {
    reading.read_images(upload);
  } else if (words.ends_with("/audio/speech")) {
    reading.read_speech();
  } else if (has_literal(words, "/audio/")) {
    reading.read_transcription(upload);
  } else if (has_literal(words, "/videos") || words.ends_with(":predictlongrunning")) {
    reading.read_video(upload);
  } else if (words.ends_with("/ocr")) {
    exposure.likely.pages = kLikelyPages;
    exposure.most.pages = exposure.most.annotated_pages = kMostPages;
    exposure.is_presumed = true;
  } else if (words.ends_with("/rerank")) {
    exposure.likely.rerank_searches = exposure.most.rerank_searches = 1;
    exposure.is_presumed = true;
  } else {
    read_generation(words.ends_with("generatecontent"));
  }
  return exposure;
}

}  // namespace kith::modes::llm::ledger
