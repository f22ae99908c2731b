// SegmentTests: reads across memory, segment files and RocksDB; merges, expiry, debt and corruption.
//
// Not here: crashes (SegmentCrashTests).

import Disk
import Raft
import TestSupport
import Testing
import Wire

@testable import Storage

@Suite struct SegmentTests {
  private let folder = TemporaryDirectory("segments")
  private var path: String { folder.file("state") }

  private func open(bufferBytes: Int = 32 << 20, version: UInt8 = 1) throws -> StoreBuffer {
    var options = StateStoreOptions()
    (options.mergeWidth, options.bufferBytes, options.largeFileBytes) = (3, bufferBytes, 30_000)
    let buffer = StoreBuffer(try StateStore.open(path: path, options: options), writtenUpTo: 0)
    (buffer.segmentVersion, buffer.onSeal) = (version, {})
    return buffer
  }

  /// Writes and commits batches. A batch's timestamp is its index.
  private func commit(_ count: Int, _ model: inout SegmentModel, _ buffer: StoreBuffer) throws {
    for _ in 0..<count {
      try buffer.write(model.next(), upTo: model.index, at: Int64(model.index))
    }
    try buffer.writeOut()
  }

  private func files(_ series: FileSeries, _ store: StateStore) -> [SegmentEntry] {
    store.segments.entries.filter { $0.series == series }
  }

  private func names() throws -> [String] { try LinuxDisk().list(path).filter(SegmentFile.isName) }

  private func expectSame(_ reader: any RowReader, _ model: SegmentModel) throws {
    let isSame = try SegmentModel.read(reader) == SegmentModel.read(model.rows)
    #expect(isSame, "at index \(model.index)")
  }

  @Test(arguments: [1, 2, 3, 4] as [UInt64])
  func `reads match a reference store wherever the rows are`(seed: UInt64) throws {
    let buffer = try open()
    let store = buffer.sealed.store
    var (model, random) = (SegmentModel(seed: seed), SeededRandom(seed))
    var merge: SegmentMerge?
    for round in 1...300 {
      // The first rows go to RocksDB, as before behaviour version 8.
      buffer.segmentVersion = round > 100 ? 2 : round > 40 ? 1 : 0
      try buffer.write(model.next(), upTo: model.index, at: Int64(round))
      switch random.next() % 40 {
      case 0...3: buffer.seal()
      case 4...8: try buffer.sealed.commitNext()
      case 9: try store.expireSegments()
      case 10...12:
        if try merge?.step() == false { merge = nil }
        merge = try merge ?? store.mergeSegments()
      case 13:
        buffer.remove([model.expireEvents(before: model.index / 2)])
        try buffer.writeOut()
      case 14:
        _ = try store.archiveHistory(before: Int64(round / 2), bytesMin: 0) { _ in nil }?.run()
      default: break
      }
      let kind = [0x02, 0x15, 0x44, 0x45, 0x46, 0x50][Int(random.next() % 6)] as UInt8
      let ends = (0..<2).map { _ in
        kind == 0x45
          ? SegmentModel.key(kind, random.next() % 2, random.next() % (8 * model.index))
          : SegmentModel.key(kind, random.next() % (model.index + 1))
      }.sorted { $0.lexicographicallyPrecedes($1) }
      #expect(try buffer.row(ends[0]) == model.rows.row(ends[0]), "round \(round)")
      for reverse in [false, true] {
        let found = try [buffer as any RowReader, model.rows].map {
          try SegmentModel.read($0, from: ends[0], upTo: ends[1], reverse: reverse, limit: 60)
        }
        #expect(found[0] == found[1], "round \(round)")
      }
    }
    try expectSame(buffer, model)
    merge = nil
    try buffer.writeOut()
    try store.maintainSegments()
    #expect(try names().count == store.segments.entries.count)
    #expect(try !store.hasOwnRows(kind: 0x02), "the outcomes in RocksDB were deleted")
    store.close()
    try StateStore.withReadOnly(path: path) { try expectSame($0, model) }
  }

  @Test(arguments: [1, 2] as [UInt8])
  func `a file with several index blocks is read in both directions`(version: UInt8) throws {
    let buffer = try open(version: version)
    var batch = RowBatch()
    let value = [UInt8](repeating: 7, count: SegmentWriter.blockBytes / 2)
    // Long keys fill the index blocks quickly.
    let padding = [UInt8](repeating: 0, count: 400)
    for part in 0..<3 as Range<UInt64> {
      var rows = RowBatch()
      for id in 400 * part..<400 * part + 400 {
        rows.put(SegmentModel.key(0x42, 2 * id) + padding, value)
      }
      batch.append(rows)
      try buffer.write(rows, upTo: part + 1)
      try buffer.writeOut()
    }
    try buffer.sealed.store.maintainSegments()
    let file = files(.history, buffer.sealed.store)[0].file
    #expect(
      file.root.count > 2 && file.depth == Int(version) + 1
        && file.root.count < (version == 2 ? 10 : 100))
    #expect(try file.verify() == nil)
    let keys = batch.changes.map(\.key)
    #expect(try SegmentModel.read(buffer).map(\.key) == keys)
    #expect(try SegmentModel.read(buffer, reverse: true).map(\.key) == keys.reversed())
    for id in 1..<1200 {
      let between = SegmentModel.key(0x42, UInt64(2 * id - 1))
      #expect(try SegmentModel.read(buffer, from: between, limit: 1).first?.key == keys[id])
      let before = try SegmentModel.read(buffer, upTo: keys[id], reverse: true, limit: 1)
      #expect(before.first?.key == keys[id - 1])
    }
  }

  @Test func `a store has no segment files until it is told to write them, and then always`() throws
  {
    var (model, buffer) = (SegmentModel(seed: 3), try open())
    buffer.segmentVersion = 0
    try commit(5, &model, buffer)
    #expect(try names().isEmpty && buffer.sealed.store.ownRow(SegmentCatalog.key) == nil)
    buffer.segmentVersion = 1
    try commit(5, &model, buffer)
    buffer.sealed.store.close()
    buffer = try open()
    buffer.segmentVersion = 0
    try commit(5, &model, buffer)
    #expect(files(.history, buffer.sealed.store).count == 2)
    try expectSame(buffer, model)
  }

  @Test func `candles go to segment files from version 2, and then always`() throws {
    var (model, buffer) = (SegmentModel(seed: 11), try open())
    try commit(30, &model, buffer)
    #expect(try buffer.sealed.store.ownRow(SegmentCatalog.versionKey) == nil)
    buffer.segmentVersion = 2
    try commit(30, &model, buffer)
    buffer.sealed.store.close()
    buffer = try open()
    try commit(30, &model, buffer)
    let own = try (0..<4).map { try buffer.sealed.store.ownRow(SegmentModel.key(0x44, $0)) != nil }
    #expect(own == [true, true, false, false])
    #expect(buffer.sealed.store.segments.version == SegmentVersion(number: 2, candlesSince: 60))
    try expectSame(buffer, model)
  }

  @Test func `commits continue an event file until it is shared, replaced or partly expired`()
    throws
  {
    let buffer = try open(version: 2)
    var model = SegmentModel(seed: 12)
    let (store, disk) = (buffer.sealed.store, LinuxDisk())
    func newest() -> String { files(.events, store).last?.file.path ?? "" }
    let ends: [() throws -> Void] = [
      { try store.checkpoint(to: folder.file("copy")) },
      { try disk.link(newest(), to: folder.file("link")) },
      {
        try disk.remove(newest())
        #expect(try store.checkFiles() == [newest()])
      },
      { buffer.remove([model.expireEvents(before: 5)]) },
    ]
    for (count, end) in ends.enumerated() {
      for _ in 0..<4 { try commit(20, &model, buffer) }
      #expect(try files(.events, store).count == count + 1 && store.checkFiles().isEmpty)
      try end()
      try buffer.writeOut()
    }
    try commit(1, &model, buffer)
    #expect(files(.events, store).count == 5)
    for entry in files(.events, store) {
      #expect(try entry.file.contents.checksum() == entry.checksum)
    }
    try expectSame(store, model)
    try StateStore.withReadOnly(path: folder.file("copy")) { _ in }
  }

  @Test func `verification covers every byte of a continued file`() throws {
    let buffer = try open(version: 2)
    for index in 1...3 as ClosedRange<UInt64> {
      var batch = RowBatch()
      batch.put(SegmentModel.key(0x50, index), [1, 2, 3])
      try buffer.write(batch, upTo: index)
      try buffer.writeOut()
    }
    let entry = files(.events, buffer.sealed.store)[0]
    let handle = try LinuxDisk().open(entry.file.path, writable: true)
    for offset in 0..<entry.bytes {
      let byte = try handle.read(at: offset, count: 1)
      for mask in [1, 0x80] as [UInt8] {
        try handle.write([byte[0] ^ mask], at: offset)
        #expect(throws: StorageError.self, "byte \(offset)") { try entry.file.verify() }
      }
      try handle.write(byte, at: offset)
    }
    #expect(try entry.file.verify() == nil)
  }

  @Test func `the last tier of history takes as many files as its size limit allows`() throws {
    var options = StateStoreOptions()
    (options.mergeWidth, options.historyFileBytes) = (4, 1_000_000)
    let buffer = StoreBuffer(try StateStore.open(path: path, options: options), writtenUpTo: 0)
    buffer.segmentVersion = 2
    var random = SeededRandom(13)
    for index in 1...64 as ClosedRange<UInt64> {
      var batch = RowBatch()
      batch.put(SegmentModel.key(0x42, index), random.bytes(100_000))
      try buffer.write(batch, upTo: index)
      try buffer.writeOut()
      try buffer.sealed.store.maintainSegments()
    }
    let sizes = files(.history, buffer.sealed.store).map { $0.bytes / 100_000 }
    #expect(sizes == [8, 8, 8, 8, 8, 8, 8, 4, 4])
  }

  @Test(arguments: [true, false])
  func `a buffer is committed only after the log and the writer reach its index`(isLog: Bool) throws
  {
    let buffer = try open()
    let allow = isLog ? buffer.sealed.allowCommits : buffer.sealed.finishEntries
    var model = SegmentModel(seed: 14)
    allow(4)
    try commit(3, &model, buffer)
    try commit(3, &model, buffer)
    #expect(buffer.writtenIndex == 3 && buffer.sealed.isPending)
    try expectSame(buffer, model)
    allow(6)
    try buffer.writeOut()
    #expect(buffer.writtenIndex == 6 && !buffer.sealed.isPending)
  }

  @Test func `a scrub continues from its saved position after a restart`() throws {
    var buffer = try open()
    var (model, cursor) = (SegmentModel(seed: 15), StateScrubCursor())
    try commit(200, &model, buffer)
    repeat {
      try buffer.sealed.store.scrub(&cursor, bytes: 50_000)
      try buffer.sealed.store.save(cursor)
      buffer.sealed.store.close()
      buffer = try open()
      if cursor.rounds == 0 {
        #expect(buffer.sealed.store.savedScrubCursor.position == cursor.position)
      }
    } while cursor.rounds == 0
    try expectSame(buffer, model)
  }

  @Test func `history is merged in tiers, and outcomes and events expire as whole files`() throws {
    let buffer = try open()
    var model = SegmentModel(seed: 4)
    let store = buffer.sealed.store
    for _ in 0..<14 {
      try commit(10, &model, buffer)
      try store.maintainSegments()
    }
    #expect(files(.history, store).map(\.tier) == [2, 1, 0, 0])
    #expect(files(.outcomes, store).map(\.tier) == [0, 0, 0])
    buffer.remove([model.expireEvents(before: 100)])
    try buffer.writeOut()
    try store.maintainSegments()
    #expect(files(.events, store).map(\.tier) == [1, 0, 0])
    #expect(try names().count == 10)
    try expectSame(store, model)
  }

  @Test func `long-lived outcomes do not keep the files of deleted ones`() throws {
    var buffer = try open()
    let (reference, value) = (MemoryStore(), [UInt8](repeating: 1, count: 1000))
    var (swept, peak): (Set<UInt64>, Int) = ([], 0)
    var sweptBytes = 0
    for round in 0..<60 as Range<UInt64> {
      // A row lives for 6 rounds. The first row of every tenth round lives for 35.
      var batch = RowBatch()
      for part in 0..<20 as Range<UInt64> {
        batch.put(SegmentModel.key(0x02, round, part), value)
        for life in [6, 35] as [UInt64] where round >= life {
          let isLong = part == 0 && (round - life) % 10 == 0
          if isLong == (life == 35) { batch.delete(SegmentModel.key(0x02, round - life, part)) }
        }
      }
      reference.write(batch)
      try buffer.write(batch, upTo: round + 1)
      try buffer.writeOut()
      let store = buffer.sealed.store
      let committed = files(.outcomes, store).map(\.file.number)
      try store.maintainSegments()
      for entry in files(.outcomes, store) where !committed.contains(entry.file.number) {
        swept.insert(entry.file.number)
        sweptBytes += entry.bytes
      }
      peak = max(peak, try names().count)
      let isSame = try SegmentModel.read(store) == SegmentModel.read(reference)
      #expect(isSame, "round \(round)")
      guard round == 30 else { continue }
      store.close()
      buffer = try open()
    }
    #expect(peak <= 10)
    #expect(!swept.isEmpty && sweptBytes <= swept.count * 5 * value.count)
  }

  @Test func `live outcomes are not rewritten`() throws {
    let buffer = try open()
    var model = SegmentModel(seed: 9)
    for _ in 0..<12 {
      try commit(2, &model, buffer)
      try buffer.sealed.store.maintainSegments()
    }
    #expect(files(.outcomes, buffer.sealed.store).count == 12)
  }

  @Test func `a scrub completes although files are added faster than it reads them`() throws {
    let buffer = try open()
    var (model, cursor) = (SegmentModel(seed: 10), StateScrubCursor())
    for _ in 0..<3 { try commit(1, &model, buffer) }
    // Leave RocksDB's rows in one step, and then read one file per step.
    let store = buffer.sealed.store
    let tables = store.liveTables.reduce(try RocksManifest(of: store).bytes) { $0 + $1.bytes }
    try store.scrub(&cursor, bytes: tables + 1)
    var steps = 0
    while cursor.rounds == 0, steps < 20 {
      try commit(1, &model, buffer)
      try buffer.sealed.store.scrub(&cursor, bytes: 1)
      steps += 1
    }
    #expect(cursor.rounds == 1 && steps >= 9)
  }

  @Test func `a merge does not bring back events that expired while it ran`() throws {
    let buffer = try open()
    var model = SegmentModel(seed: 5)
    let store = buffer.sealed.store
    for _ in 0..<3 { try commit(10, &model, buffer) }
    let merges = [try #require(try store.mergeSegments()), try #require(try store.mergeSegments())]
    #expect(try store.mergeSegments() == nil)
    buffer.remove([model.expireEvents(before: 5)])
    try buffer.writeOut()
    for merge in merges { while try merge.step() {} }
    try expectSame(store, model)
  }

  @Test func `debt rises steadily with uncommitted segments, and memory stays bounded`() throws {
    let buffer = try open(bufferBytes: 1 << 20)
    var debts: [Int] = []
    for index in 1...200 as ClosedRange<UInt64> where buffer.writtenIndex == 0 {
      debts.append(buffer.compactionDebt)
      var batch = RowBatch()
      batch.put(SegmentModel.key(0x50, index), [UInt8](repeating: 1, count: 52_000))
      try buffer.write(batch, upTo: index)
    }
    #expect(buffer.writtenIndex > 0 && buffer.bytes <= 4 << 20)
    #expect(debts[40] == 0 && debts.last == 1000)
    #expect(zip(debts, debts.dropFirst()).allSatisfy { (0...70).contains($1 - $0) })
  }

  @Test func `debt rises with unmerged files and falls when they are merged`() throws {
    let buffer = try open()
    var model = SegmentModel(seed: 6)
    for _ in 0..<9 { try commit(1, &model, buffer) }
    #expect(buffer.sealed.store.mergeDebt == 0)
    for _ in 0..<6 { try commit(1, &model, buffer) }
    #expect(buffer.sealed.store.mergeDebt == 250 && buffer.compactionDebt >= 250)
    try buffer.sealed.store.maintainSegments()
    #expect(buffer.sealed.store.mergeDebt == 0)
  }

  @Test func `a snapshot does not read segment files, and the scrubber finds their corruption`()
    throws
  {
    let buffer = try open()
    var model = SegmentModel(seed: 7)
    let store = buffer.sealed.store
    try commit(100, &model, buffer)
    let snapshots = try SnapshotStore.open(directory: folder.file("snapshots"))
    let contents = SnapshotContents(
      applied: .zero, configuration: nil, stateHash: 0, genesisHash: [], behaviour: 8)
    let intact = try snapshots.make(of: store) { _ in contents }
    #expect(snapshots.verify(intact).isEmpty, "the recorded checksums are those of the files")
    try StateStore.withReadOnly(path: intact.directory) { try expectSame($0, model) }

    let damaged = files(.history, store)[0]
    let handle = try LinuxDisk().open(damaged.file.path, writable: true)
    let offset = damaged.bytes / 2
    try handle.write([try handle.read(at: offset, count: 1)[0] ^ 1], at: offset)
    let snapshot = try snapshots.make(of: store) { _ in contents }
    #expect(snapshots.verify(snapshot).count == 1)
    #expect(throws: StorageError.self) {
      try StateStore.withReadOnly(path: snapshot.directory) { _ in }
    }
    var cursor = StateScrubCursor()
    let error = #expect(throws: StorageError.self) {
      while cursor.rounds == 0 { try store.scrub(&cursor, bytes: 4096) }
    }
    #expect(error?.path == damaged.file.path && store.damage == error)
    #expect(throws: StorageError.self) { try SegmentModel.read(store) }
    #expect(throws: StorageError.self) { try snapshots.make(of: store) { _ in contents } }
    #expect(try snapshots.removeAll(containing: damaged.file.contents.name) == 2)
    #expect(try LinuxDisk().list(snapshots.directory).isEmpty)
  }

  @Test(arguments: [false, true])
  func `a missing or truncated segment file prevents opening`(isMissing: Bool) throws {
    let buffer = try open()
    var model = SegmentModel(seed: 8)
    try commit(5, &model, buffer)
    let file = files(.events, buffer.sealed.store)[0].file.path
    buffer.sealed.store.close()
    let start = try LinuxDisk().open(file, writable: false).read(at: 0, count: 100)
    try LinuxDisk().remove(file)
    if !isMissing { try LinuxDisk().create(file).write(start, at: 0) }
    let error = #expect(throws: StorageError.self) { try StateStore.open(path: path) }
    #expect(error?.path == file)
  }
}
