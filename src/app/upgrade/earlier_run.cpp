#include "app/upgrade/earlier_run.h"

#include <fcntl.h>
#include <sys/file.h>

#include <filesystem>

#include "cluster/state_journal.h"
#include "platform/fd.h"
#include "platform/system.h"

namespace kith::app {
namespace {

std::string stop_note_of(const std::string& state_path) { return state_path + ".state/stopped"; }

}  // namespace

// The files are empty, so that a full disk takes them.
Result<void> outdate_state_journals(const std::string& state_path) {
  std::error_code failed;
  for (std::filesystem::directory_iterator at(state_path + ".state", failed), end; !failed && at != end;
       at.increment(failed)) {
    const std::string name = at->path().filename().string();
    if (name != "local" && !name.starts_with("cluster-")) continue;
    const std::filesystem::path flag = at->path() / cluster::StateJournal::kOutdatedName;
    KITH_TRY_VOID(platform::SystemFiles().write(flag.string(), "", 0600));
  }
  if (failed) return Error(Code::io, state_path + ".state: " + failed.message());
  return {};
}

void note_orderly_stop(const std::string& state_path) {
  const std::string lock = state_path + ".lock";
  const platform::Fd file(::open(lock.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0 || ::flock(file.get(), LOCK_EX | LOCK_NB) != 0) return;
  std::error_code failed;
  if (std::filesystem::remove(lock, failed))
    (void)platform::SystemFiles().write(stop_note_of(state_path), "", 0600);
}

// Release 0.3.0 makes the lock file too. It keeps the journals current, and writes the roots at each start.
bool has_earlier_release_run(const std::string& state_path) {
  std::error_code failed;
  const auto stopped = std::filesystem::last_write_time(stop_note_of(state_path), failed);
  if (failed || !std::filesystem::exists(state_path + ".lock", failed)) return false;
  const auto roots_written = std::filesystem::last_write_time(state_path + ".state/roots", failed);
  return !failed && roots_written <= stopped;
}

void forget_orderly_stop(const std::string& state_path) {
  std::error_code ignored;
  std::filesystem::remove(stop_note_of(state_path), ignored);
}

}  // namespace kith::app
