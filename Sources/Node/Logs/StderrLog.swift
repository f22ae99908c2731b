// The log handler, which writes one line per message to standard error.
//
// Not here: formatting (LogLine). Callers never log secrets, signatures or API keys.

import Glibc
import Logging
import Synchronization

/// Writes `2026-11-21T03:05:17.123Z info  core: message key=value`.
struct StderrLog: LogHandler {
  private static let shownLevel = Mutex(Logger.Level.info)

  /// The minimum level that is logged. It is process-wide, because each component holds its own copy of the logger.
  var logLevel: Logger.Level {
    get { Self.shownLevel.withLock { $0 } }
    set { Self.shownLevel.withLock { $0 = newValue } }
  }
  var metadata: Logger.Metadata = [:]
  let label: String

  init(label: String, level: Logger.Level) {
    self.label = label
    logLevel = level
  }

  subscript(metadataKey key: String) -> Logger.Metadata.Value? {
    get { metadata[key] }
    set { metadata[key] = newValue }
  }

  func log(event: LogEvent) {
    let all = metadata.merging(event.metadata ?? [:]) { _, newer in newer }
    let metadata = all.sorted { $0.key < $1.key }.map { ($0.key, $0.value.description) }
    var bytes = LogLine.message(
      time: SystemClock.wall(), level: event.level.rawValue, label: label,
      event.message.description, metadata)
    bytes.withUnsafeMutableBytes { p in
      _ = Glibc.write(2, p.baseAddress, p.count)
    }
  }
}
