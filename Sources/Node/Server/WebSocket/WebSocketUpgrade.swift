// Validates WebSocket upgrade requests on the client port (RFC 6455, section 4.2).
//
// Not here: changing the pipeline (HTTPConnection), the upgraded connection (WebSocketConnection).

import BinanceAPI
import Gateway
import NIOHTTP1

/// Accepts or rejects WebSocket upgrades.
struct WebSocketUpgrade: Sendable {
  /// The result of an upgrade request.
  enum Verdict {
    case accepted(Accepted)
    case rejected(Response)
  }

  struct Accepted {
    var session: any WebSocketSession
    /// The value of `Sec-WebSocket-Accept`.
    var accept: String
    /// Returns whether the connection must close because its data may be out of date.
    var isStale: () -> Bool
  }

  /// How long a node without a leader still serves connections with `requireLeader=true`, in microseconds. An election
  /// takes less.
  private static let leaderlessMax: Int64 = 1_500_000

  let client: ClientService
  let shared: NodeShared

  /// Evaluates a request. Returns `nil` if it is not an upgrade to a WebSocket endpoint.
  func evaluate(
    _ head: HTTPRequestHead, path: String, query: [UInt8], from address: ClientAddress,
    _ permit: ConnectionPermit, on loop: LoopState
  ) -> Verdict? {
    let protocols = head.headers[canonicalForm: "upgrade"]
    guard protocols.contains(where: { $0.lowercased() == "websocket" }) else { return nil }
    let session: any WebSocketSession
    let requiresLeader: Bool?
    do throws(APIError) {
      let browser = BrowserHeaders(head.headers, path: path)
      guard
        let found = try self.session(
          path, query, address, browser, phase: loop.streams.nextPhase(),
          traceParent: loop.tracer == nil ? nil : TraceParent(head.headers))
      else { return nil }
      session = found
      requiresLeader = try Self.requiresLeader(query)
    } catch {
      return .rejected(.error(error))
    }
    if let rejection = Self.rejection(of: head) { return .rejected(rejection) }
    guard let key = head.headers.first(name: "sec-websocket-key"),
      let accept = ServerFrame.accept(key: key)
    else {
      return .rejected(
        .error(APIError(400, -1000, "Sec-WebSocket-Key must be 16 bytes in base64.")))
    }
    guard shared.servesMarketData.load(ordering: .relaxed) else {
      return .rejected(ServiceResponse.catchingUp)
    }
    guard !shared.keepsClientsOut(shared.catalog.withLock { $0 }) else {
      return .rejected(.error(APIError.maintenance))
    }
    let isStale = { [contact = shared.contact] in
      requiresLeader == true && contact.leaderlessTime >= Self.leaderlessMax
        || requiresLeader != false && contact.isLost
    }
    guard !isStale() else { return .rejected(ServiceResponse.readFailed) }
    // A WebSocket belongs to a single client even if a proxy opened the connection.
    guard loop.streams.count < WebSocketLimits.connectionsPerLoop, permit.attribute(to: address),
      client.admitSocket(of: permit.address), permit.becomeStream()
    else {
      loop.metrics.streams.cutPolicy.add()
      return .rejected(ServiceResponse.tooManyConnections)
    }
    return .accepted(Accepted(session: session, accept: accept, isStale: isStale))
  }

  /// Returns the response to a request without an `Upgrade` header, or `nil` unless its path is a WebSocket endpoint.
  static func missingUpgrade(path: String) -> Response? {
    guard path.utf8.starts(with: "/ws".utf8) || path.utf8.starts(with: "/stream".utf8),
      WebSocketAPISession.serves(path: path) || StreamSession.serves(path: path)
    else { return nil }
    var response = Response.error(
      APIError(
        426, -1000,
        "This path needs a WebSocket. A proxy must forward the headers Upgrade and Connection."))
    response.headers = [("Upgrade", "websocket")]
    return response
  }

  /// Reads only this parameter, because a list of streams may exceed the limits of `Parameters`.
  private static func requiresLeader(_ query: [UInt8]) throws(APIError) -> Bool? {
    let pair = query.split(separator: UInt8(ascii: "&")).first {
      $0.starts(with: "requireLeader=".utf8)
    }
    return try Parameters(query: Array(pair ?? [])).flag("requireLeader")
  }

  private func session(
    _ path: String, _ query: [UInt8], _ address: ClientAddress, _ browser: BrowserHeaders?,
    phase: Int, traceParent: TraceParent?
  ) throws(APIError) -> (any WebSocketSession)? {
    if WebSocketAPISession.serves(path: path) {
      return WebSocketAPISocket(
        try client.open(query: query, address: address, browser: browser), client: client,
        traceParent: traceParent)
    }
    guard StreamSession.serves(path: path) else { return nil }
    return MarketStreams(
      try StreamSession(
        path: path, query: query, framesPerSecondMax: client.messagesPerSecond, phase: phase),
      client: client, address: address)
  }

  private static func rejection(of head: HTTPRequestHead) -> Response? {
    guard head.method == .GET else {
      return .error(APIError(405, -1020, "A WebSocket upgrade requires GET."))
    }
    // Otherwise the decoder would parse the following frames as HTTP.
    guard HTTPHeadCheck.stopsDecoder(head) else {
      return .error(APIError(400, -1000, "A WebSocket upgrade requires 'Connection: Upgrade'."))
    }
    guard head.headers["sec-websocket-version"] == ["13"] else {
      var response = Response.error(APIError(426, -1000, "Sec-WebSocket-Version must be 13."))
      response.headers = [("Sec-WebSocket-Version", "13"), ("Upgrade", "websocket")]
      return response
    }
    return nil
  }
}
