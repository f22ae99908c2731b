// LinuxDisk: implements Disk with Linux system calls.
//
// Invariant: a call succeeds only if its system calls did; short reads and writes are continued.
// Not here: retrying a failed sync, which Castle never does.

import CLinux
import Glibc

/// The local file system.
public final class LinuxDisk: Disk {
  private let freesInBackground: Bool

  public init() { freesInBackground = false }

  /// - Parameter freesInBackground: whether `removeGradually` returns before the space of a large file is free.
  public init(freesInBackground: Bool) { self.freesInBackground = freesInBackground }

  public func makeDirectory(_ path: String) throws(StorageError) {
    var isMade = mkdir(path, 0o700) == 0
    if !isMade, errno == ENOENT, let parent = DiskPath.parent(of: path) {
      try makeDirectory(parent)
      isMade = mkdir(path, 0o700) == 0
    }
    guard isMade || errno == EEXIST else {
      throw StorageError(path, "cannot create this directory", code: errno)
    }
    guard isMade else { return try requireDirectory(path) }
    // Files in the new directory survive a crash only if the directory's own entry is durable.
    try syncDirectory(DiskPath.parent(of: path) ?? ".")
  }

  public func create(_ path: String) throws(StorageError) -> any DiskFile {
    let descriptor = Glibc.open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw StorageError(path, "cannot create", code: errno) }
    return LinuxFile(path, descriptor)
  }

  /// Creates a zero-filled file. Allocates the space first, to detect a full disk before writing.
  /// Writes the zeros with direct I/O where possible, because buffered zeros would all reach the
  /// device at the sync and delay the log's syncs. Syncs only once, because every sync commits the
  /// file system's journal.
  public func createZeroed(
    _ path: String, count: Int
  ) throws(StorageError) -> any DiskFile {
    precondition(count % 4096 == 0, "the size must be a multiple of the block size")
    let file = try create(path)
    try file.allocate(count)
    if !zeroedDirectly(path, count) {
      let chunk = [UInt8](repeating: 0, count: min(1 << 20, count))
      for offset in stride(from: 0, to: count, by: chunk.count) {
        let rest = count - offset
        try file.write(rest < chunk.count ? Array(chunk[..<rest]) : chunk, at: offset)
      }
    }
    try file.sync()
    return file
  }

  /// Zeroes the file with direct I/O. Returns `false` if that is unsupported or fails.
  private func zeroedDirectly(_ path: String, _ count: Int) -> Bool {
    let descriptor = cl_open_direct(path)
    guard descriptor >= 0 else { return false }
    defer { close(descriptor) }
    let chunk = min(256 << 10, count)
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: chunk, alignment: 4096)
    defer { buffer.deallocate() }
    buffer.initializeMemory(as: UInt8.self, repeating: 0)
    var offset = 0
    while offset < count {
      let n = pwrite(descriptor, buffer.baseAddress, min(chunk, count - offset), off_t(offset))
      if n < 0, errno == EINTR { continue }
      guard n > 0, n % 4096 == 0 else { return false }
      offset += n
    }
    return true
  }

  public func open(_ path: String, writable: Bool) throws(StorageError) -> any DiskFile {
    let descriptor = Glibc.open(path, (writable ? O_RDWR : O_RDONLY) | O_CLOEXEC)
    guard descriptor >= 0 else { throw StorageError(path, "cannot open", code: errno) }
    return LinuxFile(path, descriptor)
  }

  public func exists(_ path: String) throws(StorageError) -> Bool {
    var status = stat()
    if stat(path, &status) == 0 { return true }
    guard errno == ENOENT else { throw StorageError(path, "cannot look up", code: errno) }
    return false
  }

  public func list(_ directory: String) throws(StorageError) -> [String] {
    guard let stream = opendir(directory) else {
      throw StorageError(directory, "cannot read this directory", code: errno)
    }
    defer { closedir(stream) }
    var names: [String] = []
    while true {
      errno = 0
      guard let entry = readdir(stream) else { break }
      let name = withUnsafePointer(to: &entry.pointee.d_name) {
        $0.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
      }
      if name != ".", name != ".." { names.append(name) }
    }
    guard errno == 0 else {
      throw StorageError(directory, "cannot read this directory", code: errno)
    }
    return names.sorted()
  }

  public func remove(_ path: String) throws(StorageError) {
    guard unlink(path) == 0 else { throw StorageError(path, "cannot remove", code: errno) }
  }

  public func removeGradually(_ path: String) throws(StorageError) {
    let file = RemovedFile(opening: path)
    try remove(path)
    file?.free(mayReturnEarly: freesInBackground)
  }

  public func removeDurably(_ path: String) throws(StorageError) {
    let file = RemovedFile(opening: path)
    try remove(path)
    try syncDirectory(DiskPath.parent(of: path) ?? ".")
    file?.free(mayReturnEarly: freesInBackground)
  }

  public func rename(_ path: String, to target: String) throws(StorageError) {
    guard Glibc.rename(path, target) == 0 else {
      throw StorageError(path, "cannot rename to \(target)", code: errno)
    }
  }

  public func link(_ path: String, to target: String) throws(StorageError) {
    guard Glibc.link(path, target) == 0 else {
      throw StorageError(path, "cannot link to \(target)", code: errno)
    }
  }

  public func removeDirectory(_ path: String) throws(StorageError) {
    guard rmdir(path) == 0 else {
      throw StorageError(path, "cannot remove this directory", code: errno)
    }
  }

  public func syncDirectory(_ path: String) throws(StorageError) {
    let descriptor = Glibc.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else {
      throw StorageError(path, "cannot open this directory", code: errno)
    }
    defer { close(descriptor) }
    guard fsync(descriptor) == 0 else {
      throw StorageError(path, "cannot sync this directory", code: errno)
    }
  }

  public func freeBytes(_ directory: String) throws(StorageError) -> Int {
    var status = statvfs()
    guard statvfs(directory, &status) == 0 else {
      throw StorageError(directory, "cannot look up the free space", code: errno)
    }
    return Int(clamping: status.f_bavail).multipliedClamped(by: Int(clamping: status.f_frsize))
  }

  public func lock(_ path: String) throws(StorageError) -> (any DiskLock)? {
    let descriptor = Glibc.open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw StorageError(path, "cannot open", code: errno) }
    if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return LinuxLock(descriptor) }
    let code = errno
    close(descriptor)
    guard code == EWOULDBLOCK else { throw StorageError(path, "cannot lock", code: code) }
    return nil
  }

  public func adoptOwner(of path: String) throws(StorageError) { try FileOwner.adopt(of: path) }

  /// Like `adoptOwner(of:)`, for a key or a token. Only the package's users get it, and root keeps it otherwise.
  public func adoptOwner(ofSecret path: String) throws(StorageError) {
    try FileOwner.adopt(of: path, isSecret: true)
  }

  private func requireDirectory(_ path: String) throws(StorageError) {
    var status = stat()
    guard stat(path, &status) == 0 else {
      throw StorageError(path, "cannot look up", code: errno)
    }
    guard status.st_mode & S_IFMT == S_IFDIR else {
      throw StorageError(path, "is not a directory", code: ENOTDIR)
    }
  }
}

extension Int {
  fileprivate func multipliedClamped(by other: Int) -> Int {
    let (product, overflow) = multipliedReportingOverflow(by: other)
    return overflow ? .max : product
  }
}

/// Path manipulation that does not access the disk.
public enum DiskPath {
  /// The directory at the root of an ext4 volume, which only root can read.
  public static let lostAndFound = "lost+found"

  /// Returns the parent directory, or `nil` for the root and for a relative name without a slash.
  public static func parent(of path: String) -> String? {
    var end = path.endIndex
    while end > path.startIndex, path[path.index(before: end)] == "/" {
      end = path.index(before: end)
    }
    guard let slash = path[..<end].lastIndex(of: "/") else { return nil }
    return slash == path.startIndex ? (end == path.startIndex ? nil : "/") : String(path[..<slash])
  }

  /// Returns the part of a path after its last slash.
  public static func name(of path: String) -> String {
    path.lastIndex(of: "/").map { String(path[path.index(after: $0)...]) } ?? path
  }

  public static func join(_ directory: String, _ name: String) -> String {
    directory.hasSuffix("/") ? directory + name : directory + "/" + name
  }
}

private final class LinuxFile: DiskFile {
  let path: String
  private let descriptor: Int32

  init(_ path: String, _ descriptor: Int32) {
    self.path = path
    self.descriptor = descriptor
  }

  deinit { close(descriptor) }

  func size() throws(StorageError) -> Int {
    var status = stat()
    guard fstat(descriptor, &status) == 0 else {
      throw StorageError(path, "cannot look up the size", code: errno)
    }
    return Int(status.st_size)
  }

  func read(at offset: Int, count: Int) throws(StorageError) -> [UInt8] {
    var code: Int32 = 0
    let bytes = [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
      while filled < count, let base = buffer.baseAddress {
        let n = retryingRead {
          pread(descriptor, base + filled, count - filled, off_t(offset + filled))
        }
        if n < 0 { code = errno }
        if n <= 0 { break }
        filled += n
      }
    }
    guard code == 0 else { throw StorageError(path, unreadableAt: offset, code: code) }
    return bytes
  }

  func write(_ bytes: [UInt8], at offset: Int) throws(StorageError) {
    var code: Int32 = 0
    bytes.withUnsafeBytes { buffer in
      var done = 0
      while done < buffer.count, let base = buffer.baseAddress {
        let n = pwrite(descriptor, base + done, buffer.count - done, off_t(offset + done))
        if n < 0, errno == EINTR { continue }
        if n <= 0 {
          code = n < 0 ? errno : EIO
          break
        }
        done += n
      }
    }
    guard code == 0 else {
      throw StorageError(path, "cannot write at offset \(offset)", code: code)
    }
  }

  func allocate(_ count: Int) throws(StorageError) {
    let code = posix_fallocate(descriptor, 0, off_t(count))
    guard code == 0 else { throw StorageError(path, "cannot allocate disk space", code: code) }
  }

  func beginWriteOut(at offset: Int, count: Int) {
    // The next sync reports any device error.
    _ = cl_begin_write_out(descriptor, Int64(offset), Int64(count))
  }

  func sync() throws(StorageError) {
    guard fdatasync(descriptor) == 0 else { throw StorageError(path, "cannot sync", code: errno) }
  }

  func evictFromCache() throws(StorageError) {
    let code = posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED)
    guard code == 0 else { throw StorageError(path, "cannot drop the cache", code: code) }
  }

  func onDevice() throws(StorageError) -> any DiskFile {
    if let direct = LinuxDirectFile(path, reopening: descriptor) { return direct }
    try evictFromCache()
    return self
  }

  func forDurableWrites() -> any DiskFile { LinuxDurableFile(self, reopening: descriptor) ?? self }
}

private final class LinuxLock: DiskLock {
  private let descriptor: Int32
  init(_ descriptor: Int32) { self.descriptor = descriptor }

  deinit {
    // A child process shares the lock until it calls exec, so closing alone may not release it.
    flock(descriptor, LOCK_UN)
    close(descriptor)
  }
}

/// Repeats a read after a signal, and once after a device error, which proves nothing until it repeats. Returns the
/// last result, with `errno` set if it is negative.
func retryingRead(_ read: () -> Int) -> Int {
  var hasFailed = false
  while true {
    let count = read()
    if count >= 0 { return count }
    if errno == EINTR { continue }
    if hasFailed || !StorageError.isBadBlock(errno) { return count }
    hasFailed = true
  }
}
