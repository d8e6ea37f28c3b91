// `kith certificates`: list and renew (docs/guides/acme.md).
#include <thread>

#include "app/cli/cli_node.h"
#include "app/cli/cli_table.h"
#include "base/readable.h"
#include "http/message.h"

namespace kith::app {
namespace {

// Empty while the node has only a self-signed certificate.
json::object served_by(const json::object& profile) {
  const json::object* served = find_object(profile, "served");
  return served != nullptr ? *served : json::object();
}

void print_certificates(Shell& shell, const json::array& profiles) {
  constexpr size_t kMaxWarningBytes = 2000;
  Table table({"PROFILE", "STATE", "SERIAL", "EXPIRES", "RENEWS", "DOMAINS"});
  std::string warnings;
  for (const json::object& profile : objects_in(profiles)) {
    const json::object served = served_by(profile);
    std::string domains;
    for (const std::string& name : find_strings(profile, "domains"))
      domains.append(domains.empty() ? "" : ",").append(printable(name, name.size()));
    table.add(
        {cell(profile, "id"), cell(profile, "state"), cell(served, "serial"), cell(served, "not_after"),
         !find_string(profile, "next_try").empty() ? cell(profile, "next_try") : cell(served, "renew_at"),
         domains});
    if (const std::string_view warning = find_string(profile, "warning"); !warning.empty())
      warnings += "warning: " + cell(profile, "id") + " " + readable(warning, kMaxWarningBytes) + "\n";
  }
  shell.out << (table.empty() ? "no TLS profile has acme\n" : table.text(""));
  shell.err << warnings;
}

}  // namespace

int NodeCommands::list_certificates() {
  const auto body = ask("GET", "/v1/certificates");
  if (!body) return kFailed;
  if (!print_json(*body)) print_certificates(shell_, array_at(*body, "certificates"));
  return kDone;
}

int NodeCommands::renew_certificate() {
  constexpr Duration kPollInterval = 500ms;
  std::optional<json::object> profile =
      ask("POST", "/v1/certificates/" + http::encode_component(options_.profile) + "/renew");
  if (!profile) return kFailed;
  const std::string former = cell(served_by(*profile), "fingerprint");
  const auto is_replaced = [&] { return cell(served_by(*profile), "fingerprint") != former; };
  // Without a time for the next try, the order goes on without the names that have failed.
  const auto has_failed = [&] {
    return find_string(*profile, "state") == "failing" && !find_string(*profile, "next_try").empty();
  };
  for (Duration waited{}; waited < options_.wait_seconds * 1s && !is_replaced() && !has_failed();
       waited += kPollInterval) {
    std::this_thread::sleep_for(kPollInterval);
    const auto body = ask("GET", "/v1/certificates");
    if (!body) return kFailed;
    for (const json::value& each : array_at(*body, "certificates"))
      if (each.is_object() && find_string(each.get_object(), "id") == options_.profile)
        profile = each.get_object();
  }
  if (!print_json(*profile)) print_certificates(shell_, json::array(1, *profile));
  if (has_failed() || (is_replaced() && !array_at(*profile, "missing_domains").empty())) return kFailed;
  if (is_replaced()) return kDone;
  shell_.err << "kith: the order goes on: `kith certificates list` shows what comes of it\n";
  return kUnconfirmed;
}

}  // namespace kith::app
