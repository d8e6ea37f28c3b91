#include "demo/certificate.h"

#include <openssl/pem.h>
#include <openssl/x509.h>

#include <memory>

namespace kith::demo {
namespace {

std::string text_of_bio(BIO* memory) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(memory, &data);
  return {data, static_cast<size_t>(size)};
}

}  // namespace

Result<Certificate> make_certificate() {
  constexpr long kYearSeconds = 365L * 86'400;
  using Bio = std::unique_ptr<BIO, decltype(&BIO_free_all)>;
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", size_t{2048}), EVP_PKEY_free);
  const std::unique_ptr<X509, decltype(&X509_free)> owned(X509_new(), X509_free);
  const Bio certificate_pem(BIO_new(BIO_s_mem()), BIO_free_all), key_pem(BIO_new(BIO_s_mem()), BIO_free_all);
  X509* certificate = owned.get();
  const auto* name = reinterpret_cast<const unsigned char*>("Kith demo");
  const bool made =
      key && owned && certificate_pem && key_pem &&
      ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1) == 1 &&
      X509_gmtime_adj(X509_getm_notBefore(certificate), 0) != nullptr &&
      X509_gmtime_adj(X509_getm_notAfter(certificate), kYearSeconds) != nullptr &&
      X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_ASC, name, -1, -1, 0) ==
          1 &&
      X509_set_issuer_name(certificate, X509_get_subject_name(certificate)) == 1 &&
      X509_set_pubkey(certificate, key.get()) == 1 && X509_sign(certificate, key.get(), EVP_sha256()) > 0 &&
      PEM_write_bio_X509(certificate_pem.get(), certificate) == 1 &&
      PEM_write_bio_PrivateKey(key_pem.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) == 1;
  if (!made) return Error(Code::internal, "OpenSSL cannot make a certificate");
  return Certificate{text_of_bio(certificate_pem.get()), text_of_bio(key_pem.get())};
}

}  // namespace kith::demo
