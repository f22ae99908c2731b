// MatchCommand: `exbench match` benchmarks matching alone and compares libraries that implement the
// C interface of flash1-dev/matching-engine-benchmark.
//
// Not here: running a library (MatchLibrary), the workload file (MatchWorkload).

import ArgumentParser
import CMatch

struct MatchCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "match",
    abstract: "Compare matching libraries on a matching-engine-benchmark workload.")

  @Option(help: "Workload file from the benchmark's generator (orders_normal_*.bin).")
  var orders: String

  @Option(help: "Number of rounds. Each library runs once per round.")
  var rounds = 5

  @Argument(help: "Shared libraries to run. The first is compared with each of the others.")
  var libraries: [String]

  func validate() throws {
    guard rounds > 0, !libraries.isEmpty else {
      throw ValidationError("--rounds must be positive, and at least one library is required")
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
