// The protocol for WebSocket sessions, and the session for market streams.
//
// Not here: framing (WebSocketConnection), subscribers (StreamHub), the WebSocket API's session
// (WebSocketAPISocket).

import BinanceAPI
import Gateway
import NIOCore
import Schema

/// Handles the messages of a connection. Confined to its event loop.
protocol WebSocketSession: AnyObject {
  /// The currently subscribed streams.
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
  /// Returns the frame to send for a stream message, or `nil` to skip it.
  func frame(of message: StreamFrames, on connection: WebSocketConnection) -> ByteBuffer?
  /// Checks for expired subscriptions. Called once a second.
  func sweep(on connection: WebSocketConnection)
  /// Returns the shutdown notice. `time` is in microseconds since 1970.
  func shutdownNotice(at time: Int64) -> [UInt8]
}

extension WebSocketSession {
  func setRequestID(_ number: UInt64, _ request: RequestID) {}
}

/// The frames of a stream message, each encoded once for all subscribers.
final class StreamFrames {
  let message: StreamMessage
  private(set) lazy var plain = Self.frame(message.payload)
  private(set) lazy var combined = Self.frame(message.combined())

  init(_ message: StreamMessage) { self.message = message }

  static func frame(_ text: [UInt8]) -> ByteBuffer {
    var frame = ByteBufferAllocator().buffer(capacity: ServerFrame.headBytesMax + text.count)
    frame.writeFrame(.text, text)
    return frame
  }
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

  var keys: [StreamKey] { session.keys + users.keys }
  var isFull: Bool { false }
  var isBusy: Bool { false }

  func begin(on connection: WebSocketConnection) {
    for name in session.listenKeys { listen(name, after: session.after, on: connection) }
  }

  func receive(_ text: [UInt8], on connection: WebSocketConnection) {
    execute(session.receive(text, time: SystemClock.monotonic()), connection)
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
      return connection.send(
        wrap(origin, origin.terminationEvent(at: SystemClock.wall(), session.unit)))
    }
    if users.add(permit, to: account) { return }
    let user = UserDataSubscription(
      account: account, permit: permit, unit: session.unit, after: after)
    _ = users.begin(users.next, user, on: connection) { [unowned self] in wrap($0, $1) }
  }

  private func wrap(_ origin: UserDataPermit.Origin, _ event: [UInt8]) -> [UInt8] {
    guard session.combined, case .listenKey(let name) = origin else { return event }
    return StreamMessage(key: StreamKey(name: name, unit: session.unit), payload: event).combined()
  }

  /// Replay pages are the only asynchronous responses in this session.
  func respond(_ number: UInt64, _ response: Response, on connection: WebSocketConnection) {
    users.receivePage(response, number, on: connection)
  }

  func frame(of message: StreamFrames, on connection: WebSocketConnection) -> ByteBuffer? {
    guard message.message.number == nil else {
      return users.text(of: message.message, on: connection).map(StreamFrames.frame)
    }
    return session.combined ? message.combined : message.plain
  }

  func sweep(on connection: WebSocketConnection) { users.sweep(on: connection) }

  func shutdownNotice(at time: Int64) -> [UInt8] { session.shutdownNotice(at: time) }
}
