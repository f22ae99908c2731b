// StorageError: a file error with its path and the operating system's message.
//
// Invariant: the description is a single line, suitable as a fatal error message.
// Not here: errors of RocksDB and of the history archive (Storage), handling errors (the caller stops the process
// after a write or sync error).

import Glibc

/// An error from a file, or from a store that is built on files.
public struct StorageError: Error, Equatable, Sendable, CustomStringConvertible {
  /// The affected file or directory.
  public let path: String
  /// The operation that failed, or the problem with the file.
  public let message: String
  /// The `errno` value, or 0 if there is none.
  public let code: Int32
  /// Whether the state store has corrupt data or hit a device read error. Write failures do not count.
  public let isCorruption: Bool
  /// A value with which a higher layer can recover, such as an archive block to fetch.
  package var detail: (any Sendable)?

  public init(_ path: String, _ message: String, code: Int32 = 0, isCorruption: Bool = false) {
    self.path = path
    self.message = String(message.map { $0.isNewline ? " " : $0 })
    self.code = code
    self.isCorruption = isCorruption
  }

  /// Creates an error that reports corruption if `cause` does.
  public init(_ path: String, _ message: String, cause: any Error) {
    self.init(path, message, isCorruption: (cause as? StorageError)?.isCorruption ?? false)
  }

  public static func == (a: StorageError, b: StorageError) -> Bool {
    (a.path, a.message, a.code) == (b.path, b.message, b.code)
  }

  /// Whether disk space or quota is exhausted. Reads still work, and writes may succeed later.
  public var isFull: Bool { code == ENOSPC || code == EDQUOT }

  public var description: String {
    code == 0
      ? "\(path): \(message)"
      : "\(path): \(message): \(String(cString: strerror(code))) (errno \(code))"
  }
}
