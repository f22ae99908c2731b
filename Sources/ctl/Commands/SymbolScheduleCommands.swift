// SymbolScheduleCommands: opens a market with a call auction, and delists it.

import ArgumentParser
import Glibc
import Support

extension SymbolCommand {
  struct Auction: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "auction", abstract: "Open or reopen a market with a call auction.",
      discussion: """
        The call collects limit orders and then executes them at one price. It replaces a running or \
        planned call, and 'exctl symbol halt' cancels it.
        """)
    @Argument(help: "The symbol, for example BTCUSDT.") var name: String
    @Option(
      help: "The minimum duration of the call, from 1s to 1d. Default: 5min.",
      transform: Period.parse)
    var duration = Period(seconds: 300)
    @Option(
      help: "The start (UTC), such as 2030-06-02T12:00. The market must be closed. Default: now.")
    var at: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .post("symbols/\(try pathPart(name))/auction", isIdempotent: false) { w in
          w.field("seconds", duration.seconds)
          w.field("at", optional: at)
        })
    }
  }

  struct Delist: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "delist",
      abstract: "Close a market and expire its open orders, now or at a set time.")
    @Argument(help: "The symbol, for example BTCUSDT.") var name: String
    @Option(help: "Announce the delisting for this time (UTC), such as 2030-06-02T12:00.") var at:
      String?
    @Flag(help: "Delist at once, without an announcement.") var now = false
    @Flag(help: "Cancel the scheduled delisting.") var cancel = false
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
      guard [at != nil, now, cancel].count(where: { $0 }) == 1 else {
        throw ValidationError("pass exactly one of --at, --now and --cancel")
      }
    }

    func run() throws {
      let path = "symbols/\(try pathPart(name))/delist"
      guard now else {
        return try cluster.show(
          .post(path) { w in if let at { w.field("at", at) } else { w.field("cancel", true) } })
      }
      let client = try cluster.client()
      var (count, next): (Int64, Int64?) = (0, nil)
      repeat {
        if next != nil { usleep(50_000) }
        let step = try client.send(.post(path) { w in if let next { w.field("after", next) } })
        count &+= step["cancelled"]?.integer ?? 0
        next = step["next"]?.integer
      } while next != nil
      cluster.printing.show(
        .object([.init("name", .string(name)), .init("cancelled", .number(String(count)))]))
    }
  }
}
