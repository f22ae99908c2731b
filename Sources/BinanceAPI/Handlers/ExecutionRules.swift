// ExecutionRules: publishes each symbol's execution range and the reference price that it surrounds.
//
// Invariant: the reference price is volume-weighted, so it is never labelled ARITHMETIC_MEAN.
// Not here: enforcing the range (Engine), computing the price (Market), its stream
// (StreamPayload+Time).

import Gateway
import Market
import Schema
import Support

/// The handlers of `executionRules`, `referencePrice` and `referencePrice/calculation`.
enum ExecutionRules {
  /// The values of `calculationType`.
  static let volumeWeighted = "VOLUME_WEIGHTED_MEAN"
  static let lastPrice = "LAST_PRICE"

  private static let noReferencePrice = APIError(
    400, -2043, "This symbol doesn't have a reference price.")

  static func rules(_ parameters: Parameters, _ catalog: Catalog) throws(APIError) -> Action {
    let one = try parameters.symbolIfSent(catalog)
    let list = try parameters.symbolList(catalog)
    let status = try parameters.symbolStatus()
    guard [one != nil, list != nil, status != nil].count(where: { $0 }) <= 1 else {
      throw .combination
    }
    let named = (one.map { [$0] } ?? list)?.map(\.id)
    return MarketRoutes.read { model in
      let symbols =
        named?.compactMap { model.catalog.symbol($0) }
        ?? model.catalog.symbols.filter {
          status == nil || $0.publishedStatus == status
        }
      return .json(capacity: 32 + 192 * symbols.count) {
        $0.object {
          $0.key("symbolRules")
          $0.array { for symbol in symbols { write(symbol, into: &$0) } }
        }
      }
    }
  }

  /// Writes a symbol's rules. As at Binance, a bound that is not enforced has no multiplier.
  private static func write(_ symbol: SymbolInfo, into json: inout JSONWriter) {
    let (bid, ask) = (symbol.filters.rules.executionBid, symbol.filters.rules.executionAsk)
    let multipliers: [(StaticString, UInt32)] = [
      ("bidLimitMultUp", bid.up), ("bidLimitMultDown", bid.down),
      ("askLimitMultUp", ask.up), ("askLimitMultDown", ask.down),
    ]
    json.object {
      $0.field("symbol", symbol.name)
      $0.key("rules")
      $0.array {
        if bid.isOpen, ask.isOpen { return }
        $0.object {
          $0.field("ruleType", "PRICE_RANGE")
          for (name, multiplier) in multipliers where multiplier != 0 {
            $0.key(name)
            $0.decimal(Int64(multiplier), scale: 4, decimals: 4)
          }
        }
      }
    }
  }

  static func referencePrice(_ parameters: Parameters, _ catalog: Catalog) throws(APIError)
    -> Action
  {
    let symbol = try parameters.symbol(catalog)
    let quote = catalog.quoteScale(symbol)
    let unit = parameters.timeUnit
    let now = parameters.now
    return MarketRoutes.read { model in
      let reference = model.referencePrice(symbol, now: now)
      guard let price = reference.price else { return .error(noReferencePrice) }
      return .json(capacity: 128) {
        $0.object {
          $0.field("symbol", symbol.name)
          $0.field("referencePrice", decimal: price, scale: quote)
          $0.time("timestamp", reference.time, unit)
        }
      }
    }
  }

  static func calculation(_ parameters: Parameters, _ catalog: Catalog) throws(APIError) -> Action {
    let symbol = try parameters.symbol(catalog)
    if let status = try parameters.symbolStatus(), status != symbol.publishedStatus {
      throw .symbolStatusMismatch
    }
    let minutes = symbol.filters.averagePriceMinutes
    return MarketRoutes.read { _ in
      .json(capacity: 128) {
        $0.object {
          $0.field("symbol", symbol.name)
          $0.field("calculationType", minutes > 0 ? volumeWeighted : lastPrice)
          guard minutes > 0 else { return }
          $0.field("bucketCount", minutes)
          $0.field("bucketWidthMs", 60_000)
        }
      }
    }
  }
}
