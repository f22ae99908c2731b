// Exchange+Rounding: keeps buyers from gaining by the rounding of tiny fills, from `Behaviour.fairRounding` on.
//
// A fill is lossy if rounding its quote amount down would take more than 0.2 % of its value. Every fill completes the
// SELL order, completes the BUY order, or uses up an iceberg's slice. The first kind happens once per SELL order. A
// lossy fill of the second kind rounds up, which the buyer's hold covers. A slice is never lossy.
// Not here: the rejection of small slices (Schema's PlaceOrder+Checks).

import Schema

extension Exchange {
  /// Returns a fill's quote amount, or `nil` if it overflows.
  @inline(__always)
  func quoteAmount(
    _ price: Int64, _ quantity: Int64, _ symbol: SymbolIndex,
    completesOnlyBuy: @autoclosure () -> Bool
  ) -> Int64? {
    let unit = symbols.states[symbol].baseUnit
    guard let quote = Amounts.scaled(price, times: quantity, over: unit) else { return nil }
    if quote >= Amounts.fairQuoteMin { return quote }
    return isLossy(price, quantity, symbol) && completesOnlyBuy() && !injector.has(.dustRoundsDown)
      ? quote + 1 : quote
  }

  func isLossy(_ price: Int64, _ quantity: Int64, _ symbol: SymbolIndex) -> Bool {
    isAt(Behaviour.fairRounding)
      && Amounts.isLossy(price, times: quantity, over: symbols.states[symbol].baseUnit)
  }

  /// Returns the size of an iceberg's slices, or 0 for another order. If its price was unknown when it was accepted, a
  /// lossy slice is enlarged.
  func slice(_ slot: Int32) -> Int64 {
    guard book.orders.hasTerms(slot) else { return 0 }
    let (view, state) = (book.orders[view: slot], symbols.states[book.orders[slot].symbol])
    let slice = view.extras.terms.icebergQuantity
    guard isLossy(view.price, slice, book.orders[slot].symbol),
      let least = Amounts.scaled(
        Amounts.fairQuoteMin, times: state.baseUnit, over: view.price, up: true)
    else { return slice }
    return Amounts.rounded(least, upTo: state.filters.stepSize)
  }

  /// Returns the base quantity, in whole steps, that `budget` buys at `price` before any rounding.
  func affordable(at price: Int64, _ budget: Int64, _ symbol: SymbolIndex) -> Int64 {
    let quantity =
      Amounts.scaled(budget, times: symbols.states[symbol].baseUnit, over: price)
      ?? Amounts.amountMax
    return quantity - quantity % symbols.states[symbol].filters.stepSize
  }
}
