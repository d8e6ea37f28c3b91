// The user's logins, one for each gateway (docs/formats/logins.md).
#pragma once

#include <string>

#include "admin/command.h"
#include "base/json.h"
#include "platform/fd.h"

namespace kith::modes::llm::login {

using admin::Invocation;

struct StoredLogin {
  std::string gateway;
  std::string client_id, token_endpoint, revocation_endpoint;
  std::string refresh_token;
};

// While it lasts, no other process reads or changes them.
class LoginFile {
 public:
  // Waits for its turn. The call outlives the result.
  static Result<LoginFile> open(const Invocation& call);

  // Both fail with not_found, in words that say what to do.
  Result<StoredLogin> find(const std::string& gateway) const;
  Result<StoredLogin> only() const;
  // Both have written the file when they return.
  Result<void> put(const StoredLogin& stored);
  Result<void> erase(const std::string& gateway);

 private:
  LoginFile(runtime::Files& files, std::string path, platform::Fd lock, json::object logins)
      : files_(&files), path_(std::move(path)), lock_(std::move(lock)), logins_(std::move(logins)) {}
  Result<void> save() const;

  runtime::Files* files_;
  std::string path_;
  platform::Fd lock_;
  json::object logins_;  // by gateway
};

}  // namespace kith::modes::llm::login
