// Exchange+Rounding: rounds a fill's quote amount against the taker, so that nobody gains from small fills.
//
// A fill is lossy if rounding changes its value by more than 0.2 %. The owner of a resting order could gain that from
// every taker, so an iceberg's slice is never lossy, and lossy fills that complete resting orders round together.
// Not here: the rejection of small slices (Schema's PlaceOrder+Checks), commission (CommissionRule).

import Schema

/// The parts of a unit that an order carries from one fill to the next.
struct RoundingFractions: Equatable {
  /// The fractional part of its exact commission in the received asset, in `Amounts.rateUnit`ths.
  var received: UInt32 = 0
  /// The same in the discount asset.
  var discounted: UInt32 = 0
  /// Its rounding loss as a taker that has not been repaid yet (see `Exchange.roundsUp`). `baseUnit` equals one unit
  /// of the quote asset here.
  var lost: UInt32 = 0

  var isValid: Bool { max(received, discounted, lost) < Amounts.rateUnit }
}

extension Exchange {
  /// Returns a fill's quote amount, or `nil` if it overflows.
  ///
  /// - Parameters:
  ///   - completesOnlyBuy: Below `Behaviour.takerRounding`, only such a fill rounds up, and only if it is lossy.
  ///   - roundsUp: From that version on, returns whether to round up. Its argument is the amount rounded up.
  @inline(__always)
  func quoteAmount(
    _ price: Int64, _ quantity: Int64, _ symbol: SymbolIndex,
    completesOnlyBuy: @autoclosure () -> Bool, roundsUp: (Int64) -> Bool
  ) -> Int64? {
    let unit = symbols.states[symbol].baseUnit
    guard let (quote, isExact) = Amounts.scaledExactly(price, times: quantity, over: unit) else {
      return nil
    }
    if isExact || injector.has(.amountRoundsDown) { return quote }
    let isUp =
      isAt(Behaviour.takerRounding)
      ? roundsUp(quote + 1) : isLossy(price, quantity, for: .sell, symbol) && completesOnlyBuy()
    return isUp ? quote + 1 : quote
  }

  /// Returns whether an inexact fill rounds up. It rounds against the taker, unless it is lossy, completes the resting
  /// order, and brings the taker's `lost` to a whole unit. Updates `lost`.
  func roundsUp(
    taker side: Side, completesMaker: Bool, _ price: Int64, _ quantity: Int64,
    _ symbol: SymbolIndex, _ lost: inout UInt32
  ) -> Bool {
    guard completesMaker, isLossy(price, quantity, for: side, symbol), !injector.has(.dustUnrepaid)
    else { return side == .buy }
    // A lossy fill is worth less than 500 units, so the product fits.
    let unit = symbols.states[symbol].baseUnit
    let rest = price * quantity % unit
    let sum = Int64(lost) + (side == .buy ? unit - rest : rest)
    lost = UInt32(sum % unit)
    return sum < unit ? side == .buy : side == .sell
  }

  /// Returns whether a buying taker can pay an amount for a fill, and then `left` at its limit price. Its funds cover
  /// the order's value rounded up, but not always every fill rounded up.
  func canPay(_ amount: Int64, left: Int64, _ admission: OrderAdmission) -> Bool {
    guard admission.price > 0, !admission.isCosted else { return true }
    let free = shared.ledger.free(admission.account, symbols.states[admission.symbol].quote)
    return free - amount >= hold(.buy, price: admission.price, left: left, admission.symbol)
  }

  /// Returns whether rounding against the trader on `side` would cost it more than 0.2 %.
  func isLossy(_ price: Int64, _ quantity: Int64, for side: Side, _ symbol: SymbolIndex) -> Bool {
    isAt(Behaviour.fairRounding)
      && Amounts.isLossy(
        price, times: quantity, over: symbols.states[symbol].baseUnit, up: side == .buy)
  }

  /// Returns whether the slice of an iceberg on `side` is too small.
  func isLossy(slice: Int64, at price: Int64, _ side: Side, _ symbol: SymbolIndex) -> Bool {
    Amounts.isLossy(
      slice: slice, at: price, side, baseUnit: symbols.states[symbol].baseUnit,
      behaviour: settings.behaviour)
  }

  /// Returns the size of an iceberg's slices, or 0 for another order. If its price was unknown when it was accepted, a
  /// lossy slice is enlarged.
  func slice(_ slot: Int32) -> Int64 {
    guard book.orders.hasTerms(slot) else { return 0 }
    let (view, state) = (book.orders[view: slot], symbols.states[book.orders[slot].symbol])
    let slice = view.extras.terms.icebergQuantity
    guard isLossy(slice: slice, at: view.price, view.side, book.orders[slot].symbol),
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
