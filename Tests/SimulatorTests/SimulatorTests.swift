// SimulatorTests: the simulator is deterministic, passes on correct code and finds injected bugs.

import TestSupport
import Testing

@testable import Simulator

@Suite struct SimulatorTests {
  @Test(arguments: [3, 17] as [UInt64])
  func `equal seeds give equal histories`(seed: UInt64) {
    let first = Simulation.run(seed: seed)
    let second = Simulation.run(seed: seed)
    #expect(first.digest == second.digest, "seed \(seed)")
    #expect(first.events == second.events, "seed \(seed)")
    #expect(first.tally.acknowledged == second.tally.acknowledged, "seed \(seed)")
  }

  @Test func `tracing does not change the history`() {
    var options = SimOptions()
    var lines = 0
    options.trace = { _ in lines += 1 }
    #expect(Simulation.run(seed: 5, options: options).digest == Simulation.run(seed: 5).digest)
    #expect(lines > 100)
  }

  @Test func `different seeds give different histories`() {
    #expect(Simulation.run(seed: 1).digest != Simulation.run(seed: 2).digest)
  }

  @Test(arguments: seeds(100...105 as ClosedRange<UInt64>))
  func `seeds without an injected bug pass`(seed: UInt64) {
    let report = Simulation.run(seed: seed)
    #expect(report.failure == nil, "seed \(seed): \(String(describing: report.failure))")
    #expect(report.simulated >= Simulation.simulatedMin)
    #expect(report.tally.acknowledged >= Simulation.acknowledgedMin)
    #expect(report.tally.kinds >= Simulation.kindsMin)
  }

  /// The Replica bugs listed here have no dedicated check in Replica's MutantTests.
  @Test(arguments: [
    "raft:ackBeforeDurable", "replica:answerBeforeCommit", "replica:ignoreDuplicates",
    "replica:rowsWithoutMarker", "replica:ignoreDeadline", "replica:rowsBeforeDurable",
    "replica:rowsWithoutDuplicates", "replica:freshRequestIDs", "replica:compactsBeforeFlush",
  ])
  func `an injected bug is detected`(name: String) throws {
    let plant = try #require(InjectableBug.all.first { $0.name == name })
    var options = SimOptions()
    plant.apply(to: &options)
    // One seed in 14 detects this bug under mixed faults, and one in 3 when only the leader pauses.
    if name == "replica:freshRequestIDs" { options.faults = [.pauseLeader] }
    let caught = (0..<20 as Range<UInt64>).first { seed in
      Simulation.run(seed: seed, options: options).failure != nil
    }
    #expect(caught != nil, "\(name)")
  }

  @Test func `a flood neither stops orders nor affects a quiet customer`() {
    var options = SimOptions()
    options.faults = [.overload]
    let report = Simulation.run(seed: 0, options: options)
    #expect(report.failure == nil, "\(String(describing: report.failure))")
  }

  @Test(arguments: [
    ("replica:admitsUnpaced", "overload-freeze"), ("replica:sharesCancelReserve", "overload-quiet"),
  ])
  func `the overload scenario detects an injected bug`(name: String, check: String) throws {
    var options = SimOptions()
    try #require(InjectableBug.all.first { $0.name == name }).apply(to: &options)
    #expect(Simulation.run(seed: 0, options: options).failure?.check == check)
  }

  @Test func `a report round-trips through the worker protocol`() {
    let report = Simulation.run(seed: 4)
    guard
      case .report(let read, cpuNanoseconds: 7) = WorkerProtocol.decode(
        WorkerProtocol.encode(report, cpuNanoseconds: 7))
    else {
      Issue.record("the line cannot be read")
      return
    }
    #expect(read.digest == report.digest)
    #expect(read.tally.faults == report.tally.faults)
    #expect(read.tally.marks == report.tally.marks)
    guard case .begin(9) = WorkerProtocol.decode(WorkerProtocol.begin(9)) else {
      Issue.record("the first line of a seed cannot be read")
      return
    }
  }

  @Test(arguments: seeds(0...3 as ClosedRange<UInt64>))
  func `a cluster that lost a majority of its disks halts without contradicting a response`(
    seed: UInt64
  ) {
    var options = SimOptions()
    options.unsurvivable = true
    options.faults = [.lostDisk, .bitRot, .crashPower, .crashLeader]
    let report = Simulation.run(seed: seed, options: options)
    #expect(report.failure == nil, "seed \(seed): \(String(describing: report.failure))")
  }
}
