// HistoryFilesTests: the history files of earlier releases: leftovers of crashes, and corruption.
//
// Not here: query results (HistoryArchiveTests in MarketTests).

import Disk
import Glibc
import TestSupport
import Testing
import Wire

@testable import Storage

@Suite struct HistoryFilesTests {
  private let folder = TemporaryDirectory("history")
  private var path: String { folder.file("state") }

  /// Returns the 100 rows for the given move.
  private func rows(_ move: UInt8) -> [RowChange] {
    (0..<100).map { RowChange(key: [0x45, move, $0], value: [$0]) }
  }

  private func names(_ path: String) throws -> [String] {
    try LinuxDisk().list(path).filter { $0.hasPrefix("history") }
  }

  private func count(_ store: StateStore) throws -> Int {
    var count = 0
    try store.scan(prefix: [0x45]) { _, _ in
      count += 1
      return true
    }
    return count
  }

  @Test func `files left by a crash during a write or merge are removed`() throws {
    let store = try StateStore.open(path: path)
    try store.addHistoryFile(rows(1))
    let disk = LinuxDisk()
    let first = path + "/history-00000001-00000001.sst"
    try disk.link(first, to: folder.file("kept"))
    try store.addHistoryFile(rows(1) + rows(2), moves: 1...2)
    store.close()
    try disk.link(folder.file("kept"), to: first)
    _ = try disk.create(path + "/history-00000003-00000003.sst.tmp")
    let again = try StateStore.open(path: path)
    #expect(try names(path) == ["history-00000001-00000002.sst"])
    #expect(try count(again) == 200)
    try again.addHistoryFile(rows(3))
    again.close()
    try disk.remove(path + "/history-00000001-00000002.sst")
    let error = #expect(throws: StorageError.self) { try StateStore.open(path: path) }
    #expect(error == StorageError(path + "/history-00000001-00000002.sst", "is missing"))
  }

  @Test func `a corrupt history file is named in the error and marked for repair`() throws {
    let store = try StateStore.open(path: path)
    var random = SeededRandom(1)
    let noise = (0..<200).map { number in
      RowChange(
        key: [0x45, number], value: (0..<1000).map { _ in UInt8(truncatingIfNeeded: random.next()) }
      )
    }
    try store.addHistoryFile(noise)
    store.close()
    let file = path + "/history-00000001-00000001.sst"
    let disk = LinuxDisk()
    let handle = try disk.open(file, writable: true)
    let byte = try handle.read(at: 100_000, count: 1)
    try handle.write([byte[0] ^ 1], at: 100_000)
    let again = try StateStore.open(path: path)
    let error = #expect(throws: StorageError.self) { try count(again) }
    #expect(error?.path == file)
    #expect(error?.message.hasPrefix("older history cannot be read: Corruption") == true)
    #expect(again.damage == error && again.stateDamage == nil)
    #expect(again.damagedFiles == ["history-00000001-00000001.sst"])
  }
}
