// LinuxDirectFile: reads a file with direct I/O (O_DIRECT).
//
// Verifying a large file must not evict hot data from the page cache, and must check the bytes on
// the device rather than a cached copy.
// Not here: writing.

import CLinux
import Glibc

/// A read-only file that bypasses the page cache. Use it from one thread at a time.
final class LinuxDirectFile: DiskFile, @unchecked Sendable {  // see above
  private static let block = 4096
  /// The maximum size of one read.
  private static let bufferBytes = 1 << 20

  let path: String
  /// The read function: `pread`, except in tests.
  typealias Source = @Sendable (Int32, UnsafeMutableRawPointer?, Int, off_t) -> Int

  private let descriptor: Int32
  private let source: Source
  private let buffer = UnsafeMutableRawBufferPointer.allocate(
    byteCount: bufferBytes, alignment: block)

  /// Opens a file for direct reads. Returns `nil` if the file system does not support direct I/O.
  init?(
    _ path: String, reopening open: Int32, source: @escaping Source = { pread($0, $1, $2, $3) }
  ) {
    self.path = path
    self.source = source
    descriptor = cl_reopen_direct(open)
    if descriptor < 0 { return nil }
    // Some file systems accept O_DIRECT on open but then fail the read.
    if source(descriptor, buffer.baseAddress, Self.block, 0) < 0, errno == EINVAL { return nil }
  }

  deinit {
    buffer.deallocate()
    if descriptor >= 0 { close(descriptor) }
  }

  func size() throws(StorageError) -> Int {
    var status = stat()
    guard fstat(descriptor, &status) == 0 else {
      throw StorageError(path, "cannot look up the size", code: errno)
    }
    return Int(status.st_size)
  }

  /// Reads up to `count` bytes from the device.
  ///
  /// - Precondition: `offset` is a multiple of 4096.
  func read(at offset: Int, count: Int) throws(StorageError) -> [UInt8] {
    precondition(offset % Self.block == 0, "the offset must be block-aligned")
    var bytes: [UInt8] = []
    bytes.reserveCapacity(count)
    while bytes.count < count {
      let wanted = min(count - bytes.count, Self.bufferBytes)
      let whole = (wanted + Self.block - 1) / Self.block * Self.block
      let start = offset + bytes.count
      let got = retryingRead { source(descriptor, buffer.baseAddress, whole, off_t(start)) }
      guard got >= 0 else {
        let code = errno
        throw StorageError(path, unreadableAt: start, code: code)
      }
      bytes.append(contentsOf: buffer[..<min(got, wanted)])
      // A short read of complete blocks does not indicate the end of the file.
      if got == 0 || got % Self.block != 0 { break }
    }
    return bytes
  }

  func write(_ bytes: [UInt8], at offset: Int) throws(StorageError) {
    throw StorageError(path, "is open read-only", code: EBADF)
  }

  func sync() throws(StorageError) {}

  func evictFromCache() throws(StorageError) {}
}
