// The parts of the journeys Models and Tools, which go with each other and with any login and applications.
#pragma once

#include "app/cli/init/journey.h"

namespace kith::app {

std::vector<const InitFlag*> model_flags();
struct InitModelProvider {
  std::string name, type, base_url;
};
// Takes those flags, and appends `llm` to the plan's blocks. `connector` is the type of the login.
Result<std::vector<InitModelProvider>> plan_models(Interview& interview, InitPlan& plan,
                                                   std::string_view connector);
// Gets their API keys, and returns the block `providers`.
Result<std::string> plan_model_providers(Interview& interview, FirstSecrets& secrets,
                                         const std::vector<InitModelProvider>& providers);

std::vector<const InitFlag*> tool_flags();
// Takes those flags, and returns items of `apps`.
Result<std::string> plan_tools(Interview& interview, FirstSecrets& secrets, InitPlan& plan);

}  // namespace kith::app
