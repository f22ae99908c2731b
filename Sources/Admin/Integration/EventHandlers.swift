// EventHandlers: serves the event log in pages of JSON lines.
//
// Every line has `sequence`, `time` (microseconds) and `type`, and is identical on every node and
// on every read. The exceptions are a key's erased terms, and a `lastValidSequence` whose event has expired.
// Not here: event storage (Market), customers' event streams (BinanceAPI's UserData).

import Gateway
import Market
import Schema
import Support

/// The routes for the event log.
struct EventHandlers: AdminHandlers {
  let context: AdminContext

  static let mediaType = "application/x-ndjson"
  private static let eventsPerPageMax: Int64 = 5_000

  /// Returns events from `?from=INDEX-ORDINAL`, after `?after=SEQUENCE`, or from the oldest
  /// retained event, up to `limit`. An empty page marks the end. Responds with 410 for an expired
  /// position, and with 409 for one that is in the future or was replaced by a restore. With `rewind=true`, a
  /// position that a restore has lost continues after the last valid event instead.
  func listEvents() throws(AdminRequestError) -> Action {
    let from = try eventMark("from")
    let after = try eventMark("after")
    let (mark, position) = (from ?? after, from?.number ?? after?.number.next)
    let limit = try context.queryInteger("limit", in: 1...Self.eventsPerPageMax) ?? 1_000
    let rewinds = try context.queryChoice("rewind", of: ["true", "false"]) == "true"
    // The client may have received this position from a node that is further ahead.
    let known = context.status.replica.storedIndex + (mark?.time == nil ? 1 : 0)
    let isNewer = (position?.index ?? 0) > known
    return .read(linearizable: isNewer) { model in
      do {
        var start = position ?? EventNumber(index: model.oldestEvent, ordinal: 0)
        if start.index >= model.oldestEvent,
          let problem = try Self.problem(with: start, mark, model)
        {
          guard try !model.isRestorePending() else {
            return AdminResponse.error(AdminFailure(503, "the restored cluster does not serve yet"))
          }
          let restore = try mark.flatMap(model.restore(thatLost:))
          guard rewinds, let restore else { return Self.replaced(problem, isLost: restore != nil) }
          start = EventNumber(index: restore.lastIndex + 1, ordinal: 0)
        }
        guard start.index >= model.oldestEvent else { return Self.gone(oldest: model.oldestEvent) }
        return try Self.page(from: start, limit: Int(limit), model)
      } catch {
        return AdminResponse.unreadable
      }
    }
  }

  /// Returns why a position is not in this exchange's sequence, or `nil` if it is.
  private static func problem(with start: EventNumber, _ mark: EventMark?, _ model: ReadModel)
    throws
    -> String?
  {
    guard start.index <= model.appliedIndex + 1 else {
      return "event \(start) does not exist yet: the log ends at index \(model.appliedIndex)"
    }
    return try mark.map(model.contains) ?? true
      ? nil : "event \(mark?.number ?? start) has been replaced"
  }

  private static func replaced(_ problem: String, isLost: Bool) -> Response {
    AdminResponse.error(
      AdminFailure(
        409,
        "\(problem). The exchange may have been restored to an older state; restart from the oldest event",
        code: isLost ? "restored" : "replaced"))
  }

  private func eventMark(_ name: String) throws(AdminRequestError) -> EventMark? {
    guard let text = context.queryText(name) else { return nil }
    if let mark = EventMark(text) { return mark }
    throw .failure(
      AdminFailure(
        400, "\(name) must be an event's `sequence` value or INDEX-ORDINAL"))
  }

  private static func gone(oldest: UInt64) -> Response {
    let oldest = EventNumber(index: oldest, ordinal: 0).description
    return .json(status: 410) { w in
      w.object {
        $0.field("error", "events before \(oldest) are no longer kept")
        $0.field("oldest", oldest)
      }
    }
  }

  private static func page(
    from start: EventNumber, limit: Int, _ model: ReadModel
  ) throws -> Response {
    var lines: [UInt8] = []
    var left = limit
    var (index, ordinal) = (start.index, start.ordinal)
    // The client may already have every event of the first entry, so keep reading.
    while left > 0, case let entries = try model.events(from: index, ordinal: ordinal, limit: left),
      let last = entries.last
    {
      (index, ordinal) = last.nextOrdinal.map { (last.index, $0) } ?? (last.index + 1, 0)
      for entry in entries {
        for (ordinal, event) in entry.events where left > 0 {
          let number = EventNumber(index: entry.index, ordinal: ordinal)
          guard number >= start else { continue }
          lines += try line(number, entry.stamp, event, model)
          left -= 1
        }
      }
    }
    var response = Response(body: lines)
    response.type = mediaType
    return AdminResponse.at(model.appliedIndex, response)
  }

  // MARK: Lines

  private static func line(
    _ number: EventNumber, _ stamp: Int64, _ event: Event, _ model: ReadModel
  ) throws -> [UInt8] {
    var lastValid: EventMark?
    if case .restored(let restore) = event {
      lastValid = try model.lastEvent(upTo: restore.lastIndex)
    }
    var correction: Correction?
    if case .fundsMoved(let moved) = event { correction = try model.correction(causing: moved) }
    var w = JSONWriter(capacity: 512)
    w.object { w in
      w.field("sequence", EventMark(number, time: stamp).description)
      w.field("time", stamp)
      w.field("type", optional: EventType(event)?.rawValue)
      if let lastValid { w.field("lastValidSequence", lastValid.description) }
      write(event, model.catalog, to: &w)
      if let correction { w.field("corrects", correction.original) }
    }
    return w.bytes + [UInt8(ascii: "\n")]
  }

  private static func write(_ event: Event, _ catalog: Catalog, to w: inout JSONWriter) {
    switch event {
    case .levelChanged: return
    case .orderAccepted(let order), .orderTriggered(let order): write(order, catalog, to: &w)
    case .orderClosed(let order, let cancelID):
      write(order, catalog, to: &w)
      if !cancelID.isEmpty { w.field("cancelClientOrderId", cancelID) }
    case .orderAmended(let amendment):
      write(amendment.order, catalog, to: &w)
      w.field("origClientOrderId", amendment.originalClientOrderID)
    case .orderRejected(let order, let reason):
      write(order, catalog, to: &w)
      w.field("reason", "\(reason)")
    case .trade(let trade): write(trade, catalog, to: &w)
    case .matchPrevented(let match):
      w.field("preventedMatchId", match.id.value)
      side("taker", match.taker, nil, catalog, to: &w)
      side("maker", match.maker, nil, catalog, to: &w)
    case .listChanged(let list):
      w.field("accountId", list.account.value)
      w.key("list")
      OperatorOrderJSON.write(list, catalog, into: &w)
    case .balanceChanged(let change):
      w.field("accountId", change.account.value)
      w.key("balance")
      AccountHandlers.write(change, catalog, to: &w)
    default: write(rare: event, catalog, to: &w)
    }
  }

  private static func write(rare event: Event, _ catalog: Catalog, to w: inout JSONWriter) {
    switch event {
    case .fundsMoved(let funds):
      w.field("accountId", funds.account.value)
      let asset = catalog.asset(funds.asset)
      w.field("asset", asset?.name ?? String(funds.asset.value))
      w.field("amount", decimal: funds.amount, scale: asset.map { Int($0.scale) } ?? 0)
      w.field("id", funds.id)
    case .withdrawalChanged(let withdrawal):
      FundsHandlers.write(withdrawal, catalog, to: &w)
    case .commissionChanged(let terms):
      w.field("symbol", catalog.symbol(terms.symbol)?.name ?? "")
      SymbolHandlers.write(catalog.directory.account(terms.account)?.name, terms.commission, to: &w)
    case .discountChanged(let discount):
      SettingsHandlers.write(catalog.asset(discount.asset)?.name, discount.factor, to: &w)
    case .feeScheduleChanged(let schedule):
      FeeTierHandlers.write(schedule, catalog, to: &w)
    case .settingsChanged(let settings):
      w.field("level", settings.behaviour)
      SettingsHandlers.write(settings, catalog, to: &w)
    case .assetAdded(let asset):
      w.field("asset", asset.name)
      w.field("scale", asset.scale)
    case .symbolChanged(let symbol):
      guard let base = catalog.asset(symbol.base), let quote = catalog.asset(symbol.quote) else {
        return
      }
      MarketHandlers.write(symbol, base: base, quote: quote, to: &w)
    case .customerChanged(let change):
      w.field("person", change.user.value)
      w.field("accountId", change.account.value)
      w.field("state", change.state.text)
      w.field("level", change.level)
      w.field("levelEnds", Int64(change.levelEnds) * User.day)
    case .restored(let restore): w.field("lastValidTime", restore.lastTime)
    case .accountChanged(let account):
      AccountHandlers.write(account, to: &w)
    case .keyChanged(let key):
      w.field("accountId", key.account.value)
      w.key("key")
      // Events are exported to other systems, so they must not show a full API key, which is enough
      // to get a listen key.
      var shown = key
      shown.apiKey = String(key.apiKey.prefix(8)) + "..."
      // Show the key's current terms, which only erasure changes. Past events must not reveal an erased label or
      // addresses.
      shown.terms = catalog.directory.key(key.id)?.terms ?? key.terms
      AccountHandlers.write(shown, to: &w)
    default: return
    }
  }

  private static func write(
    _ order: OrderView, _ catalog: Catalog, to w: inout JSONWriter
  ) {
    w.field("accountId", order.account.value)
    w.key("order")
    OperatorOrderJSON.write(order, catalog, into: &w)
  }

  private static func write(_ trade: Trade, _ catalog: Catalog, to w: inout JSONWriter) {
    let symbol = catalog.symbol(trade.symbol)
    w.field("symbol", symbol?.name ?? "")
    w.field("tradeId", trade.id.value)
    w.field("price", decimal: trade.price, scale: symbol.map(catalog.quoteScale) ?? 0)
    w.field("qty", decimal: trade.quantity, scale: symbol.map(catalog.baseScale) ?? 0)
    w.field("quoteQty", decimal: trade.quoteQuantity, scale: symbol.map(catalog.quoteScale) ?? 0)
    w.field("isBuyerMaker", trade.buyerIsMaker)
    side("taker", trade.taker, (trade.takerFee, trade.takerFeeAsset), catalog, to: &w)
    side("maker", trade.maker, (trade.makerFee, trade.makerFeeAsset), catalog, to: &w)
  }

  private static func side(
    _ name: StaticString, _ order: OrderView, _ fee: (amount: Int64, asset: AssetID)?,
    _ catalog: Catalog, to w: inout JSONWriter
  ) {
    w.key(name)
    w.object { w in
      w.field("accountId", order.account.value)
      if let fee {
        let asset = catalog.asset(fee.asset)
        w.field("commission", decimal: fee.amount, scale: asset.map { Int($0.scale) } ?? 0)
        w.field("commissionAsset", asset?.name ?? "")
      }
      w.key("order")
      OperatorOrderJSON.write(order, catalog, into: &w)
    }
  }
}
