// Bytes as a passkey's response, and as each of its binary parts behind client data that is right.
#include "identity/factors/webauthn.h"

#include "base/check.h"
#include "identity/factors/cose.h"

using namespace kith;
using namespace kith::identity;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const ByteView input(data, size);
  const PasskeyTerms terms{"https://a.test", "c"};
  if (const Result<PasskeyResponse> whole = parse_passkey_response(as_text(input)))
    (void)check_registration(*whole, terms);
  (void)is_usable_cose_key(input);

  PasskeyResponse response;
  response.credential_id = "aWQ";
  response.attestation = response.authenticator_data = response.signature = Bytes(input.begin(), input.end());
  response.client_data = to_bytes(R"({"type":"webauthn.create","challenge":"c","origin":"https://a.test"})");
  if (const Result<Factor> made = check_registration(response, terms))
    KITH_CHECK(!verify_cose_signature(made->secret.reveal(), input, input));
  response.client_data = to_bytes(R"({"type":"webauthn.get","challenge":"c","origin":"https://a.test"})");
  KITH_CHECK(!check_assertion(response, terms, {}));
  return 0;
}
