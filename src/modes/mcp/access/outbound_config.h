// `authorization.outbound` of an app: what its server gets in place of the client's token.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "gateway/app_config.h"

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
  std::vector<std::string> scopes;  // none: those that the server asks for
  std::string issuer;               // "": the server names it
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
  enum class Type : uint8_t { unprotected, token_exchange, credential, oauth, personal_token };
  Type type = Type::unprotected;

  bool is_delegation = true;
  std::string idp, audience;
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
  bool takes_personal_tokens() const { return type == Type::personal_token || !token_instructions.empty(); }
};

}  // namespace kith::modes::mcp
