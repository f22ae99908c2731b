// OrderChanges: cancel-replace, and amendments that reduce an order's quantity.
//
// A cancel-replace has two halves, and its status reports how many succeeded. A failed half
// contains the error it would have returned alone. Castle's own ALL_OR_NOTHING mode returns a plain
// error.
// Not here: execution (Engine), building the commands (CommandBuilder).

import Gateway
import Market
import Schema
import Support

/// Handlers for `POST order/cancelReplace` and `PUT order/amend/keepPriority`.
enum OrderChanges {
  static func replace(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let replace = try CommandBuilder(parameters, catalog, account: caller.account.id)
      .cancelReplace()
    let new = replace.newOrder
    let result = ReplaceResponse(
      orders: OrderJSON(new.symbol, catalog, parameters.timeUnit), response: new.responseType,
      group: caller.account.tradeGroup, placing: new.kind,
      mode: replace.mode, limits: caller.account.limits, now: parameters.now)
    return .write(replace.command, kind: .cancelReplace) { reply in
      guard case .replaced(let replaced) = reply else { return nil }
      return result.render(replaced)
    }
  }

  static func amend(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let amend = try CommandBuilder(parameters, catalog, account: caller.account.id).amendOrder()
    let unit = parameters.timeUnit
    let orders = OrderJSON(amend.symbol, catalog, unit)
    return .write(amend.command, kind: .amendment) { reply in
      guard case .amended(let amended) = reply else { return nil }
      let amendment = amended.amendment
      var response = Response.json(capacity: 1024) {
        $0.object {
          $0.time("transactTime", amendment.stamp, unit)
          $0.field("executionId", amendment.execution.value)
          $0.key("amendedOrder")
          orders.amended(amendment, into: &$0)
          guard let list = amended.list else { return }
          $0.key("listStatus")
          OrderListJSON(orders).status(list, amendment.order, into: &$0)
        }
      }
      response.weight = Weight.of(amended)
      return response
    }
  }
}

/// Renders the response to a cancel-replace.
private struct ReplaceResponse: Sendable {
  let orders: OrderJSON
  let response: ResponseType
  let group: TradeGroupID
  let placing: RequestKind
  let mode: ReplaceMode
  let limits: OrderLimits
  let now: Int64

  func render(_ replaced: Replaced) -> Response {
    var json = JSONWriter(capacity: 2048)
    let cancelError = cancelError(replaced.cancel)
    let orderError = orderError(replaced.order)
    if cancelError == nil, orderError == nil, case .placed(let placed) = replaced.order {
      writeResults(replaced, cancelError, orderError, into: &json)
      var response = Response(body: json.bytes)
      response.counts = placed.counts
      return response
    }
    let status = status(replaced, orderError)
    let isPartial = status.partial
    json.object {
      $0.field("code", isPartial ? -2021 : -2022)
      $0.field(
        "msg",
        isPartial
          ? "Order cancel-replace partially failed." : "Order cancel-replace failed.")
      $0.key("data")
      writeResults(replaced, cancelError, orderError, into: &$0)
    }
    var response = Response(status: status.number, body: json.bytes)
    if case .placed(let placed) = replaced.order { response.counts = placed.counts }
    if status.number == 429 { response.retryAfter = orderError?.retryAfter }
    if let cause = (cancelError ?? orderError)?.identity { response.headers.append(cause.header) }
    return response
  }

  /// Returns the HTTP status that Binance uses for a failed cancel-replace, and whether only one
  /// half failed.
  private func status(
    _ replaced: Replaced, _ orderError: APIError?
  ) -> (number: Int, partial: Bool) {
    let cancelFailed = if case .failed = replaced.cancel { true } else { false }
    let isOverLimit = orderError?.code == -1015
    let placed = if case .placed = replaced.order { true } else { false }
    let isStopped = isOverLimit && mode == .stopOnFailure
    if cancelFailed, !placed { return (isStopped ? 429 : 400, false) }
    return (isStopped ? 429 : 409, true)
  }

  private func writeResults(
    _ replaced: Replaced, _ cancelError: APIError?, _ orderError: APIError?,
    into json: inout JSONWriter
  ) {
    // STOP_ON_FAILURE does not attempt the new order after a failed cancel.
    let isAttempted = cancelError == nil || mode == .allowFailure
    json.object {
      $0.field("cancelResult", cancelError == nil ? "SUCCESS" : "FAILURE")
      $0.field(
        "newOrderResult",
        !isAttempted ? "NOT_ATTEMPTED" : orderError == nil ? "SUCCESS" : "FAILURE")
      $0.key("cancelResponse")
      switch replaced.cancel {
      case .cancelled(let cancelled): orders.cancelled(cancelled, into: &$0)
      case .cancelledList(let cancelled):
        OrderListJSON(orders).cancelled(cancelled.list, cancelled.orders, into: &$0)
      case .failed: Self.error(cancelError, into: &$0)
      }
      $0.key("newOrderResponse")
      switch replaced.order {
      case .placed(let placed): orders.placed(placed, response, group: group, into: &$0)
      case .failed where isAttempted: Self.error(orderError, into: &$0)
      case .failed, .notAttempted: $0.null()
      }
    }
  }

  private static func error(_ error: APIError?, into json: inout JSONWriter) {
    guard let error else { return json.null() }
    json.object {
      $0.field("code", error.code)
      $0.field("msg", error.message)
    }
  }

  private func cancelError(_ cancel: ReplaceCancel) -> APIError? {
    guard case .failed(let reason) = cancel else { return nil }
    return ErrorCode.error(reason, kind: .cancel, limits: limits, stamp: now)
  }

  private func orderError(_ order: ReplaceOrder) -> APIError? {
    guard case .failed(let reason) = order else { return nil }
    return ErrorCode.error(reason, kind: placing, limits: limits, stamp: now)
  }
}
