#include "modes/llm/keys_cloud.h"

#include "cloud/credential_file.h"
#include "cloud/google_token.h"
#include "config/level_rules.h"
#include "config/values.h"
#include "http/keys.h"
#include "modes/llm/routing/cloud_identity.h"
#include "modes/llm/routing/cloud_settings.h"

namespace kith::modes::llm {
namespace {

config::Codec<crypto::Secret> google_credentials() {
  config::Codec<crypto::Secret> codec = config::secret("the path of a credentials file, or its JSON");
  codec.read = [read = codec.read](config::Reader& reader, const config::Node& node, crypto::Secret& out) {
    read(reader, node, out);
    if (out.empty() || cloud::is_inline_credentials(out.reveal_text())) return;
    const std::string path = reader.absolute(std::string(out.reveal_text()));
    out = crypto::Secret(std::string_view(path));
  };
  return codec;
}

}  // namespace

config::Keys<CloudConfig> cloud_keys() {
  using C = CloudConfig;
  using config::key;
  return {
      key("region", &C::region, config::text("a region", 128),
          "For bedrock: the region, such as eu-central-1."),
      key("profile", &C::profile, config::text("a profile", 256),
          "For bedrock: the profile of AWS's shared files to sign with, in place of the node's identity."),
      key("role_arn", &C::role_arn, config::text("the ARN of a role", 2048),
          "For bedrock: a role to assume, such as one in another account."),
      key("external_id", &C::external_id, config::text("an external id", 1224),
          "The external id that the trust policy of role_arn asks for."),
      key("project", &C::project, config::text("a project", 128), "For vertex: the id of the project."),
      key("location", &C::location, config::text("a location", 128),
          "For vertex: the location, such as europe-west4 or global."),
      key("credentials", &C::credentials, google_credentials(),
          "For vertex: the path of a service account's file, or its JSON. By default the workload's "
          "identity."),
      key("auth", &C::auth, config::choice<std::string>({{"entra", "entra"}}),
          "For azure: calls it with tokens of Entra ID. tenant_id, client_id and client_secret each imply "
          "it."),
      key("tenant_id", &C::tenant_id, config::text("a tenant", 256),
          "The tenant at Entra ID. By default AZURE_TENANT_ID."),
      key("client_id", &C::client_id, config::text("a client", 256),
          "The application or the managed identity. By default AZURE_CLIENT_ID."),
      key("client_secret", &C::client_secret, config::secret("a client secret"),
          "The application's secret. By default AZURE_CLIENT_SECRET, else the workload's identity is used."),
      key("scope", &C::scope, config::text("a scope", 256),
          "The scope of the tokens of Entra ID. By default that of Azure's AI services."),
      key("token_url", &C::token_url, http::url(),
          "For vertex and Entra ID: where tokens are fetched, if not at the usual address.")};
}

void check_cloud(config::Reader& reader, const std::string& path, const ProviderConfig& provider) {
  if (const auto mistake = find_cloud_mistake(provider))
    return reader.error_at(path + "." + mistake->key, mistake->message);
  if (const std::string change = identity_change(reader.around(), provider); !change.empty()) {
    reader.note_change(config::change_by("cloud_identity_as_sdks", path, change));
    if (!cloud::follows_sdks(reader.around()))
      reader.warn_at(path, "from the compatibility level 0.4, as in the cloud's SDKs, " + change);
  }
  if (provider.cloud.credentials.empty()) return;
  const std::string given(provider.cloud.credentials.reveal_text()), here = path + ".credentials";
  const bool is_file = !cloud::is_inline_credentials(given);
  const Result<std::string> text = is_file ? cloud::read_credential(reader.around(), given) : given;
  // The reason has the path, which may be a key that was meant to be JSON.
  if (!text) return reader.error_at(here, "is neither JSON nor the path of a file that can be read");
  if (const auto type = cloud::check_google_credentials(*text); !type)
    return reader.error_at(here, type.error().message());
  if (is_file && text->find("\"private_key\"") != std::string::npos && reader.around().is_exposed(given))
    reader.warn_at(here, config::kExposed);
}

}  // namespace kith::modes::llm
