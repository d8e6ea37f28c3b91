#include "acme/ordering.h"

#include <algorithm>

#include "acme/dns_records.h"
#include "acme/standing.h"
#include "base/json_text.h"
#include "base/text.h"
#include "runtime/sync.h"

namespace kith::acme {
namespace {

constexpr Duration kShortestPoll = 1s, kLongestPoll = 10s;
constexpr size_t kMaxTokenBytes = 256;

std::vector<std::string> authorizations_of(const json::object& order) {
  std::vector<std::string> urls = find_strings(order, "authorizations");
  urls.resize(std::min(urls.size(), http::kMaxAcmeDomains));
  return urls;
}

// Empty if there is none of this kind.
const json::object& challenge_of(const json::object& authorization, http::AcmeConfig::Challenge kind) {
  using Kind = http::AcmeConfig::Challenge;
  static const json::object none;
  const std::string_view type = kind == Kind::http ? "http-01" : kind == Kind::dns ? "dns-01" : "tls-alpn-01";
  if (const json::array* challenges = find_array(authorization, "challenges"))
    for (const json::value& one : *challenges)
      if (one.is_object() && find_string(one.get_object(), "type") == type) return one.get_object();
  return none;
}

// As it was ordered. The authorization of a wildcard names the domain below the star.
std::string name_of(const json::object& authorization) {
  const std::string value = lower(find_string(object_at(authorization, "identifier"), "value"));
  return find_bool(authorization, "wildcard").value_or(false) && !value.starts_with("*.") ? "*." + value
                                                                                          : value;
}

// It is served to anybody who asks for it.
bool is_token(std::string_view token) {
  const auto fits = [](char c) { return is_letter_or_digit(c) || c == '-' || c == '_'; };
  return !token.empty() && token.size() <= kMaxTokenBytes && std::ranges::all_of(token, fits);
}

Error lost_order(std::string why) { return {Code::denied, std::move(why), Side::upstream}; }

}  // namespace

Ordering::Ordering(runtime::Ports& ports, Client& client, const http::AcmeConfig& config, Order& order,
                   ShareOrder share, std::stop_token stop)
    : ports_(ports),
      client_(client),
      config_(config),
      order_(order),
      share_(std::move(share)),
      stop_(std::move(stop)),
      names_(config.domains) {
  std::erase_if(names_, [&](const std::string& name) { return std::ranges::count(order.omitted, name) > 0; });
}

Names Ordering::failed_names() const {
  return failed_.empty() ? blamed_names(client_.problem(), names_) : failed_;
}

runtime::Task<Result<std::string>> Ordering::run(std::string replaces) {
  if (names_.empty()) co_return lost_order("the order leaves out every name");
  if (order_.url.empty()) {
    order_.certificate_key = crypto::make_certificate_key();
    auto opening = client_.new_order(names_, std::move(replaces));
    KITH_CO_TRY(order_.url, co_await std::move(opening));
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
    if (client_.asked_wait() > kLongestPoll)
      co_return Error(Code::timeout, "the order takes too long", Side::upstream).because(kAskedToWait);
    KITH_CO_TRY_VOID(co_await pause(std::max(client_.asked_wait(), kShortestPoll)));
  }
}

runtime::Task<Result<void>> Ordering::answer_challenges(const json::object& order) {
  std::vector<Challenge> challenges;
  Names names;  // of each
  std::vector<std::string> unanswered;
  const std::vector<std::string> urls = authorizations_of(order);
  for (const std::string& url : urls) {
    auto reading = client_.post(url, "");
    KITH_CO_TRY(const Response authorization, co_await std::move(reading));
    if (find_string(authorization.object, "status") != "pending") continue;
    std::string name = name_of(authorization.object);
    // Not every authority says that an authorization is for a wildcard.
    if (std::ranges::count(names_, name) == 0 && std::ranges::count(names_, "*." + name) > 0)
      name.insert(0, "*.");
    if (std::ranges::count(names_, name) == 0)
      co_return lost_order("the authority asks about " + printable(name) + ", which was not ordered");
    const json::object& challenge = challenge_of(authorization.object, config_.challenge);
    const std::string_view token = find_string(challenge, "token");
    if (!is_token(token)) {
      failed_.push_back(name);
      co_return lost_order("the authority does not offer this challenge for " + name);
    }
    challenges.push_back(
        {name.substr(name.starts_with("*.") ? 2 : 0), std::string(token), client_.key_authorization(token)});
    names.push_back(std::move(name));
    if (find_string(challenge, "status") == "pending") unanswered.emplace_back(find_string(challenge, "url"));
  }
  order_.challenges = std::move(challenges);
  auto sharing = config_.dns ? write_records(std::move(names)) : share_();
  KITH_CO_TRY_VOID(co_await std::move(sharing));
  if (unanswered.empty()) co_return Result<void>();
  auto spreading = config_.dns ? wait_for_records() : pause(kChallengeSpread);
  KITH_CO_TRY_VOID(co_await std::move(spreading));
  for (const std::string& url : unanswered) {
    auto answering = client_.post(url, "{}");
    KITH_CO_TRY_VOID(co_await std::move(answering));
  }
  co_return Result<void>();
}

// All are tried, so that one refusal tells all names that cannot be had. names: of each challenge.
runtime::Task<Result<void>> Ordering::write_records(Names names) {
  Result<void> outcome;
  for (size_t i = 0; i < names.size(); ++i) {
    const TxtRecord record = record_for(*config_.dns, order_.challenges[i]);
    const size_t at = static_cast<size_t>(std::ranges::find(order_.records, record.value, &TxtRecord::value) -
                                          order_.records.begin());
    if (at == order_.records.size()) order_.records.push_back(record);
    if (order_.records[at].is_written) continue;
    auto noting = share_();
    KITH_CO_TRY_VOID(co_await std::move(noting));
    auto writing = change_record(ports_, *config_.dns, RecordChange::add, record, stop_);
    Result<void> written = co_await std::move(writing);
    if (written) {
      order_.records[at].is_written = true;
      order_.answer_at = later_by(ports_.loop.wall_now(), config_.dns->delay);
      continue;
    }
    Error failure = std::move(written).error().within(record.name + " was not written");
    const Code code = failure.code();
    if (code != Code::denied && code != Code::unavailable && code != Code::timeout) {
      failed_.clear();
      co_return failure;
    }
    failed_.push_back(names[i]);
    if (code == Code::timeout) co_return failure;  // the turn has no time for another
    if (outcome) outcome = std::move(failure);
  }
  auto sharing = share_();
  KITH_CO_TRY_VOID(co_await std::move(sharing));
  co_return outcome;
}

runtime::Task<Result<void>> Ordering::wait_for_records() {
  const WallTime now = ports_.loop.wall_now();
  // The node that wrote them may have a clock that is ahead.
  order_.answer_at = std::min(order_.answer_at, later_by(now, config_.dns->delay));
  if (order_.answer_at > later_by(now, kLongestPoll))
    co_return Error(Code::timeout, "the records have not spread yet").because(kRecordsSpread);
  co_return co_await pause(std::max(order_.answer_at, now) - now);
}

runtime::Task<Result<void>> Ordering::finalize(const json::object& order) {
  const Result<Bytes> request = crypto::make_signing_request(order_.certificate_key, names_);
  if (!request) co_return lost_order(request.error().message());
  auto posting = client_.post(std::string(find_string(order, "finalize")),
                              R"({"csr":)" + quote(base64url(*request)) + "}");
  KITH_CO_TRY_VOID(co_await std::move(posting));
  co_return Result<void>();
}

// The order itself seldom says which names failed, and why. It fails with the first, while others may still
// be validated.
runtime::Task<Error> Ordering::why_invalid(const json::object& order) {
  int polls_left = 5;
  std::string first;
  const std::vector<std::string> urls = authorizations_of(order);
  for (size_t i = 0; i < urls.size();) {
    auto reading = client_.post(urls[i], "");
    const Result<Response> authorization = co_await std::move(reading);
    if (!authorization) break;
    const json::object& challenge = challenge_of(authorization->object, config_.challenge);
    if (find_string(authorization->object, "status") == "pending" && polls_left-- > 0) {
      (void)co_await pause(kShortestPoll);  // the next request notices a stop
      continue;
    }
    ++i;
    const std::string name = name_of(authorization->object);
    const std::string reason = describe_problem(object_at(challenge, "error"));
    if (reason.empty() || find_string(authorization->object, "status") == "valid") continue;
    if (first.empty()) first = printable(name) + " was not validated: " + reason;
    if (std::ranges::count(names_, name) > 0) failed_.push_back(name);
  }
  if (!first.empty()) co_return lost_order(first);
  const json::object& problem = object_at(order, "error");
  failed_ = blamed_names(problem, names_);
  const std::string reason = describe_problem(problem);
  co_return lost_order("the authority has closed the order" + (reason.empty() ? "" : ": " + reason));
}

runtime::Task<Result<void>> Ordering::pause(Duration time) {
  auto sleeping = runtime::sleep(ports_.loop, time, stop_);
  const bool has_slept = co_await std::move(sleeping);
  if (!has_slept) co_return Error(Code::cancelled, "the order takes too long");
  co_return Result<void>();
}

}  // namespace kith::acme
