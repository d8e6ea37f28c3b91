// A throwaway key pair for the demo's SAML provider, whose metadata needs a certificate.
#pragma once

#include <string>

#include "base/result.h"

namespace kith::demo {

struct Certificate {
  std::string certificate_pem, private_key_pem;
};

// RSA with 2,048 bits, self-signed and valid for a year.
Result<Certificate> make_certificate();

}  // namespace kith::demo
