// StorageError+Store: the errors of RocksDB and of the history archive.
//
// Not here: file errors (Disk).

import Disk
import Glibc

extension StorageError {
  init(_ path: String, missing: ArchiveBlock) {
    self.init(path, "some rows must first be fetched from the archive")
    detail = missing
  }

  /// Wraps a RocksDB error. RocksDB's C interface reports the kind of an error only as text.
  init(_ path: String, _ message: String, rocksDB text: String) {
    let isFull = text.contains("No space left")
    let code = isFull ? ENOSPC : text.contains("Disk quota exceeded") ? EDQUOT : 0
    let isUnreadable = text.contains("While pread") && text.contains("Input/output error")
    self.init(
      path, "\(message): \(text)", code: code,
      isCorruption: isUnreadable || text.contains("Corruption"))
  }

  /// The archive block that must be fetched before the read can succeed. This does not indicate a
  /// fault.
  public var missing: ArchiveBlock? { detail as? ArchiveBlock }

  /// Whether RocksDB resumes by itself once there is space. After a quota error it rejects writes
  /// until it is reopened.
  public var resumesWithFreeSpace: Bool { code == ENOSPC }
}
