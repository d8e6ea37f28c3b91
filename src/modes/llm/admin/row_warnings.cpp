#include "modes/llm/admin/row_warnings.h"

#include "base/text.h"
#include "base/text_search.h"
#include "gateway/routes.h"
#include "modes/llm/admin/aurora_bodies.h"
#include "modes/llm/config.h"
#include "modes/llm/routing/fields.h"
#include "modes/llm/rows/kinds.h"

namespace kith::modes::llm {
namespace {

void add_warning(admin::Draft& draft, std::string_view text) {
  json::value& warnings = draft.secrets["warnings"];
  (warnings.is_array() ? warnings.get_array() : warnings.emplace_array()).emplace_back(text);
}

const LlmConfig* served_config(const admin::Draft& draft) {
  return draft.routes ? llm_config_of(draft.routes->config) : nullptr;
}

}  // namespace

void warn_of_guardrail(admin::Draft& draft) {
  const LlmConfig* llm = served_config(draft);
  const std::string service(find_string(object_at(draft.fields, "config"), "service"));
  if (llm == nullptr || find_string(draft.fields, "type") != "http") return;
  if (llm->guardrail_services.contains(service)) return;
  const bool fails_open = find_string(draft.fields, "on_error") == "allow";
  add_warning(draft, "this node has no service " + printable(service) +
                         " in llm.guardrailServices, so calls " +
                         (fails_open ? "pass unchecked" : "are refused"));
}

void warn_of_pool(admin::Draft& draft) {
  const std::string_view strategy = find_string(draft.fields, "strategy");
  if (!object_at(draft.fields, "weights").empty() && strategy != "weighted" && strategy != "adaptive")
    add_warning(draft, "weights need the strategy weighted or adaptive");
  const LlmConfig* llm = served_config(draft);
  if (llm == nullptr) return;
  for (const std::string& name : strings_at(draft.fields, "members"))
    if (!llm->providers.contains(name) && !draft.rows.find(kProviderKind, name))
      add_warning(draft, name + " is left out until there is a provider of this name");
}

void warn_of_price(admin::Draft& draft) {
  const rows::RowPtr model = draft.rows.find(kModelKind, draft.id);
  const json::object own = model ? state::fields_of(*model) : json::object();
  const bool has_output =
      draft.fields.contains("output_per_mtok") || object_at(own, "pricing").contains("output_per_mtok");
  const bool writes_nothing = icontains(draft.id, "embed");
  if (draft.fields.contains("input_per_mtok") && !has_output && !writes_nothing)
    add_warning(draft, "without output_per_mtok, output is free unless the catalog has a price for it");
}

}  // namespace kith::modes::llm
