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

  /// Returns one series of incompressible rows.
  private func rows(_ move: UInt8, count: Int = rowCount) -> [RowChange] {
    var random = SeededRandom(UInt64(move))
    return (0..<count).map { RowChange(key: key(move, $0), value: random.bytes(100)) }
  }

  private func move(_ move: UInt8, _ store: StateStore) throws {
    try store.addHistoryFile(rows(move))
  }

  private func commit(_ rows: [RowChange], at stamp: Int64, version: UInt8 = 2, _ store: StateStore)
    throws
  {
    let buffer = StoreBuffer(store, writtenUpTo: 0)
    buffer.segmentVersion = version
    var batch = RowBatch()
    for row in rows { batch.put(row.key, row.value ?? []) }
    try buffer.write(batch, upTo: 1, at: stamp)
    try buffer.writeOut()
  }

  /// Archives the oldest history, simulating a crash after `limit` objects.
  private func archive(
    _ store: StateStore, before end: Int64 = .max, bytesMin: Int = 0, limit: Int = .max
  ) throws -> [String: [UInt8]] {
    let writer = try store.archiveHistory(before: end, bytesMin: bytesMin) {
      RowSeries(prefix: $0.prefix(2))
    }
    return try writer?.run(limit: limit) ?? [:]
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

  @Test func `enough old segment files become one index, after any files of earlier releases`()
    throws
  {
    let store = try open()
    try store.addHistoryFile(rows(1, count: 50))
    try commit(rows(2, count: 50), at: 10, store)
    try commit(rows(3), at: 20, store)
    try commit(rows(4, count: 50), at: 30, store)
    let (before, expected) = (store.historyBytes, try SegmentModel.read(store))
    var objects = try archive(store, before: 20, bytesMin: 100_000)
    #expect(objects.count == 1)
    #expect(try archive(store, before: 20, bytesMin: 100_000).isEmpty)
    objects.merge(try archive(store, before: 30, bytesMin: 100_000)) { first, _ in first }
    #expect(objects.count > 4 && objects.allSatisfy { Hex.encode(SHA256.of($1)) == $0 })
    #expect(store.historyBytes < before / 20 && store.segments.entries.map(\.stamp) == [30])
    for row in expected {
      #expect(try store.fetching(from: objects) { try store.row(row.key) } == row.value)
    }
    try store.history.removeReplaced()
    try store.checkpoint(to: folder.file("copy"))
    for place in [path, folder.file("copy")] {
      #expect(try names(place) == ["1-00000001.idx", "2-00000002.idx"])
    }
    var cursor = StateScrubCursor()
    while cursor.rounds == 0 { try store.scrub(&cursor, bytes: 1000) }
  }

  @Test func `a walk lists every object, and resumes after a restart with its losses`() throws {
    var store = try open()
    var objects: Set<String> = []
    for number in 1...2 as ClosedRange<UInt8> {
      try move(number, store)
      objects.formUnion(try archive(store).keys)
    }
    var (found, steps): ([ArchiveBlock], Int) = ([], 0)
    repeat {
      var walk = ArchiveWalk(of: store)
      #expect(walk.lost.map(\.block) == Array(found.prefix(1)))
      found += try walk.step(in: store, bytes: 5000)
      walk.lost = found.prefix(1).map { ArchiveWalk.Loss($0, isCorrupt: true) }
      try walk.save(in: store)
      store.close()
      (store, steps) = (try open(), steps + 1)
    } while !ArchiveWalk(of: store).isAtStart
    #expect(Set(found.map(\.object)) == objects)
    #expect(objects.count > 4 && steps > 2)
    #expect(found.count < objects.count + steps)
  }

  @Test func `rows from before the segment files leave RocksDB, candles only from version 2`()
    throws
  {
    let store = try open()
    func row(_ kind: UInt8, _ id: UInt8, _ value: UInt8) -> RowChange {
      RowChange(key: [kind, 0, id], value: [value])
    }
    try commit([row(0x44, 1, 1), row(0x45, 1, 1), row(0x45, 2, 1)], at: 1, version: 0, store)
    try commit([row(0x44, 2, 1), row(0x45, 2, 2)], at: 2, version: 1, store)
    _ = try archive(store)
    #expect(try store.hasOwnRows(kind: 0x44) && !store.hasOwnRows(kind: 0x45))
    try commit([row(0x44, 2, 2)], at: 3, store)
    _ = try archive(store)
    #expect(try !store.hasOwnRows(kind: 0x44) && store.segments.entries.isEmpty)
    let expected = [row(0x44, 1, 1), row(0x44, 2, 2), row(0x45, 1, 1), row(0x45, 2, 2)]
    #expect(try SegmentModel.read(store) == expected)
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
