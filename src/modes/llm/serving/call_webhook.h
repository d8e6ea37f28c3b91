// Reports of calls on their way to llm.callWebhook. A webhook that hangs or fails costs the reports that do
// not fit the queue, and nothing else.
#pragma once

#include <deque>
#include <stop_token>
#include <string>

#include "metrics/cells.h"
#include "runtime/task.h"

namespace kith::modes::llm {

struct Services;

// One for each loop. The references outlive it.
class CallWebhook {
 public:
  CallWebhook(Services& services, metrics::Cells& cells) : services_(services), cells_(cells) {}

  void add(std::string report);  // a JSON object. Never waits

 private:
  runtime::Task<void> send_all();
  runtime::Task<bool> post(const std::string& body, std::stop_token give_up);
  void count(std::string_view outcome, size_t reports);

  Services& services_;
  metrics::Cells& cells_;
  std::deque<std::string> queue_;
  bool is_sending_ = false, is_failing_ = false;
};

}  // namespace kith::modes::llm
