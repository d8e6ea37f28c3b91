#include "modes/llm/admin/aurora_bodies.h"

#include <algorithm>

#include "admin/api/pieces.h"
#include "base/json_text.h"
#include "base/text.h"
#include "config/yaml_json.h"
#include "gateway/config.h"
#include "modes/llm/config.h"
#include "modes/llm/rows/kinds.h"

namespace kith::modes::llm {
namespace {

constexpr size_t kMaxPriceFileBytes = 4 << 20, kMaxPriceFileDepth = 16;

bool has_empty_text(const json::object& fields, std::string_view name) {
  const json::value* value = find(fields, name);
  return value != nullptr && value->is_string() && value->get_string().empty();
}

// The sealed key is kept by the write itself.
void keep_former_fields(admin::Draft& draft) {
  const std::string sealed = storage::sealed_name("api_key");
  for (const auto& field : state::fields_of(*draft.former))
    if (field.key() != sealed) draft.fields.emplace(field.key(), field.value());
}

// A row never gets the credential of the file's provider, which it could send elsewhere.
FieldCheck keep_fields_of_file(admin::Draft& draft, const ProviderConfig& provider) {
  if (!provider.headers.empty() || !provider.tls.empty())
    return FieldError{"type",
                      "is required, since a row would not have the headers and the TLS profile of the file"};
  if (!provider.api_key.empty() && !draft.fields.contains("api_key"))
    return FieldError{"api_key", "is required, since the row takes the place of the file's provider"};
  draft.fields["type"] = provider.type;
  draft.fields.emplace("base_url", provider.base_url);
  draft.fields.emplace("api_version", provider.api_version);
  if (!provider.models.empty())
    draft.fields.emplace("models", json::array(provider.models.begin(), provider.models.end()));
  return std::nullopt;
}

json::object without_nulls(const json::object& fields) {
  json::object kept;
  for (const auto& field : fields)
    if (!field.value().is_null()) kept[field.key()] = field.value();
  return kept;
}

struct PriceImport {
  std::optional<ControlReply> refusal;
  std::vector<rows::RowPtr> rows;
  json::array added, changed, removed, ignored;
};

FieldCheck plan_price(const ControlPlane& plane, const std::string& id, json::object prices, bool merges,
                      PriceImport& plan) {
  const rows::RowPtr former = plane.store().table().find(kPriceKind, id).row;
  const bool is_there = former && former->state == rows::State::live;
  if (is_there && merges)
    for (const auto& field : state::fields_of(*former)) prices.emplace(field.key(), field.value());
  const admin::ApiSpec& spec = plane.spec();
  if (FieldCheck error = spec.check(spec.schema("Price"), prices, admin::ApiSpec::Source::request))
    return error;
  std::string body = admin::stored_text(prices);
  if (is_there && body == former->body) return std::nullopt;
  (is_there ? plan.changed : plan.added).emplace_back(id);
  plan.rows.push_back(std::make_shared<const rows::Row>(
      rows::next_version(former.get(), kPriceKind, id, rows::State::live, std::move(body), plane.now())));
  return std::nullopt;
}

// The file has `models` by their ids, and `provider_models` by provider/model.
FieldCheck plan_prices(const ControlPlane& plane, std::string_view content, bool merges, PriceImport& plan) {
  const Result<json::value> file = config::yaml_as_json(content, {kMaxPriceFileBytes, kMaxPriceFileDepth});
  if (!file || !file->is_object())
    return FieldError{"content",
                      file ? "expected a map with models and provider_models" : file.error().message()};
  std::vector<std::string> named;
  for (const auto& section : file->get_object()) {
    if ((section.key() != "models" && section.key() != "provider_models") ||
        !(section.value().is_object() || section.value().is_null()))
      return FieldError{"content", "expected only the maps models and provider_models"};
    for (const auto& model : object_at(file->get_object(), section.key())) {
      const std::string place = "content." + printable(model.key(), 80);
      const Result<std::string> id = plane.kinds().find(kPriceKind)->canonical_id(model.key());
      if (!id || !model.value().is_object())
        return FieldError{place, id ? "expected a map" : id.error().message()};
      for (const auto& field : model.value().get_object())
        if (field.key() != "pricing")
          plan.ignored.emplace_back(std::string(*id).append(".").append(field.key()));
      json::object prices = without_nulls(object_at(model.value().get_object(), "pricing"));
      if (prices.empty()) continue;
      named.push_back(*id);
      if (FieldCheck error = plan_price(plane, *id, std::move(prices), merges, plan))
        return FieldError{std::string(place).append(".").append(error->field), error->message};
    }
  }
  std::ranges::sort(named);
  if (std::ranges::adjacent_find(named) != named.end()) return FieldError{"content", "names a model twice"};
  if (merges) return std::nullopt;
  for (const rows::RowPtr& row : plane.store().list(kPriceKind)) {
    if (std::ranges::binary_search(named, row->id)) continue;
    plan.removed.emplace_back(row->id);
    plan.rows.push_back(std::make_shared<const rows::Row>(
        rows::next_version(row.get(), kPriceKind, row->id, rows::State::deleted, "", plane.now())));
  }
  return std::nullopt;
}

runtime::Task<ControlReply> import_price_file(ControlPlane& plane, ControlRequest request) {
  const std::string_view body = trim_json(request.body);
  std::string mode = lower(text_of(member(body, "mode")));
  if (mode.empty()) mode = "dry_run";
  if (mode != "dry_run" && mode != "merge" && mode != "replace")
    co_return field_failure(400, "mode", "expected dry_run, merge or replace");
  std::function<PriceImport()> job = [&plane, body, merges = mode != "replace"] {
    PriceImport made;
    if (FieldCheck error = plan_prices(plane, text_of(member(body, "content")), merges, made))
      made.refusal = error->reply();
    return made;
  };
  runtime::Task<PriceImport> planning = admin::in_pool(plane.ports(), std::move(job));
  PriceImport plan = co_await std::move(planning);
  if (plan.refusal) co_return std::move(*plan.refusal);
  ControlReply reply;
  if (mode != "dry_run" && !plan.rows.empty()) {
    std::string target = std::to_string(plan.rows.size()) + " rows";
    runtime::Task<Result<json::object>> writing =
        plane.write(std::move(plan.rows), request.caller, "rows.imported", std::move(target));
    Result<json::object> confirmation = co_await std::move(writing);
    if (!confirmation) co_return failure_of(confirmation.error());
    reply.body = std::move(*confirmation);
  }
  reply.body["mode"] = mode;
  reply.body["applied"] = mode != "dry_run";
  reply.body["added_keys"] = std::move(plan.added);
  reply.body["changed_keys"] = std::move(plan.changed);
  reply.body["removed_keys"] = std::move(plan.removed);
  reply.body["ignored_fields"] = std::move(plan.ignored);
  co_return reply;
}

}  // namespace

const LlmConfig* llm_config_of(const gateway::GatewayConfig& gateway) {
  const auto block = gateway.blocks.find(LlmConfig::kType);
  return block != gateway.blocks.end() ? gateway::find_mode<LlmConfig>(block->second) : nullptr;
}

FieldCheck adapt_provider(admin::Draft& draft, const gateway::GatewayConfig& gateway) {
  json::object& fields = draft.fields;
  if (const json::value* models = find(fields, "models"); models != nullptr && models->is_string()) {
    json::array names;
    for (const std::string_view name : split(find_string(fields, "models"), ','))
      if (!trim(name).empty()) names.emplace_back(trim(name));
    fields["models"] = std::move(names);
  }
  if (!fields.contains("type")) {
    // Such a client sends every field, and an empty key for the one that it cannot read. The key that is
    // kept must not go to the type's own address in place of the provider's.
    for (const std::string_view name : {"api_key", "base_url"})
      if (has_empty_text(fields, name)) fields.erase(name);
    const LlmConfig* llm = llm_config_of(gateway);
    if (draft.former) {
      keep_former_fields(draft);
    } else if (llm != nullptr && llm->providers.contains(draft.id)) {
      if (FieldCheck error = keep_fields_of_file(draft, llm->providers.at(draft.id))) return error;
    }
  }
  for (const std::string_view name : {"base_url", "api_version"})
    if (has_empty_text(fields, name)) fields.erase(name);
  return std::nullopt;
}

FieldCheck adapt_pool(admin::Draft& draft, const gateway::GatewayConfig& gateway) {
  json::object& fields = draft.fields;
  if (fields.contains("members")) return std::nullopt;
  const LlmConfig* llm = llm_config_of(gateway);
  if (draft.former) {
    keep_former_fields(draft);
  } else if (llm != nullptr && llm->pools.contains(draft.id)) {
    const PoolConfig& pool = llm->pools.at(draft.id);
    json::object weights;
    for (const auto& [name, weight] : pool.weights) weights[name] = weight;
    fields["members"] = json::array(pool.members.begin(), pool.members.end());
    fields.emplace("strategy", pool.strategy);
    fields.emplace("weights", std::move(weights));
    fields.emplace("health_aware", pool.is_health_aware);
  }
  return std::nullopt;
}

FieldCheck adapt_price(admin::Draft& draft, const gateway::GatewayConfig& /*gateway*/) {
  const json::value* prices = find(draft.fields, "pricing");
  if (prices != nullptr && prices->is_object() && draft.fields.size() == 1)
    draft.fields = without_nulls(prices->get_object());
  return std::nullopt;
}

RouteTable::Action with_aurora_price_import(ControlPlane& plane, RouteTable::Action usual) {
  return [&plane, usual = std::move(usual)](ControlRequest request) {
    const std::string_view body = trim_json(request.body);
    if (body.size() > kMaxPriceFileBytes || !is_json(body) || !is_string(member(body, "content")))
      return usual(std::move(request));
    return import_price_file(plane, std::move(request));
  };
}

}  // namespace kith::modes::llm
