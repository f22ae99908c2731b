// ScheduleHandlers: admin routes that open a market with a call auction and that delist it, now or at a set time.
//
// Not here: the rules (Engine).

import Gateway
import Market
import Schema
import Support

/// The routes for a symbol's auction and delisting.
struct ScheduleHandlers: AdminHandlers {
  let context: AdminContext

  /// Starts or plans a call from `{at?, seconds?}`, and returns the symbol's schedule.
  func startAuction(_ name: String) throws(AdminRequestError) -> Action {
    let period = try context.readBody { fields throws(AdminFailure) in
      try fields.callPeriod(now: context.time)
    }
    let symbol = try context.symbol(name)
    return context.submit(.startAuction(StartAuction(symbol: symbol.id, period: period))) { _, _ in
      Self.show(symbol.id, MarketHandlers.write(scheduleOf:_:to:))
    }
  }

  /// `{at}` schedules the delisting and `{cancel: true}` cancels that; both return the symbol's schedule.
  ///
  /// `{after?}` delists now and returns `{name, cancelled, next}`. Orders are still open until `next` is null, so
  /// repeat the request with `next` as `after`.
  func delist(_ name: String) throws(AdminRequestError) -> Action {
    let (time, cancels, after) = try context.readBody { fields throws(AdminFailure) in
      // Null otherwise means absent, so an attempt to clear the schedule would delist at once.
      for name in ["at", "cancel"] where fields.isNull(name) {
        throw fields.invalid(
          name, #"must not be null; send {"cancel": true} to keep the market, or {} to delist now"#)
      }
      let time = try fields.futureTime("at", now: context.time)
      let cancels = try fields.optionalFlag("cancel")
      let after = try fields.optionalInteger("after", in: 0...Int64.max)
      guard cancels != false else { throw fields.invalid("cancel", "must be true or omitted") }
      guard [time != nil, cancels != nil, after != nil].count(where: { $0 }) <= 1 else {
        throw AdminFailure(400, "send only one of at, cancel and after")
      }
      return (time, cancels != nil, after)
    }
    try context.requireFreshCatalog()
    let symbol = try context.symbol(name)
    if time != nil || cancels {
      guard symbol.status != .break || symbol.schedule.delistsAt != 0 else {
        throw .failure(AdminFailure(409, "\(symbol.name) is already delisted; reopen it first"))
      }
      return context.submit(.delistSymbol(DelistSymbol(symbol: symbol.id, time: time))) { _, _ in
        Self.show(symbol.id, MarketHandlers.write(scheduleOf:_:to:))
      }
    }
    guard after == nil || symbol.status == .break else {
      throw .failure(
        AdminFailure(409, "\(symbol.name) was reopened during the delisting; delist it again"))
    }
    guard after != 0 else { return Self.showProgress(symbol.id, expired: 0) }
    return context.submit(.delistSymbol(DelistSymbol(symbol: symbol.id, time: 0))) { reply, _ in
      guard case .delisted(let count) = reply else { return .respond(AdminResponse.unreadable) }
      return Self.showProgress(symbol.id, expired: count)
    }
  }

  private static func showProgress(_ id: SymbolID, expired: UInt32) -> Action {
    show(id) { symbol, _, w in
      w.field("name", symbol.name)
      w.field("cancelled", expired)
      w.field("next", optional: symbol.schedule.delistsAt == 0 ? nil : 0 as UInt64)
    }
  }

  /// Responds with a symbol's state after a change. It cannot end as "not executed".
  static func show(
    _ id: SymbolID, _ fields: @escaping @Sendable (SymbolInfo, ReadModel, inout JSONWriter) -> Void
  ) -> Action {
    let failure = AdminResponse.error(
      AdminFailure(
        504, "the change was made, but its result could not be read; see 'exctl symbol show'"))
    return .withState(failure: failure) { model in
      guard let symbol = model.catalog.symbol(id) else { return .respond(failure) }
      return .respond(
        AdminResponse.at(model.appliedIndex, .json { $0.object { fields(symbol, model, &$0) } }))
    }
  }
}

extension AdminFields {
  /// Reads a call's start `at`, which defaults to now, and its duration `seconds`, which defaults to 5 minutes.
  mutating func callPeriod(now: Int64) throws(AdminFailure) -> CallPeriod {
    let seconds =
      try optionalInteger("seconds", in: 1...CallPeriod.durations.upperBound / 1_000_000) ?? 300
    return CallPeriod(begins: try futureTime("at", now: now) ?? 0, duration: seconds * 1_000_000)
  }

  /// Reads a time that must not have passed, so that a wrong unit or year does not take effect at once.
  fileprivate mutating func futureTime(_ name: String, now: Int64) throws(AdminFailure) -> Int64? {
    guard let time = try moment(name, isEnd: false) else { return nil }
    guard time <= MarketSchedule.timeMax else {
      throw invalid(name, "must be before the year 3000")
    }
    guard time > now else {
      throw invalid(
        name,
        "is in the past: \(CivilTime.text(time)) UTC; give a later time")
    }
    return time
  }
}
