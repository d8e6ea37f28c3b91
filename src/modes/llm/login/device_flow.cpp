#include <algorithm>
#include <thread>

#include "base/text.h"
#include "modes/llm/login/flows.h"

namespace kith::modes::llm::login {
namespace {

constexpr int64_t kDefaultPollSeconds = 5, kLongestPollSeconds = 60, kLongestCodeSeconds = 1800;

std::chrono::seconds seconds_in(const json::object& fields, std::string_view name, int64_t otherwise,
                                int64_t most) {
  const std::optional<int64_t> seconds = find_int(fields, name);
  return std::chrono::seconds(seconds ? std::clamp<int64_t>(*seconds, 1, most) : otherwise);
}

Error no_device_codes() {
  return {Code::denied, "this gateway gives no device codes. Log in with --browser"};
}

}  // namespace

Result<Tokens> authorize_device(const Invocation& call, const Issuer& issuer) {
  if (issuer.device_endpoint.empty()) return no_device_codes();
  const cloud::FormFields asking = {
      {"client_id", issuer.client_id}, {"scope", kLoginScope}, {"resource", issuer.resource}};
  KITH_TRY(const cloud::BlockingResponse begun, post_form(issuer.device_endpoint, asking));
  if (find_string(begun.object, "error") == "unauthorized_client") return no_device_codes();
  if (begun.status != 200) return refusal_in(begun);
  KITH_TRY(const http::Url page, protected_url(find_string(begun.object, "verification_uri")));
  call.err << "In any browser, open " << page.text() << "\nand enter the code "
           << printable(find_string(begun.object, "user_code"), 64) << '\n'
           << std::flush;

  const cloud::FormFields polling = {{"grant_type", "urn:ietf:params:oauth:grant-type:device_code"},
                                     {"device_code", find_string(begun.object, "device_code")},
                                     {"client_id", issuer.client_id}};
  std::chrono::seconds interval =
      seconds_in(begun.object, "interval", kDefaultPollSeconds, kLongestPollSeconds);
  const auto deadline = std::chrono::steady_clock::now() +
                        seconds_in(begun.object, "expires_in", kLongestCodeSeconds, kLongestCodeSeconds);
  while (std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(interval);
    const Result<cloud::BlockingResponse> response = post_form(issuer.token_endpoint, polling);
    // The user may be at the page already, so a node that fails does not end the login.
    if (!response || response->status >= 500) continue;
    const std::string_view error = find_string(response->object, "error");
    if (error == "expired_token") break;
    if (error == "slow_down") {
      interval += 5s;
    } else if (error != "authorization_pending") {
      return tokens_in(*response);
    }
  }
  return Error(Code::timeout, "the code has expired. Try again");
}

}  // namespace kith::modes::llm::login
