// The start plans of the control plane's database and of the control socket.
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "app/node/node_plans.h"
#include "app/node/state_access.h"
#include "platform/folder_advice.h"
#include "platform/system.h"
#include "storage/row_tables.h"

namespace kith::app {
namespace {

// A read-only disk stops no start, and neither does damage.
Result<void> rehearse_database(const Config& config) {
  if (!config.control_plane.enabled) return {};
  const std::string& path = config.state_path;
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored))
    return Error(Code::invalid, path + " is a folder; name a file in it", Side::config);
  if (storage::size_of_file(path) == 0) {
    const std::string lock = path + ".lock";
    const int denial = denial_of(lock, R_OK) == 0 ? 0 : denial_to_create(lock, config.state_path);
    if (denial == 0 || denial == EROFS) return {};
    return platform::with_advice_for_file(platform::system_error(denial, "creating " + lock), lock);
  }
  const auto connection = storage::connect_beside_writer(path);
  if (!connection) return {};
  const Result<size_t> schema = storage::schema_version(connection->get(), storage::rows_schema());
  if (schema || schema.error().side() != Side::config) return {};
  return Error(schema.error()).within(path);
}

// Only a socket that was chosen has to work. The start makes /run/kith.
Result<void> rehearse_control_socket(const Config& config) {
  const ControlConfig& control = config.control;
  if (!control.enabled || control.is_default || control.socket.empty()) return {};
  const std::string bound = control.socket + ".new";
  int denial = bound.size() < sizeof(sockaddr_un::sun_path) ? denial_to_create(bound, config.state_path)
                                                            : ENAMETOOLONG;
  if (denial == ENOENT && parent_folder_of(bound) == "/run/kith") denial = denial_of("/run", W_OK);
  if (denial == 0) return {};
  return platform::system_error(denial, "control.socket: listening on " + control.socket);
}

}  // namespace

void plan_database(const Config& config, part::StartPlan& plan) {
  plan.files.add_control_database("");
  plan.dry_runs.emplace_back([&config]() -> Result<void> {
    Result<void> opened = rehearse_database(config);
    if (!opened) return std::move(opened).error().within("storage.sqlite.path (SQLITE_PATH)");
    return {};
  });
}

void plan_control_socket(const Config& config, part::StartPlan& plan) {
  plan.dry_runs.emplace_back([&config] { return rehearse_control_socket(config); });
}

}  // namespace kith::app
