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
import Support
import Wire

/// A parsed request that has not been validated or authenticated.
struct Call {
  let operation: Operation
  let parameters: Parameters
  /// The request's API key. A session that has logged on needs none.
  let apiKey: ArraySlice<UInt8>?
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
    return operation.deduplication.isDeduplicated(parameters)
  }

  /// Returns the id that all retries share, or a random one if the call is not deduplicated.
  func requestID(_ bytes: SignedBytes, _ key: KeyID) -> RequestID {
    isDeduplicated
      ? bytes.requestID(key: key.value, method: operation.method, path: operation.name)
      : Random.withIDBytes(32, RequestID.init(raw:))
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
    let operation = call.operation
    switch operation.access {
    case .unsupported: throw .notSupported
    case .retired: throw .retired
    case .open(let handler):
      if operation.isStrict { try operation.checkNames(of: call.parameters) }
      return try unsigned(try handler(call.parameters, catalog, settings))
    case .market(let handler):
      if operation.isStrict { try operation.checkNames(of: call.parameters) }
      return Self.indexed(try handler(call.parameters, catalog))
    case .key(let handler):
      guard let caller = try caller(call, address, catalog) else { return nil }
      try operation.checkNames(of: call.parameters)
      return try handler(call.parameters, caller, secrets)
    case .userData(let handler), .trade(let handler):
      guard let caller = try caller(call, address, catalog) else { return nil }
      let use = Self.sessionUse(call, catalog)
      let action = try signed(call, handler, catalog, caller, secrets, failureWeight: failureWeight)
      guard let use else { return action }
      return .submit(use) { _ in action }
    }
  }

  /// Returns the request that updates the last-used time of a browser's session, if that is due.
  private static func sessionUse(_ call: Call, _ catalog: Catalog) -> Request? {
    guard case .cookie(let token, _) = call.credential,
      let session = catalog.directory.session(token.session),
      session.isStale(at: call.parameters.now)
    else { return nil }
    return session.id.use(at: call.parameters.now)
  }

  /// Returns the key's owner, or `nil` if this node does not know the key.
  private func caller(
    _ call: Call, _ address: ClientAddress, _ catalog: Catalog
  ) throws(APIError) -> Caller? {
    guard let key = try key(call, catalog) else { return nil }
    guard key.info.isActive(at: call.parameters.now), key.info.allows(address.confirmedIP),
      let account = catalog.directory.account(key.info.account)
    else { throw .keyRejected }
    if call.operation.security == .trade {
      guard key.info.permissions.contains(.trade), account.permissions.contains(.trade) else {
        throw .keyRejected
      }
    }
    return Caller(account: account, sharedKey: key, networkNames: settings.networkNames)
  }

  func key(_ call: Call, _ catalog: Catalog) throws(APIError) -> SharedKey? {
    switch call.credential {
    case .session(let id, _): return catalog.directory.credential(id).map(SharedKey.init)
    case .cookie(let token, _):
      guard let session = catalog.directory.session(token.session) else { return nil }
      guard token.matches(session) else { throw .keyRejected }
      return catalog.directory.credential(session.id).map(SharedKey.init)
    case .anonymous, .signature: break
    }
    guard let name = call.apiKey, Self.isKeyFormat(name) else { throw .keyFormat }
    return catalog.directory.key(named: name)
  }

  private static func isKeyFormat(_ key: ArraySlice<UInt8>) -> Bool {
    key.count == 64 && !key.withUnsafeBytes { $0.hasByte { ByteWord.all ^ $0.alphanumeric } }
  }

  private func signed(
    _ call: Call, _ handler: Operation.SignedHandler, _ catalog: Catalog, _ caller: Caller,
    _ secrets: SecretBox, failureWeight: Int
  ) throws(APIError) -> Action {
    let (operation, now) = (call.operation, call.parameters.now)
    let window =
      caller.key.id.isSession && !call.parameters.has(.timestamp)
      ? RequestWindow(from: now) : try RequestWindow(call.parameters)
    let bytes = try Self.proof(call)
    if operation.isStrict { try operation.checkNames(of: call.parameters) }
    var caller = caller
    if operation.endpoint.movesFunds {
      let id = call.requestID(bytes, caller.key.id).words
      caller.movementID = Hex.encode(id.0) + Hex.encode(id.1)
    }
    let result: HandlerResult
    do throws(APIError) {
      result = try handler(call.parameters, catalog, caller)
    } catch {
      if error.isParameterError { throw error }
      result = .respond(Self.errorResponse(error, failureWeight))
    }
    if result.isWrite { try window.checkWrite(at: now) } else { try window.check(at: now) }
    let isHMAC = caller.key.terms.kind == .hmac
    if isHMAC, let signature = bytes.signature {
      guard secrets.signer(caller.key.sealedSecret)?.verifies(hex: signature, bytes.text) == true
      else {
        throw .signature
      }
    }
    let then = action(result, call, bytes, window, caller, failureWeight: failureWeight)
    guard !isHMAC, let signature = bytes.signature else { return then }
    let claim = PublicSignature(signature, over: bytes, by: caller.key.terms, secrets.publicKeys)
    guard let claim else { throw .signature }
    return .offload(
      .signature,
      then: { claim.isValid() ? then : .respond(Self.errorResponse(.signature, failureWeight)) },
      failure: .error(call.isDeduplicated ? ErrorCode.unknown : ErrorCode.overloaded))
  }

  /// Returns the bytes that identify the request. They have a signature if, and only if, one is required.
  private static func proof(_ call: Call) throws(APIError) -> SignedBytes {
    switch call.credential {
    case .session(_, let bytes): return SignedBytes(text: bytes.text, signature: nil)
    case .cookie(_, let bytes): return SignedBytes(text: bytes?.text ?? [], signature: nil)
    case .anonymous: throw .missing("signature")
    case .signature(let bytes):
      guard let signature = bytes.signature else { throw .missing("signature") }
      if signature.isEmpty { throw .empty("signature") }
      return bytes
    }
  }

  /// Returns the action for a public handler's result, which cannot be a write.
  private func unsigned(_ result: HandlerResult) throws(APIError) -> Action {
    switch result {
    case .respond(let response): return .respond(response)
    case .read(let linearizable, let response):
      return Self.indexed(.read(linearizable: linearizable, render: Self.catchingErrors(response)))
    case .readProof(let response): return readProof(response)
    case .steps(let action): return Self.indexed(action)
    case .write, .order, .readState: throw .unexpected
    }
  }
}

extension APIError {
  /// Whether this is a parameter error (-1100 to -1199).
  fileprivate var isParameterError: Bool { code <= -1100 && code >= -1199 }
}
