#include "app/cli/cli_explain.h"

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "base/text.h"
#include "gateway/policy/access.h"
#include "gateway/policy/explanation.h"
#include "http/chars.h"
#include "identity/connectors/local/config.h"

namespace kith::app {

namespace {

constexpr Duration kSessionLookupTime = 5s;

struct ExplainedUser {
  std::vector<identity::Identity> identities;
  std::string_view source;  // of the claims: configuration, session or command line
};

// As a browser would send it: without the fragment, and with blanks and UTF-8 encoded. A path alone is a
// request to localhost.
Result<http::RequestHead> request_of(const ExplainOptions& options, std::string& target) {
  std::string url = options.url.substr(0, options.url.find('#'));
  if (url.starts_with('/')) url.insert(0, "localhost");
  if (url.find("://") > url.find('/') || url.find("://") == std::string::npos) url.insert(0, "https://");
  const size_t end = std::min(url.find_first_of("/?", url.find("://") + 3), url.size());
  KITH_TRY(http::Url origin, http::parse_url(url.substr(0, end)));
  if (!http::chars::is_token(options.method)) return Error(Code::invalid, "the method is malformed");
  target = url.compare(end, 1, "/") == 0 ? "" : "/";
  for (const char& c : std::string_view(url).substr(end))
    target += http::chars::is(c, http::chars::kVisible) ? std::string(1, c) : http::encode_component({&c, 1});
  http::RequestHead request;
  request.method = options.method;
  request.host = origin.authority();
  return request;
}

// A name that is given twice is a list, and so is a JSON array.
Result<identity::ClaimMap> claims_of(const std::vector<std::string>& arguments) {
  identity::ClaimMap claims;
  for (const std::string& argument : arguments) {
    const size_t equals = argument.find('=');
    if (equals == 0 || equals == std::string::npos)
      return Error(Code::invalid, "--claim takes NAME=VALUE, found " + printable(argument));
    const std::string value = argument.substr(equals + 1);
    identity::Claim& claim = claims[argument.substr(0, equals)];
    claim.list |= !claim.values.empty();
    if (!value.starts_with('[')) {
      claim.values.push_back(value);
      continue;
    }
    const auto list = parse_json(value);
    if (!list) return Error(Code::invalid, "--claim: not a JSON array: " + printable(value));
    claim.list = true;
    for (const json::value& each : list->as_array())
      claim.values.push_back(each.is_string() ? std::string(each.get_string()) : json::serialize(each));
  }
  return claims;
}

identity::Identity identity_named(std::string_view connector, std::string_view subject) {
  identity::Identity who;
  who.connector = connector;
  who.subject = subject;
  return who;
}

std::optional<identity::Identity> find_local_user(const Config& config, const std::string& connector,
                                                  const std::string& name) {
  for (const identity::ConnectorConfig& settings : config.gateway.connectors) {
    const auto* local = dynamic_cast<const identity::LocalConnectorConfig*>(settings.get());
    if (local == nullptr || local->name != connector) continue;
    const identity::LocalUser* user = nullptr;
    for (size_t i = 0; i < local->user_count(); ++i)
      if (local->user(i).username == name) user = &local->user(i);
    if (user == nullptr) break;
    identity::Identity who = identity_named(connector, name);
    who.issuer = "urn:kith:local:" + connector;
    who.claims = user->claims;
    who.claims["sub"] = who.claims["username"] = identity::Claim{.values = {name}, .list = false};
    return who;
  }
  return std::nullopt;
}

const json::array& array_at(const json::object& object, std::string_view key) {
  static const json::array none;
  const json::value* value = find(object, key);
  return value != nullptr && value->is_array() ? value->get_array() : none;
}

// Those of one of the user's sessions. None when no node runs, or the user is not logged in.
std::vector<identity::Identity> find_in_session(Shell& shell, const Config& config,
                                                const ExplainOptions& options) {
  const std::string socket = !options.socket.empty() ? options.socket : config.control.socket;
  if (socket.empty()) return {};
  const std::string query = "?limit=1&user=" + http::encode_component(options.user) +
                            "&connector=" + http::encode_component(options.connector);
  const auto listed = shell.ask_node(socket, "GET", "/v1/sessions" + query, kSessionLookupTime);
  if (!listed) return {};
  const json::array& sessions = array_at(listed->body, "sessions");
  if (sessions.empty() || !sessions[0].is_object()) return {};
  const std::string reference = http::encode_component(find_string(sessions[0].get_object(), "ref"));
  const auto shown =
      shell.ask_node(socket, "GET", "/v1/sessions/" + reference + "?values=true", kSessionLookupTime);
  if (!shown) return {};
  std::vector<identity::Identity> identities;
  for (const json::value& each : array_at(shown->body, "identities")) {
    const json::value* values = each.is_object() ? find(each.get_object(), "values") : nullptr;
    if (values == nullptr || !values->is_object()) return {};
    const json::object& told = each.get_object();
    auto& who =
        identities.emplace_back(identity_named(find_string(told, "connector"), find_string(told, "user")));
    who.issuer = find_string(told, "issuer");
    // A node never gives out tokens. It keeps those that a header uses, and their values are not shown.
    if (!find_local_user(config, who.connector, who.subject))
      who.id_token = who.tokens.access_token = "token";
    for (const auto& member : values->get_object()) {
      identity::Claim& claim = who.claims[std::string(member.key())];
      claim.list = member.value().is_array();
      for (const json::value& value :
           claim.list ? member.value().get_array() : json::array(1, member.value()))
        if (value.is_string()) claim.values.emplace_back(value.get_string());
    }
  }
  return identities;
}

// The connectors that the user may be of: the one that is named, else the policy's, else all.
std::vector<std::string> connectors_for(const gateway::Routes& routes, const http::RequestHead& request,
                                        const std::string& named) {
  if (!named.empty()) return {named};
  if (const auto found = routes.router.find(request.host, request.target.path)) {
    const gateway::Verdict verdict = gateway::judge_request(routes.apps[*found], request, {});
    if (verdict.policy != nullptr && !verdict.policy->idps.empty()) return verdict.policy->idps;
  }
  std::vector<std::string> all;
  all.reserve(routes.config.connectors.size());
  for (const identity::ConnectorConfig& connector : routes.config.connectors) all.push_back(connector->name);
  return all;
}

Result<ExplainedUser> user_of(Shell& shell, const Config& config, const ExplainOptions& options,
                              const std::vector<std::string>& connectors) {
  KITH_TRY(identity::ClaimMap given, claims_of(options.claims));
  ExplainedUser user{.identities = {}, .source = "configuration"};
  if (options.user.empty() && given.empty() && options.connector.empty()) return user;
  const auto is_first = [&](const identity::ConnectorConfig& one) { return one->name == connectors.front(); };
  if (connectors.empty() || std::ranges::none_of(config.gateway.connectors, is_first))
    return Error(Code::invalid, "the configuration has no connector " + printable(options.connector));
  for (const std::string& connector : connectors) {
    auto local = user.identities.empty() ? find_local_user(config, connector, options.user) : std::nullopt;
    if (local) user.identities.push_back(std::move(*local));
  }
  if (user.identities.empty() && !options.user.empty())
    user = {find_in_session(shell, config, options), "session"};
  if (user.identities.empty())
    user = {{identity_named(connectors.front(), options.user.empty() ? "somebody" : options.user)},
            "command line"};
  for (identity::Identity& who : user.identities)
    for (const auto& [name, claim] : given) who.claims[name] = claim;
  return user;
}

std::string word_at(const json::value& object, std::string_view key) {
  std::string text(find_string(object.as_object(), key));
  std::erase_if(text, [](char c) { return static_cast<uint8_t>(c) < 0x20 || c == 0x7f; });
  return text;
}

std::string operand_text(const json::value& operand) {
  const json::value& value = operand.at("value");
  constexpr size_t kMaxShown = 300;  // a user may have hundreds of groups
  std::string shown = json::serialize(value);
  if (shown.size() > kMaxShown) shown = shown.substr(0, kMaxShown) + "...";
  if (value.is_null()) return word_at(operand, "text");
  return value == operand.at("text") ? shown : word_at(operand, "text") + " = " + shown;
}

void print_policy(std::ostream& out, const json::value& policy) {
  out << "policy    policies[" << json::serialize(policy.at("index")) << "], location "
      << word_at(policy, "location");
  if (!policy.at("methods").as_array().empty()) out << ", methods " << json::serialize(policy.at("methods"));
  out << '\n';
  size_t index = 0;
  for (const json::value& rule : policy.at("rules").as_array()) {
    out << "rule      rules[" << index++ << "] (" << word_at(rule, "join")
        << (rule.at("holds").as_bool() ? ") holds\n" : ") does not hold\n");
    for (const json::value& condition : rule.at("conditions").as_array()) {
      out << "            " << (condition.at("holds").as_bool() ? "true   " : "false  ")
          << word_at(condition, "operator") << ": " << operand_text(condition.at("left")) << ", "
          << operand_text(condition.at("right"));
      if (condition.as_object().contains("problem")) out << " (" << word_at(condition, "problem") << ")";
      out << '\n';
    }
  }
}

void print_explanation(std::ostream& out, const json::value& told) {
  out << "request   " << word_at(told, "method") << ' ' << word_at(told, "host") << word_at(told, "path")
      << '\n';
  if (told.at("users").as_array().empty()) out << "user      not logged in\n";
  for (const json::value& user : told.at("users").as_array()) {
    out << "user      " << word_at(user, "user") << " of " << word_at(user, "connector")
        << ", claims from the " << word_at(user, "claims_from") << '\n';
  }
  if (const json::value& app = told.at("app"); !app.is_null())
    out << "app       " << word_at(app, "name") << " (" << word_at(app, "type") << ")\n";
  if (told.as_object().contains("reading")) out << "read as   " << word_at(told, "reading") << '\n';
  if (!told.at("policy").is_null()) print_policy(out, told.at("policy"));
  for (const json::value& header : array_at(told.as_object(), "headers"))
    out << "header    " << word_at(header, "name")
        << (header.at("sent").as_bool() ? "\n" : " has no value\n");
  out << "decision  " << word_at(told, "decision") << ": " << word_at(told, "why") << '\n';
}

}  // namespace

int explain_request(Shell& shell, const Config& config, const ExplainOptions& options) {
  auto fail = [&shell](const Error& error, int status) {
    shell.err << "kith: " << error.message() << '\n';
    return status;
  };
  const auto routes = gateway::make_routes(config.gateway);
  if (!routes) return fail(routes.error(), 1);
  std::string target;
  auto request = request_of(options, target);
  if (!request) return fail(request.error(), 2);
  const auto parsed = http::parse_target(target, http::AmbiguousPaths::taken);
  if (parsed) request->target = *parsed;
  const auto user = user_of(shell, config, options, connectors_for(**routes, *request, options.connector));
  if (!user) return fail(user.error(), 2);

  json::object told{{"method", request->method}, {"host", request->host}, {"path", target}, {"app", nullptr},
                    {"policy", nullptr},         {"decision", "refuse"}};
  if (parsed) {
    told = gateway::explain(**routes, *request, gateway::Claims(user->identities));
  } else {
    told["why"] = parsed.error().message();
  }
  json::array users;
  for (const identity::Identity& who : user->identities)
    users.push_back(
        json::object{{"user", who.subject}, {"connector", who.connector}, {"claims_from", user->source}});
  told["users"] = std::move(users);
  if (options.format == "json") {
    shell.out << json::serialize(told) << '\n';
  } else {
    print_explanation(shell.out, json::value(told));
  }
  return 0;
}

}  // namespace kith::app
