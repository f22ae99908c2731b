// steppedclock.c: a library for LD_PRELOAD that lets stepped_cluster.py control a node's clock and event loops.
//
// Time passes only on command, so timers fire and requests are batched in the same way on every machine. A thread of
// the library reads one command per line from standard input:
//
//   time MICROSECONDS   sets the clock and fires the timers that are due
//   hold, release       stops the event loops from seeing new input, and lets them continue
//   valgrind COMMAND    sends a monitor command to valgrind

#define _GNU_SOURCE
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <unistd.h>
#include <valgrind/valgrind.h>

enum { descriptors_max = 1024 };
static const long second = 1000000000;
static const long wall_start = 1800000010;
// Far ahead of the kernel's clock, so that the timed waits of background threads never end.
static const long monotonic_start = 500000000;

static _Atomic long elapsed;
// The deadline of each timer descriptor in `elapsed` nanoseconds, or 0.
static _Atomic long deadlines[descriptors_max];
static _Atomic int is_held;
static pthread_rwlock_t gate = PTHREAD_RWLOCK_INITIALIZER;

int clock_gettime(clockid_t clock, struct timespec *time) {
    if (clock != CLOCK_REALTIME && clock != CLOCK_MONOTONIC) return syscall(SYS_clock_gettime, clock, time);
    long now = elapsed;
    time->tv_sec = (clock == CLOCK_REALTIME ? wall_start : monotonic_start) + now / second;
    time->tv_nsec = now % second;
    return 0;
}

// Threads that poll must stay asleep.
int usleep(useconds_t microseconds) { return sleep(86400); }

int timerfd_settime(int descriptor, int flags, const struct itimerspec *timer, struct itimerspec *old) {
    if (descriptor >= descriptors_max) abort();
    deadlines[descriptor] = elapsed + timer->it_value.tv_sec * second + timer->it_value.tv_nsec;
    return syscall(SYS_timerfd_settime, descriptor, 0, &(struct itimerspec){0}, old);
}

int epoll_wait(int descriptor, struct epoll_event *events, int events_max, int timeout) {
    int count = epoll_pwait(descriptor, events, events_max, timeout, NULL);
    if (!is_held) return count;
    pthread_rwlock_rdlock(&gate);
    pthread_rwlock_unlock(&gate);
    return epoll_pwait(descriptor, events, events_max, 0, NULL);
}

static void set_time(long microseconds) {
    elapsed = 1000 * microseconds;
    for (int descriptor = 0; descriptor < descriptors_max; descriptor++) {
        if (deadlines[descriptor] == 0 || deadlines[descriptor] > elapsed) continue;
        deadlines[descriptor] = 0;
        syscall(SYS_timerfd_settime, descriptor, 0, &(struct itimerspec){.it_value.tv_nsec = 1}, NULL);
    }
}

static void *read_commands(void *unused) {
    sigset_t signals;
    sigfillset(&signals);
    pthread_sigmask(SIG_BLOCK, &signals, NULL);
    pthread_setname_np(pthread_self(), "clock");
    for (char line[128]; fgets(line, sizeof line, stdin);) {
        line[strcspn(line, "\n")] = 0;
        if (strncmp(line, "time ", 5) == 0) {
            set_time(atol(line + 5));
        } else if (strncmp(line, "valgrind ", 9) == 0) {
            VALGRIND_MONITOR_COMMAND(line + 9);
        } else if (strcmp(line, "hold") == 0) {
            pthread_rwlock_wrlock(&gate);
            is_held = 1;
        } else if (strcmp(line, "release") == 0) {
            is_held = 0;
            pthread_rwlock_unlock(&gate);
        }
    }
    // The script has ended.
    _exit(0);
}

__attribute__((constructor)) static void start(void) {
    pthread_t thread;
    // valgrind's launcher loads the library too.
    if (strcmp(program_invocation_short_name, "exnode") == 0) pthread_create(&thread, NULL, read_commands, NULL);
}
