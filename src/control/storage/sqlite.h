// What the node's SQLite files share: statements, migrations, and setting a damaged file aside.
// Errors have Code::protocol for damage, and Code::io otherwise.
#pragma once

#include <span>
#include <string>
#include <variant>

#include "base/bytes.h"
#include "base/json.h"
#include "storage/database.h"

struct sqlite3_stmt;

namespace kith::storage {

inline constexpr Cause kNoDatabase{"the file is not a database"};
Error sqlite_error(sqlite3* connection);
Error errno_error(const std::string& path);
Result<void> execute(sqlite3* connection, const std::string& sql);

class Statement {
 public:
  static Result<Statement> prepare(sqlite3* connection, const char* sql);

  // Resets the statement and binds these parameters. Texts and bytes have to outlive the calls of step().
  template <class... Values>
  void bind(const Values&... values) {
    reset();
    (add(values), ...);
  }
  // Binds the next parameter.
  void add(int64_t value);
  void add(std::optional<double> value);
  void add(std::string_view value);
  void add(ByteView value);
  void skip() { ++bound_; }  // the next parameter keeps the value that it had

  // Whether there is another row.
  Result<bool> step();
  int64_t number(int column);
  std::string text(int column);
  int columns();
  std::string_view name(int column);
  json::value value(int column);  // bytes that are not UTF-8 become question marks
  // A text or a blob is not checked, and lasts until the next step.
  using View = std::variant<std::nullptr_t, int64_t, double, std::string_view>;
  View view(int column);

 private:
  explicit Statement(sqlite3_stmt* raw);
  void reset();

  std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)> statement_;
  int bound_ = 0;
};

// Runs one statement that returns no rows.
template <class... Values>
Result<void> execute_with(sqlite3* connection, const char* sql, const Values&... values) {
  KITH_TRY(Statement statement, Statement::prepare(connection, sql));
  statement.bind(values...);
  KITH_TRY_VOID(statement.step());
  return {};
}

Result<int64_t> query_number(sqlite3* connection, const char* sql);
Result<Database::Connection> connect_to(const std::string& path, int flags);
// Opens the file for reading, with or without its write-ahead log. Takes no lock and writes nothing, except
// to roll back a journal that a crash has left, so it works on a full or read-only disk. Nobody may write to
// the file meanwhile.
Result<Database::Connection> connect_to_read(const std::string& path, bool with_log);
// Opens for reading a file that another process may be writing, and writes nothing, not even a rollback.
Result<Database::Connection> connect_beside_writer(const std::string& path);
// Closes without a checkpoint. A normal close would move the write-ahead log into the file and remove it.
void close_as_it_is(Database::Connection& connection);
Result<bool> has_table(sqlite3* connection, std::string_view name);
Result<void> check_integrity(sqlite3* connection);  // reads the whole file
// Runs a checkpoint that truncates the write-ahead log. Returns false, without waiting, if a reader prevents
// it.
Result<bool> empty_log(sqlite3* connection);

std::string log_path_of(const std::string& path);  // the path of the file's write-ahead log
uint64_t size_of_file(const std::string& path);    // 0 when it is missing
bool is_in_rollback_mode(const std::string& path);
Result<void> rename_synced(const std::string& from, const std::string& to);
// Creates the file with mode 0600, since SQLite would make it readable by others. SQLite's auxiliary files
// inherit that mode.
Result<void> create_private(const std::string& path);

struct SqliteSchema {
  int64_t application_id;
  // SQL scripts, of which the one at index N takes user_version from N to N + 1. Only ever append to them.
  std::span<const char* const> migrations;
};
// Returns the file's schema version. Fails with invalid for another program's file or a later version.
Result<size_t> schema_version(sqlite3* connection, const SqliteSchema& schema);
// Creates the file if it is missing, and brings it to the latest version, in WAL mode with full syncs.
// The connection is set even when that fails.
Result<void> open_and_migrate(const std::string& path, const SqliteSchema& schema,
                              Database::Connection& connection);
std::string damaged_name(const std::string& path, WallTime now);
// Closes the file and renames it to damaged_name(), which it returns.
Result<std::string> move_aside(const std::string& path, Database::Connection& connection, WallTime now);

}  // namespace kith::storage
