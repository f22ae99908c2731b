// StoreScrubTests: one pass of the scrub finds a flipped bit anywhere in an open store, whatever is cached.
//
// Not here: the log (LogScrubTests), repairs (FileRepairTests), real nodes (Tests/Cluster/test_damage.py).

import Disk
import TestSupport
import Testing
import Wire

@testable import Storage

@Suite struct StoreScrubTests {
  private let folder = TemporaryDirectory("scrub")

  /// Returns a store that has files of every kind, all of which have been read.
  private func makeStore() throws -> StateStore {
    var options = StateStoreOptions()
    options.archiveBlockBytes = 2000
    let store = try StateStore.open(path: folder.file("state"), options: options)
    let buffer = StoreBuffer(store, writtenUpTo: 0)
    buffer.segmentVersion = 2
    var model = SegmentModel(seed: 1)
    for _ in 0..<3 {
      for _ in 0..<50 { try buffer.write(model.next(), upTo: model.index, at: Int64(model.index)) }
      try buffer.writeOut()
    }
    let writer = try store.archiveHistory(before: 60, bytesMin: 0) {
      RowSeries(prefix: $0.prefix(11))
    }
    _ = try #require(writer).run()
    try store.convertSegments(before: 110)
    _ = try store.checkFiles()
    store.scrubFully()
    try #require(store.damage == nil)
    return store
  }

  @Test(arguments: [
    #"history.*\.idx"#, #"history.*\.sst"#, #".*\.seg"#, #"\d+\.sst"#, "MANIFEST.*",
  ])
  func `a flipped bit is found in every part of a file`(pattern: String) throws {
    var random = SeededRandom(7)
    for round in 0..<8 {
      let test = StoreScrubTests()
      let store = try test.makeStore()
      let regex = try Regex(pattern)
      let names = try LinuxDisk().list(store.path).filter { $0.wholeMatch(of: regex) != nil }
      let path = DiskPath.join(store.path, try #require(names.max()))
      let file = try LinuxDisk().open(path, writable: true)
      let size = try file.size()
      // A table's metadata is at its end. RocksDB's own tables end with a footer that is partly unused.
      let offset =
        round < 3 ? [0, size - 70, size - 1][round] : Int.random(in: 0..<size - 60, using: &random)
      try file.write([try file.read(at: offset, count: 1)[0] ^ 4], at: offset)
      store.scrubFully()
      #expect(store.damage?.path == path, "byte \(offset) of \(size)")
      withExtendedLifetime(test) { store.close() }
    }
  }

  @Test func `damage in a snapshot is recorded only if the store shares the file`() throws {
    let store = try makeStore()
    let live = try #require(store.segments.entries.first { $0.series == .history }).file.contents
    try store.checkpoint(to: folder.file("links"))
    try LinuxDisk().create(folder.file(live.name)).write([1], at: 0)
    store.noteIfShared(StorageError(folder.file(live.name), "is damaged", isCorruption: true))
    #expect(store.damage == nil)
    let link = DiskPath.join(folder.file("links"), live.name)
    store.noteIfShared(StorageError(link, "is damaged", isCorruption: true))
    #expect(store.damagedFiles == [live.name])
  }
}
