// Drains a node, to stop or to restart.

#include "app/configuration/compatibility.h"
#include "app/node/node_parts.h"
#include "app/upgrade/origin.h"
#include "base/text.h"
#include "platform/handover.h"
#include "runtime/sync.h"
#include "versions/pieces.h"

namespace kith::app {
namespace {

// A restart waits until no request in flight is older than kShort, and looks every kLook.
constexpr Duration kShort = 300ms, kLook = 10ms;

struct ProgramCheck {
  std::vector<std::string> arguments;  // `validate` and its options
  std::string variable;                // NAME=VALUE for the program, or ""
  bool checks_version = false;         // of the cluster's configuration, which the program gets from the node
  bool has_version_in_pieces = false;
};

constexpr Duration kProgramPatience = 20s;

// Release 0.3.0 validates only the file, and would then serve nobody. But it shows the version that runs.
Result<void> check_version_with_0_3(const ProgramCheck& check) {
  if (check.has_version_in_pieces)
    return Error(
        Code::limit,
        "the cluster's version of the configuration is too large for release 0.3.0: apply a smaller one");
  std::vector<std::string> arguments = check.arguments;
  arguments.front() = "show";
  arguments.insert(arguments.begin(), "config");
  const Result<std::string> shown =
      platform::run_program(platform::own_program(), arguments, kProgramPatience, check.variable);
  if (shown) return {};
  std::string errors;
  // It is shown the level, which it does not see in the stored version.
  for (const std::string_view line : split(shown.error().message(), '\n'))
    if (line.find(": error: ") != line.npos && line.find(": error: compatibility: ") == line.npos)
      errors.append("\n").append(line);
  if (errors.empty()) return {};
  return Error(Code::invalid, "release 0.3.0 cannot run the cluster's version of the configuration" + errors);
}

// Asks the program that a restart would run, which may be of another release, and returns that release.
// Fails, with the program's own words, if it would not start or could not run the version. Blocks.
Result<Compatibility> check_installed_program(const ProgramCheck& check) {
  if (check.arguments.empty())
    return Error(Code::invalid, "a configuration that came from standard input cannot be read again");
  const std::string program = platform::own_program();
  KITH_TRY_VOID(platform::run_program(program, check.arguments, kProgramPatience, check.variable));
  const std::string said = platform::run_program(program, {"version"}, kProgramPatience).value_or("");
  const Compatibility release = release_of(said).value_or(kNewestLevel);
  if (release == Compatibility::v0_3 && check.checks_version) KITH_TRY_VOID(check_version_with_0_3(check));
  if (release >= Compatibility::v0_4 && check.checks_version) {
    std::vector<std::string> arguments = check.arguments;
    arguments.emplace_back("--with-version");
    KITH_TRY_VOID(platform::run_program(program, arguments, kProgramPatience, check.variable));
  }
  return release;
}

}  // namespace

// The program that is there by now has to say first that it starts with the configuration that is there by
// now. Then it says its release, since an earlier one may ignore what this node holds.
runtime::Task<Result<RestartVerdict>> Node::restart(RestartWish wish) {
  runtime::Ports& ports = runtime_.control_ports();
  // A node that cannot run the version serves nobody, so a refusal would save nothing.
  const bool checks_version = !config_.overlay_digest.empty() && !wish.is_forced &&
                              readiness().health != part::Health::wrong_configuration;
  const bool is_in_pieces =
      versions_ && versions_->running_row() && versions::has_pieces(*versions_->running_row());
  std::function<Result<Compatibility>()> check = [arguments = check_, provider = reloader_.provider(),
                                                  checks_version, is_in_pieces] {
    const std::string login = provider ? provider->login_to_inherit() : "";
    return check_installed_program({arguments,
                                    login.empty() ? "" : std::string(kInheritedLogin) + "=" + login,
                                    checks_version, is_in_pieces});
  };
  auto checked = co_await runtime::run_in_pool<Result<Compatibility>>(ports.loop, reloader_.pool(), check);
  if (!checked) checked.emplace(Error(Code::limit, "too much work at hand"));
  if (!*checked) {
    log_.error("not restarted: the node goes on as it is", {{"error", checked->error().message()}});
    co_return std::move(*checked).error();
  }
  const Compatibility release = **checked;
  RestartVerdict verdict = judge_restart(release, wish);
  if (!verdict.refusal.empty()) {
    log_.error("not restarted: the node goes on as it is", {{"error", verdict.refusal}});
    co_return verdict;
  }
  if (!end(Aim::restart, {{"then", "restart"}})) co_return Error(Code::unavailable, "the node is stopping");
  next_release_ = release;
  for (const std::string& warning : verdict.warnings) log_.warn("going back: " + warning);
  co_return verdict;
}

// While requests go on being served, for each that is under way when the doors close keeps all others
// waiting: one at which none is that takes long. There may be none until the deadline.
runtime::Task<void> Node::wait_for_a_good_moment(MonoTime deadline) {
  runtime::Loop& loop = runtime_.control();
  for (;;) {
    const MonoTime oldest = co_await workers_.oldest_request();
    if (aim_ != Aim::restart || oldest > loop.now() - kShort || loop.now() >= deadline) co_return;
    co_await runtime::sleep(loop, kLook);
  }
}

runtime::Task<void> Node::shut_down() {
  runtime::Loop& loop = runtime_.control();
  // The status is down already; balancers get a moment to see it before connections are turned away.
  for (auto& cluster : clusters_.all) cluster->set_draining();
  co_await reload_scope_.close();
  control_->end_api_streams();
  const http::HttpConfig& http = config_.gateway.http;
  runtime_.worker(0).post([worker = &workers_.first()] { worker->stop_checks(); });
  workers_.post(&Worker::part);
  co_await runtime::sleep(loop, http.drain_delay);
  if (aim_ == Aim::restart) co_await wait_for_a_good_moment(loop.now() + http.drain_timeout);
  if (aim_ == Aim::restart) left_.sockets = runtime_.keep_listening();
  MonoTime deadline = loop.now() + http.drain_timeout;
  drain_deadline_ = deadline;
  runtime::Timer cut = loop.call_at(deadline, [this] {
    for (auto& cluster : clusters_.all) cluster->hub().reset_all();
  });
  // All, before anything ends: whoever then connects anew must not meet a worker that is ending, too.
  co_await workers_.stop_accepting();
  runtime::Scope drains;
  workers_.drain(drains, deadline, aim_ == Aim::restart);
  drains.spawn(parts_.drain());
  drains.spawn(tls_.close());
  co_await drains.close();
  if (plane_ && aim_ == Aim::restart) plane_->note_restarting();
  for (part::Part* each : parts_.parts()) co_await each->leave(loop.now() + kLeaveTimeout);
  co_await parts_.disconnect();
  if (aim_ == Aim::restart) {
    left_.memory = sessions_.pack(stores_->main().cache);
    left_.counts = counts_.pack();
  }
  co_await parts_.stop();
  service_.stop();
  log_.info("stopped");
  runtime_.stop();
}

}  // namespace kith::app
