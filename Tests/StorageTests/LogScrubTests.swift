// LogScrubTests: scrubbing the log and snapshots finds all corruption, with no false alarms.
//
// Not here: corruption found at startup (LogCorruptionTests).

import DiskSupport
import Raft
import Storage
import TestSupport
import Testing
import Wire

@Suite struct LogScrubTests {
  /// Runs one full scrub and returns the corruption found.
  private func fullScrub(_ store: LogStore, bytes: Int) -> (
    corruptions: [LogCorruption], steps: Int
  ) {
    var cursor = LogScrubCursor()
    var corruptions: [LogCorruption] = []
    var steps = 0
    while cursor.rounds == 0 {
      corruptions += store.scrub(&cursor, bytes: bytes)
      steps += 1
    }
    return (corruptions, steps)
  }

  @Test func `scrubbing reads every block once, in steps`() throws {
    let (disk, _, report) = try LogRepairTests.makeLog()
    let (store, _) = try LogRepairTests.open(disk)
    let blocks = report.logFiles.reduce(0) { $0 + $1.bytesUsed / 4096 }
    let single = fullScrub(store, bytes: 1)
    #expect(single.corruptions.isEmpty && single.steps == blocks + 1)
    #expect(fullScrub(store, bytes: 1 << 20).steps == report.logFiles.count + 1)
    try LogRepairTests.write(store, 10)
    try store.reset(to: EntryID(term: Term(9), index: LogIndex(1000)))
    #expect(fullScrub(store, bytes: 8192).corruptions.isEmpty)
  }

  @Test func `a pass ends although the log grows faster than it is read`() throws {
    let (disk, _, report) = try LogRepairTests.makeLog()
    let (store, _) = try LogRepairTests.open(disk)
    var cursor = LogScrubCursor()
    for _ in 0...report.logFiles.reduce(0, { $0 + $1.bytesUsed / 4096 }) {
      #expect(store.scrub(&cursor, bytes: 1).isEmpty)
      try LogRepairTests.write(store, 2)
    }
    #expect(cursor.rounds == 1)
  }

  @Test func `scrubbing reports every corrupt block`() throws {
    let (disk, _, report) = try LogRepairTests.makeLog()
    let (store, _) = try LogRepairTests.open(disk)
    var random = SeededRandom(5)
    for logFile in report.logFiles {
      for block in 0..<logFile.bytesUsed / 4096 {
        let before = disk.bytes(logFile.file)
        let start = block * 4096
        switch block % 3 {
        case 0:
          let byte = start + Int.random(in: 0..<4096, using: &random)
          disk.flip(logFile.file, byte: byte, bit: 1)
        case 1:
          disk.damage(logFile.file) { bytes in
            for byte in start..<start + 4096 { bytes[byte] = 0 }
          }
        default:
          // Simulate a misdirected write by copying an intact block from the same log.
          let other = disk.bytes(report.logFiles[0].file)
          disk.damage(logFile.file) {
            $0.replaceSubrange(start..<start + 4096, with: other[..<4096])
          }
        }
        let found = fullScrub(store, bytes: 1 << 20).corruptions
        #expect(
          found.contains { $0.file == logFile.file && $0.offset == start },
          "\(logFile.file) block \(block): \(found)")
        disk.damage(logFile.file) { $0 = before }
      }
    }
    #expect(fullScrub(store, bytes: 1 << 20).corruptions.isEmpty)
  }

  @Test func `scrubbing ignores corruption that was already repaired`() throws {
    let (disk, _, report) = try LogRepairTests.makeLog()
    disk.flip(report.logFiles[1].file, byte: 3 * 4096 + 300, bit: 3)
    let (store, _) = try LogRepairTests.open(disk)
    try store.repair()
    try LogRepairTests.write(store, 5)
    #expect(fullScrub(store, bytes: 4096).corruptions.isEmpty)
    #expect(
      fullScrub(try LogRepairTests.open(disk.after(.power)).0, bytes: 4096).corruptions.isEmpty)
  }

  @Test func `snapshot scrubbing checks all files and drops a corrupt snapshot`() throws {
    let disk = FaultDisk()
    let store = try SnapshotStore.open(disk: disk, directory: "/s")
    #expect(try store.scrub() == nil)
    let first = try ModelSnapshot(index: 10, tables: [1, 2]).make(store, disk)
    let second = try ModelSnapshot(index: 20, tables: [3]).make(store, disk)
    let files = first.manifest.files.count + second.manifest.files.count
    for _ in 0..<2 * files { #expect(try store.scrub() == nil) }
    let path = second.directory + "/000001.sst"
    disk.flip(path, byte: 77, bit: 7)
    let found = try (0..<files).compactMap { _ in try store.scrub() }
    #expect(found.map(\.path) == [path])
    #expect(store.latest == first && store.ignored.map(\.path) == [path])
  }

  @Test func `snapshot scrubbing checks the manifest`() throws {
    let disk = FaultDisk()
    let store = try SnapshotStore.open(disk: disk, directory: "/s")
    let snapshot = try ModelSnapshot(index: 10, tables: [1]).make(store, disk)
    disk.flip(snapshot.directory + "/manifest", byte: 20, bit: 1)
    #expect(try store.scrub()?.path == snapshot.directory + "/manifest")
  }

  @Test func `a snapshot with an unreadable file is kept and checked again`() throws {
    let disk = FaultDisk()
    let made = try SnapshotStore.open(disk: disk, directory: "/s")
    let snapshot = try ModelSnapshot(index: 10, tables: [1, 2]).make(made, disk)
    let files = snapshot.manifest.files.count
    let unreadable = disk.after(.process)
    unreadable.makeUnreadable(snapshot.directory + "/000001.sst", byte: 0)
    let store = try SnapshotStore.open(disk: unreadable, directory: "/s")
    for round in 1...2 {
      var failures = 0
      for _ in 0..<files {
        do {
          let damage = try store.scrub()
          #expect(damage == nil)
        } catch {
          failures += 1
        }
      }
      #expect(failures == 1 && store.latest == snapshot, "round \(round)")
    }
    #expect(store.ignored.isEmpty)
    #expect(store.verify(snapshot).count == 1, "who asks is told")
    unreadable.makeUnreadable(snapshot.directory + "/manifest", byte: 0)
    let again = try SnapshotStore.open(disk: unreadable, directory: "/s")
    #expect(again.snapshots.isEmpty && again.ignored.count == 1)
    try again.removeOld(keeping: 1)
    #expect(try unreadable.exists(snapshot.directory + "/manifest"))
    try again.removeOld(keeping: 0)
    #expect(try !unreadable.exists(snapshot.directory))
  }
}
