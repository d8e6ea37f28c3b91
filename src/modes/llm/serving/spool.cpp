#include "modes/llm/serving/spool.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>

#include <algorithm>
#include "admin/api/pieces.h"

namespace kith::modes::llm {
namespace {

constexpr size_t kSpoolWriteBytes = 512 << 10;
// A quarter of the disk stays free, within these bounds, since the node's databases and backups need it.
constexpr uint64_t kLeastSpareDisk = 256 << 20, kMostSpareDisk = uint64_t{2} << 30;
constexpr Duration kDropPagesEvery = 10ms;

bool has_disk_room(int file, uint64_t bytes) {
  struct statvfs disk {};
  if (::fstatvfs(file, &disk) != 0) return false;
  const uint64_t quarter = disk.f_blocks * disk.f_frsize / 4;
  return disk.f_bavail * disk.f_frsize >= bytes + std::clamp(quarter, kLeastSpareDisk, kMostSpareDisk);
}

}  // namespace

Spool::~Spool() {
  if (mapping_ != nullptr) ::munmap(mapping_, written_bytes_);
  if (written_bytes_ == 0) return;
  // Closing the file frees its blocks, which waits for a busy disk. It closes when the job is destroyed.
  (void)ports_.pool.submit([file = std::make_shared<platform::Fd>(std::move(file_))] {}, ports_.loop, [] {});
}

runtime::Task<bool> Spool::use_disk(std::string folder, uint64_t room_bytes) {
  const std::function<bool()> job = [this, &folder, room_bytes] {
    platform::Fd file(::open(folder.c_str(), O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600));
    if (file.get() >= 0 && has_disk_room(file.get(), room_bytes)) file_ = std::move(file);
    return is_on_disk();
  };
  runtime::Task<bool> opening = admin::in_pool<bool>(ports_, job);
  co_return co_await std::move(opening);
}

runtime::Task<bool> Spool::write_tail() {
  const std::function<bool()> job = [this] {
    if (!has_disk_room(file_.get(), tail_.size())) return false;
    if (!platform::write_all(file_.get(), tail_)) return false;
    written_bytes_ += tail_.size();
    tail_.clear();
    return true;
  };
  runtime::Task<bool> writing = admin::in_pool<bool>(ports_, job);
  co_return co_await std::move(writing);
}

runtime::Task<bool> Spool::flush() {
  if (!is_on_disk() || tail_.size() < kSpoolWriteBytes) co_return true;
  co_return co_await write_tail();
}

runtime::Task<bool> Spool::finish() {
  if (written_bytes_ == 0) co_return true;
  const bool is_written = co_await write_tail();
  if (!is_written) co_return false;
  tail_.shrink_to_fit();
  void* const mapping = ::mmap(nullptr, written_bytes_, PROT_READ, MAP_SHARED, file_.get(), 0);
  if (mapping == MAP_FAILED) co_return false;
  mapping_ = mapping;
  drop_pages();
  co_return true;
}

std::string_view Spool::text() const {
  if (mapping_ == nullptr) return tail_;
  return {static_cast<const char*>(mapping_), written_bytes_};
}

// Pages that were read would count as the node's memory. A reader gets them back from the kernel's cache.
void Spool::drop_pages() {
  ::madvise(mapping_, written_bytes_, MADV_DONTNEED);
  timer_ = ports_.loop.call_after(kDropPagesEvery, [this] { drop_pages(); });
}

}  // namespace kith::modes::llm
