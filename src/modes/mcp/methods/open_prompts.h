// A session of 2025-11-25 that was sent to a URL waits for notifications/elicitation/complete. Its user may
// finish at any node, so the session's node looks into the shared store until then.
#pragma once

#include <mutex>

#include "modes/mcp/accounts/account.h"
#include "modes/mcp/session/session.h"

namespace kith::modes::mcp {

struct Services;

// What the user does at the link.
struct AwaitedStep {
  std::string digest, approval_id;  // decides about a call, or else ...
  AccountOwner owner;               // ... connects an account
  std::string app_tag, acting_app;
  WallTime connected;  // of the account that they have so far
};
// False also when the store does not answer. The references outlive the task.
runtime::Task<bool> is_step_done(Services& services, const AwaitedStep& step);
std::string completion_frame(std::string_view elicitation_id);

// One for the node, which outlives reloads. For any thread.
class OpenPrompts {
 public:
  struct Entry {
    std::weak_ptr<Session> session;
    std::string elicitation_id;
    AwaitedStep step;
    MonoTime opened, ends;
  };

  // Of too many, the session's oldest is forgotten, or else this one.
  void add(Entry entry);
  void put_back(Entry entry, MonoTime due);
  bool has_due(MonoTime now) const;
  std::optional<Entry> take(MonoTime now);

 private:
  mutable std::mutex mutex_;
  std::multimap<MonoTime, Entry> entries_;  // by the time of the next look
};

// Ends when the scope of the services stops.
runtime::Task<void> announce_finished_prompts(Services& services);

}  // namespace kith::modes::mcp
