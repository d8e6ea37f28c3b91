// GET /v1/models: the names that this caller may put into `model`. Each entry has the fields of both OpenAI's
// and Anthropic's lists, so one response serves either SDK.

#include <boost/json/serialize.hpp>

#include "base/text.h"
#include "modes/llm/serving/discovery.h"
#include "modes/llm/serving/endpoints.h"
#include "modes/llm/serving/model_finder.h"

namespace kith::modes::llm {
namespace {

// Empty when the caller may not use it.
json::object describe_model(const CallContext& ctx, std::string_view name, ModelFinder& finder) {
  Plan plan;
  if (ctx.planner().make({.model = name, .takes_fallback_rules = false}, plan)) return {};
  const Candidate& first = plan.candidates.front();
  // A key with a pool reaches no other provider, whichever it names.
  const std::string_view place = name.substr(0, name.find('/'));
  if (place != name && place != first.pool && ctx.catalog->providers.find(place) != nullptr &&
      ctx.planner().check_provider(*ctx.catalog->providers.find(place)) && !ctx.caller->pool.empty())
    return {};
  const ModelInfo* known = ctx.catalog->find_model(first.provider->name, first.model);
  const ModelInfo info = known != nullptr ? *known : ModelInfo();
  json::object entry;
  entry["id"] = name;
  entry["object"] = "model";
  entry["type"] = "model";
  entry["created"] = info.created_s;
  entry["created_at"] = format_rfc3339(from_unix_ms(info.created_s * 1000));
  entry["owned_by"] = info.owned_by.empty() ? first.provider->name : info.owned_by;
  entry["display_name"] = info.display_name.empty() ? name : std::string_view(info.display_name);
  finder.facts_of(plan).describe(entry);
  return entry;
}

json::object list_models(const CallContext& ctx) {
  ModelFinder finder(*ctx.catalog, ctx.services.node.rows, ctx.context.now);
  json::array entries;
  for (const std::string& name : all_model_names(*ctx.catalog, ctx.services.config))
    if (json::object entry = describe_model(ctx, name, finder); !entry.empty())
      entries.push_back(std::move(entry));
  json::object list;
  list["object"] = "list";
  list["has_more"] = false;
  list["first_id"] = entries.empty() ? json::value() : entries.front().at("id");
  list["last_id"] = entries.empty() ? json::value() : entries.back().at("id");
  list["data"] = std::move(entries);
  return list;
}

// A request may name any model of a provider, but only one that is known to exist is described.
json::object find_model(const CallContext& ctx, const std::string& name) {
  Plan plan;
  if (ctx.planner().make({.model = name, .takes_fallback_rules = false}, plan)) return {};
  const Catalog& catalog = *ctx.catalog;
  const Candidate& first = plan.candidates.front();
  const bool exists = catalog.aliases.find(name) != nullptr || catalog.combos.find(name) != nullptr ||
                      models_of(catalog, *first.provider).contains(first.model);
  ModelFinder finder(catalog, ctx.services.node.rows, ctx.context.now);
  return exists ? describe_model(ctx, name, finder) : json::object();
}

}  // namespace

NameSet all_model_names(const Catalog& catalog, const LlmConfig& config) {
  NameSet names;
  for (const auto& [name, alias] : *catalog.aliases.items) names.insert(name);
  for (const auto& [name, combo] : *catalog.combos.items) names.insert(name);
  if (config.lists_only_aliases) return names;
  for (const auto& [name, provider] : *catalog.providers.items) {
    if (!provider.problem.empty()) continue;
    Strings places = {name};
    for (const auto& [pool_name, pool] : *catalog.pools.items)
      if (std::ranges::find(pool.names(), name) != pool.names().end()) places.push_back(pool_name);
    for (const std::string& model : models_of(catalog, provider))
      for (const std::string& place : places) names.insert(std::string(place).append("/").append(model));
  }
  return names;
}

Strings usable_models(const LlmConfig& config, const Catalog& catalog, const Caller& caller) {
  const Planner planner(config, catalog, &caller, caller.user_path);
  Strings usable;
  for (const std::string& name : all_model_names(catalog, config))
    if (Plan plan; !planner.make({.model = name, .takes_fallback_rules = false}, plan))
      usable.push_back(name);
  return usable;
}

runtime::Task<void> serve_models(CallContext& ctx, std::string_view id) {
  auto discovering = discover_for_listing(ctx.services, ctx.catalog);
  co_await std::move(discovering);
  const std::string name = http::decode_component(id).value_or("");
  const json::object found = id.empty() ? list_models(ctx) : find_model(ctx, name);
  const std::string body = json::serialize(found);
  dialects::ApiError missing{404, "The model " + printable(name) + " does not exist.",
                             std::string(kModelNotFound), "model"};
  auto sending = found.empty() ? send_error(ctx.context, ctx.dialect, std::move(missing))
                               : ctx.send(http::ResponseHead(), body);
  co_await std::move(sending);
}

}  // namespace kith::modes::llm
