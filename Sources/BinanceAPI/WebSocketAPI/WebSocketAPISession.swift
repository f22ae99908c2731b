// WebSocketAPISession: the logon and pending requests of one WebSocket API connection, without I/O.
//
// Invariants: each request gets exactly one response, with its id as sent; a logon completes before
// the next message is read, so that message uses the new key.
// Not here: sockets (Node), request checks (WebSocketAPI, RequestPipeline).

import Gateway
import Schema
import Support
import Wire

/// The state of a connection. Times are cluster time in microseconds.
public struct WebSocketAPISession: Sendable {
  /// The maximum number of pending requests.
  static let pendingMax = 1024

  private enum Kind {
    case status, logout
    case logon(apiKey: String)
    case userData(UserDataRequest)
  }

  /// A slot for a pending request.
  private struct Slot {
    var isPending = false
    var showsLimits = false
    /// JSON text of the id. The next request reuses its memory.
    var id: [UInt8] = []
  }

  private struct Logon {
    var apiKey: String
    var since: Int64
  }

  /// Whether the connection has user data subscriptions. Set by its owner.
  public var hasUserData = false

  private let connectedSince: Int64
  private let showsLimits: Bool
  private let unit: TimeUnit
  /// The client's address.
  public let address: ClientAddress
  private var logon: Logon?
  private let user: SessionToken?
  /// Pending requests by number. Numbers are reused after the response.
  private var slots: [Slot] = []
  /// The pending requests that concern the session itself, by number.
  private var ownRequests: [UInt64: Kind] = [:]
  private var free: [Int] = []
  private var isLoggingOn = false

  /// True if an upgrade of this path belongs to the WebSocket API.
  public static func serves(path: String) -> Bool { path == "/ws-api/v3" || path == "/ws-api/v3/" }

  /// - Parameters:
  ///   - query: may contain `returnRateLimits` and `timeUnit`.
  ///   - address: the client's address.
  ///   - person: the browser's session token, if any.
  /// - Throws: -1194 or -1100 for invalid query values, and -1155 for `responseFormat=sbe`.
  public init(
    query: [UInt8], address: ClientAddress, user: SessionToken? = nil, at time: Int64
  ) throws(APIError) {
    self.user = user
    let parameters = try Parameters(query: query)
    if parameters.filter("responseFormat")?.lowercased() == "sbe" { throw .noSBE(status: 400) }
    showsLimits = try parameters.flag("returnRateLimits") ?? true
    unit = try TimeUnit(named: try parameters.text("timeUnit"))
    connectedSince = time
    self.address = address
  }

  /// Whether any requests are pending.
  public var isBusy: Bool { free.count < slots.count }

  /// Whether reading further messages must pause.
  public var isFull: Bool { isLoggingOn || slots.count - free.count >= Self.pendingMax }

  /// The current context for checking requests.
  public var sender: WebSocketSender {
    WebSocketSender(address: address, unit: unit, apiKey: logon?.apiKey, user: user)
  }

  /// Records a pending request and returns its number.
  public mutating func begin(_ request: WebSocketRequest) -> UInt64 {
    let number = free.popLast() ?? slots.count
    if number == slots.count { slots.append(Slot()) }
    slots[number].isPending = true
    slots[number].showsLimits =
      request.text(.returnRateLimits).map { $0.lowercased() != "false" } ?? showsLimits
    slots[number].id.removeAll(keepingCapacity: true)
    request.id.withUnsafeBytes { id in slots[number].id.pack(atMost: id.count) { $0.raw(id) } }
    if let endpoint = request.operation?.endpoint, endpoint == .session || endpoint == .userStream {
      ownRequests[UInt64(number)] = beginOwn(request)
    }
    return UInt64(number)
  }

  private mutating func beginOwn(_ request: WebSocketRequest) -> Kind? {
    switch request.method {
    case "session.logon":
      isLoggingOn = true
      return .logon(apiKey: request.apiKey ?? "")
    case "session.status": return .status
    case "session.logout": return .logout
    default:
      let listener = logon.map { .key($0.apiKey) } ?? user.map { UserDataListener.user($0) }
      return UserDataRequest(request, loggedOn: listener).map { .userData($0) }
    }
  }

  /// Whether any pending request concerns the session itself, and may therefore imply a user data change.
  public var hasOwnRequests: Bool { !ownRequests.isEmpty }

  /// Returns the user data change that a pending request implies, if any.
  public func userData(_ number: UInt64) -> UserDataRequest? {
    switch ownRequests[number] {
    case .userData(let request): request
    case .logout: .endLogon
    case .logon(let apiKey): apiKey == logon?.apiKey ? nil : .endLogon
    case .status, nil: nil
    }
  }

  /// Completes a request and returns the message to send, or `nil` if it is not pending.
  ///
  /// - Parameters:
  ///   - used: the address's request weight in this minute.
  ///   - weightMax: the weight limit per minute.
  public mutating func end(
    _ number: UInt64, _ response: Response, at time: Int64, used: Int, weightMax: Int
  ) -> WebSocketResponse? {
    guard number < UInt64(slots.count), case let at = Int(number), slots[at].isPending else {
      return nil
    }
    slots[at].isPending = false
    free.append(at)
    let own =
      hasOwnRequests
      ? ownRequests.removeValue(forKey: number).flatMap { endOwn($0, response.status, at: time) }
      : nil
    var message = WebSocketResponse(
      id: slots[at].id, status: response.status,
      body: own.map { .bytes($0) } ?? Self.body(response, at: time))
    guard slots[at].showsLimits else { return message }
    message.weight = (used, weightMax)
    message.orders = response.counts.map { ($0, response.limits) }
    return message
  }

  /// Ends a logon whose key was revoked or has expired, and returns Binance's notice of that.
  public mutating func revokeLogon() -> [UInt8] {
    logon = nil
    let error = Response.error(.notLoggedOn)
    return WebSocketResponse(id: [], status: error.status, body: error.content).bytes
  }

  /// Returns the notice sent before the server shuts down. `time` is in microseconds since 1970.
  public func shutdownNotice(at time: Int64) -> [UInt8] {
    .init("{\"event\":{\"e\":\"serverShutdown\",\"E\":\(unit.print(time))}}".utf8)
  }

  // MARK: Session methods

  /// Applies the result of a session method. Returns the session's status if that is its response.
  private mutating func endOwn(_ kind: Kind, _ status: Int, at time: Int64) -> [UInt8]? {
    if case .logon = kind { isLoggingOn = false }
    guard status == 200 else { return nil }
    switch kind {
    case .userData: return nil
    case .status: break
    case .logout: logon = nil
    case .logon(let apiKey): logon = Logon(apiKey: apiKey, since: time)
    }
    return self.status(at: time)
  }

  private func status(at time: Int64) -> [UInt8] {
    var json = JSONWriter(capacity: 256)
    json.object {
      $0.key("apiKey")
      if let logon { $0.string(logon.apiKey) } else { $0.null() }
      $0.key("authorizedSince")
      if let logon { $0.int(unit.print(logon.since)) } else { $0.null() }
      $0.time("connectedSince", connectedSince, unit)
      $0.field("returnRateLimits", showsLimits)
      $0.time("serverTime", time, unit)
      $0.field("userDataStream", hasUserData)
    }
    return json.bytes
  }

  // MARK: Forms

  /// Returns the response's body, adding `retryAfter` to an error if the client must wait.
  private static func body(_ response: Response, at time: Int64) -> ResponseBody {
    guard response.status != 200, let seconds = response.retryAfter, case let body = response.body,
      body.last == UInt8(ascii: "}")
    else { return response.content }
    let now = time / 1000
    let times = "\"serverTime\":\(now),\"retryAfter\":\(now + seconds * 1000)}}"
    // Only a cancel-replace error ends with an object, which is its existing `data`.
    let hasData = body.suffix(2).elementsEqual("}}".utf8)
    return .bytes(
      body.dropLast(hasData ? 2 : 1) + (hasData ? "," : ",\"data\":{").utf8 + times.utf8)
  }
}
