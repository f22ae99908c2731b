// RepairCommand: `exbench repair` measures the cost of taking snapshots and replacing a wiped node
// under load, with a large state.
//
// It first fills the state with orders in a closed loop. It then sends orders at a fixed rate in
// three phases: a baseline, while the leader takes snapshots, and while an empty node replaces a
// killed one. Latency is measured from the time a request was due.
// Not here: the load (LoadGenerator), the phases (RepairSession).

import ArgumentParser
import Glibc

struct RepairCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "repair",
    abstract: "Build a large state, then time snapshots and the replacement of a wiped node.")

  @OptionGroup var cluster: TargetOptions

  @Option(help: "Target size of the state store, in MiB.")
  var stateMib = 1024

  @Option(help: "Time limit for filling the state, in seconds.")
  var fillSeconds = 1200.0

  @Option(help: "Orders per second during the measurements.")
  var rate = 200.0

  @Option(help: "Duration of the baseline measurement, in seconds.")
  var seconds = 20.0

  @OptionGroup var format: OutputOptions

  func validate() throws {
    guard (1...65_536).contains(stateMib), fillSeconds > 0, rate > 0, rate <= 100_000, seconds > 0
    else {
      throw ValidationError(
        "--state-mib must be 1 to 65536, --rate above 0 and at most 100000, and times positive")
    }
    try require("seconds", seconds, in: 0...RepairSession.loadSecondsMax)
  }

  func run() throws {
    var options = cluster
    options.spawn = true
    let cluster = try options.open()
    defer { cluster.spawned?.stop() }
    let session = try RepairSession(cluster: cluster, rate: rate)
    try session.fill(mebibytes: stateMib, seconds: fillSeconds)
    try session.measureBaseline(seconds: seconds)
    try session.measureSnapshots(3)
    try session.measureReplacement()
    print(session.report)
  }
}
