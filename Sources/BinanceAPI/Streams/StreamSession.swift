// StreamSession: the state of one market stream connection, without I/O.
//
// Invariants: there are at most 1,024 streams; unknown names are accepted, as at Binance, but not
// stored, since they never produce data; each control message gets exactly one response with its
// `id`; a rejected message changes nothing.
// Not here: sockets, PING and PONG (Node), payloads (StreamRenderer), error messages
// (StreamRejection).

import Gateway
import Schema
import Support

/// The subscriptions and properties of a connection. Time is passed in.
public struct StreamSession: Sendable {
  /// The maximum number of streams per connection.
  public static let streamsMax = 1024
  /// The limit on incoming frames per second, including PING and PONG. Exceeding it closes the
  /// connection.
  public let framesPerSecondMax: Int
  /// The maximum size of an incoming message.
  public static let messageBytesMax = FrameReader.messageBytesMax

  /// An action for the connection's owner. Outputs must be handled in order.
  public enum Output: Equatable, Sendable {
    case subscribe(StreamKey)
    case unsubscribe(StreamKey)
    /// Send this text frame.
    case send([UInt8])
    /// Send a close frame with this code, then close.
    case close(code: UInt16, reason: String)
  }

  /// True if payloads are wrapped in `{"stream":...,"data":...}`.
  public private(set) var combined: Bool
  /// The unit of the times in payloads.
  public let unit: TimeUnit
  /// Staggers the one-second streams, so that clients are not all served at once.
  private let phase: Int
  /// The last user data event that the client received; `nil` for new events only.
  public let after: EventMark?
  /// The names of the subscribed streams that Castle supports, oldest first.
  public private(set) var streams: [String] = []

  private var known: Set<String> = []
  private var second: Int64 = 0
  private var frames = 0

  /// Opens a session from a request's raw path and query.
  ///
  /// - Throws: 404 for an unknown path, -1194 for an invalid `timeUnit`, -1100 for an invalid name,
  ///   -1101 for too many names.
  public init(
    path: String, query: [UInt8], framesPerSecondMax: Int = 5, phase: Int = 0
  ) throws(APIError) {
    precondition(framesPerSecondMax > 0, "framesPerSecondMax must be positive")
    self.framesPerSecondMax = framesPerSecondMax
    self.phase = phase
    guard let endpoint = StreamPath(path) else { throw .notFound }
    combined = endpoint.combined
    let sent = try StreamPath.query(query)
    unit = try TimeUnit(named: sent.timeUnit)
    after = sent.after.flatMap { EventMark($0) }
    if sent.after != nil, after == nil { throw .invalid("after") }
    for name in endpoint.names + sent.streams where !known.contains(name) {
      guard StreamName.isWellFormed(name) else { throw .illegalCharacters }
      guard Self.isServed(name) else { continue }
      guard streams.count < Self.streamsMax else { throw .tooLarge }
      add(name)
    }
  }

  /// True if a WebSocket upgrade of this path belongs to the market streams.
  public static func serves(path: String) -> Bool { StreamPath(path) != nil }

  /// The market streams to which the connection is subscribed.
  public var keys: [StreamKey] {
    streams.filter { !ListenKey.isName($0) }.map(key)
  }

  private func key(_ name: String) -> StreamKey { StreamKey(name: name, unit: unit, phase: phase) }

  /// The subscribed names that have the format of a listen key.
  public var listenKeys: [String] { streams.filter { ListenKey.isName($0) } }

  private static func isServed(_ name: String) -> Bool {
    StreamName(name) != nil || ListenKey.isName(name)
  }

  /// Returns the notice sent before the server shuts down. `time` is in microseconds since 1970.
  public func shutdownNotice(at time: Int64) -> [UInt8] {
    var json = JSONWriter(capacity: 64)
    json.object {
      $0.field("e", "serverShutdown")
      $0.time("E", time, unit)
    }
    let key = StreamKey(name: "!serverShutdown", unit: unit)
    let message = StreamMessage(key: key, payload: json.bytes)
    return combined ? message.combined() : message.payload
  }

  /// Counts a PING or PONG frame towards the rate limit. `time` is in microseconds.
  public mutating func receivedControlFrame(time: Int64) -> [Output] { count(time) }

  /// Handles a text message. `time` is in microseconds.
  public mutating func receive(_ text: [UInt8], time: Int64) -> [Output] {
    let over = count(time)
    guard over.isEmpty else { return over }
    guard text.count <= Self.messageBytesMax else {
      return [.close(code: 1009, reason: "Message too long")]
    }
    do throws(StreamRejection) {
      return try handle(StreamRequest(text))
    } catch {
      return [.send(error.json)]
    }
  }

  private mutating func count(_ time: Int64) -> [Output] {
    let now = time / 1_000_000
    if now != second {
      second = now
      frames = 0
    }
    frames += 1
    guard frames > framesPerSecondMax else { return [] }
    return [.close(code: 1008, reason: "Too many requests")]
  }

  // MARK: Methods

  private mutating func handle(_ request: StreamRequest) throws(StreamRejection) -> [Output] {
    switch request.method {
    case .subscribe: return try subscribe(request)
    case .unsubscribe: return try unsubscribe(request)
    case .listSubscriptions:
      return [respond(request) { json in json.array { for name in streams { $0.string(name) } } }]
    case .setProperty:
      try setProperty(request)
      return [respond(request) { $0.null() }]
    case .getProperty:
      try request.checkProperty(parameters: 1)
      return [respond(request) { $0.bool(combined) }]
    }
  }

  private mutating func subscribe(_ request: StreamRequest) throws(StreamRejection) -> [Output] {
    var fresh: [String] = []
    // A message can hold 10,000 names, so a quadratic search would block the event loop.
    var seen = known
    for name in try request.names() where Self.isServed(name) && seen.insert(name).inserted {
      fresh.append(name)
    }
    guard streams.count + fresh.count <= Self.streamsMax else {
      throw request.rejection(
        2, "Invalid request: too many streams; the limit is \(Self.streamsMax)")
    }
    for name in fresh { add(name) }
    return [respond(request) { $0.null() }]
      + fresh.map { .subscribe(key($0)) }
  }

  private mutating func unsubscribe(_ request: StreamRequest) throws(StreamRejection) -> [Output] {
    var gone: [String] = []
    for name in try request.names() where known.remove(name) != nil { gone.append(name) }
    if !gone.isEmpty { streams.removeAll { !known.contains($0) } }
    return gone.map { .unsubscribe(key($0)) }
      + [respond(request) { $0.null() }]
  }

  private mutating func setProperty(_ request: StreamRequest) throws(StreamRejection) {
    try request.checkProperty(parameters: 2)
    guard case .bool(let value)? = request.parameters.dropFirst().first else {
      throw request.rejection(1, "Invalid value type: expected Boolean")
    }
    combined = value
  }

  private mutating func add(_ name: String) {
    known.insert(name)
    streams.append(name)
  }

  private func respond(_ request: StreamRequest, _ result: (inout JSONWriter) -> Void) -> Output {
    var json = JSONWriter(capacity: 64)
    json.object {
      $0.key("result")
      result(&$0)
      $0.key("id")
      $0.raw(request.id)
    }
    return .send(json.bytes)
  }
}
