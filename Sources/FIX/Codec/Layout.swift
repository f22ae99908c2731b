// Layout: the message types that clients send, and the fields that each allows.
//
// Not here: checking a message against its layout (Fields), the formats of values (FIXTag).

/// The fields of a message or of one entry of a repeating group.
struct Layout: Sendable {
  /// In a group, the first required tag starts each entry.
  var required: [FIXTag] = []
  var optional: [FIXTag] = []
  /// The repeating groups, by the tag of their count. That tag is also listed as a field.
  var groups: [(count: FIXTag, entry: Layout)] = []

  func allows(_ tag: FIXTag) -> Bool { required.contains(tag) || optional.contains(tag) }

  /// Returns the layout of a message with these body fields. FIX engines often add sub-IDs and
  /// TransactTime by themselves, so those are accepted and ignored.
  fileprivate static func message(
    _ required: [FIXTag], _ optional: [FIXTag] = [], groups: [(count: FIXTag, entry: Layout)] = []
  ) -> Layout {
    Layout(
      required: [.msgType, .senderCompID, .targetCompID, .msgSeqNum, .sendingTime] + required,
      optional: optional + [
        .recvWindow, .senderSubID, .targetSubID, .lastMsgSeqNumProcessed, .transactTime,
      ], groups: groups)
  }
}

/// The values of MsgType (35) that Castle recognises.
enum MessageType: String, Sendable {
  case heartbeat = "0"
  case testRequest = "1"
  case resendRequest = "2"
  case reject = "3"
  case sequenceReset = "4"
  case logout = "5"
  case logon = "A"
  case newOrder = "D"
  case newOrderList = "E"
  case cancel = "F"
  case massCancel = "q"
  case cancelReplace = "XCN"
  case amend = "XAK"
  case limitQuery = "XLQ"
  case instrumentRequest = "x"
  case marketDataRequest = "V"

  var layout: Layout {
    switch self {
    case .heartbeat, .resendRequest, .reject, .sequenceReset: Layouts.heartbeat
    case .testRequest: Layouts.testRequest
    case .logout: Layouts.logout
    case .logon: Layouts.logon
    case .newOrder: Layouts.newOrder
    case .newOrderList: Layouts.newOrderList
    case .cancel: Layouts.cancel
    case .massCancel: Layouts.massCancel
    case .cancelReplace: Layouts.cancelReplace
    case .amend: Layouts.amend
    case .limitQuery: Layouts.limitQuery
    case .instrumentRequest: Layouts.instrumentRequest
    case .marketDataRequest: Layouts.marketDataRequest
    }
  }
}

private enum Layouts {
  static let heartbeat = Layout.message([], [.testReqID])
  static let testRequest = Layout.message([.testReqID])
  static let logout = Layout.message([], [.text])
  static let logon = Layout.message(
    [
      .encryptMethod, .heartBtInt, .rawDataLength, .rawData, .resetSeqNumFlag, .username,
      .messageHandling,
    ], [.responseMode, .dropCopyFlag, .cancelOnDisconnect, .resumeAfter, .executionReportType])

  static let order = Layout(
    required: [.clOrdID, .ordType, .side, .symbol],
    optional: [
      .orderQty, .price, .timeInForce, .execInst, .maxFloor, .targetStrategy, .strategyID,
      .selfTradePreventionMode, .pegOffsetValue, .pegPriceType, .pegMoveType, .pegOffsetType,
      .triggerType, .triggerAction, .triggerPrice, .triggerPriceType, .triggerPriceDirection,
      .triggerTrailingDeltaBips,
    ])
  static let newOrder = Layout.message(order.required, order.optional + [.cashOrderQty, .sor])
  static let cancelReplace = Layout.message(
    order.required + [.orderCancelRequestAndNewOrderSingleMode],
    order.optional + [
      .cashOrderQty, .orderRateLimitExceededMode, .orderID, .cancelClOrdID, .origClOrdID,
      .cancelRestrictions,
    ])

  static let trigger = Layout(
    required: [.listTriggerType, .listTriggerTriggerIndex, .listTriggerAction])
  static let leg = Layout(
    required: order.required, optional: order.optional + [.noListTriggeringInstructions],
    groups: [(.noListTriggeringInstructions, trigger)])
  static let newOrderList = Layout.message(
    [.clListID, .contingencyType, .noOrders], [.opo], groups: [(.noOrders, leg)])

  static let cancel = Layout.message(
    [.clOrdID, .symbol], [.origClOrdID, .orderID, .origClListID, .listID, .cancelRestrictions])
  static let massCancel = Layout.message([.clOrdID, .symbol, .massCancelRequestType])
  static let amend = Layout.message([.clOrdID, .symbol, .orderQty], [.origClOrdID, .orderID])
  static let limitQuery = Layout.message([.reqID])

  static let instrumentRequest = Layout.message(
    [.instrumentReqID, .instrumentListRequestType], [.symbol])
  static let marketDataRequest = Layout.message(
    [.mdReqID, .subscriptionRequestType],
    [.marketDepth, .aggregatedBook, .noRelatedSym, .noMDEntryTypes],
    groups: [
      (.noRelatedSym, Layout(required: [.symbol])),
      (.noMDEntryTypes, Layout(required: [.mdEntryType])),
    ])
}
