#include "app/access/table.h"

#include <algorithm>

#include "base/text.h"
#include "gateway/config.h"
#include "gateway/review/foresight.h"
#include "identity/ldap/names.h"

namespace kith::app {
namespace {

namespace review = gateway::review;

bool is_asked_about(const KnownPerson& person, const std::string& connector, const std::string& folded_user) {
  const auto is_theirs = [&connector](const review::Login& one) {
    return one.user() != nullptr && one.user()->connector == connector;
  };
  if (!connector.empty() && person.connector != connector && std::ranges::none_of(person.logins, is_theirs))
    return false;
  const auto is_meant = [&](const std::string& name) {
    return identity::ldap::fold_case(name) == folded_user;
  };
  return folded_user.empty() || is_meant(person.subject) || is_meant(person.name) || is_meant(person.email);
}

// A member has a role in the team, or a user path within it.
void keep_members(std::vector<KnownPerson>& people, const std::vector<review::Resource>& resources,
                  const std::string& team) {
  std::vector<std::function<bool(const review::Login&)>> tests;
  for (const review::Resource& one : resources) {
    if (one.kind == review::Kind::role)
      tests.emplace_back([judge = one.judge_of({team})](const review::Login& login) {
        return judge(login).front().outcome == review::Outcome::allow;
      });
    if (one.user_path)
      tests.emplace_back([&one, &team](const review::Login& login) {
        const std::string path = one.user_path(login);
        return !path.empty() && gateway::path_under(path, team, gateway::Case::counts);
      });
  }
  std::erase_if(people, [&tests](const KnownPerson& person) {
    const auto is_passed = [&person](const auto& test) {
      return std::ranges::any_of(person.logins, std::cref(test));
    };
    return person.who != KnownPerson::Who::user || std::ranges::none_of(tests, is_passed);
  });
}

// For a team it has only that team's roles.
std::vector<review::Resource> resources_for(const AccessRules& rules, const std::string& team) {
  std::vector<review::Resource> resources = all_resources(rules);
  if (team.empty()) return resources;
  for (review::Resource& one : resources)
    if (one.kind == review::Kind::role)
      std::erase_if(one.parts, [&team](const auto& part) { return part != team; });
  std::erase_if(resources,
                [](const auto& one) { return one.kind == review::Kind::role && one.parts.empty(); });
  return resources;
}

// People also ask by the name that their client shows. A server's own names may begin with its prefix too, so
// both readings are answered unless the configuration knows one.
review::Names parts_meant_by(const review::Resource& resource, const std::string& asked) {
  const std::string other = resource.part_shown_as ? resource.part_shown_as(asked) : "";
  if (other.empty() || other == asked || resource.parts.contains(asked)) return {asked};
  if (resource.parts.contains(other)) return {other};
  return {asked, other};
}

}  // namespace

Result<std::unique_ptr<AccessTable>> AccessTable::open(const PeopleSources& sources, AccessRules rules,
                                                       const AccessQuestion& question) {
  auto table = std::make_unique<AccessTable>();
  table->rules_ = std::move(rules);
  const gateway::Routes& routes = *table->rules_.routes;
  const std::vector<review::Resource> resources = resources_for(table->rules_, question.team);
  for (const review::Resource& one : resources) {
    if ((!question.kind.empty() && question.kind != name_of(one.kind)) ||
        (!question.name.empty() && question.name != one.name))
      continue;
    review::Names parts(one.parts.begin(), one.parts.end());
    if (!question.part.empty()) {
      const bool takes_any = one.kind != review::Kind::role && one.kind != review::Kind::client;
      if (!takes_any && !one.parts.contains(question.part))
        return Error(Code::not_found, one.name + " has no part " + printable(question.part));
      if (one.kind == review::Kind::app && !one.parts.contains(question.part) &&
          !review::is_request(question.part))
        return Error(Code::invalid, "the part of an app is a path such as /admin, or a method and a path");
      parts = parts_meant_by(one, question.part);
    }
    table->columns_.push_back({one.kind, one.name, parts, one.judge_of(parts)});
  }
  if (table->columns_.empty() && !question.name.empty())
    return Error(Code::not_found, "nothing that people use has the name " + printable(question.name));
  if (!question.connector.empty() &&
      identity::find_settings(routes.config.connectors, question.connector) == nullptr)
    return Error(Code::not_found, "there is no connector " + printable(question.connector));

  std::vector<KnownPerson>& people = table->people_;
  KITH_TRY(people, known_people(sources, routes));
  const std::string user = identity::ldap::fold_case(question.user);
  std::erase_if(people,
                [&](const KnownPerson& one) { return !is_asked_about(one, question.connector, user); });
  if (!question.team.empty()) keep_members(people, resources, question.team);
  if (people.empty() && !user.empty())
    return Error(Code::not_found, "no user is known as " + printable(question.user));
  std::erase_if(people, [&question](const KnownPerson& one) { return one.position <= question.after; });
  return table;
}

const std::string& AccessTable::read_person(const std::function<void(const AccessRow&)>& visit) {
  const KnownPerson& person = people_[next_++];
  for (const Column& column : columns_) {
    std::vector<review::Answer> answers = answers_for(person, column.judge, column.parts.size());
    for (size_t i = 0; i < answers.size(); ++i) {
      review::Answer& answer = answers[i];
      if (answer.outcome == review::Outcome::deny) continue;
      if (person.who == KnownPerson::Who::unseen && answer.outcome == review::Outcome::allow)
        answer = review::unknown("whoever can log in there is allowed");
      visit({name_of(person.who), person.connector, person.subject, person.name, person.email,
             name_of(column.kind), column.name, column.parts[i],
             answer.outcome == review::Outcome::allow ? "allow" : "unknown", answer.note});
    }
  }
  return person.position;
}

}  // namespace kith::app
