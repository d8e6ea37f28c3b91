#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "storage/sqlite.h"

namespace kith::storage {
namespace {

constexpr const char* kThousandRows = R"(
  CREATE TABLE numbers (n INTEGER PRIMARY KEY, padding TEXT);
  WITH RECURSIVE up(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM up WHERE n < 1000)
    INSERT INTO numbers SELECT n, printf('%.500c', 'x') FROM up;
)";

class BesideWriter : public testing::Test {
 protected:
  BesideWriter() : folder_(testing::TempDir() + "kith-beside-XXXXXX") {
    KITH_CHECK(::mkdtemp(folder_.data()) != nullptr);
    KITH_CHECK(open_and_migrate(path(), SqliteSchema{0, {}}, writer_).has_value());
    KITH_CHECK(execute(writer_.get(), kThousandRows).has_value());
  }
  ~BesideWriter() override {
    writer_.reset();
    std::filesystem::remove_all(folder_);
  }

  std::string path() const { return folder_ + "/rows.db"; }
  static int64_t count_in(const std::string& path) {
    const Database::Connection reader = connect_beside_writer(path).value();
    return query_number(reader.get(), "SELECT count(*) FROM numbers").value();
  }

  std::string folder_;
  Database::Connection writer_;
};

TEST_F(BesideWriter, ACheckpointDuringTheReadLosesNoRow) {
  std::filesystem::create_symlink(path(), folder_ + "/link.db");
  const Database::Connection reader = connect_beside_writer(folder_ + "/link.db").value();
  Statement select = Statement::prepare(reader.get(), "SELECT n FROM numbers").value();
  int count = 0;
  for (; select.step().value_or(false); ++count) {
    if (count == 0) {
      ASSERT_TRUE(empty_log(writer_.get()));
    }
  }
  EXPECT_EQ(count, 1000);
}

TEST_F(BesideWriter, AFileWithoutAWriterGetsNoOtherFileBesideIt) {
  writer_.reset();
  EXPECT_EQ(count_in(path()), 1000);
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(folder_), {}), 1);
}

TEST_F(BesideWriter, TheLogThatACrashHasLeftCounts) {
  const std::string left = folder_ + "/left.db";
  for (const char* ending : {"", "-wal", "-shm"}) std::filesystem::copy_file(path() + ending, left + ending);
  const auto written = std::filesystem::last_write_time(left + "-shm");
  EXPECT_EQ(count_in(left), 1000);
  EXPECT_TRUE(std::filesystem::last_write_time(left + "-shm") == written);
}

}  // namespace
}  // namespace kith::storage
