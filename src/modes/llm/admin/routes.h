// The gateway's part of the admin API, and what its routes share. The table and the service outlive every
// request.
#pragma once

#include "admin/api/routes.h"
#include "modes/llm/usage/metering.h"
#include "modes/llm/usage/totals.h"
#include "modes/llm/usage/usage_queries.h"

namespace kith::modes::llm {

using admin::control_failure;
using admin::ControlPlane;
using admin::ControlReply;
using admin::ControlRequest;
using admin::failure_of;
using admin::field_failure;
using admin::FieldCheck;
using admin::FieldError;
using admin::list_reply;
using admin::reply_now;
using admin::RouteTable;

inline constexpr int64_t kDefaultUsageDays = 30;

std::span<const admin::RowKind> row_kinds();
void serve_usage(RouteTable& table, Metering& metering);        // sums, key statistics, repricing
void serve_budgets(RouteTable& table, Metering& metering);      // budgets, and the voters on limits
void serve_key_budgets(RouteTable& table, Metering& metering);  // what each key has spent of its own
void serve_models(RouteTable& table, ControlPlane& plane);      // providers, models, guardrails
void serve_prices(RouteTable& table, ControlPlane& plane);      // updates of the price catalog
void serve_logs(RouteTable& table, ControlPlane& plane);        // the usage log, and one request in detail
void serve_console(RouteTable& table, ControlPlane& plane);     // Aurora's views of the audit log
void serve_switches(RouteTable& table, ControlPlane& plane);    // what is turned on
bool allows_repricing(const ControlPlane& plane);               // on the control loop
const admin::LogKind& audit_log();                              // changes and requests

// Turns the period and the filters into a query (usage_queries.h). default_days: as of read_dated_query.
FieldCheck read_usage_query(const ControlRequest& request, WallTime now, int64_t default_days,
                            json::object& query);

// By the date, week, month or year, or by the time for "hourly". The groups' first column is the day, or the
// hour for that interval.
std::map<std::string, Sums> by_interval(const UsageTotals& totals, std::string_view interval);

// Updates the price catalog, for an operator or on a schedule.
// Checks the whole document, then writes the lists that differ, all or none. On the control loop. Returns a
// PriceUpdate of the OpenAPI document; the error is Code::invalid where the document is at fault.
runtime::Task<Result<json::object>> update_prices(admin::ControlPlane& plane, std::string document,
                                                  admin::Caller caller);

}  // namespace kith::modes::llm
