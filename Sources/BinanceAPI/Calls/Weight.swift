// Weight: request weights that depend on the parameters.
//
// Malformed parameters get the default weight and are rejected later.
// Not here: fixed weights (REST/RouteTable), accounting (Limits/RateLimiter).

import Gateway
import Market
import Schema

/// Request weights.
enum Weight {
  /// Returns a request's weight. The parameters need not be valid.
  static func of(_ operation: Operation, _ parameters: Parameters) -> Int {
    switch operation.endpoint {
    case .depth: depth(parameters)
    case .klines, .uiKlines: candles(parameters)
    case .ticker24h: ticker(parameters)
    case .tickerPrice, .bookTicker: parameters.has("symbol") ? 2 : 4
    case .tickerWindow, .tradingDay: min(200, 4 * symbols(parameters))
    case .executionRules:
      parameters.has("symbol") || parameters.has("symbols") ? min(40, 2 * symbols(parameters)) : 40
    case .openOrders: parameters.has("symbol") ? 6 : 80
    case .myTrades: parameters.has("orderId") ? 5 : 20
    case .preventedMatches: parameters.has("orderId") ? 20 : 2
    case .testOrder: (try? parameters.flag("computeCommissionRates")) == true ? 20 : 1
    case .batchOrders: OrderBatches.failureWeight(parameters)
    default: operation.weight
    }
  }

  /// Returns whether only failed requests are charged, as for Binance's trading calls since
  /// 2026-04-02.
  static func isFreeOnSuccess(_ endpoint: Endpoint) -> Bool {
    switch endpoint {
    case .newOrder, .cancelOrder, .cancelOpenOrders, .cancelReplace, .amendOrder, .newOCO,
      .newOTO, .newOTOCO, .newOPO, .newOPOCO, .legacyOCO, .cancelOrderList, .batchOrders:
      true
    default: false
    }
  }

  /// The weight of an amendment that leaves its order open.
  static let amendment = 4

  /// Returns the weight of a successful amendment, which is free only if it closes the order.
  static func of(_ amended: Amended) -> Int {
    amended.amendment.order.status == .expired ? 0 : amendment
  }

  private static func depth(_ parameters: Parameters) -> Int {
    guard let limit = try? parameters.integer("limit") else { return 5 }
    return switch limit {
    case ...100: 5
    case ...500: 25
    case ...1000: 50
    default: 250
    }
  }

  /// Returns the weight of a candle request: 2, as at Binance, plus 2 for each further 5,000 stored
  /// candles that must be read to apply a time zone.
  private static func candles(_ parameters: Parameters) -> Int {
    guard let name = try? parameters.text("interval"), let interval = Interval(name: name),
      let offset = try? MarketRoutes.timeZone(parameters), offset != 0,
      let limit = try? parameters.limit()
    else { return 2 }
    return 2 * (1 + (limit * interval.rowsPerCandle(offset: offset) - 1) / 5000)
  }

  /// Returns the extra weight of a large response: 1 for each 500 items above 1,000.
  static func surcharge(items: Int) -> Int { max(0, items - 1000) / 500 }

  /// Returns the number of symbols requested.
  private static func symbols(_ parameters: Parameters) -> Int {
    guard let list = try? parameters.bytes("symbols") else { return 1 }
    return list.count(where: { $0 == UInt8(ascii: ",") }) + 1
  }

  private static func ticker(_ parameters: Parameters) -> Int {
    if parameters.has("symbol") { return 2 }
    guard parameters.has("symbols") else { return 80 }
    return switch symbols(parameters) {
    case ...20: 2
    case ...100: 40
    default: 80
    }
  }
}
