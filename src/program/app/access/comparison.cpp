#include "app/access/comparison.h"

#include <algorithm>

#include "base/in_words.h"
#include "base/pattern.h"
#include "gateway/acting/config.h"
#include "gateway/config.h"
#include "identity/factors/settings.h"
#include "state/rows.h"
#include "users/factor_rows.h"
#include "users/own/own_directory.h"
#include "users/own/own_service.h"

namespace kith::app {
namespace {

namespace review = gateway::review;
using Who = KnownPerson::Who;

constexpr size_t kMaxAccessChanges = 1000, kMaxUsersOfChange = 100;  // so that a response stays readable
constexpr size_t kMaxNamedInText = 3;
// Bounds people times parts in a change of people, for which somebody waits in a dialog. People with the same
// groups cannot share a verdict, since a rule may name one of them.
constexpr size_t kMaxComparedCells = 50'000, kMinComparedPeople = 20;

// Names how an answer changes. The response lists the changes in this order.
enum class Shift : uint8_t { loses, gains, may_lose, may_gain, may_differ, other_tokens };

struct ComparedResource {
  review::Kind kind = review::Kind::app;
  std::string name;
  review::Names parts;
  review::Judge before, after;
  std::function<std::string(const review::Login&)> team_before, team_after;
  bool is_edited = false;
};

std::vector<ComparedResource> pair_resources(const ProposedAccess& proposed) {
  std::map<std::pair<review::Kind, std::string>, std::pair<review::Resource, review::Resource>> pairs;
  for (const review::Resource& one : all_resources(proposed.before)) pairs[{one.kind, one.name}].first = one;
  for (const review::Resource& one : all_resources(proposed.after)) pairs[{one.kind, one.name}].second = one;
  const auto is_edited = [&proposed](const std::string& app) { return proposed.edits.apps.contains(app); };
  std::vector<ComparedResource> resources;
  for (auto& [key, pair] : pairs) {
    auto& [before, after] = pair;
    ComparedResource& one = resources.emplace_back();
    std::tie(one.kind, one.name) = key;
    std::ranges::set_union(before.parts, after.parts, std::back_inserter(one.parts));
    if (before.judge_of) one.before = before.judge_of(one.parts);
    if (after.judge_of) one.after = after.judge_of(one.parts);
    one.team_before = before.team_of;
    one.team_after = after.team_of;
    one.is_edited = proposed.edits.has_other_documents || is_edited(one.name) ||
                    before.depends_on != after.depends_on || std::ranges::any_of(after.depends_on, is_edited);
  }
  return resources;
}

bool have_same_claims(const review::Login& one, const review::Login& other) {
  if (one.user() == nullptr || other.user() == nullptr) return true;
  return std::ranges::equal(one.user()->claims, other.user()->claims, [](const auto& a, const auto& b) {
    return a.first == b.first && (a.second.values == b.second.values || a.first.starts_with("kith."));
  });
}

std::optional<Shift> shift_between(review::Outcome before, review::Outcome after, Who who, bool is_edited) {
  const bool is_sure = before != review::Outcome::unknown && after != review::Outcome::unknown;
  if (before == after) return !is_sure && is_edited ? std::optional(Shift::may_differ) : std::nullopt;
  if (is_sure && who != Who::unseen) return after > before ? Shift::gains : Shift::loses;
  return after > before ? Shift::may_gain : Shift::may_lose;
}

// For somebody who is allowed before and after, but maybe from other addresses.
std::optional<Shift> shift_of_networks(const review::Answer& before, const review::Answer& after) {
  if (before.networks == after.networks) return std::nullopt;
  if (before.networks.empty()) return Shift::may_lose;
  return after.networks.empty() ? Shift::may_gain : Shift::may_differ;
}

// Beside the models that have parts of their own, a pattern stands only for the rest.
std::string models_in_words(const ComparedResource& resource, const std::string& part) {
  if (!part.ends_with('*')) return "the model " + part;
  const auto is_listed_match = [&part](const std::string& other) {
    return other.find('*') == std::string::npos && matches_pattern(part, other);
  };
  if (std::ranges::none_of(resource.parts, is_listed_match)) return "the models " + part;
  const size_t slash = part.find('/');
  if (slash + 2 == part.size()) return "the unlisted models of " + part.substr(0, slash);
  return "the unlisted models " + part;
}

std::string thing_in_words(const ComparedResource& resource, const std::string& part) {
  const std::string& name = resource.name;
  switch (resource.kind) {
    case review::Kind::app: return part == "/" ? name : name + " at " + part;
    case review::Kind::client: return "the client " + name;
    case review::Kind::model: return models_in_words(resource, part);
    case review::Kind::role: return "the role " + name + (part.empty() ? "" : " in " + part);
    case review::Kind::tool: break;
  }
  if (part == "*") return (resource.parts.size() > 1 ? "the other tools of " : "the tools of ") + name;
  return (part.ends_with('*') ? "the tools " : "the tool ") + part + " of " + name;
}

using ActingLists = std::map<std::string, gateway::ActsAsUser>;  // by the app's name

ActingLists acting_lists(const AccessRules& rules) {
  ActingLists lists;
  for (const gateway::AppConfig& app : rules.routes->config.apps)
    if (const gateway::ActsAsUser* list = gateway::find_acts_as_user(app)) lists[app.name] = *list;
  return lists;
}

// Lists what the apps may call by `lists` and not by `others`. The people's rows do not show it where they
// have the same access without the app. models_name: of the resource that has the models.
void list_app_changes(json::array& out, const ActingLists& lists, ActingLists others, const std::string& verb,
                      const std::string& models_name) {
  for (const auto& entry : lists) {
    const auto add = [&](review::Kind kind, const std::string& name, const std::string& part) {
      ComparedResource resource;
      resource.kind = kind;
      resource.name = name;
      out.push_back(json::object{
          {"kind", name_of(kind)},
          {"name", name},
          {"part", part},
          {"change", verb},
          {"who", "app"},
          {"app", entry.first},
          {"count", 0},
          {"users", json::array()},
          {"note", ""},
          {"text", "the app " + entry.first + " " + verb + " " + thing_in_words(resource, part)}});
    };
    const gateway::ActsAsUser& other = others[entry.first];
    for (const std::string& model : entry.second.models) {
      const auto covers = [&model](const std::string& pattern) { return matches_pattern(pattern, model); };
      if (std::ranges::none_of(other.models, covers)) add(review::Kind::model, models_name, model);
    }
    for (const std::string& server : entry.second.servers)
      if (std::ranges::count(other.servers, server) == 0) add(review::Kind::tool, server, "*");
  }
}

// Collects the people for whom one part changes in the same way.
struct AccessChange {
  struct Key {
    Who who;
    Shift shift;
    size_t resource, part;
    auto operator<=>(const Key&) const = default;
  };
  size_t count = 0;
  std::vector<const KnownPerson*> people;
  std::string note;

  std::string subject_in_words(const Key& key) const {
    const Who who = key.who;
    if (key.shift == Shift::other_tokens) return "callers with a token";
    if (who == Who::anonymous) return "anonymous callers";
    review::Names names;
    for (const KnownPerson* one : people) names.push_back(who == Who::user ? one->name : one->connector);
    if (who == Who::unseen) return "users of " + in_words(names) + " whom Kith has not seen";
    return count > kMaxNamedInText ? std::to_string(count) + " people" : joined(names);
  }

  json::array listed_users() const {
    json::array users;
    for (const KnownPerson* one : people)
      users.push_back(
          json::object{{"connector", one->connector}, {"subject", one->subject}, {"user", one->name}});
    return users;
  }

  // For people who all change from the first of these teams to the second.
  json::object describe_move(const std::pair<std::string, std::string>& teams,
                             const std::string& name) const {
    const std::string text = subject_in_words({Who::user, Shift::loses, 0, 0}) +
                             (count == 1 ? " moves" : " move") + " from the team " + teams.first + " to " +
                             teams.second;
    return {{"kind", name_of(review::Kind::model)},
            {"name", name},
            {"part", ""},
            {"change", "moves"},
            {"who", name_of(Who::user)},
            {"count", count},
            {"users", listed_users()},
            {"note", ""},
            {"text", text}};
  }

  json::object describe(const Key& key, const ComparedResource& resource) const {
    constexpr std::string_view kVerbs[] = {
        "lose", "gain", "may lose", "may gain", "may gain or lose", "may gain or lose"};
    const std::string verb(kVerbs[static_cast<size_t>(key.shift)]);
    const bool is_sure = key.shift <= Shift::gains;
    const std::string& part = resource.parts[key.part];
    const std::string text = subject_in_words(key) + " " + verb +
                             (is_sure && key.who == Who::user && count == 1 ? "s " : " ") +
                             thing_in_words(resource, part) + (note.empty() ? "" : " (" + note + ")");
    return {{"kind", name_of(resource.kind)},
            {"name", resource.name},
            {"part", part},
            {"change", is_sure ? verb + "s" : "unknown"},
            {"who", name_of(key.who)},
            {"count", count},
            {"users", key.who != Who::anonymous ? listed_users() : json::array()},
            {"note", note},
            {"text", text}};
  }
};

class AccessComparison {
 public:
  explicit AccessComparison(const ProposedAccess& proposed)
      : proposed_(proposed), resources_(pair_resources(proposed)) {
    // The table has no row for the clients that call in their own name.
    for (size_t index = 0; index < resources_.size(); ++index) {
      const ComparedResource& resource = resources_[index];
      if (resource.kind != review::Kind::app || !proposed.edits.token_apps.contains(resource.name)) continue;
      for (size_t part = 0; part < resource.parts.size(); ++part)
        changes_.try_emplace({Who::unseen, Shift::other_tokens, index, part});
    }
  }

  // Records how one person's answers change. shown: `before` or `after`, whichever the response names; it
  // outlives the comparison.
  void compare(const KnownPerson& before, const KnownPerson& after, const KnownPerson& shown) {
    const auto has_edited_way = [this](const review::Login& login) {
      return login.user() != nullptr && proposed_.edits.connectors.contains(login.user()->connector);
    };
    const bool is_edited = std::ranges::any_of(after.logins, has_edited_way) ||
                           !std::ranges::equal(before.logins, after.logins, have_same_claims);
    const bool has_other_tokens =
        shown.who == Who::unseen && proposed_.edits.token_connectors.contains(shown.connector);
    if (shown.who == Who::user) ++user_count_;
    for (size_t index = 0; index < resources_.size(); ++index) {
      const ComparedResource& resource = resources_[index];
      if (shown.who == Who::user) compare_teams(resource, before, after);
      const std::vector<review::Answer> was = answers_for(before, resource.before, resource.parts.size());
      std::vector<review::Answer> is = answers_for(after, resource.after, resource.parts.size());
      for (size_t part = 0; part < is.size(); ++part) {
        if (after.has_changed_connector)
          is[part] = both(review::unknown("the connector " + after.connector + " changes"), is[part]);
        auto shift =
            shift_between(was[part].outcome, is[part].outcome, shown.who, is_edited || resource.is_edited);
        if (!shift) shift = shift_of_networks(was[part], is[part]);
        if (!shift && has_other_tokens && is[part].outcome != review::Outcome::deny)
          shift = Shift::other_tokens;
        if (!shift) continue;
        const bool was_unknown = was[part].outcome == review::Outcome::unknown && *shift != Shift::may_differ;
        note({shown.who, *shift, index, part}, shown, (was_unknown ? was : is)[part].note);
      }
    }
  }

  size_t part_count() const {
    size_t count = 0;
    for (const ComparedResource& resource : resources_) count += resource.parts.size();
    return count;
  }

  json::object describe() const {
    json::array alerts, listed;
    if (!lockout_.empty()) alerts.push_back(json::object{{"code", "locks_out_author"}, {"text", lockout_}});
    const ActingLists former = acting_lists(proposed_.before), next = acting_lists(proposed_.after);
    const auto models = std::ranges::find(resources_, review::Kind::model, &ComparedResource::kind);
    const std::string models_name = models != resources_.end() ? models->name : "";
    list_app_changes(listed, former, next, "loses", models_name);
    list_app_changes(listed, next, former, "gains", models_name);
    const size_t total = listed.size() + changes_.size();
    if (listed.size() > kMaxAccessChanges) listed.resize(kMaxAccessChanges);
    for (const auto& [key, change] : changes_) {
      const bool opens =
          key.who == Who::anonymous && (key.shift == Shift::gains || key.shift == Shift::may_gain);
      if (listed.size() == kMaxAccessChanges && !opens) continue;
      json::object shown = change.describe(key, resources_[key.resource]);
      if (opens) alerts.push_back(json::object{{"code", "opens_to_anonymous"}, {"text", shown["text"]}});
      if (listed.size() < kMaxAccessChanges) listed.push_back(std::move(shown));
    }
    const size_t more = total - listed.size();
    json::object described{{"people", user_count_},
                           {"alerts", std::move(alerts)},
                           {"changes", std::move(listed)},
                           {"more", more}};
    // Callers of release 0.5.0 take each of `changes` for a gain or a loss, and no changes for no harm.
    json::array moves;
    for (const auto& [teams, move] : moves_)
      if (moves.size() < kMaxAccessChanges) moves.push_back(move.describe_move(teams, models_name));
    if (!moves.empty()) described["moves"] = std::move(moves);
    return described;
  }

 private:
  void compare_teams(const ComparedResource& resource, const KnownPerson& before, const KnownPerson& after) {
    if (!resource.team_before || !resource.team_after) return;
    const auto team_of = [](const KnownPerson& person, const auto& judge) {
      for (const review::Login& login : person.logins)
        if (std::string team = judge(login); !team.empty()) return team;
      return std::string();
    };
    std::pair teams(team_of(before, resource.team_before), team_of(after, resource.team_after));
    if (teams.first.empty() || teams.second.empty() || teams.first == teams.second) return;
    AccessChange& move = moves_[std::move(teams)];
    if (move.count++ < kMaxUsersOfChange) move.people.push_back(&after);
  }

  void note(const AccessChange::Key& key, const KnownPerson& person, const std::string& why) {
    AccessChange& change = changes_[key];
    if (change.count++ == 0 && key.who != Who::unseen) change.note = why;
    if (change.people.size() < kMaxUsersOfChange) change.people.push_back(&person);
    const ComparedResource& resource = resources_[key.resource];
    const auto keys_of = [](const admin::AdminAccess& one) {
      return std::tie(one.connector, one.role_claim, one.admins, one.operators, one.viewers);
    };
    if (resource.kind == review::Kind::role &&
        keys_of(proposed_.before.admin) != keys_of(proposed_.after.admin))
      change.note = "after a restart";
    const std::optional<admin::Person>& author = proposed_.author;
    if (resource.kind != review::Kind::role || resource.name != "admin" || !author ||
        author->provider != person.connector || author->subject != person.subject ||
        key.shift == Shift::gains || key.shift == Shift::may_gain)
      return;
    lockout_ = std::string(key.shift == Shift::loses ? "you lose" : "you may lose") +
               " the role admin, which you need to undo this change";
  }

  const ProposedAccess& proposed_;
  const std::vector<ComparedResource> resources_;
  std::map<AccessChange::Key, AccessChange> changes_;
  std::map<std::pair<std::string, std::string>, AccessChange> moves_;  // by the former team and the next
  size_t user_count_ = 0;
  std::string lockout_;
};

// Returns nothing for somebody who cannot log in.
std::optional<review::Names> groups_of(const KnownPerson& person) {
  if (person.logins.empty() || person.logins.back().user() == nullptr) return std::nullopt;
  const identity::ClaimMap& claims = person.logins.back().user()->claims;
  const auto groups = claims.find("groups");
  return groups != claims.end() ? groups->second.values : review::Names();
}

// Marks the author and `most` others. One person for each distinct change of groups comes first, so that few
// kinds of gain or loss go unnamed.
std::vector<bool> choose_compared(const std::vector<ChangedPerson>& people, size_t most,
                                  const std::optional<admin::Person>& author) {
  std::vector<bool> chosen(people.size(), people.size() <= most);
  if (people.size() <= most) return chosen;
  std::set<std::array<std::optional<review::Names>, 2>> seen;
  for (size_t i = 0; i < people.size(); ++i) {
    const KnownPerson& before = people[i].before;
    if (author && author->provider == before.connector && author->subject == before.subject) {
      chosen[i] = true;
    } else if (seen.size() < most) {
      chosen[i] = seen.insert({groups_of(before), groups_of(people[i].after)}).second;
    }
  }
  for (size_t i = 0, count = seen.size(); i < people.size() && count < most; ++i) {
    if (!chosen[i]) ++count;
    chosen[i] = true;
  }
  return chosen;
}

bool is_only_invited(const PeopleSources& sources, const KnownPerson& person) {
  const std::optional<users::OwnLink> link =
      users::stored_own_link(sources.rows, users::user_key(person.connector, person.subject));
  return link && link->is_invitation;
}

// Returns the names of those who lose the role admin, unless somebody whom Kith knows has it afterwards.
// An invitation may never be accepted, so its holder replaces nobody who can sign in.
Result<review::Names> last_administrators(const PeopleSources& sources, const AccessRules& rules,
                                          const std::vector<ChangedPerson>& people) {
  std::vector<KnownPerson> everybody;  // which outlives the judge
  const review::Judge judge = judge_of_administrators(rules);
  const auto is_admin = [&judge](const KnownPerson& person) {
    return answers_for(person, judge, 1).front().outcome == review::Outcome::allow;
  };
  review::Names names;
  std::set<std::pair<std::string, std::string>> losers;
  bool could_sign_in = false;
  for (const ChangedPerson& person : people) {
    if (!is_admin(person.before) || is_admin(person.after)) continue;
    could_sign_in = could_sign_in || !is_only_invited(sources, person.before);
    names.push_back(person.before.name);
    losers.emplace(person.before.connector, person.before.subject);
  }
  if (names.empty()) return names;
  const auto takes_over = [&](const KnownPerson& person) {
    return is_admin(person) && !(could_sign_in && is_only_invited(sources, person));
  };
  if (std::ranges::any_of(people, takes_over, &ChangedPerson::after)) return review::Names();
  KITH_TRY(everybody, known_people(sources, *rules.routes));
  for (const KnownPerson& person : everybody)
    if (takes_over(person) && !losers.contains({person.connector, person.subject})) return review::Names();
  return names;
}

void alert_to_stranded_passkeys(const PeopleSources& sources, const ProposedAccess& proposed,
                                json::object& access) {
  const std::vector<identity::ConnectorConfig>& connectors = proposed.before.routes->config.connectors;
  std::map<std::string, size_t> counts;  // by the origin at which they work now
  for (const rows::RowPtr& row :
       users::stranded_passkeys(sources.rows, proposed.after.routes->config.connectors)) {
    const json::object fields = state::fields_of(*row);
    const auto* connector = identity::find_settings(connectors, find_string(fields, "connector"));
    if (connector != nullptr && connector->second_factor &&
        identity::relying_party_of(connector->second_factor->origin) == find_string(fields, "relying_party"))
      ++counts[connector->second_factor->origin];
  }
  for (const auto& [origin, count] : counts) {
    const std::string text = std::to_string(count) + (count == 1 ? " passkey stops" : " passkeys stop") +
                             " working at the new host. To avoid that, keep " + origin +
                             ", and name it as the connector's secondFactor.origin";
    access["alerts"].as_array().push_back(json::object{{"code", "strands_passkeys"}, {"text", text}});
  }
}

}  // namespace

Result<void> alert_to_last_administrators(const PeopleSources& sources, const AccessRules& rules,
                                          const std::vector<ChangedPerson>& people, json::object& access) {
  KITH_TRY(const review::Names last, last_administrators(sources, rules, people));
  if (last.empty()) return {};
  const std::string who =
      last.size() > kMaxNamedInText ? std::to_string(last.size()) + " people" : in_words(last);
  access["alerts"].as_array().push_back(json::object{
      {"code", "last_administrator"},
      {"text",
       who + (last.size() == 1 ? " is the last administrator" : " are the last administrators") +
           " whom Kith knows. Without one, it takes the master key or a command on a node to manage Kith"}});
  return {};
}

Result<json::object> compare_people(const PeopleSources& sources, const AccessRules& rules,
                                    const std::vector<ChangedPerson>& people,
                                    std::optional<admin::Person> author) {
  const ProposedAccess proposed{rules, rules, {}, std::move(author)};
  AccessComparison comparison(proposed);
  const size_t most =
      std::max(kMinComparedPeople, kMaxComparedCells / std::max<size_t>(1, comparison.part_count()));
  const std::vector<bool> chosen = choose_compared(people, most, proposed.author);
  for (size_t i = 0; i < people.size(); ++i) {
    const ChangedPerson& one = people[i];
    if (chosen[i]) comparison.compare(one.before, one.after, one.is_new ? one.after : one.before);
  }
  json::object described = comparison.describe();
  if (const auto rest = std::ranges::count(chosen, false); rest > 0) described["uncompared"] = rest;
  KITH_TRY_VOID(alert_to_last_administrators(sources, rules, people, described));
  return described;
}

Result<json::object> compare_users(const PeopleSources& sources, const AccessRules& rules,
                                   const std::vector<users::PlannedUser>& planned) {
  std::vector<ChangedPerson> people;
  for (const users::PlannedUser& user : planned) {
    ChangedPerson& person = people.emplace_back();
    person.is_new = user.is_new;
    if (!user.before.subject.empty()) {
      KITH_TRY(person.before, own_person(sources, *rules.routes, user.before));
    }
    KITH_TRY(person.after, own_person(sources, *rules.routes, user.after));
    if (user.is_disabled) person.after.logins.clear();
  }
  return compare_people(sources, rules, people, std::nullopt);
}

Result<json::object> compare_access(const PeopleSources& sources, const ProposedAccess& proposed) {
  KITH_TRY(const std::vector<KnownPerson> before, known_people(sources, *proposed.before.routes));
  KITH_TRY(const std::vector<KnownPerson> after,
           known_people(sources, *proposed.after.routes, proposed.edits.connectors));
  AccessComparison comparison(proposed);
  const KnownPerson nobody;
  auto former = before.begin();
  for (const KnownPerson& person : after) {
    for (; former != before.end() && former->position < person.position; ++former)
      comparison.compare(*former, nobody, *former);
    const bool was_there = former != before.end() && former->position == person.position;
    comparison.compare(was_there ? *former++ : nobody, person, person);
  }
  for (; former != before.end(); ++former) comparison.compare(*former, nobody, *former);
  json::object described = comparison.describe();
  alert_to_stranded_passkeys(sources, proposed, described);
  return described;
}

}  // namespace kith::app
