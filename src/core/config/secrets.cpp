#include "config/secrets.h"

#include <algorithm>
#include <map>

#include "base/text.h"
#include "config/typing.h"
#include "config/yaml_tree.h"

namespace kith::config {

namespace {

bool is_alnum(char c) { return is_digit(c) || (lower(c) >= 'a' && lower(c) <= 'z'); }

Error no_such(std::string_view name, const std::string& sought_in, const std::string& remedy = "") {
  return Error(
      Code::not_found,
      "there is no secret named \"" + printable(name) + "\" in " + printable(sought_in, 1000) + remedy,
      Side::config);
}

class SecretFile final : public SecretProvider {
 public:
  SecretFile(std::string path, std::map<std::string, crypto::Secret, std::less<>> values)
      : path_(std::move(path)), values_(std::move(values)) {}

  Result<crypto::Secret> find(std::string_view name) override {
    auto at = values_.find(name);
    if (at == values_.end())
      return no_such(name, path_, ": add `" + printable(name) + ": \"VALUE\"`, indented below `secrets:`");
    return at->second;
  }
  bool is_written(std::string_view name) const override { return values_.contains(name); }

 private:
  std::string path_;
  std::map<std::string, crypto::Secret, std::less<>> values_;
};

class EnvironmentSecrets final : public SecretProvider {
 public:
  EnvironmentSecrets(std::string prefix, const Surroundings& around)
      : prefix_(std::move(prefix)), env_(around.env) {}

  std::string place_of(std::string_view name) const override {
    std::string variable = prefix_;
    for (char c : name)
      variable += is_alnum(c) ? static_cast<char>(lower(c) >= 'a' ? lower(c) - 32 : c) : '_';
    return variable;
  }

  Result<crypto::Secret> find(std::string_view name) override {
    const std::string variable = place_of(name);
    auto value = env_(variable);
    if (!value) return no_such(name, "the variable " + variable);
    if (value->size() > kMaxSecretBytes) return Error(Code::limit, variable + " is too long", Side::config);
    return crypto::Secret(std::string_view(*value));
  }

 private:
  std::string prefix_;
  std::function<std::optional<std::string>(const std::string&)> env_;
};

class CredentialFiles final : public SecretProvider {
 public:
  CredentialFiles(std::string directory, runtime::Files& files)
      : directory_(std::move(directory)), files_(files) {}

  Result<crypto::Secret> find(std::string_view name) override {
    // A name is one path component; systemd allows no more either.
    if (name.empty() || name == "." || name == ".." || name.find('/') != std::string_view::npos) {
      return no_such(name, directory_);
    }
    std::string path = directory_ + "/" + std::string(name);
    if (!files_.exists(path)) return no_such(name, directory_);
    KITH_TRY(std::string text, files_.read(path, kMaxSecretBytes));
    if (text.ends_with('\n')) text.pop_back();  // as editors and echo leave it
    return crypto::Secret(std::string_view(text));
  }

 private:
  std::string directory_;
  runtime::Files& files_;
};

// A nested key has the names above it before its own, with dots.
void take_secrets(const Node& map, const std::string& prefix,
                  std::map<std::string, crypto::Secret, std::less<>>& values,
                  const std::function<void(Place, std::string)>& refuse) {
  for (const Entry& entry : map.entries) {
    const std::string name = prefix + entry.key, shown = "\"" + printable(name) + "\"";
    if (!entry.value.entries.empty()) {
      take_secrets(entry.value, name + ".", values, refuse);
    } else if (entry.value.kind != Node::Kind::scalar || entry.value.text.size() > kMaxSecretBytes) {
      refuse(entry.place, shown + ": expected a text of at most 64 KiB, in quotes if it begins with a sign");
    } else if (!values.emplace(name, crypto::Secret(std::string_view(entry.value.text))).second) {
      refuse(entry.place, shown + " is given twice, nested and with dots");
    }
  }
}

std::unique_ptr<SecretProvider> open_secret_file(const std::string& path, const Surroundings& around,
                                                 Problems& problems) {
  auto refuse = [&](Place place, std::string message) {
    problems.push_back({Severity::error, path, place, "", std::move(message), "", "", ""});
  };
  if (!path.starts_with('/')) {
    refuse({}, "secretfile:// needs an absolute path: secretfile:///etc/kith/secrets.yaml");
    return nullptr;
  }
  if (around.is_exposed(path)) {
    refuse({}, std::string("secret file: ") + kExposed);
    return nullptr;
  }
  auto text = around.files->read(path, kMaxSecretFileBytes);
  if (!text) {
    refuse({}, "secret file: " + text.error().message());
    return nullptr;
  }
  Problems in_file;
  YamlDocument document = parse_yaml(*text, path, in_file);
  // A syntax error may quote the text, and the text is secret.
  for (Problem& problem : in_file)
    if (problem.message.starts_with("not YAML")) problem.message = "not readable as YAML pairs";
  const Entry* top = document.root.find("secrets");
  if (!has_errors(in_file) &&
      (document.root.entries.size() != 1 || !top || top->value.kind != Node::Kind::map))
    in_file.push_back({.file = path,
                       .place = document.root.place,
                       .message = "expected one key `secrets:` with pairs of name and value under it"});
  if (has_errors(in_file)) explain_errors(*text, path, in_file);
  crypto::wipe({reinterpret_cast<uint8_t*>(text->data()), text->size()});
  problems.insert(problems.end(), in_file.begin(), in_file.end());
  if (has_errors(in_file)) return nullptr;

  std::map<std::string, crypto::Secret, std::less<>> values;
  const size_t problems_before = problems.size();
  take_secrets(top->value, "", values, refuse);
  if (problems.size() > problems_before) return nullptr;
  return std::make_unique<SecretFile>(path, std::move(values));
}

}  // namespace

std::unique_ptr<SecretProvider> open_secret_provider(const std::string& url, const Surroundings& around,
                                                     Problems& problems) {
  auto refuse = [&](std::string message) -> std::unique_ptr<SecretProvider> {
    problems.push_back({Severity::error, "secret provider", {}, "", std::move(message), "", "", ""});
    return nullptr;
  };
  size_t end = url.find("://");
  if (end == std::string::npos) {
    return refuse("expected a URL such as secretfile:///etc/kith/secrets.yaml, env:// or credentials://");
  }
  std::string scheme = lower(url.substr(0, end));
  std::string rest = url.substr(end + 3);
  if (scheme == "secretfile") return open_secret_file(rest, around, problems);
  if (scheme == "env") {
    if (!std::all_of(rest.begin(), rest.end(), [](char c) { return is_alnum(c) || c == '_'; })) {
      return refuse("env:// takes the beginning of variable names, letters, digits and '_': env://MYAPP_");
    }
    return std::make_unique<EnvironmentSecrets>(rest.empty() ? "KITH_SECRET_" : rest, around);
  }
  if (scheme == "credentials") {
    if (rest.empty()) rest = around.env("CREDENTIALS_DIRECTORY").value_or("");
    if (rest.empty()) return refuse("credentials:// needs CREDENTIALS_DIRECTORY, which systemd sets");
    return std::make_unique<CredentialFiles>(rest, *around.files);
  }
  // Only the scheme is named: the rest of such URLs may hold a token.
  return refuse("unknown kind \"" + printable(scheme, 40) +
                "\"; use secretfile://, env://, credentials://, hashivault://, awssecretsmanager://, "
                "azurekeyvault://, conjur://, cyberarkccp:// or delinea://");
}

Result<crypto::Secret> find_secret(SecretProvider& provider, std::string_view text, std::string_view* key) {
  if (key != nullptr) *key = text;
  auto whole = provider.find(text);
  if (whole || whole.error().code() != Code::not_found) return whole;
  size_t dot = text.find('.');
  if (dot == std::string_view::npos || dot + 1 == text.size()) return whole;
  auto part = provider.find(text.substr(dot + 1));
  if (key != nullptr) *key = text.substr(dot + 1);
  return part || part.error().code() != Code::not_found ? part : whole;
}

std::optional<std::string_view> text_in_brackets(std::string_view value) {
  value = trim_space(value);
  if (value.size() < 3 || !value.starts_with('<') || !value.ends_with('>') ||
      value.find_first_of("<>\n", 1) != value.size() - 1)
    return std::nullopt;
  return value.substr(1, value.size() - 2);
}

std::optional<std::string_view> secret_reference(std::string_view value, bool is_wide) {
  if (value.size() < 3 || !value.starts_with('<') || !value.ends_with('>')) return std::nullopt;
  std::string_view name = value.substr(1, value.size() - 2);
  bool plain = std::all_of(name.begin(), name.end(), [is_wide](char c) {
    return is_alnum(c) || c == '_' || c == '-' || c == '.' || c == ':' || c == '/' || c == '@' ||
           (is_wide && (c == '+' || c == '='));
  });
  if (!plain || name.size() > (is_wide ? 2048 : 256)) return std::nullopt;
  return name;
}

std::optional<std::string_view> reference_with_blanks(std::string_view value) {
  std::string joined(value);
  std::ranges::replace(joined, ' ', '_');
  if (!secret_reference(joined, true) || value.starts_with("< ") || value.ends_with(" >"))
    return std::nullopt;
  return value.substr(1, value.size() - 2);
}

std::optional<std::string_view> reference_for(const SecretProvider* provider, std::string_view value) {
  if (!value.starts_with('<')) return std::nullopt;
  // A distinguished name, such as <CN=Kith CA>, stays a plain value.
  if (provider != nullptr && provider->has_blanks_in_names() && value.find('=') == std::string_view::npos)
    return reference_with_blanks(value);
  return secret_reference(value, provider != nullptr && provider->has_wide_names());
}

}  // namespace kith::config
