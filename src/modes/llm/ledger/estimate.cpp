#include "modes/llm/ledger/estimate.h"

#include <algorithm>
#include <cmath>
#include <cstring>

#include "modes/llm/ledger/known_input.h"
#include "modes/llm/ledger/ledger.h"

namespace kith::modes::llm::ledger {
namespace {

using metering::Amount;

constexpr size_t kShortestAttachment = 4 << 10;
constexpr size_t kAttachmentAsText = 6 << 10;  // providers charge about 2,000 tokens for a large image
constexpr double kLikelyBytesPerToken = 3;     // English has four, code and Chinese about three
constexpr double kFewestOutputTokens = 16;     // the Responses API accepts no lower limit
constexpr double kUnspendableParts = 50;       // of a budget, at most one is too little for an answer
constexpr Amount kSlicePartsWithTools = 4;  // whose calls are reserved at the start, with all their results
constexpr uint64_t kSomeToolCalls = 10, kFewToolCalls = 3;

// Of a file of another type, such as text/plain, the model reads every byte.
bool is_medium(std::string_view type) {
  if (type.starts_with("image")) return type.substr(0, 12).find("svg") == std::string_view::npos;
  return type.starts_with("audio") || type.starts_with("video") || type.starts_with("application/pdf") ||
         type.starts_with(R"(application\/pdf)");
}

// By the data URL that the string from `open` to `end` is, else by a member beside it.
bool is_declared_medium(std::string_view body, size_t open, size_t end) {
  constexpr size_t kSiblingBytes = 200;
  if (body.substr(open + 1).starts_with("data:")) return is_medium(body.substr(open + 6));
  std::string_view before = body.substr(open - std::min(open, kSiblingBytes), std::min(open, kSiblingBytes));
  std::string_view after = body.substr(end, kSiblingBytes);
  before.remove_prefix(before.rfind('{') + 1);  // npos + 1 is 0
  after = after.substr(0, after.find('}'));
  if (before.find("file_data") != std::string_view::npos) return false;
  bool is_declared = false;
  for (const std::string_view side : {before, after}) {
    if (side.find("text") != std::string_view::npos) return false;
    for (size_t at = side.find('"'); at != std::string_view::npos; at = side.find('"', at + 1))
      is_declared =
          is_declared || is_medium(side.substr(at + 1)) || side.substr(at).starts_with(R"("format")");
  }
  return is_declared;
}

// Whether the string with the base64 from `first` to `end` is a file, and not a text that quotes one.
bool is_attachment(std::string_view body, size_t first, size_t end) {
  const size_t open = body.rfind('"', first);
  if (open == std::string_view::npos || !is_declared_medium(body, open, end)) return false;
  std::string_view before = body.substr(0, open);
  before = before.substr(0, before.find_last_not_of(" \t\r\n:") + 1);
  const bool is_file = before.ends_with(R"("data")") || before.ends_with(R"("file_data")") ||
                       before.ends_with(R"("url")") || before.ends_with(R"("image_url")");
  return is_file && body.substr(first, end - first).find(' ') == std::string_view::npos;
}

Amount whole(double amount) {
  return static_cast<Amount>(std::clamp(std::round(amount), 0.0, static_cast<double>(metering::kMaxAmount)));
}

// A call without a share would not be charged what it turns out to cost.
void make_ordered(metering::Share& share) {
  share.least = std::max<Amount>(share.least, 1);
  share.usual = std::max(share.usual, share.least);
  share.most = std::max(share.most, share.usual);
}

// The room from which the share gets this amount.
Amount room_for(Amount amount, const metering::Share& share) {
  return amount <= share.usual ? share.usual : std::min(share.most, metering::plus(amount, amount));
}

}  // namespace

// An attachment is a long run of base64; looking at every few thousandth byte finds them all.
size_t text_bytes(std::string_view body) {
  const auto is_base64 = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '/' && c <= '9') || c == '+' ||
           c == '\\' || c == '-' || c == '_';
  };
  size_t bytes = body.size();
  for (size_t at = kShortestAttachment; at < body.size(); at += kShortestAttachment) {
    size_t first = at;
    while (first > 0 && at - first < kShortestAttachment && is_base64(body[first - 1])) --first;
    if (at - first < kShortestAttachment) continue;
    const size_t end = std::min(body.find('"', at), body.size());
    const size_t head = at - std::min(at, 2 * kShortestAttachment + 64);
    const auto follows = [before = body.substr(head, at - head)](std::string_view word) {
      return before.find(word) != std::string_view::npos;
    };
    const bool is_declared = follows("base64") || follows("inlineData") || follows("inline_data");
    if (is_declared && end - first > kAttachmentAsText && is_attachment(body, first, end))
      bytes -= end - first - kAttachmentAsText;
    at = end;
  }
  return bytes;
}

Estimate::Estimate(const Demand& demand, const Exposure& exposure, uint64_t reserved_tokens)
    : exposure_(&exposure),
      is_fixed_(!demand.path.empty()),
      choices_(std::max(demand.choices, exposure.choices)),
      body_bytes_(static_cast<double>(exposure.is_batch ? 0 : text_bytes(demand.body))),
      held_tokens_(static_cast<double>(demand.held_tokens)) {
  std::optional<uint64_t> max_tokens = demand.max_tokens;
  if (is_fixed_) max_tokens = std::max(max_tokens, exposure.max_tokens);
  if (exposure.is_presumed) max_tokens = 0;
  is_stated_ = max_tokens.has_value();
  most_output_ = max_tokens.value_or(reserved_tokens);
  usual_output_ = std::min(most_output_, reserved_tokens);
  longest_output_ = max_tokens.value_or(std::max(kLongestOutputTokens, reserved_tokens));
  start_from(nullptr);
}

void Estimate::start_from(const KnownInput* known) {
  const Exposure& exposure = *exposure_;
  // No token is shorter than a byte.
  most_text_ = body_bytes_ + held_tokens_;
  likely_text_ = std::ceil(body_bytes_ / kLikelyBytesPerToken) + held_tokens_;
  if (known != nullptr && known->counted_tokens > 0 && exposure.other_models.empty()) {
    const auto counted = static_cast<double>(known->counted_tokens);
    const auto added = static_cast<double>(known->added_bytes);
    const double ceiling = counted + added + static_cast<double>(known->unproven_bytes) + held_tokens_;
    // Dense text has more tokens than its size suggests. Files have an allowance of their own.
    const double dense =
        counted + std::ceil(added / kLikelyBytesPerToken) - static_cast<double>(exposure.file_tokens);
    // A count lowers the estimate only to what the input cannot exceed, whatever the client has added.
    likely_text_ = std::min(ceiling, std::max(likely_text_, dense));
    most_text_ = std::min(ceiling, std::max(most_text_, dense));
  }
  // Tokens that a request only may cause would refuse every call with a tool under a small limit.
  const auto tokens_of = [](const Usage& usage) {
    return static_cast<double>(with_iterations(usage).total_tokens());
  };
  tokens_ = {most_text_ + tokens_of(exposure.most),
             likely_text_ + (exposure.is_batch ? tokens_of(exposure.likely) : 0),
             static_cast<double>(choices_)};
}

bool Estimate::add_model(Biller& biller, const ProviderModel& model, WallTime now) {
  if (exposure_->is_unbounded) return false;
  // Most requests ask for no further units, and so have no fee but that of the request itself.
  static const Usage no_units;
  if (exposure_->likely == no_units && exposure_->most == no_units && exposure_->file_tokens == 0 &&
      exposure_->link_tokens == 0) {
    const Rates* rates = biller.usual_rates(model, now);
    if (rates != nullptr) add_rates(*rates, {rates->per_request * 1e9, rates->per_request * 1e9});
    return rates != nullptr;
  }
  const auto fees_of = [&](Usage usage, double text_tokens) {
    usage.prompt_tokens = usage.input_tokens + static_cast<uint64_t>(text_tokens);
    return biller.bill(model, usage, now).cost;
  };
  const std::optional<Cost> likely = fees_of(exposure_->likely, likely_text_),
                            most = fees_of(exposure_->most, most_text_);
  if (!likely || !most) return false;
  const auto cost_of_input = [&](uint64_t tokens) {
    if (tokens == 0) return 0.0;
    return fees_of({.input_tokens = tokens, .tier = exposure_->likely.tier}, likely_text_)
        .value_or(Cost())
        .total();
  };
  add_rates(biller.rates_for(model, exposure_->likely, now).value_or(Rates()),
            {likely->total() * 1e9, most->total() * 1e9, cost_of_input(exposure_->file_tokens) * 1e9,
             cost_of_input(exposure_->link_tokens) * 1e9});
  return true;
}

void Estimate::add_rates(const Rates& rates, const Fees& fees) {
  // Dollars for a million tokens are billionths for a thousandth of one.
  const auto dearest = [&rates](double input_tokens, std::initializer_list<Unit> units) {
    double price = 0;
    for (const Unit unit : units)
      if (const Rate* rate = rates.find(unit))
        price = std::max(price, rate->at(static_cast<uint64_t>(input_tokens)) * 1e3);
    return price;
  };
  const double most = most_text_ + static_cast<double>(exposure_->most.input_tokens);
  const double likely = likely_text_ + static_cast<double>(exposure_->likely.input_tokens);
  const double dearest_input =
      dearest(most, {&Usage::input_tokens, &Usage::cache_write_tokens, &Usage::cache_write_1h_tokens,
                     &Usage::input_audio_tokens, &Usage::input_image_tokens, &Usage::input_video_tokens});
  const double dearest_output =
      dearest(most, {&Usage::output_tokens, &Usage::reasoning_tokens, &Usage::output_audio_tokens,
                     &Usage::output_image_tokens, &Usage::output_video_tokens});
  const double likely_input =
      dearest(likely, {&Usage::input_tokens, &Usage::cache_write_tokens,
                       exposure_->writes_long_cache ? &Usage::cache_write_1h_tokens : &Usage::input_tokens});
  const auto reread = [this](uint64_t times) { return likely_text_ * static_cast<double>(times); };
  money_.likely_input = std::max(
      money_.likely_input, fees.likely + (likely_text_ + reread(exposure_->likely_rereads)) * likely_input);
  money_.most_input = std::max({money_.most_input, money_.likely_input,
                                fees.most + (most_text_ + reread(exposure_->most_rereads)) * dearest_input});
  money_.output_token = std::max(money_.output_token, dearest_output * static_cast<double>(choices_));
  money_.files = std::max(money_.files, fees.files);
  const double text_and_links = likely_text_ * likely_input + fees.links;
  if (limits_tools()) {
    const double tools = fees.most - fees.files - fees.links + reread(exposure_->most_rereads) * likely_input;
    money_.tool_call = std::max(money_.tool_call, tools / static_cast<double>(exposure_->most_tool_calls));
    money_.plain_input = std::max(money_.plain_input, text_and_links + fees.files);
  } else {
    money_.unlimited_tools = std::max(money_.unlimited_tools, money_.likely_input - text_and_links);
    money_.plain_input = std::max(money_.plain_input, money_.likely_input + fees.files);
  }
}

void Estimate::bound(uint64_t longest, bool is_sliced) {
  is_bound_ = true;
  // A background call is charged its reservation, whatever it writes.
  if (!is_stated_) longest_output_ = exposure_->is_background ? most_output_ : longest;
  is_sliced_ = is_sliced && longest_output_ > kOutputTokensPerSecond * kShortestSliceSeconds;
}

double Estimate::bound_input(uint64_t tool_calls) const {
  return money_.plain_input + money_.tool_call * static_cast<double>(tool_calls);
}

metering::Share Estimate::bound_share_of(metering::Window window, Amount limit, bool prefers_waiting) const {
  const auto output = [this](uint64_t tokens) {
    return money_.output_token * static_cast<double>(std::min(tokens, longest_output_));
  };
  const double least_input = bound_input(1), all_input = bound_input(exposure_->most_tool_calls);
  const double first_slice = output(kOutputTokensPerSecond * metering::kCoveredSeconds);
  const double all_output = output(longest_output_);
  const double usual_output = is_fixed_    ? all_output
                              : is_sliced_ ? output(kOutputTokensPerSecond * kShortestSliceSeconds)
                                           : output(usual_output_);
  // An answer that is cut after a few words is paid for and useless, but a budget has to be spendable.
  const double least_output =
      std::max(static_cast<double>(limit) / kUnspendableParts, money_.output_token * kFewestOutputTokens);
  metering::Share share{.window = window, .unit = metering::Unit::money, .limit = limit};
  share.most = whole(std::max(money_.most_input, all_input) + (is_sliced_ ? first_slice : all_output));
  share.usual = whole(least_input + usual_output);
  share.least = is_fixed_ ? share.usual : whole(least_input + std::min(usual_output, least_output));
  make_ordered(share);
  share.per_second = whole(money_.output_token * kOutputTokensPerSecond);
  share.shortfall = metering::minus(whole(all_input + first_slice), share.usual);
  if (is_sliced_) share.parts = limits_tools() ? kSlicePartsWithTools : kSliceParts;
  // Or one stream would hold all of the last cents, which pay for many short ones.
  share.is_sparing = is_sliced_;
  if (!prefers_waiting) return share;
  share.wanted_room = is_sliced_ ? whole(least_input + money_.output_token * kLongestOutputTokens)
                                 : room_for(whole(least_input + all_output), share);
  return share;
}

metering::Share Estimate::share_of(metering::Window window, metering::Unit unit, Amount limit,
                                   bool prefers_waiting) const {
  if (is_bound_ && unit == metering::Unit::money) return bound_share_of(window, limit, prefers_waiting);
  const Weights& weight = weights(unit);
  const Amount whole_answer =
      whole(weight.likely_input + weight.output_token * static_cast<double>(most_output_));
  metering::Share share{.window = window, .unit = unit, .limit = limit};
  share.most = whole(weight.most_input + weight.output_token * static_cast<double>(most_output_));
  share.usual = whole(weight.likely_input + weight.output_token * static_cast<double>(usual_output_));
  const bool is_whole_needed = is_fixed_ && unit == metering::Unit::money;
  if (is_whole_needed) share.usual = whole_answer;
  share.least = share.usual;
  if (!is_stated_ && !is_whole_needed) {
    // A small limit would otherwise refuse every call that states no maximum.
    const double output =
        std::max(static_cast<double>(limit) / 10, weight.output_token * kFewestOutputTokens);
    share.least = std::min(share.usual, whole(weight.likely_input + output));
  }
  make_ordered(share);
  share.per_second = whole(weight.output_token * kOutputTokensPerSecond);
  const uint64_t first_output = std::min(most_output_, kOutputTokensPerSecond * metering::kCoveredSeconds);
  share.shortfall =
      whole(weight.output_token * (static_cast<double>(first_output) - static_cast<double>(usual_output_)));
  if (prefers_waiting) share.wanted_room = room_for(whole_answer, share);
  return share;
}

// A call without a maximum may write on only while the budget has room for the longest answer.
bool Estimate::needs_maximum(const metering::Share& share) const {
  if (is_stated_ || is_fixed_ || share.unit != metering::Unit::money) return false;
  return exposure_->is_background ||
         share.left < cost_of_output(metering::minus(kLongestOutputTokens, most_output_));
}

uint64_t Estimate::covered_output(const metering::Share& share) const {
  if (share.unit == metering::Unit::requests || weights(share.unit).output_token <= 0) return 0;
  const uint64_t all = needs_maximum(share) ? most_output_ : 0;
  if (share.taken >= share.most) return all;
  const uint64_t covered = output_within(share.unit, share.taken - share.margin.value_or(0), 0);
  return covered >= most_output_ ? all : covered;
}

// One of a few figures, since each change of a tool voids the provider's prompt cache.
uint64_t Estimate::covered_tool_calls(const metering::Share& share) const {
  const uint64_t all = exposure_->most_tool_calls;
  if (all == 0 || share.taken >= share.most) return all;
  if (!is_bound_ || !limits_tools()) return exposure_->likely_tool_calls;
  const auto amount = static_cast<double>(share.taken - share.margin.value_or(0));
  const double rest = amount - money_.plain_input;
  // The answer has half, unless it needs less or comes back for more.
  const uint64_t tokens = is_sliced_ ? kOutputTokensPerSecond * kShortestSliceSeconds : longest_output_;
  const auto answer = static_cast<double>(cost_of_output(tokens));
  const double for_tools = rest - (is_sliced_ ? answer : std::min(answer, rest / 2));
  for (const uint64_t calls : {all, std::min(all, kSomeToolCalls), std::min(all, kFewToolCalls)})
    if (money_.tool_call * static_cast<double>(calls) <= for_tools) return calls;
  return 1;
}

uint64_t Estimate::output_within(metering::Unit unit, Amount amount, uint64_t tool_calls) const {
  const Weights& weight = weights(unit);
  if (weight.output_token <= 0) return UINT64_MAX;
  const double input =
      is_bound_ && unit == metering::Unit::money ? bound_input(tool_calls) : weight.likely_input;
  return std::max<uint64_t>(
      whole(std::floor((static_cast<double>(amount) + 0.5 - input) / weight.output_token)), 1);
}

Amount Estimate::cost_of_output(uint64_t tokens) const {
  return whole(money_.output_token * static_cast<double>(tokens));
}

Amount Estimate::cost_of_files() const { return whole(money_.files); }

Amount Estimate::cost_of_tools(uint64_t calls) const {
  return calls == 0 ? 0 : whole(money_.unlimited_tools + money_.tool_call * static_cast<double>(calls));
}

}  // namespace kith::modes::llm::ledger
