#include "modes/mcp/accounts/revocations.h"

#include "modes/mcp/accounts/oauth_client.h"
#include "modes/mcp/services.h"

namespace kith::modes::mcp {
namespace {

constexpr size_t kMaxWaitingRevocations = 20'000;  // a few KiB each
constexpr Duration kRevocationQueuePoll = 200ms;
constexpr Duration kRevocationRetries[] = {2s, 30s, 10min, 1h};

Task<void> revoke_deleted(Services& services, RevocationQueue::Entry& entry) {
  Accounts& accounts = services.credentials.accounts;
  const App* app = services.provider.find_by_tag(entry.app_tag);
  const gateway::Sealer of_region(services.node.cookie_keys, kAccountPurpose, services.node.ports.entropy);
  const std::optional<Account> account =
      open_account(entry.record, entry.record.is_unmoved ? of_region : accounts.sealer);
  if (app == nullptr || !account || entry.record.server != server_mark(*app, false)) co_return;
  // Some servers have one grant for a user and a client, so this would end a new account too.
  const Result<AccountRecord> present = co_await accounts.store.find(entry.owner, *app);
  if (present && present->has_account() && !present->is_personal) co_return;
  const Result<bool> revoked = co_await revoke_tokens(services.node, *app, *account);
  if (revoked && *revoked) accounts.note(entry.owner, *app, "revoked");
  if (revoked) co_return;
  accounts.note(entry.owner, *app, "failed",
                "the deleted tokens are not revoked: " + revoked.error().message());
  if (entry.failure_count == std::ssize(kRevocationRetries)) co_return;
  const MonoTime due = services.loop.now() + kRevocationRetries[entry.failure_count++];
  services.state.revocations.add(std::move(entry), due);
}

}  // namespace

void RevocationQueue::add(Entry entry, MonoTime due) {
  if (!entry.record.has_account() || entry.record.is_personal) return;
  const std::lock_guard lock(mutex_);
  if (waiting_.size() < kMaxWaitingRevocations) waiting_.emplace(due, std::move(entry));
}

std::optional<RevocationQueue::Entry> RevocationQueue::take(MonoTime now) {
  const std::lock_guard lock(mutex_);
  if (waiting_.empty() || now < waiting_.begin()->first) return std::nullopt;
  return std::move(waiting_.extract(waiting_.begin()).mapped());
}

Task<void> revoke_deleted_accounts(Services& services) {
  const auto has_oauth = [](const App& app) {
    return app.settings.outbound.type == OutboundConfig::Type::oauth;
  };
  if (std::ranges::none_of(services.provider.apps, has_oauth)) co_return;
  while (!services.scope.stopping()) {
    std::optional<RevocationQueue::Entry> entry = services.state.revocations.take(services.loop.now());
    std::stop_token stop = services.scope.stop_token();
    if (entry) {
      co_await revoke_deleted(services, *entry);
    } else {
      co_await runtime::sleep(services.loop, kRevocationQueuePoll, std::move(stop));
    }
  }
}

}  // namespace kith::modes::mcp
