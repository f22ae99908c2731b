// The protocol for WebSocket sessions, and the session for market streams.
//
// Not here: framing (WebSocketConnection), subscribers (StreamHub), the WebSocket API's session
// (WebSocketAPISocket).

import BinanceAPI
import Gateway
import Schema

/// Handles the messages of a connection. Confined to its event loop.
protocol WebSocketSession: AnyObject {
  /// The market streams to which the session is subscribed.
  var keys: [StreamKey] { get }
  /// The connection's user data subscriptions.
  var users: UserDataStreams { get }
  /// Whether the session cannot accept another message.
  var isFull: Bool { get }
  /// Whether any request is pending.
  var isBusy: Bool { get }

  /// Starts the subscriptions requested in the URL.
  func begin(on connection: WebSocketConnection)
  func receive(_ text: [UInt8], on connection: WebSocketConnection)
  /// Called for each ping or pong frame.
  func receivedControlFrame(on connection: WebSocketConnection)
  /// Accepts the response to request `number`.
  func respond(_ number: UInt64, _ response: Response, on connection: WebSocketConnection)
  /// Records the id of the write submitted for request `number`, for the access log.
  func setRequestID(_ number: UInt64, _ request: RequestID)
  /// Sends a message of a subscribed stream.
  func deliver(_ message: StreamMessage, on connection: WebSocketConnection)
  /// Ends expired subscriptions and resumes replays. Called once a second.
  func sweep(on connection: WebSocketConnection)
  /// Returns the shutdown notice. `time` is in microseconds since 1970.
  func shutdownNotice(at time: Int64) -> [UInt8]
}

extension WebSocketSession {
  func setRequestID(_ number: UInt64, _ request: RequestID) {}
}

/// A connection to the market streams.
final class MarketStreams: WebSocketSession {
  private var session: StreamSession
  let users: UserDataStreams
  private let client: ClientService
  private let address: ClientAddress

  init(_ session: StreamSession, client: ClientService, address: ClientAddress) {
    self.session = session
    self.address = address
    self.client = client
    users = client.userData()
  }

  var keys: [StreamKey] { session.keys }
  var isFull: Bool { false }
  var isBusy: Bool { false }

  func begin(on connection: WebSocketConnection) {
    for name in session.listenKeys { listen(name, after: session.after, on: connection) }
  }

  func receive(_ text: [UInt8], on connection: WebSocketConnection) {
    let outputs = session.receive(text, time: SystemClock.monotonic())
    // A client that exceeds the message rate must not queue more.
    if case .close? = outputs.last { return execute(outputs, connection) }
    connection.afterMessages { [self] in execute(outputs, connection) }
  }

  func receivedControlFrame(on connection: WebSocketConnection) {
    execute(session.receivedControlFrame(time: SystemClock.monotonic()), connection)
  }

  private func execute(_ outputs: [StreamSession.Output], _ connection: WebSocketConnection) {
    for output in outputs {
      switch output {
      case .subscribe(let key) where key.isListenKey: listen(key.name, on: connection)
      case .subscribe(let key): guard connection.subscribe(key) else { return }
      case .unsubscribe(let key) where key.isListenKey:
        users.revoke(notifiesClient: false, on: connection) { $0.origin == .listenKey(key.name) }
      case .unsubscribe(let key): connection.unsubscribe(key)
      case .send(let text): connection.send(text)
      case .close(let code, let reason): return connection.disconnect(code, reason)
      }
    }
  }

  /// Subscribes to a listen key's account. `after` is the client's last event, which only the URL
  /// can specify: a later SUBSCRIBE starts with live events.
  private func listen(
    _ name: String, after: EventMark? = nil, on connection: WebSocketConnection
  ) {
    guard let (account, permit) = client.permit(name, from: address) else {
      // Report an invalid key as expired, so that the client does not wait forever.
      let origin = UserDataPermit.Origin.listenKey(name)
      let event = origin.terminationEvent(at: SystemClock.wall(), session.unit)
      return connection.send(event[...], in: envelope(origin))
    }
    if users.add(permit, to: account, on: connection) { return }
    let user = UserDataSubscription(
      account: account, permit: permit, unit: session.unit, after: after)
    do {
      try users.begin(users.next, user, on: connection) { [unowned self] in envelope($0) }
    } catch {
      // This protocol has no response that a client checks, and it must not wait for events in vain.
      connection.send(Response.error(error).body)
      connection.disconnect(CloseCode.tryAgainLater, error.message)
    }
  }

  private func envelope(_ origin: UserDataPermit.Origin) -> Envelope {
    guard session.combined, case .listenKey(let name) = origin else { return .plain }
    return .stream(name)
  }

  /// Replay pages are the only asynchronous responses in this session.
  func respond(_ number: UInt64, _ response: Response, on connection: WebSocketConnection) {
    users.receivePage(response, number, on: connection)
  }

  func deliver(_ message: StreamMessage, on connection: WebSocketConnection) {
    guard message.number == nil else { return users.deliver(message, on: connection) }
    connection.send(message.payload[...], in: session.combined ? .stream(message.key.name) : .plain)
  }

  func sweep(on connection: WebSocketConnection) { users.sweep(on: connection) }

  func shutdownNotice(at time: Int64) -> [UInt8] { session.shutdownNotice(at: time) }
}
