// DiskFaultTests: misdirected writes, and disks that fill up, hang or roll back.
//
// Not here: crashes (LogCrashTests) and bit rot (LogCorruptionTests).

import Disk
import DiskSupport
import Raft
import Storage
import Synchronization
import TestSupport
import Testing

@Suite struct DiskFaultTests {
  @Test func `a misdirected write is detected and the log is repaired`() throws {
    for by in [-4096, 4096, 8192] {
      let disk = FaultDisk()
      let (store, _) = try LogRepairTests.open(disk)
      try LogRepairTests.write(store, 1)
      try store.prepareSpare()
      var faults = FaultDisk.Faults()
      faults.misdirectAt = 1
      faults.misdirectBy = by
      disk.setFaults(faults)
      try LogRepairTests.write(store, 1)
      disk.setFaults(FaultDisk.Faults())
      try LogRepairTests.write(store, 1)
      let (again, found) = try LogRepairTests.open(disk.after(.power))
      guard case .suspect = found.tail else {
        Issue.record("misdirected by \(by): \(found.tail)")
        continue
      }
      #expect(found.last.index <= LogIndex(1) && found.suspect != nil, "\(by): \(found.last)")
      try again.repair()
      try LogRepairTests.write(again, 1)
    }
  }

  /// Regression found by the simulator: the read searched the wrong group for the entry forever.
  @Test func `a read reports a misdirected group of other entries`() throws {
    let disk = FaultDisk()
    let (store, _) = try LogRepairTests.open(disk)
    try LogRepairTests.write(store, 2)
    try store.prepareSpare()
    var faults = FaultDisk.Faults()
    faults.misdirectAt = 1
    faults.misdirectBy = -8192
    disk.setFaults(faults)
    try LogRepairTests.write(store, 1)
    disk.setFaults(FaultDisk.Faults())
    let first = try store.read(after: .zero, bytesMax: 1)
    #expect(first.entries.map(\.index) == [LogIndex(1)])
    let thrown = #expect(throws: StorageError.self) {
      _ = try store.read(after: LogIndex(1), bytesMax: 1)
    }
    #expect(
      thrown?.description.contains("found a different group") == true,
      "\(String(describing: thrown))")
  }

  @Test func `a full disk fails a write before it starts, until space is freed`() throws {
    let disk = FaultDisk()
    let (store, _) = try LogRepairTests.open(disk)
    var faults = FaultDisk.Faults()
    faults.capacity = 2 * LogScenario.options.fileBytes
    disk.setFaults(faults)
    var thrown: StorageError?
    while thrown == nil {
      do { try LogRepairTests.write(store) } catch let error as StorageError { thrown = error }
    }
    #expect(thrown?.isFull == true && !store.hasFailed)
    let last = store.bounds.last
    #expect(try LogRun.reopen(disk.after(.power)).last == last)
    faults.capacity = nil
    disk.setFaults(faults)
    try LogRepairTests.write(store)
    #expect(try LogRun.reopen(disk.after(.power)).last.index == last.index.next)
  }

  @Test func `an entry is invisible until its sync completes`() throws {
    let disk = FaultDisk()
    let (store, _) = try LogRepairTests.open(disk)
    try LogRepairTests.write(store)
    try store.prepareSpare()
    let seen = Mutex<[LogIndex]>([])
    var faults = FaultDisk.Faults()
    faults.onSync = { seen.withLock { $0.append(store.bounds.last.index) } }
    disk.setFaults(faults)
    try LogRepairTests.write(store)
    #expect(seen.withLock { $0 } == [LogIndex(1)])
    #expect(store.bounds.last.index == LogIndex(2))
  }

  @Test func `the log accepts writes while a compaction waits for the disk`() throws {
    let disk = FaultDisk()
    let (store, _) = try LogRepairTests.open(disk)
    try LogRepairTests.write(store, 30)
    let last = store.bounds.last.index
    store.stateIsDurable(upTo: last)
    var faults = FaultDisk.Faults()
    faults.onRemove = { try? LogRepairTests.write(store) }
    disk.setFaults(faults)
    #expect(try store.compact(upTo: last, filesMax: 1))
    #expect(store.bounds.base != .zero && store.bounds.last.index > last)
    let found = try LogRun.reopen(disk.after(.power))
    #expect(found.base == store.bounds.base && found.last == store.bounds.last)
  }

  @Test(arguments: [false, true])
  func `a file that a compaction frees during a read is not corrupt`(isScrub: Bool) throws {
    let (disk, _, report) = try LogRepairTests.makeLog()
    let (store, _) = try LogRepairTests.open(disk)
    let last = store.bounds.last.index
    store.stateIsDurable(upTo: last)
    var faults = FaultDisk.Faults()
    faults.onRead = {
      disk.setFaults(FaultDisk.Faults())
      disk.damage(report.logFiles[0].file) { $0.removeAll() }
      _ = try? store.compact(upTo: last, filesMax: 1)
    }
    disk.setFaults(faults)
    if isScrub {
      var cursor = LogScrubCursor()
      #expect(store.scrub(&cursor, bytes: 1 << 20).isEmpty)
    } else {
      #expect(throws: StorageError.self) { try store.read(after: .zero, bytesMax: 1) }
    }
    #expect(store.bounds.base != .zero)
    try LogRepairTests.write(store)
  }

  @Test func `a rolled-back disk opens normally, because only peers can detect it`() throws {
    let disk = FaultDisk()
    let (store, _) = try LogRepairTests.open(disk)
    try LogRepairTests.write(store, 2)
    let backup = disk.after(.power)
    try LogRepairTests.write(store, 5)
    let found = try LogRun.reopen(backup)
    #expect(found.tail == .clean && found.last.index == LogIndex(2) && found.claim == .none)
  }
}
