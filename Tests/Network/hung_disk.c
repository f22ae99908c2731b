// Hangs a process's syncs and synchronous writes while the file that HUNG_DISK names exists. Loaded with LD_PRELOAD.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int hangs(void) { return access(getenv("HUNG_DISK"), F_OK) == 0; }

static void stall(void) {
  while (hangs()) usleep(20000);
}

int fsync(int file) {
  stall();
  return syscall(SYS_fsync, file);
}

int fdatasync(int file) {
  stall();
  return syscall(SYS_fdatasync, file);
}

ssize_t pwrite(int file, const void *bytes, size_t count, off_t offset) {
  if (hangs() && fcntl(file, F_GETFL) & O_DSYNC) stall();
  return syscall(SYS_pwrite64, file, bytes, count, offset);
}
