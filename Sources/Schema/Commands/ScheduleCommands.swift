// ScheduleCommands: commands that start and end a call auction, and that delist a symbol.
//
// Not here: kind numbers (Command), execution (Engine/Auctions, Engine/Symbols).

import Wire

/// The start and the minimum duration of a call, in microseconds.
public struct CallPeriod: Hashable, Sendable {
  /// A time that has passed, such as 0, means now.
  public var begins: Int64
  public var duration: Int64

  public init(begins: Int64 = 0, duration: Int64) {
    self.begins = begins
    self.duration = duration
  }

  /// From one second to one day.
  public static let durations: ClosedRange<Int64> = 1_000_000...86_400_000_000

  public var isValid: Bool {
    (0...MarketSchedule.timeMax).contains(begins) && Self.durations.contains(duration)
  }
}

extension CallPeriod: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(begins: c.field(v?.begins), duration: c.field(v?.duration))
  }

  func describe(in fields: inout CommandFields) {
    if begins != 0 { fields.add("begins", begins) }
    fields.add("auctionSeconds", duration, scale: 6)
  }
}

/// Starts a call auction or plans one, in place of any other. Only a closed market can have a planned call.
public struct StartAuction: Hashable, Sendable {
  public var symbol: SymbolID
  public var period: CallPeriod

  public init(symbol: SymbolID, period: CallPeriod) {
    self.symbol = symbol
    self.period = period
  }
}

extension StartAuction: AdminCommand {
  var privilege: Privilege { .haltMarkets }
  var behaviour: UInt32 { Behaviour.auctions }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(symbol: c.field(v?.symbol), period: c.field(v?.period))
  }

  func describe(in fields: inout CommandFields) {
    fields.add(symbol: symbol)
    period.describe(in: &fields)
  }
}

/// Ends a call and executes its orders at one price. The leader sends it with the key `.edge`.
public struct Uncross: Hashable, Sendable {
  public var symbol: SymbolID
  /// The call's `CallAuction.ends`, so that a late copy of the command cannot end another call.
  public var ends: Int64

  public init(symbol: SymbolID, ends: Int64) {
    self.symbol = symbol
    self.ends = ends
  }
}

extension Uncross: AdminCommand {
  var privilege: Privilege { .runNode }
  var behaviour: UInt32 { Behaviour.auctions }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(symbol: c.field(v?.symbol), ends: c.field(v?.ends))
  }

  func describe(in fields: inout CommandFields) { fields.add(symbol: symbol) }
}

/// Schedules a delisting, which sets the status `break` and expires all open orders.
///
/// Returns `Reply.delisted` if the delisting takes effect at once, and otherwise `Reply.done`.
public struct DelistSymbol: Hashable, Sendable {
  public var symbol: SymbolID
  /// The time in microseconds since 1970. A time that has passed, such as 0, means now. `nil` cancels the schedule.
  public var time: Int64?

  public init(symbol: SymbolID, time: Int64?) {
    self.symbol = symbol
    self.time = time
  }
}

extension DelistSymbol: AdminCommand {
  var privilege: Privilege { .configureMarkets }
  var behaviour: UInt32 { Behaviour.auctions }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var delist = try Self(symbol: c.field(v?.symbol), time: nil)
    if try c.field(v.map { $0.time != nil }) { delist.time = try c.field(v?.time) as Int64 }
    return delist
  }

  func describe(in fields: inout CommandFields) {
    fields.add(symbol: symbol)
    if let time, time != 0 { fields.add("delistsAt", time) }
  }
}
