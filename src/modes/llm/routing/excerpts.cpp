#include "modes/llm/routing/excerpts.h"

#include <algorithm>

#include "base/json_index.h"
#include "base/text.h"
#include "base/utf8.h"

namespace kith::modes::llm {
namespace {

constexpr size_t kMaxExcerpts = 200'000;  // each costs about 150 bytes, and only two in a body
constexpr size_t kMaxLabelBytes = 64;

bool is_blank_excerpt(std::string_view text) {
  return text.find_first_not_of(" \t\r\n") == std::string_view::npos;
}

// Such a key belongs to a schema. Any other, such as an address or the number of an account, is data.
bool is_schema_key(std::string_view key) {
  const auto is_of_word = [](char c) { return c == '_' || is_letter(c); };
  constexpr ptrdiff_t kMostDigits = 4;
  return !key.empty() && std::ranges::count_if(key, is_digit) <= kMostDigits &&
         key.size() <= kMaxLabelBytes && is_of_word(key.front()) &&
         std::ranges::all_of(key, [&](char c) { return is_of_word(c) || is_digit(c) || c == '-'; });
}

// The beginning of a text, up to where a cut is least likely to part a name or a number.
std::string_view first_excerpt(std::string_view text, size_t max_bytes) {
  if (text.size() <= max_bytes) return text;
  const std::string_view most = text.substr(0, max_bytes);
  const size_t least = max_bytes / 2;
  for (const std::string_view gap : {"\n", ". ", ", "})
    if (const size_t at = most.substr(least).rfind(gap); at != std::string_view::npos)
      return most.substr(0, least + at + gap.size());
  for (size_t end = max_bytes; end > least; --end)
    if (text[end - 1] == ' ' && !is_digit(text[end])) return most.substr(0, end);
  const std::string_view whole_characters = utf8_prefix(text, max_bytes);
  return whole_characters.empty() ? most : whole_characters;
}

}  // namespace

Result<Excerpts> Excerpts::of(const std::vector<std::string*>& texts, size_t batch_bytes) {
  Excerpts made(std::max(batch_bytes, kLeastBatchBytes));
  for (std::string* text : texts) {
    if (!made.add_json_values(*text)) made.add({text, 0, text->size(), false, 0, 0}, *text, "");
    if (made.excerpts_.size() > kMaxExcerpts) return Error(Code::limit, "there are too many texts to check");
  }
  return made;
}

// False if the text is no JSON.
bool Excerpts::add_json_values(std::string& text) {
  JsonIndex index;
  if ((!text.starts_with('{') && !text.starts_with('[')) || !index.parse(text)) return false;
  struct Labelled {
    Json value;
    std::string_view key;
  };
  for (std::vector<Labelled> pending = {{index.root(), ""}};
       !pending.empty() && excerpts_.size() <= kMaxExcerpts;) {
    const auto [value, key] = pending.back();
    pending.pop_back();
    const std::string label = key.empty() ? "" : std::string(key) + ": ";
    const std::string content = is_number(value.raw()) ? std::string(value.raw()) : value.text();
    add({&text, value.offset(), value.raw().size(), true, 0, 0}, content, label);
    // Or a caller could spell out in keys what a service would block.
    if (!key.empty() && is_blank_excerpt(content) && (!value.is_array() || value.empty()))
      excerpts_.push_back({"", label});
    const size_t before = pending.size();
    for (const Json item : value) {
      const bool is_labelled = value.is_object() && is_schema_key(item.key().escaped());
      if (value.is_object() && !is_labelled) pending.push_back({item.key(), ""});
      pending.push_back({item, is_labelled ? item.key().escaped() : key});
    }
    std::reverse(pending.begin() + static_cast<ptrdiff_t>(before), pending.end());
  }
  return true;
}

void Excerpts::add(Place place, std::string_view content, const std::string& label) {
  if (is_blank_excerpt(content)) return;
  place.first_excerpt = excerpts_.size();
  while (!content.empty()) {
    const std::string_view part = first_excerpt(content, batch_bytes_ - label.size() - kSeparatorBytes);
    excerpts_.push_back({std::string(part), label});
    content.remove_prefix(part.size());
  }
  place.end_excerpt = excerpts_.size();
  places_.push_back(place);
}

std::vector<ExcerptBatch> Excerpts::batches() {
  std::vector<ExcerptBatch> batches;
  size_t room = 0;
  for (Excerpt& excerpt : excerpts_) {
    if (excerpt.label.empty() && is_blank_excerpt(excerpt.text)) continue;
    const size_t bytes = excerpt.label.size() + excerpt.text.size() + kSeparatorBytes;
    if (bytes > room) {
      batches.emplace_back();
      room = batch_bytes_;
    }
    batches.back().push_back(&excerpt);
    room -= bytes;
  }
  return batches;
}

bool Excerpts::put_back() {
  bool has_changed = false;
  for (auto place = places_.begin(); place != places_.end();) {
    std::string& text = *place->text;
    std::string result;
    size_t copied = 0;
    for (; place != places_.end() && place->text == &text; ++place) {
      const auto parts =
          std::span(excerpts_).subspan(place->first_excerpt, place->end_excerpt - place->first_excerpt);
      if (std::ranges::none_of(parts, &Excerpt::has_changed)) continue;
      std::string content;
      for (const Excerpt& part : parts) content += part.text;
      result.append(text, copied, place->begin - copied)
          .append(place->is_json_value ? quote(content) : content);
      copied = place->begin + place->size;
    }
    if (copied == 0) continue;
    text = result.append(text, copied);
    has_changed = true;
  }
  return has_changed;
}

}  // namespace kith::modes::llm
