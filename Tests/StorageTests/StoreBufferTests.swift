// StoreBufferTests: every read from a buffered store matches an unbuffered store.

import CRocksDB
import Disk
import TestSupport
import Testing
import Wire

@testable import Storage

@Suite struct StoreBufferTests {
  @Test(arguments: [1, 2, 3] as [UInt64])
  func `reads see every change, whether buffered or written out`(seed: UInt64) throws {
    let folder = TemporaryDirectory()
    let store = try StateStore.open(path: folder.path + "/rows", options: StateStoreOptions())
    defer { store.close() }
    let buffer = StoreBuffer(store, writtenUpTo: 0)
    let model = MemoryStore()
    var random = SeededRandom(seed)
    for index in 1...400 as ClosedRange<UInt64> {
      var batch = RowBatch()
      for _ in 0..<(1 + Int(random.next() % 40)) {
        // Keys of 1 to 20 bytes from a tiny alphabet produce shared prefixes and duplicates.
        let key = (0..<(1 + Int(random.next() % 20))).map { _ in UInt8(random.next() % 2) }
        if random.next() % 4 == 0 {
          batch.delete(key)
        } else {
          batch.put(key, [UInt8(random.next() % 256)])
        }
      }
      model.write(batch)
      try buffer.write(batch, upTo: index)
      guard random.next() % 5 == 0 else { continue }
      #expect(try rows(buffer) == rows(model), "seed \(seed), index \(index)")
      #expect(buffer.writtenIndex < index, "a read does not write the buffer out")
      if random.next() % 8 == 0 { try buffer.writeOut() }
    }
    try buffer.writeOut()
    #expect(try rows(store) == rows(model))
  }

  @Test func `every way to end a buffer commits the held rows with it`() throws {
    let folder = TemporaryDirectory()
    var options = StateStoreOptions()
    options.bufferBytes = 64 << 10
    let store = try StateStore.open(path: folder.path + "/rows", options: options)
    defer { store.close() }
    let buffer = StoreBuffer(store, writtenUpTo: 0)
    var held: UInt8 = 0
    buffer.heldRows = { $0.put([0x41], [held]) }
    var large = RowBatch()
    large.put([0x40], [UInt8](repeating: 1, count: options.bufferBytes))
    let endings: [() throws -> Void] = [
      { buffer.seal() }, { try buffer.writeOut() }, { buffer.remove([([0x50], [0x51])]) },
      { _ = try buffer.pin(from: [0x42], upTo: [0x43]) },
      { try buffer.write(large, upTo: buffer.waitingIndex) },
    ]
    for end in endings {
      held += 1
      try buffer.write(RowBatch(), upTo: UInt64(held))
      #expect(try buffer.row([0x41]) != [held])
      try end()
      while try buffer.sealed.commitNext() {}
      #expect(try store.row([0x41]) == [held] && buffer.writtenIndex == UInt64(held))
    }
    held += 1
    buffer.addHeldRows()
    #expect(try buffer.row([0x41]) == [held] && store.row([0x41]) != [held])
  }

  @Test(arguments: [0, 1, 2] as [UInt8])
  func `rows of the engine's second range survive a restart beside every version of segment files`(
    version: UInt8
  ) throws {
    let folder = TemporaryDirectory()
    let keys: [[UInt8]] = [[0x45, 0, 0, 1], [0x80, 0, 0, 1], [0xBF, 0, 0, 1]]
    var batch = RowBatch()
    for key in keys { batch.put(key, [key[0]]) }
    let first = try StateStore.open(path: folder.path + "/rows", options: StateStoreOptions())
    let buffer = StoreBuffer(first, writtenUpTo: 0)
    buffer.segmentVersion = version
    try buffer.write(batch, upTo: 1)
    #expect(try keys.map(buffer.row) == keys.map { [$0[0]] })
    try buffer.writeOut()
    try first.flush()
    first.close()

    let second = try StateStore.open(path: folder.path + "/rows", options: StateStoreOptions())
    defer { second.close() }
    var found: [[UInt8]] = []
    try second.scan(from: [0x40], upTo: [0xC0], reverse: false) { key, _ in
      found.append(key)
      return true
    }
    #expect(found == keys)
  }

  @Test func `the buffer is written out automatically at its limit`() throws {
    let folder = TemporaryDirectory()
    var options = StateStoreOptions()
    options.bufferBytes = 1 << 20
    let store = try StateStore.open(path: folder.path + "/rows", options: options)
    defer { store.close() }
    let buffer = StoreBuffer(store, writtenUpTo: 7)
    var batch = RowBatch()
    for number in 0..<20_000 { batch.put([0, UInt8(number % 251)], [1]) }
    try buffer.write(batch, upTo: 8)
    #expect(buffer.writtenIndex == 7)
    #expect(try store.row([0, 0]) == nil, "only the last value of each row takes memory")
    batch.put([1], [UInt8](repeating: 1, count: options.bufferBytes))
    try buffer.write(batch, upTo: 9)
    #expect(buffer.writtenIndex == 9)
    #expect(try store.row([0, 0]) == [1])
  }

  @Test func `removing a range also removes its buffered rows, and the range can be refilled`()
    throws
  {
    let folder = TemporaryDirectory()
    let path = folder.path + "/rows"
    let store = try StateStore.open(path: path, options: StateStoreOptions())
    let buffer = StoreBuffer(store, writtenUpTo: 0)
    var batch = RowBatch()
    for number in 0..<10 as Range<UInt8> { batch.put([1, number], [number]) }
    try buffer.write(batch, upTo: 1)
    buffer.remove([([1, 3], [1, 8])])
    try buffer.writeOut()
    #expect(try rows(buffer).map { $0[0][1] } == [0, 1, 2, 8, 9])
    var again = RowBatch()
    again.put([1, 5], [55])
    try buffer.write(again, upTo: 2)
    buffer.remove([([1, 9], [1, 9])])
    try buffer.writeOut()
    #expect(try buffer.row([1, 5]) == [55])
    try store.flush()
    store.close()
    let kept = try StateStore.withReadOnly(path: path) { try rows($0) }
    #expect(kept.map { $0[0][1] } == [0, 1, 2, 5, 8, 9])
  }

  @Test func `the next flush frees the space of a removed range and keeps other rows`() throws {
    let folder = TemporaryDirectory()
    let store = try StateStore.open(path: folder.path + "/rows", options: StateStoreOptions())
    defer { store.close() }
    var random = SeededRandom(4)
    /// Writes 1 MiB of rows to a separate file, below the newest rows.
    func fill(_ prefix: UInt8) throws {
      var batch = RowBatch()
      for number in 0..<64 as Range<UInt8> {
        batch.put(
          [prefix, number], (0..<16_384).map { _ in UInt8(truncatingIfNeeded: random.next()) })
      }
      try store.write(batch)
      try store.flush()
      rocksdb_compact_range(store.opened, [CChar(prefix)], 1, [CChar(prefix + 1)], 1)
    }
    for prefix in 1...3 as ClosedRange<UInt8> { try fill(prefix) }
    let before = store.fileBytes
    #expect(before > 3 << 20)
    // The last row of the second file is the first row to keep.
    try store.remove(from: [1], upTo: [2, 63])
    #expect(store.fileBytes == before)
    try store.flush()
    #expect((2 << 20..<(2 << 20) + (1 << 18)).contains(store.fileBytes), "\(store.fileBytes)")
    #expect(try rows(store).map { $0[0] }.prefix(2) == [[2, 63], [3, 0]])
    try store.remove(from: [1], upTo: [3])
    try store.flush()
    #expect(store.fileBytes < (1 << 20) + (1 << 18))
    #expect(try rows(store).count == 64)
  }

  @Test func `a failed commit is recorded and stops all later commits, but not reads`() throws {
    let folder = TemporaryDirectory()
    let path = folder.path + "/rows"
    try StateStore.open(path: path, options: StateStoreOptions()).close()
    try StateStore.withReadOnly(path: path) { rows in
      let buffer = StoreBuffer(try #require(rows as? StateStore), writtenUpTo: 0)
      #expect(try buffer.row([1]) == nil)
      #expect(buffer.sealed.error == nil)
      var batch = RowBatch()
      batch.put([1], [1])
      try buffer.write(batch, upTo: 1)
      #expect(throws: StorageError.self) { try buffer.writeOut() }
      #expect(try buffer.row([1]) == [1])
      let failure = try #require(buffer.sealed.error)
      #expect(buffer.writtenIndex == 0)
      #expect(throws: failure) { try buffer.writeOut() }
    }
  }

  private func rows(_ reader: any RowReader) throws -> [[[UInt8]]] {
    var found: [[[UInt8]]] = []
    try reader.scan(from: [], upTo: [0xFF], reverse: false) { key, value in
      found.append([key, value])
      return true
    }
    return found
  }
}
