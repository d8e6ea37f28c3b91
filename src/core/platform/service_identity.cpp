#include "platform/service_identity.h"

#include <grp.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <map>
#include <optional>
#include <vector>

#include "base/folder.h"
#include "platform/fd.h"

namespace kith::platform {
namespace {

constexpr size_t kMaxServerGroups = 1024;

struct ServerProcess {
  ucred ids{};
  std::vector<gid_t> groups = std::vector<gid_t>(kMaxServerGroups);
  std::vector<std::string> variables;  // NAME=VALUE; none if this user may not read them
};

std::optional<ServerProcess> find_server(const std::string& socket) {
  sockaddr_un address{.sun_family = AF_UNIX};
  if (socket.empty() || socket.size() >= sizeof address.sun_path) return std::nullopt;
  socket.copy(address.sun_path, socket.size());
  const Fd link(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (link.get() < 0) return std::nullopt;
  ServerProcess server;
  socklen_t ids_bytes = sizeof server.ids, groups_bytes = kMaxServerGroups * sizeof(gid_t);
  if (::connect(link.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::getsockopt(link.get(), SOL_SOCKET, SO_PEERCRED, &server.ids, &ids_bytes) != 0 ||
      ::getsockopt(link.get(), SOL_SOCKET, SO_PEERGROUPS, server.groups.data(), &groups_bytes) != 0)
    return std::nullopt;
  server.groups.resize(groups_bytes / sizeof(gid_t));
  std::ifstream environment("/proc/" + std::to_string(server.ids.pid) + "/environ");
  for (std::string variable; std::getline(environment, variable, '\0');) server.variables.push_back(variable);
  return server;
}

bool become_user_of(const ServerProcess& server) {
  return ::setgroups(server.groups.size(), server.groups.data()) == 0 && ::setgid(server.ids.gid) == 0 &&
         ::setuid(server.ids.uid) == 0;
}

// Root's tokens must not reach a program or an address that another user names.
void keep_only_variables(std::initializer_list<const char*> names) {
  std::map<std::string, std::string> kept;
  for (const char* name : names)
    if (const char* value = std::getenv(name)) kept[name] = value;
  ::clearenv();
  for (const auto& [name, value] : kept) ::setenv(name.c_str(), value.c_str(), 1);
}

std::string name_of_process(const std::string& folder) {
  std::string name;
  std::ifstream file(folder + "/comm");
  std::getline(file, name);
  return name;
}

}  // namespace

// A shell script that wraps the program may have its name too, but has only one thread.
bool is_started_by_own_program() {
  const std::string parent = "/proc/" + std::to_string(::getppid());
  return entries_in(parent + "/task").size() > 1 && name_of_process(parent) == name_of_process("/proc/self");
}

std::optional<ServerIds> ids_of_server(const std::string& socket) {
  const std::optional<ServerProcess> server = find_server(socket);
  if (!server) return std::nullopt;
  return ServerIds{server->ids.pid, server->ids.uid == ::geteuid()};
}

bool become_like_server(const std::string& socket) {
  const std::optional<ServerProcess> server = find_server(socket);
  if (!server) return false;
  bool has_changed = server->ids.uid != ::geteuid();
  if (has_changed && !become_user_of(*server)) return false;
  if (has_changed)
    keep_only_variables({"KITH_CONFIG", "MAVERICS_CONFIG", "AURORA_CONFIG_PATH", "KITH_COMPATIBILITY"});
  for (const std::string& variable : server->variables) {
    const std::string name = variable.substr(0, variable.find('='));
    if (name.size() == variable.size() || std::getenv(name.c_str()) != nullptr) continue;
    has_changed = ::setenv(name.c_str(), variable.c_str() + name.size() + 1, 0) == 0 || has_changed;
  }
  return has_changed;
}

}  // namespace kith::platform
