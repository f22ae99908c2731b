// BlockCacheTests: the blocks that every state store read needs stay cached.
//
// Not here: read latency (exbench history).

import Disk
import TestSupport
import Testing
import Wire

@testable import Storage

@Suite struct BlockCacheTests {
  private let folder = TemporaryDirectory("cache")

  private func key(_ number: UInt32) -> [UInt8] {
    var key = RowKey.start(0x48)
    key.u32(number)
    return key.bytes
  }

  /// Returns the bytes that this thread has read from files, including page cache hits.
  private func bytesRead() throws -> Int {
    let text = try LinuxDisk().open("/proc/thread-self/io", writable: false).read(at: 0, count: 64)
    let words = String(decoding: text, as: UTF8.self).split(whereSeparator: \.isWhitespace)
    return try #require(Int(words[1]))
  }

  private func bytesFor100Rows(_ options: StateStoreOptions) throws -> Int {
    let store = try StateStore.open(path: folder.file("state"), options: options)
    defer { store.close() }
    let before = try bytesRead()
    for number in 0..<UInt32(100) { #expect(try store.row(key(number)) == [1]) }
    return try bytesRead() - before
  }

  @Test func `the filter of a file with many small rows is read only once`() throws {
    let store = try StateStore.open(path: folder.file("state"))
    for first in stride(from: UInt32(0), to: 600_000, by: 10_000) {
      var batch = RowBatch()
      for number in first..<first + 10_000 { batch.put(key(number), [1]) }
      // Make the files overlap so that they are compacted into one.
      batch.put(key(0), [1])
      try store.write(batch)
    }
    store.compact()
    store.close()
    var options = StateStoreOptions()
    #expect(try bytesFor100Rows(options) < 2 << 20)
    options.cacheBytes = 1 << 20
    #expect(try bytesFor100Rows(options) > 50 << 20, "where the filter has no room")
  }
}
