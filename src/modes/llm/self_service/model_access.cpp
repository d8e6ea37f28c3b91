#include "modes/llm/self_service/model_access.h"

#include <algorithm>

#include "gateway/review/foresight.h"
#include "gateway/user_apps.h"
#include "modes/llm/personal/person.h"
#include "modes/llm/routing/plan.h"
#include "modes/llm/serving/endpoints.h"

namespace kith::modes::llm {
namespace {

namespace review = gateway::review;

struct ModelJudge {
  const NodeServices& node;
  const gateway::App& app;
  std::shared_ptr<const Catalog> catalog;
  const gateway::AccountPage* page = nullptr;
  const gateway::AccessSource* issuer = nullptr;

  const SelfServiceConfig& service() const { return node.config->self_service; }

  review::Answer gets_credential(const review::Login& login) const {
    if (!service().enabled || login.user() == nullptr) return {};
    if (node.rows != nullptr && page != nullptr && page->serves_users_of(login.user()->connector))
      return review::allowed();
    return issuer != nullptr ? issuer->foresee_token(service().login_app, login).is_issued : review::Answer();
  }

  // The first terms that hold apply, so a doubt about any before them counts.
  std::optional<review::Answer> doubt_about_terms(const review::Login& login) const {
    const review::Foresight foresight{login};
    for (const KeyTerms& terms : service().terms) {
      if (auto doubt = foresight.doubt_about(terms.policy)) return doubt;
      if (gateway::rules_allow(terms.policy, foresight.claims()))
        return foresight.doubt_about(terms.user_path);
    }
    return std::nullopt;
  }

  // Such a token has other claims than a login.
  review::Answer by_providers_token(const review::Login& login) const {
    for (const gateway::PolicyConfig& policy : app.config.policies)
      if (login.user() != nullptr && login.known &&
          std::ranges::count(policy.idps, login.user()->connector) > 0)
        return review::unknown("it depends on the token of another issuer");
    return {};
  }

  std::string user_path(const review::Login& login) const {
    if (gets_credential(login).outcome == review::Outcome::deny || doubt_about_terms(login)) return "";
    const Result<Person> person = person_of(service(), *login.user(), node.rows, WallTime());
    return person ? person->caller.user_path : "";
  }

  std::vector<review::Answer> judge(const Strings& models, const review::Login& login) const {
    std::vector answers(models.size(), by_providers_token(login));
    const review::Answer credential = gets_credential(login);
    if (credential.outcome == review::Outcome::deny) return answers;
    if (const auto doubt = doubt_about_terms(login)) return std::vector(models.size(), *doubt);
    const Result<Person> person = person_of(service(), *login.user(), node.rows, WallTime());
    if (!person) return answers;
    const Planner planner(*node.config, *catalog, &person->caller, person->caller.user_path);
    for (size_t i = 0; i < models.size(); ++i) {
      Plan plan;
      const bool is_refused =
          planner.make({.model = models[i], .takes_fallback_rules = false}, plan).has_value();
      if (!is_refused) answers[i] = credential;
      if (is_refused && !plan.newcomers.empty())
        answers[i] = review::unknown("a provider has yet to list its models");
    }
    return answers;
  }
};

// A call may name a model that its provider does not list, and patterns stand for those.
std::set<std::string> named_models(const LlmConfig& config, const Catalog& catalog) {
  const NameSet listed = all_model_names(catalog, config);
  std::set<std::string> names(listed.begin(), listed.end());
  Strings patterns(1, "*");
  std::set<Strings> lists;
  for (const KeyTerms& terms : config.self_service.terms) lists.insert(terms.models.value_or(Strings()));
  for (const auto& [team, models] : *catalog.team_models.items) lists.insert(models);
  for (const Strings& list : lists) {
    for (const std::string& model : list) {
      if (model.find('*') == std::string::npos || model.find('/') != std::string::npos) {
        names.insert(model);
      } else {
        patterns.push_back(model);
      }
    }
  }
  for (const auto& [name, provider] : *catalog.providers.items)
    for (const std::string& pattern : patterns)
      if (provider.problem.empty()) names.insert(std::string(name).append("/").append(pattern));
  return names;
}

}  // namespace

void ModelAccess::add_resources(const gateway::Routes& routes, const gateway::App& app,
                                std::vector<review::Resource>& out) const {
  ModelJudge judge{node_, app, node_.catalogs.current(), gateway::find_account_page(routes.config)};
  for (const gateway::App& other : routes.apps)
    if (other.mode->token_issuer() != nullptr) judge.issuer = other.mode->access_source();
  const auto judge_of = [judge](const Strings& models) -> review::Judge {
    return std::bind_front(&ModelJudge::judge, judge, models);
  };
  out.push_back({.kind = review::Kind::model,
                 .name = std::string(LlmConfig::kType),
                 .parts = named_models(*node_.config, *judge.catalog),
                 .depends_on = Strings(1, judge.service().login_app),
                 .judge_of = judge_of,
                 .user_path = std::bind_front(&ModelJudge::user_path, judge)});
}

}  // namespace kith::modes::llm
