// RequestPipeline: runs the checks common to all handlers and transports, in Binance's order.
//
// The order is: address limits, key, parameters, time, signature. The handler's result then becomes
// an action. A handler's -11xx errors are returned before the signature is checked, and its other
// errors afterwards.
// Invariants: no clock or sockets; untrusted input never traps; each request is charged once.
// Not here: parsing (REST), endpoints (Handlers), request ids and outcomes (RequestPipeline+Outcome), cancels from a
// limited address (RequestPipeline+Limits).

import Gateway
import Market
import Schema

/// A parsed request that has not been validated or authenticated.
struct Call {
  let operation: Operation
  /// The transport's name for the operation; for HTTP, the method and path.
  let method: String
  let name: String
  let parameters: Parameters
  /// The request's API key. A session that has logged on needs none.
  let apiKey: String?
  let credential: RequestCredential
  /// Whether this is a FIX order entry message. Each has its own request id, and its session limits its rate.
  var isSessionMessage = false

  /// Whether equal requests with the same request id are always retries.
  var hasOwnID: Bool {
    if case .cookie = credential { true } else { isSessionMessage }
  }

  /// Whether identical bytes mean a retry. Browser requests have no timestamp, so they need an
  /// idempotency key.
  var isDeduplicated: Bool {
    if case .cookie(_, let bytes) = credential { return bytes != nil }
    return operation.endpoint.deduplication.isDeduplicated(parameters)
  }
}

/// Checks calls and dispatches them to handlers. Stateless and safe to share.
struct RequestPipeline: Sendable {
  let settings: GatewaySettings
  /// Opens the proof of liabilities; `nil` if this node has none.
  var proofs: (any ProofSource)?

  /// Returns the action for the request that `read` parses. Parse errors are charged too.
  ///
  /// - Parameters:
  ///   - address: the client's address, for rate limits and IP-restricted keys.
  ///   - time: cluster time in microseconds.
  ///   - isRetry: true after a `barrier`, so that the request is not charged twice.
  func action(
    from address: ClientAddress, at time: Int64, catalog: Catalog, secrets: SecretBox,
    limiter: RateLimiter, isRetry: Bool, read: () throws(APIError) -> Call
  ) -> Action {
    let call: Call
    do throws(APIError) {
      call = try read()
    } catch {
      return .respond(
        .error((isRetry ? nil : limiter.rejection(1, address.group, at: time)) ?? error))
    }
    let weight = call.isSessionMessage ? 0 : Weight.of(call.operation, call.parameters)
    let failureWeight = Weight.isFreeOnSuccess(call.operation.endpoint) ? weight : 0
    if !isRetry,
      let action = limit(call, weight: weight - failureWeight, address, catalog, secrets, limiter)
    {
      return action
    }
    do throws(APIError) {
      if let action = try checked(call, address, catalog, secrets, failureWeight: failureWeight) {
        return action
      }
      // The key may be too new for this node. Looking it up costs a round trip, so charge for it.
      if isRetry { throw APIError.keyRejected }
      try limiter.use(1, address.group, at: time)
      return .barrier
    } catch {
      return .respond(Self.errorResponse(error, failureWeight))
    }
  }

  private static func errorResponse(_ error: APIError, _ failureWeight: Int) -> Response {
    var response = Response.error(error)
    response.weight = failureWeight
    return response
  }

  // MARK: Checks

  /// Checks a call, runs its handler and returns the resulting action, or `nil` if this node does
  /// not know the API key.
  func checked(
    _ call: Call, _ address: ClientAddress, _ catalog: Catalog, _ secrets: SecretBox,
    failureWeight: Int
  ) throws(APIError) -> Action? {
    let (operation, parameters) = (call.operation, call.parameters)
    switch operation.access {
    case .unsupported: throw .notSupported
    case .retired: throw .retired
    case .open(let handler):
      if operation.isStrict { try parameters.checkNames(operation) }
      return try unsigned(try handler(parameters, catalog, settings))
    case .market(let handler):
      if operation.isStrict { try parameters.checkNames(operation) }
      return Self.indexed(try handler(parameters, catalog))
    case .key(let handler):
      guard let caller = try caller(call, address, catalog) else { return nil }
      try parameters.checkNames(operation)
      return try handler(parameters, caller, secrets)
    case .userData(let handler), .trade(let handler):
      guard let caller = try caller(call, address, catalog) else { return nil }
      let action = try signed(call, handler, catalog, caller, secrets, failureWeight: failureWeight)
      return Self.refreshingSession(before: action, call, catalog)
    }
  }

  /// Updates the last-used time of a browser's session first, if that is due.
  private static func refreshingSession(before action: Action, _ call: Call, _ catalog: Catalog)
    -> Action
  {
    guard case .cookie(let token, _) = call.credential,
      let session = catalog.directory.session(token.session),
      session.isStale(at: call.parameters.now)
    else { return action }
    return .submit(session.id.use(at: call.parameters.now)) { _ in action }
  }

  /// Returns the key's owner, or `nil` if this node does not know the key.
  private func caller(
    _ call: Call, _ address: ClientAddress, _ catalog: Catalog
  ) throws(APIError) -> Caller? {
    guard let key = try key(call, catalog) else { return nil }
    guard key.isActive(at: call.parameters.now), key.allows(address.ip),
      let account = catalog.directory.account(key.account)
    else { throw .keyRejected }
    if call.operation.security == .trade {
      guard key.permissions.contains(.trade), account.permissions.contains(.trade) else {
        throw .keyRejected
      }
    }
    return Caller(account: account, key: key, networkNames: settings.networkNames)
  }

  func key(_ call: Call, _ catalog: Catalog) throws(APIError) -> KeyInfo? {
    switch call.credential {
    case .session(let id, _): return catalog.directory.credential(id)
    case .cookie(let token, _):
      guard let session = catalog.directory.session(token.session) else { return nil }
      guard token.matches(session) else { throw .keyRejected }
      return catalog.directory.credential(session.id)
    case .anonymous, .signature: break
    }
    guard let name = call.apiKey, Self.isKeyFormat(name) else { throw .keyFormat }
    return catalog.directory.key(named: name)
  }

  private static func isKeyFormat(_ key: String) -> Bool {
    var key = key
    // Counting has no data-dependent branch, unlike `allSatisfy`, and is several times faster.
    return key.withUTF8 { bytes in
      let valid = bytes.count {
        (($0 | 0x20) &- UInt8(ascii: "a") < 26) != ($0 &- UInt8(ascii: "0") < 10)
      }
      return bytes.count == 64 && valid == 64
    }
  }

  private func signed(
    _ call: Call, _ handler: Operation.SignedHandler, _ catalog: Catalog, _ caller: Caller,
    _ secrets: SecretBox, failureWeight: Int
  ) throws(APIError) -> Action {
    let (operation, parameters) = (call.operation, call.parameters)
    let window =
      caller.key.id.isSession && !parameters.has("timestamp")
      ? RequestWindow(from: parameters.now) : try RequestWindow(parameters)
    let (bytes, signature) = try Self.proof(call)
    if operation.isStrict { try parameters.checkNames(operation) }
    var deferredError: APIError?
    var result: HandlerResult?
    do throws(APIError) {
      result = try handler(parameters, catalog, caller)
    } catch {
      if error.isParameterError { throw error }
      deferredError = error
    }
    if case .write? = result {
      try window.checkWrite(at: parameters.now)
    } else {
      try window.check(at: parameters.now)
    }
    let isHMAC = caller.key.terms.kind == .hmac
    if let signature, isHMAC {
      guard let key = secrets.signer(caller.key.sealedSecret),
        key.verifies(hex: signature, bytes.parts)
      else { throw .signature }
    }
    let then =
      result.map {
        action(
          $0, call, bytes, window, caller, behaviour: catalog.behaviour,
          failureWeight: failureWeight)
      }
      ?? .respond(Self.errorResponse(deferredError ?? .unexpected, failureWeight))
    guard let signature, !isHMAC else { return then }
    let claim = PublicSignature(signature, over: bytes, by: caller.key.terms, secrets.publicKeys)
    guard let claim else { throw .signature }
    return .offload(
      .signature,
      then: { claim.isValid() ? then : .respond(Self.errorResponse(.signature, failureWeight)) },
      failure: .error(call.isDeduplicated ? ErrorCode.unknown : ErrorCode.overloaded))
  }

  /// Returns the bytes that identify the request, and the signature if one is required.
  private static func proof(
    _ call: Call
  ) throws(APIError) -> (SignedBytes, signature: ArraySlice<UInt8>?) {
    switch call.credential {
    case .session(_, let bytes): return (bytes, nil)
    case .cookie(_, let bytes): return (bytes ?? SignedBytes(parts: [], signature: nil), nil)
    case .anonymous: throw .missing("signature")
    case .signature(let bytes):
      guard let signature = bytes.signature else { throw .missing("signature") }
      if signature.isEmpty { throw .empty("signature") }
      return (bytes, signature)
    }
  }

  /// Returns the action for a public handler's result, which cannot be a write.
  private func unsigned(_ result: HandlerResult) throws(APIError) -> Action {
    switch result {
    case .respond(let response): return .respond(response)
    case .read(let linearizable, let response):
      return Self.indexed(.read(linearizable: linearizable, render: Self.catchingErrors(response)))
    case .readProof(let response): return readProof(response)
    case .write, .readState, .steps: throw .unexpected
    }
  }
}

extension APIError {
  /// Whether this is a parameter error (-1100 to -1199).
  fileprivate var isParameterError: Bool { code <= -1100 && code >= -1199 }
}
