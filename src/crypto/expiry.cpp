#include "crypto/expiry.h"

#include <openssl/x509.h>

#include <ctime>

#include "crypto/certificates.h"

namespace kith::crypto {

std::optional<WallTime> certificate_expiry(std::string_view pem) {
  if (pem.empty()) return std::nullopt;
  const auto chain = read_certificates(pem, "certificate file");
  std::tm parts{};
  if (!chain || ASN1_TIME_to_tm(X509_get0_notAfter(chain->front().get()), &parts) != 1) return std::nullopt;
  return WallTime(std::chrono::seconds(::timegm(&parts)));
}

}  // namespace kith::crypto
