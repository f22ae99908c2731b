// World+Budget: worlds with a small budget of work, and the cascades that exceed it.

import Schema
import Testing
import Wire

@testable import Engine
@testable import EngineSupport

extension World {
  init(
    entry: Int = WorkLimits().entry, matches: Int = WorkLimits().matches, funds: Int64 = 1 << 40
  ) {
    self.init()
    begin(
      Self.setUp(accounts: 4, funds: funds, filters: Self.filters(step: 10)))
    exchange.workLimits.entry = entry
    exchange.workLimits.matches = matches
  }

  var isBusy: Bool { exchange.nextDeadline ?? .max <= stamp }
  var trades: [Trade] {
    lastEvents.compactMap { if case .trade(let trade) = $0 { trade } else { nil } }
  }

  /// Omits the symbols' counters, because each entry that changes a level takes a depth update id.
  mutating func hashWithoutCounters() -> UInt128 {
    var hash = collect()
    for symbol in exchange.symbols.states.indices {
      hash &-= exchange.symbols.states[symbol].countersTag.hash
    }
    // An iceberg with nothing left to hide has two equivalent layouts: with an empty conditional state, or with none.
    for (key, value) in rows.rows
    where key[0] == RowKind.openOrder && value[0] == 2 && value[9..<43].allSatisfy({ $0 == 0 }) {
      let plain: [UInt8] = [1] + Array(value[1..<9]) + Array(value[43...])
      hash = hash &- RowHash.of(key: key, value: value) &+ RowHash.of(key: key, value: plain)
    }
    return hash
  }

  mutating func restart() throws {
    let (hash, limits) = (collect(), exchange.workLimits)
    exchange = try Exchange(loading: rows)
    exchange.workLimits = limits
    let (loaded, broken) = (exchange.stateHash, exchange.checkInvariants())
    try #require(loaded == hash && broken == [], "\(broken)")
  }

  /// Runs a command and all work that follows from it, with a restart between entries. Returns the orders' events.
  mutating func finish(_ command: Command) throws -> [Event] {
    entry([command])
    var events = lastEvents
    while isBusy {
      try restart()
      entry()
      events += lastEvents
    }
    return events.filter {
      switch $0 {
      case .levelChanged, .balanceChanged, .symbolChanged: false
      case .orderTriggered(let view): view.workingAt >= 0
      default: true
      }
    }
  }

  static func stop(
    _ side: Side, _ quantity: Int64, at price: Int64 = 0, delta: UInt32 = 0, id: String
  ) -> Command {
    guard case .placeOrder(var order) = market(1, side, quantity, id: id) else {
      preconditionFailure()
    }
    (order.type, order.conditional.stopPrice, order.conditional.trailingDelta) = (
      .stopLoss, price, delta
    )
    return .placeOrder(order)
  }

  mutating func offer(levels: Int64) {
    // A market order needs both sides until the first trade.
    begin(
      [Self.limit(0, .buy, 100, at: 9_000, id: "bid")]
        + (0..<levels).map { Self.limit(0, .sell, 100, at: 10_000 + $0, id: "a\($0)") })
  }

  /// Triggers `count` stops of account 1 above a large bid, which lies beyond their limits unless `isBid`.
  mutating func crash(_ count: Int, isBid: Bool = true) {
    begin(
      [
        Self.limit(0, .buy, 100, at: 10_000, id: "top"),
        Self.limit(2, .sell, 100, at: 10_000, id: "first"),
        Self.limit(0, .buy, isBid ? 1 << 22 * 10 : 100, at: 9_850, id: "bid"),
      ]
        + (0..<count).map {
          Self.stop(
            .sell, 100, at: $0 % 2 == 0 ? 9_900 : 0, delta: $0 % 2 == 0 ? 0 : 100, id: "s\($0)")
        })
    entry([Self.market(2, .sell, 100, id: "move")])
  }
}
