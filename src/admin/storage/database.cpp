#include "admin/storage/database.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/file.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <system_error>

namespace kith::admin {
namespace {

constexpr int64_t kApplicationId = 0x6b697468;  // "kith"
constexpr int kBusyTimeoutMs = 2000;            // an operator's sqlite3 may hold a lock for a moment

// Migration N takes user_version from N to N + 1. Append only.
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

// Code::protocol stands for damage in this file.
Error sqlite_error(sqlite3* connection) {
  const int code = sqlite3_errcode(connection) & 0xff;
  const bool is_damage = code == SQLITE_CORRUPT || code == SQLITE_NOTADB;
  std::string message = sqlite3_errmsg(connection);
  if (const int number = sqlite3_system_errno(connection); number != 0 && !is_damage && code != SQLITE_FULL)
    message += " (" + std::system_category().message(number) + ")";
  return {is_damage ? Code::protocol : Code::io, std::move(message)};
}

Error errno_error(const std::string& path) {
  return {Code::io, path + ": " + std::system_category().message(errno)};
}

Result<void> execute(sqlite3* connection, const std::string& sql) {
  if (sqlite3_exec(connection, sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK) return {};
  return sqlite_error(connection);
}

class Statement {
 public:
  static Result<Statement> prepare(sqlite3* connection, const char* sql) {
    sqlite3_stmt* raw = nullptr;
    if (sqlite3_prepare_v2(connection, sql, -1, &raw, nullptr) != SQLITE_OK) return sqlite_error(connection);
    return Statement(raw);
  }

  // Starts over with these parameters. Texts have to outlive the steps.
  template <class... Values>
  void bind(const Values&... values) {
    sqlite3_reset(statement_.get());
    int index = 0;
    (bind_one(++index, values), ...);
  }
  // Whether there is another row.
  Result<bool> step() {
    const int code = sqlite3_step(statement_.get());
    if (code != SQLITE_ROW && code != SQLITE_DONE) return sqlite_error(sqlite3_db_handle(statement_.get()));
    return code == SQLITE_ROW;
  }
  int64_t number(int column) { return sqlite3_column_int64(statement_.get(), column); }
  std::string text(int column) {
    const auto* data = static_cast<const char*>(sqlite3_column_blob(statement_.get(), column));
    const auto size = static_cast<size_t>(sqlite3_column_bytes(statement_.get(), column));
    return data == nullptr ? std::string() : std::string(data, size);
  }

 private:
  explicit Statement(sqlite3_stmt* raw) : statement_(raw, sqlite3_finalize) {}
  void bind_one(int index, int64_t value) { sqlite3_bind_int64(statement_.get(), index, value); }
  void bind_one(int index, const std::string& value) {
    sqlite3_bind_text(statement_.get(), index, value.c_str(), static_cast<int>(value.size()), nullptr);
  }

  std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)> statement_;
};

Result<int64_t> query_number(sqlite3* connection, const char* sql) {
  KITH_TRY(Statement statement, Statement::prepare(connection, sql));
  KITH_TRY_VOID(statement.step());
  return statement.number(0);
}

Result<Database::Connection> connect_to(const std::string& path, int flags) {
  sqlite3* raw = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &raw, flags | SQLITE_OPEN_NOMUTEX, nullptr);
  Database::Connection connection(raw);
  if (code != SQLITE_OK) return sqlite_error(raw);
  sqlite3_busy_timeout(raw, kBusyTimeoutMs);
  return connection;
}

// SQLite would let others read the file; its other files take this one's mode.
Result<void> create_private(const std::string& path) {
  if (::access(path.c_str(), F_OK) == 0) return {};
  const platform::Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (file.get() < 0) return errno_error(path);
  return {};
}

// The schema's version, after a check that we can use it.
Result<size_t> schema_version(sqlite3* connection) {
  KITH_TRY(const int64_t application, query_number(connection, "PRAGMA application_id"));
  KITH_TRY(const int64_t version, query_number(connection, "PRAGMA user_version"));
  KITH_TRY(const int64_t tables, query_number(connection, "SELECT count(*) FROM sqlite_schema"));
  if (application != kApplicationId && (application != 0 || version != 0 || tables != 0))
    return Error(Code::invalid, "this is the database of another program", Side::config);
  if (version < 0 || static_cast<size_t>(version) > kMigrations.size())
    return Error(Code::invalid, "a later version of kith has migrated this database", Side::config);
  return static_cast<size_t>(version);
}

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

Result<void> Database::connect() {
  KITH_TRY_VOID(create_private(path_));
  KITH_TRY(connection_, connect_to(path_, SQLITE_OPEN_READWRITE));
  sqlite3* connection = connection_.get();
  KITH_TRY(size_t version, schema_version(connection));
  KITH_TRY_VOID(execute(connection,
                        "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;"
                        "PRAGMA journal_size_limit = 8388608; PRAGMA temp_store = MEMORY"));
  for (; version < kMigrations.size(); ++version) {
    KITH_TRY_VOID(execute(connection, std::string("BEGIN IMMEDIATE;") + kMigrations.at(version) +
                                          "PRAGMA application_id = " + std::to_string(kApplicationId) +
                                          "; PRAGMA user_version = " + std::to_string(version + 1) +
                                          "; COMMIT"));
  }
  return {};
}

Result<void> Database::set_aside(const Error& damage, WallTime now) {
  // Closing would write the WAL into the damaged file and remove it.
  if (connection_) sqlite3_db_config(connection_.get(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  connection_.reset();
  const std::string aside = path_ + ".damaged-" + std::to_string(unix_ms(now));
  for (const char* suffix : {"-wal", "-shm", ""})
    if (::rename((path_ + suffix).c_str(), (aside + suffix).c_str()) != 0 && errno != ENOENT)
      return errno_error(path_ + suffix);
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
  KITH_TRY_VOID(schema_version(connection.get()));
  std::vector<rows::RowPtr> found;
  KITH_TRY_VOID(scan_rows(connection.get(), [&found](rows::RowPtr row, uint64_t /*fingerprint*/) {
    found.push_back(std::move(row));
  }));
  return found;
}

}  // namespace kith::admin
