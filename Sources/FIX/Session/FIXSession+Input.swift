// Reads the messages of an open session and turns requests into actions.
//
// Invariant: a message with a valid frame, sequence number and CompIDs never ends the session by
// being malformed; it gets a Reject.
// Not here: the Logon (+Logon), market data requests (+MarketData), order fields (OrderCall).

import BinanceAPI
import Gateway
import Market
import Schema

extension FIXSession {
  /// Handles one buffered message. Returns `false` if none is complete.
  func readMessage() -> Bool {
    let message: FIXMessage
    do throws(FIXError) {
      guard let next = try reader.next() else { return false }
      message = next
    } catch {
      leave(error)
      return false
    }
    guard let logon else {
      beginLogon(message)
      return true
    }
    (activity.received, activity.tested) = (clock.uptime, nil)
    countdown?.isClientAlive = true
    do throws(FIXError) {
      let rate = limits.messages(logon.kind)
      guard messages.admit(rate, at: clock.uptime) else {
        throw FIXError(
          -1181, "Too many messages; the limit is \(rate.count) in \(rate.seconds) seconds.")
      }
      try checkSequence(message)
      try checkNames(message)
    } catch {
      leave(error)
      return false
    }
    do throws(FIXError) {
      try handle(message, logon)
    } catch {
      reject(message, error)
    }
    return true
  }

  // MARK: Header

  func checkSequence(_ message: FIXMessage) throws(FIXError) {
    guard let sent = message[.msgSeqNum] else { throw .missing(.msgSeqNum) }
    guard sent.number == Int64(nextSequence) else {
      throw .value(
        .msgSeqNum, "must be \(nextSequence), not \(sent.prefix(20).string)", code: -1179)
    }
    nextSequence &+= 1
  }

  func checkNames(_ message: FIXMessage) throws(FIXError) {
    guard message[.targetCompID]?.elementsEqual("SPOT".utf8) == true else {
      throw .value(.targetCompID, "must be SPOT")
    }
    if let logon, message[.senderCompID] != logon.request.fields[.senderCompID] {
      throw .value(.senderCompID, "must be the same as in the Logon", code: -1178)
    }
  }

  static func messageType(_ message: FIXMessage) throws(FIXError) -> MessageType {
    guard let first = message.fields.first, first.tag == .msgType, first.range.lowerBound == 3
    else {
      throw FIXError(
        -1172, "MsgType (35) must be the third field.", tag: .msgType, reason: .tagOutOfOrder)
    }
    let text = message.bytes[first.range]
    guard let type = MessageType(rawValue: text.string) else {
      throw .value(.msgType, "'\(text.prefix(20).string)' is not supported", code: -1020)
    }
    return type
  }

  // MARK: Requests

  private func handle(_ message: FIXMessage, _ logon: Logon) throws(FIXError) {
    let type = try Self.messageType(message)
    // Answering a Reject with a Reject could go on forever.
    if type == .reject { return }
    try Self.checkAllowed(type, in: logon.kind)
    let request = try FIXRequest(type, message)
    switch type {
    case .heartbeat, .reject, .logon, .resendRequest, .sequenceReset: break
    case .testRequest: send("0") { $0.copy(.testReqID, request.fields[.testReqID]) }
    case .logout:
      logoutRequest = request
      leave(Ending(cause: .logout, text: "Logout acknowledgment."))
    case .limitQuery: queryLimits(request, logon.kind)
    case .instrumentRequest: try listInstruments(request)
    case .marketDataRequest: try subscribe(request)
    case .newOrder, .newOrderList, .cancel, .massCancel, .cancelReplace, .amend:
      var call = try OrderCall(type, request.fields)
      let catalog = catalog()
      submit(
        request, call.endpoint, call.parameters.finish(request.fields, now: clock.time), catalog
      ) {
        request.responding($0, acknowledgingWith: logon.wantsReports ? nil : catalog)
      }
    }
  }

  private static func checkAllowed(_ type: MessageType, in kind: SessionKind) throws(FIXError) {
    switch type {
    case .heartbeat, .testRequest, .reject, .logout, .limitQuery: return
    case .logon: throw .value(.msgType, "A is only allowed once per session", code: -1176)
    case .resendRequest, .sequenceReset:
      throw .value(
        .msgType, "\(type.rawValue) is not supported; log on again with ResumeAfter (26001)",
        code: -1020)
    case .instrumentRequest, .marketDataRequest: if kind == .marketData { return }
    case .newOrder, .newOrderList, .cancel, .massCancel, .cancelReplace, .amend:
      if kind == .orderEntry { return }
    }
    throw .value(
      .msgType, "\(type.rawValue) is not allowed in \(kind.rawValue) sessions",
      code: kind == .dropCopy ? -1183 : kind == .orderEntry ? -1186 : -1187)
  }

  /// Passes a request through the REST pipeline. `adapt` makes a successful response FIX lines.
  private func submit(
    _ request: FIXRequest, _ endpoint: Endpoint, _ parameters: Parameters, _ catalog: Catalog,
    adapt: (Action) -> Action
  ) {
    guard let key else { return }
    let number = responses.begin(request)
    var action = gateway.api.call(
      endpoint, parameters, key: key.id, identity: withUnsafeBytes(of: number) { nonce + $0 },
      from: address, catalog: catalog)
    // This node knew the key at logon, so waiting for it would not help.
    if case .barrier = action { action = .respond(.error(.keyRejected)) }
    effects.append(.run(adapt(action), number: number, method: request.type.rawValue))
  }

  // MARK: Limits

  private func queryLimits(_ request: FIXRequest, _ kind: SessionKind) {
    let rate = limits.messages(kind)
    let own = LimitUse(
      type: 2, count: messages.count, most: rate.count, period: (rate.seconds, "s"))
    guard kind != .marketData, let account = key?.account else {
      let streams = LimitUse(type: 3, count: subscriptions.count, most: limits.marketStreams)
      return responses.append(LimitUse.response([own, streams], to: request))
    }
    var builder = ParameterBuilder(request.fields)
    let time = clock.time
    submit(request, .rateLimitOrder, builder.finish(request.fields, now: time), catalog()) {
      guard case .read = $0 else { return $0 }
      return .read(linearizable: true) { model in
        guard let counts = try? model.orderCounts(account, at: time),
          let most = model.catalog.directory.account(account)?.limits
        else { return .error(.unexpected) }
        let short = LimitUse(
          type: 1, count: Int(counts.in10Seconds), most: Int(most.per10Seconds), period: (10, "s"))
        let daily = LimitUse(
          type: 1, count: Int(counts.inDay), most: Int(most.perDay), period: (1, "d"))
        return Response(body: LimitUse.response([own, short, daily], to: request))
      }
    }
  }
}

/// One entry of a LimitResponse.
private struct LimitUse: Sendable {
  /// The value of LimitType (25004): 1 for orders, 2 for messages and 3 for subscriptions.
  let type: Int64
  let count: Int
  let most: Int
  var period: (length: Int64, unit: StaticString)?

  static func response(_ entries: [LimitUse], to request: FIXRequest) -> [UInt8] {
    FIXWriter.lines {
      $0.message("XLR") { writer in
        writer.copy(.reqID, request.fields[.reqID])
        writer.int(.noLimitIndicators, Int64(entries.count))
        for entry in entries {
          writer.int(.limitType, entry.type)
          writer.int(.limitCount, Int64(entry.count))
          writer.int(.limitMax, Int64(entry.most))
          guard let period = entry.period else { continue }
          writer.int(.limitResetInterval, period.length)
          writer.code(.limitResetIntervalResolution, period.unit)
        }
      }
    }
  }
}
