
#include "modes/llm/self_service/overview.h"
#include "modes/llm/admin/personal_routes.h"
#include "modes/llm/serving/endpoints.h"

namespace kith::modes::llm {
namespace {

constexpr std::string_view kKeyPlaceholder = "YOUR_KEY";

std::string gateway_address(const LlmConfig& llm, const gateway::RequestContext& context) {
  std::string address = llm.self_service.url;
  const bool has_host = !llm.hosts.empty() && !llm.hosts.front().empty();
  if (address.empty())
    address = (has_host ? context.client.scheme + "://" + llm.hosts.front() : context.client.origin()) +
              llm.base_path;
  return address.substr(0, address.find_last_not_of('/') + 1);
}

}  // namespace

runtime::Task<json::object> describe_person(const gateway::AccountUser& user, const NodeServices& node,
                                            Metering& meter, const Person& person) {
  const auto describe = [&meter, &person] { return describe_spending(meter, person.caller); };
  auto describing = runtime::run_on<json::object>(user.node.ports.loop, meter.plane().ports().loop, describe);
  json::object shown = co_await std::move(describing);
  std::shared_ptr<const Catalog> catalog;
  node.catalogs.refresh(catalog);
  const Strings models = usable_models(*node.config, *catalog, person.caller);
  shown["models"] = json::array(models.begin(), models.end());
  shown["clients"] = client_settings(*node.config, user.context, std::string(kKeyPlaceholder));
  co_return shown;
}

json::array client_settings(const LlmConfig& llm, const gateway::RequestContext& context,
                            const std::string& key) {
  const std::string address = gateway_address(llm, context);
  json::array clients;
  const auto add = [&clients](std::string_view name, const std::string& settings) {
    json::object client;
    client["name"] = name;
    client["settings"] = settings;
    clients.emplace_back(std::move(client));
  };
  add("Claude Code", "export ANTHROPIC_BASE_URL=" + address + "\nexport ANTHROPIC_AUTH_TOKEN=" + key + "\n");
  if (!llm.self_service.login_app.empty() && key == kKeyPlaceholder)
    add("Claude Code, without a key",
        "# In the shell\nkith login " + address +
            "\n\n# In ~/.claude/settings.json\n{\n  \"apiKeyHelper\": \"kith token " + address +
            "\",\n  \"env\": { \"ANTHROPIC_BASE_URL\": \"" + address + "\" }\n}\n");
  add("Codex", "# In the shell\nexport KITH_API_KEY=" + key +
                   "\n\n# In ~/.codex/config.toml\nmodel_provider = \"kith\"\n\n[model_providers.kith]\nname "
                   "= \"Kith\"\nbase_url = \"" +
                   address + "/v1\"\nenv_key = \"KITH_API_KEY\"\nwire_api = \"responses\"\n");
  add("OpenAI's SDKs and compatible clients",
      "export OPENAI_BASE_URL=" + address + "/v1\nexport OPENAI_API_KEY=" + key + "\n");
  return clients;
}

}  // namespace kith::modes::llm
