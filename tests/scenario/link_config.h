// What a link needs in a scenario that has no cluster.
#pragma once

#include "crypto/tls.h"
#include "mesh/link.h"

namespace kith {

// Each number is another node, and all have the same pre-shared key.
inline mesh::LinkConfig link_config_of(uint8_t node) {
  return {.cluster = "main",
          .key = crypto::SigningKey::from_seed(Bytes(32, node)),
          .incarnation = 1,
          .boot_nonce = 1,
          .record = {},
          .keyring = std::make_shared<const mesh::Keyring>(
              mesh::Keyring::of({crypto::Secret(Bytes(mesh::kPskSize, 7))})),
          .tls = crypto::make_psk_context()};
}

}  // namespace kith
