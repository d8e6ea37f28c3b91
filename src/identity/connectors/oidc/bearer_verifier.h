// Takes a JWT of the provider, which an API client sent, for an identity. Nothing is asked of the provider
// but its metadata and keys.
#pragma once

#include "identity/connectors/oidc/provider.h"
#include "identity/tokens.h"

namespace kith::identity::oidc {

class OidcBearerVerifier final : public BearerVerifier {
 public:
  explicit OidcBearerVerifier(Provider& provider) : provider_(provider) {}

  runtime::Task<Result<BearerIdentity>> verify(std::string token) override;

 private:
  std::vector<std::string> issuers(const Metadata& metadata) const;

  Provider& provider_;
};

}  // namespace kith::identity::oidc
