// Writes a crash report to standard error. It is C because a signal handler must not allocate or take a lock.
// Not here: recovery. The process always ends after its report.
#ifndef CCRASH_H
#define CCRASH_H

#include <stdbool.h>
#include <stdint.h>

/// Reports every later crash of the process, and registers the calling thread as "main". Copies its arguments.
void cl_report_crashes(const char *program, const char *version);

/// Selects JSON lines instead of text.
void cl_report_crashes_as_json(bool is_json);

/// Lets a report list the calling thread's entries, and describe an overflow of its stack. Copies the name.
void cl_register_thread(const char *name);

struct cl_entries {
    uint64_t first, last;
};

/// Records the log entries that a registered thread is applying, or 0 for none. Returns the previous ones.
struct cl_entries cl_note_entries(uint64_t first, uint64_t last);

/// Records which command of its entry the calling thread is applying, counted from 1; 0 for none.
void cl_note_command(uint64_t number);

#endif
