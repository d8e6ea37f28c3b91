#include "identity/ldap/keys.h"

#include "identity/ldap/names.h"

namespace kith::identity::ldap {

config::Codec<std::string> dn_codec() {
  return config::leaf<std::string>(
      {config::Shape::Kind::text, "a distinguished name such as \"dc=example,dc=com\""},
      [](const std::string& text) -> Result<std::string> {
        const std::optional<Dn> dn = parse_dn(text);
        if (!dn || dn->rdns.empty()) return config::plain_mismatch();
        return text;
      },
      [](const std::string& text) { return json::value(text); });
}

config::Codec<std::string> attribute_name_codec() {
  return config::leaf<std::string>(
      {config::Shape::Kind::text, "the name of an LDAP attribute"},
      [](const std::string& text) -> Result<std::string> {
        if (!is_attribute_name(text)) return config::plain_mismatch();
        return text;
      },
      [](const std::string& text) { return json::value(text); });
}

config::Codec<ServerUrl> server_url_codec(std::string expected) {
  return config::leaf<ServerUrl>(
      {config::Shape::Kind::text, std::move(expected)},
      [](const std::string& text) { return parse_server_url(text); },
      [](const ServerUrl& url) { return json::value(url.text()); });
}

}  // namespace kith::identity::ldap
