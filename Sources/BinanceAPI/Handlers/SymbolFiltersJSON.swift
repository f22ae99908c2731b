// SymbolFiltersJSON: writes a symbol's additional filters for exchangeInfo.
//
// Invariant: every enforced limit is shown. The engine's built-in limits apply unless the operator
// sets tighter ones. Disabled filters without a built-in limit are omitted.
// Not here: PRICE_FILTER, LOT_SIZE, NOTIONAL (GeneralEndpoints).

import Schema
import Support

/// Writes one object per filter.
struct SymbolFiltersJSON {
  let rules: SymbolRules
  let filters: SymbolFilters
  let baseScale: Int

  /// The engine's built-in limit.
  static let amendmentsMax: UInt32 = 10_000

  func write(into json: inout JSONWriter) {
    let openOrders = Self.bound(filters.maxOpenOrders, SymbolFilters.openOrdersMax)
    Self.count("MAX_NUM_ORDERS", "maxNumOrders", openOrders, into: &json)
    bands(into: &json)
    Self.count("ICEBERG_PARTS", "limit", rules.effectiveIcebergParts, into: &json)
    Self.count("MAX_NUM_ALGO_ORDERS", "maxNumAlgoOrders", rules.maxAlgoOrders, into: &json)
    Self.count("MAX_NUM_ICEBERG_ORDERS", "maxNumIcebergOrders", rules.maxIcebergOrders, into: &json)
    Self.count("MAX_NUM_ORDER_LISTS", "maxNumOrderLists", rules.maxOrderLists, into: &json)
    let amendments = Self.bound(rules.maxOrderAmends, Self.amendmentsMax)
    Self.count("MAX_NUM_ORDER_AMENDS", "maxNumOrderAmends", amendments, into: &json)
    if rules.maxPosition != 0 {
      json.object {
        $0.field("filterType", "MAX_POSITION")
        $0.field("maxPosition", decimal: rules.maxPosition, scale: baseScale)
      }
    }
    let trailing = rules.trailing
    json.object {
      $0.field("filterType", "TRAILING_DELTA")
      $0.field("minTrailingAboveDelta", max(1, trailing.minAbove))
      $0.field("maxTrailingAboveDelta", Self.bound(trailing.maxAbove, TrailingBounds.deltaMax))
      $0.field("minTrailingBelowDelta", max(1, trailing.minBelow))
      $0.field("maxTrailingBelowDelta", Self.bound(trailing.maxBelow, TrailingBounds.deltaMax))
    }
  }

  /// Returns the effective limit, given the operator's (`own`, 0 for none) and the engine's.
  private static func bound(_ own: UInt32, _ most: UInt32) -> UInt32 {
    own == 0 ? most : min(own, most)
  }

  private func bands(into json: inout JSONWriter) {
    if rules.percentPrice != .open {
      json.object {
        $0.field("filterType", "PERCENT_PRICE")
        multiplier("multiplierUp", Self.up(rules.percentPrice), into: &$0)
        multiplier("multiplierDown", rules.percentPrice.down, into: &$0)
        $0.field("avgPriceMins", filters.averagePriceMinutes)
      }
    }
    if rules.percentPriceBid != .open || rules.percentPriceAsk != .open {
      json.object {
        $0.field("filterType", "PERCENT_PRICE_BY_SIDE")
        multiplier("bidMultiplierUp", Self.up(rules.percentPriceBid), into: &$0)
        multiplier("bidMultiplierDown", rules.percentPriceBid.down, into: &$0)
        multiplier("askMultiplierUp", Self.up(rules.percentPriceAsk), into: &$0)
        multiplier("askMultiplierDown", rules.percentPriceAsk.down, into: &$0)
        $0.field("avgPriceMins", filters.averagePriceMinutes)
      }
    }
  }

  // Returns the maximum for a disabled bound, because clients take 0 literally.
  private static func up(_ band: PriceBand) -> UInt32 {
    band.up == 0 ? PriceBand.multiplierMax : band.up
  }

  private func multiplier(_ name: StaticString, _ value: UInt32, into json: inout JSONWriter) {
    var text = Decimal.text(Int64(value), scale: 4, decimals: 4)
    // Binance omits trailing zeros in multipliers.
    while text.hasSuffix("0") { text.removeLast() }
    if text.hasSuffix(".") { text.removeLast() }
    json.field(name, text)
  }

  /// Writes the exchange-wide limits.
  static func write(_ limits: ExchangeLimits, into json: inout JSONWriter) {
    count("EXCHANGE_MAX_NUM_ORDERS", "maxNumOrders", limits.maxOrders, into: &json)
    count("EXCHANGE_MAX_NUM_ALGO_ORDERS", "maxNumAlgoOrders", limits.maxAlgoOrders, into: &json)
    count(
      "EXCHANGE_MAX_NUM_ICEBERG_ORDERS", "maxNumIcebergOrders", limits.maxIcebergOrders,
      into: &json)
    count("EXCHANGE_MAX_NUM_ORDER_LISTS", "maxNumOrderLists", limits.maxOrderLists, into: &json)
  }

  private static func count(
    _ type: String, _ name: StaticString, _ most: UInt32, into json: inout JSONWriter
  ) {
    guard most != 0 else { return }
    json.object {
      $0.field("filterType", type)
      $0.field(name, most)
    }
  }
}
