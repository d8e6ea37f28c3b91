// What follows from an end: a notice before it, and after it logouts, an entry of the history, and the
// disable of an ended account. A mark says what has been done, so a cluster that was down at the end catches
// up.
//
// Marks are rows of their own. A node that wrote the membership itself could undo an extension.
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <utility>

#include "base/text.h"
#include "cluster/cluster_services.h"
#include "gateway/mail/account_notice.h"
#include "gateway/routes.h"
#include "gateway/token_issuer.h"
#include "runtime/notifier.h"
#include "state/rows.h"
#include "state/stores.h"
#include "users/agreed_time.h"
#include "users/memberships/changes.h"
#include "users/memberships/membership_service.h"
#include "users/own/own_directory.h"

namespace kith::users {
namespace {

using identity::Membership;

constexpr std::chrono::days kNoticeAhead{7};
// Whoever has asked for less has just been told the end.
constexpr std::chrono::days kShortestRequestWithNotice{2};
constexpr Duration kEndsLook = 1s, kNoticesLook = 1min, kEndsRetry = 5s;
constexpr Duration kEndTurn = 20s, kEndTurnWait = 2s;  // the wait also delays a stop
constexpr size_t kUsersSettledPerTurn = 128;

bool is_notice_due(const Membership& one, WallTime now) {
  if (one.until == WallTime::max() || !one.lasts(now) || now < one.until - kNoticeAhead) return false;
  const auto span = one.until - one.granted;
  return !one.is_requested || (span >= kShortestRequestWithNotice && now >= one.granted + span / 2);
}

std::string mark_id(const Membership& one, bool is_notice) {
  return (one.group.empty() ? user_key(one.connector, one.subject) : membership_id(one)) +
         (is_notice ? "n" : "e");
}

std::string mark_body(const Membership& one) {
  json::object fields;
  fields["until_ms"] = unix_ms(one.until);
  return json::serialize(fields);
}

// The nodes that give turns, as this node sees them.
std::vector<NodeId> homes_in(const UserStore& store) {
  std::vector<NodeId> homes;
  for (const cluster::Peers* peers : store.clusters())
    homes.insert(homes.end(), peers->services().homes().begin(), peers->services().homes().end());
  return homes;
}

}  // namespace

runtime::Task<void> MembershipService::follow_ends() {
  const std::stop_token stop = scope_.stop_token();
  uint64_t settled = 0;
  std::vector<NodeId> former_homes;
  for (MonoTime look_again{};;) {
    const bool has_slept =
        co_await runtime::sleep_until(parts_.loop, runtime::next_tick(parts_.loop.now(), kEndsLook), stop);
    if (!has_slept) co_return;
    if (!has_any()) continue;
    // Two nodes can both get a turn while a member comes or goes, and a cluster catches up just as its
    // members come. So a node whose members have changed waits for the next look.
    const std::vector<NodeId> homes = homes_in(parts_.store);
    if (std::exchange(former_homes, homes) != homes) continue;
    const uint64_t revision = parts_.records.revision();
    if (!parts_.store.is_ready() || (revision == settled && parts_.loop.now() < look_again)) continue;
    settled = revision;
    // This node's clock may pass an end before the members' does.
    const WallTime now = parts_.loop.wall_now();
    bool is_settled = agreed_time(parts_.store, parts_.loop) == now;
    const std::vector<std::string> keys = parts_.records.terms().keys();
    for (size_t i = 0; i < keys.size() && !scope_.stopping(); ++i) {
      const bool has_worked = co_await settle_user(keys[i]);
      is_settled = is_settled && has_worked;
      if ((i + 1) % kUsersSettledPerTurn == 0) (void)co_await runtime::sleep(parts_.loop, 1us);
    }
    look_again = parts_.loop.now() + (is_settled ? kNoticesLook : kEndsRetry);
  }
}

runtime::Task<bool> MembershipService::settle_user(std::string key) {
  bool is_settled = true;
  const std::vector<Duty> duties = duties_of(key);
  for (const Duty& duty : duties) {
    if (scope_.stopping()) co_return false;
    const bool is_of_group = duty.what == Duty::What::end && !duty.of.group.empty();
    // The node whose turn it is does not see the logins at this one.
    if (is_of_group && parts_.has_separate_stores && parts_.loop.wall_now() < duty.of.until + 1h &&
        !logged_out_.contains({membership_id(duty.of), duty.of.until})) {
      const bool has_worked = co_await log_out(duty.of);
      if (has_worked) logged_out_.emplace(membership_id(duty.of), duty.of.until);
      std::erase_if(logged_out_,
                    [this](const auto& one) { return one.second + 1h < parts_.loop.wall_now(); });
    }
    if (is_done(duty)) continue;
    const bool has_worked = co_await take_turn(duty);
    is_settled = is_settled && has_worked;
  }
  co_return is_settled;
}

std::vector<MembershipService::Duty> MembershipService::duties_of(const std::string& key) const {
  std::vector<Duty> duties;
  if (parts_.records.markers().has_key(key)) return duties;
  const WallTime now = agreed_time(parts_.store, parts_.loop);
  const bool may_mail =
      parts_.routes()->stores->service<gateway::Mailer>()->is_configured() && parts_.disabled.of(key).empty();
  const auto add = [&](const Membership& one, bool wants_notice) {
    if (!one.lasts(now)) duties.push_back({Duty::What::end, one});
    if (may_mail && wants_notice && is_notice_due(one, now)) duties.push_back({Duty::What::notice, one});
  };
  const identity::UserTerms terms = parts_.records.terms_of(key);
  for (const Membership& one : terms.memberships) add(one, one.until < terms.account_ends);
  if (terms.account_ends == WallTime::max()) return duties;
  if (const std::optional<OwnUser> user = stored_own_user(parts_.store.table(), key))
    add({user->connector, user->subject, "", terms.account_ends}, true);
  return duties;
}

bool MembershipService::is_done(const Duty& duty) const {
  const rows::RowPtr mark =
      parts_.store.table().find(kMembershipMarks, mark_id(duty.of, duty.what == Duty::What::notice)).row;
  return mark && mark->body == mark_body(duty.of);
}

// A node that gets no answer about the turn goes ahead, since two notices are better than none.
runtime::Task<bool> MembershipService::take_turn(Duty duty) {
  runtime::Loop& loop = parts_.loop;
  const std::string id = mark_id(duty.of, duty.what == Duty::What::notice);
  const std::string name = "membership " + hex(as_bytes(id)) + " " + std::to_string(unix_ms(duty.of.until));
  state::SingleFlight& flights = parts_.routes()->stores->main().single_flight;
  auto joining = flights.join(loop, name, 0, kEndTurn, loop.now() + kEndTurnWait);
  const Result<state::SingleFlight::Turn> turn = co_await std::move(joining);
  if (turn && !turn->ours) co_return false;  // until its mark is here
  if (!turn && turn.error().code() == Code::timeout && !parts_.store.is_degraded()) co_return false;
  // The end may have been moved meanwhile.
  const std::vector<Duty> present = duties_of(user_key(duty.of.connector, duty.of.subject));
  const bool is_due = !is_done(duty) && std::ranges::any_of(present, [&duty](const Duty& one) {
    return one.what == duty.what && one.of.group == duty.of.group && one.of.until == duty.of.until;
  });
  bool has_worked = true;
  if (is_due) has_worked = co_await perform(duty);
  if (is_due && has_worked)
    parts_.store.write_soon(rows::next_version(parts_.store.table().find(kMembershipMarks, id).row.get(),
                                               kMembershipMarks, id, rows::State::live, mark_body(duty.of),
                                               loop.wall_now()));
  if (!turn) co_return has_worked;
  auto ending = flights.end(loop, name, turn->number, has_worked ? std::optional(Bytes()) : std::nullopt,
                            loop.now() + kEndTurnWait);
  (void)co_await std::move(ending);
  co_return has_worked;
}

runtime::Task<bool> MembershipService::perform(Duty duty) {
  const Membership& one = duty.of;
  if (duty.what == Duty::What::notice) {
    send_notice(one);
    co_return true;
  }
  admin::Caller caller;
  caller.name = one.group.empty() ? kEndOfAccount : "end of membership";
  if (one.group.empty()) {
    const std::vector<DisabledUsers::Entry> blocks = parts_.disabled.of(user_key(one.connector, one.subject));
    // An administrator's own disable stays as it is, so that a later end does not lift it.
    if (std::ranges::none_of(blocks, [](const auto& block) {
          return block.cause == DisableCause::administrator && block.status.actor != kEndOfAccount;
        })) {
      UserStatus status{one.connector, one.subject, true, false, kEndOfAccount};
      auto disabling = users_.set_status(std::move(status), DisableCause::administrator);
      const Result<admin::Confirmation> disabled = co_await std::move(disabling);
      if (!disabled) co_return false;
    }
  } else {
    const rows::RowPtr row = parts_.store.table().find(kMemberships, membership_id(one)).row;
    const bool is_removed = state::fields_of(*row).contains("removed");
    // A disable has ended it. The row has to say so, since the time of that disable will be overwritten.
    if (membership_in(*row).value_or(one).until > one.until)
      parts_.store.write_soon(rows::next_version(row.get(), kMemberships, row->id, rows::State::live,
                                                 encode_with_approval(row.get(), one, false),
                                                 row->updated()));
    const bool has_worked = co_await log_out(one);
    if (!has_worked || is_removed) co_return has_worked;  // a removal has its own entry
  }
  UserAudit audit = audit_of_membership(one.group.empty() ? "user.account_ended" : "membership.ended", one);
  runtime::Task<void> auditing = write_audit(parts_, std::move(caller), std::move(audit));
  co_await std::move(auditing);
  co_return true;
}

runtime::Task<bool> MembershipService::log_out(Membership ended) {
  if (is_held_anyway(ended)) co_return true;
  const std::shared_ptr<const gateway::Routes> routes = parts_.routes();
  for (const gateway::App& app : routes->apps) {
    gateway::TokenIssuer* issuer = app.mode->token_issuer();
    if (issuer == nullptr) continue;
    auto ending =
        issuer->group_ending(parts_.loop, gateway::scope_of(ended.connector, ended.subject), ended.group);
    const Result<void> told = co_await std::move(ending);
    if (told) continue;
    parts_.log.warn("clients not told of a membership's end", {{"error", told.error().message()}});
    co_return false;
  }
  co_return true;
}

void MembershipService::send_notice(const Membership& one) const {
  const std::optional<UserRecord> user = parts_.records.record(one.connector, one.subject);
  if (!user || user->is_gone || user->is_email_unverified || (!one.group.empty() && is_held_anyway(one)))
    return;
  gateway::Mail mail{.kind = "access_ends",
                     .to = user->email,
                     .name = user->name,
                     .subject = one.group.empty() ? "Your account ends soon" : "Your access ends soon",
                     .lead = "If you need it for longer, ask whoever gave it to you."};
  if (one.group.starts_with(identity::kAppGroupPrefix)) {
    mail.facts.push_back({"Application:", one.group.substr(identity::kAppGroupPrefix.size())});
  } else {
    mail.facts.push_back({"Group:", one.group});
  }
  mail.facts.push_back({"Username:", user->username});
  mail.facts.push_back({"Valid until:", gateway::time_in_mail(one.until)});
  mail.retry_until = one.until;
  mail.is_bulk = true;
  parts_.routes()->stores->service<gateway::Mailer>()->send(std::move(mail));
}

}  // namespace kith::users
