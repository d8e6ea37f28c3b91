#include "modes/llm/objects/stored_object.h"

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "base/json_index.h"
#include "base/json_text.h"
#include "base/text.h"
#include "base/text_search.h"
#include "modes/llm/prices/biller.h"
#include "modes/llm/rows/fields.h"

namespace kith::modes::llm {
namespace {

constexpr size_t kMaxObjectIdBytes = 200;

bool is_id_character(char c) { return is_letter_or_digit(c) || c == '_' || c == '-'; }

// Members are sorted, as in any row.
json::object fields_of_terms(const BatchTerms& terms) {
  return {{"guardrails", terms.guardrails},
          {"model", terms.model},
          {"most", billed_details(terms.most, Bill())},
          {"requested_model", terms.requested_model},
          {"requested_provider", terms.requested_provider},
          {"route", terms.route}};
}

// Many clients send headers in Latin-1, and one such byte would make the whole row unreadable.
std::string storable_label(std::string_view text) { return unescape(escape(text)); }

json::object fields_of_charge(const BatchCharge& charge) {
  json::array tags;
  for (const std::string& tag : charge.tags) tags.emplace_back(storable_label(tag));
  return {{"amount", charge.amount},
          {"end_user", storable_label(charge.end_user)},
          {"is_booked", charge.is_booked},
          {"key_id", charge.key_id},
          {"records_usage", charge.records_usage},
          {"tags", std::move(tags)},
          {"tenant", charge.tenant},
          {"user_path", storable_label(charge.user_path)},
          {"windows", json::array(charge.windows.begin(), charge.windows.end())}};
}

std::string text_at(const json::object& fields, std::string_view key) {
  return std::string(find_string(fields, key));
}

void add_file_ids(Json value, bool names_files, std::vector<std::string>& ids) {
  if (names_files && value.is_string() && value.escaped().size() <= 6 * kMaxObjectIdBytes)
    ids.push_back(value.text());
  if (!value.is_object() && !value.is_array()) return;
  for (const Json inner : value) {
    const bool is_named = value.is_array() ? names_files : icontains(inner.key().text(), "file");
    add_file_ids(inner, is_named, ids);
    // Google's clients name an object by a path that ends in its id.
    if (value.is_object() && inner.is_string() &&
        (inner.key() == "fileUri" || inner.key() == "file_uri" || inner.key() == "cachedContent" ||
         inner.key() == "cached_content")) {
      const std::string path = inner.text();
      ids.push_back(path.substr(path.rfind('/') + 1, kMaxObjectIdBytes));
    }
  }
}

}  // namespace

bool is_object_id(std::string_view id) {
  return !id.empty() && id.size() <= kMaxObjectIdBytes && std::ranges::all_of(id, is_id_character);
}

std::string body_of(const StoredObject& object) {
  json::object fields;
  fields["api"] = object.is_anthropic ? "anthropic" : "openai";
  if (object.charge) fields["charge"] = fields_of_charge(*object.charge);
  fields["owner"] = object.owner;
  fields["provider"] = object.provider;
  fields["shown"] = object.shown;
  if (object.terms) fields["terms"] = fields_of_terms(*object.terms);
  return json::serialize(fields);
}

StoredObject object_of(const rows::Row& row) {
  const json::object fields = state::fields_of(row);
  StoredObject object;
  object.id = row.id;
  object.owner = text_at(fields, "owner");
  object.provider = text_at(fields, "provider");
  object.is_anthropic = find_string(fields, "api") == "anthropic";
  object.shown = text_at(fields, "shown");
  if (!is_json(object.shown) || !is_object(object.shown)) object.shown = "{}";
  if (const json::object& terms = object_at(fields, "terms"); !terms.empty())
    object.terms = BatchTerms{.route = text_at(terms, "route"),
                              .requested_model = text_at(terms, "requested_model"),
                              .requested_provider = text_at(terms, "requested_provider"),
                              .model = text_at(terms, "model"),
                              .guardrails = text_at(terms, "guardrails"),
                              .most = usage_of_details(find_string(terms, "most"))};
  if (const json::object& charge = object_at(fields, "charge"); !charge.empty())
    object.charge = BatchCharge{.key_id = text_at(charge, "key_id"),
                                .tenant = text_at(charge, "tenant"),
                                .user_path = text_at(charge, "user_path"),
                                .records_usage = find_bool(charge, "records_usage").value_or(true),
                                .amount = count_at(charge, "amount"),
                                .windows = find_strings(charge, "windows"),
                                .is_booked = find_bool(charge, "is_booked").value_or(false),
                                .end_user = text_at(charge, "end_user"),
                                .tags = find_strings(charge, "tags")};
  return object;
}

bool may_belong_to(const rows::Row& row, std::string_view owner) {
  const auto is_escaped = [](char c) { return c == '"' || c == '\\' || static_cast<uint8_t>(c) < ' '; };
  return row.body.find(owner) != std::string::npos || std::ranges::any_of(owner, is_escaped);
}

std::optional<std::vector<std::string>> file_ids_in(std::string_view json) {
  JsonIndex index;
  if (!index.parse(trim_json(json))) return std::nullopt;
  std::vector<std::string> ids;
  add_file_ids(index.root(), false, ids);
  return ids;
}

std::vector<std::string> file_ids_in_form(std::string_view form) {
  constexpr size_t kMostWords = 100'000;  // a form has a few; more would only take memory
  std::vector<std::string> ids;
  for (size_t at = form.find("file"); at != std::string_view::npos && ids.size() < kMostWords;
       at = form.find("file", at)) {
    const size_t first = at;
    while (at < form.size() && is_id_character(form[at])) ++at;
    if (at - first <= kMaxObjectIdBytes) ids.emplace_back(form.substr(first, at - first));
  }
  return ids;
}

}  // namespace kith::modes::llm
