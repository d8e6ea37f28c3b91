// The settings of a provider that say where in a cloud it is, and who calls it.
#pragma once

#include <string>

#include "crypto/secret.h"

namespace kith::modes::llm {

struct CloudConfig {
  std::string region;                          // bedrock
  std::string profile, role_arn, external_id;  // bedrock
  std::string project, location;               // vertex
  crypto::Secret credentials;                  // vertex: the JSON of a credentials file, or its absolute path
  std::string auth;                            // azure: "entra" or ""
  std::string tenant_id, client_id, scope;
  crypto::Secret client_secret;
  std::string token_url;  // vertex and azure

  bool uses_entra() const {
    return !auth.empty() || !tenant_id.empty() || !client_id.empty() || !client_secret.empty();
  }
};

}  // namespace kith::modes::llm
