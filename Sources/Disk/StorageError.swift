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
  /// Whether the file has corrupt data, or a block that its device cannot read. Write failures do not count.
  public let isCorruption: Bool
  /// A value with which a higher layer can recover, such as an archive block to fetch.
  package var detail: (any Sendable)?
  /// The directory with all files of the service, which the remedy for a wrong owner then names.
  public var serviceDirectory: String?

  public init(_ path: String, _ message: String, code: Int32 = 0, isCorruption: Bool = false) {
    self.path = path
    self.message = String(message.map { $0.isNewline ? " " : $0 })
    self.code = code
    self.isCorruption = isCorruption
  }

  /// Creates the error of a read that has failed for good.
  public init(_ path: String, unreadableAt offset: Int, code: Int32) {
    self.init(
      path, "cannot read at offset \(offset)", code: code, isCorruption: Self.isBadBlock(code))
  }

  /// Returns whether a device or file system fails a read with this code because of the block itself.
  public static func isBadBlock(_ code: Int32) -> Bool {
    code != 0 && [EIO, ENODATA, EILSEQ, EBADMSG, EUCLEAN].contains(code)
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

  /// Whether a system call failed for a reason other than the file's contents, its absence or a full disk.
  public var isSystemFailure: Bool { code != 0 && code != ENOENT && !isFull && !isCorruption }

  public var description: String {
    guard code != 0 else { return "\(path): \(message)" }
    let text = "\(path): \(message): \(String(cString: strerror(code))) (errno \(code))"
    return remedy.map { "\(text); \($0)" } ?? text
  }

  private var remedy: String? {
    switch code {
    case EACCES: FileOwner.remedy(for: path, in: serviceDirectory)
    case EMFILE: "raise the limit of open files (ulimit -n, or LimitNOFILE in systemd)"
    case ENFILE: "raise the system's limit of open files (fs.file-max)"
    case ENOMEM: "free some memory, or raise the memory limit"
    case EROFS: "check the kernel's log, and mount the volume for writing"
    case EAGAIN: "stop the other process that uses this file"
    case EIO where !isCorruption: "check the device and the kernel's log"
    case EUCLEAN where !isCorruption, EBADMSG where !isCorruption:
      "check the file system (fsck or xfs_repair), or replace the node"
    default: nil
    }
  }
}
