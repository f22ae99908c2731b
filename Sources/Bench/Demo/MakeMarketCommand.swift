// MakeMarketCommand: `exbench make-market` runs a simple market maker, which quotes both sides of
// each symbol's order book to provide demo liquidity.
//
// Not here: the quoting strategy (MarketMaker).

import ArgumentParser
import Glibc
import NIOPosix
import Support
import Wire

struct MakeMarketCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "make-market",
    abstract: "Quote both sides of symbols until stopped (demo liquidity).")

  @Option(help: "Client URLs of the nodes, comma separated. Default: $CASTLE_URLS.")
  var urls: String?

  @Option(help: "API key of the maker. Default: $CASTLE_API_KEY.")
  var apiKey: String?

  @Option(help: "Secret key of the maker. Default: $CASTLE_SECRET_KEY.")
  var secretKey: String?

  @Option(help: "Symbols, comma separated.")
  var symbols = "BTCUSDT,ETHUSDT"

  @Option(help: "Interval between quote updates, in milliseconds.")
  var turnMs = 250

  @Option(help: "Number of quotes on each side.")
  var depth = 20

  @Option(help: "Stop after this many quote updates (0: never).")
  var turns = 0

  func validate() throws {
    guard (10...60_000).contains(turnMs), (1...50).contains(depth), turns >= 0 else {
      throw ValidationError("--turn-ms must be 10 to 60000, --depth 1 to 50, --turns 0 or more")
    }
  }

  func run() throws {
    func setting(_ value: String?, _ name: String) throws -> String {
      if let value { return value }
      if let value = getenv(name) { return String(cString: value) }
      throw ValidationError("missing setting; set \(name) or pass the corresponding flag")
    }
    guard let addresses = NodeURL.list(try setting(urls, "CASTLE_URLS")) else {
      throw ValidationError(
        "--urls must be a list such as http://127.0.0.1:8081,http://127.0.0.1:8082")
    }
    let signer = Signer(
      apiKey: try setting(apiKey, "CASTLE_API_KEY"),
      secret: try setting(secretKey, "CASTLE_SECRET_KEY"))
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let clients = addresses.map { Client($0, on: group.any(), width: 4) }
    var makers = symbols.split(separator: ",").map { MarketMaker(symbol: String($0), depth: depth) }
    var turn = 0
    var wasFailing = false
    while turns == 0 || turn < turns {
      for i in makers.indices { makers[i].step(signer, clients) }
      let problem = makers.lazy.compactMap(\.problem).first
      if let problem, !wasFailing { printStatus(problem) }
      wasFailing = problem != nil
      turn += 1
      usleep(UInt32(turnMs) * 1000)
    }
    if wasFailing { throw ExitCode.failure }
  }
}
