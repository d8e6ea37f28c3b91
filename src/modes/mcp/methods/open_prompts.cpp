#include "modes/mcp/methods/open_prompts.h"

#include "modes/mcp/approvals/approval.h"
#include "modes/mcp/reply.h"
#include "runtime/poll_on.h"

namespace kith::modes::mcp {
namespace {

constexpr size_t kMaxOpenPrompts = 2000, kMaxOpenPromptsOfSession = 16;
// A person who is at it is done within minutes.
constexpr Duration kEagerLook = 1s, kEagerFor = 5min, kPatientLook = 10s;

Task<void> send_completion(Services& services, std::shared_ptr<Outbox> outbox, std::string frame) {
  Task<bool> sending = outbox->send(services.loop, std::move(frame), services.scope.stop_token());
  (void)co_await std::move(sending);
}

// False when it is to be looked at again.
Task<bool> settle_prompt(Services& services, const OpenPrompts::Entry& entry) {
  const SessionPtr session = entry.session.lock();
  if (!session || session->has_ended() || services.loop.now() >= entry.ends) co_return true;
  if (!session->outbox()) co_return false;  // the client may be opening its stream anew
  const bool is_done = co_await is_step_done(services, entry.step);
  std::shared_ptr<Outbox> outbox = session->outbox();
  if (!is_done || !outbox || outbox->is_closed() || services.scope.stopping()) co_return false;
  // A client that does not read holds up no other.
  services.scope.spawn(send_completion(services, std::move(outbox), completion_frame(entry.elicitation_id)));
  co_return true;
}

}  // namespace

Task<bool> is_step_done(Services& services, const AwaitedStep& step) {
  if (!step.digest.empty()) {
    Approvals approvals(services);
    const Result<Approval> found = co_await approvals.find(step.digest);
    co_return found && (found->id != step.approval_id || found->state != Approval::State::pending);
  }
  const App* app = services.provider.find_by_tag(step.app_tag);
  if (app == nullptr) co_return true;
  const Result<WallTime> connected =
      co_await services.credentials.accounts.connection_time(step.owner, *app, step.acting_app);
  co_return connected.value_or(step.connected) != step.connected;
}

std::string completion_frame(std::string_view elicitation_id) {
  const std::string params = with_member("{}", "elicitationId", quote(elicitation_id));
  return event_frame(format_request({}, "notifications/elicitation/complete", params));
}

void OpenPrompts::add(Entry entry) {
  const std::lock_guard lock(mutex_);
  auto oldest = entries_.end();
  size_t count = 0;
  for (auto each = entries_.begin(); each != entries_.end(); ++each) {
    const std::weak_ptr<Session>& session = each->second.session;
    if (session.owner_before(entry.session) || entry.session.owner_before(session)) continue;
    if (count++ == 0 || each->second.opened < oldest->second.opened) oldest = each;
  }
  if (count >= kMaxOpenPromptsOfSession) entries_.erase(oldest);
  const MonoTime due = entry.opened;
  if (entries_.size() < kMaxOpenPrompts) entries_.emplace(due, std::move(entry));
}

void OpenPrompts::put_back(Entry entry, MonoTime due) {
  const std::lock_guard lock(mutex_);
  entries_.emplace(due, std::move(entry));
}

bool OpenPrompts::has_due(MonoTime now) const {
  const std::lock_guard lock(mutex_);
  return !entries_.empty() && entries_.begin()->first <= now;
}

std::optional<OpenPrompts::Entry> OpenPrompts::take(MonoTime now) {
  const std::lock_guard lock(mutex_);
  if (entries_.empty() || now < entries_.begin()->first) return std::nullopt;
  return std::move(entries_.extract(entries_.begin()).mapped());
}

Task<void> announce_finished_prompts(Services& services) {
  const auto may_prompt = [](const App& app) {
    return app.settings.may_need_approval() || app.settings.outbound.is_per_user();
  };
  if (std::ranges::none_of(services.provider.apps, may_prompt)) co_return;
  OpenPrompts& prompts = services.state.prompts;
  runtime::Loop& polling_loop = services.node.polling_loop();
  const auto has_due = [&prompts, &polling_loop] { return prompts.has_due(polling_loop.now()); };
  while (!services.scope.stopping()) {
    std::optional<OpenPrompts::Entry> entry = prompts.take(services.loop.now());
    if (!entry) {
      Task<bool> polling =
          runtime::poll_on(services.loop, polling_loop, has_due, {kEagerLook, services.scope.stop_token()});
      (void)co_await std::move(polling);
      continue;
    }
    const bool is_settled = co_await settle_prompt(services, *entry);
    const MonoTime now = services.loop.now();
    const MonoTime due = now + (now - entry->opened < kEagerFor ? kEagerLook / 2 : kPatientLook);
    if (!is_settled) prompts.put_back(*std::move(entry), due);
    (void)co_await runtime::sleep(services.loop, 0ns);
  }
}

}  // namespace kith::modes::mcp
