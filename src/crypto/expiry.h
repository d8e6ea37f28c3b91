// When a certificate ends, for monitoring.
#pragma once

#include <optional>
#include <string_view>

#include "base/time.h"

namespace kith::crypto {

// notAfter of the first certificate in the PEM text; nullopt when there is none.
std::optional<WallTime> certificate_expiry(std::string_view pem);
// The earliest nextUpdate in a file of revocation lists; WallTime::max() when there is none.
WallTime revocation_list_expiry(std::string_view file);

}  // namespace kith::crypto
