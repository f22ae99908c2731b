// Mutants: injects each known bug in turn and runs seeds until a check catches it, then reruns
// those seeds with no bug.
//
// Invariants:
//   * the run fails if a bug is not caught within the seed limit, or if its code never ran
//   * seeds are evaluated in order, so the counts do not depend on the number of jobs
//   * the unmodified code must pass every seed that was used
// Not here: the list of bugs (InjectableBug), the tests that catch the remaining bugs (MutantTests,
// ScenarioTests).

import Simulator

enum Mutants {
  static func run(_ arguments: Arguments) throws(Arguments.UsageError) -> Int32 {
    let bugs = InjectableBug.all.filter { bug in
      guard let only = arguments.only else { return true }
      return only.split(separator: ",").contains { bug.name.hasPrefix($0) }
    }
    guard !bugs.isEmpty else {
      throw Arguments.UsageError(
        "no bug matches \(arguments.only ?? ""); run exsim list to see the names")
    }
    let standing = InjectableBug.all.filter { !$0.isOptional }
    guard standing.count >= 24, standing.count(where: \.isForScenarios) <= 4 else {
      throw Arguments.UsageError(
        "the required list needs at least 24 bugs, with at most 4 left to scenarios")
    }
    var survivors: [String] = []
    var left: [String] = []
    var used: [(focus: [FaultKind], seeds: UInt64)] = []
    for bug in bugs {
      var own = arguments
      own.plant = bug
      // Run a few seeds even for bugs that the simulator is not expected to catch.
      if bug.isForScenarios || bug.isOptional {
        let first = own.seeds.lowerBound
        own.seeds = first...first + min(own.seeds.upperBound - first, 39)
      }
      let result = runUntilCaught(own)
      Console.out(line(bug, result))
      if bug.isForScenarios || bug.isOptional, result.caught == nil {
        left.append(bug.name)
      } else if result.caught == nil || result.injector == 0 {
        survivors.append(bug.name)
      }
      if let place = used.firstIndex(where: { $0.focus == bug.focus }) {
        used[place].seeds = max(used[place].seeds, result.seeds)
      } else {
        used.append((bug.focus, result.seeds))
      }
    }
    let failed = used.reduce(0) { $0 + clean(arguments, $1.focus, $1.seeds) }
    let names = survivors.isEmpty ? "" : ": " + survivors.joined(separator: " ")
    Console.out(
      "\(bugs.count) bugs: \(bugs.count - left.count - survivors.count) caught by seeds,"
        + " \(left.count) left to tests, \(survivors.count) survived\(names)")
    return survivors.isEmpty && failed == 0 ? 0 : 1
  }

  private struct Result {
    var caught: SeedReport?
    /// The number of seeds run until the bug was caught.
    var seeds: UInt64 = 0
    var injector = 0
    var cpuNanoseconds: Int64 = 0
  }

  private static func runUntilCaught(_ arguments: Arguments) -> Result {
    var result = Result()
    var early: [UInt64: SeedReport] = [:]
    var next = arguments.seeds.lowerBound
    var workers = Workers(arguments: arguments, chunk: 4)
    workers.run { report, cpu in
      result.cpuNanoseconds += cpu
      early[report.seed] = report
      while let report = early.removeValue(forKey: next) {
        next &+= 1
        result.injector += report.tally.injector
        if result.caught == nil {
          result.seeds += 1
          if let failure = report.failure, failure.check != "evidence" { result.caught = report }
        }
        // A crashed worker cannot report how often the bug ran, so continue until a seed does.
        if result.caught != nil, result.injector > 0 { return false }
      }
      return true
    }
    return result
  }

  private static func line(_ bug: InjectableBug, _ result: Result) -> String {
    let name = bug.name + String(repeating: " ", count: max(1, 36 - bug.name.count))
    let runs = "branch ran \(result.injector) times, \(result.cpuNanoseconds / 1_000_000_000) CPU s"
    guard let caught = result.caught, let failure = caught.failure else {
      let isLeft = bug.isForScenarios || bug.isOptional
      let verdict = isLeft ? "left to tests, not caught by" : "SURVIVED"
      return "\(name) \(verdict) \(result.seeds) seeds, \(runs)"
    }
    return "\(name) caught by \(failure.check) after \(result.seeds) seeds (seed \(caught.seed)),"
      + " \(runs): \(failure.text.prefix(90))"
  }

  /// Reruns the used seeds with no injected bug and returns the number of failures.
  private static func clean(
    _ arguments: Arguments, _ focus: [FaultKind], _ count: UInt64
  ) -> Int {
    guard count > 0 else { return 0 }
    var own = arguments
    own.plant = nil
    own.focus = focus
    own.seeds = arguments.seeds.lowerBound...arguments.seeds.lowerBound + (count - 1)
    var failed = 0
    var workers = Workers(arguments: own, chunk: 10)
    workers.run { report, _ in
      guard report.failure != nil else { return true }
      failed += 1
      if failed <= 3 { Program.explain(report, own) }
      return true
    }
    let faults = focus.isEmpty ? "" : " with \(focus.map(\.rawValue).joined(separator: ","))"
    Console.out("without a bug: \(count) seeds\(faults), \(failed) failed")
    return failed
  }
}
