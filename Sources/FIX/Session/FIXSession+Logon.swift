// Checks a Logon and opens the session.
//
//   check the fields -> authenticate -> count -> find the position in the reports -> set the
//   countdown -> answer
//
// Invariants: a refused Logon gets a Reject and a Logout; the Logon is answered only after every
// step has succeeded.
// Not here: verifying keys and signatures (BinanceAPI's SessionAPI).

import BinanceAPI
import Gateway
import Market
import Schema

/// The terms of a well-formed Logon.
struct Logon {
  let request: FIXRequest
  let kind: SessionKind
  let apiKey: String
  /// The heartbeat interval in microseconds.
  let interval: Int64
  /// Whether the session receives the account's reports.
  let wantsReports: Bool
  let cancelsOnDisconnect: Bool
  /// Whether reports carry their event numbers.
  let isNumbered: Bool
  /// The last report that the client received in an earlier session.
  let after: EventMark?

  init(_ request: FIXRequest, on port: FIXSession.Port) throws(FIXError) {
    let fields = request.fields
    self.request = request
    guard fields.choice(.resetSeqNumFlag) == "Y" else {
      throw .value(
        .resetSeqNumFlag, "must be Y, because every session starts at sequence number 1",
        code: -1175)
    }
    let isDropCopy = fields.choice(.dropCopyFlag) == "Y"
    if isDropCopy, port == .marketData {
      throw .value(.dropCopyFlag, "must not be Y on the market data port", code: -1184)
    }
    kind = port == .marketData ? .marketData : isDropCopy ? .dropCopy : .orderEntry
    apiKey = fields[.username]?.string ?? ""
    guard let seconds = fields[.heartBtInt]?.number, (5...60).contains(seconds) else {
      throw .value(.heartBtInt, "must be from 5 to 60 seconds")
    }
    interval = seconds * 1_000_000
    guard fields[.rawDataLength]?.number == fields[.rawData].map({ Int64($0.count) }) else {
      throw .value(.rawDataLength, "must be the length of RawData (96)")
    }
    wantsReports = kind == .dropCopy || kind == .orderEntry && fields.choice(.responseMode) != "2"
    cancelsOnDisconnect = fields.choice(.cancelOnDisconnect) == "Y"
    if cancelsOnDisconnect, kind != .orderEntry {
      throw .combination(.cancelOnDisconnect, "requires an order entry session")
    }
    let position = fields[.resumeAfter]?.string
    isNumbered = position != nil
    after = position.flatMap { EventMark($0) }
    if let position, after == nil, position.lowercased() != "now" {
      throw .value(.resumeAfter, "must be 'now' or a value of EventNumber (26002)")
    }
    if isNumbered, !wantsReports {
      throw .combination(.resumeAfter, "requires a session that receives reports")
    }
  }

  /// The signature and the values that it covers, as received.
  var signed: SignedBytes {
    let tags: [FIXTag] = [.msgType, .senderCompID, .targetCompID, .msgSeqNum, .sendingTime]
    let text = Array(tags.compactMap { request.fields[$0] }.joined(separator: [Byte.soh]))
    return SignedBytes(text: text[...], signature: request.fields[.rawData])
  }
}

extension FIXSession {
  /// Handles the first message of the connection.
  func beginLogon(_ message: FIXMessage) {
    state = .loggingOn
    if let name = message[.senderCompID], (try? Fields.check(name, .senderCompID)) != nil {
      output.address(from: "SPOT", to: name.string)
    }
    do throws(FIXError) {
      guard try Self.messageType(message) == .logon else {
        throw .value(.msgType, "must be A, because a session starts with a Logon", code: -1180)
      }
      let request = try FIXRequest(.logon, message)
      try checkSequence(message)
      try checkNames(message)
      logon = try Logon(request, on: port)
    } catch {
      return refuseLogon(message, error)
    }
    guard isServing else {
      return refuseLogon(message, FIXError(-1001, "This server is not ready. Use another server."))
    }
    authenticate(isRetry: false)
  }

  /// Authenticates again after a barrier, once the node knows the latest keys.
  public func retryLogon() {
    if case .loggingOn = state { authenticate(isRetry: true) }
  }

  private func authenticate(isRetry: Bool) {
    guard let logon else { return }
    guard !catalog().isClosed else {
      return refuseLogon(logon.request.message, FIXError(APIError.maintenance))
    }
    var builder = ParameterBuilder(logon.request.fields)
    let parameters = builder.finish(logon.request.fields, now: clock.time, isTimed: true)
    let action = gateway.api.logOn(
      apiKey: logon.apiKey, logon.signed, parameters, needsTrade: logon.kind == .orderEntry,
      from: address, catalog: catalog(), isRetry: isRetry)
    run(.authenticate, action)
  }

  func authenticated(_ response: Response) {
    guard let logon else { return }
    guard response.status == 200, let key = catalog().directory.key(named: logon.apiKey) else {
      var error = FIXError(response)
      if [-2014, -2015, -1130].contains(error.code) { error.tag = FIXTag.username.rawValue }
      return refuseLogon(logon.request.message, error)
    }
    do throws(FIXError) {
      try gateway.admit(key.account, logon.kind, at: clock.uptime)
    } catch {
      return refuseLogon(logon.request.message, error)
    }
    self.key = key
    guard logon.wantsReports else { return protect() }
    // Follow the account before reading, so that no report is missed in between.
    reports = Reports(key, after: logon.after)
    effects.append(.follow(key.account, change: 1))
    run(.start, .read(linearizable: true, render: firstRead()))
  }

  func started(_ response: Response) {
    guard let logon else { return }
    do throws(FIXError) {
      try startReports(response)
    } catch {
      return refuseLogon(logon.request.message, error)
    }
    protect()
  }

  private func protect() {
    if logon?.cancelsOnDisconnect == true { startCountdown() } else { accept() }
  }

  func protected(_ response: Response) {
    guard let logon else { return }
    guard response.status == 200 else {
      return refuseLogon(logon.request.message, FIXError(response))
    }
    // Only now, so that a Logon that fails or is abandoned cancels no orders.
    countdown = Countdown(at: clock.uptime)
    accept()
  }

  private func accept() {
    guard let logon, let key else { return }
    state = .open
    (activity.received, activity.loggedOn) = (clock.uptime, clock.uptime)
    _ = messages.admit(limits.messages(logon.kind), at: clock.uptime)
    let (uuid, start) = (gateway.uuid, reports?.start)
    send("A") {
      $0.code(.encryptMethod, "0")
      $0.int(.heartBtInt, logon.interval / 1_000_000)
      $0.text(.uuid, uuid)
      if logon.isNumbered, let start { $0.text(.eventNumber, start.description) }
    }
    sendEarlyReports()
    effects.append(.loggedOn(key.account, logon.kind))
  }

  private func refuseLogon(_ message: FIXMessage, _ error: FIXError) {
    writer.reject(error, of: message)
    effects.append(.rejected)
    close(error.code == -1001 ? .server : .policy, error)
  }
}
