// PriceAnchor: the price that a protected market's bands surround, and the observations that move it.
//
// A market is protected if it has a volatility band. Its row exists from `Behaviour.protectedStops` until
// `Behaviour.priceLimits`.
// Not here: the rules that move the anchor (Engine/Bands), the end of a call (Engine/Auctions).

import Wire

/// The state of a protected market's price protection. Times are microseconds since 1970, in log time.
package struct PriceAnchor: Hashable, Sendable {
  /// The anchor price, or 0 until an operator, an auction or the first trade sets it.
  package var price: Int64 = 0
  /// The consecutive minutes in which neither a trade nor the quotes have confirmed the price, up to `Collar.count`.
  package var staleMinutes: UInt8 = 0

  /// The start of the period that ends with the next full minute, and the id of its first trade.
  package var periodBegins: Int64 = 0
  package var firstTrade: Int64 = 0
  /// The last best prices that were within two bands of each other.
  package var bid: Int64 = 0
  package var ask: Int64 = 0
  /// The time since which the book has had such quotes, or 0 if it has none.
  package var quotedSince: Int64 = 0
  /// The time for which it had them earlier in the period.
  package var quotedFor: Int64 = 0

  /// The number of times that the running volatility call has been extended.
  package var extensions: UInt8 = 0
  /// The time since which no orders have crossed in that call, or 0.
  package var uncrossedSince: Int64 = 0

  package init() {}
}

extension PriceAnchor: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var anchor = Self()
    (anchor.price, anchor.staleMinutes) = try (c.field(v?.price), c.field(v?.staleMinutes))
    (anchor.periodBegins, anchor.firstTrade) = try (
      c.field(v?.periodBegins), c.field(v?.firstTrade)
    )
    (anchor.bid, anchor.ask) = try (c.field(v?.bid), c.field(v?.ask))
    (anchor.quotedSince, anchor.quotedFor) = try (c.field(v?.quotedSince), c.field(v?.quotedFor))
    anchor.extensions = try c.field(v?.extensions)
    anchor.uncrossedSince = try c.field(v?.uncrossedSince)
    let times = [anchor.periodBegins, anchor.quotedSince, anchor.quotedFor, anchor.uncrossedSince]
    try c.check(
      min(anchor.price, anchor.bid, anchor.ask) >= 0 && times.allSatisfy { $0 >= 0 && $0 < 1 << 62 }
        && max(anchor.staleMinutes, anchor.extensions) <= Collar.count, "price anchor")
    return anchor
  }
}

/// The widening price ranges around an anchor, within which a volatility call can end.
package enum Collar {
  /// The number of collars. The last one allows any price.
  package static let count: UInt8 = 6

  /// Returns the collar with this index. The first reaches a factor of one plus twice the band, and each further one
  /// squares the factor.
  package static func range(_ index: UInt8, band: UInt32, around anchor: Int64) -> PriceRange {
    guard index < count - 1, anchor > 0 else { return .open }
    var factor = PriceBand.unit + 2 * Int64(band)
    for _ in 0..<index { factor = factor * factor / PriceBand.unit }
    return PriceRange(
      low: Amounts.scaled(anchor, times: PriceBand.unit, over: factor, up: true) ?? anchor,
      high: Amounts.scaled(anchor, times: factor, over: PriceBand.unit) ?? .max)
  }
}

extension EngineRows {
  package static func anchorKey(_ symbol: SymbolID) -> [UInt8] {
    RowKeys.of(RowKind.anchor, symbol.value)
  }

  package static func row(_ anchor: PriceAnchor) -> [UInt8] { value(of: anchor) }

  package static func decodeAnchor(value: [UInt8]) throws(WireError) -> PriceAnchor {
    try read(value)
  }
}
