// Program: the exsim subcommands.
//
// Invariant: invalid arguments print one sentence and exit with code 2; a failed seed exits with
// code 1.
// Not here: worker processes (Workers), mutation testing (Mutants).

import Glibc
import Simulator

enum Program {
  static let usage = """
    exsim run [--seeds A..B | --seeds N] [--jobs N] [--faults a,b] [--focus a,b]
              [--plant MODULE:BUG] [--unsurvivable] [--stop] [--trace] [--commit ID]
        Run seeds. --trace prints every step.
    exsim mutants [--seeds N] [--jobs N] [--only MODULE:BUG,MODULE:]
        Inject each known bug and count the seeds needed to catch it.
    exsim list
        List the faults, bugs and coverage marks.
    """

  static func run(_ arguments: [String]) -> Int32 {
    do {
      switch arguments.first {
      case "run": return try run(Arguments(arguments.dropFirst()))
      case "mutants": return try Mutants.run(Arguments(arguments.dropFirst()))
      case "worker": return try work(Arguments(arguments.dropFirst()))
      case "list":
        list()
        return 0
      case "help", "--help", nil:
        Console.out(usage)
        return arguments.isEmpty ? 2 : 0
      default: throw Arguments.UsageError("unknown command \(arguments[0]); try exsim help")
      }
    } catch {
      Console.error("exsim: \(error)")
      return 2
    }
  }

  private static func list() {
    Console.out("faults: " + FaultKind.allCases.map(\.rawValue).joined(separator: " "))
    Console.out("bugs:   " + InjectableBug.all.map(\.name).joined(separator: " "))
    Console.out("marks:  " + Marks.names.joined(separator: " "))
  }

  // MARK: Seeds

  private static func run(_ arguments: Arguments) throws(Arguments.UsageError) -> Int32 {
    if arguments.trace { return try runWithTrace(arguments) }
    var statistics = Statistics()
    var told = 0
    let progress = SeedCounter(arguments.seeds)
    var workers = Workers(arguments: arguments, chunk: 20)
    workers.run { report, cpu in
      statistics.add(report, cpuNanoseconds: cpu)
      progress.show(statistics)
      guard report.failure != nil else { return true }
      if told < 10 { explain(report, arguments) }
      told += 1
      return !arguments.stop
    }
    progress.end()
    for line in statistics.summary { Console.out(line) }
    return statistics.failures.isEmpty && statistics.seeds > 0 ? 0 : 1
  }

  /// Prints a failure with its seed, commit and parameters, and the command that reproduces it.
  static func explain(_ report: SeedReport, _ arguments: Arguments) {
    guard let failure = report.failure else { return }
    Console.out(
      "\nFAILED seed \(report.seed), commit \(arguments.commit): \(failure.check): \(failure.text)")
    Console.out("  at     \(failure.at)")
    Console.out("  world  \(report.world)")
    Console.out(
      "  again  exsim run --seeds \(report.seed)..\(report.seed)\(arguments.repeated) --trace")
  }

  private static func runWithTrace(_ arguments: Arguments) throws(Arguments.UsageError) -> Int32 {
    var failed = false
    for seed in arguments.seeds {
      var options = try arguments.options()
      options.trace = { Console.out($0) }
      let report = Simulation.run(seed: seed, options: options)
      Console.out("world \(report.world)\ndigest \(report.digest) tally \(report.tally)")
      if report.failure != nil {
        explain(report, arguments)
        failed = true
      }
    }
    return failed ? 1 : 0
  }

  /// Runs as a worker process: executes the seeds in order and reports each on standard output.
  private static func work(_ arguments: Arguments) throws(Arguments.UsageError) -> Int32 {
    let options = try arguments.options()
    for seed in arguments.seeds {
      Console.out(WorkerProtocol.begin(seed))
      let start = cpuNanoseconds()
      limit(start)
      let report = Simulation.run(seed: seed, options: options)
      Console.out(WorkerProtocol.encode(report, cpuNanoseconds: cpuNanoseconds() - start))
    }
    return 0
  }

  /// The CPU seconds after which a seed is considered hung. A normal seed takes about 0.1 s.
  static let seedSecondsMax: Int64 = 120

  /// Sets a CPU limit, so that a hung seed kills the worker with SIGXCPU and is reported as a
  /// failure.
  private static func limit(_ start: Int64) {
    var limit = rlimit()
    guard getrlimit(__rlimit_resource_t(RLIMIT_CPU.rawValue), &limit) == 0 else { return }
    limit.rlim_cur = min(limit.rlim_max, rlim_t(start / 1_000_000_000 + seedSecondsMax))
    setrlimit(__rlimit_resource_t(RLIMIT_CPU.rawValue), &limit)
  }

  static func cpuNanoseconds() -> Int64 {
    var time = timespec()
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
    return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
  }
}

/// Shows progress on standard error: as one updating line on a terminal, otherwise as periodic
/// lines.
final class SeedCounter {
  private let total: UInt128
  private let isTerminal = isatty(2) == 1
  private var shownAt = time(nil)

  init(_ seeds: ClosedRange<UInt64>) { total = UInt128(seeds.upperBound - seeds.lowerBound) + 1 }

  func show(_ statistics: Statistics) {
    guard isTerminal || time(nil) >= shownAt + 10 else { return }
    shownAt = time(nil)
    let text =
      "\(statistics.seeds) of \(total) seeds, \(statistics.failures.count) failed,"
      + " \(statistics.cpuNanoseconds / 1_000_000_000) CPU s, \(statistics.speed)x"
    Console.progress(isTerminal ? "\r\(text)   " : "\(text)\n")
  }

  func end() { if isTerminal { Console.progress("\n") } }
}
