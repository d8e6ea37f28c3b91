// The file of a backup. The input is a SQLite file, or three lines of which one is made here with the right
// digests: the manifest, and the head and the data of a page.
#include <sqlite3.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "admin/backup/file.h"
#include "base/check.h"
#include "base/text.h"
#include "crypto/hash.h"

using namespace kith;

namespace {

std::string take_line(std::string_view& text) {
  std::string line(text.substr(0, text.find('\n')));
  text.remove_prefix(std::min(text.size(), line.size() + 1));
  return line;
}

Result<void> make_file(const std::string& path, std::string_view lines) {
  const std::string manifest = take_line(lines), head = take_line(lines), data(lines);
  KITH_TRY(const auto connection, storage::connect_to(path, SQLITE_OPEN_READWRITE));
  KITH_TRY_VOID(storage::execute(connection.get(), R"(
    PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF;
    CREATE TABLE backup_manifest (digest, manifest); CREATE TABLE backup_pages (number, head, digest, data))"));
  const std::string of_manifest = hex(crypto::sha256(as_bytes(manifest)));
  const std::string of_page = hex(crypto::sha256({as_bytes(head), as_bytes(data)}));
  KITH_TRY_VOID(storage::execute_with(connection.get(), "INSERT INTO backup_manifest VALUES (?, ?)",
                                      of_manifest, manifest));
  return storage::execute_with(connection.get(), "INSERT INTO backup_pages VALUES (1, ?, ?, ?)", head,
                               of_page, as_bytes(data));
}

void read_file(const std::string& path) {
  auto file = admin::BackupFile::open(path);
  if (!file) return;
  if (const auto rows = file->verify(); !rows) KITH_CHECK(rows.error().code() == Code::invalid);
  const crypto::Secret key(Bytes(crypto::kAeadKeySize, 1));
  for (int64_t number = 1; number <= std::min<int64_t>(file->pages(), 16); ++number) {
    (void)file->head(number);
    if (const auto items = file->items(number, key); !items)
      KITH_CHECK(items.error().code() == Code::invalid);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string path =
      std::filesystem::temp_directory_path() / ("kith-fuzz-backup-" + std::to_string(::getpid()));
  const std::string_view input = as_text(ByteView(data, size));
  const bool is_file = input.starts_with("SQLite format 3");
  std::ofstream(path, std::ios::binary) << (is_file ? input : "");
  if (!is_file) KITH_CHECK(make_file(path, input).has_value());
  read_file(path);
  for (const char* suffix : {"", "-wal", "-shm"}) ::unlink((path + suffix).c_str());
  return 0;
}
