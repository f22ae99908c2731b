// RESTAPI: converts HTTP requests into calls, and their results into HTTP responses.
//
// Not here: common checks (RequestPipeline), endpoints (Handlers), sockets (Node).

import Gateway
import Market

/// The REST API. Stateless and safe to share.
public final class RESTAPI: Sendable {
  private let routes = RouteTable.router
  private let pipeline: RequestPipeline
  /// Authenticates browsers by session cookie; `nil` if logins are disabled.
  private let cookies: CookieAuthenticator?

  public init(settings: GatewaySettings = GatewaySettings(), proofs: (any ProofSource)? = nil) {
    pipeline = RequestPipeline(settings: settings, proofs: proofs)
    cookies = CookieAuthenticator(settings)
  }

  /// Returns whether the path has a route, for any method.
  public func hasRoute(_ path: String) -> Bool {
    if case .notFound = routes.match("GET", path[...]) { false } else { true }
  }

  /// Returns the action for a request. Every resulting response must pass through `finish`.
  ///
  /// - Parameters:
  ///   - time: cluster time in microseconds.
  ///   - isRetry: true after a `barrier`, so that the request is not charged twice.
  public func handle(
    _ request: HTTPRequest, catalog: Catalog, secrets: SecretBox, time: Int64,
    limiter: RateLimiter, isRetry: Bool = false
  ) -> Action {
    let match = routes.match(request.method, request.path[...])
    let isOpen = isOpenData(match, request.path)
    if isOpen, request.method == "OPTIONS" {
      let rejection = limiter.rejection(1, request.address.group, at: time)
      return .respond(rejection.map { .error($0) } ?? CrossOrigin.preflight)
    }
    var action = pipeline.action(
      from: request.address, at: time, catalog: catalog, secrets: secrets, limiter: limiter,
      isRetry: isRetry
    ) { () throws(APIError) in try call(request, match, time) }
    if case .wrongMethod(let allowed) = match, case .respond(var response) = action,
      response.status == 405
    {
      let methods =
        allowed.flatMap { $0 == "GET" ? ["GET", "HEAD"] : [$0] } + (isOpen ? ["OPTIONS"] : [])
      response.headers.append(("Allow", methods.joined(separator: ", ")))
      action = .respond(response)
    }
    return isOpen ? CrossOrigin.allowingAnyOrigin(action) : action
  }

  /// Returns whether the request is a write whose retries are deduplicated. Parses it again.
  public func mayBeRetry(_ request: HTTPRequest, time: Int64) -> Bool {
    let match = routes.match(request.method, request.path[...])
    return (try? call(request, match, time))?.isDeduplicated == true
  }

  /// Returns whether the path is public and readable from any origin. Such paths support only GET.
  private func isOpenData(_ match: Router<Route>.Match, _ path: String) -> Bool {
    switch match {
    case .found(let route, _): route.operation.endpoint.isOpenData
    case .wrongMethod(let allowed):
      allowed == ["GET"] && isOpenData(routes.match("GET", path[...]), path)
    case .notFound: false
    }
  }

  private func call(
    _ request: HTTPRequest, _ match: Router<Route>.Match, _ time: Int64
  ) throws(APIError) -> Call {
    guard case .found(let route, _) = match else {
      if case .wrongMethod = match { throw .wrongMethod }
      throw .notFound
    }
    if let accept = request.accept, Self.isOnlySBE(accept) { throw .noSBE(status: 406) }
    var parameters = try Parameters(
      query: request.query, body: request.method == "GET" ? [] : request.body,
      timeUnit: try TimeUnit(named: request.timeUnit), now: time)
    parameters.ignoresSymbolCase = request.path.hasPrefix(HTTPRequest.castlePrefix)
    return Call(
      operation: route.operation, parameters: parameters,
      apiKey: request.apiKey.map { Array($0.utf8)[...] },
      credential: try credential(request, route.operation))
  }

  /// Returns whether an `Accept` header names Binance's binary encoding and no alternative.
  private static func isOnlySBE(_ accept: String) -> Bool {
    // The usual values have no "b", which spares each request the parsing.
    guard accept.utf8.contains(where: { $0 | 0x20 == UInt8(ascii: "b") }) else { return false }
    return accept.lowercased().filter { !$0.isWhitespace }.split(separator: ",")
      .allSatisfy { $0.prefix { $0 != ";" } == "application/sbe" }
  }

  /// Selects the credential. An API key takes precedence over a session cookie.
  private func credential(
    _ request: HTTPRequest, _ operation: Operation
  ) throws(APIError) -> RequestCredential {
    if operation.security == .none { return .anonymous }
    if request.apiKey == nil, let headers = request.browser,
      let token = try cookies?.token(request.method, headers)
    {
      return .cookie(token, headers.idempotencyKey.map { SignedBytes(request, under: $0) })
    }
    return .signature(SignedBytes(query: request.query, body: request.body))
  }

  /// Charges the remaining weight and returns the HTTP response. Call it once per response.
  public func finish(
    _ result: Response, address: ClientAddress, time: Int64, limiter: RateLimiter
  ) -> HTTPResponse {
    HTTPResponse(result, usedWeight: limiter.charge(result.weight, address.group, at: time))
  }
}
