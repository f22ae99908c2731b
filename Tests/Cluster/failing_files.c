// Makes a process's calls fail for the files whose path matches a pattern. Loaded with LD_PRELOAD.
//
// FAILING_FILES is "CALL ERRNO SKIP COUNT PATTERN". CALL is open or read. After SKIP calls, COUNT fail; -1 means all.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static char call[8], pattern[256];
static int code, skip, count;

__attribute__((constructor)) static void configure(void) {
    const char *rule = getenv("FAILING_FILES");
    if (rule) sscanf(rule, "%7s %d %d %d %255s", call, &code, &skip, &count, pattern);
}

static int fails(const char *name, const char *path) {
    if (strcmp(name, call) != 0 || count == 0 || fnmatch(pattern, path, 0) != 0) return 0;
    if (skip > 0 && skip--) return 0;
    if (count > 0) count--;
    errno = code;
    return 1;
}

int open(const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    int mode = va_arg(rest, int);
    va_end(rest);
    return fails("open", path) ? -1 : syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}

ssize_t pread(int descriptor, void *bytes, size_t size, off_t offset) {
    char link[32], path[4096] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
    if (readlink(link, path, sizeof path - 1) > 0 && fails("read", path)) return -1;
    return syscall(SYS_pread64, descriptor, bytes, size, offset);
}

int open64(const char *, int, ...) __attribute__((alias("open")));
ssize_t pread64(int, void *, size_t, off64_t) __attribute__((alias("pread")));
