// CompatibilityPageTests: checks that docs/reference/binance-api.md lists every route and stream
// with the correct status. Update that page when you add or remove one.
//
// Not here: checking that released routes and streams remain (ContractTests).

import Foundation
import Testing

@testable import BinanceAPI
@testable import Gateway

@Suite struct CompatibilityPageTests {
  private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    .deletingLastPathComponent()
    .deletingLastPathComponent().deletingLastPathComponent()

  private static func text(_ path: String) throws -> String {
    try String(contentsOf: root.appendingPathComponent(path), encoding: .utf8)
  }

  /// Maps each code-formatted name in the first column under `heading` to the status in the second.
  private func table(_ heading: String) throws -> [String: String] {
    let page = try Self.text("docs/reference/binance-api.md")
    let section = try #require(
      page.components(separatedBy: "\n## ").first { $0.hasPrefix(heading + "\n") })
    var rows: [String: String] = [:]
    for line in section.split(separator: "\n") where line.hasPrefix("| `") {
      let columns = line.components(separatedBy: " | ")
      // The odd-numbered components are the ones between backticks.
      for (at, name) in columns[0].components(separatedBy: "`").enumerated() where at % 2 == 1 {
        #expect(rows[name] == nil, "\(name) stands there twice")
        rows[name] = columns[1]
      }
    }
    return rows
  }

  @Test func `the page lists every route`() throws {
    let page = try table("REST")
    var served: [String: Bool] = [:]
    for route in RouteTable.all where route.method != "*" {
      served["\(route.method) \(route.path)"] = route.operation.endpoint != .unsupported
    }
    let unlisted = Set(served.keys).subtracting(page.keys).sorted()
    #expect(
      unlisted.isEmpty,
      "docs/reference/binance-api.md needs a row: \(unlisted.joined(separator: ", "))")
    for (name, word) in page {
      #expect(["same", "better", "different", "missing"].contains(word), "\(name)")
      #expect(
        served[name] == (word != "missing"), "docs/reference/binance-api.md is wrong about \(name)")
    }
  }

  @Test func `the page lists every stream`() throws {
    var listed: Set<Int> = []
    for (pattern, word) in try table("Streams") {
      for name in names(pattern) {
        let stream = StreamName(name)
        #expect(
          (stream != nil) == (word != "missing"),
          "docs/reference/binance-api.md is wrong about \(name)")
        if let stream { listed.insert(number(stream.kind)) }
      }
    }
    #expect(
      listed == Set(1...14), "docs/reference/binance-api.md needs a row for another kind of stream")
  }

  /// Numbers the stream kinds. A new kind breaks this switch as a reminder to raise the count above
  /// and add a row to the page.
  private func number(_ kind: StreamName.Kind) -> Int {
    switch kind {
    case .trade: 1
    case .aggregateTrade: 2
    case .bookTicker: 3
    case .depth: 4
    case .partialDepth: 5
    case .candle: 6
    case .miniTicker: 7
    case .ticker: 8
    case .windowTicker: 9
    case .averagePrice: 10
    case .allMiniTickers: 11
    case .allWindowTickers: 12
    case .referencePrice: 13
    case .auction: 14
    }
  }

  /// Expands a pattern from the page into stream names.
  private func names(_ pattern: String) -> [String] {
    let choices = [
      "<symbol>": ["btcusdt"], "<levels>": ["5", "10", "20"], "<window>": ["1h", "4h", "1d"],
      "<interval>": [
        "1s", "1m", "3m", "5m", "15m", "30m", "1h", "2h", "4h", "6h", "8h", "12h", "1d", "3d", "1w",
        "1M",
      ],
    ]
    return choices.reduce([pattern]) { names, choice in
      names.flatMap { name in
        name.contains(choice.key)
          ? choice.value.map { name.replacingOccurrences(of: choice.key, with: $0) } : [name]
      }
    }
  }
}
