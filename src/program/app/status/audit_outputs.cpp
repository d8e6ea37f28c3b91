#include "app/status/audit_outputs.h"

#include <boost/json/serialize.hpp>

#include "admin/api/logs.h"
#include "admin/api/pieces.h"
#include "base/text.h"
#include "platform/system_disk.h"
#include "runtime/notifier.h"
#include "storage/audit_tables.h"
#include "telemetry/syslog.h"

namespace kith::app {
namespace {

using LogEvents = std::vector<telemetry::LogEvent>;

constexpr Duration kShipAuditEvery = 250ms, kLongestAuditBackoff = 30s, kLastAuditShipment = 2s;
constexpr metrics::WarningKind kAuditOutputLags{
    "audit_output_failing", metrics::Severity::warning,
    "Fix the output under telemetry.audit. The node then sends the entries that have waited."};
constexpr metrics::WarningKind kAuditRejected{
    "audit_entries_rejected", metrics::Severity::warning,
    "Get the entries with kith admin audit, fix the collector, and run kith acknowledge."};

class AuditOutputs final : public part::Part {
 public:
  using Send = std::function<runtime::Task<Result<void>>(const LogEvents& events)>;

  explicit AuditOutputs(admin::ControlPlane& plane) : plane_(plane), loop_(plane.ports().loop) {}
  void add(std::string name, Send send) { outputs_.push_back({std::move(name), std::move(send)}); }

  void start() override {
    plane_.store().on_audited([this] {
      for (Output& output : outputs_) output.is_due = true;
    });
    for (Output& output : outputs_) scope_.spawn(run(output));
  }
  runtime::Task<void> leave(MonoTime /*deadline*/) override {
    give_up_at_ = loop_.now() + (plane_.is_restarting() ? Duration() : kLastAuditShipment);
    return scope_.close();
  }
  void add_warnings(metrics::Warnings& out) const override {
    for (const Output& output : outputs_)
      if (!output.failure.empty())
        out.push_back({kAuditOutputLags, std::string("audit entries wait for the output ")
                                             .append(output.name)
                                             .append(": ")
                                             .append(output.failure)});
  }

 private:
  struct Output {
    std::string name;
    Send send;
    std::optional<int64_t> cursor{};  // none: it has yet to be read
    std::string failure{};
    bool is_due = true;  // entries may wait
  };

  runtime::Task<void> run(Output& output) {
    Duration pause = kShipAuditEvery;
    for (bool goes_on = true; goes_on;) {
      // The entries of one tick share a shipment.
      const MonoTime tick = runtime::next_tick(loop_.now() + pause - kShipAuditEvery, kShipAuditEvery);
      goes_on = co_await runtime::sleep_until(loop_, tick, scope_.stop_token());
      if (!std::exchange(output.is_due, false) && output.failure.empty() && goes_on) continue;
      Result<bool> has_more = true;
      while (has_more.value_or(false) && loop_.now() < give_up_at_) has_more = co_await ship_some(output);
      const std::string former = std::exchange(output.failure, has_more ? "" : has_more.error().message());
      if (goes_on ? !has_more && former.empty() : has_more.value_or(true) && !plane_.is_restarting())
        plane_.log().warn(
            goes_on ? "audit entries wait for an output" : "audit entries wait until this node starts again",
            {{"output", output.name}, {"error", output.failure}});
      pause = has_more ? kShipAuditEvery : std::min(2 * pause, kLongestAuditBackoff);
    }
  }

  // False: there was nothing to ship.
  runtime::Task<Result<bool>> ship_some(Output& output) {
    const std::string cursor_name = "\n" + output.name;  // no node has such an id
    storage::AuditRun found;
    runtime::Task<Result<void>> reading = plane_.store().with_audit([&](sqlite3* connection) -> Result<void> {
      if (!output.cursor) KITH_TRY_VOID(storage::number_audit(connection));
      KITH_TRY(const int64_t stored, storage::read_audit_cursor(connection, cursor_name));
      KITH_TRY(found, storage::read_audit_run(connection, output.cursor.value_or(stored)));
      return {};
    });
    KITH_CO_TRY_VOID(co_await std::move(reading));
    const LogEvents events = own_events(found.entries);
    if (!events.empty()) KITH_CO_TRY_VOID(co_await output.send(events));
    output.cursor = found.last;
    if (found.entries.empty()) co_return false;
    runtime::Task<Result<void>> noting = plane_.store().with_audit([&](sqlite3* connection) {
      return storage::write_audit_cursor(connection, cursor_name, found.last);
    });
    (void)co_await std::move(noting);  // if that fails, the next start sends them again
    co_return true;
  }

  LogEvents own_events(const std::vector<storage::AuditEntry>& entries) const {
    LogEvents events;
    for (const storage::AuditEntry& entry : entries) {
      if (!entry.node_id.empty()) continue;
      json::object shown = admin::change_entry(entry);
      shown["node_id"] = plane_.node_id();
      events.push_back({from_unix_ms(entry.time_ms), entry.id, entry.action, json::serialize(shown)});
    }
    return events;
  }

  admin::ControlPlane& plane_;
  runtime::Loop& loop_;
  std::vector<Output> outputs_;
  MonoTime give_up_at_ = kNever;
  runtime::Scope scope_;
};

runtime::Task<Result<void>> append_audit(runtime::Ports& ports, const std::string& path,
                                         const LogEvents& events) {
  std::string lines;
  for (const telemetry::LogEvent& event : events) lines.append(event.body).append("\n");
  std::function<Result<void>()> job = [path, lines] { return platform::append_synced(path, lines); };
  return admin::in_pool(ports, std::move(job));
}

runtime::Task<Result<void>> export_audit(telemetry::Exporter& exporter, admin::ControlPlane& plane,
                                         const LogEvents& events) {
  KITH_CO_TRY(const uint64_t rejected, co_await exporter.send_logs(events));
  if (rejected > 0)
    plane.incidents().report(kAuditRejected, "the collector has rejected audit entries that " +
                                                 plane.node_id() + " made on " +
                                                 format_rfc3339(events.front().time).substr(0, 10));
  co_return Result<void>();
}

}  // namespace

Result<std::unique_ptr<part::Part>> make_audit_outputs(const telemetry::AuditOutputsConfig& config,
                                                       admin::ControlPlane& plane,
                                                       telemetry::Exporter* exporter) {
  auto outputs = std::make_unique<AuditOutputs>(plane);
  if (!config.file.empty())
    outputs->add("file", [&plane, path = config.file](const LogEvents& events) {
      return append_audit(plane.ports(), path, events);
    });
  if (!config.syslog.endpoint.empty()) {
    KITH_TRY(const telemetry::SyslogServer server, telemetry::SyslogServer::of(config.syslog));
    outputs->add("syslog", [&plane, server](const LogEvents& events) {
      return telemetry::send_syslog(plane.ports(), server, telemetry::encode_syslog(plane.node_id(), events));
    });
  }
  if (!config.otlp.endpoint.empty())
    outputs->add("otlp", [&plane, exporter](const LogEvents& events) {
      return export_audit(*exporter, plane, events);
    });
  return std::unique_ptr<part::Part>(std::move(outputs));
}

}  // namespace kith::app
