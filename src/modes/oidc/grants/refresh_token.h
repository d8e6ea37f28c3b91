// Refresh tokens with rotation (RFC 9700 section 4.14.2), at any node.
//
// Problem: a token has one successor in the whole cluster, also when two nodes get it at once, and a client
// whose response was lost with a node must not lose its grant.
// Idea: the successor is a function of the token, so nodes need not agree on anything. A token holds the
// family's secret, its generation, and a tag over both that is made with a salt. The grant holds the salt and
// a hash of the secret: neither a copy of the store nor an old token is enough to make a token. The grant
// also notes the newest generation, so every older token is recognised as a reuse, however old it is.
//
// Single-use codes would decide a rotation exactly, but they last only a day, in the memory of three nodes.
// The price of a derived successor is that each side of a partition accepts a token once.
#pragma once

#include "modes/oidc/grants/grant.h"

namespace kith::modes::oidc {

struct RefreshToken {
  GrantRef grant;
  crypto::Digest secret{};
  uint64_t generation = 0;
  std::array<uint8_t, 16> tag{};

  // keys: the first authenticates the grant's position, so that nobody can make a node wait for a forged one.
  std::string text(const std::vector<crypto::Secret>& keys) const;
  // A position that none of the keys vouches for is dropped: such a token is older than any write in flight.
  static std::optional<RefreshToken> parse(std::string_view text, const std::vector<crypto::Secret>& keys);

  // The token of that generation.
  static RefreshToken of(const GrantRef& grant, const crypto::Digest& secret, const TokenFamily& family,
                         uint64_t generation);
  bool belongs_to(const TokenFamily& family) const;
};

enum class Rotation : uint8_t {
  reused,  // its successor has been used, or was issued longer ago than the window
  retry,
  newest,  // also of a later generation than the grant knows, where that write is late or was lost
};
inline constexpr Duration kRetryWindow = 10s;
Rotation judge_rotation(const TokenFamily& family, uint64_t generation, WallTime now,
                        Duration window = kRetryWindow);

// sliding: for how long after its last use it is good; zero = for as long as the family.
WallTime usable_until(const TokenFamily& family, Duration sliding);

}  // namespace kith::modes::oidc
