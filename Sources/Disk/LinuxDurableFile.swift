// LinuxDurableFile: writes blocks with O_DIRECT and O_DSYNC, so that one system call makes them durable.
//
// This takes less CPU time than a write to the page cache and a sync.
// Invariant: `sync` returns only when every earlier write is durable, also if direct I/O is unsupported.
// Not here: reading, which uses the ordinary handle.

import CLinux
import Glibc

/// A file whose writes bypass the page cache. Use it from one thread at a time.
final class LinuxDurableFile: DiskFile, @unchecked Sendable {  // see above
  private static let block = 4096

  /// The write function: `pwrite`, except in tests.
  typealias Sink = @Sendable (Int32, UnsafeRawPointer?, Int, off_t) -> Int

  private let file: any DiskFile
  private let descriptor: Int32
  private let sink: Sink
  /// An aligned copy of the bytes to write.
  private var buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 64 << 10, alignment: block)
  /// Whether the file system has rejected a direct write, so that all writes go through `file`.
  private var isBuffered = false

  /// Reopens the descriptor of `file`. Returns `nil` if the file system does not support direct I/O.
  init?(
    _ file: any DiskFile, reopening open: Int32, sink: @escaping Sink = { pwrite($0, $1, $2, $3) }
  ) {
    (self.file, self.sink) = (file, sink)
    descriptor = cl_reopen_durable(open)
    if descriptor < 0 { return nil }
  }

  deinit {
    buffer.deallocate()
    if descriptor >= 0 { close(descriptor) }
  }

  var path: String { file.path }

  /// - Precondition: `offset` and the number of bytes are multiples of 4096.
  func write(_ bytes: [UInt8], at offset: Int) throws(StorageError) {
    precondition((offset | bytes.count) % Self.block == 0, "a write must consist of blocks")
    guard !isBuffered else { return try file.write(bytes, at: offset) }
    if bytes.count > buffer.count {
      buffer.deallocate()
      buffer = .allocate(byteCount: bytes.count, alignment: Self.block)
    }
    bytes.withUnsafeBytes { buffer.copyMemory(from: $0) }
    var done = 0
    while done < bytes.count, let start = buffer.baseAddress {
      let count = sink(descriptor, start + done, bytes.count - done, off_t(offset + done))
      if count > 0 {
        done += count
      } else if count < 0, errno == EINVAL {
        // Some file systems accept direct I/O when a file is opened, and reject the writes.
        isBuffered = true
        return try file.write(Array(bytes[done...]), at: offset + done)
      } else if count == 0 || errno != EINTR {
        throw StorageError(path, "cannot write at offset \(offset)", code: count < 0 ? errno : EIO)
      }
    }
  }

  func sync() throws(StorageError) { if isBuffered { try file.sync() } }

  func size() throws(StorageError) -> Int { try file.size() }

  func read(at offset: Int, count: Int) throws(StorageError) -> [UInt8] {
    try file.read(at: offset, count: count)
  }

  func evictFromCache() throws(StorageError) { try file.evictFromCache() }
}
