#include "acme/records.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <tuple>

#include "base/json.h"
#include "base/net.h"
#include "base/text.h"
#include "crypto/aead.h"
#include "crypto/hash.h"

namespace kith::acme {
namespace {

constexpr int64_t kRecordVersion = 1;
constexpr int64_t kLastMillisecond = 4'102'444'800'000;  // of the year 2099

int64_t whole_at(const json::object& fields, std::string_view key, int64_t most) {
  const json::value* value = find(fields, key);
  return value != nullptr && value->is_int64() ? std::clamp<int64_t>(value->get_int64(), 0, most) : 0;
}

std::optional<json::object> record_of(std::string_view text) {
  Result<json::value> parsed = parse_json(text);
  if (!parsed || !parsed->is_object() ||
      whole_at(parsed->get_object(), "version", INT64_MAX) != kRecordVersion)
    return std::nullopt;
  return std::move(parsed->get_object());
}

crypto::Secret text_of_record(const json::object& fields) {
  const std::string text = json::serialize(fields);
  return crypto::Secret(std::string_view(text));
}

crypto::Secret sealing_key(const crypto::Secret& root) {
  return crypto::hkdf(root.reveal(), {}, "kith acme 1", crypto::kAeadKeySize);
}

}  // namespace

std::string certificate_id(const http::AcmeConfig& config) {
  std::vector<std::string> names = config.domains;
  std::ranges::sort(names);
  std::string text = config.directory;
  for (const std::string& name : names) text.append("\n").append(name);
  return hex(crypto::sha256(as_bytes(text))).substr(0, 32);
}

bool Issued::is_newer_than(const Issued& other) const {
  return std::tie(validity.from, validity.until, certified.chain_pem) >
         std::tie(other.validity.from, other.validity.until, other.certified.chain_pem);
}

crypto::Secret encode(const Issued& issued) {
  json::object fields;
  fields["version"] = kRecordVersion;
  fields["id"] = issued.id;
  fields["chain"] = issued.certified.chain_pem;
  fields["key"] = issued.certified.key_pem.reveal_text();
  fields["account_key"] = issued.account_key.reveal_text();
  return text_of_record(fields);
}

crypto::Secret encode(const Order& order) {
  json::array challenges;
  for (const Challenge& one : order.challenges) {
    json::object entry;
    entry["domain"] = one.domain;
    entry["token"] = one.token;
    entry["key_authorization"] = one.key_authorization;
    challenges.push_back(std::move(entry));
  }
  json::object fields;
  fields["version"] = kRecordVersion;
  fields["url"] = order.url;
  fields["account_key"] = order.account_key.reveal_text();
  fields["certificate_key"] = order.certificate_key.reveal_text();
  fields["challenges"] = std::move(challenges);
  fields["begun_ms"] = unix_ms(order.begun);
  fields["failures"] = order.failures;
  fields["error"] = order.error;
  fields["next_try_ms"] = unix_ms(order.next_try);
  return text_of_record(fields);
}

std::optional<Issued> decode_issued(std::string_view text) {
  const std::optional<json::object> fields = record_of(text);
  if (!fields) return std::nullopt;
  Issued issued{std::string(find_string(*fields, "id")),
                {std::string(find_string(*fields, "chain")), crypto::Secret(find_string(*fields, "key"))},
                crypto::Secret(find_string(*fields, "account_key"))};
  const Result<crypto::Validity> validity = crypto::check_certified_key(issued.certified, {});
  if (!validity) return std::nullopt;
  issued.validity = *validity;
  return issued;
}

std::optional<Order> decode_order(std::string_view text) {
  const std::optional<json::object> fields = record_of(text);
  const json::value* challenges = fields ? find(*fields, "challenges") : nullptr;
  if (!fields || challenges == nullptr || !challenges->is_array()) return std::nullopt;
  Order order{.url = std::string(find_string(*fields, "url")),
              .account_key = crypto::Secret(find_string(*fields, "account_key")),
              .certificate_key = crypto::Secret(find_string(*fields, "certificate_key")),
              .begun = from_unix_ms(whole_at(*fields, "begun_ms", kLastMillisecond)),
              .failures = static_cast<uint32_t>(whole_at(*fields, "failures", INT32_MAX)),
              .error = std::string(find_string(*fields, "error")),
              .next_try = from_unix_ms(whole_at(*fields, "next_try_ms", kLastMillisecond))};
  for (const json::value& entry : challenges->get_array()) {
    const json::object* one = entry.if_object();
    // It goes into a certificate's text form, where a comma or a colon would mean something else.
    if (one == nullptr || !is_host_name(find_string(*one, "domain"))) return std::nullopt;
    order.challenges.push_back({std::string(find_string(*one, "domain")),
                                std::string(find_string(*one, "token")),
                                std::string(find_string(*one, "key_authorization"))});
  }
  return order;
}

Bytes seal(const crypto::Secret& root, std::string_view name, const crypto::Secret& text,
           runtime::Entropy& entropy) {
  crypto::AeadNonce nonce{};
  entropy.fill(nonce);
  return crypto::aead_seal(sealing_key(root), nonce, text.reveal(), as_bytes(name));
}

std::optional<crypto::Secret> unseal(const std::vector<crypto::Secret>& roots, std::string_view name,
                                     ByteView sealed) {
  for (const crypto::Secret& root : roots)
    if (Result<Bytes> text = crypto::aead_open(sealing_key(root), sealed, as_bytes(name)))
      return crypto::Secret(std::move(*text));
  return std::nullopt;
}

}  // namespace kith::acme
