// Disk: the file system interface used by the log and the data directory. It has a real
// implementation (LinuxDisk) and simulated ones for tests.
//
// Invariants of every implementation:
//   * written bytes are durable only after `sync()` on that file returns
//   * creations, renames and removals are durable only after `syncDirectory` on the parent returns
//   * after a failed `sync()`, all bytes written since the last successful one are undefined
// Not here: formats, retries, policy. RocksDB does its own I/O.

import Glibc
import Wire

/// The file system operations that Castle needs. All calls block and are thread-safe.
public protocol Disk: AnyObject, Sendable {
  /// The bug that a test has injected into the code that uses this disk.
  var injector: BugInjector<StorageBug> { get }

  /// Creates a directory (mode 0700) and any missing parents. Succeeds if it already exists.
  func makeDirectory(_ path: String) throws(StorageError)

  /// Creates an empty file (mode 0600) for reading and writing. Fails if the file exists.
  func create(_ path: String) throws(StorageError) -> any DiskFile

  /// Creates a file of `count` zero bytes and syncs it. `count` must be a multiple of 4096. This
  /// runs in the background, so implementations should avoid delaying syncs of other files.
  func createZeroed(_ path: String, count: Int) throws(StorageError) -> any DiskFile

  /// Opens an existing file.
  func open(_ path: String, writable: Bool) throws(StorageError) -> any DiskFile

  /// Returns whether a file or directory exists at `path`.
  func exists(_ path: String) throws(StorageError) -> Bool

  /// Returns the sorted names in a directory, excluding `.` and `..`.
  func list(_ directory: String) throws(StorageError) -> [String]

  /// Unlinks a file.
  func remove(_ path: String) throws(StorageError)

  /// Unlinks a file and, if that was its last link, frees its space gradually (seconds per GiB). A
  /// file system mounted with `discard` trims the freed blocks, so freeing a large file at once would
  /// stall syncs of all files. A reader that still has the file open sees it shrink.
  func removeGradually(_ path: String) throws(StorageError)

  /// Like `removeGradually`, but syncs the directory before the file shrinks. After a crash, the file is whole or gone.
  func removeDurably(_ path: String) throws(StorageError)

  /// Renames a file within its directory, replacing the target.
  func rename(_ path: String, to target: String) throws(StorageError)

  /// Creates a hard link anywhere on the same disk. Fails if `target` exists.
  func link(_ path: String, to target: String) throws(StorageError)

  /// Removes an empty directory.
  func removeDirectory(_ path: String) throws(StorageError)

  /// Makes a directory's entries durable.
  func syncDirectory(_ path: String) throws(StorageError)

  /// Returns the bytes available to new files in a directory. This is only a hint, because other
  /// processes share the disk.
  func freeBytes(_ directory: String) throws(StorageError) -> Int

  /// Acquires an exclusive lock on a file, creating the file if necessary. Returns `nil` if another
  /// process or handle holds the lock. The lock is released when the returned object is deallocated
  /// or the process exits.
  func lock(_ path: String) throws(StorageError) -> (any DiskLock)?

  /// If root calls this, the files that the calling thread and its later threads create belong to the service that
  /// uses the file `path`: its owner, or else the owner of its directory. Call it before writing a service's files.
  ///
  /// - Throws: if `path` belongs to another user, and root lacks the privilege to create that user's files.
  func adoptOwner(of path: String) throws(StorageError)
}

extension Disk {
  /// The default implementation does nothing, which suits disks that do not model owners.
  public func adoptOwner(of path: String) throws(StorageError) {}

  /// The default implementation reports unlimited space, so a full disk shows only as a failed
  /// write.
  public func freeBytes(_ directory: String) throws(StorageError) -> Int { .max }

  /// The default implementation removes the file at once.
  public func removeGradually(_ path: String) throws(StorageError) { try remove(path) }

  /// The default implementation removes the file at once.
  public func removeDurably(_ path: String) throws(StorageError) {
    try remove(path)
    try syncDirectory(DiskPath.parent(of: path) ?? ".")
  }

  /// The default implementation creates the file, allocates its space and syncs it once.
  public func createZeroed(
    _ path: String, count: Int
  ) throws(StorageError) -> any DiskFile {
    let file = try create(path)
    try file.allocate(count)
    try file.sync()
    return file
  }

  /// The default implementation copies the file instead of linking it. The copy is not durable
  /// until it is synced.
  public func link(_ path: String, to target: String) throws(StorageError) {
    let source = try open(path, writable: false)
    let copy = try create(target)
    var offset = 0
    while true {
      let chunk = try source.read(at: offset, count: 1 << 20)
      if chunk.isEmpty { return }
      try copy.write(chunk, at: offset)
      offset += chunk.count
    }
  }

  /// The default implementation does nothing, which suits disks that do not model directories.
  public func removeDirectory(_ path: String) throws(StorageError) {}
}

extension Disk {
  /// Removes a directory and everything in it, if it exists. Symbolic links inside it are not
  /// followed. The removal is not durable until the parent is synced.
  ///
  /// - Parameter gently: use `removeGradually`, as a node must while it is serving requests.
  public func removeTree(_ directory: String, gently: Bool = false) throws(StorageError) {
    guard try exists(directory) else { return }
    for name in try list(directory) {
      let path = DiskPath.join(directory, name)
      do {
        if gently { try removeGradually(path) } else { try remove(path) }
      } catch {
        guard error.code == EISDIR else { throw error }
        try removeTree(path, gently: gently)
      }
    }
    try removeDirectory(directory)
  }

  /// Atomically and durably replaces a small file. A crash leaves either the old or the new
  /// contents.
  public func replace(_ path: String, with bytes: [UInt8]) throws(StorageError) {
    let temporary = path + ".tmp"
    if try exists(temporary) { try remove(temporary) }
    let file = try create(temporary)
    try file.write(bytes, at: 0)
    try file.sync()
    try rename(temporary, to: path)
    try syncDirectory(DiskPath.parent(of: path) ?? ".")
  }
}

/// An open file. It is closed when the last reference is released.
public protocol DiskFile: AnyObject, Sendable {
  var path: String { get }

  /// Returns the size in bytes.
  func size() throws(StorageError) -> Int

  /// Reads `count` bytes at `offset`. Returns fewer only at the end of the file.
  func read(at offset: Int, count: Int) throws(StorageError) -> [UInt8]

  /// Writes all bytes at `offset`, growing the file if needed.
  func write(_ bytes: [UInt8], at offset: Int) throws(StorageError)

  /// Preallocates the first `count` bytes, so that writing them cannot fail for lack of space.
  /// Extends the file to that length. Unwritten bytes read as zeros.
  func allocate(_ count: Int) throws(StorageError)

  /// Starts writeback of a range, so that a later `sync` of a large file does not cause an I/O
  /// burst that delays other syncs. This is only a hint and guarantees nothing.
  func beginWriteOut(at offset: Int, count: Int)

  /// Makes all bytes written so far durable (fdatasync). Never retry after an error: the retry can
  /// report success although data was lost.
  func sync() throws(StorageError)

  /// Evicts synced bytes from the page cache, so that the next read comes from the device. After a
  /// failed sync, the cache can hold bytes that never reached the device.
  func evictFromCache() throws(StorageError)

  /// Returns a handle that reads directly from the device, for verifying a large file without
  /// polluting the page cache. Offsets must be multiples of 4096. Unsynced writes may not be
  /// visible.
  func onDevice() throws(StorageError) -> any DiskFile

  /// Returns a handle for a writer that syncs after each write. Offsets and sizes must be multiples of 4096. Its `sync`
  /// covers only its own writes.
  func forDurableWrites() -> any DiskFile
}

extension DiskFile {
  public func beginWriteOut(at offset: Int, count: Int) {}

  /// The default implementation returns the same handle.
  public func forDurableWrites() -> any DiskFile { self }

  /// The default implementation evicts the file from the page cache and returns the same handle.
  public func onDevice() throws(StorageError) -> any DiskFile {
    try evictFromCache()
    return self
  }

  /// The default implementation extends the file with zeros.
  public func allocate(_ count: Int) throws(StorageError) {
    var offset = try size()
    while offset < count {
      let chunk = min(1 << 20, count - offset)
      try write([UInt8](repeating: 0, count: chunk), at: offset)
      offset += chunk
    }
  }
}

/// A held lock.
public protocol DiskLock: AnyObject, Sendable {}
