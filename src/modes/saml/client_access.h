// The service providers in the table of access: who gets an assertion for each.
#pragma once

#include "gateway/review/resource.h"
#include "modes/saml/provider.h"

namespace kith::modes::saml {

class ClientAccess final : public gateway::AccessSource {
 public:
  // The argument outlives this.
  explicit ClientAccess(const Provider& provider) : provider_(provider) {}

  void add_resources(const gateway::Routes& routes, const gateway::App& app,
                     std::vector<gateway::review::Resource>& out) const override;

 private:
  const Provider& provider_;
};

}  // namespace kith::modes::saml
