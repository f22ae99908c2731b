// WebSocketAPISession: the logon and pending requests of one WebSocket API connection, without I/O.
//
// Invariants: each request gets exactly one response, with its id as sent; a logon completes before
// the next message is read, so that message uses the new key.
// Not here: sockets (Node), request checks (WebSocketAPI, RequestPipeline).

import Gateway
import Schema
import Support

/// The state of a connection. Times are cluster time in microseconds.
public struct WebSocketAPISession: Sendable {
  /// The maximum number of pending requests.
  static let pendingMax = 1024

  private enum Kind {
    case other, status, logout
    case logon(apiKey: String)
    case userData(UserDataRequest)
  }

  private struct PendingRequest {
    var id: [UInt8]
    var kind: Kind
    var showsLimits: Bool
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
  private let address: ClientAddress
  private var logon: Logon?
  private let user: SessionToken?
  /// Pending requests by number. Numbers are reused after the response.
  private var pendingRequests: [PendingRequest?] = []
  private var free: [Int] = []
  private var isLoggingOn = false
  /// The buffer of the last short response. It is `nil` while a response is written.
  private var spare: JSONWriter?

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
  public var isBusy: Bool { free.count < pendingRequests.count }

  /// Whether reading further messages must pause.
  public var isFull: Bool { isLoggingOn || pendingRequests.count - free.count >= Self.pendingMax }

  /// The current context for checking requests.
  public var sender: WebSocketSender {
    WebSocketSender(address: address, unit: unit, apiKey: logon?.apiKey, user: user)
  }

  /// Records a pending request and returns its number.
  public mutating func begin(_ request: WebSocketRequest) -> UInt64 {
    let kind: Kind
    switch request.method {
    case "session.logon":
      isLoggingOn = true
      kind = .logon(apiKey: request.apiKey ?? "")
    case "session.status": kind = .status
    case "session.logout": kind = .logout
    default:
      let listener = logon.map { .key($0.apiKey) } ?? user.map { UserDataListener.user($0) }
      kind = UserDataRequest(request, loggedOn: listener).map { .userData($0) } ?? .other
    }
    let requested = request.text("returnRateLimits").map { $0.lowercased() != "false" }
    let entry = PendingRequest(id: request.id, kind: kind, showsLimits: requested ?? showsLimits)
    if let number = free.popLast() {
      pendingRequests[number] = entry
      return UInt64(number)
    }
    pendingRequests.append(entry)
    return UInt64(pendingRequests.count - 1)
  }

  /// Returns the user data change that a pending request implies, if any.
  public func userData(_ number: UInt64) -> UserDataRequest? {
    guard number < UInt64(pendingRequests.count), let entry = pendingRequests[Int(number)] else {
      return nil
    }
    switch entry.kind {
    case .userData(let request): return request
    case .logout: return .endLogon
    case .logon(let apiKey): return apiKey == logon?.apiKey ? nil : .endLogon
    case .other, .status: return nil
    }
  }

  /// Completes a request and returns the message to send, or `nil` if it is not pending.
  ///
  /// - Parameters:
  ///   - used: the address's request weight in this minute.
  ///   - weightMax: the weight limit per minute.
  public mutating func end(
    _ number: UInt64, _ response: Response, at time: Int64, used: Int, weightMax: Int
  ) -> [UInt8]? {
    guard number < UInt64(pendingRequests.count), let entry = pendingRequests[Int(number)] else {
      return nil
    }
    pendingRequests[Int(number)] = nil
    free.append(Int(number))
    let result = updateLogon(entry.kind, response, at: time)
    var json = spare.take() ?? JSONWriter(capacity: result.count + 320)
    json.removeAll()
    defer { if result.count < 1024 { spare = json } }
    json.object {
      $0.key("id")
      $0.raw(entry.id)
      $0.field("status", response.status)
      $0.key(response.status == 200 ? "result" : "error")
      $0.raw(result)
      guard entry.showsLimits else { return }
      $0.key("rateLimits")
      $0.array { Self.write(response, used: used, weightMax: weightMax, into: &$0) }
    }
    return json.bytes
  }

  /// Ends a logon whose key was revoked or has expired, and returns Binance's notice of that.
  public mutating func revokeLogon() -> [UInt8] {
    logon = nil
    let error = Response.error(.notLoggedOn)
    var json = JSONWriter(capacity: 160)
    json.object {
      $0.key("id")
      $0.null()
      $0.field("status", error.status)
      $0.key("error")
      $0.raw(error.body)
    }
    return json.bytes
  }

  /// Returns the notice sent before the server shuts down. `time` is in microseconds since 1970.
  public func shutdownNotice(at time: Int64) -> [UInt8] {
    .init("{\"event\":{\"e\":\"serverShutdown\",\"E\":\(unit.print(time))}}".utf8)
  }

  // MARK: Session methods

  private mutating func updateLogon(_ kind: Kind, _ response: Response, at time: Int64) -> [UInt8] {
    if case .logon = kind { isLoggingOn = false }
    guard response.status == 200 else { return Self.error(response, at: time) }
    switch kind {
    case .other, .userData: return response.body
    case .status: break
    case .logout: logon = nil
    case .logon(let apiKey): logon = Logon(apiKey: apiKey, since: time)
    }
    return status(at: time)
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

  /// Returns the error body, adding `retryAfter` if the client must wait.
  private static func error(_ response: Response, at time: Int64) -> [UInt8] {
    guard let seconds = response.retryAfter, response.body.last == UInt8(ascii: "}") else {
      return response.body
    }
    let now = time / 1000
    let times = "\"serverTime\":\(now),\"retryAfter\":\(now + seconds * 1000)}}"
    // Only a cancel-replace error ends with an object, which is its existing `data`.
    let hasData = response.body.suffix(2).elementsEqual("}}".utf8)
    return response.body.dropLast(hasData ? 2 : 1) + (hasData ? "," : ",\"data\":{").utf8
      + times.utf8
  }

  private static func write(
    _ response: Response, used: Int, weightMax: Int, into json: inout JSONWriter
  ) {
    func limit(
      _ type: String, _ interval: String, _ number: Int, _ most: Int, _ count: Int
    ) {
      json.object {
        $0.field("rateLimitType", type)
        $0.field("interval", interval)
        $0.field("intervalNum", number)
        $0.field("limit", most)
        $0.field("count", count)
      }
    }
    if let counts = response.counts {
      limit("ORDERS", "SECOND", 10, Int(response.limits.per10Seconds), Int(counts.in10Seconds))
      limit("ORDERS", "DAY", 1, Int(response.limits.perDay), Int(counts.inDay))
    }
    limit("REQUEST_WEIGHT", "MINUTE", 1, weightMax, used)
  }
}
