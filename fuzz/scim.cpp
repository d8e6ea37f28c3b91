// Text as a SCIM filter, as the path of a PATCH and as the body of each kind of write. Whatever is answered
// is JSON, and a user who was accepted can be read back.
#include <boost/json/serialize.hpp>

#include "base/bytes.h"
#include "base/check.h"
#include "users/scim/edit.h"
#include "users/scim/filter.h"
#include "users/scim/protocol.h"

using namespace kith;
using namespace kith::users::scim;

namespace {

json::object resource_of(const ResourceType& type) {
  return parse_json(is_user(type) ? R"({"userName":"ada","name":{"givenName":"Ada"},"emails":[
                                        {"type":"work","value":"a@x","primary":true},{"value":"b@x"}]})"
                                  : R"({"displayName":"staff"})")
      ->as_object();
}

void check_refusal(const Error& error) {
  const Response response = error_response(error);
  KITH_CHECK((response.status == 400 || response.status == 413) && parse_json(response.body));
}

void check_edit(const ResourceType& type, const Result<Edit>& edit) {
  if (!edit) return check_refusal(edit.error());
  KITH_CHECK(parse_json(json::serialize(edit->attributes)));
  const Result<Edit> again = read_resource(type, edit->attributes);
  KITH_CHECK(again && !again->active && again->members.empty());
}

json::object patch_at(std::string_view op, std::string_view path, json::value value) {
  json::object operation, patch;
  operation["op"] = op;
  operation["path"] = path;
  operation["value"] = std::move(value);
  patch["Operations"].emplace_array().emplace_back(std::move(operation));
  return patch;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text = to_string(ByteView(data, size));
  const Result<json::value> body = parse_json(text, {.max_depth = 8});
  for (const ResourceType* type : {&user_type(), &group_type()}) {
    const json::object resource = resource_of(*type);
    if (const Result<Filter> filter = parse_filter(*type, text)) {
      (void)matches(*filter, resource);
      (void)demanded(*filter, type->naming);
    } else {
      check_refusal(filter.error());
    }
    for (const std::string_view op : {"add", "replace", "remove"}) {
      check_edit(*type, apply_patch(*type, resource, patch_at(op, text, "true")));
      check_edit(*type,
                 apply_patch(*type, resource, patch_at(op, text, parse_json(R"({"value":"v"})").value())));
    }
    if (!body || !body->is_object()) continue;
    check_edit(*type, read_resource(*type, body->get_object()));
    check_edit(*type, apply_patch(*type, resource, body->get_object()));
  }
  return 0;
}
