// LogOverwriteTests: the intact part of a corrupt log can be an earlier state that contains
// overwritten entries.
//
// Not here: how a node with such a log behaves (the `own-damage-*` transcripts in RaftTests).

import DiskSupport
import Raft
import Storage
import TestSupport
import Testing

@Suite struct LogOverwriteTests {
  private func id(_ term: UInt64, _ index: UInt64) -> EntryID {
    EntryID(term: Term(term), index: LogIndex(index))
  }

  /// Writes entries as one group, truncating first if they overlap the log.
  private func write(
    _ store: LogStore, _ indexes: ClosedRange<UInt64>, term: UInt64, in present: UInt64
  ) throws {
    let last = store.bounds.last.index.value
    let entries = indexes.map {
      Entry(id: id(term, $0), kind: .command, payload: [UInt8](repeating: 1, count: 500))
    }
    try store.write([
      LogWrite(
        sequence: 1, truncateAfter: indexes.lowerBound <= last ? entries[0].index.previous : nil,
        entries: entries, hardState: HardState(term: Term(present)))
    ])
  }

  /// Writes entries 1 to 5 in term 1 and 6 to 8 in term 3, replaces the latter with two entries in
  /// `term`, and corrupts that last group.
  private func makeOverwrittenLog(by term: UInt64) throws -> FaultDisk {
    let disk = FaultDisk()
    let (store, _) = try LogRepairTests.open(disk)
    try write(store, 1...5, term: 1, in: 1)
    try write(store, 6...8, term: 3, in: 3)
    let before = try LogStore.verify(disk: disk, directory: LogScenario.directory).logFiles
    try write(store, 6...7, term: term, in: 4)
    let after = try LogStore.verify(disk: disk, directory: LogScenario.directory).logFiles
    #expect(before.count == 1 && after.count == 1)
    disk.flip(after[0].file, byte: before[0].bytesUsed + 300, bit: 3)
    return disk
  }

  @Test func `a log that conflicts with the state store is reset to start after the state`() throws
  {
    for applied in [id(4, 7), id(4, 6)] {
      let disk = try makeOverwrittenLog(by: 4)
      let (store, found) = try LogRepairTests.open(disk)
      #expect(found.last == id(3, 7) && found.suspect == .upTo(id(4, 7)))
      try store.repair()
      let fitted = try store.fit(to: applied)
      #expect(fitted.base == applied && fitted.last == applied)
      #expect(fitted.suspect == .upTo(id(4, 7)), "the claim stands")
      let again = try LogRepairTests.open(disk.after(.power)).1
      #expect(again.base == applied && again.claim == fitted.claim)
    }
  }

  @Test func `a log is kept if it contains the last applied entry or is not corrupt`() throws {
    let disk = try makeOverwrittenLog(by: 4)
    let (store, _) = try LogRepairTests.open(disk)
    try store.repair()
    #expect(try store.fit(to: id(1, 5)).last == id(3, 7))
    #expect(try store.fit(to: .zero).base == .zero)
    let (sound, log, _) = try LogRepairTests.makeLog()
    let (whole, _) = try LogRepairTests.open(sound)
    let calls = sound.calls
    #expect(try whole.fit(to: id(9, 2)).last == log.last)
    #expect(try whole.fit(to: log.entries[1].id).base == .zero && sound.calls == calls)
  }

  @Test func `repair drops an overwritten entry whose term is later than the claim`() throws {
    let damaged = try makeOverwrittenLog(by: 2)
    var stopAfter = 0
    var isDone = false
    while !isDone {
      let disk = damaged.after(.power)
      disk.setFaults(FaultDisk.Faults(stopAfter: stopAfter))
      if let (store, found) = try? LogRepairTests.open(disk) {
        #expect(found.last == id(1, 5) && found.suspect == .upTo(id(2, 7)))
        isDone = (try? store.repair()) != nil
      }
      for crash in LogRepairTests.crashes {
        let restarted = disk.after(crash)
        let (store, found) = try LogRepairTests.open(restarted)
        #expect(found.last == id(1, 5), "stop \(stopAfter), \(crash)")
        #expect(found.suspect == .upTo(id(2, 7)), "stop \(stopAfter), \(crash)")
        try store.repair()
        try write(store, 6...6, term: 2, in: 4)
        let again = try LogRepairTests.open(restarted.after(.power)).1
        #expect(again.tail == .clean && again.last == id(2, 6), "stop \(stopAfter), \(crash)")
        #expect(try again.entries(after: .zero).count == 6)
      }
      stopAfter += 1
    }
    #expect(stopAfter > 5)
  }

  @Test
  func `after compaction and any corruption, the log base is an entry that was never overwritten`()
    throws
  {
    let disk = FaultDisk()
    let (store, _) = try LogRepairTests.open(disk)
    var held: [EntryID] = [.zero]
    var cuts = 0
    var bases: Set<LogIndex> = []
    for round in UInt64(1)...60 {
      // Some groups overwrite the end of the previous one, at the start of a file or within it.
      let first = UInt64(held.count) - (round % 4 == 0 || round % 5 == 0 ? 2 : 0)
      try write(store, first...first + 3, term: round, in: round)
      held.removeSubrange(Int(first)...)
      held += (first...first + 3).map { id(round, $0) }
      // Stay clear of the last entries, which a later round may overwrite.
      let stable = LogIndex(UInt64(held.count) - 3)
      store.stateIsDurable(upTo: stable)
      try store.compact(upTo: stable, filesMax: round.isMultiple(of: 2) ? 1 : .max)
      let logFile = try #require(
        try LogStore.verify(disk: disk, directory: LogScenario.directory).logFiles.first)
      cuts = max(cuts, Int(logFile.number) - 1)
      for block in 2..<logFile.bytesUsed / 4096 {
        let damaged = disk.after(.power)
        damaged.flip(logFile.file, byte: block * 4096 + 300, bit: 3)
        let base = try LogRepairTests.open(damaged).1.base
        bases.insert(base.index)
        #expect(held[Int(base.index.value)] == base, "round \(round), block \(block)")
      }
    }
    #expect(cuts > 5 && bases.count > 3)
  }
}
