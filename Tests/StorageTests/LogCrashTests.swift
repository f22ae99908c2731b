// LogCrashTests: stops the machine after each disk operation in turn and checks the log's
// durability guarantees.
//
// To show that the check can fail, it must catch injected bugs (syncs that do nothing).
// Not here: corruption of durable bytes (LogCorruptionTests).

import Disk
import DiskSupport
import Glibc
import Raft
import Storage
import TestSupport
import Testing
import Wire

@Suite struct LogCrashTests {
  static let crashes: [FaultDisk.Crash] =
    [.process, .power] + (0..<6).map { FaultDisk.Crash.tornPower(seed: $0) }

  /// Returns the first violation over all stop points and crash kinds, if any.
  static func firstViolation(
    _ crashes: [FaultDisk.Crash] = crashes, _ injector: BugInjector<StorageBug> = BugInjector(),
    _ plant: (inout FaultDisk.Faults) -> Void = { _ in }
  ) -> String? {
    let scenario = LogScenario.standard()
    var stopAfter = 0
    while true {
      var faults = FaultDisk.Faults(stopAfter: stopAfter)
      plant(&faults)
      let disk = FaultDisk(faults)
      disk.injector = injector
      let run = LogRun(scenario, on: disk)
      for crash in crashes {
        if let violation = run.violation(on: disk.after(crash)) {
          return "stopped after \(stopAfter) operations, \(crash): \(violation)"
        }
      }
      if run.finished { return stopAfter > 80 ? nil : "the scenario is too short: \(stopAfter)" }
      stopAfter += 1
    }
  }

  @Test func `acknowledged writes survive a crash after any disk operation`() {
    let violation = Self.firstViolation()
    #expect(violation == nil, "\(violation ?? "")")
  }

  @Test func `the crash check detects a log that does not sync`() {
    let violation = Self.firstViolation([.power]) { $0.ignoresSync = true }
    #expect(violation?.contains("instead of") == true, "\(violation ?? "not caught")")
  }

  @Test func `the crash check detects a log that does not sync its directory`() {
    let violation = Self.firstViolation([.power]) { $0.ignoresDirectorySync = true }
    #expect(violation?.contains("instead of") == true, "\(violation ?? "not caught")")
  }

  @Test func `the crash check detects a restart that trusts the page cache`() {
    let disk = FaultDisk(FaultDisk.Faults(stopAfter: 22))
    let run = LogRun(LogScenario.standard(), on: disk)
    #expect(!run.inFlight.isEmpty, "a write must be under way at this stop point")
    let restarted = disk.after(.process)
    var injector = FaultDisk.Faults()
    injector.ignoresSync = true
    restarted.setFaults(injector)
    #expect(run.violation(on: restarted) == "the recovered log was not durable")
    #expect(run.violation(on: disk.after(.process)) == nil)
  }

  @Test func `random scenarios survive a crash at a random operation`() {
    for seed in UInt64(0)..<40 {
      let scenario = Self.random(seed)
      let whole = FaultDisk()
      #expect(LogRun(scenario, on: whole).finished, "seed \(seed)")
      var random = SeededRandom(seed)
      for _ in 0..<6 {
        let stopAfter = Int.random(in: 0...whole.calls, using: &random)
        let disk = FaultDisk(FaultDisk.Faults(stopAfter: stopAfter))
        let run = LogRun(scenario, on: disk)
        let crash = FaultDisk.Crash.tornPower(seed: random.next())
        let violation = run.violation(on: disk.after(crash))
        #expect(violation == nil, "seed \(seed), stop \(stopAfter), \(crash): \(violation ?? "")")
      }
    }
  }

  @Test func `the first failed write or sync stops all writing`() throws {
    let scenario = LogScenario.standard()
    let whole = FaultDisk()
    #expect(LogRun(scenario, on: whole).finished)
    for failAt in 1...whole.calls {
      for failure in [EIO, ENOSPC] {
        let disk = FaultDisk(FaultDisk.Faults(failAt: failAt, failure: failure))
        let run = LogRun(scenario, on: disk)
        // Only a failure to preallocate a spare file is not fatal, and the run stops on that
        // too.
        #expect(!run.finished, "call \(failAt) failed without an error")
        // The process restarts on the same machine, whose cache may hold data that a failed sync
        // lost.
        let restarted = run.violation(on: disk.after(.process))
        #expect(restarted == nil, "call \(failAt), errno \(failure): \(restarted ?? "")")
      }
    }
  }

  @Test func `after a failed sync all writes fail, even if the disk recovers`() throws {
    let disk = FaultDisk()
    let (store, _) = try LogStore.open(
      disk: disk, directory: LogScenario.directory, identity: LogScenario.identity,
      options: LogScenario.options)
    func entry(_ index: UInt64) -> LogWrite {
      let id = EntryID(term: Term(1), index: LogIndex(index))
      return LogWrite(sequence: index, entries: [Entry(id: id, kind: .noop, payload: [])])
    }
    try store.write([entry(1)])
    disk.setFaults(FaultDisk.Faults(failAt: 2))
    #expect(throws: StorageError.self) { try store.write([entry(2)]) }
    disk.setFaults(FaultDisk.Faults())
    #expect(throws: StorageError.self) { try store.write([entry(2)]) }
    #expect(disk.calls == 0, "nothing may be retried")
    #expect(store.bounds.last.index == LogIndex(1))
    #expect(try LogRun.reopen(disk.after(.process)).last.index == LogIndex(1))
  }

  @Test func `the log keeps working on a full disk until its file is full`() throws {
    let disk = FaultDisk()
    let (store, _) = try LogStore.open(
      disk: disk, directory: LogScenario.directory, identity: LogScenario.identity,
      options: LogScenario.options)
    var faults = FaultDisk.Faults(failAt: 1, failure: ENOSPC)
    faults.failsForever = true
    disk.setFaults(faults)
    #expect(throws: StorageError.self) { try store.prepareSpare() }
    disk.setFaults(FaultDisk.Faults())
    #expect(store.needsSpare)
    try store.write([LogWrite(sequence: 1, hardState: HardState(term: Term(1)))])
    try store.prepareSpare()
    #expect(!store.needsSpare)
  }

  @Test func `a spare file is not started if it cannot fit on the disk`() throws {
    let inner = FaultDisk()
    let disk = LimitedSpaceDisk(inner)
    let (store, _) = try LogStore.open(
      disk: disk, directory: LogScenario.directory, identity: LogScenario.identity,
      options: LogScenario.options)
    try store.write([LogWrite(sequence: 1, hardState: HardState(term: Term(1)))])
    disk.free.store(LogScenario.options.fileBytes - 1, ordering: .relaxed)
    let calls = inner.calls
    let error = #expect(throws: StorageError.self) { try store.prepareSpare() }
    #expect(error?.isFull == true)
    #expect(inner.calls == calls, "nothing may be written")
    try store.write([LogWrite(sequence: 2, hardState: HardState(term: Term(2)))])
    disk.free.store(LogScenario.options.fileBytes, ordering: .relaxed)
    try store.prepareSpare()
    #expect(!store.needsSpare)
  }

  private static func random(_ seed: UInt64) -> LogScenario {
    var random = SeededRandom(seed &+ 1000)
    var script = LogScenario(seed: seed)
    var term: UInt64 = 1
    var last: UInt64 = 0
    var floor: UInt64 = 0
    for _ in 0..<12 {
      switch Int.random(in: 0..<10, using: &random) {
      case 0:
        term += 1
        script.vote(term: term, for: UInt64.random(in: 1...3, using: &random))
      case 1 where last > floor:
        let index = UInt64.random(in: floor..<last, using: &random)
        term += 1
        script.truncate(after: index, term: term, sizes: random.oneIn(2) ? [] : [20])
        last = script.lastIndex
      case 3: script.steps.append(.spare)
      case 4 where last > 0:
        floor = UInt64.random(in: floor...last, using: &random)
        script.steps.append(.compact(LogIndex(floor)))
      default:
        let sizes = (0..<Int.random(in: 1...4, using: &random)).map { _ in
          Int.random(in: 0...7000, using: &random)
        }
        script.append(term: term, sizes: sizes)
        last = script.lastIndex
      }
    }
    return script
  }
}
