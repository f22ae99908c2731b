// CallFrame: runs the checks common to all handlers and transports, in Binance's order.
//
// The order is: address limits, key, parameters, time, signature. The handler's draft then becomes
// an action. A handler's -11xx errors are returned before the signature is checked, and its other
// errors afterwards.
// Invariants: no clock or sockets; untrusted input never traps; each request is charged once.
// Not here: parsing (REST), endpoints (Handlers), request ids and outcomes (CallFrame+Outcome).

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
}

/// Checks calls and dispatches them to handlers. Stateless and safe to share.
struct CallFrame: Sendable {
  let settings: GatewaySettings

  /// Returns the action for the request that `read` parses. Parse errors are charged too.
  ///
  /// - Parameters:
  ///   - address: the client's address, for rate limits and IP-restricted keys.
  ///   - time: cluster time in microseconds.
  ///   - isRetry: true after a `barrier`, so that the request is not charged twice.
  func action(
    from address: ClientAddress, at time: Int64, catalog: Catalog, secrets: SecretBox,
    limiter: inout RateLimiter, isRetry: Bool, read: () throws(APIError) -> Call
  ) -> Action {
    let call: Call
    let owed: Int
    do throws(APIError) {
      if !isRetry { try limiter.admit(address.group, at: time) }
      do throws(APIError) {
        call = try read()
      } catch {
        if !isRetry { try limiter.use(1, address.group, at: time) }
        throw error
      }
      let weight = Weight.of(call.operation, call.parameters)
      owed = Weight.isFreeOnSuccess(call.operation.endpoint) ? weight : 0
      if !isRetry { try limiter.use(weight - owed, address.group, at: time) }
    } catch {
      return .respond(.error(error))
    }
    do throws(APIError) {
      if let action = try checked(call, address, catalog, secrets, owed: owed) { return action }
      // The key may be too new for this node. Looking it up costs a round trip, so charge for it.
      if isRetry { throw APIError.keyRefused }
      try limiter.use(1, address.group, at: time)
      return .barrier
    } catch {
      return .respond(Self.refusal(error, owed))
    }
  }

  private static func refusal(_ error: APIError, _ owed: Int) -> Response {
    var response = Response.error(error)
    response.weight = owed
    return response
  }

  // MARK: Checks

  /// Returns `nil` if this node does not know the key.
  private func checked(
    _ call: Call, _ address: ClientAddress, _ catalog: Catalog, _ secrets: SecretBox, owed: Int
  ) throws(APIError) -> Action? {
    let (operation, parameters) = (call.operation, call.parameters)
    switch operation.access {
    case .unsupported: throw .notSupported
    case .retired: throw .retired
    case .open(let handler):
      if operation.isStrict { try parameters.checkNames(operation) }
      return try Self.unsigned(try handler(parameters, catalog, settings))
    case .market(let handler):
      if operation.isStrict { try parameters.checkNames(operation) }
      return Self.indexed(try handler(parameters, catalog))
    case .key(let handler):
      guard let caller = try caller(call, address, catalog) else { return nil }
      try parameters.checkNames(operation)
      return try handler(parameters, caller, secrets)
    case .userData(let handler), .trade(let handler):
      guard let caller = try caller(call, address, catalog) else { return nil }
      let action = try signed(call, handler, catalog, caller, secrets, owed: owed)
      return Self.refreshingSession(before: action, call, catalog)
    }
  }

  /// Updates the last-used time of a browser's session first, if that is due.
  private static func refreshingSession(before action: Action, _ call: Call, _ catalog: Catalog)
    -> Action
  {
    guard case .person(let token, _) = call.credential,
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
    guard key.isLiving(at: call.parameters.now), key.allows(address.ip),
      let account = catalog.directory.account(key.account)
    else { throw .keyRefused }
    if call.operation.security == .trade {
      guard key.permissions.contains(.trade), account.permissions.contains(.trade) else {
        throw .keyRefused
      }
    }
    return Caller(account: account, key: key)
  }

  private func key(_ call: Call, _ catalog: Catalog) throws(APIError) -> KeyInfo? {
    switch call.credential {
    case .session(let id, _): return catalog.directory.credential(id)
    case .person(let token, _):
      guard let session = catalog.directory.session(token.session) else { return nil }
      guard token.opens(session) else { throw .keyRefused }
      return catalog.directory.credential(session.id)
    case .nobody, .signature: break
    }
    guard let name = call.apiKey, Self.isKeyFormat(name) else { throw .keyFormat }
    return catalog.directory.key(named: name)
  }

  private static func isKeyFormat(_ key: String) -> Bool {
    key.utf8.count == 64
      && key.utf8.allSatisfy {
        ($0 | 0x20 >= UInt8(ascii: "a") && $0 | 0x20 <= UInt8(ascii: "z"))
          || ($0 >= UInt8(ascii: "0") && $0 <= UInt8(ascii: "9"))
      }
  }

  private func signed(
    _ call: Call, _ handler: Operation.SignedHandler, _ catalog: Catalog, _ caller: Caller,
    _ secrets: SecretBox, owed: Int
  ) throws(APIError) -> Action {
    let (operation, parameters) = (call.operation, call.parameters)
    let window =
      caller.key.id.isSession && !parameters.has("timestamp")
      ? RequestWindow(from: parameters.now) : try RequestWindow(parameters)
    let (bytes, signature) = try Self.proof(call)
    if operation.isStrict { try parameters.checkNames(operation) }
    var late: APIError?
    var draft: Draft?
    do throws(APIError) {
      draft = try handler(parameters, catalog, caller)
    } catch {
      if error.isAboutParameters { throw error }
      late = error
    }
    if case .write? = draft {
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
      draft.map { action($0, call, bytes, window, caller, owed: owed) }
      ?? .respond(Self.refusal(late ?? .unexpected, owed))
    guard let signature, !isHMAC else { return then }
    let claim = PublicSignature(signature, over: bytes, by: caller.key.terms, secrets.publicKeys)
    guard let claim else { throw .signature }
    return .check(claim, then: then, refusal: Self.refusal(.signature, owed))
  }

  /// Returns the bytes that identify the request, and the signature if one is required.
  private static func proof(
    _ call: Call
  ) throws(APIError) -> (SignedBytes, signature: ArraySlice<UInt8>?) {
    switch call.credential {
    case .session(_, let bytes): return (bytes, nil)
    case .person(_, let bytes): return (bytes ?? SignedBytes(parts: [], signature: nil), nil)
    case .nobody: throw .missing("signature")
    case .signature(let bytes):
      guard let signature = bytes.signature else { throw .missing("signature") }
      if signature.isEmpty { throw .empty("signature") }
      return (bytes, signature)
    }
  }

  /// Returns the action for a public handler's result, which cannot be a write.
  private static func unsigned(_ draft: Draft) throws(APIError) -> Action {
    switch draft {
    case .respond(let answer): return .respond(answer)
    case .read(let linearizable, let answer):
      return Self.indexed(.read(linearizable: linearizable, answer: Self.shielded(answer)))
    case .write, .look: throw .unexpected
    }
  }
}

extension APIError {
  /// Whether this is a parameter error (-1100 to -1199).
  fileprivate var isAboutParameters: Bool { code <= -1100 && code >= -1199 }
}
