// A user's own account at a server: the tokens, and all that a refresh needs, so that it takes no discovery.
// Bytes: docs/formats/mcp-accounts.md.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/time.h"

namespace kith::modes::mcp {

// A user, as user records name them.
struct AccountOwner {
  std::string connector, subject;
};

// Kith as a client of a server's authorization server.
struct OAuthClient {
  std::string id;
  std::string secret;  // of a registration. That of a configured client stays in the configuration
  std::string auth_method;
  std::string token_url;
  std::string revocation_url;  // "" = none is known
  std::string resource;        // "" = none is named
};

struct Account {
  std::string access_token, refresh_token;
  OAuthClient client;                       // without an id for a personal token
  std::vector<std::string> further_scopes;  // that were asked for because the server demanded them
  std::vector<std::string> allowed_apps;    // that act as the user, and that the user lets use it
  WallTime connected;
  WallTime issued;  // of the access token; no two tokens of an account have the same
  WallTime expires = WallTime::max();
  bool follows_refusal = false;  // it was fetched because the server refused the last one

  bool is_personal() const { return client.id.empty(); }
  // acting_app: "" for an agent, which the user has given its servers at its login.
  bool is_open_to(std::string_view acting_app) const {
    return acting_app.empty() || std::ranges::count(allowed_apps, acting_app) > 0;
  }
};

json::object to_json(const Account& account);
Account account_of(const json::object& fields);

// Milliseconds since 1970; `otherwise` for anything else.
WallTime time_at(const json::object& fields, std::string_view name, WallTime otherwise = {});

}  // namespace kith::modes::mcp
