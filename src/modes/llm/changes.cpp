#include "modes/llm/changes.h"

#include <algorithm>

#include "base/in_words.h"
#include "base/text.h"
#include "modes/llm/aurora/table.h"
#include "modes/llm/dialects/provider_guardrails.h"
#include "modes/llm/level_table.h"
#include "modes/llm/routing/provider.h"

namespace kith::modes::llm {
namespace {

using config::change_by;

void note_aurora_variables(config::Reader& reader) {
  const auto is_set = [&reader](std::string_view name) {
    return !name.empty() && !reader.around().env(std::string(name)).value_or("").empty();
  };
  if (!is_set("AURORA_MASTER_KEY") && !is_set("AURORA_CONFIG_PATH")) return;
  for (const AuroraSetting& setting : aurora_settings()) {
    if (setting.fate == AuroraSetting::Fate::noted || setting.fate == AuroraSetting::Fate::dropped) continue;
    if (!is_set(setting.variable)) continue;
    const std::string path(setting.target);
    reader.note_change(setting.restricts_access
                           ? change_by(llm_rule("aurora_off_switches"), path, setting.variable)
                           : change_by(llm_rule("aurora_variables"), path, setting.variable));
  }
}

void note_changes_since_0_2(config::Reader& reader, const LlmConfig& llm) {
  if (!reader.has("llm.heartbeat"))
    reader.note_change(change_by(llm_rule("stream_heartbeats"), "llm.heartbeat"));
  for (const auto& [name, provider] : llm.providers) {
    if (provider_type_named(provider.type).has_deployments && provider.api_version.empty())
      reader.note_change(change_by(llm_rule("azure_api_version"), "providers." + name + ".api_version"));
    if (provider_type_named(provider.type).is_generic && !provider.base_url.empty())
      reader.note_change(change_by(llm_rule("prices_before_stated_costs"), "providers." + name));
  }
  reader.note_change(change_by(llm_rule("later_system_messages"), "llm"));
  reader.note_change(change_by(llm_rule("imported_key_values"), "llm"));
  reader.note_change(change_by(llm_rule("recreated_budgets_count_anew"), "llm"));
  if (reader.has("admin.connector")) reader.note_change(change_by(llm_rule("keys_name_their_maker"), "llm"));
  note_aurora_variables(reader);
}

void note_breakers(config::Reader& reader, const LlmConfig& llm) {
  if (llm.resilience.fails_fast.has_value()) return;
  bool has_tuned_one = false, has_plain_one = false;
  for (const auto& [name, provider] : llm.providers) {
    const ResilienceConfig& own = provider.resilience;
    const std::optional<uint32_t> threshold =
        own.failure_threshold ? own.failure_threshold : llm.resilience.failure_threshold;
    if (own.fails_fast.has_value() || threshold == 0U) continue;
    (own.tunes_breaker() || llm.resilience.tunes_breaker() ? has_tuned_one : has_plain_one) = true;
  }
  const std::string path = "resilience.circuit_breaker.fail_fast";
  if (has_tuned_one) reader.note_change(change_by(llm_rule("tuned_breaker_last_resort"), path));
  if (has_plain_one) reader.note_change(change_by(llm_rule("default_breaker_last_resort"), path));
  if (has_tuned_one || has_plain_one) reader.note_change(change_by(llm_rule("refusal_after_timeouts"), path));
}

void note_provider(config::Reader& reader, const std::string& path, const ProviderConfig& provider) {
  if (provider_type_named(provider.type).is_generic && !provider.base_url.empty())
    reader.note_change(change_by(llm_rule("gateway_key_stays_out_of_body"), path));
  if (may_expect_body_key(provider)) reader.note_change(change_by(llm_rule("body_key_removed"), path));
  if (provider_type_named(provider.type).cloud != dialects::Cloud::bedrock) return;
  reader.note_change(change_by(llm_rule("bare_gpt_by_responses"), path));
  for (const auto& header : provider.headers)
    if (iequals(header.first, dialects::kGuardrailIdHeader))
      reader.note_change(change_by(llm_rule("bedrock_guardrail_on_converse"), path));
}

// What concerns keys, budgets and workflows. Those are rows, so the file shows only whether they can matter.
void note_limits(config::Reader& reader, const LlmConfig& llm) {
  const bool is_strict = llm.ledger.enforcement == ledger::Config::Enforcement::strict;
  if (is_strict && !llm.ledger.reservations)
    reader.note_change(change_by(llm_rule("sliced_reservations"), "llm.limits.reservations"));
  if (is_strict && !llm.ledger.shares && (reader.has("cluster") || reader.has("clusters")))
    reader.note_change(change_by(llm_rule("limit_shares"), "llm.limits.shares"));
  if (is_strict && !llm.ledger.standby_percent && llm.ledger.shares.value_or(true) &&
      (reader.has("cluster.failover_mode") || reader.has("clusters[0].failover.mode")))
    reader.note_change(change_by(llm_rule("standby_share"), "llm.limits.standbyShare"));
  if (llm.ledger.unpriced == ledger::Config::Unpriced::allow)
    reader.note_change(change_by(llm_rule("stated_costs_without_price"), "llm.limits.unpricedModels"));
  const auto runs_advisors = [](const auto& provider) {
    return provider_type_named(provider.second.type).has_whole_messages;
  };
  if (llm.serves_messages && std::ranges::any_of(llm.providers, runs_advisors))
    reader.note_change(change_by(llm_rule("checked_advisors"), "llm"));
  const auto has_fallbacks = [](const auto& alias) { return !alias.second.fallbacks.empty(); };
  if (std::ranges::any_of(llm.aliases, has_fallbacks) || !llm.combos.empty() || !llm.fallback_rules.empty() ||
      !llm.overflow_rules.empty() || !llm.content_filter_rules.empty() ||
      llm.fallback_mode == FallbackMode::automatic)
    reader.note_change(change_by(llm_rule("workflows_of_fallbacks"), "llm.fallback"));
}

// Notes a flag's row unless the file has chosen another value, or has the key at a level that lacks the row.
void note_default(config::Reader& reader, const LlmConfig& llm, const config::LevelDefault& row, bool value,
                  std::string_view detail = "") {
  const std::string path(row.path);
  if (config::holds(row.rule(), llm.compatibility) ? value : !reader.has(path))
    reader.note_change(change_by(row.rule(), path, detail));
}

void note_defaults(config::Reader& reader, const LlmConfig& llm) {
  if (!llm.fallback_rules.empty() || !llm.overflow_rules.empty() || !llm.content_filter_rules.empty())
    note_default(reader, llm, llm_default("fallback_wildcards"), llm.has_fallback_wildcards);
  std::vector<std::string> proxies;
  for (const auto& [name, provider] : llm.providers)
    if (may_bill_unknown_names(provider)) proxies.push_back(printable(name));
  if (llm.ledger.unpriced == ledger::Config::Unpriced::estimate && !proxies.empty())
    note_default(reader, llm, llm_default("unknown_names_charged"), llm.ledger.estimates_unknown_names,
                 in_words(proxies));
  if (llm.passes_through)
    note_default(reader, llm, llm_default("passthrough_closed"), llm.passthrough_user_paths.empty());
}

}  // namespace

void LlmConfig::take_defaults(Compatibility level) {
  compatibility = level;
  if (config::holds(llm_rule("large_uploads"), level))
    upload_size_limit = uint64_t{256} << 20;  // Anthropic's largest batch
  guardrails_read_unknown_fields = config::holds(llm_rule("guarded_unknown_fields"), level);
  if (!config::holds(llm_rule("stream_heartbeats"), level)) heartbeat = 0s;
  if (!config::holds(llm_rule("later_system_messages"), level)) keeps_system_messages = true;
  if (!config::holds(llm_rule("azure_api_version"), level)) azure_api_version = "2024-10-21";
  if (!config::holds(llm_rule("prices_before_stated_costs"), level)) ledger.believes_all_costs = true;
}

void note_changes(config::Reader& reader, const LlmConfig& llm, bool may_have_keys) {
  note_changes_since_0_2(reader, llm);
  if (!llm.enabled) return;
  note_breakers(reader, llm);
  note_defaults(reader, llm);
  for (const auto& [name, alias] : llm.aliases)
    if (alias.forces && (!alias.effort.empty() || alias.thinking_tokens))
      reader.note_change(change_by(llm_rule("forced_effort_in_history"), "llm.aliases." + name + ".force"));
  if (!reader.has("llm.bodySizeLimit") && !reader.has("llm.uploadSizeLimit"))
    reader.note_change(change_by(llm_rule("large_uploads"), "llm.uploadSizeLimit"));
  reader.note_change(change_by(llm_rule("websocket_status_426"), "llm"));
  reader.note_change(change_by(llm_rule("empty_search_options"), "llm"));
  for (const auto& [name, provider] : llm.providers) note_provider(reader, "providers." + name, provider);
  if (may_have_keys) note_limits(reader, llm);
}

}  // namespace kith::modes::llm
