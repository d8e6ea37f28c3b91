#include "acme/ordering.h"

#include <algorithm>

#include "base/json_text.h"
#include "base/text.h"
#include "runtime/sync.h"

namespace kith::acme {
namespace {

constexpr Duration kShortestPoll = 1s, kLongestPoll = 10s;
constexpr size_t kMaxTokenBytes = 256;

const json::object& member_object(const json::object& holder, std::string_view key) {
  static const json::object none;
  const json::value* value = find(holder, key);
  return value != nullptr && value->is_object() ? value->get_object() : none;
}

const json::array& member_array(const json::object& holder, std::string_view key) {
  static const json::array none;
  const json::value* value = find(holder, key);
  return value != nullptr && value->is_array() ? value->get_array() : none;
}

std::vector<std::string> authorizations_of(const json::object& order) {
  std::vector<std::string> urls;
  for (const json::value& url : member_array(order, "authorizations"))
    if (url.is_string() && urls.size() < http::kMaxAcmeDomains) urls.emplace_back(url.get_string());
  return urls;
}

// Empty if there is none of this kind.
const json::object& challenge_of(const json::object& authorization, http::AcmeConfig::Challenge kind) {
  static const json::object none;
  const std::string_view type = kind == http::AcmeConfig::Challenge::http ? "http-01" : "tls-alpn-01";
  for (const json::value& one : member_array(authorization, "challenges"))
    if (one.is_object() && find_string(one.get_object(), "type") == type) return one.get_object();
  return none;
}

std::string domain_of(const json::object& authorization) {
  return lower(find_string(member_object(authorization, "identifier"), "value"));
}

// It is served to anybody who asks for it.
bool is_token(std::string_view token) {
  const auto fits = [](char c) {
    return is_digit(c) || (lower(c) >= 'a' && lower(c) <= 'z') || c == '-' || c == '_';
  };
  return !token.empty() && token.size() <= kMaxTokenBytes && std::ranges::all_of(token, fits);
}

Error lost_order(std::string why) { return {Code::denied, std::move(why), Side::upstream}; }

}  // namespace

runtime::Task<Result<std::string>> Ordering::run() {
  KITH_CO_TRY_VOID(co_await client_.log_in());
  if (order_.url.empty()) {
    order_.certificate_key = crypto::make_certificate_key();
    KITH_CO_TRY(order_.url, co_await client_.new_order());
    auto sharing = share_();
    KITH_CO_TRY_VOID(co_await std::move(sharing));
  }
  for (bool has_finalized = false;;) {
    auto reading = client_.post(order_.url, "");
    KITH_CO_TRY(const Response order, co_await std::move(reading));
    const std::string_view status = find_string(order.object, "status");
    if (status == "valid") {
      auto fetching = client_.post(std::string(find_string(order.object, "certificate")), "");
      KITH_CO_TRY(Response chain, co_await std::move(fetching));
      co_return std::move(chain.body);
    }
    if (status != "pending" && status != "ready" && status != "processing")
      co_return co_await why_invalid(order.object);
    if (status == "ready" && !std::exchange(has_finalized, true)) {
      KITH_CO_TRY_VOID(co_await finalize(order.object));
    } else if (status == "pending" && !std::exchange(has_answered_, true)) {
      KITH_CO_TRY_VOID(co_await answer_challenges(order.object));
    }
    KITH_CO_TRY_VOID(co_await pause(std::clamp(client_.asked_wait(), kShortestPoll, kLongestPoll)));
  }
}

runtime::Task<Result<void>> Ordering::answer_challenges(const json::object& order) {
  std::vector<Challenge> challenges;
  std::vector<std::string> unanswered;
  const std::vector<std::string> urls = authorizations_of(order);
  for (const std::string& url : urls) {
    auto reading = client_.post(url, "");
    KITH_CO_TRY(const Response authorization, co_await std::move(reading));
    if (find_string(authorization.object, "status") != "pending") continue;
    const std::string domain = domain_of(authorization.object);
    if (std::ranges::count(config_.domains, domain) == 0)
      co_return lost_order("the authority asks about " + printable(domain) + ", which was not ordered");
    const json::object& challenge = challenge_of(authorization.object, config_.challenge);
    const std::string_view token = find_string(challenge, "token");
    if (!is_token(token)) co_return lost_order("the authority does not offer this challenge for " + domain);
    challenges.push_back({domain, std::string(token), client_.key_authorization(token)});
    if (find_string(challenge, "status") == "pending") unanswered.emplace_back(find_string(challenge, "url"));
  }
  order_.challenges = std::move(challenges);
  auto sharing = share_();
  KITH_CO_TRY_VOID(co_await std::move(sharing));
  if (!unanswered.empty()) KITH_CO_TRY_VOID(co_await pause(kChallengeSpread));
  for (const std::string& url : unanswered) {
    auto answering = client_.post(url, "{}");
    KITH_CO_TRY_VOID(co_await std::move(answering));
  }
  co_return Result<void>();
}

runtime::Task<Result<void>> Ordering::finalize(const json::object& order) {
  const Result<Bytes> request = crypto::make_signing_request(order_.certificate_key, config_.domains);
  if (!request) co_return lost_order(request.error().message());
  auto posting = client_.post(std::string(find_string(order, "finalize")),
                              R"({"csr":)" + quote(base64url(*request)) + "}");
  KITH_CO_TRY_VOID(co_await std::move(posting));
  co_return Result<void>();
}

// The order itself seldom says which name failed, and why.
runtime::Task<Error> Ordering::why_invalid(const json::object& order) {
  const std::vector<std::string> urls = authorizations_of(order);
  for (const std::string& url : urls) {
    auto reading = client_.post(url, "");
    const Result<Response> authorization = co_await std::move(reading);
    if (!authorization) break;
    const std::string reason =
        describe_problem(member_object(challenge_of(authorization->object, config_.challenge), "error"));
    if (!reason.empty())
      co_return lost_order(printable(domain_of(authorization->object)) + " was not validated: " + reason);
  }
  const std::string reason = describe_problem(member_object(order, "error"));
  co_return lost_order("the authority has closed the order" + (reason.empty() ? "" : ": " + reason));
}

runtime::Task<Result<void>> Ordering::pause(Duration time) {
  auto sleeping = runtime::sleep(loop_, time, stop_);
  const bool has_slept = co_await std::move(sleeping);
  if (!has_slept) co_return Error(Code::cancelled, "the order takes too long");
  co_return Result<void>();
}

}  // namespace kith::acme
