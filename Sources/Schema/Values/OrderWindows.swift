// OrderWindows: an account's order counts in the current 10-second and daily windows.
//
// The windows are aligned to cluster time, so all replicas count alike.
// Not here: the limits (OrderLimits) and their enforcement (Exchange+Orders).

/// An account's order counts and the windows that they belong to.
public struct OrderWindows: Hashable, Sendable {
  /// The number of the 10-second window: the timestamp divided by the window length.
  public var window10Seconds: Int64
  /// The day, counted from 1970.
  public var windowDay: Int64
  /// The number of orders in the 10-second window.
  public var count10Seconds: UInt32
  /// The number of orders on that day.
  public var countDay: UInt32

  @inlinable public init(
    window10Seconds: Int64, count10Seconds: UInt32, windowDay: Int64, countDay: UInt32
  ) {
    self.window10Seconds = window10Seconds
    self.count10Seconds = count10Seconds
    self.windowDay = windowDay
    self.countDay = countDay
  }

  /// No orders yet.
  @inlinable public static var none: OrderWindows {
    OrderWindows(window10Seconds: 0, count10Seconds: 0, windowDay: 0, countDay: 0)
  }

  /// Ten seconds, in microseconds.
  @inlinable public static var tenSeconds: Int64 { 10_000_000 }
  /// A day, in microseconds.
  @inlinable public static var day: Int64 { 86_400_000_000 }

  /// Returns the counts at `stamp`. Counts from earlier windows are treated as zero.
  @inlinable public func counts(at stamp: Int64) -> OrderCounts {
    OrderCounts(
      in10Seconds: window10Seconds == stamp / Self.tenSeconds ? count10Seconds : 0,
      inDay: windowDay == stamp / Self.day ? countDay : 0)
  }

  /// The counts as of the most recent update.
  @inlinable @inline(__always)
  public var latest: OrderCounts { OrderCounts(in10Seconds: count10Seconds, inDay: countDay) }

  /// The amounts by which an order's first fill reduces the counts, as taker and as maker.
  @inlinable public static var takerCredit: UInt32 { 1 }
  @inlinable public static var makerCredit: UInt32 { 5 }

  /// Returns a copy with the counts reduced by the maker or taker credit, for an order's first fill
  /// at `stamp`. The daily count stays as it is unless `lowersDay`.
  @inlinable public func filling(isMaker: Bool, lowersDay: Bool = true, at stamp: Int64)
    -> OrderWindows
  {
    let now = counts(at: stamp)
    let credit = isMaker ? Self.makerCredit : Self.takerCredit
    return OrderWindows(
      window10Seconds: stamp / Self.tenSeconds,
      count10Seconds: now.in10Seconds - min(credit, now.in10Seconds),
      windowDay: stamp / Self.day, countDay: now.inDay - min(lowersDay ? credit : 0, now.inDay))
  }

  /// Returns a copy with one more order counted at `stamp`. The counts stop at their maximum
  /// instead of overflowing.
  @inlinable public func counting(at stamp: Int64) -> OrderWindows {
    let now = counts(at: stamp)
    return OrderWindows(
      window10Seconds: stamp / Self.tenSeconds,
      count10Seconds: now.in10Seconds == .max ? .max : now.in10Seconds + 1,
      windowDay: stamp / Self.day, countDay: now.inDay == .max ? .max : now.inDay + 1)
  }

  /// Returns a copy with separate amounts added to the two counts at `stamp`.
  package func adding(_ added: OrderCounts, at stamp: Int64) -> OrderWindows {
    let now = counts(at: stamp)
    return OrderWindows(
      window10Seconds: stamp / Self.tenSeconds,
      count10Seconds: now.in10Seconds + min(added.in10Seconds, .max - now.in10Seconds),
      windowDay: stamp / Self.day, countDay: now.inDay + min(added.inDay, .max - now.inDay))
  }
}
