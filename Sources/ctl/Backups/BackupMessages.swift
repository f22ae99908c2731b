// BackupMessages: progress and warnings of a backup. They go to standard error, so JSON output stays parseable.

import Remote

/// Prints the progress of a long step, at most once every few seconds. A short step prints nothing.
struct ProgressPrinter {
  private static let intervalSeconds = 5.0

  private var printedAt = HTTPClientRequest.now()

  mutating func update(_ text: @autoclosure () -> String) {
    guard HTTPClientRequest.now() - printedAt >= Self.intervalSeconds else { return }
    printError("exctl: \(text())\n")
    printedAt = HTTPClientRequest.now()
  }
}

/// Runs a cleanup step and returns whether it succeeded. A failure is only a warning: leftover files cost space,
/// whereas a stopped backup loses data.
@discardableResult
func cleanUp(_ purpose: String, _ step: () throws -> Void) -> Bool {
  do {
    try step()
    return true
  } catch {
    printError("exctl: warning: cannot \(purpose): \(error)\n")
    return false
  }
}
