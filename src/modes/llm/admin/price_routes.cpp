// Updates of the price catalog. Each provider's list is a row, so it spreads and is saved as any other.

#include <algorithm>

#include "admin/api/pieces.h"
#include "base/text.h"
#include "modes/llm/admin/routes.h"
#include "modes/llm/prices/catalog_data.h"
#include "modes/llm/prices/catalog_format.h"
#include "modes/llm/rows/kinds.h"

namespace kith::modes::llm {
namespace {

using PriceRows = std::vector<rows::RowPtr>;

rows::RowPtr next_list(const ControlPlane& plane, const std::string& id, rows::State state,
                       std::string body) {
  const rows::RowPtr former = plane.store().table().find(kPriceListKind, id).row;
  return std::make_shared<const rows::Row>(
      rows::next_version(former.get(), kPriceListKind, id, state, std::move(body), plane.now()));
}

runtime::Task<Result<json::object>> write_lists(ControlPlane& plane, PriceRows lists, admin::Caller caller,
                                                std::string action, json::object report) {
  json::array changed;
  std::string target;
  for (const rows::RowPtr& row : lists) {
    changed.emplace_back(row->id);
    target.append(target.empty() ? "" : ",").append(row->id);
  }
  report["changed"] = std::move(changed);
  if (lists.empty()) co_return report;
  target = printable(target);
  auto writing = plane.write(std::move(lists), std::move(caller), std::move(action), std::move(target));
  KITH_CO_TRY(const json::object confirmation, co_await std::move(writing));
  for (const auto& field : confirmation) report[field.key()] = field.value();
  co_return report;
}

runtime::Task<ControlReply> reply_with(runtime::Task<Result<json::object>> work) {
  Result<json::object> report = co_await std::move(work);
  if (!report && report.error().code() == Code::invalid)
    co_return control_failure(400, report.error().message());
  if (!report) co_return failure_of(report.error());
  ControlReply reply;
  reply.body = std::move(*report);
  co_return reply;
}

PriceRows sorted_lists(const ControlPlane& plane) {
  PriceRows lists = plane.store().list(kPriceListKind);
  std::ranges::sort(lists, {}, [](const rows::RowPtr& row) { return std::string_view(row->id); });
  return lists;
}

ControlReply describe_lists(const ControlPlane& plane) {
  json::array updated;
  for (const rows::RowPtr& row : sorted_lists(plane))
    updated.push_back(json::object{{"provider", row->id}, {"updated_at", format_rfc3339(row->updated())}});
  ControlReply reply;
  reply.body["built_in"] = catalog_version();
  reply.body["updated"] = std::move(updated);
  return reply;
}

runtime::Task<ControlReply> delete_lists(ControlPlane& plane, ControlRequest request) {
  PriceRows tombstones;
  for (const rows::RowPtr& row : sorted_lists(plane))
    if (request.argument == "all" || request.argument == row->id)
      tombstones.push_back(next_list(plane, row->id, rows::State::deleted, ""));
  if (tombstones.empty() && request.argument != "all")
    return reply_now(
        control_failure(404, "the prices of " + printable(request.argument) + " were not updated"));
  return reply_with(
      write_lists(plane, std::move(tombstones), std::move(request.caller), "prices.deleted", {}));
}

}  // namespace

runtime::Task<Result<json::object>> update_prices(ControlPlane& plane, std::string document,
                                                  admin::Caller caller) {
  std::function<Result<PriceDocument>()> job = [&document] { return read_price_document(document); };
  auto reading = admin::in_pool<Result<PriceDocument>>(plane.ports(), std::move(job));
  Result<PriceDocument> read = co_await std::move(reading);
  if (!read) co_return Error(Code::invalid, "the prices are not taken: " + read.error().message());
  PriceRows lists;
  size_t model_count = 0;
  for (PriceDocument::Provider& provider : read->providers) {
    model_count += provider.model_count;
    const rows::RowPtr present = plane.store().find(kPriceListKind, provider.id);
    if (!present || present->body != provider.body)
      lists.push_back(next_list(plane, provider.id, rows::State::live, std::move(provider.body)));
  }
  json::object report;
  report["providers"] = read->providers.size();
  report["models"] = model_count;
  report["ignored_prices"] = json::array(read->ignored_prices.begin(), read->ignored_prices.end());
  if (!read->warnings.empty()) report["warnings"] = json::array(read->warnings.begin(), read->warnings.end());
  // The schedule has nobody to show the response to.
  if (!lists.empty())
    for (const std::string& warning : read->warnings)
      plane.log().warn("a price is missing", {{"warning", warning}});
  auto writing = write_lists(plane, std::move(lists), std::move(caller), "prices.updated", std::move(report));
  co_return co_await std::move(writing);
}

void serve_prices(RouteTable& table, ControlPlane& plane) {
  table.on("GET /v1/prices",
           when_ready(plane, [&plane](const ControlRequest&) { return reply_now(describe_lists(plane)); }));
  const auto update = [&plane](ControlRequest request) {
    return reply_with(update_prices(plane, std::move(request.body), std::move(request.caller)));
  };
  table.on("POST /v1/prices/update", when_ready(plane, update),
           {.max_body_bytes = kMaxPriceDocumentBytes, .audits_itself = true});
  const auto remove = [&plane](ControlRequest request) { return delete_lists(plane, std::move(request)); };
  table.on("DELETE /v1/prices/{id}", when_ready(plane, remove), {.audits_itself = true});
}

}  // namespace kith::modes::llm
