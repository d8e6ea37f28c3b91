#include "roots/root_routes.h"

#include <algorithm>
#include <set>

#include "base/in_words.h"
#include "base/text.h"

namespace kith::roots {
namespace {

constexpr Duration kPublishRoots = 10min;    // twice as long as relying parties may cache a key set
constexpr Duration kKeepRootsAtLeast = 24h;  // tokens may outlive a short session
constexpr Duration kLongestRootWait = 8760h;

Result<Duration> root_duration(const admin::ControlRequest& request, const std::string& name,
                               Duration fallback) {
  if (!request.query.contains(name)) return fallback;
  const Result<Duration> parsed = parse_duration(request.get(name));
  if (parsed && *parsed >= 0s && *parsed <= kLongestRootWait) return *parsed;
  return Error(Code::invalid, name + ": expected a duration from 0s to 8760h, such as 10m");
}

// A misspelt parameter must not turn "at once" into "tomorrow".
Result<Roots::Replacement> replacement_of(const admin::ControlRequest& request, Duration lifetime) {
  for (const auto& [name, value] : request.query)
    if (name != "now" && name != "publish" && name != "keep")
      return Error(Code::invalid, printable(name) + ": is unknown; expected now, publish or keep");
  const std::string_view now = request.query.contains("now") ? request.get("now") : "false";
  if (now != "true" && now != "false") return Error(Code::invalid, "now: expected true or false");
  if (now == "true") {
    if (request.query.size() > 1) return Error(Code::invalid, "now: excludes publish and keep");
    return Roots::Replacement{};
  }
  KITH_TRY(const Duration publish, root_duration(request, "publish", kPublishRoots));
  KITH_TRY(const Duration keep,
           root_duration(request, "keep", std::clamp(lifetime, kKeepRootsAtLeast, kLongestRootWait)));
  return Roots::Replacement{.publish = publish, .keep = keep};
}

// What derives from a configured key that has a rotation of its own.
json::array keys_without_root(const RootControl& control) {
  json::array warnings;
  if (!control.storage.key.empty())
    warnings.emplace_back("credentials are sealed with storage.keys.current: change it too if it has leaked");
  if (control.session.store == gateway::SessionConfig::Store::redis)
    warnings.emplace_back(
        "cookies are signed with the Redis cache's encryption key: change it too if it has leaked");
  return warnings;
}

part::KeyedValues keyed_values_of(const RootControl& control) {
  part::KeyedValues values;
  control.parts.add_keyed_values(values);
  return values;
}

json::array describe_keyed_values(const RootControl& control) {
  json::array list;
  for (part::KeyedValue& value : keyed_values_of(control)) {
    if (!value.own_key.empty()) {
      value.after_leak = value.after_routine = "depend on " + value.own_key;
      value.after_leak += ". Change that too if it has leaked";
    }
    list.push_back(json::object{{"name", value.name},
                                {"form", value.form == part::KeyedValue::Form::sealed ? "sealed" : "derived"},
                                {"follows_roots", value.own_key.empty()},
                                {"after_routine", value.after_routine},
                                {"after_leak", value.after_leak}});
  }
  return list;
}

// Through each value's route, which also writes its audit entry.
runtime::Task<void> reseal_all(admin::RouteTable& table, const RootControl& control, admin::Caller caller,
                               json::object& body, std::set<std::string>& waiting_for) {
  const part::KeyedValues values = keyed_values_of(control);
  for (const part::KeyedValue& value : values) {
    if (value.reseal_route.empty()) continue;
    const admin::RouteTable::Route* route = table.match("POST", value.reseal_route).route;
    KITH_CHECK(route != nullptr);
    admin::ControlRequest request;
    request.caller = caller;
    runtime::Task<admin::ControlReply> resealing = route->action(std::move(request));
    admin::ControlReply reply = co_await std::move(resealing);
    if (reply.status != 200) {
      body["warnings"].as_array().emplace_back(
          value.name + " are not sealed anew: " + std::string(find_string(reply.body, "error")) +
          ". Fix that, then run `kith admin reseal`");
      waiting_for.insert(control.plane->node_id());
      continue;
    }
    body["resealed"] = body["resealed"].to_number<size_t>() + reply.body["written"].to_number<size_t>();
    for (const json::value& name : reply.body["waiting_for"].as_array())
      waiting_for.emplace(std::string_view(name.as_string()));
  }
}

runtime::Task<admin::ControlReply> replace_roots(admin::RouteTable& table, RootControl control,
                                                 admin::ControlRequest request) {
  const Result<Roots::Replacement> how = replacement_of(request, control.session.max_timeout);
  if (!how) co_return admin::failure_of(how.error());
  co_await control.roots.learn_releases();
  const Result<std::vector<std::string>> replaced = control.roots.replace(*how);
  if (!replaced) co_return admin::failure_of(replaced.error());
  control.log.info("the root secrets are to be replaced", {{"actor", request.caller.name},
                                                           {"publish_seconds", how->publish / 1s},
                                                           {"keep_seconds", how->keep / 1s}});
  const std::vector<std::string> unconfirmed = co_await control.roots.confirm();
  std::set<std::string> waiting_for(unconfirmed.begin(), unconfirmed.end());
  admin::ControlReply reply;
  reply.body["resealed"] = 0;
  reply.body["warnings"] = keys_without_root(control);
  if (!replaced->empty())
    reply.body["warnings"].as_array().emplace_back(
        "these members are of a release without root secrets, and are cut off unless they have a configured "
        "key: " +
        in_words(*replaced));
  if (control.plane != nullptr && control.roots.is_seal_waiting_for_disk()) {
    reply.body["warnings"].as_array().emplace_back(
        "credentials are not sealed anew, since no disk has taken the new root. Fix the state folder, "
        "replace "
        "the roots again if the node has restarted, and run `kith admin reseal`");
    waiting_for.insert(control.plane->node_id());
  } else if (control.plane != nullptr) {
    runtime::Task<void> resealing = reseal_all(table, control, request.caller, reply.body, waiting_for);
    co_await std::move(resealing);
  }
  reply.body["roots"] = control.roots.describe();
  reply.body["values"] = describe_keyed_values(control);
  reply.body["confirmed"] = waiting_for.empty();
  reply.body["waiting_for"] = json::array(waiting_for.begin(), waiting_for.end());
  co_return reply;
}

}  // namespace

void serve_roots(admin::RouteTable& table, const RootControl& control) {
  table.on("GET /v1/roots", [control](const admin::ControlRequest&) {
    admin::ControlReply reply;
    reply.body["roots"] = control.roots.describe();
    reply.body["values"] = describe_keyed_values(control);
    return admin::reply_now(std::move(reply));
  });
  table.on("POST /v1/roots/replace", [&table, control](admin::ControlRequest request) {
    return replace_roots(table, control, std::move(request));
  });
}

}  // namespace kith::roots
