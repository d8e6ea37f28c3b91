// A service that keeps secrets, such as Vault. Its calls block, and run at start or on a thread of their own.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "config/secrets.h"

namespace kith::app {

// The URL of a secret provider. Its parameters may be credentials, so no message repeats them.
struct ProviderUrl {
  std::string scheme, authority;
  std::string path;  // as written, without the slashes at its ends
  std::map<std::string, std::string, std::less<>> parameters;

  static Result<ProviderUrl> parse(std::string_view url);
  std::string get(std::string_view name) const;  // "" when absent
  // Fails for a parameter that is neither in `known` nor `refresh`.
  Result<void> check_names(std::vector<std::string_view> known) const;
};

class SecretStore {
 public:
  // A reference names a document, and a member of its JSON or ("") the whole text.
  struct Location {
    std::string document, key;
  };

  virtual ~SecretStore() = default;
  virtual Location locate(std::string_view name) const = 0;
  // not_found: the store responded, and has no such document for this caller.
  virtual Result<crypto::Secret> read(const std::string& document) = 0;
};

Result<std::unique_ptr<SecretStore>> open_vault(const ProviderUrl& url, const config::Surroundings& around);
Result<std::unique_ptr<SecretStore>> open_secrets_manager(const ProviderUrl& url,
                                                          const config::Surroundings& around);

// The file without the white space at its end. It is read for each use, since platforms rotate such files.
Result<std::string> read_credential(const config::Surroundings& around, const std::string& path);

}  // namespace kith::app
