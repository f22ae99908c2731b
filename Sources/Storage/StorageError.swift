// StorageError: a file error with its path and the operating system's message.
//
// Invariant: the description is a single line, suitable as a fatal error message.
// Not here: handling errors (the caller stops the process after a write or sync error).

import Glibc

/// An error from the storage layer.
public struct StorageError: Error, Equatable, Sendable, CustomStringConvertible {
  /// The affected file or directory.
  public let path: String
  /// The operation that failed, or the problem with the file.
  public let message: String
  /// The `errno` value, or 0 if there is none.
  public let code: Int32
  /// The archive block that must be fetched before the read can succeed. This does not indicate a
  /// fault.
  public private(set) var missing: ArchiveBlock?

  public init(_ path: String, _ message: String, code: Int32 = 0) {
    self.path = path
    self.message = String(message.map { $0.isNewline ? " " : $0 })
    self.code = code
  }

  init(_ path: String, missing: ArchiveBlock) {
    self.init(path, "some rows must first be fetched from the archive")
    self.missing = missing
  }

  /// Wraps a RocksDB error. RocksDB reports the underlying system error only as text.
  init(_ path: String, _ message: String, rocksDB text: String) {
    let isFull = text.contains("No space left")
    let code = isFull ? ENOSPC : text.contains("Disk quota exceeded") ? EDQUOT : 0
    self.init(path, "\(message): \(text)", code: code)
  }

  /// Whether disk space or quota is exhausted. Reads still work, and writes may succeed later.
  public var isFull: Bool { code == ENOSPC || code == EDQUOT }

  /// Whether RocksDB resumes by itself once there is space. After a quota error it rejects writes
  /// until it is reopened.
  public var resumesWithFreeSpace: Bool { code == ENOSPC }

  /// Whether RocksDB found corrupt data or hit a device read error. Write failures do not count.
  public var isCorruption: Bool {
    message.contains("Corruption")
      || message.contains("While pread") && message.contains("Input/output error")
  }

  public var description: String {
    guard code != 0 else { return "\(path): \(message)" }
    return "\(path): \(message): \(String(cString: strerror(code))) (errno \(code))"
  }
}
