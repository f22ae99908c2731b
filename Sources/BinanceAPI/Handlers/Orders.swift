// Orders: the endpoints that place, test and cancel orders.
//
// Not here: building the commands (CommandBuilder), responses (OrderJSON), error handling (RequestPipeline).

import Gateway
import Market
import Schema
import Support

/// Handlers that place and cancel orders.
enum Orders {
  static func place(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let new = try CommandBuilder(parameters, catalog, account: caller.account.id).placeOrder()
    let format = OrderFormat(
      placing: new.responseType, group: caller.account.tradeGroup,
      OrderJSON(new.symbol, catalog, parameters.timeUnit))
    return .order(new.command, kind: new.kind, format)
  }

  static func test(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let new = try CommandBuilder(parameters, catalog, account: caller.account.id).placeOrder()
    do throws(Rejection) {
      try check(new.order, on: new.symbol, catalog)
    } catch {
      throw ErrorCode.error(error, kind: new.kind)
    }
    guard try parameters.flag("computeCommissionRates") == true else { return .constant("{}") }
    let (account, symbol, side, now) = (caller.account, new.symbol, new.order.side, parameters.now)
    return .read(linearizable: true) { model in
      let terms = try model.feeStanding(account.id, at: now).commission(symbol, model.catalog)
      let discount = DiscountJSON(account, symbol, model.catalog)
      return .json {
        $0.object {
          Rates(terms.standard, side).write("standardCommissionForOrder", into: &$0)
          Rates(terms.special, side).write("specialCommissionForOrder", into: &$0)
          Rates(terms.tax, side).write("taxCommissionForOrder", into: &$0)
          discount.write(into: &$0)
        }
      }
    }
  }

  /// Applies the checks of the engine's `admit` in the same order, except those that depend on the market or the
  /// account.
  private static func check(
    _ order: PlaceOrder, on symbol: SymbolInfo, _ catalog: Catalog
  ) throws(Rejection) {
    try order.check(status: symbol.status, behaviour: catalog.behaviour)
    try order.checkFeatures(disabled: catalog.disabledFeatures)
    let unit = Amounts.unit(scale: UInt8(catalog.baseScale(symbol)))
    try symbol.filters.check(order, baseUnit: unit, referencePrice: nil)
    try order.checkSlice(baseUnit: unit, behaviour: catalog.behaviour)
    try catalog.assetLimits(symbol).check(
      quantity: order.quantity, notional: order.notional(baseUnit: unit, referencePrice: nil))
    try symbol.selfTrade.mode(of: order)
  }

  static func cancel(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let cancel = try CommandBuilder(parameters, catalog, account: caller.account.id).cancelOrder()
    let json = OrderJSON(cancel.symbol, catalog, parameters.timeUnit)
    return .order(cancel.command, kind: .cancel, OrderFormat(cancelling: json))
  }

  static func cancelAll(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let cancel = try CommandBuilder(parameters, catalog, account: caller.account.id)
      .cancelAllOrders()
    let json = OrderJSON(cancel.symbol, catalog, parameters.timeUnit)
    return .write(cancel.command, kind: .cancel) { reply in
      guard case .cancelledAll(let all, let lists) = reply else { return nil }
      return .json(capacity: 16 + 512 * all.count) {
        $0.array { write(all, lists, json, into: &$0) }
      }
    }
  }

  /// Sets the dead man's switch. The response follows Binance Futures.
  static func setCountdown(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let change = try CommandBuilder(parameters, catalog, account: caller.account.id).setCountdown()
    return .write(change.command, kind: .setting) { reply in
      guard case .done = reply else { return nil }
      return .json {
        $0.object {
          if let symbol = change.symbol { $0.field("symbol", symbol.name) }
          $0.field("countdownTime", "\(change.milliseconds)")
        }
      }
    }
  }

  /// Writes the cancelled orders, grouping each list's orders at the position of its first.
  static func write(
    _ all: [Cancelled], _ lists: [OrderListView], _ json: OrderJSON, into writer: inout JSONWriter
  ) {
    let ended = Dictionary(lists.map { ($0.id, $0) }, uniquingKeysWith: { $1 })
    let reports = Dictionary(
      grouping: all.filter { ended[$0.order.extras.list] != nil }, by: \.order.extras.list)
    var written: Set<OrderListID> = []
    for cancelled in all {
      let id = cancelled.order.extras.list
      guard let list = ended[id] else {
        json.cancelled(cancelled, into: &writer)
        continue
      }
      guard written.insert(id).inserted else { continue }
      OrderListJSON(json).cancelled(list, reports[id] ?? [], into: &writer)
    }
  }
}

/// Binance's `discount` object: whether commission can be paid in the discount asset, and the
/// factor then applied to the standard commission.
struct DiscountJSON: Sendable {
  private let isUsed: Bool
  private let isOffered: Bool
  private let asset: String?
  private let factor: Int64

  init(_ account: AccountInfo, _ symbol: SymbolInfo, _ catalog: Catalog) {
    asset = catalog.asset(catalog.discount.asset)?.name
    isUsed = account.usesDiscount
    isOffered = symbol.offersDiscount && asset != nil
    factor = catalog.discount.factor
  }

  func write(into json: inout JSONWriter) {
    json.key("discount")
    json.object {
      $0.field("enabledForAccount", isUsed)
      $0.field("enabledForSymbol", isOffered)
      $0.key("discountAsset")
      if let asset { $0.string(asset) } else { $0.null() }
      $0.field("discount", decimal: factor, scale: 8)
    }
  }
}
