#include "acme/client.h"

#include <boost/json/serialize.hpp>

#include "base/text.h"
#include "crypto/hash.h"
#include "http/retry_after.h"

namespace kith::acme {
namespace {

constexpr Duration kAcmeRequestTimeout = 10s;
constexpr size_t kMaxAcmeResponseBytes = 256 << 10;
// A server may refuse any nonce, and gives another with the refusal.
constexpr int kMostNonces = 8;
constexpr Duration kLongestAskedWait = 24h;

Response response_of(http::Client::Whole whole) {
  Response response{std::string(whole.head.headers.get("Location")), std::move(whole.body), {}};
  if (auto parsed = parse_json(response.body); parsed && parsed->is_object())
    response.object = std::move(parsed->get_object());
  return response;
}

std::string_view problem_type(const json::object& problem) {
  const std::string_view type = find_string(problem, "type");
  return type.substr(type.rfind(':') + 1);  // npos + 1 is 0
}

Error refusal_of(int status, const json::object& problem) {
  Code code = status / 100 == 4 && problem_type(problem) != "badNonce" ? Code::denied : Code::unavailable;
  if (status == 429 || problem_type(problem) == "rateLimited") code = Code::limit;
  const std::string words = describe_problem(problem);
  return {code,
          "the authority responded with " + std::to_string(status) + (words.empty() ? "" : ": " + words),
          Side::upstream};
}

std::string encoded_part(const json::object& part) { return base64url(as_bytes(json::serialize(part))); }

// The flattened form of a JWS (RFC 7515 section 7.2.2) from the compact one.
json::object flattened(std::string_view compact) {
  const std::vector<std::string_view> parts = split(compact, '.');
  KITH_CHECK(parts.size() == 3);
  json::object out;
  out["protected"] = parts[0];
  out["payload"] = parts[1];
  out["signature"] = parts[2];
  return out;
}

}  // namespace

std::string describe_problem(const json::object& problem) {
  constexpr size_t kMaxTypeBytes = 40, kMaxDetailBytes = 400;
  const std::string type = printable(problem_type(problem), kMaxTypeBytes);
  const std::string detail = printable(find_string(problem, "detail"), kMaxDetailBytes);
  return type + (type.empty() || detail.empty() ? "" : ": ") + detail;
}

// With an empty body it is a GET.
runtime::Task<Result<http::Client::Whole>> Client::send(std::string url, std::string body) {
  Result<http::Url> parsed = http::parse_url(url);
  if (!parsed || (parsed->scheme != "https" && !config_.directory.starts_with("http:")))
    co_return Error(Code::protocol, "the authority names no HTTPS address: " + printable(url),
                    Side::upstream);
  http::ClientRequest request;
  request.url = std::move(*parsed);
  request.head.method = body.empty() ? "GET" : "POST";
  request.head.headers.add("User-Agent", "kith");
  if (!body.empty()) request.head.headers.add("Content-Type", "application/jose+json");
  request.tls = tls_;
  request.use_proxy = true;
  request.keep_alive = Duration::zero();  // a POST on a connection that has gone stale would not be repeated
  request.head_timeout = request.total_timeout = kAcmeRequestTimeout;
  request.stop = stop_;
  auto fetching = client_.fetch(std::move(request), std::move(body), kMaxAcmeResponseBytes);
  Result<http::Client::Whole> whole = co_await std::move(fetching);
  if (!whole)
    co_return Error(Code::unavailable, "the authority cannot be reached: " + whole.error().message(),
                    Side::upstream);
  nonce_ = whole->head.headers.get("Replay-Nonce");
  asked_wait_ = http::retry_after(whole->head.headers, loop_.wall_now(), kLongestAskedWait);
  co_return whole;
}

json::object Client::public_key() const {
  json::object jwk = key_.public_jwk();
  jwk.erase("kid");
  jwk.erase("use");
  return jwk;
}

std::string Client::signed_body(const std::string& url, std::string_view payload) {
  json::object header;
  header["nonce"] = std::exchange(nonce_, {});
  header["url"] = url;
  if (account_url_.empty()) {
    header["jwk"] = public_key();
  } else {
    header["kid"] = account_url_;
  }
  return json::serialize(flattened(key_.sign(identity::jose::Algorithm::es256, std::move(header), payload)));
}

runtime::Task<Result<Response>> Client::post(std::string url, std::string payload) {
  for (int tries = 1;; ++tries) {
    if (nonce_.empty()) {
      auto asking = send(std::string(find_string(directory_, "newNonce")), "");
      KITH_CO_TRY_VOID(co_await std::move(asking));
      if (nonce_.empty()) co_return Error(Code::protocol, "the authority gave no nonce", Side::upstream);
    }
    auto sending = send(url, signed_body(url, payload));
    KITH_CO_TRY(http::Client::Whole whole, co_await std::move(sending));
    const int status = whole.head.status;
    Response response = response_of(std::move(whole));
    if (status / 100 == 2) co_return response;
    if (problem_type(response.object) != "badNonce" || tries == kMostNonces)
      co_return refusal_of(status, response.object);
  }
}

// RFC 8555 section 7.3.4
json::object Client::account_binding(std::string_view url) const {
  json::object header;
  header["alg"] = "HS256";
  header["kid"] = config_.external_key_id;
  header["url"] = url;
  const std::string text = encoded_part(header) + "." + encoded_part(public_key());
  return flattened(text + "." +
                   base64url(crypto::hmac_sha256(config_.external_key.reveal(), as_bytes(text))));
}

runtime::Task<Result<void>> Client::log_in() {
  auto reading = send(config_.directory, "");
  KITH_CO_TRY(http::Client::Whole whole, co_await std::move(reading));
  const int status = whole.head.status;
  directory_ = response_of(std::move(whole)).object;
  const std::string url(find_string(directory_, "newAccount"));
  if (url.empty())
    co_return Error(Code::unavailable,
                    "the directory responded with " + std::to_string(status) + ", and is none of ACME",
                    Side::upstream);
  json::object account;
  account["termsOfServiceAgreed"] = true;
  if (!config_.email.empty()) account["contact"].emplace_array().emplace_back("mailto:" + config_.email);
  if (!config_.external_key_id.empty()) account["externalAccountBinding"] = account_binding(url);
  auto posting = post(url, json::serialize(account));
  KITH_CO_TRY(const Response made, co_await std::move(posting));
  if (made.location.empty())
    co_return Error(Code::protocol, "the authority named no account", Side::upstream);
  account_url_ = made.location;
  co_return Result<void>();
}

runtime::Task<Result<std::string>> Client::new_order() {
  json::object order;
  json::array& identifiers = order["identifiers"].emplace_array();
  for (const std::string& domain : config_.domains) {
    json::object identifier;
    identifier["type"] = "dns";
    identifier["value"] = domain;
    identifiers.push_back(std::move(identifier));
  }
  auto posting = post(std::string(find_string(directory_, "newOrder")), json::serialize(order));
  KITH_CO_TRY(const Response made, co_await std::move(posting));
  if (made.location.empty()) co_return Error(Code::protocol, "the authority named no order", Side::upstream);
  co_return made.location;
}

}  // namespace kith::acme
