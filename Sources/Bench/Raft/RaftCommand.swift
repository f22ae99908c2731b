// RaftCommand: `exbench raft` benchmarks the consensus core alone, with three replicas on one
// thread.
//
// Not here: the benchmark loop (ConsensusRun).

import ArgumentParser

struct RaftCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "raft",
    abstract: "Run three Raft replicas on one thread; print commands per CPU second.")

  @Option(help: "Number of log entries.")
  var entries = 50_000

  @Option(help: "Commands per log entry.")
  var batch = 64

  @Option(help: "Size of a command in bytes.")
  var bytes = 96

  @Option(help: "Maximum number of entries in flight.")
  var pipeline = 4

  func validate() throws {
    guard entries > 0, (1...4096).contains(batch), (1...256).contains(bytes),
      (1...1024).contains(pipeline)
    else {
      throw ValidationError(
        "--entries must be positive, --batch 1 to 4096, --bytes 1 to 256, --pipeline 1 to 1024")
    }
  }

  func run() throws {
    var run = ConsensusRun()
    run.commit(1000, bytes: batch * bytes, pipeline: pipeline)
    let start = EngineClock.threadSeconds
    run.commit(entries, bytes: batch * bytes, pipeline: pipeline)
    let perSecond = Int(Double(entries * batch) / (EngineClock.threadSeconds - start))
    let ticksStart = EngineClock.threadSeconds
    run.tick(100_000)
    let ticks = Int(300_000 / (EngineClock.threadSeconds - ticksStart))
    print(
      "{\"command\":\"raft\",\"entries\":\(entries),\"batch\":\(batch),\"bytes\":\(bytes),"
        + "\"pipeline\":\(pipeline),\"commandsPerCpuSecond\":\(perSecond),"
        + "\"ticksPerCpuSecond\":\(ticks)}")
  }
}
