#define _GNU_SOURCE
#include "ccrash.h"

#include <dlfcn.h>
#include <execinfo.h>
#include <link.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { THREADS_MAX = 512, FRAMES_MAX = 64, STACK_BYTES = 128 << 10, REPORT_SECONDS = 5 };

// One cache line per thread, because the core thread writes its own for every command.
struct thread {
    _Alignas(64) atomic_bool is_used;
    atomic_ullong first, last, command;
    char name[16];
    void *stack;
};

static struct thread threads[THREADS_MAX];
static _Thread_local struct thread *current;
static pthread_key_t thread_key;

static char program_name[16], program_version[32], build_id[41] = "unknown";
static atomic_bool is_installed, uses_json;
static atomic_int fatal_signal;

struct cl_entries cl_note_entries(uint64_t first, uint64_t last) {
    if (!current) return (struct cl_entries){0, 0};
    struct cl_entries old = {current->first, current->last};
    atomic_store_explicit(&current->first, first, memory_order_relaxed);
    atomic_store_explicit(&current->last, last, memory_order_relaxed);
    return old;
}

void cl_note_command(uint64_t number) {
    if (current) atomic_store_explicit(&current->command, number, memory_order_relaxed);
}

// MARK: The report

// Formats the current time as ISO 8601. gmtime_r would take a lock.
static void format_time(char *text, size_t size) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    long day = now.tv_sec / 86400, second = now.tv_sec % 86400;
    int year = 1970, month = 1;
    for (;;) {
        bool is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
        int days = month == 2 ? 28 + is_leap : 30 + (month + month / 8) % 2;
        if (day < days) break;
        day -= days;
        year += month == 12;
        month = month % 12 + 1;
    }
    snprintf(text, size, "%04d-%02d-%02ldT%02ld:%02ld:%02ld.%03ldZ", year, month, day + 1, second / 3600,
             second / 60 % 60, second % 60, now.tv_nsec / 1000000);
}

// Writes a line in the format of the server log. glibc formats strings and integers without allocating.
__attribute__((format(printf, 1, 2))) static void log_line(const char *format, ...) {
    char message[256], time[64], line[512];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    for (char *c = message; *c; c++) {
        if (*c < ' ' || *c > '~' || *c == '"' || *c == '\\') *c = '?';
    }
    format_time(time, sizeof time);
    if (uses_json) {
        snprintf(line, sizeof line, "{\"time\":\"%s\",\"level\":\"critical\",\"message\":\"crash: %s\"}\n", time,
                 message);
    } else {
        snprintf(line, sizeof line, "%s critical %s: crash: %s\n", time, program_name, message);
    }
    (void)!write(STDERR_FILENO, line, strlen(line));
}

// Other threads keep running, so only the crashed thread's line is exact.
static void log_entries(const char *name, struct thread *thread) {
    unsigned long long first = thread ? thread->first : 0, last = thread ? thread->last : 0;
    unsigned long long command = thread ? thread->command : 0;
    if (first == 0) {
        log_line("thread %s was applying no entry", name);
    } else if (first < last) {
        log_line("thread %s was applying entries %llu to %llu", name, first, last);
    } else if (command == 0) {
        log_line("thread %s was applying entry %llu", name, first);
    } else {
        log_line("thread %s was applying entry %llu, command %llu", name, first, command);
    }
}

// Logs each frame as a file and an offset, which do not depend on where the file was loaded.
static void log_frames(void **frames, int count) {
    for (int i = 0; i < count; i++) {
        // A return address can already belong to the next function.
        char *address = (char *)frames[i] - (i > 0);
        Dl_info info;
        struct link_map *file;
        if (!dladdr1(address, &info, (void **)&file, RTLD_DL_LINKMAP)) {
            log_line("frame %d: %p", i, (void *)address);
            continue;
        }
        const char *symbol = info.dli_sname ? info.dli_sname : "";
        log_line("frame %d: %s+0x%lx%s%s", i, *file->l_name ? basename(file->l_name) : program_name,
                 (unsigned long)address - file->l_addr, *symbol ? " " : "", symbol);
    }
}

static void unblock(int number) {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, number);
    pthread_sigmask(SIG_UNBLOCK, &signals, NULL);
}

// Ends the process with the original signal, so that supervisors and core dumps show it.
static void end_process(int unused) {
    (void)unused;
    signal(fatal_signal, SIG_DFL);
    unblock(fatal_signal);
    raise(fatal_signal);
    // The first process of a container ignores the signals that it sends to itself.
    _exit(128 + fatal_signal);
}

static void report(int number) {
    if (!atomic_compare_exchange_strong(&fatal_signal, &(int){0}, number)) {
        for (;;) pause();
    }
    // A full pipe or a held lock must not keep a broken process alive.
    signal(SIGALRM, end_process);
    unblock(SIGALRM);
    alarm(REPORT_SECONDS);

    char system_name[16] = "";
    prctl(PR_GET_NAME, system_name);
    const char *name = current ? current->name : system_name;
    log_line("SIG%s in thread %s of %s %s, build %s", sigabbrev_np(number), name, program_name, program_version,
             build_id);
    log_entries(name, current);
    for (struct thread *thread = threads; thread < threads + THREADS_MAX; thread++) {
        if (thread != current && thread->first != 0) log_entries(thread->name, thread);
    }
    // The first two frames are this handler and the kernel's return from it.
    void *frames[2 + FRAMES_MAX];
    log_frames(frames + 2, backtrace(frames, 2 + FRAMES_MAX) - 2);

    // Swift's own handler must not run: its child process inherits the ports, and hangs if this one ends first.
    end_process(0);
}

// MARK: Setup

// Reads the linker's build id from the first loaded file, which is the program.
static int read_build_id(struct dl_phdr_info *file, size_t size, void *unused) {
    (void)size, (void)unused;
    for (const ElfW(Phdr) *part = file->dlpi_phdr; part < file->dlpi_phdr + file->dlpi_phnum; part++) {
        if (part->p_type != PT_NOTE) continue;
        const unsigned char *at = (const unsigned char *)(file->dlpi_addr + part->p_vaddr), *end = at + part->p_memsz;
        while (at + sizeof(ElfW(Nhdr)) <= end) {
            const ElfW(Nhdr) *note = (const ElfW(Nhdr) *)at;
            const unsigned char *value = at + sizeof *note + (note->n_namesz + 3) / 4 * 4;
            at = value + (note->n_descsz + 3) / 4 * 4;
            if (note->n_type != NT_GNU_BUILD_ID || at > end) continue;
            for (size_t i = 0; i < note->n_descsz && i < sizeof build_id / 2; i++) {
                snprintf(build_id + 2 * i, 3, "%02x", value[i]);
            }
        }
    }
    return 1;
}

static void unregister_thread(void *value) {
    struct thread *thread = value;
    sigaltstack(&(stack_t){.ss_flags = SS_DISABLE}, NULL);
    free(thread->stack);
    current = NULL;
    thread->first = 0;
    thread->is_used = false;
}

void cl_register_thread(const char *name) {
    if (!is_installed) return;
    for (struct thread *thread = threads; !current && thread < threads + THREADS_MAX; thread++) {
        if (atomic_exchange(&thread->is_used, true)) continue;
        snprintf(thread->name, sizeof thread->name, "%s", name);
        thread->stack = malloc(STACK_BYTES);
        if (thread->stack) sigaltstack(&(stack_t){.ss_sp = thread->stack, .ss_size = STACK_BYTES}, NULL);
        pthread_setspecific(thread_key, thread);
        current = thread;
    }
}

void cl_report_crashes_as_json(bool is_json) { uses_json = is_json; }

void cl_report_crashes(const char *program, const char *version) {
    snprintf(program_name, sizeof program_name, "%s", program);
    snprintf(program_version, sizeof program_version, "%s", version);
    dl_iterate_phdr(read_build_id, NULL);
    // The first call loads the unwinder, which allocates.
    void *frame;
    backtrace(&frame, 1);
    is_installed = pthread_key_create(&thread_key, unregister_thread) == 0;
    cl_register_thread("main");

    const int numbers[] = {SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV, SIGSYS};
    struct sigaction action = {.sa_handler = report, .sa_flags = SA_ONSTACK};
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) sigaction(numbers[i], &action, NULL);
}
