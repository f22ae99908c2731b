// SymbolFilters+Checks: checks an order's price and quantity against Binance's symbol filters.
//
// 0 disables a bound.
// Not here: MAX_NUM_ORDERS, which needs the account (Exchange+Orders), error messages (Gateway).

import Schema

extension SymbolFilters {
  /// Checks PRICE_FILTER.
  @inline(__always)
  func checkPrice(_ price: Int64) throws(Rejection) {
    guard price > 0, price >= minPrice, maxPrice == 0 || price <= maxPrice, price % tickSize == 0
    else { throw .filterPrice }
  }

  /// Checks LOT_SIZE.
  @inline(__always)
  func checkLot(_ quantity: Int64) throws(Rejection) {
    guard quantity > 0, quantity >= minQuantity, maxQuantity == 0 || quantity <= maxQuantity,
      quantity % stepSize == 0
    else { throw .filterLotSize }
  }

  /// Checks MARKET_LOT_SIZE.
  func checkMarketLot(_ quantity: Int64) throws(Rejection) {
    guard quantity >= marketMinQuantity, marketMaxQuantity == 0 || quantity <= marketMaxQuantity,
      marketStepSize == 0 || quantity % marketStepSize == 0
    else { throw .filterMarketLotSize }
  }

  /// Checks NOTIONAL.
  @inline(__always)
  func checkNotional(_ notional: Int64, isMarket: Bool) throws(Rejection) {
    if !isMarket || applyMinToMarket, notional < minNotional { throw .filterNotional }
    if !isMarket || applyMaxToMarket, maxNotional > 0, notional > maxNotional {
      throw .filterNotional
    }
  }

  /// The step size of a MARKET order's base quantity.
  var marketStep: Int64 { marketStepSize > 0 ? marketStepSize : stepSize }
}
