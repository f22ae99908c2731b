// WebSocketSession: what a WebSocket connection is for, and the session of the market streams.
//
// Not here: frames and life (WebSocketConnection), who waits for what (StreamHub), the API's session (APISession).

import Gateway
import NIOCore
import Schema

/// The meaning of a connection's messages. Touched on its event loop only.
protocol WebSocketSession: AnyObject {
  /// The streams that the connection waits for now.
  var keys: [StreamKey] { get }
  /// The connection's user data subscriptions.
  var users: UserDataStreams { get }
  /// True while no further message can be taken.
  var isFull: Bool { get }
  /// True while a request waits for its answer.
  var isBusy: Bool { get }

  /// The connection is open; what its address asked for begins.
  func begin(on connection: WebSocketConnection)
  func receive(_ text: [UInt8], on connection: WebSocketConnection)
  /// A PING or PONG came.
  func receivedControlFrame(on connection: WebSocketConnection)
  /// Takes the answer of the request that the session numbered so.
  func answer(_ number: UInt64, _ answer: Response, on connection: WebSocketConnection)
  /// The request that the session numbered so became this write. Only where requests are written down.
  func name(_ number: UInt64, _ request: RequestID)
  /// The frame that tells this client a message of one of its streams; `nil` if it is not to be told.
  func frame(of message: StreamFrames, on connection: WebSocketConnection) -> ByteBuffer?
  /// Looks, once a second, for what has ended by time.
  func sweep(on connection: WebSocketConnection)
  /// The text that announces the end of this server. `time`: microseconds since 1970.
  func shutdownNotice(at time: Int64) -> [UInt8]
}

extension WebSocketSession {
  func name(_ number: UInt64, _ request: RequestID) {}
}

/// A message of a stream as frames, each form made once for all who get it.
final class StreamFrames {
  let message: StreamMessage
  private(set) lazy var plain = Self.frame(message.payload)
  private(set) lazy var combined = Self.frame(message.combined())

  init(_ message: StreamMessage) { self.message = message }

  static func frame(_ text: [UInt8]) -> ByteBuffer {
    let head = ServerFrame.head(.text, text.count)
    var frame = ByteBufferAllocator().buffer(capacity: head.count + text.count)
    frame.writeBytes(head)
    frame.writeBytes(text)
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
    obey(session.receive(text, time: SystemClock.monotonic()), connection)
  }

  func receivedControlFrame(on connection: WebSocketConnection) {
    obey(session.receivedControlFrame(time: SystemClock.monotonic()), connection)
  }

  private func obey(_ outputs: [StreamSession.Output], _ connection: WebSocketConnection) {
    for output in outputs {
      switch output {
      case .subscribe(let key) where key.isListenKey: listen(key.name, on: connection)
      case .subscribe(let key): guard connection.subscribe(key) else { return }
      case .unsubscribe(let key) where key.isListenKey:
        users.revoke(isTold: false, on: connection) { $0.origin == .listenKey(key.name) }
      case .unsubscribe(let key): connection.unsubscribe(key)
      case .send(let text): connection.send(text)
      case .close(let code, let reason): return connection.cut(code, reason)
      }
    }
  }

  /// Listens to the account that a listen key leads to. `after`: the last event that the client has; only the address
  /// names one, as what follows a later SUBSCRIBE was not missed.
  private func listen(
    _ name: String, after: EventMark? = nil, on connection: WebSocketConnection
  ) {
    guard let (account, permit) = client.permit(name, from: address) else {
      // Under a key that leads nowhere nothing would ever come.
      let origin = UserDataPermit.Origin.listenKey(name)
      return connection.send(form(origin, origin.ending(at: SystemClock.wall(), session.unit)))
    }
    if users.add(permit, to: account) { return }
    let user = UserDataSubscription(
      account: account, permit: permit, unit: session.unit, after: after)
    _ = users.begin(users.next, user, on: connection) { [unowned self] in form($0, $1) }
  }

  private func form(_ origin: UserDataPermit.Origin, _ event: [UInt8]) -> [UInt8] {
    guard session.combined, case .listenKey(let name) = origin else { return event }
    return StreamMessage(key: StreamKey(name: name, unit: session.unit), payload: event).combined()
  }

  /// Only pages of user data are answered later.
  func answer(_ number: UInt64, _ answer: Response, on connection: WebSocketConnection) {
    users.take(answer, number, on: connection)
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
