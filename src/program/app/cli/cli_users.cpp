// `kith users` (docs/guides/users.md).
#include <algorithm>
#include <boost/json/serialize.hpp>

#include "app/cli/cli_node.h"
#include "app/cli/cli_own_users.h"
#include "app/cli/cli_table.h"
#include "http/message.h"

namespace kith::app {
namespace {

std::string joined_texts(const json::object& body, std::string_view key) {
  const std::string text = joined(texts_at(body, key, 200));
  return text.empty() ? "-" : text;
}

std::string user_path(const NodeOptions& options, const std::string& suffix) {
  return "/v1/users/" + http::encode_component(options.user) + suffix +
         "?connector=" + http::encode_component(options.connector);
}

// What no disable ends by itself, and the keys that --everything has ended. Nothing for an empty list.
std::string remains_of(const json::object& user) {
  std::string text;
  if (const json::array& accounts = array_at(user, "other_accounts"); !accounts.empty()) {
    text += "other_accounts: " + std::to_string(accounts.size()) + "\n" +
            table_of_fields(accounts, {"ID", "USER", "CONNECTOR", "STATUS", "SAME PERSON"},
                            {"id", "username", "connector", "status", "same_person"}, "  ");
  }
  for (const char* list : {"made_keys", "ended_keys"}) {
    const json::array& keys = array_at(user, list);
    if (keys.empty()) continue;
    text += std::string(list) + ": " + std::to_string(keys.size()) + "\n" +
            table_of_fields(keys, {"KEY", "KIND", "NAME", "ACTIVE", "EXPIRES"},
                            {"id", "kind", "name", "active", "expires_at"}, "  ");
  }
  return text;
}

void print_warnings_of(const json::object& body, std::ostream& err) {
  for (const std::string& warning : texts_at(body, "warnings", 400)) err << "warning: " << warning << '\n';
}

}  // namespace

int NodeCommands::list_users() {
  const auto body = ask("GET", "/v1/users?search=" + http::encode_component(options_.search) +
                                   "&connector=" + http::encode_component(options_.connector) +
                                   "&status=" + options_.status + "&limit=" + std::to_string(options_.limit) +
                                   "&offset=" + std::to_string(options_.offset) +
                                   (options_.without_scim ? "&scim=missing" : ""));
  if (!body) return kFailed;
  if (print_json(*body)) return kDone;
  json::array users = array_at(*body, "users");
  for (json::value& user : users) {
    json::object* row = user.if_object();
    if (row == nullptr || cell(*row, "status") != "active") continue;
    for (const char* status : {"invited", "link_expired"})
      if (is_true(*row, status)) (*row)["status"] = status;
  }
  shell_.out << table_of_fields(users, {"ID", "USER", "SUBJECT", "CONNECTOR", "STATUS", "NAME", "EMAIL"},
                                {"id", "username", "subject", "connector", "status", "name", "email"}, "");
  for (const json::value& user : users)
    if (user.is_object()) print_warnings_of(user.get_object(), shell_.err);
  shell_.err << users.size() << " of " << cell(*body, "matched") << " users\n";
  return kDone;
}

int NodeCommands::purge_users() {
  std::string path =
      options_.is_dry_run ? "/v1/user-copies/purge?dry_run=true" : "/v1/user-copies/purge?dry_run=false";
  if (options_.takes_unclaimed) path += "&unclaimed=true";
  const auto body = ask("POST", path);
  if (!body) return kFailed;
  if (print_json(*body)) return kDone;
  const json::array& nodes = array_at(*body, "nodes");
  shell_.out << table_of_fields(nodes,
                                {"NODE", options_.is_dry_run ? "TO REMOVE" : "REMOVED", "KEPT", "UNCLAIMED"},
                                {"node", "removed", "kept", "unclaimed"}, "");
  const auto has_unclaimed = [](const json::value& node) {
    return node.is_object() && find_uint(node.get_object(), "unclaimed").value_or(0) > 0;
  };
  if (std::ranges::any_of(nodes, has_unclaimed))
    shell_.err
        << "warning: no region has a sign of the unclaimed users, so they stay; --unclaimed removes them\n";
  if (!options_.is_dry_run) shell_.err << "Earlier backups still hold the copies.\n";
  return kDone;
}

int NodeCommands::show_user() {
  const auto body = ask("GET", user_path(options_, ""));
  if (!body) return kFailed;
  if (print_json(*body)) return kDone;
  for (const char* name :
       {"id", "connector", "subject", "immutable_id", "username", "name", "email", "status"})
    shell_.out << name << ": " << cell(*body, name) << '\n';
  for (const char* name :
       {"invited", "link_expired", "guest", "until", "oidc_sub", "given_name", "family_name", "claims"})
    if (body->contains(name)) shell_.out << name << ": " << cell(*body, name) << '\n';
  shell_.out << table_of_fields(array_at(*body, "disabled_by"), {"CAUSE", "ACTOR", "SINCE", "REASON"},
                                {"cause", "actor", "since", "reason"}, "  ")
             << "groups: " << joined_texts(*body, "groups") << '\n'
             << "scim_groups: " << joined_texts(*body, "scim_groups") << '\n';
  if (const json::array& memberships = array_at(*body, "memberships"); !memberships.empty())
    shell_.out << "memberships: " << memberships.size() << '\n' << memberships_table(memberships, "  ");
  for (const char* name : {"first_seen", "last_sign_in", "last_check"})
    shell_.out << name << ": " << cell(*body, name) << '\n';
  const json::array& sessions = array_at(*body, "sessions");
  const json::array& grants = array_at(*body, "grants");
  shell_.out << "sessions: " << sessions.size() << '\n'
             << table_of_fields(sessions, {"SESSION", "CREATED", "LAST SEEN", "FROM", "BROWSER"},
                                {"ref", "created", "last_seen", "client_ip", "user_agent"}, "  ")
             << "grants: " << grants.size() << '\n'
             << table_of_fields(grants, {"GRANT", "CLIENT", "REFRESH TOKEN", "CREATED", "EXPIRES"},
                                {"id", "client_id", "refresh_token", "created", "expires"}, "  ");
  const json::array& mcp_sessions = array_at(*body, "mcp_sessions");
  const json::array& mcp_accounts = array_at(*body, "mcp_accounts");
  const json::array& llm_keys = array_at(*body, "llm_keys");
  json::array revoked_keys;
  for (const json::object& key : objects_in(llm_keys))
    if (key.contains("revoked")) revoked_keys.push_back(key);
  const json::array& saml_apps = array_at(*body, "saml_apps");
  shell_.out << "mcp_sessions: " << mcp_sessions.size() << '\n'
             << table_of_fields(mcp_sessions, {"SESSION", "CLIENT", "IN FLIGHT"},
                                {"ref", "client_id", "in_flight"}, "  ")
             << "mcp_accounts: " << mcp_accounts.size() << '\n'
             << table_of_fields(mcp_accounts, {"APP", "TYPE", "CONNECTED"}, {"app", "type", "created"}, "  ")
             << "llm_keys: " << llm_keys.size() << '\n'
             << table_of_fields(llm_keys, {"KEY", "NAME", "CREATED", "EXPIRES"},
                                {"id", "name", "created", "expires_at"}, "  ")
             << "saml_apps: " << saml_apps.size() << '\n'
             << table_of_fields(saml_apps, {"APP", "ENTITY ID", "LAST LOGIN"},
                                {"app", "entity_id", "last_login"}, "  ");
  if (!revoked_keys.empty())
    shell_.out << "revoked_llm_keys: " << revoked_keys.size() << '\n'
               << table_of_fields(revoked_keys, {"KEY", "NAME"}, {"id", "name"}, "  ");
  if (const json::array& tokens = array_at(*body, "admin_tokens"); !tokens.empty())
    shell_.out << "admin_tokens: " << tokens.size() << '\n'
               << table_of_fields(tokens, {"TOKEN", "NAME", "ROLE", "TEAM", "EXPIRES"},
                                  {"id", "name", "role", "team", "expires_at"}, "  ");
  json::array factors, passwords;
  for (const json::object& factor : objects_in(array_at(*body, "factors")))
    (factor.contains("app") ? passwords : factors).push_back(factor);
  if (body->contains("factors"))
    shell_.out << "factors: " << factors.size() << '\n'
               << table_of_fields(factors, {"KIND", "NAME", "CREATED", "LAST USED"},
                                  {"kind", "name", "created", "last_used"}, "  ");
  if (!passwords.empty())
    shell_.out << "app_passwords: " << passwords.size() << '\n'
               << table_of_fields(passwords, {"ID", "APP", "NAME", "CREATED", "LAST USED"},
                                  {"id", "app", "name", "created", "last_used"}, "  ");
  shell_.out << remains_of(*body);
  print_warnings_of(*body, shell_.err);
  if (!array_at(*body, "missing_nodes").empty())
    shell_.err << "warning: these members did not answer: " << joined_texts(*body, "missing_nodes") << '\n';
  return kDone;
}

int NodeCommands::change_user(const std::string& action) {
  if (action == "disable" || action == "enable")
    if (const auto status = preview_user({{"status", action + "d"}}, action == "disable")) return *status;
  std::string path = user_path(options_, "/" + action);
  if (!options_.reason.empty()) path += "&reason=" + http::encode_component(options_.reason);
  if (options_.everything) path += "&everything=true";
  if (!options_.app_password.empty()) path += "&password=" + http::encode_component(options_.app_password);
  const auto body = ask("POST", path);
  if (!body) return kFailed;
  if (!print_json(*body)) {
    if (action != "enrollment-link")
      shell_.out << (action == "reset-factors"         ? "factors reset"
                     : action == "revoke-app-password" ? "app password revoked"
                                                       : cell(*body, "status"))
                 << ": " << cell(*body, "username") << " at " << cell(*body, "connector") << " ("
                 << cell(*body, "id") << ")\n"
                 << remains_of(*body);
    if (body->contains("link")) shell_.out << words_of_link(*body);
    if (body->contains("link") && body->contains("url")) shell_.out << "The enrollment link:\n";
    if (body->contains("url")) shell_.out << find_string(*body, "url") << '\n';
    if (is_true(*body, "mailed") && !body->contains("link"))
      shell_.err << "This link was mailed to the user.\n";
  }
  print_warnings_of(*body, shell_.err);
  if (options_.everything && !body->contains("made_keys")) {
    shell_.err << "error: the node is of an earlier release, and has disabled only this account\n";
    return kFailed;
  }
  return confirmed(*body);
}

int NodeCommands::erase_user() {
  if (const auto status = preview_user({{"status", "disabled"}}, true)) return *status;
  const auto body = ask("DELETE", user_path(options_, ""));
  if (!body) return kFailed;
  if (!print_json(*body)) {
    shell_.out << "erased: " << cell(*body, "id") << '\n' << remains_of(*body);
    if (const json::array& backups = array_at(*body, "older_backups"); !backups.empty())
      shell_.out << "older backups that may have the data:\n"
                 << table_of_fields(backups, {"BACKUP", "NODE"}, {"name", "node_id"}, "  ");
    if (const json::array& naming = array_at(*body, "naming_rows"); !naming.empty())
      shell_.out << "rows in which an administrator has named the user:\n"
                 << table_of_fields(naming, {"KIND", "ID"}, {"kind", "id"}, "  ");
  }
  print_warnings_of(*body, shell_.err);
  return confirmed(*body);
}

int NodeCommands::readmit_user() {
  const auto body = ask("POST", user_path(options_, "/readmit"));
  if (!body) return kFailed;
  if (!print_json(*body)) shell_.out << "readmitted: " << cell(*body, "id") << '\n';
  return confirmed(*body);
}

int NodeCommands::export_user() {
  const auto body = ask("GET", user_path(options_, "/export"));
  if (!body) return kFailed;
  shell_.out << json::serialize(*body) << '\n';
  if (array_at(*body, "missing_nodes").empty()) return kDone;
  shell_.err << "warning: the export lacks what only these nodes have: "
             << joined_texts(*body, "missing_nodes") << '\n';
  return kUnconfirmed;
}

int NodeCommands::show_scim() {
  const auto body = ask("GET", "/v1/scim");
  if (!body) return kFailed;
  if (print_json(*body)) return kDone;
  const auto requests = [](const json::array& list) {
    return table_of_fields(list, {"TIME", "NODE", "METHOD", "PATH", "STATUS", "DETAIL"},
                           {"time", "node", "method", "path", "status", "detail"}, "  ");
  };
  const json::array& connectors = array_at(*body, "connectors");
  if (connectors.empty()) shell_.err << "no connector has scim\n";
  for (const json::object& view : objects_in(connectors)) {
    for (const char* name :
         {"connector", "users", "groups", "active_without_login", "inactive_without_login"})
      shell_.out << name << ": " << cell(view, name) << '\n';
    shell_.out << table_of_fields(array_at(view, "unmatched_deactivations"), {"USER", "DEACTIVATED"},
                                  {"user_name", "time"}, "  ");
    const json::object* last = find_object(view, "last_request");
    shell_.out << "last_request:" << (last != nullptr ? "\n" + requests(json::array(1, *last)) : " -\n")
               << "problems: " << array_at(view, "problems").size() << '\n'
               << requests(array_at(view, "problems"));
  }
  if (!array_at(*body, "missing_nodes").empty())
    shell_.err << "warning: these members did not answer: " << joined_texts(*body, "missing_nodes") << '\n';
  return kDone;
}

}  // namespace kith::app
