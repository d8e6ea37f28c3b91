#include "admin/storage/database.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/file.h>
#include <unistd.h>

#include <array>
#include <filesystem>

#include "admin/storage/sqlite.h"

namespace kith::admin {
namespace {

// Rows are clustered by position, the order in which peers send them, so a joining node appends.
constexpr std::array kMigrations = {R"(
  CREATE TABLE admin_rows (
    kind INTEGER NOT NULL, position INTEGER NOT NULL, id TEXT NOT NULL,
    generation INTEGER NOT NULL, state INTEGER NOT NULL, stamp INTEGER NOT NULL, created_ms INTEGER NOT NULL,
    fingerprint INTEGER NOT NULL, body TEXT NOT NULL,
    PRIMARY KEY (kind, position, id)) WITHOUT ROWID;
  CREATE TABLE audit_log (
    id TEXT PRIMARY KEY, time_ms INTEGER NOT NULL, actor TEXT NOT NULL, client_ip TEXT NOT NULL,
    action TEXT NOT NULL, target TEXT NOT NULL) WITHOUT ROWID;
)"};

// The condition is rows::wins.
constexpr const char* kUpsert = R"(
  INSERT INTO admin_rows VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)
  ON CONFLICT DO UPDATE SET generation = excluded.generation, state = excluded.state, stamp = excluded.stamp,
    created_ms = excluded.created_ms, fingerprint = excluded.fingerprint, body = excluded.body
  WHERE (excluded.generation, excluded.state, excluded.stamp, excluded.created_ms, excluded.body) >
        (generation, state, stamp, created_ms, body)
)";

constexpr SqliteSchema kRowsSchema{0x6b697468, kMigrations};  // "kith"

// Visits the rows that are intact. SQLite has no checksums, so each row carries its fingerprint.
Result<void> scan_rows(sqlite3* connection, const std::function<void(rows::RowPtr, uint64_t)>& visit) {
  auto select = Statement::prepare(
      connection, "SELECT kind, state, generation, stamp, created_ms, id, body, fingerprint FROM admin_rows");
  if (!select) return Error(Code::protocol, select.error().message());
  size_t damaged = 0;
  for (;;) {
    KITH_TRY(const bool has_row, select->step());
    if (!has_row) break;
    rows::Row row{.kind = static_cast<rows::Kind>(select->number(0)),
                  .state = static_cast<rows::State>(select->number(1)),
                  .generation = static_cast<uint32_t>(select->number(2)),
                  .stamp = static_cast<uint64_t>(select->number(3)),
                  .created_ms = select->number(4),
                  .id = select->text(5),
                  .body = select->text(6)};
    const auto fingerprint = static_cast<uint64_t>(select->number(7));
    if (rows::is_valid(row) && rows::fingerprint_of(row) == fingerprint) {
      visit(std::make_shared<const rows::Row>(std::move(row)), fingerprint);
    } else {
      ++damaged;
    }
  }
  if (damaged > 0) return Error(Code::protocol, std::to_string(damaged) + " rows fail their checksum");
  return {};
}

Result<void> insert(sqlite3* connection, std::span<const rows::RowPtr> rows,
                    std::span<const AuditEntry> entries) {
  KITH_TRY(Statement upsert, Statement::prepare(connection, kUpsert));
  for (const rows::RowPtr& row : rows) {
    upsert.bind(static_cast<int64_t>(row->kind), static_cast<int64_t>(rows::position_of(row->id) >> 1),
                row->id, int64_t{row->generation}, static_cast<int64_t>(row->state),
                static_cast<int64_t>(row->stamp), row->created_ms,
                static_cast<int64_t>(rows::fingerprint_of(*row)), row->body);
    KITH_TRY_VOID(upsert.step());
  }
  if (entries.empty()) return {};
  KITH_TRY(Statement append,
           Statement::prepare(connection, "REPLACE INTO audit_log VALUES (?, ?, ?, ?, ?, ?)"));
  for (const AuditEntry& entry : entries) {
    append.bind(entry.id, entry.time_ms, entry.actor, entry.client_ip, entry.action, entry.target);
    KITH_TRY_VOID(append.step());
  }
  return {};
}

}  // namespace

void Database::Close::operator()(sqlite3* connection) const { sqlite3_close_v2(connection); }

Result<std::unique_ptr<Database>> Database::open(std::string path, rows::Table& table, WallTime now,
                                                 Log log) {
  std::unique_ptr<Database> database(new Database(std::move(path), table, std::move(log)));
  KITH_TRY_VOID(database->lock());
  Result<void> loaded = database->connect();
  if (loaded)
    loaded = scan_rows(database->connection_.get(), [&table](rows::RowPtr row, uint64_t fingerprint) {
      table.merge(std::move(row), fingerprint);
    });
  if (!loaded && loaded.error().code() == Code::protocol) {
    KITH_TRY_VOID(database->set_aside(loaded.error(), now));
    loaded = database->refill();
  }
  if (!loaded) return std::move(loaded).error().within(database->path_);
  return database;
}

// SQLite's own locks let several processes share a file, but each node has its rows in memory.
Result<void> Database::lock() {
  std::error_code ignored;  // opening the lock reports it
  std::filesystem::create_directories(std::filesystem::path(path_).parent_path(), ignored);
  if (std::filesystem::is_directory(path_, ignored))
    return Error(Code::invalid, path_ + " is a folder; name a file in it", Side::config);
  const std::string name = path_ + ".lock";
  lock_ = platform::Fd(::open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (lock_.get() < 0) return errno_error(name);
  if (::flock(lock_.get(), LOCK_EX | LOCK_NB) == 0) return {};
  if (errno != EWOULDBLOCK) return errno_error(name);
  return Error(Code::conflict, "another node uses " + path_ + "; each needs a database of its own",
               Side::config);
}

Result<void> Database::connect() { return open_and_migrate(path_, kRowsSchema, connection_); }

Result<void> Database::set_aside(const Error& damage, WallTime now) {
  KITH_TRY(const std::string aside, move_aside(path_, connection_, now));
  log_.error("the database is damaged and was set aside: intact rows are kept, peers supply the rest",
             {{"error", damage.message()}, {"moved_to", aside}});
  needs_refill_ = true;
  return {};
}

Result<void> Database::refill() {
  KITH_TRY_VOID(connect());
  for (const auto& [kind, digest] : table_.digests()) KITH_TRY_VOID(transact(table_.all(kind), {}));
  needs_refill_ = false;
  return {};
}

Result<void> Database::transact(std::span<const rows::RowPtr> rows, std::span<const AuditEntry> entries) {
  sqlite3* connection = connection_.get();
  // A row from a peer has been synced there, and comes again if a power failure takes it from here.
  KITH_TRY_VOID(
      execute(connection, entries.empty() ? "PRAGMA synchronous = NORMAL" : "PRAGMA synchronous = FULL"));
  KITH_TRY_VOID(execute(connection, "BEGIN IMMEDIATE"));
  Result<void> written = insert(connection, rows, entries);
  if (written) written = execute(connection, "COMMIT");
  if (!written && sqlite3_get_autocommit(connection) == 0) (void)execute(connection, "ROLLBACK");
  return written;
}

Result<void> Database::write(std::span<const rows::RowPtr> rows, std::span<const AuditEntry> entries,
                             WallTime now) {
  Result<void> written = needs_refill_ || !connection_ ? refill() : Result<void>();
  if (written) written = transact(rows, entries);
  if (!written && written.error().code() == Code::protocol) {
    KITH_TRY_VOID(set_aside(written.error(), now));
    written = refill();
    if (written) written = transact(rows, entries);
  }
  if (written) return {};
  return Error(Code::io, "the database cannot be written: " + written.error().message());
}

Result<std::vector<AuditEntry>> Database::read_audit(const AuditQuery& query) {
  if (!connection_) return Error(Code::io, "the database is not open");
  KITH_TRY(
      Statement select,
      Statement::prepare(connection_.get(),
                         "SELECT id, time_ms, actor, client_ip, action, target FROM audit_log "
                         "WHERE id < ? AND instr(lower(actor || ' ' || action || ' ' || target), lower(?)) "
                         "ORDER BY id DESC LIMIT ?"));
  const std::string before = query.before.empty() ? "~" : query.before;  // sorts behind every id
  select.bind(before, query.search, static_cast<int64_t>(query.limit));
  std::vector<AuditEntry> entries;
  for (;;) {
    KITH_TRY(const bool has_row, select.step());
    if (!has_row) return entries;
    entries.push_back(
        {select.text(0), select.number(1), select.text(2), select.text(3), select.text(4), select.text(5)});
  }
}

Result<void> Database::drop_audit_before(std::string_view id) {
  if (!connection_) return {};
  KITH_TRY(Statement drop, Statement::prepare(connection_.get(), "DELETE FROM audit_log WHERE id < ?"));
  const std::string first_kept(id);
  drop.bind(first_kept);
  KITH_TRY_VOID(drop.step());
  return {};
}

Result<void> Database::copy(const std::string& path, const std::string& to) {
  const std::string partial = to + ".partial";
  auto write_partial = [&]() -> Result<void> {
    KITH_TRY_VOID(create_private(partial));
    KITH_TRY(const Connection connection, connect_to(path, SQLITE_OPEN_READONLY));
    KITH_TRY(Statement vacuum, Statement::prepare(connection.get(), "VACUUM INTO ?"));
    vacuum.bind(partial);
    KITH_TRY_VOID(vacuum.step());
    const platform::Fd file(::open(partial.c_str(), O_RDONLY | O_CLOEXEC));  // VACUUM INTO does not sync
    if (file.get() < 0 || ::fsync(file.get()) != 0) return errno_error(partial);
    if (::rename(partial.c_str(), to.c_str()) != 0) return errno_error(to);
    return {};
  };
  const Result<void> written = write_partial();
  if (written) return {};
  ::unlink(partial.c_str());
  return Error(Code::io, "the backup cannot be written: " + written.error().message());
}

Result<std::vector<rows::RowPtr>> Database::read_rows(const std::string& path) {
  KITH_TRY(const Connection connection, connect_to(path, SQLITE_OPEN_READONLY));
  KITH_TRY_VOID(schema_version(connection.get(), kRowsSchema));
  std::vector<rows::RowPtr> found;
  KITH_TRY_VOID(scan_rows(connection.get(), [&found](rows::RowPtr row, uint64_t /*fingerprint*/) {
    found.push_back(std::move(row));
  }));
  return found;
}

}  // namespace kith::admin
