// FileRepairTests: a damaged file is rewritten with rows from a peer whose files are divided differently.
//
// Not here: detecting damage (StoreCorruptionTests), the messages between nodes (Tests/Cluster/test_history_repair.py).

import Disk
import Glibc
import TestSupport
import Testing
import Wire

@testable import Storage

@Suite struct FileRepairTests {
  /// A store that is fed the batches of a `SegmentModel`.
  private final class Node {
    let path: String
    let buffer: StoreBuffer
    var model: SegmentModel
    var store: StateStore { buffer.sealed.store }

    init(_ path: String, seed: UInt64, version: UInt8 = 1) throws {
      var options = StateStoreOptions()
      (options.mergeWidth, options.archiveBlockBytes, options.largeFileBytes) = (3, 2000, 100_000)
      self.path = path
      buffer = StoreBuffer(try StateStore.open(path: path, options: options), writtenUpTo: 0)
      (buffer.segmentVersion, buffer.onSeal) = (version, {})
      model = SegmentModel(seed: seed)
    }

    /// Writes the batches up to `index`, and commits after every `count`. A batch's timestamp is its index.
    func advance(to index: UInt64, commitEvery count: UInt64) throws {
      while model.index < index {
        try buffer.write(
          model.next(), upTo: model.index, since: Int64(model.index), at: Int64(model.index))
        if model.index % count == 0 { try buffer.writeOut() }
      }
      try buffer.writeOut()
    }

    func moveToHistory(before time: Int64) throws { try store.convertSegments(before: time) }

    func scrub() { store.scrubFully() }

    /// Archives the history from before `end`, and returns the objects.
    func archive(before end: Int64) throws -> [String: [UInt8]] {
      let writer = try store.archiveHistory(before: end, bytesMin: 0) {
        RowSeries(prefix: $0.prefix(11))
      }
      return try #require(writer).run()
    }

    /// Repairs every damaged file, asking the peers in turn. Returns the number of rows fetched.
    @discardableResult func repair(from peers: [Node], archive: [String: [UInt8]] = [:]) throws
      -> Int
    {
      var fetched = 0
      for name in store.damagedFiles {
        let repair = try #require(try store.repair(name))
        while case let step = try repair.step(), step != .finish {
          guard case .fetch(let request) = step else { continue }
          let pages = peers.lazy.compactMap { try? $0.store.page(of: request) }
          try repair.supply(try #require(pages.first, "no peer has the rows")) { block in
            let bytes = archive[block.object].map {
              Array($0[block.offset...].prefix(block.length))
            }
            return (try? store.archiveCache.keep(block, bytes ?? [])) != nil
          }
        }
        try repair.finish()
        fetched += repair.rowsFetched
      }
      return fetched
    }

    func expectIntact() throws {
      scrub()
      #expect(store.damage == nil)
      let expected = try SegmentModel.read(model.rows)
      let isSame = try SegmentModel.read(store) == expected
      store.close()
      let isSameOnDisk =
        try StateStore.withReadOnly(path: path) { try SegmentModel.read($0) } == expected
      #expect(isSame && isSameOnDisk)
    }
  }

  private let folder = TemporaryDirectory("repair")

  private func flip(_ file: ImmutableFile, at offset: Int) throws {
    let handle = try LinuxDisk().open(file.path, writable: true)
    try handle.write([try handle.read(at: offset, count: 1)[0] ^ 4], at: offset)
  }

  private func segments(_ node: Node, _ series: FileSeries) -> [ImmutableFile] {
    node.store.segments.entries.filter { $0.series == series }.map(\.file.contents)
  }

  @Test(arguments: 1...24 as ClosedRange<UInt64>)
  func `any damage is repaired from a peer that is ahead and has other files`(seed: UInt64) throws {
    var random = SeededRandom(seed)
    let (node, peer) = (
      try Node(folder.file("node"), seed: seed), try Node(folder.file("peer"), seed: seed)
    )
    for (each, end) in [(node, 600), (peer, 650)] as [(Node, UInt64)] {
      let count = UInt64(20 + Int.random(in: 0..<150, using: &random))
      // Version 2 begins at the same entry on both nodes, but in the middle of different buffers.
      try each.advance(to: 300 / count * count, commitEvery: count)
      if seed > 12 { each.buffer.segmentVersion = 2 }
      try each.advance(to: end, commitEvery: count)
      if Int.random(in: 0..<2, using: &random) == 0 { try each.store.maintainSegments() }
      try each.moveToHistory(
        before: Int64(Int.random(in: 0..<(seed > 12 ? 150 : 500), using: &random)))
    }
    let files =
      segments(node, .history) + segments(node, .events) + node.store.history.inUse.map(\.contents)
    for _ in 0..<4 {
      let file = files[Int.random(in: 0..<files.count, using: &random)]
      // The end of a history file is its index, which stays in memory.
      let end = SegmentFile.isName(file.name) ? file.bytes : file.bytes * 8 / 10
      try flip(file, at: Int.random(in: 0..<end, using: &random))
    }
    if seed % 4 == 0 { try #require(truncate(files[0].path, files[0].bytes / 3) == 0) }
    node.scrub()
    try #require(!node.store.damagedFiles.isEmpty && node.store.stateDamage == nil)
    // Merges leave the damaged files alone.
    try node.advance(to: 650, commitEvery: 10)
    try node.store.maintainSegments()
    try node.repair(from: [peer])
    try node.expectIntact()
  }

  @Test(arguments: [true, false])
  func `a store opens with a damaged first block in a history file`(isListed: Bool) throws {
    let nodes = try (0..<2).map { try Node(folder.file("node\($0)"), seed: 19) }
    for node in nodes { try node.advance(to: 400, commitEvery: 400) }
    try nodes[0].moveToHistory(before: .max)
    try flip(try #require(nodes[0].store.history.inUse.first).contents, at: 40)
    var batch = RowBatch()
    if !isListed { batch.delete(HistoryCatalog.key) }
    try nodes[0].store.write(batch)
    try nodes[0].store.flush()
    nodes[0].store.close()
    let reopened = try Node(folder.file("node0"), seed: 19)
    reopened.model = nodes[0].model
    reopened.scrub()
    #expect(try reopened.repair(from: [nodes[1]]) > 0)
    try reopened.expectIntact()
  }

  @Test func `nodes with damage in different blocks repair each other`() throws {
    let nodes = try (0..<3).map { try Node(folder.file("node\($0)"), seed: 20) }
    for (number, node) in nodes.enumerated() {
      try node.advance(to: 400, commitEvery: 400)
      let file = segments(node, .history)[0]
      try flip(file, at: file.bytes * (40 + 3 * number) / 100)
      #expect(throws: StorageError.self) { try SegmentModel.read(node.store) }
      #expect(try node.store.row(SegmentModel.key(0x45, 0, 8)) != nil, "other rows stay readable")
    }
    for node in nodes { try node.repair(from: nodes.filter { $0 !== node }) }
    for node in nodes { try node.expectIntact() }
  }

  @Test func `a block of a small file costs few rows, however long the history`() throws {
    let (node, peer) = (
      try Node(folder.file("node"), seed: 21), try Node(folder.file("peer"), seed: 21)
    )
    try node.advance(to: 1000, commitEvery: 500)
    try node.advance(to: 1003, commitEvery: 500)
    try peer.advance(to: 1003, commitEvery: 20)
    try flip(try #require(segments(node, .history).last), at: 10)
    node.scrub()
    #expect((1..<400).contains(try node.repair(from: [peer])), "of 8,000 orders")
    try node.expectIntact()
  }

  @Test func `a repaired history file does not duplicate the rows of other files`() throws {
    let (node, peer) = (
      try Node(folder.file("node"), seed: 25), try Node(folder.file("peer"), seed: 25)
    )
    for end in [1000, 1003] as [UInt64] {
      try node.advance(to: end, commitEvery: 500)
      try node.moveToHistory(before: .max)
    }
    try peer.advance(to: 1003, commitEvery: 500)
    let file = try #require(node.store.history.inUse.last).contents
    try flip(file, at: 10)
    node.store.close()
    let reopened = try Node(folder.file("node"), seed: 25)
    reopened.model = node.model
    reopened.scrub()
    #expect(try reopened.repair(from: [peer]) > 1000)
    #expect(try #require(reopened.store.history.inUse.last).bytes < 2 * file.bytes)
    try reopened.expectIntact()
  }

  @Test func `a file that is being moved is not repaired meanwhile`() throws {
    let node = try Node(folder.file("node"), seed: 26)
    try node.advance(to: 300, commitEvery: 100)
    let move = try #require(try node.store.archiveHistory(before: .max, bytesMin: 0) { _ in nil })
    let file = segments(node, .history)[1]
    // The move has the root of the file's index in memory.
    try flip(file, at: file.bytes - 1)
    node.scrub()
    #expect(node.store.damagedFiles == [file.name])
    #expect(try node.store.repair(file.name) == nil)
    _ = try move.run()
    try node.expectIntact()
  }

  @Test func `an event file is repaired after commits have continued it`() throws {
    let nodes = try (0..<2).map { try Node(folder.file("node\($0)"), seed: 27, version: 2) }
    for node in nodes { try node.advance(to: 200, commitEvery: 50) }
    try #require(segments(nodes[0], .events).count == 1)
    try flip(segments(nodes[0], .events)[0], at: 10)
    for node in nodes { try node.advance(to: 300, commitEvery: 50) }
    nodes[0].scrub()
    for node in nodes { try node.advance(to: 400, commitEvery: 50) }
    #expect(try nodes[0].repair(from: [nodes[1]]) > 0)
    try nodes[0].advance(to: 500, commitEvery: 50)
    try nodes[0].expectIntact()
  }

  /// From version 2, the candles are at the start of the index.
  @Test(arguments: [(1, 50), (2, 50), (2, 0)] as [(UInt8, Int)])
  func `an archive index is repaired with rows that stay local`(version: UInt8, percent: Int) throws
  {
    var node = try Node(folder.file("node"), seed: 22, version: version)
    let peer = try Node(folder.file("peer"), seed: 22, version: version)
    for each in [node, peer] { try each.advance(to: 3000, commitEvery: 1000) }
    let objects = try node.archive(before: .max)
    let index = try #require(node.store.history.inUse.first)
    try flip(index.contents, at: 10 + index.bytes * percent / 100)
    // The first block is in the cache, from which the repair would take it.
    node.store.close()
    node = try Node(folder.file("node"), seed: 22, version: version)
    node.scrub()
    #expect(try node.repair(from: [peer]) > 0 && node.store.damage == nil)

    let pinned = try node.buffer.pin(from: [], upTo: [0xFF])
    var rows: [RowChange] = []
    for _ in 0..<100_000 {
      do throws(StorageError) {
        guard try pinned.read(limit: 100, { rows.append(RowChange(key: $0, value: $1)) }) else {
          break
        }
      } catch {
        let block = try #require(error.missing)
        let object = try #require(objects[block.object])
        try node.store.archiveCache.keep(block, Array(object[block.offset...].prefix(block.length)))
      }
    }
    let isSame = try rows == SegmentModel.read(peer.model.rows)
    #expect(isSame)
  }

  @Test func `a segment file is repaired without the archive or its rows`() throws {
    let nodes = try (0..<2).map { try Node(folder.file("node\($0)"), seed: 28, version: 2) }
    for node in nodes {
      try node.advance(to: 1000, commitEvery: 500)
      _ = try node.archive(before: .max)
      try node.advance(to: 1003, commitEvery: 500)
    }
    let file = segments(nodes[0], .history)[0]
    try flip(file, at: file.bytes / 2)
    nodes[0].scrub()
    #expect((1..<100).contains(try nodes[0].repair(from: [nodes[1]])), "of 8,000 orders")
    #expect(segments(nodes[0], .history)[0].bytes == file.bytes && nodes[0].store.damage == nil)
  }

  @Test func `archived rows that a peer sends stay in the archive`() throws {
    let nodes = try (0..<2).map { try Node(folder.file("node\($0)"), seed: 29, version: 2) }
    try nodes[0].advance(to: 1000, commitEvery: 500)
    let objects = try nodes[0].archive(before: .max)
    // The peer has all rows in one file, so it cannot tell them apart.
    for node in nodes { try node.advance(to: 1003, commitEvery: 2000) }
    let file = segments(nodes[0], .history)[0]
    try flip(file, at: file.bytes / 2)
    nodes[0].scrub()
    #expect(try nodes[0].repair(from: [nodes[1]], archive: objects) > 1000)
    #expect(segments(nodes[0], .history)[0].bytes == file.bytes && nodes[0].store.damage == nil)
  }

  @Test(arguments: [false, true])
  func `lost events are repaired, also if their index is damaged`(isIndex: Bool) throws {
    let nodes = try (0..<2).map { try Node(folder.file("node\($0)"), seed: 30) }
    for node in nodes { try node.advance(to: 100, commitEvery: 100) }
    let file = try #require(nodes[0].store.segments.entries.first { $0.series == .events }).file
    try flip(file.contents, at: isIndex ? file.root[0].listedBlock.handle.offset : 10)
    nodes[0].scrub()
    try nodes[0].repair(from: [nodes[1]])
    try nodes[0].expectIntact()
  }

  @Test func `rows that were not requested are rejected`() throws {
    let node = try Node(folder.file("node"), seed: 23)
    try node.advance(to: 100, commitEvery: 100)
    try flip(segments(node, .history)[0], at: 10)
    node.scrub()
    let name = try #require(node.store.damagedFiles.first)
    let repair = try #require(try node.store.repair(name))
    while try repair.step() == .goOn {}
    let page = RowPage(rows: [RowChange(key: SegmentModel.key(0x15, 1), value: [1])], isLast: true)
    #expect(throws: StorageError.self) { try repair.supply(page) }
    #expect(throws: StorageError.self) { try repair.supply(RowPage(rows: [], isLast: false)) }
  }

  @Test func `a repair stops when the disk has no space for it`() throws {
    let node = try Node(folder.file("node"), seed: 25)
    try node.advance(to: 100, commitEvery: 100)
    try flip(segments(node, .history)[0], at: 10)
    node.scrub()
    let name = try #require(node.store.damagedFiles.first)
    let files = try LinuxDisk().list(node.store.path).sorted()
    #expect(throws: StorageError.self) { try node.store.repair(name) { _ in false } }
    do {
      var hasSpace = true
      let repair = try #require(try node.store.repair(name) { _ in hasSpace })
      #expect(try repair.step() == .goOn)
      hasSpace = false
      let error = #expect(throws: StorageError.self) { try repair.step() }
      #expect(error?.message.contains("free space") == true)
    }
    #expect(try LinuxDisk().list(node.store.path).sorted() == files)
  }

  @Test func `pinned rows stay as they were while the store changes`() throws {
    let node = try Node(folder.file("node"), seed: 24)
    try node.advance(to: 200, commitEvery: 20)
    try node.buffer.write(node.model.next(), upTo: node.model.index, at: 201)
    let expected = try SegmentModel.read(node.model.rows)
    let pinned = try node.buffer.pin(from: [], upTo: [0xFF])
    try node.advance(to: 400, commitEvery: 20)
    try node.store.maintainSegments()
    try node.moveToHistory(before: 300)
    try node.store.maintainSegments()
    var rows: [RowChange] = []
    while try pinned.read(limit: 50, { rows.append(RowChange(key: $0, value: $1)) }) {}
    let isSame = rows == expected
    #expect(isSame)
  }
}
