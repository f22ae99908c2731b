// LogSpaceTests: detecting a full disk before a group is written, using the space reserve, and
// retaining trailing entries on compaction.
//
// Not here: corruption (LogScrubTests).

import Disk
import DiskSupport
import Glibc
import Raft
import Storage
import TestSupport
import Testing

@Suite struct LogSpaceTests {
  private static let logFile = LogScenario.options.fileBytes

  private func open(_ disk: any Disk, _ options: LogOptions = LogScenario.options) throws
    -> LogStore
  {
    try LogStore.open(
      disk: disk, directory: LogScenario.directory, identity: LogScenario.identity,
      options: options
    ).0
  }

  /// Opens the log with its space reserve allocated.
  private func openWithReserve(_ disk: LimitedSpaceDisk) throws -> LogStore {
    let reserve = SpaceReserve(
      disk: disk, path: "/reserve", bytes: 2 * Self.logFile, lowBytes: 1000)
    #expect(try reserve.check().isHeld)
    var options = LogScenario.options
    options.reserve = reserve
    return try open(disk, options)
  }

  @Test func `a write to a full disk changes nothing and can be retried`() throws {
    let inner = FaultDisk()
    let disk = LimitedSpaceDisk(inner)
    let store = try open(disk)
    disk.free.store(0, ordering: .relaxed)
    var refused = false
    var written = 0
    while !refused {
      let before = inner.bytes(LogScenario.directory + "/0000000000000001.segment")
      let calls = inner.calls
      do {
        try LogRepairTests.write(store)
        written += 1
      } catch let error as StorageError {
        #expect(error.isFull && !store.hasFailed, "\(error)")
        #expect(inner.calls == calls)
        #expect(inner.bytes(LogScenario.directory + "/0000000000000001.segment") == before)
        refused = true
      }
    }
    #expect(written > 0 && store.bounds.last.index.value == UInt64(written))
    #expect(throws: StorageError.self) { try LogRepairTests.write(store) }
    disk.free.store(Self.logFile, ordering: .relaxed)
    try LogRepairTests.write(store)
    let found = try LogRun.reopen(inner.after(.power))
    #expect(found.tail == .clean && found.last.index.value == UInt64(written + 1))
  }

  @Test func `writes within the reported capacity need no new disk space`() throws {
    let inner = FaultDisk()
    let disk = LimitedSpaceDisk(inner)
    let store = try open(disk)
    #expect(store.preallocatedBytes == Self.logFile - 2 * 4096)
    try store.prepareSpare()
    #expect(store.preallocatedBytes == 2 * (Self.logFile - 2 * 4096))
    disk.free.store(0, ordering: .relaxed)
    let before = store.preallocatedBytes
    try LogRepairTests.write(store)
    #expect(store.preallocatedBytes == before - 2 * 4096)
  }

  @Test
  func `the reserve is released when the log needs it and recreated when space is plentiful`()
    throws
  {
    let inner = FaultDisk()
    let disk = LimitedSpaceDisk(inner)
    try inner.makeDirectory("/data")
    let reserve = SpaceReserve(
      disk: disk, path: "/data/reserve", bytes: 2 * Self.logFile, lowBytes: 1000)
    disk.free.store(8 * Self.logFile - 1, ordering: .relaxed)
    #expect(try !reserve.check().isHeld, "less than four times its size is free")
    #expect(!reserve.release())
    disk.free.store(8 * Self.logFile, ordering: .relaxed)
    let held = try reserve.check()
    #expect(held.isHeld && !held.isLow)
    #expect(inner.bytes("/data/reserve").count == 2 * Self.logFile)

    var options = LogScenario.options
    options.reserve = reserve
    let store = try open(disk, options)
    disk.free.store(999, ordering: .relaxed)
    #expect(try reserve.check().isLow)
    try LogRepairTests.write(store)
    #expect(try disk.exists("/data/reserve"), "the present segment has room")
    // This disk does not track usage, so the test adds the space that releasing the reserve frees.
    var thrown: StorageError?
    while thrown == nil {
      do { try LogRepairTests.write(store) } catch let error as StorageError { thrown = error }
    }
    #expect(try !disk.exists("/data/reserve"))
    disk.free.store(2 * Self.logFile, ordering: .relaxed)
    try LogRepairTests.write(store, 2)
    let used = try reserve.check()
    #expect(used.isLow && !used.isHeld, "low as long as the reserve is gone")
    disk.free.store(8 * Self.logFile, ordering: .relaxed)
    let again = try reserve.check()
    #expect(again.isHeld && !again.isLow)
  }

  @Test func `a repair on a full disk releases the reserve`() throws {
    let (inner, _, report) = try LogRepairTests.makeLog()
    let last = try #require(report.logFiles.last)
    inner.flip(last.file, byte: 300, bit: 3)
    let disk = LimitedSpaceDisk(inner)
    let store = try openWithReserve(disk)
    disk.free.store(Self.logFile - 1, ordering: .relaxed)
    // This disk does not track usage, so the test adds the space that releasing the reserve frees.
    #expect(throws: StorageError.self) { try store.repair() }
    #expect(try !disk.exists("/reserve"))
    disk.free.store(2 * Self.logFile, ordering: .relaxed)
    let repaired = try store.repair()
    #expect(repaired.suspect != nil)
    try LogRepairTests.write(store)
    #expect(try LogRun.reopen(inner.after(.power)).last == store.bounds.last)
  }

  @Test func `a log is repaired by truncation if there is no space to rewrite it`() throws {
    let (inner, log, _) = try LogCorruptPrefixTests.makeSingleFileLog()
    let file = LogCorruptPrefixTests.file
    inner.flip(file, byte: 9 * 4096 + 300, bit: 3)
    let disk = LimitedSpaceDisk(inner)
    let store = try open(disk)
    let rest = try store.discardCorruptPrefix(below: log.entries[25].id)
    #expect(rest?.last == log.last)
    disk.free.store(Self.logFile, ordering: .relaxed)
    let refused = #expect(throws: StorageError.self) { try store.repair() }
    #expect(refused?.isFull == true)
    let again = try open(disk)
    let repaired = try again.repair()
    #expect(repaired.suspect == .upTo(log.last) && repaired.last < log.last)
    try LogRepairTests.write(again)
    #expect(
      try inner.list(LogScenario.directory).allSatisfy { $0.hasSuffix(".segment") },
      "nothing half done is left")
  }

  /// Creates a repaired log with a torn last group, so that the next write needs a new file.
  private func makeTornLog() throws -> (disk: FaultDisk, last: EntryID) {
    let (whole, log, report) = try LogRepairTests.makeLog()
    whole.flip(report.logFiles[1].file, byte: 2 * 4096 + 300, bit: 3)
    try LogRepairTests.open(whole).0.repair()
    for seed in UInt64(0)..<100 {
      let disk = whole.after(.power)
      let (store, _) = try LogRepairTests.open(disk)
      disk.setFaults(FaultDisk.Faults(stopAfter: 1))
      #expect(throws: StorageError.self) { try LogRepairTests.write(store) }
      let crashed = disk.after(.tornPower(seed: seed))
      if try LogRepairTests.open(crashed.after(.power)).1.tail == .torn {
        return (crashed, log.last)
      }
    }
    throw StorageError("/", "no write is torn")
  }

  @Test(arguments: [true, false])
  func `a reset and clearing a claim release the reserve if they need a file`(
    isReset: Bool
  ) throws {
    let (inner, last) = try makeTornLog()
    let disk = LimitedSpaceDisk(inner)
    let store = try openWithReserve(disk)
    #expect(store.needsSpare)
    disk.free.store(Self.logFile - 1, ordering: .relaxed)
    func end() throws {
      if isReset {
        try store.reset(to: EntryID(term: last.term, index: LogIndex(last.index.value + 2)))
      } else {
        try store.clearSuspect()
      }
    }
    // This disk does not track usage, so the test adds the space that releasing the reserve frees.
    let refused = #expect(throws: StorageError.self) { try end() }
    #expect(refused?.isFull == true && !store.hasFailed, "nothing was begun")
    #expect(try !disk.exists("/reserve"))
    disk.free.store(2 * Self.logFile, ordering: .relaxed)
    try end()
    #expect(try (LogRun.reopen(inner.after(.power)).suspect == nil) == !isReset)
  }

  @Test func `the low space threshold has hysteresis`() throws {
    let disk = LimitedSpaceDisk(FaultDisk())
    let reserve = SpaceReserve(disk: disk, path: "/data/reserve", bytes: 1 << 40, lowBytes: 1000)
    for (free, isLow) in [(1000, false), (999, true), (1249, true), (1250, false), (1000, false)] {
      disk.free.store(free, ordering: .relaxed)
      #expect(try reserve.check() == SpaceReport(freeBytes: free, isLow: isLow, isHeld: false))
    }
  }

  @Test func `a reserve that cannot be fully allocated leaves no file`() throws {
    let disk = FaultDisk()
    try disk.makeDirectory("/data")
    let reserve = SpaceReserve(disk: disk, path: "/data/reserve", bytes: 100_000)
    var faults = FaultDisk.Faults(failAt: 2, failure: ENOSPC)
    faults.failsForever = false
    disk.setFaults(faults)
    #expect(try !reserve.check().isHeld)
    #expect(try disk.list("/data").isEmpty)
    disk.setFaults(FaultDisk.Faults())
    #expect(try reserve.check().isHeld)
  }

  @Test func `compaction keeps entries that are not durable in the state store`() throws {
    let store = try open(FaultDisk())
    try LogRepairTests.write(store, 20)
    try store.compact(upTo: LogIndex(20))
    #expect(store.bounds.base == .zero)
    store.stateIsDurable(upTo: LogIndex(7))
    store.stateIsDurable(upTo: LogIndex(5))
    try store.compact(upTo: LogIndex(20))
    #expect(store.bounds.base.index > .zero && store.bounds.base.index <= LogIndex(7))
  }

  @Test func `compaction keeps the trailing entries and bytes`() throws {
    func base(_ change: (inout LogOptions) -> Void) throws -> UInt64 {
      var options = LogScenario.options
      change(&options)
      let store = try open(FaultDisk(), options)
      try LogRepairTests.write(store, 30)
      store.stateIsDurable(upTo: LogIndex(30))
      try store.compact(upTo: LogIndex(30))
      return store.bounds.base.index.value
    }
    let whole = try base { _ in }
    #expect(whole == 27, "three entries of two blocks fit into a segment behind its head")
    for entries in 0...31 {
      let kept = try base { $0.trailingEntries = entries }
      #expect(
        Int(kept) <= 30 - min(30, entries) && Int(kept) > 30 - 3 - max(3, entries), "\(entries)")
    }
    for logFiles in 1...9 {
      // The current file is full.
      let kept = try base { $0.trailingBytes = logFiles * Self.logFile }
      #expect(kept == UInt64(30 - 3 * logFiles), "\(logFiles)")
    }
  }
}
