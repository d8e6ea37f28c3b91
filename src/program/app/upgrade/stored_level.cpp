#include "app/upgrade/stored_level.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <filesystem>

#include "app/state_folder.h"
#include "app/upgrade/earlier_run.h"
#include "base/folder.h"
#include "storage/row_tables.h"

namespace kith::app {
namespace {

constexpr size_t kMaxDecisionBytes = 4096;

// Every later release adds a checksum file and the table of checkpoints, and a manifest to its backups.
bool is_database_of_0_2(const std::string& path, runtime::Files& files) {
  if (files.exists(path + ".witness")) return false;
  const Result<storage::Database::Connection> connection = storage::connect_beside_writer(path);
  if (!connection) return false;
  const auto has = [&connection](std::string_view table, bool if_unreadable) {
    return storage::has_table(connection->get(), table).value_or(if_unreadable);
  };
  return has("admin_rows", false) && !has("checkpoints", true) && !has("backup_manifest", true);
}

bool has_journal_files(const cluster::ClusterConfig& entry) {
  const std::string& folder = entry.journal.directory;
  return !entries_in(folder, "journal-").empty() || !entries_in(folder, "snapshot-").empty();
}

Origin origin_by_data(const Config& config, runtime::Files& files) {
  const std::string folder = config.state_path + ".state";
  if (files.exists(folder + "/roots") || files.exists(folder + "/users.db")) return Origin::release_0_3;
  if (files.exists(config.state_path))
    return is_database_of_0_2(config.state_path, files) ? Origin::release_0_2 : Origin::unknown;
  // The releases write the same journal. A missing state folder tells them apart only where one can be made.
  const bool has_journal = std::ranges::any_of(config.clusters, has_journal_files);
  return has_journal && !files.exists(folder) && StateFolder::check(config.state_path) ? Origin::release_0_2
                                                                                       : Origin::unknown;
}

}  // namespace

std::vector<std::string> decision_files(const Config& config) {
  std::vector<std::string> paths{config.state_path + ".state/compatibility"};
  for (const cluster::ClusterConfig& entry : config.clusters)
    if (!entry.disabled && !entry.journal.directory.empty())
      paths.push_back(entry.journal.directory + "/compatibility");
  return paths;
}

FoundDecision find_decision(const Config& config, runtime::Files& files) {
  FoundDecision found;
  if (config.state_path.empty()) return found;
  if (has_release_0_3_run(config.state_path)) return {{Origin::release_0_3, true}, false};
  for (const std::string& path : decision_files(config)) {
    if (!files.exists(path)) continue;
    found.is_stored = true;
    const Result<json::value> parsed = parse_json(files.read(path, kMaxDecisionBytes).value_or(""));
    if (!parsed || !parsed->is_object()) continue;
    if (const std::optional<Decision> stored = Decision::of(parsed->get_object())) return {*stored, true};
  }
  // Beside a damaged file the others are this release's own, and only the members can tell.
  if (!found.is_stored) found.decision.origin = origin_by_data(config, files);
  found.decision.is_settled = found.decision.origin == Origin::release_0_3;
  return found;
}

Result<void> save_decision(const Decision& decision, const std::string& path, runtime::Files& files) {
  const std::string text = json::serialize(decision.to_json()) + "\n";
  if (files.read(path, kMaxDecisionBytes).value_or("") == text) return {};
  return files.write(path, text, 0600);
}

Result<std::vector<rows::RowPtr>> read_stored_rows(const std::string& database) {
  std::vector<rows::RowPtr> found;
  if (storage::size_of_file(database) == 0) return found;
  KITH_TRY(const storage::Database::Connection connection, storage::connect_beside_writer(database));
  KITH_TRY_VOID(storage::scan_rows(connection.get(), [&found](rows::RowPtr row, uint64_t /*fingerprint*/) {
    found.push_back(std::move(row));
  }));
  return found;
}

}  // namespace kith::app
