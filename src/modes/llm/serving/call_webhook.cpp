#include "modes/llm/serving/call_webhook.h"

#include "modes/llm/serving/outside_service.h"

namespace kith::modes::llm {
namespace {

constexpr size_t kMaxQueuedReportBytes = 32 << 20;  // of a node
constexpr size_t kReportBatchBytes = 512 << 10;     // half of what NGINX takes by default
constexpr int kReportTries = 3;
constexpr Duration kGatherReportsFor = 100ms, kBetweenReportTries = 1s;
constexpr Duration kLastReportsWithin = 2s;  // of a stop or a reload

}  // namespace

void CallWebhook::add(std::string report) {
  std::atomic<size_t>& queued = services_.node.queued_report_bytes;
  if (queued + report.size() > kMaxQueuedReportBytes || services_.scope.stopping())
    return count("dropped", 1);
  queued += report.size();
  queue_.push_back(std::move(report));
  if (!std::exchange(is_sending_, true)) services_.scope.spawn(send_all());
}

runtime::Task<void> CallWebhook::send_all() {
  const std::stop_source give_up;
  runtime::Timer last_moment;
  const std::stop_callback ending(services_.scope.stop_token(), [&] {
    // With a copy, since the stop may end this task.
    last_moment = services_.loop.call_after(kLastReportsWithin,
                                            [&give_up] { std::stop_source(give_up).request_stop(); });
  });
  auto gathering = runtime::sleep(services_.loop, kGatherReportsFor);
  (void)co_await std::move(gathering);
  while (!queue_.empty()) {
    std::string body = R"({"calls":[)";
    size_t reports = 0;
    for (; !queue_.empty() && body.size() < kReportBatchBytes; queue_.pop_front()) {
      body.append(reports++ == 0 ? "" : ",").append(queue_.front());
      services_.node.queued_report_bytes -= queue_.front().size();
    }
    body += "]}";
    auto posting = post(body, give_up.get_token());
    const bool is_sent = co_await std::move(posting);
    count(is_sent ? "sent" : "failed", reports);
  }
  is_sending_ = false;
}

runtime::Task<bool> CallWebhook::post(const std::string& body, std::stop_token give_up) {
  const std::optional<OutsideService>& webhook = services_.config.call_webhook;
  for (int tries = 1; webhook && !give_up.stop_requested(); ++tries) {
    auto posting = post_to_service(services_, *webhook, body, kReportBatchBytes, give_up);
    const Result<http::Client::Whole> response = co_await std::move(posting);
    const int status = response ? response->head.status : 0;
    const bool was_failing = std::exchange(is_failing_, status / 100 != 2);
    if (!is_failing_) co_return true;
    if (!was_failing)
      services_.log.warn("call webhook failed", {{"error", response ? "status " + std::to_string(status)
                                                                    : response.error().message()}});
    if (tries == kReportTries || (response && status < 500 && status != 429)) break;
    auto sleeping = runtime::sleep(services_.loop, kBetweenReportTries * tries, give_up);
    (void)co_await std::move(sleeping);
  }
  co_return false;
}

void CallWebhook::count(std::string_view outcome, size_t reports) {
  metrics::Labels labels;
  labels.emplace_back("outcome", outcome);
  cells_
      .counter("llm_call_reports_total",
               "Reports for llm.callWebhook: sent, failed, or dropped by a full queue.", std::move(labels))
      .add(reports);
}

}  // namespace kith::modes::llm
