#include "admin/backup/backups.h"

#include <algorithm>

#include "admin/api/parameters.h"
#include "admin/api/pieces.h"
#include "admin/backup/audit_part.h"
#include "admin/backup/schedule.h"
#include "admin/losses.h"
#include "base/text.h"
#include "cluster/former_members.h"
#include "cluster/peers.h"
#include "cluster/roster.h"
#include "config/level_rules.h"
#include "gateway/config.h"
#include "gateway/routes.h"
#include "storage/replicator.h"

namespace kith::admin {
namespace {

constexpr Duration kListTimeout = 3s;
constexpr Duration kPageTimeout = 30s;  // a merge waits for a disk, and may ask all members
constexpr Duration kLookAtFolderEvery = 10s;
constexpr Duration kOwnBackupsEvery =
    8 * 24h;  // of an operator who has a weekly job in place of the schedule

constexpr metrics::WarningKind kNoSchedule{
    "backup_not_scheduled", metrics::Severity::warning,
    "Set storage.backups.every, such as 24h. Set it to 0s if you make backups in another way."};
constexpr metrics::WarningKind kBackupFolderUnwritable{
    "backup_folder_unwritable", metrics::Severity::warning,
    "Let the node's user write to storage.backups.directory. Under systemd, also add the folder to "
    "ReadWritePaths= with systemctl edit kith."};
constexpr metrics::WarningKind kBackupFailing{
    "backup_failing", metrics::Severity::warning,
    "Fix the cause, such as a full disk. The warning ends with this node's next backup."};
constexpr metrics::WarningKind kRestoreIncomplete{
    "restore_incomplete", metrics::Severity::critical,
    "Restore the original backup again, or start the node on a sound copy of it."};

std::string folder_of(const ControlPlane& plane) {
  const std::string& chosen = plane.config().storage.backups.directory;
  return chosen.empty() ? plane.store().path() + ".backups" : chosen;
}

Error no_such_backup(const std::string& name, const json::array& missing_nodes) {
  std::string words = "there is no backup " + printable(name);
  for (size_t i = 0; i < missing_nodes.size(); ++i)
    words.append(i == 0 ? "; these nodes were not reached: " : ", ").append(missing_nodes[i].as_string());
  return {Code::not_found, std::move(words)};
}

}  // namespace

Backups::Backups(ControlPlane& plane)
    : plane_(plane), log_(plane.log().named("backups")), folder_(folder_of(plane)) {
  if (plane.config().storage.backups.every > 0s) schedule_ = std::make_unique<BackupSchedule>(*this);
  plane.on_report("backup.list", [this](const json::object&) { return report_list(); });
  plane.on_report("backup.parts", [this](const json::object&) { return report_parts(); });
  plane.on_report("backup.page", [this](const json::object& query) { return report_page(query); });
  plane.on_report("backup.piece", [this](const json::object& query) { return report_piece(query); });
  plane.on_report("backup.remove", [this](const json::object& query) { return report_removal(query); });
  plane.on_report("backup.lost", [this](const json::object& query) { return report_loss(query); });
  plane.on_report("backup.region", [this](const json::object& query) { return report_region(query); });
  plane.on_report("backup.merge", [this](const json::object& query) {
    return merge_here(std::string(find_string(query, "part")), array_at(query, "items"));
  });
}

Backups::~Backups() = default;

void Backups::reload(const gateway::Routes& routes) { level_ = routes.config.compatibility; }

void Backups::start() {
  if (!plane_.config().storage.backups.directory.empty()) scope_.spawn(watch_folder());
  plane_.losses().take(own_backup_lost_, true);
  if (own_backup_ms_) scope_.spawn(restore_own_database());
  if (schedule_) scope_.spawn(schedule_->run(scope_.stop_token()));
}

runtime::Task<void> Backups::leave(MonoTime /*deadline*/) {
  scope_.request_stop();
  co_return;
}

runtime::Task<void> Backups::disconnect() { return scope_.close(); }

void Backups::collect(metrics::Samples& out) const {
  out.gauge("backup_schedule_failing",
            "1 if this node's scheduled backup failed, or the cluster's is overdue.", {},
            schedule_ && !schedule_->trouble().empty() ? 1 : 0);
}

// The first scheduled backup may be a day away.
runtime::Task<void> Backups::watch_folder() {
  const std::function<Result<void>()> job = [this] { return folder_.check_writable(); };
  for (bool goes_on = true; goes_on;) {
    runtime::Task<Result<void>> checking = in_pool(plane_.ports(), job);
    const Result<void> checked = co_await std::move(checking);
    if (!checked && folder_problem_.empty())
      log_.warn("the folder of the backups cannot be written", {{"error", checked.error().message()}});
    folder_problem_ = checked ? "" : checked.error().message();
    runtime::Loop& loop = plane_.ports().loop;
    const MonoTime next = runtime::next_tick(loop.now(), kLookAtFolderEvery);
    goes_on = co_await runtime::sleep_until(loop, next, scope_.stop_token());
  }
}

// Below level 0.4 the operator's own job gets its turn first, so that an upgrade sets off no alert.
bool Backups::lacks_backups() const {
  if (plane_.config().storage.backups.is_chosen || plane_.store().is_empty() || generation().is_rehearsal())
    return false;
  if (!last_made_ && config::holds("backup_warning_at_once", level_)) return true;
  return plane_.ports().loop.now() - last_made_.value_or(started_) > kOwnBackupsEvery;
}

void Backups::add_warnings(metrics::Warnings& out) const {
  if (lacks_backups()) out.push_back({kNoSchedule, "this node has a database, but no backup schedule"});
  if (!folder_problem_.empty())
    out.push_back({kBackupFolderUnwritable, "no backup can be written: " + folder_problem_});
  if (schedule_ && !schedule_->trouble().empty()) out.push_back({kBackupFailing, schedule_->trouble()});
  if (!own_backup_lacks_.empty())
    out.push_back({kRestoreIncomplete,
                   "the database is a backup that is not fully restored: " + own_backup_lacks_ +
                       (plane_.is_ready() ? "; `kith restore` with the original file completes it"
                                          : "; the node is not ready until it is started on a sound copy")});
}

void Backups::add_backup_parts(part::BackupParts& out) { out.push_back(make_audit_part(plane_)); }

// The schedule goes by the names, so they follow a clock that is set back.
std::string Backups::new_name() {
  const WallTime now = plane_.now();
  last_named_ = last_named_ > now + 1s ? now : std::max(now, last_named_ + 1ms);
  return backup_name_at(last_named_);
}

BackupPart* Backups::find_part(std::string_view name) const {
  for (const auto& part : parts_)
    if (part->traits().name == name) return part.get();
  return nullptr;
}

std::vector<BackupPart*> Backups::takers_of(std::string_view name) const {
  if (BackupPart* part = find_part(name)) return {part};
  std::vector<BackupPart*> takers;
  for (const auto& part : parts_)
    if (part->traits().takes_strays && word_of_part(part->traits().name) == word_of_part(name))
      takers.push_back(part.get());
  return takers;
}

std::string Backups::mesh_id() const {
  return plane_.cluster() != nullptr ? plane_.cluster()->id().hex() : "";
}

Backups::Members Backups::members() const {
  Members found;
  found.present.push_back({std::nullopt, plane_.node_id(), mesh_id()});
  storage::Replicator* replicator = plane_.replicator();
  if (replicator == nullptr) return found;
  replicator->refresh();
  for (const auto& [id, peer] : replicator->peers()) {
    if (peer.is_member && peer.keeps_rows) found.present.push_back({id, peer.node_id(), id.hex()});
    if (peer.is_member && !peer.keeps_rows) found.without_rows.push_back(peer.node_id());
  }
  for (const storage::Replicator::Peer* peer : replicator->gone()) found.absent.push_back(peer->node_id());
  return found;
}

bool Backups::knows_in_region(std::string_view node_id) const {
  if (region_ == nullptr || node_id == plane_.node_id()) return true;
  const auto is_meant = [node_id](const auto& gone) { return gone.label_or_name() == node_id; };
  const cluster::Roster neighbors = region_->roster();
  return std::ranges::count(neighbors.nodes, node_id, &cluster::Roster::Node::label) > 0 ||
         std::ranges::any_of(region_->former_members().gone(), is_meant);
}

// Regions may share a folder and a cluster id. A backup names only the other regions that its maker reached,
// so it is this region's only if the maker is known here.
bool Backups::is_of_this_region(const json::object& listed) const {
  const std::string_view maker = find_string(listed, "made_by");
  return all_regions_ == nullptr || maker.empty() || knows_in_region(maker);
}

runtime::Task<std::set<std::string>> Backups::known_in_any_region(json::array node_ids) {
  std::set<std::string> known;
  if (!has_common_rows()) co_return known;
  json::object query;
  query["op"] = "backup.region";
  query["nodes"] = std::move(node_ids);
  runtime::Task<Reports> gathering = plane_.gather(std::move(query), kListTimeout);
  const Reports reports = co_await std::move(gathering);
  for (const auto& [node_id, report] : reports.by_node)
    for (std::string& name : find_strings(report, "nodes")) known.insert(std::move(name));
  co_return known;
}

runtime::Task<Report> Backups::ask(Member member, json::object query) {
  return plane_.ask(member.id, std::move(query), kPageTimeout);
}

runtime::Task<Backups::Listing> Backups::list() {
  json::object query;
  query["op"] = "backup.list";
  runtime::Task<Reports> gathering = plane_.gather(std::move(query), kListTimeout);
  Reports reports = co_await std::move(gathering);
  Listing listing;
  listing.missing_nodes = std::move(reports.missing_nodes);
  std::map<std::string, json::object, std::greater<>> by_name;
  for (auto& [node_id, report] : reports.by_node) {
    const std::string holder(find_string(report, "mesh_id"));
    // So each region makes and counts its own scheduled backups.
    const std::optional<NodeId> member = NodeId::from(unhex(holder).value_or(Bytes()));
    if (member && plane_.is_abroad(*member)) continue;
    if (report["has_schedule"] == json::value(true)) listing.schedulers.insert(holder);
    if (report["is_running"] == json::value(true)) listing.is_scheduled_running = true;
    if (!report["backups"].is_array()) continue;
    for (json::value& each : report["backups"].get_array()) {
      if (!each.is_object()) continue;
      // Another region has made it, in a folder that the regions share.
      if (std::ranges::count(find_strings(each.get_object(), "other_regions"), plane_.node_id()) > 0)
        continue;
      each.get_object()["node_id"] = node_id;
      // Nodes that share a folder all have it.
      json::object& known = by_name[std::string(find_string(each.get_object(), "name"))];
      if (known.empty() || holder == mesh_id()) known = std::move(each.get_object());
    }
  }
  for (auto& [name, backup] : by_name) listing.backups.push_back(std::move(backup));
  co_return listing;
}

runtime::Task<Result<Backups::Found>> Backups::locate(std::string name) {
  const Members all = members();
  json::array missing_nodes(all.absent.begin(), all.absent.end());
  for (const Member& member : all.present) {
    if (member.id && plane_.is_abroad(*member.id)) continue;
    json::object query;
    query["op"] = "backup.piece";
    query["name"] = name;
    runtime::Task<Report> asking = plane_.ask(member.id, std::move(query), kListTimeout);
    const Report size = co_await std::move(asking);
    if (!size) missing_nodes.emplace_back(member.node_id);
    const int64_t bytes = size ? integer_at(*size, "bytes", -1) : -1;
    if (bytes < 0) continue;
    Found found;
    found.holder = member;
    found.bytes = static_cast<uint64_t>(bytes);
    co_return found;
  }
  co_return no_such_backup(name, missing_nodes);
}

runtime::Task<Result<std::string>> Backups::read_piece(Member holder, std::string name, uint64_t offset) {
  if (!holder.id) {
    const std::function<Result<std::string>()> job = [&] { return folder_.read(name, offset); };
    runtime::Task<Result<std::string>> reading = in_pool(plane_.ports(), job);
    co_return co_await std::move(reading);
  }
  json::object query;
  query["op"] = "backup.piece";
  query["name"] = name;
  query["offset"] = offset;
  runtime::Task<Report> asking = ask(holder, std::move(query));
  const Report piece = co_await std::move(asking);
  if (!piece) co_return Error(Code::unavailable, holder.node_id + ": " + piece.error().message());
  co_return std::string(as_text(unbase64(find_string(*piece, "data")).value_or(Bytes())));
}

runtime::Task<Result<void>> Backups::remove(std::string name) {
  json::object query;
  query["op"] = "backup.remove";
  query["name"] = name;
  runtime::Task<Reports> gathering = plane_.gather(std::move(query), kListTimeout);
  Reports reports = co_await std::move(gathering);
  bool is_removed = false;
  for (auto& [node_id, report] : reports.by_node) {
    if (report.contains("error"))
      co_return Error(Code::internal, node_id + ": " + std::string(find_string(report, "error")));
    is_removed = is_removed || report["removed"] == json::value(true);
  }
  if (!is_removed) co_return no_such_backup(name, reports.missing_nodes);
  co_return Result<void>();
}

// ---------------------------------------------------------------- what members ask

runtime::Task<Report> Backups::report_list() {
  json::object made;
  // Before the list, so that a backup that ends meanwhile is in one of the two.
  made["is_running"] = schedule_ && schedule_->is_running();
  made["has_schedule"] = schedule_ != nullptr && plane_.is_ready();
  made["mesh_id"] = mesh_id();
  const std::function<json::array()> job = [this] { return folder_.list(); };
  runtime::Task<json::array> listing = in_pool(plane_.ports(), job);
  json::array backups = co_await std::move(listing);
  made["backups"] = std::move(backups);
  co_return made;
}

runtime::Task<Report> Backups::report_parts() {
  if (!plane_.is_ready()) co_return Error(Code::unavailable, "it is still catching up");
  json::object made;
  json::object& secrecy = made["parts"].emplace_object();
  for (const auto& part : parts_)
    secrecy[part->traits().name] = part->traits().stage != BackupPart::Stage::open;
  co_return made;
}

runtime::Task<Report> Backups::report_page(const json::object& query) {
  BackupPart* part = find_part(find_string(query, "part"));
  if (part == nullptr) co_return Error(Code::not_found, "there is no such part of a backup");
  runtime::Task<Result<BackupPage>> reading = part->read(std::string(find_string(query, "cursor")));
  KITH_CO_TRY(BackupPage page, co_await std::move(reading));
  json::object made;
  made["items"] = std::move(page.items);
  made["next"] = page.next;
  co_return made;
}

runtime::Task<Report> Backups::merge_here(std::string part, json::array items) {
  const std::vector<BackupPart*> takers = takers_of(part);
  if (takers.empty())
    co_return Error(Code::unavailable, "this node keeps no " + printable(word_of_part(part)));
  size_t added = 0;
  json::array waiting_for;
  for (BackupPart* taker : takers) {
    runtime::Task<Result<size_t>> merging = taker->merge(items);
    KITH_CO_TRY(const size_t count, co_await std::move(merging));
    added = std::max(added, count);
    if (count > 0) plane_.note_transfer();
    runtime::Task<std::vector<std::string>> confirming = taker->confirm();
    const std::vector<std::string> lacking = co_await std::move(confirming);
    waiting_for.insert(waiting_for.end(), lacking.begin(), lacking.end());
  }
  json::object made;
  made["added"] = static_cast<int64_t>(added);
  made["waiting_for"] = std::move(waiting_for);
  co_return made;
}

runtime::Task<Report> Backups::report_region(const json::object& query) {
  json::array known;
  for (const std::string& name : find_strings(query, "nodes"))
    if (region_ != nullptr && knows_in_region(name)) known.emplace_back(name);
  json::object made;
  made["nodes"] = std::move(known);
  co_return made;
}

runtime::Task<Report> Backups::report_loss(const json::object& query) {
  plane_.losses().take(object_at(query, "lost"), false);
  co_return json::object();
}

// Without an offset: the size, if there is such a backup.
runtime::Task<Report> Backups::report_piece(const json::object& query) {
  const std::function<Report()> job = [this, &query]() -> Report {
    const std::string name(find_string(query, "name"));
    json::object made;
    if (const int64_t offset = integer_at(query, "offset", -1); offset >= 0) {
      KITH_TRY(const std::string piece, folder_.read(name, static_cast<uint64_t>(offset)));
      made["data"] = base64(as_bytes(piece));
      return made;
    }
    std::error_code gone;
    const uintmax_t bytes = std::filesystem::file_size(folder_.path_of(name), gone);
    if (!gone) made["bytes"] = bytes;
    return made;
  };
  return in_pool(plane_.ports(), job);
}

runtime::Task<Report> Backups::report_removal(const json::object& query) {
  const std::function<Report()> job = [this, name = std::string(find_string(query, "name"))] {
    const Result<bool> removed = folder_.remove(name);
    json::object made;
    made["removed"] = removed.value_or(false);
    if (!removed) made["error"] = removed.error().message();
    return made;
  };
  return in_pool(plane_.ports(), job);
}

}  // namespace kith::admin
