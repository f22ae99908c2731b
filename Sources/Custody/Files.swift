// Files: reads small text files, and writes log lines.

import Disk
import Glibc
import Support

/// Reads configuration files, credentials and signed transactions.
enum InputFile {
  private static let bytesMax = 1 << 20

  static func text(_ path: String, what: String) throws -> PlainText {
    try decoded(try contents(path, what: what).bytes, path, what)
  }

  /// Returns a PSBT in Base64. Hardware wallets save the binary form.
  static func psbt(_ path: String) throws -> String {
    let bytes = try contents(path, what: "the PSBT").bytes
    if bytes.starts(with: Array("psbt".utf8) + [0xFF]) { return Base64.encode(bytes) }
    return try decoded(bytes, path, "the PSBT").lines.map { PlainText.trimmed($0) }.joined()
  }

  /// Returns the only line of a file that only its owner and group can read.
  static func secret(_ path: String, what: String) throws -> String {
    let text = try secretText(path, what: what)
    if let flaw = text.secretFlaw {
      throw CustodyError("\(what) \(path) \(flaw); it must contain only its value")
    }
    let line = text.firstNonBlankLine
    guard !line.isEmpty else { throw CustodyError("\(what) \(path) is empty") }
    return line
  }

  static func secretText(_ path: String, what: String) throws -> PlainText {
    let file = try contents(path, what: what)
    guard file.mode & 0o007 == 0 else {
      throw CustodyError("\(what) \(path) is accessible to all users; run chmod 600 on it")
    }
    return try decoded(file.bytes, path, what)
  }

  private static func decoded(_ bytes: [UInt8], _ path: String, _ what: String) throws -> PlainText
  {
    do {
      return try PlainText(file: bytes)
    } catch {
      throw CustodyError("\(what) \(path) \(error)")
    }
  }

  private static func contents(_ path: String, what: String) throws -> FileContents {
    do throws(FileContents.Failure) {
      return try FileContents(path, bytesMax: bytesMax)
    } catch {
      switch error {
      case .tooLarge: throw CustodyError("\(what) \(path) is larger than 1 MiB")
      case .unreadable(let reason): throw CustodyError("\(what) \(path): \(reason)")
      }
    }
  }
}

/// Writes one line to a file descriptor. Control characters in foreign text become spaces.
func writeLine(_ text: String, to descriptor: Int32 = STDOUT_FILENO) {
  var bytes = (text.utf8.map { $0 < 0x20 || $0 == 0x7F ? 0x20 : $0 } + [0x0A])[...]
  while !bytes.isEmpty {
    let count = bytes.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
    guard count > 0 else { return }
    bytes.removeFirst(count)
  }
}

/// The connector's log, on standard error.
enum Log {
  static func info(_ message: String) { write("info ", message) }
  static func warning(_ message: String) { write("warn ", message) }

  private static func write(_ level: String, _ message: String) {
    let now = CivilTime.text(Int64(time(nil)) * 1_000_000).split(separator: " ")
    writeLine("\(now.joined(separator: "T"))Z \(level) \(message)", to: STDERR_FILENO)
  }
}
