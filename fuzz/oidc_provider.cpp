// What the OpenID provider reads of clients and of other members. The first byte chooses the decoder. What
// is read can be written again, and reads the same.
#include "base/check.h"
#include "modes/oidc/clients/dpop.h"
#include "modes/oidc/grants/refresh_token.h"
#include "modes/oidc/uris.h"

using namespace kith;
using namespace kith::modes::oidc;

namespace {

template <class T>
void check_record(const std::optional<T>& decoded, ByteView bytes) {
  KITH_CHECK(!decoded || as_text(encode(*decoded)) == as_text(bytes));
}

void check_params(std::string_view text) {
  const Result<Params> params = Params::parse(text);
  if (!params) return;
  const Result<Params> again = Params::parse(params->encoded());
  KITH_CHECK(again && std::equal(params->begin(), params->end(), again->begin(), again->end()));
}

void check_refresh_token(std::string_view text) {
  static const std::vector<crypto::Secret> keys = {crypto::Secret("a key")};
  const std::optional<RefreshToken> token = RefreshToken::parse(text, keys);
  if (!token) return;
  const std::optional<RefreshToken> again = RefreshToken::parse(token->text(keys), keys);
  KITH_CHECK(again && again->grant.id == token->grant.id && again->generation == token->generation);
  KITH_CHECK(!token->belongs_to(TokenFamily()));
}

void check_redirect_uri(std::string_view text) {
  static const Strings registered = {"http://127.0.0.1/cb"};
  if (matches_redirect_uri(registered, text))
    KITH_CHECK(text.ends_with("/cb") &&
               (text.starts_with("http://127.0.0.1:") || text == registered.front()));
  if (is_redirect_uri(text)) KITH_CHECK(text.find('#') == std::string_view::npos);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const ByteView bytes(data + 1, size - 1);
  switch (data[0] % 5) {
    case 0: check_params(as_text(bytes)); break;
    case 1: check_refresh_token(as_text(bytes)); break;
    case 2: check_redirect_uri(as_text(bytes)); break;
    case 3:
      (void)identity::oidc::verify_dpop_proof(as_text(bytes), {"POST", {"https://id.example.test/token"}, ""},
                                              WallTime());
      break;
    default:
      check_record(decode_grant(bytes), bytes);
      check_record(decode_approval(bytes), bytes);
      check_record(decode_participation(bytes), bytes);
      check_record(decode_login(bytes), bytes);
  }
  return 0;
}
