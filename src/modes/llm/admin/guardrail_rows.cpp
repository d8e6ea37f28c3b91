#include "modes/llm/admin/guardrail_rows.h"

#include <re2/re2.h>

#include "modes/llm/routing/guardrail.h"

namespace kith::modes::llm {
namespace {

bool config_matches(const json::object& fields, std::string_view key, const char* pattern) {
  return RE2::FullMatch(std::string(find_string(object_at(fields, "config"), key)), pattern);
}

}  // namespace

admin::FieldCheck check_service_guardrail(json::object& fields) {
  const bool is_bedrock = find_string(fields, "type") == "bedrock";
  if (!is_bedrock && find_string(fields, "type") != "presidio") return std::nullopt;
  if (is_bedrock && !config_matches(fields, "guardrail_id",
                                    "(arn:aws[a-z-]*:bedrock:[a-z0-9-]+:[0-9]{12}:guardrail/)?[a-z0-9]+"))
    return admin::FieldError{"config.guardrail_id",
                             "expected the id or the ARN of a guardrail, not its name"};
  if (is_bedrock && !config_matches(fields, "guardrail_version", "[1-9][0-9]{0,7}|DRAFT"))
    return admin::FieldError{"config.guardrail_version", "expected the number of a version, or DRAFT"};
  if (find_string(fields, "on_error") == "allow") {
    fields["on_error"] = "block";
    fields[kOnErrorIfKnown] = "allow";
  }
  return std::nullopt;
}

void show_on_error(json::object& view) {
  if (find_string(view, kOnErrorIfKnown) == "allow") view["on_error"] = "allow";
  view.erase(kOnErrorIfKnown);
}

}  // namespace kith::modes::llm
