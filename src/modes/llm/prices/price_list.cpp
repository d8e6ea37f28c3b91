#include "modes/llm/prices/price_list.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/text.h"
#include "modes/llm/prices/catalog_data.h"
#include "modes/llm/prices/catalog_format.h"

namespace kith::modes::llm {
namespace {

constexpr size_t kMaxFallbackProviders = 16;

std::string_view catalog_id(std::string_view provider) {
  if (provider == "gemini" || provider == "vertex") return "google";
  if (provider == "bedrock") return "aws";
  return provider == "xai" ? "x-ai" : provider;
}

// "claude-x-20250514" as "claude-x-2025-05-14", which the catalog tries second.
std::string with_dashed_dates(std::string model) {
  static const RE2 kDate(R"(-(20\d\d)(0[1-9]|1[0-2])(0[1-9]|[12]\d|3[01])(-|:|$))");
  RE2::GlobalReplace(&model, kDate, R"(-\1-\2-\3\4)");
  return model;
}

const json::object* first_match(const std::vector<const json::array*>& lists, const std::string& model) {
  for (const json::array* list : lists)
    for (const json::value& entry : *list)
      if (entry.is_object() && matches_model(object_at(entry.get_object(), "match"), model))
        return &entry.get_object();
  return nullptr;
}

double base_of(const Rates& rates, Unit unit) {
  const Rate* rate = rates.find(unit);
  return rate != nullptr ? rate->base : 0;
}

double token_price(const Rates& rates) {
  return base_of(rates, &Usage::input_tokens) + base_of(rates, &Usage::output_tokens);
}

// A rate for a kind of tokens is left out where it would be below that of all tokens.
void add_other_units(Rates& rates, const Rates& highest) {
  for (const auto& [unit, rate] : highest.by_unit) {
    double floor = base_of(rates, unit);
    if (unit == &Usage::input_audio_tokens || unit == &Usage::input_image_tokens ||
        unit == &Usage::input_video_tokens) {
      floor = std::max(floor, base_of(rates, &Usage::input_tokens));
    } else if (unit == &Usage::output_audio_tokens || unit == &Usage::output_image_tokens ||
               unit == &Usage::output_video_tokens) {
      floor = std::max(floor, base_of(rates, &Usage::output_tokens));
    } else if (std::ranges::find(kUnits, unit, &UnitNames::unit) < kUnits.begin() + kTokenUnits) {
      continue;
    }
    if (rate.base > floor) rates.set(unit, rate);
  }
}

}  // namespace

uint64_t PriceList::revision(const state::Rows* rows) {
  if (rows == nullptr) return 0;
  return rows->revision(kModelKind) + rows->revision(kPriceKind) + rows->revision(kPriceListKind);
}

const PriceList::Lists& PriceList::lists_of(std::string_view id) {
  const auto [entry, is_new] = parsed_.try_emplace(std::string(id));
  Lists& lists = entry->second;
  if (!is_new) return lists;
  if (const rows::RowPtr row = rows_ != nullptr ? rows_->find(kPriceListKind, id) : nullptr)
    lists[0] = state::fields_of(*row);
  const auto providers = catalog_providers();
  if (const auto found = std::ranges::find(providers, id, &CatalogProvider::id); found != providers.end())
    lists[1] = std::move(parse_json(found->json, {.max_bytes = found->json.size()}).value().as_object());
  return lists;
}

std::vector<const json::array*> PriceList::models_of(std::string_view provider) {
  std::vector<std::string> ids = {std::string(catalog_id(provider))};
  for (const json::object& own : lists_of(ids.front()))
    for (std::string& other : find_strings(own, "fallback_model_providers"))
      if (ids.size() <= kMaxFallbackProviders && std::ranges::count(ids, other) == 0)
        ids.push_back(std::move(other));
  std::vector<const json::array*> models;
  for (const std::string& id : ids)
    for (const json::object& list : lists_of(id))
      if (!list.empty()) models.push_back(&array_at(list, "models"));
  return models;
}

Price PriceList::find(std::string_view provider_name, std::string_view provider_type, std::string_view model,
                      std::string_view like) {
  const std::string plain = lower(trim(model)), dashed = with_dashed_dates(plain);
  const json::object* entry = nullptr;
  for (const std::string_view id : {provider_name, provider_type}) {
    const std::vector<const json::array*> lists = models_of(id);
    entry = first_match(lists, plain);
    if (entry == nullptr && dashed != plain) entry = first_match(lists, dashed);
    if (entry != nullptr || provider_name == provider_type) break;
  }
  Price price = entry != nullptr ? read_catalog_price(*entry).value_or(Price()) : Price();
  const std::string qualified = std::string(provider_name).append("/").append(model);
  for (const rows::Kind kind : {kModelKind, kPriceKind}) {
    for (const std::string_view id : {model, std::string_view(qualified)}) {
      const rows::RowPtr row = rows_ != nullptr ? rows_->find(kind, id) : nullptr;
      if (!row) continue;
      const json::object fields = state::fields_of(*row);
      if (kind == kPriceKind) price.override_with(fields, "override");
      if (kind == kModelKind) price.override_with(object_at(fields, "pricing"), "model");
    }
  }
  // A price of its own is whole: a prepaid deployment must not inherit a rate for cached tokens.
  if (entry == nullptr && price.terms.empty() && !like.empty()) {
    price = find(provider_name, provider_type, like);
    price.like = like;
  }
  return price;
}

Price PriceList::dearest(std::string_view provider_name, std::string_view provider_type, WallTime now) {
  std::vector<const json::array*> lists = models_of(provider_name);
  if (lists.empty()) lists = models_of(provider_type);
  Price found;
  Rates highest;
  for (const json::array* list : lists) {
    for (const json::value& entry : *list) {
      if (!entry.is_object()) continue;
      Price price = read_catalog_price(entry.get_object()).value_or(Price());
      const Rates* rates = price.at(now);
      if (rates == nullptr) continue;
      for (const auto& [unit, rate] : rates->by_unit)
        if (rate.base > base_of(highest, unit)) highest.set(unit, rate);
      if (found.terms.empty() || token_price(*rates) > token_price(*found.at(now))) found = std::move(price);
    }
  }
  for (Price::Term& term : found.terms) add_other_units(term.rates, highest);
  found.source = kEstimateSource;
  return found;
}

}  // namespace kith::modes::llm
