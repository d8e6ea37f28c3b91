#include "demo/site.h"

#include <openssl/x509.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "base/text.h"
#include "crypto/openssl.h"
#include "crypto/password.h"
#include "platform/handover.h"
#include "platform/system.h"
#include "runtime/random.h"

namespace kith::demo {
namespace {

// Below the range from which the kernel takes the ports of outgoing connections, so that the ports of a node
// that is down stay free.
constexpr uint16_t kFirstPort = 10'000, kPortCount = 10'000;
constexpr size_t kLogTailBytes = 3000;

struct Certificate {
  std::string certificate_pem, private_key_pem;
};

// A throwaway key pair for the demo's SAML provider, whose metadata needs a certificate.
// RSA with 2,048 bits, self-signed and valid for a year.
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
  return Certificate{std::string(crypto::written_to(certificate_pem.get())),
                     std::string(crypto::written_to(key_pem.get()))};
}

Result<void> choose_ports(runtime::Ports& ports, Site& site) {
  std::array<uint8_t, 2> random{};
  ports.entropy.fill(random);
  unsigned next = random[0] * 256U + random[1], tries = 0;
  for (Node& node : site.nodes) {
    for (uint16_t* port :
         {&node.http_port, &node.membership_port, &node.data_port, &node.redis_port, &node.ldap_port}) {
      do {
        if (++tries > kPortCount) return Error(Code::conflict, "there are no free ports on 127.0.0.1");
        *port = static_cast<uint16_t>(kFirstPort + next++ % kPortCount);
      } while (!ports.network.listen(on_loopback(*port)));
    }
  }
  return {};
}

Result<void> write_secrets(runtime::Ports& ports, Site& site) {
  const auto random = [&ports](size_t size) { return runtime::random_bytes(ports.entropy, size); };
  site.master_key = hex(random(32));
  site.client_secret = hex(random(32));
  std::string text = "secrets:\n";
  const auto add = [&text](std::string_view name, const std::string& value) {
    text.append("  ").append(name).append(": \"").append(value).append("\"\n");
  };
  add("master-key", site.master_key);
  add("client-secret", site.client_secret);
  add("mesh-key", hex(random(32)));
  for (const User& user : {kAlice, kBob})
    add(user.name, crypto::hash_password(crypto::Secret(user.password), random(16)));
  KITH_TRY(const Certificate saml, make_certificate());
  KITH_TRY_VOID(ports.files.create(site.folder + "/saml.crt", saml.certificate_pem, 0600));
  KITH_TRY_VOID(ports.files.create(site.folder + "/saml.key", saml.private_key_pem, 0600));
  return ports.files.create(site.folder + "/secrets.yaml", text, 0600);
}

}  // namespace

std::vector<std::string> child_environment() {
  std::vector<std::string> environment;
  for (const char* name : {"PATH", "TZ", "LD_LIBRARY_PATH", "ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS"})
    if (const char* value = std::getenv(name)) environment.push_back(std::string(name) + "=" + value);
  return environment;
}

Result<std::unique_ptr<Site>> Site::make(runtime::Ports& ports, uint16_t front_port, uint16_t app_port,
                                         std::string models_configuration) {
  auto site = std::make_unique<Site>();
  site->models_configuration = std::move(models_configuration);
  site->front_port = front_port;
  site->app_port = app_port;
  for (size_t i = 0; i < site->nodes.size(); ++i) site->nodes[i].name = static_cast<char>('a' + i);
  KITH_TRY_VOID(choose_ports(ports, *site));

  const char* temporary = std::getenv("TMPDIR");
  const std::string parent = temporary != nullptr && *temporary != '\0' ? temporary : "/tmp";
  std::string folder = parent + "/kith-demo-XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr)
    return platform::system_error(errno, "making a folder in " + parent + " (TMPDIR names another place)");
  site->folder = std::move(folder);
  KITH_TRY_VOID(write_secrets(ports, *site));
  for (const Node& node : site->nodes)
    KITH_TRY_VOID(ports.files.create(site->config_file(node), configuration_of(*site, node), 0600));
  return site;
}

Site::~Site() {
  for (Node& node : nodes) node.process.reset();
  std::error_code ignored;
  if (!folder.empty()) std::filesystem::remove_all(folder, ignored);
}

Result<void> Site::start(Node& node) const {
  KITH_TRY(node.process,
           platform::Child::start({.command = {platform::own_program(), "run", "-c", config_file(node)},
                                   .environment = child_environment(),
                                   .log = folder + "/" + node.name + ".log"}));
  return {};
}

std::string Site::log_tails(runtime::Files& files) const {
  std::string out;
  for (const Node& node : nodes) {
    std::string log = files.read(folder + "/" + node.name + ".log").value_or("");
    if (log.size() > kLogTailBytes) log.erase(0, log.find('\n', log.size() - kLogTailBytes) + 1);
    out.append("--- the end of the log of node ").append(node.name).append("\n").append(log);
  }
  return out;
}

}  // namespace kith::demo
