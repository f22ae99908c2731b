// SizeCommand: `exbench size` measures a large exchange's memory use and its startup time from
// RocksDB. `exbench steady` measures a small exchange's memory use over many commands.
//
// Not here: the benchmark loops (SizeRun, EngineRun).

import ArgumentParser

struct SizeCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "size",
    abstract: "Build a large exchange in a new state store, or measure startup from it.")

  @Option(help: "Directory of the state store. Must exist with --start, and not otherwise.")
  var dir: String

  @Flag(help: "Measure startup from an existing store.")
  var start = false

  @Option(help: "Number of accounts.")
  var accounts = 1_000_000

  @Option(help: "Number of symbols, each with its own base asset.")
  var symbols = 1_000

  @Option(help: "Number of open orders.")
  var orders = 1_000_000

  @Option(name: .customLong("persons"), help: "Number of logged-in users, each owning one account.")
  var users = 0

  @Option(help: "Directory in which to save a snapshot, for use with 'exctl snapshot restore'.")
  var snapshots: String?

  func validate() throws {
    try require("accounts", accounts, in: 1...countMax)
    try require("persons", users, in: 0...accounts)
    try require("symbols", symbols, in: 1...9_000)
    try require("orders", orders, in: 0...countMax)
  }

  func run() throws {
    var figures = StartFigures(
      orders: orders, users: users, seconds: 0, cpuSeconds: 0, residentMiB: 0)
    if start {
      figures = try SizeRun.start(directory: dir)
    } else {
      var run = try SizeRun(directory: dir)
      figures.residentMiB = try run.make(
        accounts: accounts, symbols: symbols, orders: orders, users: users,
        snapshots: snapshots)
    }
    print(
      "{\"residentMiB\":\(figures.residentMiB),\"peakMiB\":\(ResidentMemory.mebibytes().peak)"
        + ",\"openOrders\":\(figures.orders),\"persons\":\(figures.users),\"seconds\":\(figures.seconds)"
        + ",\"cpuSeconds\":\(figures.cpuSeconds)"
        + (figures.newAccounts.map {
          ",\"newAccountMicroseconds\":{\"core\":\($0.core),\"publisher\":\($0.publisher)}"
        } ?? "") + "}")
  }
}

struct SteadyCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "steady",
    abstract: "Measure memory use over many commands with a constant number of open orders.")

  @Option(help: "Number of commands.")
  var commands = 50_000_000

  @Option(help: "Number of open orders.")
  var open = 100_000

  func validate() throws {
    try require("commands", commands, in: 10...countMax)
    try require("open", open, in: 1...100_000_000)
  }

  func run() throws {
    var run = try EngineRun(SteadyFlow(open: open), preload: open)
    var parts: [String] = []
    for part in 1...10 {
      try run.run(commands / 10, batch: 64)
      parts.append(
        "{\"commands\":\(commands / 10 * part),\"openOrders\":\(run.openOrders)"
          + ",\"residentMiB\":\(ResidentMemory.mebibytes().now)}")
    }
    print(
      "{\"commandsPerCPUSecond\":\(Int(run.figures.perSecond))"
        + ",\"steps\":[\(parts.joined(separator: ","))]}")
  }
}
