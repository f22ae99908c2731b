// AppendingFile: writes a new file from start to end, in large chunks.
//
// Data that nothing will read soon is written with direct I/O, because filling the page cache takes
// several times as much CPU time. The unaligned ends of a write still pass through the cache.
// Invariant: bytes are written once, so a crash cannot damage those of an earlier `sync`.
// Not here: formats, syncing the directory.

import CLinux
import Glibc

/// A file that only grows. Use it from one thread at a time.
public final class AppendingFile: @unchecked Sendable {  // see above
  private static let page = 4096

  public let path: String
  private let descriptor: Int32
  /// The file opened for direct I/O, or -1.
  private var direct: Int32
  /// The chunk in which the file ends. It starts at a multiple of its size.
  private let chunk: UnsafeMutableRawBufferPointer
  private var filled = 0
  /// The size of the file, including the bytes that are not written yet.
  public private(set) var count = 0
  private var written = 0

  /// Creates a file, which must not exist. `chunkBytes` must be a multiple of 4096.
  public init(creating path: String, chunkBytes: Int, isDirect: Bool) throws(StorageError) {
    precondition(chunkBytes > 0 && chunkBytes % Self.page == 0, "a chunk must consist of pages")
    descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw StorageError(path, "cannot create", code: errno) }
    self.path = path
    direct = isDirect ? cl_open_direct(path) : -1
    chunk = .allocate(byteCount: chunkBytes, alignment: Self.page)
  }

  deinit {
    close(descriptor)
    if direct >= 0 { close(direct) }
    chunk.deallocate()
  }

  /// Appends bytes, and calls `completed` with each chunk that they complete.
  public func append(
    _ bytes: UnsafeRawBufferPointer, completed: (UnsafeRawBufferPointer) -> Void
  ) throws(StorageError) {
    var rest = bytes
    while !rest.isEmpty {
      let taken = min(rest.count, chunk.count - filled)
      UnsafeMutableRawBufferPointer(rebasing: chunk[filled...])
        .copyMemory(from: UnsafeRawBufferPointer(rebasing: rest[..<taken]))
      rest = UnsafeRawBufferPointer(rebasing: rest[taken...])
      (filled, count) = (filled + taken, count + taken)
      guard filled == chunk.count else { return }
      try flush()
      completed(UnsafeRawBufferPointer(chunk))
      filled = 0
    }
  }

  /// Calls `body` with the bytes after the last complete chunk.
  public func withLastChunk<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
    withExtendedLifetime(self) { body(UnsafeRawBufferPointer(rebasing: chunk[..<filled])) }
  }

  /// Writes all appended bytes.
  public func flush() throws(StorageError) {
    try write(upTo: min(count, (written + Self.page - 1) / Self.page * Self.page), isAligned: false)
    try write(upTo: count / Self.page * Self.page, isAligned: true)
    try write(upTo: count, isAligned: false)
  }

  /// Makes the written bytes durable.
  public func sync() throws(StorageError) {
    guard fdatasync(descriptor) == 0 else { throw StorageError(path, "cannot sync", code: errno) }
  }

  /// Whether the path is the only name of the file, and the file has exactly the appended bytes.
  public var isUnchanged: Bool {
    var (own, named) = (stat(), stat())
    return fstat(descriptor, &own) == 0 && stat(path, &named) == 0 && own.st_ino == named.st_ino
      && own.st_nlink == 1 && own.st_size == count
  }

  /// Removes the bytes after `count`, such as those of an unfinished append. The file must not be used afterwards.
  public func truncate(to count: Int) { _ = ftruncate(descriptor, off_t(count)) }

  private func write(upTo end: Int, isAligned: Bool) throws(StorageError) {
    while written < end, let start = chunk.baseAddress {
      let isDirect = isAligned && direct >= 0
      let source = start + filled - (count - written)
      let done = pwrite(isDirect ? direct : descriptor, source, end - written, off_t(written))
      if done > 0 {
        // Otherwise the whole file would reach the device at the sync, and delay the log's syncs.
        if isAligned, !isDirect { _ = cl_begin_write_out(descriptor, Int64(written), Int64(done)) }
        written += done
      } else if done < 0, errno == EINVAL, isDirect {
        // Some file systems accept direct I/O when a file is opened, and reject the writes.
        close(direct)
        direct = -1
      } else if done == 0 || errno != EINTR {
        throw StorageError(path, "cannot write at offset \(written)", code: done < 0 ? errno : EIO)
      }
    }
  }
}
