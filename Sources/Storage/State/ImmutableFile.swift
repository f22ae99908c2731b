// ImmutableFile: detects that a file of the store was deleted, truncated or replaced, whatever its format.
//
// Invariant: the file stays open, so its contents survive a deletion until the process ends.
// Not here: the lists of files (SegmentCatalog, HistoryCatalog), verifying blocks (SegmentFile, HistoryFile).

import Disk
import Glibc
import Synchronization

/// An open file that never changes. Thread-safe.
final class ImmutableFile: Sendable {
  /// The size up to which opening a store compares checksums. A larger file is identified by its size, because
  /// reading all history would delay the start by hours.
  static let comparedBytesMax = 1 << 20

  let path: String
  let bytes: Int
  /// The open file, and the inode that the path must refer to.
  private let opened: Mutex<(handle: any DiskFile, inode: ino_t?)>
  private let firstDamage = Mutex<StorageError?>(nil)

  /// - Parameters:
  ///   - bytes: the size that the catalog lists, if any.
  ///   - mayBeLonger: ignores any bytes after those.
  init(_ path: String, bytes: Int?, mayBeLonger: Bool = false) throws(StorageError) {
    let handle = try LinuxDisk().open(path, writable: false)
    let size = min(try handle.size(), mayBeLonger ? bytes ?? .max : .max)
    if let bytes, size != bytes { throw Self.wrongSize(path, size, bytes) }
    (self.path, self.bytes) = (path, size)
    opened = Mutex((handle, try Self.status(path)?.st_ino))
  }

  var handle: any DiskFile { opened.withLock { $0.handle } }
  var name: String { DiskPath.name(of: path) }

  /// The first corruption that was found in the file.
  var damage: StorageError? { firstDamage.withLock { $0 } }

  func note(_ damage: StorageError) { firstDamage.withLock { $0 = $0 ?? damage } }

  /// Reads the whole file and returns its `FileChecksum`.
  func checksum() throws(StorageError) -> UInt128 {
    try FileChecksum.of(handle, limit: bytes).checksum
  }

  /// Reads past the page cache. `offset` must be a multiple of 4096.
  func readFromDevice(at offset: Int, count: Int) throws(StorageError) -> [UInt8] {
    do { return try handle.onDevice().read(at: offset, count: count) } catch {
      guard error.isCorruption else { throw error }
      throw StorageError(path, "is unreadable at byte \(offset)", isCorruption: true)
    }
  }

  /// Throws if the file is intact, but is not the one with the listed checksum.
  ///
  /// - Parameter verify: verifies the file's blocks. A corrupt block is left to the reads that need it.
  func requireListed(_ listed: UInt128, verify: () throws(StorageError) -> Void)
    throws(StorageError)
  {
    guard let found = try? checksum(), found != listed, (try? verify()) != nil else { return }
    throw wrongChecksum
  }

  /// Writes the file again from the open handle if its path is missing or refers to another file. A damaged file is
  /// left to its repair.
  ///
  /// - Returns: whether the file was restored.
  /// - Throws: a corruption error if the open file has changed too, or the error of writing the copy.
  func restoreIfLost(_ listed: () throws(StorageError) -> UInt128) throws(StorageError) -> Bool {
    guard damage == nil else { return false }
    if let found = try Self.status(path), found.st_ino == opened.withLock({ $0.inode }),
      found.st_size == bytes
    {
      return false
    }
    let size = try handle.size()
    guard size == bytes else { throw Self.wrongSize(path, size, bytes) }
    // The next start removes a leftover with this name.
    let (disk, temporary) = (LinuxDisk(), path + ".restored")
    do throws(StorageError) {
      guard try copy(to: disk.create(temporary)) == listed() else { throw wrongChecksum }
      try disk.rename(temporary, to: path)
    } catch {
      try? disk.remove(temporary)
      throw error
    }
    try disk.syncDirectory(DiskPath.parent(of: path) ?? ".")
    // The old inode may be linked from a snapshot, whose removal truncates it.
    let restored = (try disk.open(path, writable: false), try Self.status(path)?.st_ino)
    opened.withLock { $0 = restored }
    return true
  }

  /// Copies the contents durably and returns their checksum.
  private func copy(to target: any DiskFile) throws(StorageError) -> UInt128 {
    var checksum = FileChecksum()
    for offset in stride(from: 0, to: bytes, by: FileChecksum.chunkBytes) {
      let chunk = try handle.read(at: offset, count: FileChecksum.chunkBytes)
      checksum.mix(chunk)
      try target.write(chunk, at: offset)
      target.beginWriteOut(at: offset, count: chunk.count)
    }
    try target.sync()
    return checksum.value
  }

  /// Returns the status of the file at `path`, or `nil` if there is none.
  static func status(_ path: String) throws(StorageError) -> stat? {
    var status = stat()
    if stat(path, &status) == 0 { return status }
    guard errno == ENOENT else { throw StorageError(path, "cannot look up", code: errno) }
    return nil
  }

  /// Returns whether two paths are hard links to one file.
  static func isSameFile(_ a: String, _ b: String) -> Bool {
    guard let a = try? status(a), let b = try? status(b) else { return false }
    return (a.st_dev, a.st_ino) == (b.st_dev, b.st_ino)
  }

  static func wrongSize(_ path: String, _ found: Int, _ listed: Int) -> StorageError {
    StorageError(path, "has \(found) bytes, but the catalog lists \(listed)", isCorruption: true)
  }

  var wrongChecksum: StorageError {
    StorageError(path, "does not have the checksum that the catalog lists", isCorruption: true)
  }
}
