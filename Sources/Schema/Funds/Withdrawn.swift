// Withdrawn: a customer's requested withdrawals of one asset, summed by hour.
//
// Hourly buckets form a rolling window. Calendar days would allow twice the limit around midnight.
// Invariants: hours are in ascending order, and each has a positive amount.
// Not here: the limits (Allowance).

import Wire

/// An account's recent withdrawals of an asset, including fees and open withdrawals and excluding
/// refunds.
public struct Withdrawn: Hashable, Sendable {
  /// The total for one hour.
  public struct Hour: Hashable, Sendable {
    /// The hour, counted from the start of 1970.
    public var number: Int64
    public var amount: Int64

    public init(number: Int64, amount: Int64) {
      self.number = number
      self.amount = amount
    }
  }

  public private(set) var hours: [Hour] = []

  /// The length of the rolling window in hours, including the current hour.
  public static let span: Int64 = 24
  static let hourLength: Int64 = 3_600_000_000

  public init() {}

  /// Returns the hour number of a time given in microseconds since 1970.
  public static func hour(of stamp: Int64) -> Int64 { stamp / hourLength }

  /// Returns the total within the window at `stamp`.
  public func total(at stamp: Int64) -> Int64 {
    let first = Self.hour(of: stamp) - Self.span + 1
    return hours.reduce(0) { $1.number >= first ? $0 + $1.amount : $0 }
  }

  /// Adds an amount requested at `stamp`. A negative amount is a refund, and is ignored if its hour
  /// was already removed.
  package mutating func add(_ amount: Int64, at stamp: Int64) {
    let number = Self.hour(of: stamp)
    if let index = hours.firstIndex(where: { $0.number == number }) {
      hours[index].amount += amount
      if hours[index].amount <= 0 { hours.remove(at: index) }
    } else if amount > 0 {
      hours.append(Hour(number: number, amount: amount))
    }
  }

  /// Removes the hours that are outside the window at `stamp`.
  package mutating func forget(at stamp: Int64) {
    let first = Self.hour(of: stamp) - Self.span + 1
    hours.removeAll { $0.number < first }
  }
}

extension Withdrawn: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var withdrawn = Self()
    withdrawn.hours = try c.list(v?.hours, countMax: 255)
    var previous: Int64 = -1
    for hour in withdrawn.hours {
      try c.check(hour.amount > 0 && hour.number > previous, "withdrawal totals")
      previous = hour.number
    }
    return withdrawn
  }
}

extension Withdrawn.Hour: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(number: c.field(v?.number), amount: c.field(v?.amount))
  }
}
