// LogCorruptPrefixTests: corruption in entries that the durable state covers neither shortens the log
// nor marks it suspect.
//
// Not here: corruption in later entries (LogRepairTests, LogOverwriteTests).

import Disk
import DiskSupport
import Raft
import Storage
import TestSupport
import Testing
import Wire

@Suite struct LogCorruptPrefixTests {
  /// Returns the first file that remains after compacting up to `applied`.
  private func firstKept(_ disk: FaultDisk, _ applied: EntryID) throws -> UInt64 {
    let copy = disk.after(.process)
    let (store, _) = try LogRepairTests.open(copy)
    store.stateIsDurable(upTo: applied.index)
    try store.compact(upTo: applied.index)
    return try #require(
      try LogStore.verify(disk: copy, directory: LogScenario.directory).logFiles.first?.number)
  }

  private func check(_ found: RecoveredLog, _ log: ModelLog, _ applied: EntryID, _ place: String)
    throws
  {
    #expect(found.claim == .none, "\(place)")
    #expect(found.base.index <= applied.index, "\(place): \(found.base)")
    #expect(found.last == log.last && found.term(at: applied.index) == applied.term, "\(place)")
    #expect(
      try found.entries(after: found.base.index)
        == log.entries.filter { $0.index > found.base.index }, "\(place)")
    #expect(found.hardState.term == log.hardState.term, "\(place)")
    #expect(found.hardState.vote == log.hardState.vote, "\(place)")
  }

  @Test
  func
    `damage is forgiven wherever a cut after the state would remove it, and more within a file`()
    throws
  {
    let (disk, log, report) = try LogRepairTests.makeLog()
    var (forgiven, within, missed) = (0, 0, 0)
    for applied in [.zero] + log.entries.map(\.id) {
      let kept = try firstKept(disk, applied)
      for logFile in report.logFiles {
        for block in 0..<logFile.bytesUsed / 4096 {
          let place = "\(applied), \(logFile.file) block \(block)"
          let damaged = disk.after(.process)
          damaged.flip(logFile.file, byte: block * 4096 + 300, bit: 3)
          let (store, found) = try LogRepairTests.open(damaged)
          let calls = damaged.calls
          let rest = try store.discardCorruptPrefix(below: applied)
          #expect(rest != nil || logFile.number >= kept, "\(place)")
          #expect(damaged.calls == calls, "looking changes nothing")
          guard let rest else {
            missed += 1
            #expect(try store.repair().claim == found.claim, "\(place)")
            continue
          }
          if logFile.number < kept { forgiven += 1 } else { within += 1 }
          try check(rest, log, applied, place)
          #expect(throws: StorageError.self) { try LogRepairTests.write(store) }
          let repaired = try store.repair()
          try check(repaired, log, applied, place)
          try LogRepairTests.write(store, 3)
          let again = try LogRepairTests.open(damaged.after(.power)).1
          #expect(again.tail == .clean && again.claim == .none, "\(place): \(again.tail)")
          #expect(
            again.base == repaired.base && again.last.index.value == log.last.index.value + 3)
        }
      }
    }
    #expect(forgiven > 100 && within > 10 && missed > 100, "\(forgiven), \(within), \(missed)")
  }

  /// Creates one file of 40 single-entry groups and returns the position of each group.
  static func makeSingleFileLog() throws -> (disk: FaultDisk, log: ModelLog, blocks: [Int]) {
    let disk = FaultDisk()
    var options = LogScenario.options
    options.fileBytes = 1 << 20
    let (store, _) = try LogStore.open(
      disk: disk, directory: LogScenario.directory, identity: LogScenario.identity,
      options: options)
    var log = ModelLog()
    log.hardState = HardState(term: Term(3))
    var blocks: [Int] = []
    for index in UInt64(1)...40 {
      blocks.append((1 << 20) / 4096 - store.preallocatedBytes / 4096)
      let entry = Entry(
        id: EntryID(term: Term(3), index: LogIndex(index)), kind: .command,
        payload: [UInt8](repeating: UInt8(index), count: Int(index * 300)))
      try store.write([LogWrite(sequence: 1, entries: [entry], hardState: log.hardState)])
      log.entries.append(entry)
    }
    return (disk, log, blocks)
  }

  static let file = LogScenario.directory + "/0000000000000001.segment"

  @Test func `entries after the state in a single file survive any crash`() throws {
    let (whole, log, blocks) = try Self.makeSingleFileLog()
    let applied = log.entries[25].id
    whole.flip(Self.file, byte: blocks[2] * 4096 + 300, bit: 3)
    whole.flip(Self.file, byte: blocks[9] * 4096 + 300, bit: 3)
    var stopAfter = 0
    var isDone = false
    while !isDone {
      let disk = whole.after(.power)
      disk.setFaults(FaultDisk.Faults(stopAfter: stopAfter))
      if let (store, _) = try? LogRepairTests.open(disk),
        (try? store.discardCorruptPrefix(below: applied)) != nil
      {
        isDone = (try? store.repair()) != nil
      }
      for crash in LogRepairTests.crashes {
        let place = "stop \(stopAfter), \(crash)"
        let restarted = disk.after(crash)
        let (store, found) = try LogRepairTests.open(restarted)
        if case .suspect = found.tail {
          #expect(!isDone, "\(place)")
          try check(
            try #require(try store.discardCorruptPrefix(below: applied)), log, applied, place)
        }
        try check(try store.repair(), log, applied, place)
        try LogRepairTests.write(store)
        let again = try LogRepairTests.open(restarted.after(.power)).1
        #expect(again.tail == .clean && again.last.index == LogIndex(41), "\(place)")
        #expect(
          try restarted.list(LogScenario.directory).allSatisfy { $0.hasSuffix(".segment") },
          "\(place): nothing is left over")
      }
      stopAfter += 1
    }
    #expect(stopAfter > 10)
  }

  @Test func `a corrupt or misdirected last group is reported as lost`() throws {
    let (whole, log, blocks) = try Self.makeSingleFileLog()
    for applied in [log.entries[25].id, log.entries[38].id] {
      // The last group is also corrupt.
      let damaged = whole.after(.process)
      damaged.flip(Self.file, byte: blocks[2] * 4096 + 300, bit: 3)
      damaged.flip(Self.file, byte: blocks[39] * 4096 + 300, bit: 3)
      let (first, found) = try LogRepairTests.open(damaged)
      #expect(
        try first.discardCorruptPrefix(below: applied) == nil && found.suspect == .upTo(log.last))
      // The last group was written over an older one.
      let misdirected = whole.after(.process)
      misdirected.damage(Self.file) { bytes in
        let from = blocks[39] * 4096
        let group = Array(bytes[from..<from + 4 * 4096])
        for i in group.indices { bytes[from + i] = 0 }
        bytes.replaceSubrange(blocks[5] * 4096..<blocks[5] * 4096 + group.count, with: group)
      }
      let (second, lost) = try LogRepairTests.open(misdirected)
      #expect(lost.suspect != nil)
      #expect(try second.discardCorruptPrefix(below: applied) == nil)
    }
  }

  @Test func `corrupt blocks, a corrupt header and a missing file are discarded together`()
    throws
  {
    let (disk, log, report) = try LogRepairTests.makeLog()
    let kept = try firstKept(disk, log.last)
    let old = report.logFiles.filter { $0.number < kept }
    #expect(old.count > 3)
    for (place, logFile) in old.enumerated().dropFirst() {
      let damaged = disk.after(.process)
      damaged.flip(old[0].file, byte: 2 * 4096 + 300, bit: 3)
      if place.isMultiple(of: 2) {
        damaged.flip(logFile.file, byte: 300, bit: 3)
      } else {
        try damaged.remove(logFile.file)
      }
      let (store, _) = try LogRepairTests.open(damaged)
      let rest = try #require(try store.discardCorruptPrefix(below: log.last))
      try check(rest, log, log.last, logFile.file)
      try store.repair()
      #expect(try LogRepairTests.open(damaged.after(.power)).1.tail == .clean)
    }
  }

  @Test func `a suspect claim survives discarding the corrupt prefix`() throws {
    let (disk, log, report) = try LogRepairTests.makeLog()
    disk.flip(report.logFiles[1].file, byte: 2 * 4096 + 300, bit: 3)
    let (store, found) = try LogRepairTests.open(disk)
    #expect(found.suspect == .upTo(log.last))
    try store.repair()
    try LogRepairTests.write(store, 12)
    let last = store.bounds.last
    disk.flip(report.logFiles[0].file, byte: 2 * 4096 + 300, bit: 3)
    let (again, _) = try LogRepairTests.open(disk)
    let rest = try #require(try again.discardCorruptPrefix(below: last))
    #expect(rest.claim == found.claim && rest.last == last)
    try again.repair()
    #expect(try LogRepairTests.open(disk.after(.power)).1.claim == found.claim)
  }

  /// Loses the end of a log, which records a claim, then corrupts an older group in the same
  /// file that the state covers. Repair rewrites the entries after the state. The check stops
  /// the machine after each operation of that repair in turn.
  static func firstForgottenClaim(_ injector: BugInjector<StorageBug> = BugInjector()) throws
    -> String?
  {
    let (whole, log, blocks) = try makeSingleFileLog()
    let applied = log.entries[25].id
    whole.flip(file, byte: blocks[39] * 4096 + 300, bit: 3)
    let first = try LogRepairTests.open(whole)
    try first.0.repair()
    guard first.1.suspect == .upTo(log.last) else { return "it claims \(first.1.claim)" }
    whole.flip(file, byte: blocks[9] * 4096 + 300, bit: 3)
    var stopAfter = 0
    while true {
      let disk = whole.after(.power)
      disk.injector = injector
      disk.setFaults(FaultDisk.Faults(stopAfter: stopAfter))
      if let (store, _) = try? LogRepairTests.open(disk) {
        let rest = try store.discardCorruptPrefix(below: applied)
        guard rest?.last == log.entries[38].id else { return "it is missed" }
        _ = try? store.repair()
      }
      for crash in LogRepairTests.crashes {
        let (store, found) = try LogRepairTests.open(disk.after(crash))
        var claim = found.claim
        if case .suspect = found.tail {
          claim = try store.discardCorruptPrefix(below: applied)?.claim ?? .none
        }
        let kept = try store.repair()
        guard claim == first.1.claim, kept.claim == claim, kept.last == log.entries[38].id else {
          return "stop \(stopAfter), \(crash): \(claim), then \(kept.claim) after \(kept.last)"
        }
      }
      if !disk.isStopped { return stopAfter > 10 ? nil : "too few operations: \(stopAfter)" }
      stopAfter += 1
    }
  }

  @Test func `a suspect claim survives rewriting the log`() throws {
    #expect(try Self.firstForgottenClaim() == nil)
    let injector = BugInjector(StorageBug.claimForgotten)
    #expect(try Self.firstForgottenClaim(injector) != nil && injector.runs > 0)
  }

  @Test func `a crash after any disk operation keeps all entries after the state`() throws {
    let (whole, log, report) = try LogRepairTests.makeLog()
    let applied = log.entries[log.entries.count - 3].id
    let kept = try firstKept(whole, applied)
    for logFile in report.logFiles where logFile.number < kept {
      let damaged = whole.after(.power)
      damaged.flip(logFile.file, byte: 300, bit: 3)
      var stopAfter = 0
      var isDone = false
      while !isDone {
        let disk = damaged.after(.power)
        disk.setFaults(FaultDisk.Faults(stopAfter: stopAfter))
        if let (store, _) = try? LogRepairTests.open(disk),
          (try? store.discardCorruptPrefix(below: applied)) != nil
        {
          isDone = (try? store.repair()) != nil
        }
        for crash in LogRepairTests.crashes {
          let place = "\(logFile.file), stop \(stopAfter), \(crash)"
          let (store, found) = try LogRepairTests.open(disk.after(crash))
          if case .suspect = found.tail {
            #expect(!isDone, "\(place)")
            try check(
              try #require(try store.discardCorruptPrefix(below: applied)), log, applied, place)
          }
          try check(try store.repair(), log, applied, place)
        }
        stopAfter += 1
      }
      #expect(stopAfter > 5)
    }
  }
}
