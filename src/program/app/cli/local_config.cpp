#include "app/cli/local_config.h"

#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"

namespace kith::app {
namespace {

bool is_trusted_owner(uid_t owner, const config::Surroundings& around) {
  if (owner == 0 || owner == ::geteuid()) return true;
  return ::geteuid() == 0 && parse_u64(around.env("SUDO_UID").value_or("")) == owner;
}

}  // namespace

bool is_trusted_file(const std::string& path, const config::Surroundings& around) {
  struct stat link {};
  struct stat file {};
  return ::lstat(path.c_str(), &link) == 0 && ::stat(path.c_str(), &file) == 0 && S_ISREG(file.st_mode) &&
         is_trusted_owner(link.st_uid, around) && is_trusted_owner(file.st_uid, around) &&
         (file.st_mode & S_IWOTH) == 0;
}

bool uses_local_config(const SourceOptions& options, const config::Surroundings& around) {
  if (!around.files->exists(kLocalConfig)) return false;
  // These configure a node without a file too, but choose_config() sees them only once they have been read.
  for (const char* name : {"KITH_MASTER_KEY_FILE", "AURORA_MASTER_KEY_FILE"})
    if (!around.env(name).value_or("").empty()) return false;
  const Result<std::string> chosen = choose_config(options, around);
  return !chosen && chosen.error().code() == Code::not_found && is_trusted_file(kLocalConfig, around);
}

}  // namespace kith::app
