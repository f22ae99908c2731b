// BackupDrill: a shorter schedule for tests. Do not use it in production.
//
//   EXCTL_DRILL_CHECK_SECONDS=N   the interval between scans of a destination, reads of a file and renewals of a lease

import Glibc

enum BackupDrill {
  /// The interval that replaces the usual ones, if the variable is set.
  static let seconds = getenv("EXCTL_DRILL_CHECK_SECONDS").flatMap { Int32(String(cString: $0)) }
    .map(Int.init)
}
