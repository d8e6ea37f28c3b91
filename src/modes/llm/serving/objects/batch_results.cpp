#include "modes/llm/serving/objects/batch_results.h"

#include "base/text.h"
#include "http/read_body.h"
#include "modes/llm/dialects/json_writer.h"
#include "modes/llm/serving/provider_http.h"

namespace kith::modes::llm {
namespace {

// False if a line is no result.
bool add_result_lines(std::string_view lines, std::string_view provider, size_t& count,
                      dialects::JsonWriter& json) {
  for (const std::string_view line : split(lines, '\n')) {
    if (trim_json(line).empty()) continue;
    JsonIndex index;
    if (!index.parse(line, 3) || !index.root().is_object()) return false;
    const Json root = index.root(), body = root["response"]["body"];
    json.object().number("index", count++).copy("custom_id", root["custom_id"]).text("provider", provider);
    json.copy("status_code", root["response"]["status_code"])
        .copy("model", body["model"])
        .copy("response", body);
    json.copy("error", root["error"] ? root["error"] : body["error"]).end_object();
  }
  return true;
}

}  // namespace

runtime::Task<ObjectCall::Refusal> list_batch_results(ObjectCall& call) {
  using dialects::ApiError;
  const std::string status = text_of(member(call.body, "status"));
  if (status != "completed" && status != "expired" && status != "cancelled" && status != "failed")
    co_return ApiError{409, "The batch has not ended.", "batch_not_ended", ""};
  std::string list;
  dialects::JsonWriter json(list);
  json.object().escaped("object", "list").text("batch_id", text_of(member(call.body, "id"))).array("data");
  constexpr std::array<std::string_view, 2> kFiles = {"output_file_id", "error_file_id"};
  size_t count = 0;
  for (const std::string_view field : kFiles) {
    const std::string file = text_of(member(call.body, field));
    if (file.empty()) continue;
    auto opening =
        call.open("GET", std::string("/files/").append(http::encode_component(file)).append("/content"));
    const Result<std::unique_ptr<http::ClientResponse>> response = co_await std::move(opening);
    if (!response) co_return unreachable_error(*call.provider, response.error());
    const int file_status = (*response)->head().status;
    if (file_status == 404)
      co_return ApiError{404, "The results of the batch have been deleted.", "not_found", ""};
    auto reading = http::read_body((*response)->body(), call.services.config.body_size_limit, Side::upstream);
    const Result<std::string> lines = co_await std::move(reading);
    if (!lines && lines.error().code() == Code::limit)
      co_return ApiError{
          413,
          "The results are larger than llm.bodySizeLimit. Read the batch's files at /v1/files/ID/content.",
          "results_too_large", ""};
    if (!lines || file_status != 200 || !add_result_lines(*lines, call.provider->name, count, json))
      co_return ApiError{502, "The provider did not send the results of the batch.", "provider_error", ""};
  }
  json.end_array().end_object();
  call.body = std::move(list);
  co_return std::nullopt;
}

}  // namespace kith::modes::llm
