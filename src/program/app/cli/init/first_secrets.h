// The secrets.yaml of `kith init`. An existing file is only ever appended to, so it keeps its values, its
// comments, its owner and its mode.
#pragma once

#include <map>
#include <string>

#include "app/cli/cli.h"
#include "config/secrets.h"

namespace kith::app {

// The name under which a variable's key is stored: my-lab.api-key for MY_LAB_API_KEY. "" for other variables.
std::string secret_of_key_variable(std::string_view variable);

// As a provider, it has the values that the file will have after write().
class FirstSecrets final : public config::SecretProvider {
 public:
  FirstSecrets(Shell& shell, std::string path) : shell_(shell), path_(std::move(path)) {}

  const std::string& path() const { return path_; }
  // Reads the file, if there is one. Without this call an existing file must get no further secret.
  Result<void> read();
  bool has(std::string_view name) const { return kept_.contains(name) || added_.contains(name); }
  // Fails when the file has another value of that name.
  Result<void> add(const std::string& name, const std::string& value);
  // Returns the new value, or "" when there is one already.
  std::string generate(const std::string& name);
  void generate_node_keys();  // the master key, the mesh key and the journal key
  Result<crypto::Secret> find(std::string_view name) override;

  // Prints what it has done. is_system: the group kith may read a new file.
  Result<void> write(bool is_system);

 private:
  using Values = std::map<std::string, crypto::Secret, std::less<>>;

  Result<Values> parse(std::string_view text);
  std::string added_lines() const;
  Result<void> append();

  Shell& shell_;
  std::string path_;
  crypto::Secret text_;  // of the existing file
  size_t indent_ = 2;
  Values kept_, added_;
};

}  // namespace kith::app
