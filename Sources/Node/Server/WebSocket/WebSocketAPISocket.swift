// A WebSocket API connection. Passes requests to the client service and sends responses as they
// complete.
//
// Not here: ids, logon and response formats (BinanceAPI's WebSocketAPISession), frames
// (WebSocketConnection).

import BinanceAPI
import Gateway
import Schema

/// The session of `/ws-api/v3`.
final class WebSocketAPISocket: WebSocketSession {
  private var session: WebSocketAPISession
  private let client: ClientService
  let users: UserDataStreams
  /// The access log records of pending requests, by request number.
  private var records: [UInt64: AccessRecord] = [:]
  /// The trace context of the upgrade request, which applies to every write on the connection.
  private let traceParent: TraceParent?

  init(_ session: WebSocketAPISession, client: ClientService, traceParent: TraceParent?) {
    self.traceParent = traceParent
    self.session = session
    self.client = client
    users = client.userData()
  }

  var keys: [StreamKey] { [] }
  var isFull: Bool { session.isFull }
  var isBusy: Bool { session.isBusy }

  func begin(on connection: WebSocketConnection) {}

  func receive(_ text: [UInt8], on connection: WebSocketConnection) {
    let request = WebSocketRequest(text)
    // Read the sender first, so that a request under a revoked logon fails with -2015 instead of a
    // missing key error.
    let sender = session.sender
    if sender.apiKey != nil, let notify = endRevokedLogon(on: connection) {
      connection.afterMessages(notify)
    }
    let number = session.begin(request)
    if connection.loop.requests.isOn { records[number] = accessRecord(request) }
    var slot = ResponseSlot(
      connection: connection, number: number, times: connection.loop.metrics.requestTimes)
    if connection.loop.tracer != nil {
      slot.trace = TraceSource(method: request.method, path: nil, parent: traceParent)
    }
    client.handle(request, of: sender, slot, on: connection.loop)
  }

  /// Ends the logon if its key is no longer valid. As at Binance, the client learns of it with its next request.
  /// Returns the action that ends its subscriptions and tells the client.
  private func endRevokedLogon(on connection: WebSocketConnection) -> (() -> Void)? {
    guard let apiKey = session.sender.apiKey, client.key(of: .key(apiKey)) == nil else {
      return nil
    }
    let notice = session.revokeLogon()
    return { [users] in
      users.revoke(on: connection) { $0.origin == .logon }
      connection.send(notice)
    }
  }

  /// Creates an access log record with the request's method and the connection's path.
  private func accessRecord(_ request: WebSocketRequest) -> AccessRecord {
    AccessRecord(
      method: request.method.isEmpty ? "-" : String(request.method.prefix(100)), path: "/ws-api/v3",
      address: session.sender.address, apiKey: request.apiKey ?? session.sender.apiKey)
  }

  func setRequestID(_ number: UInt64, _ request: RequestID) { records[number]?.request = request }

  /// Control frames are not rate limited on this API.
  func receivedControlFrame(on connection: WebSocketConnection) {}

  func respond(_ number: UInt64, _ response: Response, on connection: WebSocketConnection) {
    if number >= UserDataStreams.firstPage {
      return users.receivePage(response, number, on: connection)
    }
    // This node may have applied the revocation only while the request waited for the log.
    if response.status == 401 { endRevokedLogon(on: connection)?() }
    guard session.hasOwnRequests else { return send(response, number, on: connection) }
    var response = response
    if response.status == 200, let request = session.userData(number) {
      response = client.execute(request, users, unit: session.sender.unit, on: connection)
    }
    session.hasUserData = users.count > 0
    send(response, number, on: connection)
  }

  private func send(_ response: Response, _ number: UInt64, on connection: WebSocketConnection) {
    if !records.isEmpty, let record = records.removeValue(forKey: number) {
      connection.loop.requests.record(record, response.status)
    }
    if let message = client.finish(response, number, of: &session) { connection.send(message) }
  }

  func deliver(_ message: StreamMessage, on connection: WebSocketConnection) {
    users.deliver(message, on: connection)
  }

  func sweep(on connection: WebSocketConnection) { users.sweep(on: connection) }

  func shutdownNotice(at time: Int64) -> [UInt8] { session.shutdownNotice(at: time) }
}
