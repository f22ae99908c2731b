// StreamsFixture: a short market history and the payloads that each stream produces for it.

import Market
import Schema
import Storage
import Wire

@testable import BinanceAPI
@testable import Gateway

/// A sequence of market events, with helpers for creating them.
struct MarketScene {
  private let entries: [(stamp: Int64, events: [Event])]

  /// Creates the definitions entry, then one entry per inner array, `pause` microseconds apart.
  init(_ events: [[Event]], pause: Int64 = 1_000_000) {
    entries = ([RESTFixture().definitions] + events).enumerated().map { at, events in
      let stamp = RESTFixture.start + Int64(at) * pause
      return (
        stamp,
        events.map { event in
          guard case .trade(var trade) = event else { return event }
          trade.stamp = stamp
          return .trade(trade)
        }
      )
    }
  }

  /// Returns the messages of the named streams as "name payload", publishing each entry separately.
  func rendered(_ names: [String], unit: TimeUnit = .millisecond) throws -> [String] {
    var interest = StreamInterest()
    for name in names { interest.add(StreamKey(name: name, unit: unit)) }
    let rows = MemoryStore()
    let model = try ReadModel(rows: rows, appliedIndex: 0, stamp: 0)
    var renderer = StreamRenderer()
    var lines: [String] = []
    for (at, entry) in entries.enumerated() {
      var batch = EventBatch()
      batch.begin(index: UInt64(at + 1), stamp: entry.stamp)
      for event in entry.events { batch.append(event) }
      var changes = RowBatch()
      var updates: [MarketUpdate] = []
      _ = model.fold(batch, into: &changes, updates: &updates)
      rows.write(changes)
      renderer.render(updates, interest: interest, model: model) {
        lines.append("\($0.key.name) " + String(decoding: $0.payload, as: UTF8.self))
      }
    }
    return lines
  }

  static func level(_ side: Side, _ price: Int64, _ quantity: Int64, _ id: Int64) -> Event {
    .levelChanged(
      LevelChange(
        symbol: RESTFixture.btcusdt.id, side: side, price: price * 1_000_000, quantity: quantity,
        updateID: id))
  }

  static func trade(_ id: Int64, price: Int64, quantity: Int64, at second: Int64) -> Event {
    func order(_ order: Int64, _ side: Side, _ account: UInt64) -> OrderView {
      OrderView(
        symbol: RESTFixture.btcusdt.id, id: OrderID(order), account: AccountID(account),
        clientOrderID: ShortText("c\(order)") ?? .empty, side: side, type: .limit,
        timeInForce: .gtc, price: price * 1_000_000, quantity: quantity,
        createdAt: RESTFixture.start, updatedAt: RESTFixture.start, workingAt: RESTFixture.start)
    }
    return .trade(
      Trade(
        symbol: RESTFixture.btcusdt.id, id: TradeID(id), price: price * 1_000_000,
        quantity: quantity,
        quoteQuantity: price * quantity / 100, maker: order(id, .sell, 1001),
        taker: order(100, .buy, 1002), makerFee: 1, takerFee: 1,
        makerFeeAsset: AssetID(2), takerFeeAsset: AssetID(1),
        stamp: RESTFixture.start + second * 1_000_000
      ))
  }

  /// Orders build a book, one buy consumes two levels, and time passes.
  static let history: [[Event]] = [
    [
      level(.buy, 59_990, 150_000_000, 1), level(.sell, 60_000, 200_000_000, 2),
      level(.sell, 60_010, 100_000_000, 3),
    ],
    [
      trade(1, price: 60_000, quantity: 150_000_000, at: 2),
      trade(2, price: 60_000, quantity: 50_000_000, at: 2),
      trade(3, price: 60_010, quantity: 50_000_000, at: 2),
      level(.sell, 60_000, 0, 4), level(.sell, 60_010, 50_000_000, 5),
    ],
    [],
  ]
}
