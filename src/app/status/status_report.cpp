#include "app/status/status_report.h"

#include "app/version.h"
#include "identity/connectors.h"

namespace kith::app {
namespace {

// Null where the node has no such metric.
json::value total_of(const StatusFacts& facts, const char* name) {
  const auto found = facts.samples.families().find(name);
  if (found == facts.samples.families().end() || found->second.series.empty()) return nullptr;
  double sum = 0;
  for (const auto& [labels, series] : found->second.series) sum += series.value;
  return static_cast<int64_t>(sum);
}

json::object summarize_cluster(const json::object& cluster) {
  const json::array& members = cluster.at("members").as_array();
  json::value leader;
  const json::value* leads = find(cluster, "leader");
  for (const json::value& each : members) {
    const json::object& member = each.as_object();
    if (leads != nullptr && leads->is_object() &&
        find_string(leads->get_object(), "id") == find_string(member, "id"))
      leader = find_string(member, "name");
  }
  return {{"name", find_string(cluster, "name")},
          {"phase", cluster.at("phase")},
          {"members", members.size()},
          {"leader", leader}};
}

}  // namespace

json::object status_report(const StatusFacts& facts) {
  const gateway::GatewayConfig& served = facts.config.gateway;
  json::array warnings, details, clusters, apps, connectors;
  for (const auto& [kind, message] : facts.warnings) {
    warnings.emplace_back(message);
    details.push_back(json::object{{"code", kind.code},
                                   {"severity", name_of(kind.severity)},
                                   {"message", message},
                                   {"remedy", kind.remedy}});
  }
  json::value not_ready;
  if (facts.readiness.health != part::Health::up)
    not_ready = json::object{{"part", facts.readiness.part}, {"reason", facts.readiness.reason}};
  for (const json::value& cluster : facts.clusters)
    clusters.push_back(summarize_cluster(cluster.as_object()));
  for (const gateway::AppConfig& app : served.apps) apps.emplace_back(app.name);
  for (const identity::ConnectorConfig& entry : served.connectors)
    connectors.emplace_back(identity::connector_name(entry));
  const bool is_v6 = served.http.host.find(':') != std::string::npos;
  return {
      {"node", facts.node},
      {"version", version()},
      {"status", gateway::to_string(facts.readiness.health)},
      {"not_ready", std::move(not_ready)},
      {"started", format_rfc3339(facts.started)},
      {"uptime_seconds", (facts.now - facts.started) / 1s},
      {"address",
       (is_v6 ? "[" + served.http.host + "]" : served.http.host) + ":" + std::to_string(served.http.port)},
      {"workers", facts.workers},
      {"apps", std::move(apps)},
      {"connectors", std::move(connectors)},
      {"clusters", std::move(clusters)},
      {"sessions", total_of(facts, "kith_sessions")},
      {"requests", total_of(facts, "kith_http_requests_total")},
      {"connections", total_of(facts, "kith_connections_open")},
      {"memory_bytes", total_of(facts, "process_resident_memory_bytes")},
      {"secret_provider", facts.secrets != nullptr ? json::value(facts.secrets->provider) : json::value()},
      {"warnings", std::move(warnings)},
      {"warning_details", std::move(details)}};
}

}  // namespace kith::app
