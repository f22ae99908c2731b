// StorageError+Store: the errors of RocksDB, of the history archive and of files that cannot be decoded.
//
// Invariant: an error is corruption only if it proves damage. The system's errors and newer formats do not.
// Not here: file errors (Disk).

import Disk
import Glibc
import Wire

extension StorageError {
  init(_ path: String, missing: ArchiveBlock) {
    self.init(path, "some rows must first be fetched from the archive")
    detail = missing
  }

  /// Wraps a RocksDB error. RocksDB's C interface reports the kind of an error only as text.
  init(_ path: String, _ message: String, rocksDB text: String) {
    let code = Self.systemCode(in: text)
    // RocksDB also calls it corruption if it may not open a table, so the system's reason comes first.
    let isCorruption =
      code == 0 || code == ENOENT
      ? text.contains("Corruption") || text.contains("While pread")
      : Self.isBadBlock(code) && Self.failsAgain(text, in: path)
    guard code != 0, !isCorruption else {
      self.init(path, "\(message): \(text)", isCorruption: isCorruption)
      return
    }
    // The description adds the reason again.
    let rest = text.replacing(": " + String(cString: strerror(code)), with: "")
    self.init(Self.file(in: text, below: path) ?? path, "\(message): \(rest)", code: code)
  }

  /// Returns the `errno` whose message is in the text, or 0. RocksDB has its own "Invalid argument".
  private static func systemCode(in text: String) -> Int32 {
    let named = (1...EHWPOISON).map { (code: $0, reason: ": " + String(cString: strerror($0))) }
      .filter { $0.code != EINVAL && text.contains($0.reason) }
    return named.max { $0.reason.count < $1.reason.count }?.code ?? 0
  }

  /// Returns the first path in the text that begins with `directory`.
  private static func file(in text: String, below directory: String) -> String? {
    text.firstRange(of: " " + directory).map {
      directory + text[$0.upperBound...].prefix { $0 != ":" && $0 != " " }
    }
  }

  /// Returns whether the text describes a read, and the device fails to deliver those bytes again.
  private static func failsAgain(_ text: String, in directory: String) -> Bool {
    guard let start = text.firstRange(of: "While pread") ?? text.firstRange(of: "While reading"),
      let path = file(in: text, below: directory)
    else { return false }
    // A table's text goes on with " offset N len N:". The manifest is read whole.
    let numbers = text[start.upperBound...].prefix { $0 != ":" }.split(separator: " ")
      .compactMap { Int($0) }.map { min($0, .max / 2) }
    do throws(StorageError) {
      let file = try LinuxDisk().open(path, writable: false)
      let size = try file.size()
      let (from, end) =
        numbers.count == 2 ? (numbers[0], min(size, numbers[0] + numbers[1])) : (0, size)
      for offset in stride(from: from, to: end, by: 1 << 20) {
        _ = try file.read(at: offset, count: min(1 << 20, end - offset))
      }
      return false
    } catch {
      return error.provesDamage
    }
  }

  /// Creates the error for an intact file that a later release wrote.
  static func newerFormat(_ path: String, _ subject: String = "this file") -> StorageError {
    StorageError(
      path, "\(subject) has the format of a newer release; use that release or a later one")
  }

  /// Creates the error for a file that ends with a CRC32C and cannot be decoded. An unknown version with the right
  /// checksum is a newer format.
  static func undecodable(_ path: String, _ bytes: [UInt8], _ error: WireError, _ damage: String)
    -> StorageError
  {
    if error.isUnknownVersion, hasChecksum(bytes, at: bytes.count - 4) { return newerFormat(path) }
    return StorageError(path, "\(damage) (\(error))", isCorruption: true)
  }

  /// Returns whether the four bytes at `end` are the CRC32C of those before them.
  static func hasChecksum(_ bytes: [UInt8], at end: Int) -> Bool {
    guard end > 0, end + 4 <= bytes.count else { return false }
    var reader = ByteReader(bytes, in: end..<end + 4)
    return (try? reader.u32()) == CRC32C.of(bytes, in: 0..<end)
  }

  /// Whether an error from opening or reading a store shows that it is damaged: a file is corrupt or missing. No other
  /// error may lead to discarding the store.
  public var provesDamage: Bool { isCorruption || code == ENOENT }

  /// The archive block that must be fetched before the read can succeed. This does not indicate a
  /// fault.
  public var missing: ArchiveBlock? { detail as? ArchiveBlock }

  /// Whether RocksDB resumes by itself once there is space. After a quota error it rejects writes
  /// until it is reopened.
  public var resumesWithFreeSpace: Bool { code == ENOSPC }
}

extension WireError {
  /// Whether a decoder met a format version that it does not know.
  var isUnknownVersion: Bool {
    guard case .invalid(let field) = self else { return false }
    return field.description == "version"
  }
}
