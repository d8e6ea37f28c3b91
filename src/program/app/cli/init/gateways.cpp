#include "app/cli/init/gateways.h"

#include <algorithm>

#include "app/cli/init/company.h"
#include "app/cli/init/protect.h"
#include "app/cli/init/site.h"

namespace kith::app {
namespace {

bool names_one_of(const Interview& interview, const std::vector<const InitFlag*>& flags) {
  return std::ranges::any_of(flags,
                             [&interview](const InitFlag* flag) { return !interview.given(*flag).empty(); });
}

bool names_models(const Interview& interview) {
  return models_setup() != nullptr && names_one_of(interview, models_setup()->flags);
}

// Returns the connector's name.
Result<std::string> plan_gateway_login(Interview& interview, InitPlan& plan, const http::Url& url) {
  KITH_TRY(std::string provider, interview.offer(kProviderFlag, [](const std::string& value) {
    return value == "own" ? Result<void>() : check_provider_type(value);
  }));
  if (provider == "own") {
    plan_own_users(url, plan);
  } else if (provider.empty()) {
    plan.has_own_users = true;
    plan.admin_keys = {"connector: staff", "roleClaim: groups"};
    plan.blocks = "connectors:\n  - { name: staff, type: local, enabled: true, ownUsers: {} }\n";
  } else {
    KITH_TRY_VOID(plan_provider(interview, plan, provider));
  }
  if (plan.has_models && provider != "own") plan.blocks += "account: {}\n";
  return plan.has_own_users ? std::string("staff") : provider;
}

Result<void> plan_gateways(Interview& interview, FirstSecrets& secrets, InitPlan& plan, bool has_tools) {
  plan.has_database = true;
  plan.has_clients = true;
  KITH_TRY(const http::Url url, plan_url(interview, plan));
  KITH_TRY(const std::string connector, plan_gateway_login(interview, plan, url));
  std::vector<InitModelProvider> models;
  ToolApps tools;
  if (plan.has_models) {
    KITH_TRY(models, models_setup()->plan(interview, plan, connector));
  }
  if (has_tools) {
    KITH_TRY(tools, plan_tools(interview, secrets, plan));
  }
  KITH_TRY_VOID(plan_site(interview, secrets, plan, url, connector));
  KITH_TRY_VOID(plan.has_own_users ? plan_mail(interview, secrets, plan)
                                   : plan_client_secret(interview, secrets, plan, connector));
  if (plan.has_models) {
    KITH_TRY(const std::string providers, models_setup()->plan_providers(interview, secrets, models));
    plan.blocks += providers;
  }
  if (tools) {
    KITH_TRY(const std::string apps, tools());
    plan.apps += apps;
  }
  return {};
}

Journey models_journey() {
  return {.name = "models",
          .summary = models_setup()->summary,
          .flags = models_setup()->flags,
          .is_chosen = names_models,
          .plan = [](Interview& interview, FirstSecrets& secrets, InitPlan& plan) {
            plan.has_models = true;
            return plan_gateways(interview, secrets, plan, false);
          }};
}

Journey tools_journey() {
  return {.name = "tools",
          .summary = "give agents MCP servers and REST APIs, with a login and approvals",
          .flags = tool_flags(),
          .is_chosen = [](const Interview& interview) { return names_one_of(interview, tool_flags()); },
          .plan =
              [](Interview& interview, FirstSecrets& secrets, InitPlan& plan) {
                plan.has_models = names_models(interview);
                return plan_gateways(interview, secrets, plan, true);
              }};
}

}  // namespace

std::vector<Journey> journeys() {
  std::vector<Journey> all{protect_journey(), company_journey()};
  if (models_setup() != nullptr) all.push_back(models_journey());
  all.push_back(tools_journey());
  return all;
}

}  // namespace kith::app
