// The durable copy of the rows, and this node's audit log, in SQLite (docs/formats/rows.md).
// Every call blocks; one thread at a time uses a Database.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/result.h"
#include "platform/fd.h"
#include "rows/table.h"

struct sqlite3;

namespace kith::admin {

struct AuditEntry {
  std::string id;  // sorts by time, and is unique in the cluster
  int64_t time_ms = 0;
  std::string actor, client_ip, action, target;
};

struct AuditQuery {
  std::string before;  // an id; empty: from the newest
  std::string search;
  size_t limit = 0;
};

class Database {
 public:
  // Creates the file and its folder when they are missing, migrates, and merges every row into the table,
  // which outlives the database. A damaged file is set aside and replaced by one with the rows that were
  // intact. Fails when another process has the file, or it is another program's or of a later version.
  static Result<std::unique_ptr<Database>> open(std::string path, rows::Table& table, WallTime now, Log log);

  // One transaction, which survives the process. With audit entries, as every write of this node has, it is
  // synced and survives a power failure too. A row that loses against the stored version is skipped.
  // Fails with io; nothing is written then.
  Result<void> write(std::span<const rows::RowPtr> rows, std::span<const AuditEntry> entries, WallTime now);
  Result<std::vector<AuditEntry>> read_audit(const AuditQuery& query);  // newest first
  Result<void> drop_audit_before(std::string_view id);

  // These two have connections of their own, so any thread may call them beside the others.
  static Result<void> copy(const std::string& path, const std::string& to);
  static Result<std::vector<rows::RowPtr>> read_rows(const std::string& path);

  struct Close {
    void operator()(sqlite3* connection) const;
  };
  using Connection = std::unique_ptr<sqlite3, Close>;

 private:
  Database(std::string path, rows::Table& table, Log log)
      : path_(std::move(path)), table_(table), log_(std::move(log)) {}
  Result<void> lock();
  Result<void> connect();
  Result<void> transact(std::span<const rows::RowPtr> rows, std::span<const AuditEntry> entries);
  Result<void> set_aside(const Error& damage, WallTime now);
  Result<void> refill();

  const std::string path_;
  rows::Table& table_;
  Log log_;
  platform::Fd lock_;
  Connection connection_;
  bool needs_refill_ = false;  // the file was replaced, and the table has yet to be written to it
};

}  // namespace kith::admin
