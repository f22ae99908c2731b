// WebSocketAPI: converts WebSocket API messages into calls.
//
// Not here: common checks (RequestPipeline), endpoints (Handlers), responses (WebSocketAPISession),
// sockets (Node).

import Gateway
import Market
import Schema

/// The connection state that applies to each request.
public struct WebSocketSender: Sendable {
  public var address: ClientAddress
  /// The unit of times in responses.
  public var unit: TimeUnit
  /// The API key under which the connection has logged on.
  public var apiKey: String?
  /// The login of the browser that opened the connection.
  var user: SessionToken?
}

/// The WebSocket API. Stateless and safe to share.
public final class WebSocketAPI: Sendable {
  /// The request weight of opening a connection.
  public static let connectionWeight = 2

  private let pipeline: RequestPipeline
  private let cookies: CookieAuthenticator?

  public init(settings: GatewaySettings = GatewaySettings()) {
    pipeline = RequestPipeline(settings: settings)
    cookies = CookieAuthenticator(settings)
  }

  /// Returns the session token in an upgrade request, if any.
  ///
  /// - Throws: 403 for a cross-origin request.
  public func login(_ headers: BrowserHeaders) throws(APIError) -> SessionToken? {
    try cookies?.webSocketToken(headers)
  }

  /// Returns the action for a request. Pass its response to the session's `end`.
  ///
  /// - Parameters:
  ///   - time: cluster time in microseconds.
  ///   - isRetry: true after a `barrier`, so that the request is not charged twice.
  public func handle(
    _ request: WebSocketRequest, of sender: WebSocketSender, catalog: Catalog, secrets: SecretBox,
    time: Int64, limiter: RateLimiter, isRetry: Bool = false
  ) -> Action {
    pipeline.action(
      from: sender.address, at: time, catalog: catalog, secrets: secrets, limiter: limiter,
      isRetry: isRetry
    ) { () throws(APIError) in try call(request, sender, catalog, time) }
  }

  /// Returns whether the request is a write whose retries are deduplicated. Parses it again.
  public func mayBeRetry(
    _ request: WebSocketRequest, of sender: WebSocketSender, catalog: Catalog, time: Int64
  ) -> Bool {
    (try? call(request, sender, catalog, time))?.isDeduplicated == true
  }

  private func call(
    _ request: WebSocketRequest, _ sender: WebSocketSender, _ catalog: Catalog, _ time: Int64
  ) throws(APIError) -> Call {
    if let parseError = request.parseError { throw parseError }
    guard let operation = request.operation else {
      throw .invalidJSON("method", "the name of a method")
    }
    let own = request.text(.timeUnit)
    let unit = own == nil ? sender.unit : try TimeUnit(named: own)
    return Call(
      operation: operation, parameters: request.parameters(unit, now: time),
      apiKey: request.value(.apiKey),
      credential: credential(request, operation, sender, catalog))
  }

  /// Selects the credential. A request's own key or signature takes precedence over the logon, and
  /// a logon cannot authenticate another logon.
  private func credential(
    _ request: WebSocketRequest, _ operation: Operation, _ sender: WebSocketSender,
    _ catalog: Catalog
  ) -> RequestCredential {
    if operation.security == .none { return .anonymous }
    let bytes = SignedBytes(text: request.signedText()[...], signature: request.value(.signature))
    guard bytes.signature == nil, operation.endpoint != .session, request.value(.apiKey) == nil
    else { return .signature(bytes) }
    guard let apiKey = sender.apiKey else {
      return sender.user.map { .cookie($0, nil) } ?? .signature(bytes)
    }
    // An unknown key triggers the usual barrier and retry.
    return .session(catalog.directory.key(named: apiKey)?.id ?? KeyID(0), bytes)
  }
}
