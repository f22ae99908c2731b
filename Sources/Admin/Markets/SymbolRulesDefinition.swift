// SymbolRulesDefinition: the JSON form of a symbol's trading rules, such as the slippage limit,
// price bands and order count limits.
//
// Not here: price, quantity and notional filters (SymbolDefinition), exchangeInfo (BinanceAPI).

import Gateway
import Schema
import Support

extension SymbolDefinition {
  private static let bands:
    [(name: String, path: any WritableKeyPath<SymbolRules, PriceBand> & Sendable)] = [
      ("percentPrice", \.percentPrice), ("percentPriceBid", \.percentPriceBid),
      ("percentPriceAsk", \.percentPriceAsk), ("executionBid", \.executionBid),
      ("executionAsk", \.executionAsk),
    ]

  private static let counts:
    [(name: String, path: any WritableKeyPath<SymbolRules, UInt32> & Sendable)] = [
      ("icebergParts", \.icebergParts), ("maxAlgoOrders", \.maxAlgoOrders),
      ("maxIcebergOrders", \.maxIcebergOrders), ("maxOrderLists", \.maxOrderLists),
      ("maxOrderAmends", \.maxOrderAmends),
    ]

  private static let bounds:
    [(name: String, path: any WritableKeyPath<SymbolRules, UInt32> & Sendable)] = [
      ("minAbove", \.trailing.minAbove), ("maxAbove", \.trailing.maxAbove),
      ("minBelow", \.trailing.minBelow), ("maxBelow", \.trailing.maxBelow),
    ]

  /// Parses the rules. A band is `{up, down}`: multipliers of the reference price with up to 4
  /// decimals, or "0" for no limit. Trailing delta bounds are in basis points.
  static func rules(
    _ fields: inout AdminFields, baseUnit: AmountUnit, into rules: inout SymbolRules
  ) throws(AdminFailure) {
    for band in bands {
      guard let value = fields.value(band.name) else { continue }
      var inner = try AdminFields(value, prefix: band.name + ".")
      let maximum = Int64(PriceBand.multiplierMax)
      func multiplier(_ name: String) throws(AdminFailure) -> UInt32 {
        let multiplier = try inner.fraction(name, scale: 4)
        guard multiplier <= maximum else { throw inner.invalid(name, "must be 0 to 1000") }
        return UInt32(multiplier)
      }
      rules[keyPath: band.path] = PriceBand(
        up: try multiplier("up"), down: try multiplier("down"))
      try inner.finish()
    }
    try slippageLimit(&fields, into: &rules)
    let range = 0...Int64(UInt32.max)
    for count in counts {
      guard let value = try fields.optionalInteger(count.name, in: range) else { continue }
      rules[keyPath: count.path] = UInt32(value)
    }
    if let value = try fields.optionalAmount("maxPosition", in: baseUnit) {
      rules.maxPosition = value
    }
    guard let value = fields.value("trailingDelta") else { return }
    var inner = try AdminFields(value, prefix: "trailingDelta.")
    for bound in bounds {
      rules[keyPath: bound.path] = UInt32(try inner.integer(bound.name, in: range))
    }
    try inner.finish()
  }

  /// Parses `slippageLimit`, a fraction such as "0.1".
  private static func slippageLimit(_ fields: inout AdminFields, into rules: inout SymbolRules)
    throws(AdminFailure)
  {
    guard let limit = try fields.optionalFraction("slippageLimit", scale: 4) else { return }
    let allowed = SymbolRules.slippageLimits
    guard allowed.contains(UInt32(clamping: limit)) else {
      func text(_ points: some BinaryInteger) -> String {
        CommandFields.decimal(Int64(points), scale: 4)
      }
      throw fields.invalid(
        "slippageLimit",
        "must be a fraction from \(text(allowed.lowerBound)) to \(text(allowed.upperBound)), "
          + "such as 0.1 for 10 %, not \(text(limit))")
    }
    // A market that still has a band must get the error about the behaviour version.
    (rules.slippageLimit, rules.volatilityBand) = (UInt32(limit), 0)
  }

  /// Writes the rules in the format that `rules` parses.
  static func write(_ rules: SymbolRules, baseScale: Int, to w: inout JSONWriter) {
    for band in bands {
      w.key(dynamic: band.name)
      w.object {
        $0.field("up", decimal: Int64(rules[keyPath: band.path].up), scale: 4)
        $0.field("down", decimal: Int64(rules[keyPath: band.path].down), scale: 4)
      }
    }
    w.field("slippageLimit", decimal: Int64(rules.slippageLimit), scale: 4)
    for count in counts {
      w.key(dynamic: count.name)
      w.int(Int64(rules[keyPath: count.path]))
    }
    w.field("maxPosition", decimal: rules.maxPosition, scale: baseScale)
    w.key("trailingDelta")
    w.object { w in
      for bound in bounds {
        w.key(dynamic: bound.name)
        w.int(Int64(rules[keyPath: bound.path]))
      }
    }
  }
}
