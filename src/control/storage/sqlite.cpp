#include "storage/sqlite.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/utf8.h"
#include "http/message.h"
#include "storage/kept_statements.h"

namespace kith::storage {
namespace {

constexpr int kBusyTimeoutMs = 2000;  // an operator's sqlite3 may hold a lock for a moment
constexpr size_t kMaxSqliteMessage = 200;
constexpr std::string_view kKeptSuffix = " /* kept */";  // ends the SQL of a kept statement

std::string valid_utf8(std::string text) {
  for (size_t at = 0; at < text.size();) {
    const size_t length = utf8_size(std::string_view(text).substr(at));
    if (length == 0) text[at] = '?';
    at += std::max<size_t>(length, 1);
  }
  return text;
}

std::string_view bytes_of_column(sqlite3_stmt* statement, int column) {
  const auto* data = static_cast<const char*>(sqlite3_column_blob(statement, column));
  const auto size = static_cast<size_t>(sqlite3_column_bytes(statement, column));
  return data == nullptr ? "" : std::string_view(data, size);
}

std::string_view sql_of(sqlite3_stmt* statement) {
  const char* sql = sqlite3_sql(statement);
  return sql != nullptr ? sql : "";
}

bool is_kept(sqlite3_stmt* statement) { return sql_of(statement).ends_with(kKeptSuffix); }

sqlite3_stmt* find_kept(sqlite3* connection, std::string_view sql) {
  if (!sql.ends_with(kKeptSuffix)) return nullptr;
  sqlite3_stmt* each = sqlite3_next_stmt(connection, nullptr);
  while (each != nullptr && sql_of(each) != sql) each = sqlite3_next_stmt(connection, each);
  return each;
}

// Resets a kept statement, so that it holds no lock and points to none of its caller's strings.
int put_back(sqlite3_stmt* statement) {
  sqlite3_reset(statement);
  return sqlite3_clear_bindings(statement);
}

}  // namespace

Error sqlite_error(sqlite3* connection) {
  const int code = sqlite3_errcode(connection) & 0xff;
  std::string message = valid_utf8(sqlite3_errmsg(connection));  // it may quote a damaged schema
  message.resize(utf8_prefix(message, kMaxSqliteMessage).size());
  const bool is_damage = code == SQLITE_CORRUPT || code == SQLITE_NOTADB ||
                         sqlite3_extended_errcode(connection) == SQLITE_IOERR_CORRUPTFS ||
                         message == "unsupported file format";
  if (const int number = sqlite3_system_errno(connection); number != 0 && !is_damage && code != SQLITE_FULL)
    message += " (" + std::system_category().message(number) + ")";
  if (code == SQLITE_NOTADB) return Error(Code::protocol, std::move(message)).because(kNoDatabase);
  return {is_damage ? Code::protocol : Code::io, std::move(message)};
}

Error errno_error(const std::string& path) {
  return {Code::io, path + ": " + std::system_category().message(errno)};
}

Result<void> execute(sqlite3* connection, const std::string& sql) {
  if (sqlite3_exec(connection, sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK) return {};
  return sqlite_error(connection);
}

Statement::Statement(sqlite3_stmt* raw) : statement_(raw, is_kept(raw) ? put_back : sqlite3_finalize) {}

Result<Statement> Statement::prepare(sqlite3* connection, const char* sql) {
  sqlite3_stmt* raw = find_kept(connection, sql);
  if (raw == nullptr && sqlite3_prepare_v2(connection, sql, -1, &raw, nullptr) != SQLITE_OK)
    return sqlite_error(connection);
  return Statement(raw);
}

Result<Statement> prepare_kept(sqlite3* connection, std::string_view sql) {
  return Statement::prepare(connection, std::string(sql).append(kKeptSuffix).c_str());
}

void drop_kept_statements(sqlite3* connection) {
  for (sqlite3_stmt* next = sqlite3_next_stmt(connection, nullptr); next != nullptr;) {
    sqlite3_stmt* const each = std::exchange(next, sqlite3_next_stmt(connection, next));
    if (is_kept(each)) sqlite3_finalize(each);
  }
}

void Statement::reset() {
  sqlite3_reset(statement_.get());
  bound_ = 0;
}

void Statement::add(int64_t value) { sqlite3_bind_int64(statement_.get(), ++bound_, value); }

void Statement::add(std::optional<double> value) {
  if (value) {
    sqlite3_bind_double(statement_.get(), ++bound_, *value);
  } else {
    sqlite3_bind_null(statement_.get(), ++bound_);
  }
}

// An empty view may have a null pointer, which SQLite would bind as NULL, so "" is passed instead.
void Statement::add(std::string_view value) {
  const char* data = value.empty() ? "" : value.data();
  sqlite3_bind_text64(statement_.get(), ++bound_, data, value.size(), nullptr, SQLITE_UTF8);
}

void Statement::add(ByteView value) {
  const void* data = value.empty() ? static_cast<const void*>("") : value.data();
  sqlite3_bind_blob64(statement_.get(), ++bound_, data, value.size(), nullptr);
}

Result<bool> Statement::step() {
  const int code = sqlite3_step(statement_.get());
  if (code != SQLITE_ROW && code != SQLITE_DONE) return sqlite_error(sqlite3_db_handle(statement_.get()));
  return code == SQLITE_ROW;
}

int64_t Statement::number(int column) { return sqlite3_column_int64(statement_.get(), column); }

std::string Statement::text(int column) { return std::string(bytes_of_column(statement_.get(), column)); }

int Statement::columns() { return sqlite3_column_count(statement_.get()); }

std::string_view Statement::name(int column) { return sqlite3_column_name(statement_.get(), column); }

json::value Statement::value(int column) {
  const View found = view(column);
  if (const auto* integer = std::get_if<int64_t>(&found)) return *integer;
  if (const auto* real = std::get_if<double>(&found)) return *real;
  const auto* bytes = std::get_if<std::string_view>(&found);
  if (bytes == nullptr) return nullptr;
  return is_utf8(*bytes) ? json::string(*bytes) : json::string(valid_utf8(std::string(*bytes)));
}

// Each sqlite3_column call checks the statement anew. Its value may be read directly, since one thread at a
// time uses a connection.
Statement::View Statement::view(int column) {
  sqlite3_value* const value = sqlite3_column_value(statement_.get(), column);
  switch (sqlite3_value_type(value)) {
    case SQLITE_NULL: return nullptr;
    case SQLITE_INTEGER: return int64_t{sqlite3_value_int64(value)};
    case SQLITE_FLOAT: return sqlite3_value_double(value);
    default: break;
  }
  const auto* data = static_cast<const char*>(sqlite3_value_blob(value));
  return data == nullptr ? "" : std::string_view(data, static_cast<size_t>(sqlite3_value_bytes(value)));
}

Result<int64_t> query_number(sqlite3* connection, const char* sql) {
  KITH_TRY(Statement statement, Statement::prepare(connection, sql));
  KITH_TRY_VOID(statement.step());
  return statement.number(0);
}

Result<Database::Connection> connect_to(const std::string& path, int flags) {
  // Turns off SQLite's memory statistics. Nothing reads them, and they make all threads take one lock at each
  // allocation.
  [[maybe_unused]] static const int configured = sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
  sqlite3* raw = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &raw, flags | SQLITE_OPEN_NOMUTEX, nullptr);
  Database::Connection connection(raw);
  if (code != SQLITE_OK) return sqlite_error(raw);
  sqlite3_busy_timeout(raw, kBusyTimeoutMs);
  return connection;
}

// The log is read with a VFS that takes no locks, and in exclusive locking mode. SQLite then keeps the log's
// index in memory and need not create PATH-shm.
Result<Database::Connection> connect_to_read(const std::string& path, bool with_log) {
  // A rollback journal is left by a crash while the file was being created or was changing its journal mode.
  // SQLite needs write access to roll that back.
  if (with_log && size_of_file(path + "-journal") > 0) return connect_to(path, SQLITE_OPEN_READWRITE);
  const bool reads_log = with_log && size_of_file(log_path_of(path)) > 0;
  const std::string uri =
      "file:" + http::encode_component(path) + (reads_log ? "?vfs=unix-none" : "?immutable=1");
  KITH_TRY(Database::Connection connection, connect_to(uri, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI));
  sqlite3_db_config(connection.get(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  KITH_TRY_VOID(execute(connection.get(), "PRAGMA locking_mode = EXCLUSIVE"));
  return connection;
}

// Without a lock in PATH-shm, the writer's next checkpoint would empty the log during the read. A file
// without PATH-shm has no writer, and a reader that locks would create it.
Result<Database::Connection> connect_beside_writer(const std::string& path) {
  const bool with_log = size_of_file(path + "-journal") == 0;
  const std::string log = log_path_of(path), index = log.substr(0, log.rfind('-')) + "-shm";
  std::error_code ignored;
  if (with_log && size_of_file(index) > 0 && std::filesystem::exists(log, ignored)) {
    Result<Database::Connection> locking = connect_to(
        "file:" + http::encode_component(path) + "?readonly_shm=1", SQLITE_OPEN_READONLY | SQLITE_OPEN_URI);
    if (locking && query_number(locking->get(), "PRAGMA schema_version")) return locking;
  }
  return connect_to_read(path, with_log);
}

void close_as_it_is(Database::Connection& connection) {
  if (connection) sqlite3_db_config(connection.get(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  connection.reset();
}

Result<bool> has_table(sqlite3* connection, std::string_view name) {
  KITH_TRY(Statement select, Statement::prepare(connection, "SELECT 1 FROM sqlite_schema WHERE name = ?"));
  select.bind(name);
  return select.step();
}

Result<void> check_integrity(sqlite3* connection) {
  KITH_TRY(Statement check, Statement::prepare(connection, "PRAGMA quick_check(1)"));
  KITH_TRY_VOID(check.step());
  if (check.text(0) == "ok") return {};
  return Error(Code::protocol, "it fails SQLite's integrity check");
}

Result<bool> empty_log(sqlite3* connection) {
  sqlite3_busy_timeout(connection, 0);  // waiting for a reader, such as a backup, would hold up writes
  const int code =
      sqlite3_wal_checkpoint_v2(connection, "main", SQLITE_CHECKPOINT_TRUNCATE, nullptr, nullptr);
  Result<bool> emptied = code == SQLITE_OK;
  if (code != SQLITE_OK && code != SQLITE_BUSY) emptied = sqlite_error(connection);
  sqlite3_busy_timeout(connection, kBusyTimeoutMs);
  return emptied;
}

// Returns the path of the write-ahead log. SQLite follows a symbolic link, and keeps the log beside its
// target.
std::string log_path_of(const std::string& path) {
  std::error_code failed;
  const std::filesystem::path target = std::filesystem::weakly_canonical(path, failed);
  return (failed ? path : target.string()) + "-wal";
}

uint64_t size_of_file(const std::string& path) {
  std::error_code failed;
  const uintmax_t size = std::filesystem::file_size(path, failed);
  return failed ? 0 : size;
}

bool is_in_rollback_mode(const std::string& path) {
  const platform::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::array<uint8_t, 2> versions{};  // the header's write and read versions: 1 is rollback mode, 2 is WAL
  return ::pread(file.get(), versions.data(), versions.size(), 18) == 2 && versions[0] == 1 &&
         versions[1] == 1;
}

Result<void> rename_synced(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) != 0) return errno_error(to);
  const std::filesystem::path folder = std::filesystem::path(to).parent_path();
  const platform::Fd file(::open(folder.empty() ? "." : folder.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() >= 0) (void)::fsync(file.get());  // as SQLite does: some file systems cannot sync a folder
  return {};
}

Result<void> create_private(const std::string& path) {
  if (::access(path.c_str(), F_OK) == 0) return {};
  const platform::Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (file.get() < 0) return errno_error(path);
  return {};
}

Result<size_t> schema_version(sqlite3* connection, const SqliteSchema& schema) {
  KITH_TRY(const int64_t application, query_number(connection, "PRAGMA application_id"));
  KITH_TRY(const int64_t version, query_number(connection, "PRAGMA user_version"));
  KITH_TRY(const int64_t tables, query_number(connection, "SELECT count(*) FROM sqlite_schema"));
  if (application != schema.application_id && (application != 0 || version != 0 || tables != 0))
    return Error(Code::invalid, "this is the database of another program", Side::config);
  if (application != 0 && version == 0) return Error(Code::protocol, "its header has no version");
  if (version < 0 || static_cast<size_t>(version) > schema.migrations.size())
    return Error(Code::invalid, "a later version of kith has migrated this database", Side::config);
  return static_cast<size_t>(version);
}

Result<void> open_and_migrate(const std::string& path, const SqliteSchema& schema,
                              Database::Connection& connection) {
  KITH_TRY_VOID(create_private(path));
  KITH_TRY(connection, connect_to(path, SQLITE_OPEN_READWRITE));
  KITH_TRY(size_t version, schema_version(connection.get(), schema));
  KITH_TRY_VOID(execute(connection.get(),
                        "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;"
                        "PRAGMA journal_size_limit = 8388608; PRAGMA temp_store = MEMORY"));
  for (; version < schema.migrations.size(); ++version) {
    std::string sql = "BEGIN IMMEDIATE;";
    sql.append(schema.migrations[version]).append("PRAGMA application_id = ");
    sql.append(std::to_string(schema.application_id)).append("; PRAGMA user_version = ");
    sql.append(std::to_string(version + 1)).append("; COMMIT");
    KITH_TRY_VOID(execute(connection.get(), sql));
  }
  return {};
}

std::string damaged_name(const std::string& path, WallTime now) {
  return path + ".damaged-" + std::to_string(unix_ms(now));
}

Result<std::string> move_aside(const std::string& path, Database::Connection& connection, WallTime now) {
  close_as_it_is(connection);
  std::string aside = damaged_name(path, now);
  for (const char* suffix : {"-wal", "-shm", ""})
    if (::rename((path + suffix).c_str(), (aside + suffix).c_str()) != 0 && errno != ENOENT)
      return errno_error(path + suffix);
  return aside;
}

}  // namespace kith::storage
