// Which credential an OpenAPI 3 document asks for (its Security Requirement Objects). The MCP gateway warns
// when an app lacks it, and `kith init`, which sees no mode, takes a key for it.
#pragma once

#include <optional>
#include <string>

#include "base/json.h"
#include "base/text.h"

namespace kith::gateway {

struct ApiSecurity {
  std::string scheme;        // its name in the document
  bool is_one_key = false;   // a fixed key in one header is enough
  std::string key_header{};  // "" for a bearer token
};

// requirements: a value of `security`, which lists alternatives. Nothing if one of them needs no credential.
inline std::optional<ApiSecurity> choose_api_security(const json::object& document,
                                                      const json::array& requirements) {
  const json::object& schemes = object_at(object_at(document, "components"), "securitySchemes");
  std::optional<ApiSecurity> chosen;
  for (const json::value& each : requirements) {
    if (!each.is_object() || each.get_object().empty()) return std::nullopt;
    ApiSecurity one{std::string(each.get_object().begin()->key())};
    const json::object& scheme = object_at(schemes, one.scheme);
    const std::string_view type = find_string(scheme, "type");
    if (type == "mutualTLS") return std::nullopt;  // the app's TLS profile has it
    const bool is_header = type == "apiKey" && find_string(scheme, "in") == "header" &&
                           is_word_with(find_string(scheme, "name"), "-_");
    if (is_header) one.key_header = find_string(scheme, "name");
    one.is_one_key = each.get_object().size() == 1 &&
                     (is_header || (type == "http" && iequals(find_string(scheme, "scheme"), "bearer")));
    if (!chosen || (one.is_one_key && !chosen->is_one_key)) chosen = std::move(one);
  }
  return chosen;
}

// Of the first operation that needs a credential. An operation's `security` replaces the document's.
inline std::optional<ApiSecurity> find_api_security(const json::object& document) {
  for (const auto& path : object_at(document, "paths")) {
    if (!path.value().is_object()) continue;
    for (const char* method : {"get", "put", "post", "delete", "options", "head", "patch"}) {
      const json::object* operation = find_object(path.value().get_object(), method);
      if (operation == nullptr) continue;
      const json::array& requirements =
          array_at(operation->contains("security") ? *operation : document, "security");
      if (auto security = choose_api_security(document, requirements)) return security;
    }
  }
  return std::nullopt;
}

}  // namespace kith::gateway
