// EngineCommand: `exbench engine` benchmarks the replicated state machine alone, without the log,
// disk or network.
//
// Not here: the benchmark loop (EngineRun), the workload (FlowF1).

import ArgumentParser
import Schema

struct EngineCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "engine",
    abstract: "Run a public order flow through the state machine; print commands per CPU second.")

  @Option(help: "Number of commands.")
  var commands = FlowF1.operations

  @Option(help: "Commands per log entry.")
  var batch = 64

  @Option(help: "Number of runs, each on a new state machine.")
  var rounds = 3

  @Option(help: "Log time between commands in microseconds. Determines when outcomes expire.")
  var pace: Int64 = 50

  @Option(help: "Fee tiers, 'on' or 'off'. With tiers, every maker has a rebate rate.")
  var tiers = Tiers.off

  enum Tiers: String, ExpressibleByArgument, CaseIterable { case on, off }

  /// The commands that set the fee schedule.
  private var settings: [Command] {
    guard tiers == .on else { return [] }
    let steps = (0..<Int64(FeeSchedule.tiersMax)).map {
      FeeTier(volume: $0 * 1_000_000_000, maker: -10_000 - $0, taker: 100_000 - $0)
    }
    return [.setFeeSchedule(FeeSchedule(asset: AssetID(2), tiers: steps))]
  }

  func validate() throws {
    try require("commands", commands, in: 1...countMax)
    try require("batch", batch, in: 1...4096)
    try require("rounds", rounds, in: 1...countMax)
    // The whole run must fit the range of timestamps.
    try require("pace", pace, in: 1...(1 << 57) / Int64(commands))
  }

  func run() throws {
    var parts: [String] = []
    var isValid = true
    for _ in 0..<rounds {
      var run = try EngineRun(FlowF1(), pace: pace, settings: settings)
      try run.run(commands, batch: batch)
      var single = try EngineRun(FlowF1(), pace: pace, settings: settings)
      try single.run(commands, batch: 1, latencies: true)
      let figures = run.figures
      if commands == FlowF1.operations {
        isValid = isValid && figures.trades == FlowF1.trades && figures.volume == FlowF1.volume
      }
      isValid = isValid && figures.trades == single.figures.trades
      parts.append(
        "{\"commandsPerCPUSecond\":\(Int(figures.perSecond)),\"trades\":\(figures.trades)"
          + ",\"volume\":\(figures.volume),\"p50ns\":\(single.figures.latency(0.5))"
          + ",\"p99ns\":\(single.figures.latency(0.99))"
          + ",\"p999ns\":\(single.figures.latency(0.999))"
          + ",\"rebates\":\(figures.rebates)" + Self.counts(figures) + "}")
    }
    print(
      "{\"commands\":\(commands),\"batch\":\(batch),\"right\":\(isValid)"
        + ",\"rounds\":[\(parts.joined(separator: ","))]}")
    guard isValid else { throw ExitCode.failure }
  }

  // Heap counts are available only when the counting library is preloaded (scripts/allocations.sh).
  private static func counts(_ figures: EngineFigures) -> String {
    guard let allocations = figures.allocations, let references = figures.references else {
      return ""
    }
    let commands = Double(figures.commands)
    return ",\"allocationsPerCommand\":\(Double(allocations) / commands)"
      + ",\"referencesPerCommand\":\(Double(references) / commands)"
  }
}
