// LogRepairTests: a corrupt log reports which entries it may have lost, persists that claim and
// continues after its intact part.
//
// Not here: detecting corruption (LogCorruptionTests) and resets to a snapshot (LogResetTests).

import Disk
import DiskSupport
import Raft
import Storage
import TestSupport
import Testing
import Wire

@Suite struct LogRepairTests {
  static let crashes: [FaultDisk.Crash] =
    [.process, .power] + (0..<6).map { FaultDisk.Crash.tornPower(seed: $0) }

  static func open(_ disk: FaultDisk) throws -> (LogStore, RecoveredLog) {
    try LogStore.open(
      disk: disk, directory: LogScenario.directory, identity: LogScenario.identity,
      options: LogScenario.options)
  }

  /// Creates a log with many groups and files and returns its report.
  static func makeLog() throws -> (disk: FaultDisk, log: ModelLog, report: LogReport) {
    let disk = FaultDisk()
    let run = LogRun(LogScenario.standard(cuts: false), on: disk)
    #expect(run.finished)
    let report = try LogStore.verify(disk: disk, directory: LogScenario.directory)
    return (disk, run.acknowledged, report)
  }

  static func write(_ store: LogStore, _ count: Int = 1, term: UInt64 = 9) throws {
    for _ in 0..<count {
      let id = EntryID(term: Term(term), index: store.bounds.last.index.next)
      let entry = Entry(id: id, kind: .command, payload: [UInt8](repeating: 1, count: 5000))
      try store.write([
        LogWrite(sequence: 1, entries: [entry], hardState: HardState(term: Term(term)))
      ])
    }
  }

  @Test func `any single corrupt block is repaired, and the log remembers its former end`() throws {
    let (disk, log, report) = try Self.makeLog()
    var kept = 0
    for logFile in report.logFiles {
      for block in 0..<logFile.bytesUsed / 4096 {
        let damaged = disk.after(.process)
        damaged.flip(logFile.file, byte: block * 4096 + 300, bit: 3)
        let (store, found) = try Self.open(damaged)
        let place = "\(logFile.file) block \(block)"
        // One flipped bit leaves the block's own header readable.
        #expect(found.suspect == .upTo(log.last), "\(place): \(found.claim)")
        #expect(!found.voteUnreadable, "\(place)")
        #expect(found.hardState.term == log.hardState.term, "\(place)")
        #expect(found.hardState.vote == log.hardState.vote, "\(place)")
        let intact = try found.entries(after: found.base.index)
        // The intact part shows an earlier state of the log, so it may hold entries truncated
        // later.
        let known = Dictionary(uniqueKeysWithValues: log.entries.map { ($0.index, $0) })
        #expect(
          intact.allSatisfy { known[$0.index].map { $0.term } ?? Term(9) >= $0.term }, "\(place)")
        #expect(
          intact.allSatisfy { known[$0.index]?.term != $0.term || known[$0.index] == $0 },
          "\(place)")
        kept += intact.count
        #expect(throws: StorageError.self) { try Self.write(store) }
        let repaired = try store.repair()
        #expect(repaired.last == found.last && repaired.claim == found.claim, "\(place)")
        try Self.write(store, 8)
        let restarted = damaged.after(.power)
        let (again, reopened) = try Self.open(restarted)
        #expect(reopened.tail == .clean, "\(place): \(reopened.tail)")
        #expect(reopened.claim == found.claim, "\(place)")
        #expect(
          try reopened.entries(after: found.base.index).prefix(intact.count) == intact[...],
          "\(place)")
        #expect(reopened.last.index.value == found.last.index.value + 8, "\(place)")
        try again.clearSuspect()
        #expect(try Self.open(restarted.after(.power)).1.claim == .none, "\(place)")
        #expect(
          try LogStore.verify(disk: restarted, directory: LogScenario.directory).corruptions
            .isEmpty,
          "\(place)")
      }
    }
    #expect(kept > 0)
  }

  @Test
  func `files set aside by a repair are removed once the log is complete, even after a crash`()
    throws
  {
    let (whole, log, report) = try Self.makeLog()
    whole.flip(report.logFiles[1].file, byte: 2 * 4096 + 300, bit: 3)
    func setAsideCount(_ disk: FaultDisk) throws -> Int {
      try disk.list(LogScenario.directory).count { $0.hasSuffix(".damaged") }
    }
    let (first, _) = try Self.open(whole)
    try first.repair()
    try Self.write(first, log.entries.count)
    #expect(try setAsideCount(whole) == report.logFiles.count - 2)
    var stopAfter = 0
    var isDone = false
    while !isDone {
      let disk = whole.after(.power)
      let (store, found) = try Self.open(disk)
      #expect(found.suspect != nil)
      #expect(try setAsideCount(disk) > 0, "kept as long as it may be missed")
      disk.setFaults(FaultDisk.Faults(stopAfter: stopAfter))
      isDone = (try? store.clearSuspect()) != nil
      for crash in Self.crashes {
        let restarted = disk.after(crash)
        let (_, found) = try Self.open(restarted)
        #expect(
          try (found.suspect == nil) == (setAsideCount(restarted) == 0),
          "stop \(stopAfter), \(crash)")
      }
      stopAfter += 1
    }
    #expect(stopAfter > 4)
  }

  @Test func `a log with an undecodable last block has an unknown end`() throws {
    let (disk, _, report) = try Self.makeLog()
    let last = try #require(report.logFiles.last)
    let block = last.bytesUsed / 4096 - 1
    // Corrupt both headers of the otherwise intact last block. A torn write cannot do that.
    disk.flip(last.file, byte: block * 4096 + 9, bit: 0)
    disk.flip(last.file, byte: (block + 1) * 4096 - 9, bit: 0)
    let (store, found) = try Self.open(disk)
    #expect(found.suspect == .unknown && found.voteUnreadable)
    try store.repair()
    try Self.write(store, 3)
    #expect(try Self.open(disk.after(.power)).1.claim == found.claim)
    try store.clearSuspect()
    #expect(try Self.open(disk.after(.power)).1.claim == .none)
  }

  @Test func `an unreadable block after the end is treated as a possible end`() throws {
    let (disk, _, report) = try Self.makeLog()
    let last = try #require(report.logFiles.last)
    disk.makeUnreadable(last.file, byte: last.bytesUsed + 700)
    let (_, found) = try Self.open(disk)
    #expect(found.suspect == .unknown && found.voteUnreadable)
  }

  @Test func `corruption of a repaired log does not erase its claim`() throws {
    let (disk, log, report) = try Self.makeLog()
    disk.flip(report.logFiles[1].file, byte: 2 * 4096 + 300, bit: 3)
    let (store, first) = try Self.open(disk)
    #expect(first.suspect == .upTo(log.last))
    try store.repair()
    try Self.write(store, 2)
    #expect(store.bounds.last.index < log.last.index)
    let repaired = try LogStore.verify(disk: disk, directory: LogScenario.directory)
    let logFile = try #require(repaired.logFiles.last)
    for block in 0..<logFile.bytesUsed / 4096 {
      let damaged = disk.after(.power)
      damaged.flip(logFile.file, byte: block * 4096 + 300, bit: 3)
      let (again, found) = try Self.open(damaged)
      guard case .suspect = found.tail else {
        Issue.record("block \(block): \(found.tail)")
        continue
      }
      switch found.suspect {
      case .unknown: break
      case .upTo(let id): #expect(id >= log.last, "block \(block)")
      case nil: Issue.record("block \(block): the claim is gone")
      }
      try again.repair()
      try Self.write(again, 2)
      #expect(try Self.open(damaged.after(.power)).1.claim == found.claim, "block \(block)")
    }
  }

  /// Regression found by the simulator: an earlier repair's expired claim was used as the current
  /// one.
  @Test func `corruption before the end of an earlier claim does not hide a later claim`() throws {
    let (disk, log, report) = try Self.makeLog()
    disk.flip(report.logFiles[1].file, byte: 2 * 4096 + 300, bit: 3)
    let (first, found) = try Self.open(disk)
    #expect(found.suspect == .upTo(log.last))
    try first.repair()
    try Self.write(first)
    try first.clearSuspect()
    try Self.write(first)
    let held = first.bounds.last
    #expect(held > log.last)
    let logFile = try #require(
      try LogStore.verify(disk: disk, directory: LogScenario.directory).logFiles.last)
    // The last entry is lost, and the second repair records a claim for it.
    let again = disk.after(.power)
    again.flip(logFile.file, byte: logFile.bytesUsed - 2 * 4096 + 300, bit: 3)
    let (second, lost) = try Self.open(again)
    #expect(lost.suspect == .upTo(held) && lost.last < held)
    try second.repair()
    // Then corrupt a group written before the first claim was cleared.
    let last = again.after(.power)
    last.flip(logFile.file, byte: 2 * 4096 + 300, bit: 3)
    #expect(try Self.open(last).1.suspect == .upTo(held))
  }

  /// Corrupts and repairs a log, appends to it and clears the claim, stopping after each operation
  /// in turn.
  static func firstViolation(
    _ injector: BugInjector<StorageBug> = BugInjector()
  ) throws -> String? {
    let (whole, log, report) = try makeLog()
    let last = report.logFiles.count - 1
    for (logFile, block) in [(0, 0), (last / 2, 0), (last / 2, 2), (last, 2)] {
      let logFile = report.logFiles[logFile]
      let damaged = whole.after(.power)
      damaged.flip(logFile.file, byte: block * 4096 + 300, bit: 3)
      var stopAfter = 0
      while true {
        let disk = damaged.after(.power)
        disk.injector = injector
        disk.setFaults(FaultDisk.Faults(stopAfter: stopAfter))
        var progress = 0
        do {
          let (store, found) = try open(disk)
          guard found.suspect == .upTo(log.last) else { return "claim \(found.claim)" }
          try store.repair()
          progress = 1
          try write(store)
          progress = 2
          try store.clearSuspect()
          progress = 3
        } catch {}
        for crash in crashes {
          let place = "\(logFile.file) block \(block), stop \(stopAfter), \(crash)"
          if let wrong = try check(disk.after(crash), progress, log.last) {
            return "\(place): \(wrong)"
          }
        }
        if progress == 3 { break }
        stopAfter += 1
      }
      guard stopAfter > 15 else { return "too few operations: \(stopAfter)" }
    }
    return nil
  }

  private static func check(
    _ disk: FaultDisk, _ progress: Int, _ last: EntryID
  ) throws -> String? {
    let (store, found) = try open(disk)
    if case .suspect = found.tail {
      if progress > 0 { return "the repair was not durable" }
    } else if progress == 0, found.suspect == nil {
      return "clean without a repair that was finished"
    }
    if progress < 2, found.suspect != .upTo(last) { return "the claim is \(found.claim)" }
    if progress == 3, found.suspect != nil { return "the claim was cleared, and is back" }
    if progress >= 2, found.last.term != Term(9) { return "an acknowledged entry is gone" }
    try store.repair()
    try write(store)
    let again = try open(disk.after(.power)).1
    guard again.tail == .clean else { return "the tail is \(again.tail) after a further append" }
    return again.last.index == store.bounds.last.index
      ? nil : "entries appended after recovery were lost"
  }

  @Test func `a repair survives a crash after any disk operation`() throws {
    let violation = try Self.firstViolation()
    #expect(violation == nil, "\(violation ?? "")")
  }
}
