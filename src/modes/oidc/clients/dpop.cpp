#include "modes/oidc/clients/dpop.h"

namespace kith::modes::oidc {
namespace {

Error invalid_proof(std::string_view description) { return oauth_error("invalid_dpop_proof", description); }

}  // namespace

Result<DpopProof> read_dpop_proof(const Services& services, const RequestContext& context, Endpoint endpoint,
                                  std::string_view access_token) {
  const http::RequestHead& request = context.request();
  const size_t count = request.headers.count("DPoP");
  if (count == 0) return DpopProof();
  if (count > 1) return invalid_proof("The request has more than one DPoP header.");
  const Provider& provider = services.provider;
  const std::string url = context.client.authority == provider.inside_authority
                              ? provider.config.inside_url_of(endpoint)
                              : provider.config.url_of(endpoint);
  Result<DpopProof> proof = identity::oidc::verify_dpop_proof(
      request.headers.get("DPoP"), {request.method, {url}, access_token}, services.loop.wall_now());
  if (!proof) return invalid_proof(proof.error().message());
  return proof;
}

Task<Result<void>> spend_dpop_proof(Services& services, const DpopProof& proof) {
  if (proof.thumbprint.empty()) co_return Result<void>();
  KITH_CO_TRY(const bool is_first, co_await services.claim_once("oidc/dpop", proof.thumbprint, proof.id,
                                                                later_by(proof.issued, kClockSkew)));
  if (!is_first) co_return invalid_proof("The DPoP proof has been used before.");
  co_return Result<void>();
}

}  // namespace kith::modes::oidc
