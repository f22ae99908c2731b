// OrderResponses: the messages that answer a request directly, as opposed to the account's reports.
//
// Invariants: a success is answered here only if the session receives no reports, so it is never
// reported twice; a request whose outcome is unknown gets a Reject, never a refusal of the order.
// Not here: reports of events (ReportBatch), the order of answers (ResponseQueue).

import BinanceAPI
import Gateway
import Market
import Schema

/// A validated request that waits for its answer.
final class FIXRequest: Sendable {
  let type: MessageType
  let message: FIXMessage
  let fields: Fields

  init(_ type: MessageType, _ message: FIXMessage) throws(FIXError) {
    fields = try Fields(message, type.layout)
    self.type = type
    self.message = message
  }
}

extension FIXRequest {
  /// Adapts a write so that a successful response contains FIX lines. Errors keep their JSON form.
  ///
  /// - Parameter catalog: given if the session wants acknowledgements instead of reports.
  func responding(_ action: Action, acknowledgingWith catalog: Catalog?) -> Action {
    guard case .write(var request, let rest) = action else { return action }
    // Each message has its own request id.
    request.mayBeRetry = false
    if case .cancelAllOrders(var cancel) = request.command,
      let id = fields[.clOrdID].flatMap({ ShortText($0) })
    {
      cancel.cancelClientOrderID = id
      request.command = .cancelAllOrders(cancel)
    }
    let replacement: RequestKind? =
      if case .cancelReplace(let replace) = request.command {
        .order(replace.order.type, replace.order.conditional)
      } else { nil }
    return .write(request) { [self] outcome in
      guard case .reply(let reply, let index, let stamp) = outcome else { return rest(outcome) }
      var writer = FIXWriter()
      var hasReports = true
      if let catalog { writer.acknowledge(reply, catalog) }
      switch reply {
      case .rejected: return rest(outcome)
      case .cancelledAll(let all, _): massCancelReport(.success(all.count), &writer)
      case .replaced(let replaced) where !replaced.isCancelled || !replaced.isPlaced:
        hasReports = replaced.isCancelled || replaced.isPlaced
        refuse(replaced, replacement ?? .cancelReplace, rest(outcome).limits, at: stamp, &writer)
      default: break
      }
      var response = Response(body: writer.count == 0 ? [] : writer.bytes)
      // Later answers wait for the reports of this log entry, if there are any.
      response.index = hasReports ? index : nil
      return response
    }
  }

  /// Returns the lines that report a failure.
  func refusal(_ error: FIXError, at time: Int64) -> [UInt8] {
    let isUnknown = error.code == ErrorCode.unknown.code || error.code == APIError.unexpected.code
    let isMalformed = error.tag != nil && error.reason != .sendingTime
    return FIXWriter.lines { writer in
      if isUnknown || isMalformed { return writer.reject(error, of: message) }
      switch type {
      case .newOrder: refuseOrder(error, at: time, &writer)
      case .cancel: refuseCancel(error, &writer)
      case .cancelReplace:
        refuseCancel(error, &writer)
        refuseOrder(error, at: time, &writer)
      case .amend:
        writer.message("XAR") {
          echo([.clOrdID, .origClOrdID, .orderID, .symbol, .orderQty], &$0)
          $0.error(error)
        }
      case .massCancel: massCancelReport(.failure(error), &writer)
      case .newOrderList: refuseList(error, at: time, &writer)
      default: writer.reject(error, of: message)
      }
    }
  }

  // MARK: Messages

  /// Answers the failed halves of a cancel-replace.
  private func refuse(
    _ replaced: Replaced, _ kind: RequestKind, _ limits: OrderLimits, at time: Int64,
    _ writer: inout FIXWriter
  ) {
    if case .failed(let reason) = replaced.cancel {
      refuseCancel(FIXError(ErrorCode.error(reason, kind: .cancel)), &writer)
    }
    switch replaced.order {
    case .placed: break
    case .failed(let reason):
      let error = ErrorCode.error(reason, kind: kind, limits: limits, stamp: time)
      refuseOrder(FIXError(error), at: time, &writer)
    case .notAttempted:
      let error = FIXError(-2022, "The new order was not attempted, because the cancel failed.")
      refuseOrder(error, at: time, &writer)
    }
  }

  private func refuseOrder(_ error: FIXError, at time: Int64, _ writer: inout FIXWriter) {
    writer.message("8") {
      echo([.clOrdID, .orderQty, .ordType, .side, .symbol, .price, .timeInForce], &$0)
      $0.code(.execType, "8")
      $0.code(.ordStatus, "8")
      for tag in [FIXTag.cumQty, .leavesQty, .lastQty] { $0.decimal(tag, 0, scale: 0) }
      $0.time(.transactTime, time)
      $0.code(.ordRejReason, "99")
      $0.error(error)
    }
  }

  private func refuseCancel(_ error: FIXError, _ writer: inout FIXWriter) {
    writer.message("9") {
      $0.copy(.clOrdID, fields[.cancelClOrdID] ?? fields[.clOrdID])
      echo([.origClOrdID, .orderID, .origClListID, .listID, .symbol, .cancelRestrictions], &$0)
      $0.code(.cxlRejResponseTo, "1")
      $0.error(error)
    }
  }

  /// Writes a ListStatus. Binance's dictionary has the error fields only within the orders.
  private func refuseList(_ error: FIXError, at time: Int64, _ writer: inout FIXWriter) {
    let legs = fields.entries(.noOrders)
    writer.message("N") {
      $0.copy(.symbol, legs.first?[.symbol])
      echo([.clListID, .contingencyType], &$0)
      $0.code(.listStatusType, "2")
      $0.code(.listOrderStatus, "7")
      $0.code(.listRejectReason, "99")
      $0.time(.transactTime, time)
      $0.int(.noOrders, Int64(legs.count))
      for leg in legs {
        $0.copy(.clOrdID, leg[.clOrdID])
        $0.copy(.symbol, leg[.symbol])
        $0.code(.ordRejReason, "99")
        $0.error(error)
      }
    }
  }

  private func massCancelReport(_ result: Result<Int, FIXError>, _ writer: inout FIXWriter) {
    writer.message("r") {
      echo([.symbol, .clOrdID, .massCancelRequestType], &$0)
      switch result {
      case .success(let count):
        $0.code(.massCancelResponse, "1")
        $0.int(.totalAffectedOrders, Int64(count))
      case .failure(let error):
        $0.code(.massCancelResponse, "0")
        $0.code(.massCancelRejectReason, "99")
        $0.error(error)
      }
    }
  }

  private func echo(_ tags: [FIXTag], _ writer: inout FIXWriter) {
    for tag in tags { writer.copy(tag, fields[tag]) }
  }
}

extension Replaced {
  fileprivate var isCancelled: Bool {
    if case .failed = cancel { false } else { true }
  }

  fileprivate var isPlaced: Bool {
    if case .placed = order { true } else { false }
  }
}

extension FIXWriter {
  /// Writes one message for each order and list in a reply, with its state after the request.
  fileprivate mutating func acknowledge(_ reply: Reply, _ catalog: Catalog) {
    switch reply {
    case .placed(let placed): acknowledge(placed.order, .new, catalog)
    case .cancelled(let one):
      acknowledge(one.order, .canceled(by: one.cancelClientOrderID), catalog)
    case .cancelledList(let list):
      acknowledge(.cancelledAll(list.orders, lists: [list.list]), catalog)
    case .cancelledAll(let orders, let lists):
      for order in orders { acknowledge(.cancelled(order), catalog) }
      for list in lists { acknowledge(list, catalog) }
    case .listPlaced(let placed):
      acknowledge(placed.list, catalog)
      for order in placed.orders { acknowledge(order, .new, catalog) }
    case .amended(let amended):
      acknowledge(amended.amendment.order, .replaced(amended.amendment), catalog)
      if let list = amended.list { acknowledge(list, catalog) }
    case .replaced(let replaced):
      switch replaced.cancel {
      case .cancelled(let order): acknowledge(.cancelled(order), catalog)
      case .cancelledList(let list): acknowledge(.cancelledList(list), catalog)
      case .failed: break
      }
      if case .placed(let placed) = replaced.order { acknowledge(placed.order, .new, catalog) }
    default: break
    }
  }

  private mutating func acknowledge(
    _ order: OrderView, _ kind: ExecutionReport.Kind, _ catalog: Catalog
  ) {
    guard let symbol = catalog.symbol(order.symbol) else { return }
    message("8") {
      $0.execution(ExecutionReport(order, kind), nil, Instrument(symbol, catalog), catalog)
    }
  }

  private mutating func acknowledge(_ list: OrderListView, _ catalog: Catalog) {
    guard let symbol = catalog.symbol(list.symbol) else { return }
    message("N") { $0.listStatus(list, Instrument(symbol, catalog)) }
  }
}
