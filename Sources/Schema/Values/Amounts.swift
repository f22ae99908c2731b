// Amounts: all multiplication, division and rounding of amounts.
//
// Invariants: products use 128 bits, and non-negative inputs never trap. Results round down, unless
// the caller asks otherwise.
// Not here: settlement (Ledger, Exchange+Matching).

/// Exact integer arithmetic on amounts.
public enum Amounts {
  /// The upper bound on an asset's supply and on an order's quantity and notional value.
  ///
  /// The sum of two such amounts fits in an `Int64`. So does every balance, because an asset's
  /// balances add up to its supply.
  @inlinable public static var amountMax: Int64 { 1 << 61 }

  /// The denominator of commission rates: a rate of 10^8 is 100 %.
  @inlinable public static var rateUnit: Int64 { 100_000_000 }

  /// The highest commission rate: 10 %.
  @inlinable public static var rateMax: Int64 { 10_000_000 }

  /// The maximum number of decimal places of an asset.
  public static let scaleMax: UInt8 = 8

  /// Returns 10^`scale`. `scale` must not exceed `scaleMax`.
  public static func unit(scale: UInt8) -> Int64 {
    precondition(scale <= scaleMax, "the scale exceeds Amounts.scaleMax")
    var unit: Int64 = 1
    for _ in 0..<scale { unit *= 10 }
    return unit
  }

  /// Returns `a * b / divisor`, rounded down, or rounded up if `up` is true.
  ///
  /// Returns `nil` if the quotient is `Int64.max` or more, `a` or `b` is negative, or `divisor` is
  /// not positive.
  @inlinable @inline(__always)
  public static func scaled(_ a: Int64, times b: Int64, over divisor: Int64, up: Bool = false)
    -> Int64?
  {
    guard let (quotient, isExact) = scaledExactly(a, times: b, over: divisor) else { return nil }
    return quotient + (up && !isExact ? 1 : 0)
  }

  /// Returns `a * b / divisor` rounded down, and whether the division was exact. Returns `nil` in
  /// the same cases as `scaled`.
  @inlinable @inline(__always)
  public static func scaledExactly(
    _ a: Int64, times b: Int64, over divisor: Int64
  ) -> (quotient: Int64, isExact: Bool)? {
    guard a >= 0, b >= 0, divisor > 0 else { return nil }
    let product = UInt64(a).multipliedFullWidth(by: UInt64(b))
    let d = UInt64(divisor)
    let (quotient, remainder): (UInt64, UInt64)
    if product.high == 0 {
      (quotient, remainder) = product.low.quotientAndRemainder(dividingBy: d)
    } else {
      guard product.high < d else { return nil }
      (quotient, remainder) = d.dividingFullWidth(product)
    }
    guard quotient < UInt64(Int64.max) else { return nil }
    return (Int64(quotient), remainder == 0)
  }

  /// The quote amount from which rounding costs at most 0.2 %.
  @inlinable package static var fairQuoteMin: Int64 { 500 }

  /// Returns whether rounding the non-negative `a * b / divisor` down or `up` changes it by more than 0.2 %.
  package static func isLossy(_ a: Int64, times b: Int64, over divisor: Int64, up: Bool) -> Bool {
    let (product, divisor) = (Int128(a) * Int128(b), Int128(divisor))
    let rest = product % divisor
    return (up && rest > 0 ? divisor - rest : rest) * Int128(fairQuoteMin) > product
  }

  /// Returns whether the slice of an iceberg on `side` could be lossy. A SELL slice usually rounds up, but down if its
  /// buyer is short of funds.
  package static func isLossy(
    slice: Int64, at price: Int64, _ side: Side, baseUnit: Int64, behaviour: UInt32
  ) -> Bool {
    behaviour >= Behaviour.fairRounding && isLossy(price, times: slice, over: baseUnit, up: false)
      || behaviour >= Behaviour.takerRounding && side == .sell
        && isLossy(price, times: slice, over: baseUnit, up: true)
  }

  /// Returns the sum of two non-negative amounts, or `Int64.max` if it is larger.
  @inlinable @inline(__always)
  package static func saturatingSum(_ a: Int64, _ b: Int64) -> Int64 { a &+ b < 0 ? .max : a &+ b }

  /// Rounds a non-negative value up to a multiple of `size`, or down if that would overflow.
  package static func rounded(_ value: Int64, upTo size: Int64) -> Int64 {
    let below = value - value % size
    return below == value || below > .max - size ? below : below + size
  }

  /// Returns the maker's share of a `commission` that the taker paid at `takerRate`: `commission *
  /// rate / takerRate`, rounded down. It never exceeds `commission`.
  @inlinable @inline(__always)
  public static func rebate(from commission: Int64, rate: Int64, takerRate: Int64) -> Int64 {
    scaled(commission, times: min(rate, takerRate), over: takerRate) ?? 0
  }

  /// Returns the commission on `received` at `rate`. It never exceeds `received`.
  @inlinable @inline(__always)
  public static func commission(on received: Int64, rate: Int64) -> Int64 {
    guard let fee = scaled(received, times: rate, over: rateUnit) else {
      preconditionFailure("the commission amount or rate is out of range")
    }
    return fee
  }

  /// Returns what a further commission adds to an order's total, if that total is rounded up or down.
  ///
  /// - Parameters:
  ///   - exact: the commission, in `rateUnit`ths of a unit.
  ///   - fraction: the part of a unit by which the order's exact total exceeds a whole number. It is updated.
  @inlinable @inline(__always)
  package static func commission(exact: Int128, after fraction: inout UInt32, up: Bool) -> Int64 {
    let (sum, unit) = (exact + Int128(fraction), rateUnit)
    // A division of 128 bits is a slow library call.
    let whole = Int64(exactly: sum).map { $0 / unit } ?? Int64(sum / Int128(unit))
    let old = fraction
    fraction = UInt32(truncatingIfNeeded: sum - Int128(whole) * Int128(unit))
    return up ? whole + (fraction > 0 ? 1 : 0) - (old > 0 ? 1 : 0) : whole
  }
}
