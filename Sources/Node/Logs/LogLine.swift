// Formats log lines as text or JSON, and keeps the most recent ones for the admin API.
//
// Invariant: control characters are escaped, so input cannot forge a line.
// Not here: writing lines (StderrLog, LogThread).

import Support
import Synchronization

/// The log line formatter.
enum LogLine {
  /// `--log-format`.
  static let isJSON = Atomic(false)
  private static let newestMax = 1000
  private static let newest = Mutex<[String]>([])

  /// The most recent log lines, oldest first.
  static var recent: [String] { newest.withLock { $0 } }

  /// Formats a server log line and adds it to `recent`.
  static func message(
    time: Int64, level: String, label: String, _ text: String, _ marks: [(String, String)]
  ) -> [UInt8] {
    let line: [UInt8]
    if isJSON.load(ordering: .relaxed) {
      line = object(
        [("time", StderrLog.timestamp(time)), ("level", level), ("message", text)] + marks)
    } else {
      var words = StderrLog.timestamp(time) + " " + level
      words += String(repeating: " ", count: max(0, 7 - level.count))
      words += " " + label + ": " + StderrLog.escaped(text)
      for (key, value) in marks {
        words += " " + StderrLog.escaped(key) + "=" + StderrLog.escaped(value)
      }
      line = Array(words.utf8)
    }
    newest.withLock { newest in
      if newest.count >= newestMax { newest.removeFirst(newestMax / 2) }
      newest.append(String(decoding: line, as: UTF8.self))
    }
    return line + [0x0A]
  }

  /// Formats an access log line.
  static func access(time: Int64, _ fields: [(String, String)]) -> [UInt8] {
    let stamp = StderrLog.timestamp(time)
    if isJSON.load(ordering: .relaxed) { return object([("time", stamp)] + fields) + [0x0A] }
    let words = fields.map { "\($0.0)=\(word($0.1))" }.joined(separator: " ")
    return Array("\(stamp) \(words)\n".utf8)
  }

  /// Escapes a value, including spaces, so that it stays one field.
  private static func word(_ text: String) -> String {
    StderrLog.escaped(text).split(separator: " ", omittingEmptySubsequences: false)
      .joined(separator: "\\x20")
  }

  /// Fields written as JSON numbers.
  private static let numbers: Set<String> = ["status", "ms", "order", "index"]

  private static func object(_ fields: [(String, String)]) -> [UInt8] {
    var writer = JSONWriter(capacity: 256)
    writer.object { w in
      for (name, value) in fields {
        w.key(dynamic: name)
        if numbers.contains(name) {
          w.raw(Array(value.utf8))
        } else {
          w.string(String(value.prefix(2000)))
        }
      }
    }
    return writer.bytes
  }
}
