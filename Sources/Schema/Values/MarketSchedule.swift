// MarketSchedule: a symbol's call auction, its delisting time and the start of its current prices.
//
// Times are microseconds since 1970, in log time.
// Not here: the commands that change it (ScheduleCommands), the rules (Engine/Auctions).

import Wire

/// The period in which a call auction collects orders.
public struct CallAuction: Hashable, Sendable {
  /// The event that started a call.
  public enum Cause: UInt8, Sendable {
    case `operator` = 1
    case volatility = 2
    /// A volatility halt that has been extended.
    case extendedVolatility = 3
  }

  public var cause: Cause
  public var begins: Int64
  /// The earliest end of the call. The leader ends it up to `randomEndMax` later.
  public var ends: Int64
  /// The reference price when the call began, or 0 if there was none or the call has not begun.
  public var reference: Int64

  public init(cause: Cause, begins: Int64, ends: Int64, reference: Int64 = 0) {
    self.cause = cause
    self.begins = begins
    self.ends = ends
    self.reference = reference
  }

  /// The longest delay after `ends`. It is random, so that no trader can be sure to send the last order.
  public static let randomEndMax: Int64 = 5_000_000
  /// The length of a volatility halt, and of each extension.
  public static let haltDuration: Int64 = 120_000_000
  /// The time after which a volatility call without triggered stops ends if no orders cross.
  package static let idleMax: Int64 = 5_000_000
  /// The time without a log entry that counts as an outage, and the time for which a call then still runs.
  package static let outageMin: Int64 = 5_000_000
  package static let outageGrace: Int64 = 30_000_000
  /// The time after a volatility halt in which no other one begins, below `Behaviour.protectedStops`.
  public static let haltPause: Int64 = 300_000_000
  /// The maximum number of orders that a call adds to those in the book.
  public static let ordersMax = 10_000
  /// The share of `ordersMax` that a main account and its sub-accounts can use.
  public static let ordersPerAccountMax = 200
  /// The orders that a main account can have even in a full call, from `Behaviour.boundedWork` on.
  package static let ordersReserved = 5
}

extension CallAuction: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    let call = try Self(
      cause: c.tag(v?.cause, "auction cause"), begins: c.field(v?.begins), ends: c.field(v?.ends),
      reference: c.field(v?.reference))
    try c.check(
      call.reference >= 0 && call.begins >= 0 && call.begins < call.ends
        && call.ends < 1 << 62, "auction")
    return call
  }
}

/// The parts of a symbol's state that depend on time. They are all empty below `Behaviour.auctions`.
public struct MarketSchedule: Hashable, Sendable {
  /// The call that is running if the status is `auction`, and otherwise the one that is planned.
  public var auction: CallAuction?
  /// The time of the delisting, or 0. It returns to 0 once all open orders have expired.
  public var delistsAt: Int64 = 0
  /// The time from which the volatility band applies again, below `Behaviour.protectedStops`.
  public var bandResumesAt: Int64 = 0
  /// The id of the first trade that counts for the symbol's prices. An auction and a relisting advance it.
  public var firstPricedTrade: Int64 = 0

  public init() {}

  /// The latest time that can be scheduled: the start of the year 3000.
  public static let timeMax: Int64 = 32_503_680_000_000_000
}

extension MarketSchedule: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var schedule = Self()
    if try c.field(v.map { $0.auction != nil }) {
      schedule.auction = try c.field(v?.auction) as CallAuction
    }
    schedule.delistsAt = try c.field(v?.delistsAt)
    schedule.bandResumesAt = try c.field(v?.bandResumesAt)
    schedule.firstPricedTrade = try c.field(v?.firstPricedTrade)
    return schedule
  }
}

/// The result that a call would have if it ended now. The engine updates it once per second.
public struct AuctionIndication: Hashable, Sendable {
  public var time: Int64
  /// The auction price, or 0 if no orders cross.
  public var price: Int64 = 0
  /// The base quantity that would trade.
  public var volume: Int64 = 0
  /// The demand minus the supply at `price`.
  public var surplus: Int128 = 0

  public init(time: Int64) { self.time = time }
}

extension AuctionIndication: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var indication = try Self(time: c.field(v?.time))
    indication.price = try c.field(v?.price)
    indication.volume = try c.field(v?.volume)
    indication.surplus = try c.field(v?.surplus)
    return indication
  }
}

extension EngineRows {
  /// Returns the row key of a symbol's indication. The row exists only during a call.
  public static func indicationKey(_ symbol: SymbolID) -> [UInt8] {
    RowKeys.of(RowKind.indication, symbol.value)
  }

  package static func row(_ indication: AuctionIndication) -> [UInt8] { value(of: indication) }

  /// Reads the row at `indicationKey`.
  public static func decodeIndication(value: [UInt8]) throws(WireError) -> AuctionIndication {
    try read(value)
  }
}
