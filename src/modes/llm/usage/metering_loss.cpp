// Metering: counts that the limits file has lost, and what makes up for them.
#include <algorithm>

#include "admin/api/parameters.h"
#include "base/text.h"
#include "modes/llm/usage/metering.h"

namespace kith::modes::llm {
namespace {

constexpr Duration kLookForCountsEvery = 50ms, kLookForLateCountsEvery = 500ms;

}  // namespace

std::optional<admin::Losses::Loss> Metering::lost_counts() const {
  if (counts_lost_ms(loop_.wall_now()) == 0) return std::nullopt;
  return admin::Losses::Loss{loss_.since_ms, quota_file_.path(), loss_.cause,
                             "Calls under a budget or a key's limit whose period began before " +
                                 format_rfc3339(from_unix_ms(loss_.since_ms)) + " get 503"};
}

json::object Metering::pack_loss() const {
  return {{"lost_ms", loss_.since_ms}, {"lost_spent_ms", loss_.spent_ms}, {"lost_until_ms", loss_.until_ms}};
}

// A node that has counts, or has had a loss, knows more than the backup does.
void Metering::take_loss(const json::object& packed) {
  if (loss_.since_ms != 0 || quotas_->table().size() != 0 || loss_scope_.stopping()) return;
  loss_ = {.since_ms = std::clamp<int64_t>(admin::integer_at(packed, "lost_ms"), 1, admin::kLatestMs),
           .spent_ms = admin::integer_at(packed, "lost_spent_ms"),
           .until_ms = admin::integer_at(packed, "lost_until_ms"),
           .cause = std::string(admin::kLostInBackup)};
  lost_until_ms_ = loss_.until_ms;
  loss_scope_.spawn(save_loss());
}

// After a failure, the file takes no count before it has taken the loss.
runtime::Task<void> Metering::save_loss() {
  const std::function<Result<void>()> job = [this] { return quota_file_.note_loss(loss_); };
  const std::optional<Result<void>> done =
      co_await runtime::run_in_pool<Result<void>>(loop_, quota_thread_, job);
  if (done && !*done)
    log_.warn("a loss of counts is not on the disk yet", {{"error", done->error().message()}});
}

// This node has come back without a roster. One from before the loss can only be of members that had the
// counts, and a finished exchange has brought all of them.
bool Metering::has_counts_of_members() const {
  const metering::QuotaSync& sync = quotas_->sync();
  return !sync.live_incarnations().empty() &&
         std::ranges::any_of(sync.roster().seats(), [this](const auto& each) {
           return each.first == loss_.voter || each.second.since_ms < loss_.spent_ms;
         });
}

runtime::Task<void> Metering::wait_for_lost_counts() {
  const MonoTime expected_until = loop_.now() + metering::Quotas::kTimeout;
  const std::stop_token stop = loss_scope_.stop_token();
  while (lost_until_ms_ != 0 && !stop.stop_requested() && !has_counts_of_members()) {
    if (loop_.now() >= expected_until) expects_lost_counts_ = false;
    const Duration period = expects_lost_counts_ ? kLookForCountsEvery : kLookForLateCountsEvery;
    (void)co_await runtime::sleep_until(loop_, runtime::next_tick(loop_.now(), period), stop);
  }
  if (!stop.stop_requested()) loss_scope_.spawn(make_up_for_loss("a member had the counts"));
  expects_lost_counts_ = false;
}

// A backup from after the loss has only what was left.
void Metering::note_restored(int64_t backup_ms) {
  if (backup_ms >= loss_.spent_ms && backup_ms < loss_.since_ms && !loss_scope_.stopping())
    loss_scope_.spawn(make_up_for_loss("a backup had the counts"));
}

runtime::Task<void> Metering::make_up_for_loss(std::string why) {
  if (lost_until_ms_ == 0) co_return;
  runtime::Task<Result<void>> ending = end_loss(std::move(why));
  const Result<void> ended = co_await std::move(ending);
  if (!ended) log_.warn("limits will be shut again after a restart", {{"error", ended.error().message()}});
}

runtime::Task<Result<void>> Metering::end_loss(std::string why) {
  lost_until_ms_ = 0;
  log_.info("limits that were shut are open again", {{"because", why}});
  const bool is_saved = co_await quotas_->sync().save();
  if (!is_saved) co_return Error(Code::io, "the limits cannot be saved");
  const std::function<Result<void>()> job = [this] { return quota_file_.note_loss({}); };
  std::optional<Result<void>> done = co_await runtime::run_in_pool<Result<void>>(loop_, quota_thread_, job);
  if (!done) co_return Error(Code::unavailable, "the file of limits is busy");
  co_return std::move(*done);
}

}  // namespace kith::modes::llm
