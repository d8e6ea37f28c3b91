// Preloaded into a node, this makes the files of its kept sessions look as on a file system without creation times.
// By those times a node notices a copy, and drops the sessions (docs/formats/journal.md). A recorded folder is a copy.
#define _GNU_SOURCE
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

int statx(int folder, const char* path, int flags, unsigned mask, struct statx* found) {
  if (syscall(SYS_statx, folder, path, flags, mask, found) != 0) return -1;
  if (strstr(path, ".state/sessions/")) {
    found->stx_mask &= ~STATX_BTIME;
    found->stx_btime = (struct statx_timestamp){0};
  }
  return 0;
}
