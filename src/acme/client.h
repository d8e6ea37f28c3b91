// Signed requests to an ACME server, as one account (RFC 8555 sections 6 and 7.3).
#pragma once

#include "base/json.h"
#include "http/client/client.h"
#include "http/config.h"
#include "identity/jose/signing_key.h"

namespace kith::acme {

struct Response {
  std::string location, body;
  json::object object;  // the body, where it is a JSON object
};

// The words of a problem document (RFC 8555 section 6.7), fit for a log.
std::string describe_problem(const json::object& problem);

// Errors: denied where the server has refused, so that the same request would be refused again; limit for its
// rate limits; any other may pass by itself.
class Client {
 public:
  // The references outlive it. key: of P-256.
  Client(runtime::Loop& loop, http::Client& client, const http::AcmeConfig& config,
         std::shared_ptr<const crypto::TlsContext> tls, identity::jose::SigningKey key, std::stop_token stop)
      : loop_(loop),
        client_(client),
        config_(config),
        tls_(std::move(tls)),
        key_(std::move(key)),
        stop_(std::move(stop)) {}

  // First. Makes the account, or finds the one of this key.
  runtime::Task<Result<void>> log_in();
  runtime::Task<Result<std::string>> new_order();  // its URL
  // payload: JSON, or empty to read the resource.
  runtime::Task<Result<Response>> post(std::string url, std::string payload);

  std::string key_authorization(std::string_view token) const {
    return std::string(token) + "." + key_.kid();
  }
  Duration asked_wait() const { return asked_wait_; }  // by the Retry-After of the last response

 private:
  runtime::Task<Result<http::Client::Whole>> send(std::string url, std::string body);
  json::object public_key() const;
  std::string signed_body(const std::string& url, std::string_view payload);
  json::object account_binding(std::string_view url) const;

  runtime::Loop& loop_;
  http::Client& client_;
  const http::AcmeConfig& config_;
  const std::shared_ptr<const crypto::TlsContext> tls_;
  const identity::jose::SigningKey key_;
  const std::stop_token stop_;
  json::object directory_;
  std::string account_url_, nonce_;
  Duration asked_wait_{};
};

}  // namespace kith::acme
