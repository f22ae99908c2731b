// Caches the value of the `Date` header for one second.
// Not here: date formatting (Support's CivilTime).

import Support

/// One event loop's clock for headers.
final class HeaderClock {
  private var second: Int64 = -1
  private var text = ""

  /// The current time in HTTP date format.
  var header: String {
    let now = SystemClock.wall()
    if now / 1_000_000 != second {
      second = now / 1_000_000
      text = CivilTime.header(now)
    }
    return text
  }
}
