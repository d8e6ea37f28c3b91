// From the model that a client names to the providers that will be tried, in order: combos, aliases, pools,
// the key's lists, access overrides, the workflow and fallback rules. No IO.
#pragma once

#include "modes/llm/routing/caller.h"
#include "modes/llm/routing/catalog.h"

namespace kith::modes::llm {

inline constexpr std::string_view kModelNotFound = "model_not_found";

struct Wish {
  std::string_view model;
  std::string_view provider;  // or pool, where the request names one apart from the model
  bool is_pinned = false;     // to `provider`, by /p/: the model is its own id, and nothing else is tried
  bool takes_fallback_rules = true;
  std::optional<Pool::Draw> draw;  // none: the plan is only looked at, and no pool takes a turn
  std::string_view own_key{};      // of the caller: a bare id goes first to a provider that takes it
};

bool takes_own_key(const Provider& provider, std::string_view key);

struct Candidate {
  const Provider* provider = nullptr;
  std::string model;
  std::string_view pool;
  bool is_fallback = false;      // another model or alias than the one that was asked for
  bool ignores_breaker = false;  // of a pool that is not health aware
  const Alias* alias = nullptr;  // that led to it
};

// It points into the catalog.
struct Plan {
  std::vector<Candidate> candidates;  // at least one
  const Workflow* workflow = nullptr;
  std::shared_ptr<const Workflow> own_workflow;  // the catalog's, with the guardrails of all aliases here
  uint64_t max_tokens = 0;  // of the first alias, which holds for the fallbacks too. 0: none
  // New providers that would come first if they listed the model. A refused plan has them too.
  std::vector<const Provider*> newcomers;

  // Lowers a limit on output, of which 0 is none, to those of the aliases.
  uint64_t limit_for(const Candidate& candidate, uint64_t limit) const;
};

// The rule for the name that was asked for, or else for its first candidate. Null if there is none.
const Strings* find_fallbacks(const LlmConfig& config, const std::map<std::string, Strings>& rules,
                              std::string_view model, const Candidate& first);

// All that it is given outlives it.
class Planner {
 public:
  // caller: null for the gateway's own calls, which no list or override restricts.
  Planner(const LlmConfig& config, const Catalog& catalog, const Caller* caller, std::string_view user_path)
      : config_(config), catalog_(catalog), caller_(caller), user_path_(user_path) {}

  // The error is a 400, 403 or 404.
  std::optional<dialects::ApiError> make(const Wish& wish, Plan& plan) const;
  // For a call that names no model.
  std::optional<dialects::ApiError> check_provider(const Provider& provider) const;
  // Whether some models of the provider are closed to the caller, so that a call has to show its model.
  bool restricts_models(const Provider& provider) const;

 private:
  using Refusal = std::optional<dialects::ApiError>;
  // A model on its way to candidates. listed_as: the combo and the alias that led to it.
  struct Selection {
    std::string_view place, model;
    std::array<std::string_view, 2> listed_as{};
  };

  Refusal add_all(const Wish& wish, Plan& plan) const;
  void follow_aliases(const Wish& wish, Plan& plan) const;
  const Alias* asked_alias(const Wish& wish) const;
  Refusal add_listed(std::string_view model, const Alias* alias, const Wish& wish, Plan& plan) const;
  Refusal add(Selection selection, const Wish& wish, Plan& plan) const;
  Refusal add_group(const Pool& group, Selection selection, const Wish& wish, Plan& plan) const;
  Refusal add_model(Selection selection, const Wish& wish, Plan& plan) const;
  Refusal add_pool(std::string_view name, const Selection& selection, const Wish& wish, Plan& plan) const;
  Refusal add_bare(const Selection& selection, const Wish& wish, Plan& plan) const;
  const Provider* find_best(const Selection& selection, std::string_view own_key, Refusal& refusal) const;
  std::vector<const Provider*> find_newcomers(const Selection& selection) const;
  void add_fallbacks(const Wish& wish, Plan& plan) const;
  Strings same_family(const Candidate& primary) const;
  void split_place(Selection& selection) const;
  bool lists(const Provider& provider, std::string_view model) const;
  Refusal check(const Provider& provider, std::string_view pool, const Selection& selection) const;
  Refusal check_key_provider(const Provider& provider, std::string_view pool) const;
  Refusal check_overrides(std::string_view provider, std::string_view model) const;

  const LlmConfig& config_;
  const Catalog& catalog_;
  const Caller* caller_;
  std::string_view user_path_;
};

// The provider's own ids: configured, discovered, and those of model rows.
NameSet models_of(const Catalog& catalog, const Provider& provider);

// A warning for a name whose part before the slash is no provider or pool, unless it is an alias or some
// provider lists it whole. Otherwise empty.
std::string unknown_place_warning(const Catalog& catalog, std::string_view model);

}  // namespace kith::modes::llm
