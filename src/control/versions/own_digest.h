// How a version's file digests tell those that hold for one node alone (docs/formats/configuration.md).
#pragma once

namespace kith::versions {

inline constexpr char kOwnDigestSign = 'n';  // in place of the first hex digit

}  // namespace kith::versions
