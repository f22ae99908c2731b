#define _GNU_SOURCE
#include <fcntl.h>
#include "ccrash.h"
#include "clinux.h"

#include <linux/capability.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/fsuid.h>
#include <sys/mman.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int cl_eventfd(void) { return eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC); }

int cl_memory_file(void) { return memfd_create("castle", MFD_CLOEXEC); }

void cl_name_thread(const char *name) {
    pthread_setname_np(pthread_self(), name);
    cl_register_thread(name);
}

int cl_wait_until(sem_t *semaphore, int64_t microseconds) {
    if (microseconds < 0) microseconds = 0;
    struct timespec time = {microseconds / 1000000, microseconds % 1000000 * 1000};
    return sem_clockwait(semaphore, CLOCK_MONOTONIC, &time);
}

int cl_open_direct(const char *path) { return open(path, O_WRONLY | O_CLOEXEC | O_DIRECT); }

static int reopen(int descriptor, int flags) {
    char name[32];
    snprintf(name, sizeof name, "/proc/self/fd/%d", descriptor);
    return open(name, flags | O_CLOEXEC);
}

int cl_reopen_direct(int descriptor) { return reopen(descriptor, O_RDONLY | O_DIRECT); }

int cl_reopen_durable(int descriptor) { return reopen(descriptor, O_WRONLY | O_DIRECT | O_DSYNC); }

int cl_begin_write_out(int descriptor, int64_t offset, int64_t count) {
    return sync_file_range(descriptor, offset, count, SYNC_FILE_RANGE_WRITE);
}

int64_t cl_file_system(const char *path) {
    struct statfs status;
    return statfs(path, &status) == 0 ? (int64_t)status.f_type : 0;
}

bool cl_create_files_as(uid_t user, gid_t group) {
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    struct __user_cap_data_struct held[_LINUX_CAPABILITY_U32S_3];
    if (syscall(SYS_capget, &header, held) != 0) return false;
    // Without this capability, the thread would lose access to root's own files.
    if (!(held[0].effective & CAP_TO_MASK(CAP_DAC_OVERRIDE))) return false;
    setfsuid(user);
    // The call reports no error. With an invalid id, it returns the current one.
    if ((uid_t)setfsuid((uid_t)-1) != user) return false;
    setfsgid(group);
    // The kernel has just disabled the capabilities with which root reads its own backups and credentials.
    return syscall(SYS_capset, &header, held) == 0;
}
