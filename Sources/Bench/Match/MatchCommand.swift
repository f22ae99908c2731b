// MatchCommand: `exbench match` benchmarks matching alone and compares libraries that implement the
// C interface of flash1-dev/matching-engine-benchmark.
//
// Not here: running a library (MatchLibrary), the workload file (MatchWorkload).

import ArgumentParser
import CMatch

struct MatchCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "match",
    abstract: "Run the referee's workload through matching libraries in turns; print their speeds.")

  @Option(help: "Workload: a file that the referee's generator wrote (orders_normal_....bin).")
  var orders: String

  @Option(help: "Rounds; each library runs once a round.")
  var rounds = 5

  @Argument(help: "Libraries; ratios are the first one's to each of the others.")
  var libraries: [String]

  func validate() throws {
    guard rounds > 0, !libraries.isEmpty else {
      throw ValidationError("--rounds is above 0, and at least one library is needed")
    }
  }

  func run() throws {
    let workload = try MatchWorkload(path: orders)
    let loaded = try libraries.map { try MatchLibrary(path: $0) }
    var runs = loaded.map { _ in [cm_figures]() }
    for _ in 0..<rounds {
      for (index, library) in loaded.enumerated() { runs[index].append(library.run(workload)) }
    }
    let speeds = runs.map { $0.map { Double(workload.count) / $0.cpu_seconds } }
    let medians = speeds.map { $0.sorted()[rounds / 2] }
    let parts = loaded.indices.map { index in
      let each = speeds[index].map { rounded($0 / 1e6) }.joined(separator: ",")
      return "{\"library\":\"\(loaded[index].path)\",\"trades\":\(runs[index][0].trades)"
        + ",\"reports\":\(runs[index][0].reports),\"millionPerCPUSecond\":[\(each)]"
        + ",\"median\":\(rounded(medians[index] / 1e6))"
        + (index == 0 ? "}" : ",\"ratio\":\(rounded(medians[0] / medians[index]))}")
    }
    // The speeds are comparable only if all libraries produce the same results.
    let isEqual = runs.allSatisfy { library in
      library.allSatisfy { $0.trades == runs[0][0].trades && $0.reports == runs[0][0].reports }
    }
    print(
      "{\"command\":\"match\",\"messages\":\(workload.count),\"equal\":\(isEqual)"
        + ",\"libraries\":[\(parts.joined(separator: ","))]}")
    guard isEqual else { throw ExitCode.failure }
  }

  private func rounded(_ value: Double) -> String {
    "\((value * 100).rounded() / 100)"
  }
}
