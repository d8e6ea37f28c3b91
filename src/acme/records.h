// What the nodes tell each other of a certificate and of the order for it, and how that is sealed
// (docs/formats/acme.md). No IO.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "crypto/issuance.h"
#include "http/config.h"
#include "runtime/ports.h"

namespace kith::acme {

// Nodes whose profiles have the same directory and names share one certificate.
std::string certificate_id(const http::AcmeConfig& config);

struct Issued {
  std::string id;
  crypto::CertifiedKey certified;
  crypto::Secret account_key;  // PEM. It stays with the certificate, so that the account outlives the roots
  crypto::Validity validity{};

  WallTime::duration lifetime() const { return validity.until - validity.from; }
  // After two thirds of its time, as authorities recommend.
  WallTime renew_at() const { return validity.until - lifetime() / 3; }
  // A total order, so that all nodes settle on one.
  bool is_newer_than(const Issued& other) const;
};

struct Challenge {
  std::string domain, token, key_authorization;
  bool operator==(const Challenge&) const = default;
};

// All that another node needs to go on with an order, and what came of the last ones.
struct Order {
  std::string url;  // "": none is open
  crypto::Secret account_key, certificate_key;
  std::vector<Challenge> challenges;
  WallTime begun{};
  uint32_t failures = 0;  // in a row
  std::string error;      // of the last
  WallTime next_try{};
};

crypto::Secret encode(const Issued& issued);
crypto::Secret encode(const Order& order);
// Both give nothing for a text that is damaged, or of a later version.
std::optional<Issued> decode_issued(std::string_view text);
std::optional<Order> decode_order(std::string_view text);

// name: of the entry or the file, to which it is bound.
Bytes seal(const crypto::Secret& root, std::string_view name, const crypto::Secret& text,
           runtime::Entropy& entropy);
std::optional<crypto::Secret> unseal(const std::vector<crypto::Secret>& roots, std::string_view name,
                                     ByteView sealed);

}  // namespace kith::acme
