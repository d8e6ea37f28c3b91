// Azure Key Vault: a reference is a secret's name. As in Azure's SDKs, the first request has no token, and
// the vault's challenge says which resource a token has to be for. So the sovereign clouds need no setting.
#include <algorithm>

#include "app/secrets/secret_store.h"
#include "app/secrets/service_client.h"
#include "base/text.h"
#include "base/text_search.h"
#include "cloud/entra_token.h"
#include "http/challenge.h"
#include "platform/wall_clock.h"

namespace kith::app {
namespace {

// The newest first. Sovereign clouds lag by months and Azure Stack by years, and all read a secret alike.
constexpr std::string_view kKeyVaultVersions[] = {"2025-07-01", "7.4", "2016-10-01"};

bool refuses_key_vault_version(const cloud::BlockingResponse& response) {
  return response.status == 400 &&
         icontains(find_string(object_at(response.object, "error"), "message"), "version");
}

bool is_key_vault_name(std::string_view name) {
  const auto fits = [](char c) { return is_letter_or_digit(c) || c == '-'; };
  return !name.empty() && std::ranges::all_of(name, fits);
}

config::Surroundings with_authority_host(config::Surroundings around, const std::string& host) {
  if (host.empty()) return around;
  around.env = [host, env = around.env](const std::string& name) {
    return name == "AZURE_AUTHORITY_HOST" ? std::optional(host) : env(name);
  };
  return around;
}

class KeyVault final : public SecretStore {
 public:
  KeyVault(const ProviderUrl& url, const config::Surroundings& around)
      : host_(lower(url.authority.substr(0, url.authority.find(':')))),
        client_("Azure Key Vault", url.authority, {}, with_authority_host(around, url.get("entraIDHost"))) {
    identity_.tenant_id = url.get("tenantID");
    identity_.client_id = url.get("clientID");
    identity_.client_secret = crypto::Secret(std::string_view(url.get("clientSecret")));
  }

  // No name in a vault has a dot, so what stands before one is a namespace.
  Location locate(std::string_view name) const override {
    return {std::string(name.substr(name.rfind('.') + 1)), ""};
  }

  Result<crypto::Secret> read(const std::string& document) override {
    if (!is_key_vault_name(document))
      return Error(Code::not_found, "a name in Azure Key Vault has only letters, digits and hyphens");
    KITH_TRY(const cloud::BlockingResponse response, get(document));
    if (response.status == 200 && find(response.object, "value") != nullptr)
      return crypto::Secret(find_string(response.object, "value"));
    const json::object& error = object_at(response.object, "error");
    std::string reason(find_string(object_at(error, "innererror"), "code"));
    if (reason.empty()) reason = find_string(error, "code");
    if (reason == "SecretDisabled") {
      reason = "the secret is disabled";
    } else if (const std::string_view message = find_string(error, "message"); !message.empty()) {
      reason.append(reason.empty() ? "" : ": ").append(message);
    }
    return client_.refusal(response.status, document, reason,
                           response.status == 403 || response.status == 404);
  }

 private:
  std::string path_of(const std::string& secret) const {
    return ("/secrets/" + secret + "/?api-version=").append(kKeyVaultVersions[version_]);
  }

  // Whether the request is worth making again, in the version before.
  bool falls_back(const cloud::BlockingResponse& response) {
    if (!refuses_key_vault_version(response) || version_ + 1 == std::size(kKeyVaultVersions)) return false;
    ++version_;
    return true;
  }

  Result<cloud::BlockingResponse> get(const std::string& secret) {
    for (;;) {
      KITH_TRY(cloud::BlockingResponse response,
               client_.get(path_of(secret), [&] { return log_in(secret); }));
      if (!falls_back(response)) return response;
    }
  }

  Result<cloud::AccessToken> log_in(const std::string& secret) {
    if (identity_.scope.empty()) {
      KITH_TRY(identity_.scope, ask_for_scope(secret));
    }
    KITH_TRY(const cloud::AccessToken token,
             cloud::fetch_entra_token(client_.around(), identity_, platform::system_time()));
    return as_bearer(token);
  }

  // A host that could name any resource would be given this node's token for another service.
  Result<std::string> ask_for_scope(const std::string& secret) {
    KITH_TRY(const cloud::BlockingResponse response, client_.send({.url = path_of(secret)}));
    const std::string challenge = http::challenge_of(response.headers);
    const std::string resource = http::challenge_parameter(challenge, "resource");
    std::string scope =
        resource.empty() ? http::challenge_parameter(challenge, "scope") : resource + "/.default";
    const Result<http::Url> url = http::parse_url(scope);
    if (response.status != 401 || !url)
      return Error(Code::unavailable, client_.name() + " responded with " + std::to_string(response.status) +
                                          " and no challenge to log in");
    if (host_ != url->host && !host_.ends_with("." + url->host))
      return Error(Code::unavailable, client_.name() + " asks for a token of another domain: " + url->host);
    return scope;
  }

  const std::string host_;
  ServiceClient client_;
  cloud::EntraIdentity identity_;
  size_t version_ = 0;  // in kKeyVaultVersions
};

}  // namespace

Result<std::unique_ptr<SecretStore>> open_key_vault(const ProviderUrl& url,
                                                    const config::Surroundings& around) {
  KITH_TRY_VOID(url.check_names({"clientID", "clientSecret", "tenantID", "entraIDHost"}));
  if (!ServiceClient::is_address(url.authority) || !url.path.empty())
    return Error(Code::invalid, "expected azurekeyvault://VAULT.vault.azure.net");
  // An unset variable in the URL must not make the node fall back to the machine's identity.
  if (url.parameters.contains("clientSecret")) KITH_TRY_VOID(url.require({"clientSecret"}));
  return std::unique_ptr<SecretStore>(std::make_unique<KeyVault>(url, around));
}

}  // namespace kith::app
