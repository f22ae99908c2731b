// ArchiveTests: archiving history files: the data kept on disk, crashes, corruption and memory use.
//
// Not here: query results (HistoryArchiveTests in MarketTests) and real buckets
// (Tests/Cluster/test_history_archive.py).

import Disk
import TestSupport
import Testing
import Wire

@testable import Storage

@Suite struct ArchiveTests {
  private let folder = TemporaryDirectory("archive")
  private var path: String { folder.file("state") }
  private static let rowCount = 5000

  private func open() throws -> StateStore {
    var options = StateStoreOptions()
    (options.archiveBlockBytes, options.archiveObjectBytes) = (10_000, 100_000)
    options.archiveCacheBytes = 100_000
    return try StateStore.open(path: path, options: options)
  }

  private func key(_ move: UInt8, _ number: Int) -> [UInt8] {
    [0x45, move, UInt8(number >> 8), UInt8(number & 0xFF)]
  }

  /// Creates a history file with one series of incompressible rows.
  private func move(_ move: UInt8, _ store: StateStore, count: Int = rowCount) throws {
    var random = SeededRandom(UInt64(move))
    var parts = [
      (0..<count).map { number in
        RowChange(
          key: key(move, number),
          value: (0..<100).map { _ in UInt8(truncatingIfNeeded: random.next()) })
      }
    ]
    let copy = try store.moveToHistory { _ in parts.popLast() }
    while try copy.step() {}
  }

  /// Archives the next file of at least `bytesMin`, simulating a crash after `limit` objects.
  private func archive(
    _ store: StateStore, bytesMin: Int = 0, limit: Int = .max
  ) throws -> [String: [UInt8]] {
    let writer = try store.archiveHistory(bytesMin: bytesMin) { RowSeries(prefix: $0.prefix(2)) }
    var objects: [String: [UInt8]] = [:]
    while objects.count < limit, let step = try writer?.step() {
      if case .done = step { break }
      if case .store(let object) = step { objects[object.name] = object.bytes }
    }
    return objects
  }

  private func names(_ path: String) throws -> [String] {
    try LinuxDisk().list(path).filter { $0.hasPrefix("history") }.map { String($0.suffix(14)) }
  }

  private func missingBlock(_ key: [UInt8], _ store: StateStore) -> ArchiveBlock? {
    do throws(StorageError) {
      _ = try store.row(key)
      return nil
    } catch {
      return error.missing
    }
  }

  private func bytes(of block: ArchiveBlock, _ objects: [String: [UInt8]]) -> [UInt8] {
    Array((objects[block.object] ?? []).dropFirst(block.offset).prefix(block.length))
  }

  @Test func `archiving replaces a large enough file and all older ones with indexes`() throws {
    let store = try open()
    try move(1, store, count: 50)
    #expect(try archive(store, bytesMin: 100_000).isEmpty)
    try move(2, store)
    let before = store.historyBytes
    #expect(try archive(store, bytesMin: 100_000).count == 1)
    let objects = try archive(store, bytesMin: 100_000)
    #expect(objects.count == 4 && objects.allSatisfy { Hex.encode(SHA256.of($1)) == $0 })
    #expect(store.historyBytes < before / 20)
    try move(3, store, count: 50)
    #expect(try store.mergeHistory() == nil)
    try store.checkpoint(to: folder.file("copy"))
    for place in [path, folder.file("copy")] {
      #expect(try names(place) == ["1-00000001.idx", "2-00000002.idx", "3-00000003.sst"])
    }
    var cursor = StateScrubCursor()
    while cursor.rounds == 0 { try store.scrub(&cursor, bytes: 1000) }
  }

  @Test func `a crash leaves the file or its index, and a retry uploads the same objects`() throws {
    var store = try open()
    try move(1, store)
    let begun = try archive(store, limit: 2)
    store.close()
    store = try open()
    #expect(try names(path) == ["1-00000001.sst"] && store.row(key(1, 7)) != nil)
    let objects = try archive(store)
    #expect(begun.count == 2 && begun.allSatisfy { objects[$0] == $1 })
    #expect(try names(path).count == 2)
    store.close()
    store = try open()
    #expect(try names(path) == ["1-00000001.idx"] && missingBlock(key(1, 7), store) != nil)
  }

  @Test func `a fetched block with wrong bytes is rejected without marking the store corrupt`()
    throws
  {
    let store = try open()
    try move(1, store)
    let value = try store.row(key(1, 7))
    let objects = try archive(store)
    let block = try #require(missingBlock(key(1, 7), store))
    let other = try #require(missingBlock(key(1, 700), store))
    let right = bytes(of: block, objects)
    var flipped = right
    flipped[right.count / 2] ^= 1
    for wrong in [flipped, Array(right.dropLast()), [], bytes(of: other, objects)] {
      let error = #expect(throws: StorageError.self) { try store.archiveCache.keep(block, wrong) }
      #expect(error?.path == block.object && missingBlock(key(1, 7), store) == block)
    }
    try store.archiveCache.keep(block, right)
    #expect(try store.row(key(1, 7)) == value && store.damage == nil)
  }

  @Test func `the archive cache evicts the least recently read blocks`() throws {
    let store = try open()
    try move(1, store)
    let objects = try archive(store)
    var fetched: [ArchiveBlock] = []
    for number in 0..<Self.rowCount {
      if let block = missingBlock(key(1, number), store) {
        try store.archiveCache.keep(block, bytes(of: block, objects))
        fetched.append(block)
      }
      #expect(missingBlock(key(1, number), store) == nil && missingBlock(key(1, 0), store) == nil)
    }
    #expect(fetched.count > 50 && Set(fetched).count == fetched.count)
    #expect((2...5).contains(fetched.count(where: store.archiveCache.has)))
  }
}
