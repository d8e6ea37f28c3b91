// The sealed cookies of logins under way, as any client may send them. A login is found only by its own state
// and its own cookie, byte for byte, and one that begins ends no cookie but those of logins.
#include <algorithm>

#include "base/check.h"
#include "base/text.h"
#include "gateway/login/transaction.h"

namespace {

using namespace kith;
using namespace kith::gateway;

struct Zeros final : runtime::Entropy {
  void fill(MutableByteView bytes) override { std::ranges::fill(bytes, 0); }
};

std::shared_ptr<const state::CookieKeys> keys() {
  state::CookieKeys::List list;
  list.emplace_back(Bytes(32, 1));
  return std::make_shared<state::CookieKeys>(std::move(list));
}

// A browser that has begun one login. The corpus holds its cookie.
struct Browser {
  Zeros entropy;
  const CookieJar jar{{}};
  Transactions logins{jar, keys(), entropy};
  const Transaction begun{.connector = "c", .state = logins.new_state(), .return_target = "/"};
  const std::string set = logins.begin({}, begun)->front();
  const std::string cookie = set.substr(0, set.find(';'));

  void come_back(const http::Headers& request, std::string_view state) const {
    if (!logins.find(request, state, begun.created)) return;
    const size_t equals = cookie.find('=');
    KITH_CHECK(state == begun.state);
    KITH_CHECK(http::find_cookie(request, cookie.substr(0, equals)).value == cookie.substr(equals + 1));
  }

  void begin_again(const http::Headers& request) {
    const std::vector<std::string> answer = *logins.begin(request, begun);
    KITH_CHECK(answer.front() == set);
    for (size_t i = 1; i < answer.size(); ++i) {
      const std::string name = answer[i].substr(0, answer[i].find_first_of("=;"));
      KITH_CHECK(name.starts_with(jar.transaction_prefix()) && answer[i] == jar.expire_short(name));
    }
  }
};

}  // namespace

// A Cookie header; after a line break, the state that it comes back with. Without one, a login begins.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static Browser browser;
  const std::string_view text = as_text(ByteView(data, size));
  const size_t end = text.find('\n');
  http::Headers request;
  request.add("Cookie", text.substr(0, end));
  end == text.npos ? browser.begin_again(request) : browser.come_back(request, text.substr(end + 1));
  return 0;
}
