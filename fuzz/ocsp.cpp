// The answer of an OCSP responder, as anybody on its way may change it: without the authority's key nothing
// is believed. So that the fuzzer gets past the signature, the same answer is also signed anew; then it is
// shown or not as it says.
#include <openssl/ocsp.h>

#include <algorithm>

#include "crypto/ocsp.h"
#include "crypto/openssl.h"
#include "crypto/tls.h"
#include "ocsp_answers.h"

namespace {

using namespace kith;
using namespace kith::crypto;
using Response = Owned<OCSP_RESPONSE, OCSP_RESPONSE_free>;
using Basic = Owned<OCSP_BASICRESP, OCSP_BASICRESP_free>;

// Made at each start, so the corpus holds no answer that is signed with its key.
struct Authority {
  TestCertificate ca = make_test_certificate("Test CA", nullptr, "");
  TestCertificate leaf = with_extension(make_test_certificate("leaf", &ca, "DNS:a.test"), ca,
                                        "authorityInfoAccess", "OCSP;URI:http://ocsp.test");
  TlsProfile profile;
  Owned<EVP_PKEY, EVP_PKEY_free> key;
  Bytes key_hash = Bytes(20);
  WallTime now{std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch())};

  Authority() {
    profile.certificate_pem = leaf.certificate_pem + ca.certificate_pem;
    key.reset(PEM_read_bio_PrivateKey(memory_bio(ca.private_key_pem.reveal_text()).get(), nullptr,
                                      no_passphrase, nullptr));
    const Owned<X509, X509_free> certificate(
        PEM_read_bio_X509(memory_bio(ca.certificate_pem).get(), nullptr, no_passphrase, nullptr));
    KITH_CHECK(key && certificate);
    KITH_CHECK(X509_pubkey_digest(certificate.get(), EVP_sha1(), key_hash.data(), nullptr) == 1);
  }
  std::shared_ptr<OcspStaple> staple() const {
    return *OcspStaple::make(profile, [this] { return now; });
  }
};

// Empty when it holds nothing that can be signed. OCSP_basic_sign() would name the signer, and is made for
// new answers only.
Bytes sign(ByteView answer, const Authority& by) {
  const unsigned char* at = answer.data();
  const Response response(d2i_OCSP_RESPONSE(nullptr, &at, static_cast<long>(answer.size())));
  const Basic basic(response ? OCSP_response_get1_basic(response.get()) : nullptr);
  Bytes der;
  if (basic && ASN1_item_sign(ASN1_ITEM_rptr(OCSP_RESPDATA),
                              const_cast<X509_ALGOR*>(OCSP_resp_get0_tbs_sigalg(basic.get())), nullptr,
                              const_cast<ASN1_OCTET_STRING*>(OCSP_resp_get0_signature(basic.get())),
                              OCSP_resp_get0_respdata(basic.get()), by.key.get(), EVP_sha256()) > 0) {
    const Response whole(OCSP_response_create(OCSP_RESPONSE_STATUS_SUCCESSFUL, basic.get()));
    unsigned char* made = nullptr;
    const int size = i2d_OCSP_RESPONSE(whole.get(), &made);
    if (size > 0) der.assign(made, made + size);
    OPENSSL_free(made);
  }
  ERR_clear_error();
  return der;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const Authority authority;
  // Where the corpus has this, it means the authority's key.
  static const Bytes kKeyHash(20, 'k');
  Bytes answer(data, data + size);
  for (auto at = answer.begin();;) {
    at = std::search(at, answer.end(), kKeyHash.begin(), kKeyHash.end());
    if (at == answer.end()) break;
    at = std::copy(authority.key_hash.begin(), authority.key_hash.end(), at);
  }

  static auto staple = authority.staple();  // which takes far longer than to refuse an answer
  KITH_CHECK(!staple->take(answer));
  const Bytes genuine = sign(answer, authority);
  const auto standing = staple->take(genuine);
  const bool good = standing && *standing == OcspStaple::Standing::good;
  if (standing) KITH_CHECK(staple->valid_for() > WallTime::duration::zero() && !staple->take(answer));
  const auto shown = staple->shown();
  KITH_CHECK(good ? shown && *shown == genuine : !shown);
  if (standing) staple = authority.staple();  // only what it believes stays with it
  return 0;
}
