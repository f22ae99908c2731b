// Fixtures: shared helpers for the Market tests: random numbers, row listings and definitions.
// Not here: events (ReferenceExchange).

import Market
import Schema
import Storage
import Wire

extension SeededRandom {
  /// A number in `0..<bound`.
  mutating func below(_ bound: Int64) -> Int64 { Int64(next() % UInt64(bound)) }
}

extension MemoryStore {
  /// All rows, in key order.
  var rows: [(key: [UInt8], value: [UInt8])] {
    var rows: [(key: [UInt8], value: [UInt8])] = []
    scan(from: [0], upTo: [0xFF], reverse: false) { key, value in
      rows.append((key, value))
      return true
    }
    return rows
  }
}

enum Fixture {
  static let bitcoin = AssetInfo(id: AssetID(1), name: "BTC", scale: 8)
  static let dollar = AssetInfo(id: AssetID(2), name: "USDT", scale: 8)
  static let ether = AssetInfo(id: AssetID(3), name: "ETH", scale: 6)

  static func symbol(_ id: UInt32, _ name: String, _ base: AssetInfo) -> SymbolInfo {
    SymbolInfo(
      id: SymbolID(id), name: name, base: base.id, quote: dollar.id, status: .trading,
      filters: SymbolFilters(
        minPrice: 1, maxPrice: 1 << 50, tickSize: 1, minQuantity: 1, maxQuantity: 1 << 50,
        stepSize: 1),
      makerRate: 100_000, takerRate: 200_000)
  }

  static let symbols = [symbol(1, "BTCUSDT", bitcoin), symbol(2, "ETHUSDT", ether)]

  static let settings: ExchangeSettings = {
    var settings = ExchangeSettings()
    settings.behaviour = Behaviour.newest
    return settings
  }()

  /// Returns the events of a new exchange's first entry.
  static func definitions(index: UInt64 = 1, stamp: Int64) -> EventBatch {
    var batch = EventBatch()
    batch.begin(index: index, stamp: stamp)
    batch.append(.settingsChanged(settings))
    for asset in [bitcoin, dollar, ether] { batch.append(.assetAdded(asset)) }
    for symbol in symbols { batch.append(.symbolChanged(symbol)) }
    return batch
  }

  static func order(
    _ id: Int64, account: UInt64 = 1001, symbol: UInt32 = 1, _ side: Side, price: Int64,
    quantity: Int64, at stamp: Int64, client: String = ""
  ) -> OrderView {
    OrderView(
      symbol: SymbolID(symbol), id: OrderID(id), account: AccountID(account),
      clientOrderID: ShortText(client.isEmpty ? "c\(id)" : client) ?? .empty, side: side,
      type: .limit, timeInForce: .gtc, price: price, quantity: quantity, createdAt: stamp,
      updatedAt: stamp, workingAt: stamp)
  }
}

/// A model and its store, as the publisher keeps them.
final class Publisher {
  let rows = MemoryStore()
  private(set) var model: ReadModel
  private(set) var updates: [MarketUpdate] = []

  init() throws { model = try ReadModel(rows: rows, appliedIndex: 0, stamp: 0) }

  func restart() throws {
    model = try ReadModel(rows: rows, appliedIndex: model.appliedIndex, stamp: model.stamp)
  }

  /// Folds a batch of events and stores the resulting rows together with the engine's.
  func run(_ events: EventBatch, with rows: RowBatch = RowBatch()) -> [MarketUpdate] {
    var batch = rows
    var fresh: [MarketUpdate] = []
    _ = model.fold(events, into: &batch, updates: &fresh)
    self.rows.write(batch)
    updates += fresh
    return fresh
  }
}

extension ReadModel {
  /// Returns the account's latest `limit` funds movements, oldest first.
  func transfers(_ account: AccountID, limit: Int) throws -> [Transfer] {
    try movements(account, before: nil, limit: limit).entries.map(\.transfer).reversed()
  }

  func openWithdrawals(_ state: WithdrawalState) throws -> [Withdrawal] {
    try payments(in: [state], limit: 100) { _ in true }.items
  }
}
