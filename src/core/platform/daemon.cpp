#include "platform/daemon.h"

#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <poll.h>
#include <pwd.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>

#include "platform/fd.h"
#include "platform/system.h"

namespace kith::platform {
namespace {

constexpr off_t kShownDaemonBytes = 4096;

// It keeps no other descriptor, since a script waits until the command's pipes have closed.
bool detach_with(int input, int output) {
  // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): a bad descriptor makes it return false
  const bool is_detached = ::setsid() >= 0 && ::dup2(input, STDIN_FILENO) >= 0 &&
                           ::dup2(output, STDOUT_FILENO) >= 0 && ::dup2(output, STDERR_FILENO) >= 0;
  ::closefrom(STDERR_FILENO + 1);
  return is_detached;
}

// Only an ambient capability outlasts execv (capabilities(7)). Where root itself lacks this one, the program
// reports the port that it cannot have.
void pass_on_low_ports() {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
  sets[0].permitted = sets[0].inheritable = 1U << CAP_NET_BIND_SERVICE;
  if (::syscall(SYS_capset, &header, sets.data()) == 0)
    ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_NET_BIND_SERVICE, 0L, 0L);
}

bool become_daemon_user(const Daemon::Options& options) {
  const passwd* user = ::geteuid() == 0 && !options.user.empty() ? ::getpwnam(options.user.c_str()) : nullptr;
  if (user == nullptr) return true;
  for (const std::string& folder : {std::string(user->pw_dir), options.runtime_folder})
    if (::mkdir(folder.c_str(), 0750) == 0 && ::lchown(folder.c_str(), user->pw_uid, user->pw_gid) != 0)
      return false;
  if (options.may_bind_low_ports) ::prctl(PR_SET_KEEPCAPS, 1L);
  if (::initgroups(user->pw_name, user->pw_gid) != 0 || ::setgid(user->pw_gid) != 0 ||
      ::setuid(user->pw_uid) != 0)
    return false;
  if (options.may_bind_low_ports) pass_on_low_ports();
  return ::chdir(user->pw_dir) == 0 && ::setenv("HOME", user->pw_dir, 1) == 0;
}

// `ps` shows the memory of the arguments, in which a fork has the command of its parent (proc(5)).
void show_in_ps_as(const char* title) {
  ::prctl(PR_SET_NAME, title);
  std::string arguments;
  std::getline(std::ifstream("/proc/self/cmdline"), arguments, static_cast<char>(-1));
  // A loader that was run by hand has arguments before the program's.
  if (arguments.empty() || std::strcmp(arguments.c_str(), program_invocation_name) != 0) return;
  std::memset(program_invocation_name, 0, arguments.size());
  std::string_view(title).copy(program_invocation_name, arguments.size() - 1);
}

}  // namespace

Result<Daemon> Daemon::start(Options options) {
  const Fd log(::open(options.log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (log.get() < 0) return system_error(errno, "opening " + options.log);
  const off_t log_start = ::lseek(log.get(), 0, SEEK_END);
  const pid_t pid = ::fork();
  if (pid < 0) return system_error(errno, "starting " + options.command.front());
  if (pid > 0) return Daemon(pid, std::move(options.log), log_start);

  for (const std::string& name : options.withheld_variables) ::unsetenv(name.c_str());
  std::vector<char*> arguments(options.command.size() + 1);
  std::ranges::transform(options.command, arguments.begin(), [](std::string& word) { return word.data(); });
  if (detach_with(::open("/dev/null", O_RDONLY), log.get()) && become_daemon_user(options))
    ::execv(arguments.front(), arguments.data());
  std::perror(arguments.front());
  ::_exit(127);
}

bool Daemon::is_running() {
  reaped_ = reaped_ || ::waitpid(pid_, nullptr, WNOHANG) != 0;
  return !reaped_;
}

std::string Daemon::output() const {
  const Fd log(::open(log_.c_str(), O_RDONLY | O_CLOEXEC));
  // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): without a log the text is empty
  const off_t from = std::max(log_start_, ::lseek(log.get(), 0, SEEK_END) - kShownDaemonBytes);
  std::string text(kShownDaemonBytes, '\0');
  text.resize(static_cast<size_t>(std::max<ssize_t>(::pread(log.get(), text.data(), text.size(), from), 0)));
  return text;
}

void Daemon::terminate() {
  if (is_running()) ::kill(pid_, SIGTERM);
}

// Unlike its id, a process's descriptor never comes to name another process (pidfd_open(2)).
Result<void> Daemon::end_with(pid_t other) const {
  const Fd watched(static_cast<int>(::syscall(SYS_pidfd_open, other, 0)));
  const Fd own(static_cast<int>(::syscall(SYS_pidfd_open, pid_, 0)));
  const pid_t watcher = watched.get() < 0 || own.get() < 0 ? -1 : ::fork();
  if (watcher < 0) return system_error(errno, "watching a process");
  if (watcher > 0) return {};

  if (!detach_with(watched.get(), own.get())) ::_exit(1);
  show_in_ps_as("kith-watcher");
  pollfd ended{STDIN_FILENO, POLLIN, 0};
  while (::poll(&ended, 1, -1) < 0 && errno == EINTR) {
  }
  ::syscall(SYS_pidfd_send_signal, STDOUT_FILENO, SIGTERM, nullptr, 0);
  ::_exit(0);
}

void wait_for_exit(pid_t process, Duration timeout) {
  const Fd watched(static_cast<int>(::syscall(SYS_pidfd_open, process, 0)));
  pollfd ended{watched.get(), POLLIN, 0};
  while (watched.get() >= 0 && ::poll(&ended, 1, static_cast<int>(timeout / 1ms)) < 0 && errno == EINTR) {
  }
}

}  // namespace kith::platform
