#define _GNU_SOURCE
#include <fcntl.h>
#include "ccrash.h"
#include "clinux.h"

#include <pthread.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/statfs.h>
#include <time.h>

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
