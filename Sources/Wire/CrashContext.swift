// CrashContext: records which log entries the current thread is applying, for a crash report.
//
// Invariant: callers cannot read the record, so it cannot affect the replicated state.
// Not here: writing the report (CLinux).

import CLinux

/// The work that a crash of the current thread would be attributed to.
package enum CrashContext {
  package static func applying(entry index: UInt64) { cl_note_entries(index, index) }

  /// Records work that covers several entries at once.
  package static func applying(from first: UInt64, through last: UInt64) {
    cl_note_entries(first, last)
  }

  /// Records the entries for the duration of `body`, and then restores the previous ones.
  package static func applying<Failure>(
    from first: UInt64, through last: UInt64, during body: () throws(Failure) -> Void
  ) throws(Failure) {
    let previous = cl_note_entries(first, last)
    defer { cl_note_entries(previous.first, previous.last) }
    try body()
  }

  /// Records the command within the entry, counted from 1. Pass 0 after the last one.
  package static func applying(command number: Int) {
    cl_note_command(UInt64(truncatingIfNeeded: number))
  }

  package static func clear() { cl_note_entries(0, 0) }
}
