// exbench: benchmarks a cluster and verifies its guarantees from a client's point of view.
//
// Each command prints one JSON object on standard output and progress on standard error. The exit
// code is 0 only if every check passed.

import ArgumentParser
import CLinux
import Support

@main
struct ExbenchMain: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "exbench",
    abstract: "Benchmark a Castle cluster, or its engine and consensus in isolation.",
    subcommands: [
      LoadCommand.self, FailoverCommand.self, RepairCommand.self, ReplayCommand.self,
      RecordCommand.self, MakeMarketCommand.self, WitnessCommand.self, EngineCommand.self,
      AuctionCommand.self,
      SizeCommand.self, SteadyCommand.self, RaftCommand.self, MatchCommand.self,
      SocketsCommand.self, StreamsCommand.self, TLSCommand.self, HistoryCommand.self,
      SustainCommand.self, CheckOrdersCommand.self, SeedDemoCommand.self,
    ])

  static func main() {
    cl_report_crashes("exbench", ProductVersion.current)
    main(nil)
  }
}
