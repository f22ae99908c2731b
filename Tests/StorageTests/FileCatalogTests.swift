// FileCatalogTests: a store never shows incomplete rows after one of its files was deleted, truncated or swapped.
//
// Not here: corrupt blocks (StoreCorruptionTests, SegmentTests).

import Disk
import Glibc
import TestSupport
import Testing
import Wire

@testable import Storage

@Suite struct FileCatalogTests {
  enum Fault: CaseIterable { case delete, truncate, swap }

  private let folder = TemporaryDirectory("catalog")
  private let disk = LinuxDisk()

  /// Creates a store with tables, history files of equal sizes, and segment files of every series.
  private func makeStore(_ path: String, seed: UInt64) throws -> StateStore {
    let store = try StateStore.open(path: path)
    for move in 1...3 as ClosedRange<UInt8> { try Self.move(move, store) }
    let buffer = StoreBuffer(store, writtenUpTo: 0)
    buffer.segmentVersion = 1
    var model = SegmentModel(seed: seed)
    for _ in 0..<2 {
      for _ in 0..<20 { try buffer.write(model.next(), upTo: model.index) }
      try buffer.writeOut()
    }
    for number in 1...2 as ClosedRange<UInt64> {
      var batch = RowBatch()
      batch.put(SegmentModel.key(0x42, number), [1])
      try buffer.write(batch, upTo: model.index + number)
      try buffer.writeOut()
    }
    try store.flush()
    // Wait for compactions, which would replace the tables.
    store.compact()
    return store
  }

  private static func move(_ move: UInt8, _ store: StateStore) throws {
    try store.addHistoryFile(rows(move))
  }

  private static func rows(_ move: UInt8) -> [RowChange] {
    (0..<100).map { RowChange(key: [0x44, move, $0], value: [$0]) }
  }

  private func files(_ path: String) throws -> [String] {
    try disk.list(path).filter(StateStore.isTable).map { DiskPath.join(path, $0) }
  }

  private func size(_ path: String) throws -> Int { try disk.open(path, writable: false).size() }

  /// Damages one of the files. A swap prefers a partner of the same size.
  private func inject(_ fault: Fault, _ file: String, among all: [String]) throws {
    switch fault {
    case .delete: try disk.remove(file)
    case .truncate: try #require(truncate(file, try size(file) / 2) == 0)
    case .swap:
      let others = all.filter { $0 != file }
      let other = try others.first { try size($0) == size(file) } ?? others[0]
      try disk.rename(file, to: file + ".aside")
      try disk.rename(other, to: file)
      try disk.rename(file + ".aside", to: other)
    }
  }

  /// The number of files that `makeStore` leaves: 1 table, 3 history files and 8 segment files.
  private static let fileCount = 12

  @Test(arguments: Fault.allCases)
  func `a stopped store does not open after a fault in any file`(fault: Fault) throws {
    for position in 0..<Self.fileCount {
      let path = folder.file("state\(position)")
      try makeStore(path, seed: UInt64(position)).close()
      let all = try files(path)
      try #require(all.count == Self.fileCount)
      try inject(fault, all[position], among: all)
      #expect(throws: StorageError.self, "\(all[position])") {
        try StateStore.withReadOnly(path: path, isCompared: true) { try SegmentModel.read($0) }
      }
      #expect(throws: StorageError.self, "\(all[position])") { try StateStore.open(path: path) }
    }
  }

  @Test(arguments: Fault.allCases)
  func `a running store restores the file or reports damage`(fault: Fault) throws {
    for position in 0..<Self.fileCount {
      let path = folder.file("state\(position)")
      let store = try makeStore(path, seed: UInt64(position))
      let rows = try SegmentModel.read(store)
      let all = try files(path)
      #expect(try store.checkFiles().isEmpty)
      // RocksDB's table sorts first. Only RocksDB has it open, so it cannot be restored.
      try inject(fault, all[position], among: position == 0 ? all : Array(all[1...]))
      guard fault != .truncate, position > 0 else {
        #expect(throws: StorageError.self, "\(all[position])") { try store.checkFiles() }
        #expect(store.damage != nil)
        continue
      }
      #expect(try store.checkFiles().contains(all[position]))
      #expect(try store.checkFiles().isEmpty && store.damage == nil)
      store.close()
      #expect(try SegmentModel.read(try StateStore.open(path: path)) == rows)
    }
  }

  @Test func `a restored file is read instead of the deleted one`() throws {
    let path = folder.file("state")
    let store = try makeStore(path, seed: 1)
    let rows = try SegmentModel.read(store)
    let moved = try files(path).dropFirst()
    for file in moved { try disk.rename(file, to: folder.file(DiskPath.name(of: file))) }
    #expect(try store.checkFiles().count == moved.count)
    // The removal of a snapshot truncates its last link to a file.
    for file in moved { try #require(truncate(folder.file(DiskPath.name(of: file)), 0) == 0) }
    store.scrubFully()
    #expect(try SegmentModel.read(store) == rows && store.damage == nil)
  }

  /// Release 0.3 adds and merges history files without changing the catalog.
  @Test(arguments: [true, false])
  func `history files that an earlier release wrote are listed at the next start`(
    hadCatalog: Bool
  ) throws {
    let path = folder.file("state")
    let store = try StateStore.open(path: path)
    try Self.move(1, store)
    let outdated = try #require(try store.ownRow(HistoryCatalog.key))
    try Self.move(2, store)
    try store.addHistoryFile(Self.rows(1) + Self.rows(2), moves: 1...2)
    try Self.move(3, store)
    var batch = RowBatch()
    if hadCatalog {
      batch.put(HistoryCatalog.key, outdated)
    } else {
      batch.delete(HistoryCatalog.key)
    }
    try store.write(batch)
    store.close()

    let upgraded = try StateStore.open(path: path)
    #expect(try SegmentModel.read(upgraded).count == 300)
    for _ in 1...2 { try upgraded.checkFiles() }
    let listed = try HistoryCatalog.decode(try upgraded.ownRow(HistoryCatalog.key), of: path)
    #expect(listed.count == 2 && !listed.contains { $0.checksum == 0 })
    upgraded.close()
    let newest = path + "/history-00000003-00000003.sst"
    try disk.remove(newest)
    let error = #expect(throws: StorageError.self) { try StateStore.open(path: path) }
    #expect(error == StorageError(newest, "is missing"))
  }
}
