// `authorization.outbound` of an app: what its server gets in place of the client's token.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "gateway/app_config.h"
#include "identity/connectors/oidc/config.h"

namespace kith::modes::mcp {

struct ScopeConfig {
  std::string name;
};

struct ExchangeTermsConfig {  // tokenExchange itself, and each of its tools[]
  std::string tool;
  Duration ttl = 0s;  // 0: as the token says
  std::vector<ScopeConfig> scopes;
};

struct OAuthConfig {      // outbound.oauth
  std::string client_id;  // "": Kith registers itself
  crypto::Secret client_secret;
  identity::ClientAssertionConfig assertion;  // in place of the secret
  std::vector<std::string> scopes;            // none: those that the server asks for
  std::string issuer;                         // "": the server names it
  std::string authorization_url, token_url, revocation_url;
  std::vector<std::string> further_scopes = {"*"};  // patterns of those that the server may ask for later
  bool prefers_document = false;                    // to a registration
  std::string resource;                             // "": the server names it
  std::string auth_method;                          // "": as the metadata says
  std::string tls;
  std::map<std::string, std::string> parameters;
};

struct ServerHeaderConfig {  // outbound.headers[]
  std::string name;
  gateway::Template value;
  crypto::Secret secret;  // in place of the value
};

struct OutboundConfig {  // authorization.outbound
  enum class Type : uint8_t {
    unprotected,
    token_exchange,
    credential,
    oauth,
    personal_token,
    client_credentials,
    enterprise_managed
  };
  Type type = Type::unprotected;

  enum class Exchange : uint8_t { delegation, impersonation, on_behalf_of };
  Exchange exchange = Exchange::delegation;
  std::string idp, audience;
  std::string managing_idp;  // enterpriseManaged.idp
  ExchangeTermsConfig usual;
  std::vector<ExchangeTermsConfig> tools;

  crypto::Secret bearer_token, header_value;
  std::string header;

  OAuthConfig oauth;
  std::string token_instructions;  // personalToken.instructions
  std::string token_header;        // personalToken.header; "" = a bearer token
  std::vector<ServerHeaderConfig> headers;

  // Whether each user has an account of their own at the server.
  bool is_per_user() const { return type == Type::oauth || type == Type::personal_token; }
  // Whether the identity provider gets the caller's own token, even one that Kith has issued.
  bool passes_token_on() const { return type == Type::token_exchange && exchange != Exchange::on_behalf_of; }
  // Whether Kith gets tokens from the server's authorization server, and no user is asked.
  bool is_without_consent() const {
    return type == Type::client_credentials || type == Type::enterprise_managed;
  }
  // Whether the server gets a token of each user.
  bool knows_users() const {
    return is_per_user() || type == Type::token_exchange || type == Type::enterprise_managed;
  }
  bool takes_personal_tokens() const { return type == Type::personal_token || !token_instructions.empty(); }
};

}  // namespace kith::modes::mcp
