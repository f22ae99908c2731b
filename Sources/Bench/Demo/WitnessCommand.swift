// WitnessCommand: `exbench witness` continuously places small orders and checks every node for each
// acknowledged one, so that a user can kill a node and see the effect.
//
// Not here: placing and checking the orders (OrderVerifier).

import ArgumentParser
import Glibc
import NIOPosix
import Support
import Wire

struct WitnessCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "witness",
    abstract: "Place orders until stopped, and check that every node has the acknowledged ones.")

  @Option(help: "Client URLs of the nodes, comma separated. Default: $CASTLE_URLS.")
  var urls: String?

  @Option(help: "Symbol to trade. Its quantities must allow at least five decimal places.")
  var symbol = "BTCUSDT"

  @Option(help: "Orders per second.")
  var rate = 10

  @Option(help: "File for the JSON report, rewritten every second.")
  var output: String

  func validate() throws {
    try require("rate", rate, in: 1...100)
  }

  func run() throws {
    func setting(_ name: String) throws -> String {
      guard let value = getenv(name) else { throw ValidationError("missing setting; set \(name)") }
      return String(cString: value)
    }
    guard let addresses = NodeURL.list(try urls ?? setting("CASTLE_URLS")) else {
      throw ValidationError(
        "--urls must be a list such as http://127.0.0.1:8081,http://127.0.0.1:8082")
    }
    let signer = Signer(
      apiKey: try setting("CASTLE_API_KEY"), secret: try setting("CASTLE_SECRET_KEY"))
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let clients = addresses.map { Client($0, on: group.any()) }
    var verifier = OrderVerifier(signer: signer, symbol: symbol, clients: clients)
    while true {
      for _ in 0..<rate {
        let end = monotonicSeconds() + 1 / Double(rate)
        verifier.place()
        usleep(UInt32(max(0, end - monotonicSeconds()) * 1e6))
      }
      verifier.count()
      try write(verifier.json)
    }
  }

  /// Replaces the report atomically, so that readers never see a partial file.
  private func write(_ json: [UInt8]) throws {
    guard let file = fopen(output + ".new", "w"), fwrite(json, 1, json.count, file) == json.count,
      fclose(file) == 0, rename(output + ".new", output) == 0
    else { throw BenchError("cannot write \(output): \(String(cString: strerror(errno)))") }
  }
}
