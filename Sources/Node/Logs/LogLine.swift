// Formats log lines as text or as JSON (structured logging), and keeps the most recent ones for the admin API.
//
// Invariant: control characters are escaped, so input cannot forge a line.
// Not here: writing lines (StderrLog, LogThread).

import CLinux
import Glibc
import Support
import Synchronization

/// The log line formatter.
enum LogLine {
  /// Whether `--log-format` is `json`.
  static let isJSON = Atomic(false)
  private static let newestMax = 1000
  private static let newest = Mutex<[String]>([])

  /// Selects the format of all later lines, including those of a crash report.
  static func useJSON(_ isOn: Bool) {
    isJSON.store(isOn, ordering: .relaxed)
    cl_report_crashes_as_json(isOn)
  }

  /// The most recent log lines, oldest first.
  static var recent: [String] { newest.withLock { $0 } }

  /// Formats a server log line and adds it to `recent`.
  static func message(
    time: Int64, level: String, label: String, _ text: String, _ metadata: [(String, String)]
  ) -> [UInt8] {
    let line: [UInt8]
    if isJSON.load(ordering: .relaxed) {
      line = object(
        [("time", timestamp(time)), ("level", level), ("message", text)] + metadata)
    } else {
      var words = timestamp(time) + " " + level
      words += String(repeating: " ", count: max(0, 7 - level.count))
      words += " " + label + ": " + escaped(text)
      for (key, value) in metadata {
        words += " " + escaped(key) + "=" + escaped(value)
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
    let stamp = timestamp(time)
    if isJSON.load(ordering: .relaxed) { return object([("time", stamp)] + fields) + [0x0A] }
    let words = fields.map { "\($0.0)=\(escapedField($0.1))" }.joined(separator: " ")
    return Array("\(stamp) \(words)\n".utf8)
  }

  /// Escapes a value, including spaces, so that it stays one field.
  private static func escapedField(_ text: String) -> String {
    escaped(text).split(separator: " ", omittingEmptySubsequences: false)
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

  /// Truncates the text to 2000 bytes and escapes control characters, including newlines, as `\xNN`.
  static func escaped(_ text: String) -> String {
    var out: [UInt8] = []
    let digits = Array("0123456789abcdef".utf8)
    for byte in text.utf8.prefix(2000) {
      if byte < 0x20 || byte == 0x7F {
        out += [0x5C, 0x78, digits[Int(byte >> 4)], digits[Int(byte & 15)]]
      } else {
        out.append(byte)
      }
    }
    return String(decoding: out, as: UTF8.self)
  }

  /// Formats microseconds since 1970 as ISO 8601 in UTC, with milliseconds.
  static func timestamp(_ micros: Int64) -> String {
    var seconds = time_t(micros / 1_000_000)
    var parts = tm()
    gmtime_r(&seconds, &parts)
    func pad(_ value: Int32, _ width: Int) -> String {
      let text = String(value)
      return String(repeating: "0", count: max(0, width - text.count)) + text
    }
    let milliseconds = Int32(micros % 1_000_000 / 1000)
    return "\(pad(parts.tm_year + 1900, 4))-\(pad(parts.tm_mon + 1, 2))-\(pad(parts.tm_mday, 2))"
      + "T\(pad(parts.tm_hour, 2)):\(pad(parts.tm_min, 2)):\(pad(parts.tm_sec, 2))"
      + ".\(pad(milliseconds, 3))Z"
  }
}
