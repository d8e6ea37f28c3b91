// The tokens of a deleted account are revoked at their authorization server. The deletion never waits for
// that, and may happen on a loop without an HTTP client. So the node has a queue, which its workers empty.
#pragma once

#include <mutex>

#include "modes/mcp/accounts/account_store.h"

namespace kith::modes::mcp {

struct Services;

// For any thread.
class RevocationQueue {
 public:
  struct Entry {
    AccountOwner owner;
    std::string app_tag;
    AccountRecord record;  // as it was before the deletion
    int failure_count = 0;
  };

  // Does nothing for a record without tokens of OAuth.
  void add(Entry entry, MonoTime due = {});
  std::optional<Entry> take(MonoTime now);

 private:
  std::mutex mutex_;
  std::multimap<MonoTime, Entry> waiting_;
};

// Ends when the scope of the services stops.
runtime::Task<void> revoke_deleted_accounts(Services& services);

}  // namespace kith::modes::mcp
