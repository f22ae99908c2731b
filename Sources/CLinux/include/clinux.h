// Wrappers for Linux calls that Swift's Glibc module does not expose.
// Not here: any policy.
#ifndef CLINUX_H
#define CLINUX_H

#include <semaphore.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/// Opens a non-blocking, close-on-exec eventfd with the counter 0. Returns -1 and sets errno on failure.
int cl_eventfd(void);

/// Creates an empty, close-on-exec file in memory. Returns -1 and sets errno on failure.
int cl_memory_file(void);

/// Names the calling thread (at most 15 bytes), for top, core files and crash reports.
void cl_name_thread(const char *name);

/// Like sem_wait, but fails with ETIMEDOUT when the monotonic clock reaches `microseconds`.
int cl_wait_until(sem_t *semaphore, int64_t microseconds);

/// Opens a file for writing with O_DIRECT. Returns -1 and sets errno on failure.
int cl_open_direct(const char *path);

/// Reopens a descriptor's file for reading with O_DIRECT. Returns -1 and sets errno on failure.
int cl_reopen_direct(int descriptor);

/// Reopens a descriptor's file for writing with O_DIRECT and O_DSYNC. Returns -1 and sets errno on failure.
int cl_reopen_durable(int descriptor);

/// Starts writeback of a file range without waiting for it. Returns -1 and sets errno on failure.
int cl_begin_write_out(int descriptor, int64_t offset, int64_t count);

/// Returns the type of the file system containing `path` (see statfs(2)), or 0 on failure.
int64_t cl_file_system(const char *path);

/// Sets the file system ids of the calling thread, and keeps its capabilities. Threads that it starts later inherit
/// both. Returns false if the thread may not use these ids.
bool cl_create_files_as(uid_t user, gid_t group);

#endif
