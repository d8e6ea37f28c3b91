// The LLM gateway's rows of config/level_table.h. A program without this mode has none of them.
//
//   if (config::holds(llm_rule("stream_heartbeats"), level)) ...
#pragma once

#include "config/level_defaults.h"
#include "config/level_rules.h"

namespace kith::modes::llm {

inline constexpr kith::config::LevelRule kLlmRules[] = {
    {"prices_before_stated_costs", Release::v0_3, RuleScope::from_its_level,
     "a cost that a model provider states counts only for a model without a price, unless the provider is "
     "OpenRouter, xAI or Perplexity",
     "put the provider's prices with the admin API"},
    {"stream_heartbeats", Release::v0_3, RuleScope::from_its_level,
     "a silent stream of the LLM gateway gets heartbeats, so a provider's refusal of a stream after 15 "
     "seconds comes as an event, with the status 200",
     "set llm.heartbeat: 0s if clients retry by the status"},
    {"azure_api_version", Release::v0_3, RuleScope::from_its_level,
     "for Azure's api_version, the default is 2025-04-01-preview, in place of 2024-10-21",
     "set api_version for these providers"},
    {"later_system_messages", Release::v0_3, RuleScope::from_its_level,
     "in a translation for an unknown chat model, a later system message becomes the user's text",
     "give a model that takes such messages the quirk system_in_conversation"},
    {"imported_key_values", Release::v0_3, RuleScope::from_its_level,
     "a value in a new auth key is imported as the key",
     "leave value out of POST /auth-keys, or send it empty"},
    {"keys_name_their_maker", Release::v0_3, RuleScope::from_its_level,
     "an auth key that a logged-in administrator makes has the field created_by, and a node of release 0.2.0 "
     "cannot change such a key",
     "upgrade all nodes first, or make keys with the master key"},
    {"recreated_budgets_count_anew", Release::v0_3, RuleScope::from_its_level,
     "a budget that is deleted and created again counts from nothing", "change a budget by PUT alone"},
    {"aurora_variables", Release::v0_3, RuleScope::from_its_level,
     "beside AURORA_MASTER_KEY, each of Aurora's other variables is obeyed",
     "unset it if it is meant for another program"},
    {"aurora_off_switches", Release::v0_3, RuleScope::every_level,
     "beside AURORA_MASTER_KEY, a variable of Aurora that turns a feature off is obeyed",
     "unset it if it is meant for another program"},
    {"inner_wildcards_in_keys", Release::v0_3, RuleScope::every_level,
     "a * within an entry of a key's lists matches any text",
     "check the allowed and denied models of these keys"},
    {"budgets_count_all_units", Release::v0_3, RuleScope::every_level,
     "budgets also count images, audio, hosted tools, service tiers and batches",
     "raise the amounts of budgets whose callers use these"},
    {"large_uploads", Release::v0_4, RuleScope::from_its_level,
     "a file or batch may have 256 MiB, and a large one waits unencrypted on the disk",
     "set llm.bodySizeLimit to 32M to keep uploads at that size, and in memory"},
    {"empty_search_options", Release::v0_4, RuleScope::from_its_level,
     "an empty web_search_options in a translated request asks for a search",
     "add web_search_options to the drop_fields of providers that cannot search"},
    {"tuned_breaker_last_resort", Release::v0_4, RuleScope::from_its_level,
     "after quick errors, an open circuit breaker makes a model the last resort, and refuses no request, "
     "even if you have set its keys",
     "set resilience.circuit_breaker.fail_fast to true after the upgrade to get 503 instead"},
    {"websocket_status_426", Release::v0_4, RuleScope::from_its_level,
     "at the LLM gateway, an upgrade to a WebSocket gets 426, in place of 405",
     "let clients that test for 405 accept 426 too"},
    {"bare_gpt_by_responses", Release::v0_4, RuleScope::from_its_level,
     "on Bedrock, GPT-5 and later are called by the Responses API if their id has no geography",
     "allow bedrock-mantle to the node, or give the model the quirk chat_only"},
    {"sliced_reservations", Release::v0_4, RuleScope::from_its_level,
     "a call under a strict budget reserves all that it can cost, so near the end of a budget it can wait, "
     "get a lower max_tokens, or be ended",
     "set llm.limits.reservations to estimated to reserve a usual amount"},
    {"checked_advisors", Release::v0_4, RuleScope::from_its_level,
     "the model of an advisor, as with Claude Code's --advisor, has to be one that the caller may use",
     "allow that model by its own id",
     "a key that may use only some models can name any other model of Anthropic as its advisor"},
    {"workflows_of_fallbacks", Release::v0_4, RuleScope::from_its_level,
     "a call also has the guardrails of its fallbacks' workflows, and budget: false for one provider does "
     "not exempt a fallback to another",
     "give both providers the same workflow, or turn the feature fallback off",
     "where providers have different workflows, a fallback runs without the guardrails and budgets of its "
     "own"},
    {"limit_shares", Release::v0_4, RuleScope::from_its_level,
     "each region, or each node of a pair, holds a share of every strict limit, which the others cannot "
     "spend while it is absent",
     "set llm.limits.shares to false to leave all of a limit to the majority",
     "with two regions or a pair of nodes, the loss of one gives 503 to every key that has a strict limit"},
    {"body_key_removed", Release::v0_4, RuleScope::given_back,
     "a caller's api_key is taken out of the body, also for a model provider at an address of your own",
     "add api_key to the provider's drop_fields to take it out at any level. If this server reads that "
     "field, give its models a rule with takes: [api_key]",
     "a model provider at an address of your own gets the api_key in a caller's body, also as a fallback"},
    {"guarded_unknown_fields", Release::v0_4, RuleScope::given_back,
     "guardrails also read and rewrite fields that Kith does not know",
     "set llm.guardUnknownFields to true to have them read at any level, or to false if clients keep labels "
     "there",
     "guardrails skip the fields that Kith does not know, such as prompt_variables, variables and context, "
     "so "
     "a caller can get text past them"},
    {"default_breaker_last_resort", Release::v0_4, RuleScope::every_level,
     "with its defaults and after quick errors, an open circuit breaker makes a model the last resort, and "
     "refuses no request",
     "set resilience.circuit_breaker.fail_fast to true after the upgrade to get 503 instead"},
    {"gateway_key_stays_out_of_body", Release::v0_4, RuleScope::every_level,
     "an api_key in the body of a call to a model does not reach the provider if it is a credential for Kith "
     "itself",
     "give callers another key for a proxy behind Kith"},
    {"bedrock_guardrail_on_converse", Release::v0_4, RuleScope::every_level,
     "for a provider of the type bedrock, the guardrail in its headers also applies to the models of "
     "Converse",
     "use a second provider for models that are to run without it"},
    {"guarded_citations", Release::v0_4, RuleScope::every_level,
     "guardrails also read citations, the results of hosted tools and a request's documents",
     "check that these guardrails do not refuse such texts by mistake"},
    {"abandoned_calls_charged", Release::v0_4, RuleScope::every_level,
     "a call whose client leaves is charged what the provider bills",
     "raise the amounts of budgets whose callers often cancel"},
    {"stated_costs_without_price", Release::v0_4, RuleScope::every_level,
     "the cost that any provider states for a model without a price counts against budgets, as dollars",
     "if a provider states another unit, such as credits, put its models' prices with the admin API. A price "
     "of 0 keeps a model free"},
    {"forced_effort_in_history", Release::v0_5, RuleScope::every_level,
     "an alias with force also replaces the effort that an item of a Responses history sets",
     "remove force from the alias if its callers may choose their effort"},
    {"standby_share", Release::v0_5, RuleScope::from_its_level,
     "with active_passive, a standby region keeps a tenth of every strict limit if the active node's region "
     "has most of the nodes, and has only that after the loss of that whole region",
     "set llm.limits.standbyShare to 50 for equal shares"},
    {"refusal_after_timeouts", Release::v0_5, RuleScope::restored,
     "a circuit breaker that timeouts or other slow failures have opened refuses a request with 503 at once",
     "set resilience.circuit_breaker.fail_fast to false to make the model the last resort at any level, or "
     "to "
     "true to get 503 from every open breaker"},
};

// Its rows of config/level_defaults.cpp.
inline constexpr kith::config::LevelDefault kLlmDefaults[] = {
    {.name = "gemini_unchanged",
     .release = Release::v0_5,
     .path = "llm.passGemini",
     .value = "true",
     .notice = "requests of Google's clients reach Gemini unchanged, and Gemini counts their tokens",
     .remedy = "set llm.passGemini to false if clients send fields or thinking budgets that Gemini refuses, "
               "or need an id in each function call"},
    {.name = "monthly_sums",
     .release = Release::v0_6,
     .path = "llm.usage.monthlySums",
     .value = "120",
     .notice = "each month's usage by person, key and model is kept for ten years",
     .remedy = "set llm.usage.monthlySums to fewer months, or to 0",
     .implied_by = "llm"},
    {.name = "fallback_wildcards",
     .release = Release::v0_5,
     .path = "llm.fallback.wildcards",
     .value = "true",
     .notice = "the fallback rules * and PROVIDER/* apply to the models that have no rule of their own, and "
               "an empty rule allows no fallback",
     .remedy = "remove such rules, or set llm.fallback.wildcards to false",
     .is_noted = false,
     .implied_by = "llm"},
    {.name = "derived_output_rates",
     .release = Release::v0_5,
     .path = "llm.prices.deriveOutputRate",
     .value = "true",
     .notice = "if your own price has no rate for output and the catalog lacks the model, the output is "
               "charged in the proportion of a model with a similar name",
     .remedy = "give such a price an output_per_mtok, or set llm.prices.deriveOutputRate to true to derive "
               "the rate at any level",
     .is_noted = false,
     .implied_by = "llm",
     .scope = RuleScope::given_back},
    {.name = "strict_addresses",
     .release = Release::v0_6,
     .path = "llm.strictAddresses",
     .value = "true",
     .notice = "a provider's address is refused if a variable in its host has no value",
     .remedy =
         "set the variable, write ${NAME:-} where it may be missing, or set llm.strictAddresses to false",
     .is_noted = false,
     .implied_by = "llm"},
    {.name = "unknown_names_charged",
     .release = Release::v0_6,
     .path = "llm.limits.estimateUnknownNames",
     .value = "true",
     .notice = "with unpricedModels: estimate, a model with an unknown name at an address of your own is "
               "charged like the vendor's most expensive current model",
     .remedy =
         "give a free server price_factor: 0, and other such models a price. Or, once all nodes are "
         "upgraded, set llm.limits.estimateUnknownNames to true to charge them at any level, or to false to "
         "leave them free",
     .risk = "a model with an unknown name at an address of your own costs nothing, so no budget stops the "
             "calls to it",
     .is_noted = false,
     .implied_by = "llm",
     .scope = RuleScope::restored},
    {.name = "attributed_errors",
     .release = Release::v0_6,
     .path = "llm.attributeErrors",
     .value = "true",
     .notice = "a call gets 424 if the provider refuses the gateway's own key or account, in place of that "
               "provider's error, and its other failures begin with its name",
     .remedy = "set llm.attributeErrors to false if clients go by the provider's status or exact words"},
    {.name = "output_fits_the_context",
     .release = Release::v0_6,
     .path = "llm.models.fitOutputToContext",
     .value = "true",
     .notice = "a call's limit on output is lowered to what its prompt is estimated to leave of the context "
               "that the provider lists",
     .remedy = "set llm.models.fitOutputToContext to false if clients fill the context to the last token",
     .implied_by = "llm"},
    {.name = "own_prices_keep_surcharges",
     .release = Release::v0_6,
     .path = "llm.prices.keepSurcharges",
     .value = "true",
     .notice =
         "a price of your own without tiers keeps the catalog's surcharges for long prompts and for "
         "cache writes of an hour, in proportion, and its own tiers also apply to its rates for the cache",
     .remedy = "give a flat price one entry of tiers, or set llm.prices.keepSurcharges to false",
     .risk = "long prompts to a model with a price of your own are charged less than the bill",
     .is_noted = false,
     .implied_by = "llm"},
    {.name = "teams_by_their_records",
     .release = Release::v0_6,
     .path = "llm.selfService.preferTeamRecords",
     .value = "true",
     .notice =
         "of a person's groups that one pattern of teams matches, one with a team's record is their team",
     .remedy = "list the teams in the order that you want, or set llm.selfService.preferTeamRecords to false",
     .risk = "a further group can move a person out of their team, and lift its limits"},
    {.name = "larger_budgets_refused",
     .release = Release::v0_6,
     .path = "llm.selfService.refuseLargerBudgets",
     .value = "true",
     .notice = "a budget on a person's path is refused if it is larger than their own",
     .remedy = "use kith admin personal-budgets put, or set llm.selfService.refuseLargerBudgets to false"},
    {.name = "passthrough_closed",
     .release = Release::v0_6,
     .path = "llm.passthrough.userPaths",
     .value = "[]",
     .notice =
         "calls below /p/ are refused, since there a caller can list and delete what others keep at the "
         "provider",
     .remedy = "list the teams that make such calls in llm.passthrough.userPaths, or / for everybody",
     .risk = "every key can list and delete the files and other objects that others keep at a provider",
     .is_noted = false,
     .implied_by = "llm"},
};

consteval kith::config::LevelDefault llm_default(std::string_view name) {
  const kith::config::LevelDefault* row = kLlmDefaults;
  while (row->name != name) ++row;
  return *row;
}

consteval const kith::config::LevelRule& llm_rule(std::string_view name) {
  return kith::config::rule_in(kLlmRules, name);
}

}  // namespace kith::modes::llm
