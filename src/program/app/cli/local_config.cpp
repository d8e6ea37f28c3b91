#include "app/cli/local_config.h"

#include <sys/stat.h>
#include <unistd.h>

#include "app/configuration/compatibility.h"
#include "app/configuration/file_limits.h"
#include "base/text.h"

namespace kith::app {
namespace {

bool is_trusted_owner(uid_t owner, const config::Surroundings& around) {
  if (owner == 0 || owner == ::geteuid()) return true;
  return ::geteuid() == 0 && parse_u64(around.env("SUDO_UID").value_or("")) == owner;
}

bool has_no_other_file(const SourceOptions& options, const config::Surroundings& around) {
  const Result<std::string> chosen = choose_config(options, around);
  return chosen ? chosen->empty() : chosen.error().code() == Code::not_found;
}

bool has_node_variables(const config::Surroundings& around) {
  // configures_node() sees these only once they have been read.
  for (const char* name : {"KITH_MASTER_KEY_FILE", "AURORA_MASTER_KEY_FILE"})
    if (!around.env(name).value_or("").empty()) return true;
  return configures_node(around);
}

// Only the file's own word counts: a node that raises its level by the variable must not gain a stray file.
bool needs_release_0_5(runtime::Files& files) {
  const std::string text = files.read(kLocalConfig, kConfigurationLimits.max_bytes).value_or("");
  config::Problems told_by_the_loading;
  const config::Node root =
      config::parse_yaml(text, kLocalConfig, told_by_the_loading, kConfigurationLimits).root;
  const config::Entry* entry = root.find(kLevelKey);
  const std::optional<Compatibility> level = level_named(entry != nullptr ? entry->value.text : "");
  return level && release_of_level(*level) >= Release::v0_5;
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
  return around.files->exists(kLocalConfig) && has_no_other_file(options, around) &&
         is_trusted_file(kLocalConfig, around) &&
         (!has_node_variables(around) || needs_release_0_5(*around.files));
}

std::string unread_local_config_note(const SourceOptions& options, const config::Surroundings& around) {
  if (!around.files->exists(kLocalConfig) || !has_no_other_file(options, around) ||
      !has_node_variables(around) || uses_local_config(options, around))
    return "";
  return "kith: ./kith.yaml is not read, since variables such as KITH_MASTER_KEY configure the node: to use "
         "it, give -c kith.yaml\n";
}

}  // namespace kith::app
