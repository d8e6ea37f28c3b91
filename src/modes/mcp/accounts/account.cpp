#include "modes/mcp/accounts/account.h"

namespace kith::modes::mcp {

json::object to_json(const Account& account) {
  json::object fields;
  const auto add = [&fields](std::string_view name, const std::string& text) {
    if (!text.empty()) fields[name] = text;
  };
  add("access_token", account.access_token);
  add("refresh_token", account.refresh_token);
  add("client_id", account.client.id);
  add("client_secret", account.client.secret);
  add("auth_method", account.client.auth_method);
  add("token_url", account.client.token_url);
  add("resource", account.client.resource);
  add("revocation_url", account.client.revocation_url);
  if (!account.further_scopes.empty())
    fields["further_scopes"] = json::array(account.further_scopes.begin(), account.further_scopes.end());
  if (!account.allowed_apps.empty())
    fields["allowed_apps"] = json::array(account.allowed_apps.begin(), account.allowed_apps.end());
  fields["connected_ms"] = unix_ms(account.connected);
  fields["issued_ms"] = unix_ms(account.issued);
  if (account.expires != WallTime::max()) fields["expires_ms"] = unix_ms(account.expires);
  if (account.follows_refusal) fields["follows_refusal"] = true;
  return fields;
}

Account account_of(const json::object& fields) {
  Account account;
  account.access_token = find_string(fields, "access_token");
  account.refresh_token = find_string(fields, "refresh_token");
  account.client.id = find_string(fields, "client_id");
  account.client.secret = find_string(fields, "client_secret");
  account.client.auth_method = find_string(fields, "auth_method");
  account.client.token_url = find_string(fields, "token_url");
  account.client.resource = find_string(fields, "resource");
  account.client.revocation_url = find_string(fields, "revocation_url");
  account.further_scopes = find_strings(fields, "further_scopes");
  account.allowed_apps = find_strings(fields, "allowed_apps");
  account.connected = time_at(fields, "connected_ms");
  account.issued = time_at(fields, "issued_ms");
  account.expires = time_at(fields, "expires_ms", WallTime::max());
  account.follows_refusal = fields.contains("follows_refusal");
  return account;
}

WallTime time_at(const json::object& fields, std::string_view name, WallTime otherwise) {
  const int64_t ms = find_int(fields, name).value_or(-1);
  return ms >= 0 ? from_unix_ms(ms) : otherwise;
}

}  // namespace kith::modes::mcp
