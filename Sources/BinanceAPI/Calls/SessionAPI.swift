// SessionAPI: the request pipeline for transports with their own message format, such as FIX.
//
// Invariant: a call passes the same checks and handler as the REST route of its endpoint.
// Not here: translating messages into parameters, and responses into messages (the transport).

import Gateway
import Market
import Schema

/// Turns the requests of authenticated sessions into actions. Safe to share.
package struct SessionAPI: Sendable {
  private static let operations = Dictionary(
    RouteTable.all.map { ($0.operation.endpoint, $0.operation.named("")) },
    uniquingKeysWith: { first, _ in first })

  private let pipeline = RequestPipeline(settings: GatewaySettings())
  private let secrets: SecretBox
  private let limiter: RateLimiter

  package init(secrets: SecretBox, limiter: RateLimiter) {
    self.secrets = secrets
    self.limiter = limiter
  }

  /// Returns the request weight that REST charges for a call.
  package static func weight(_ endpoint: Endpoint, _ parameters: Parameters) -> Int {
    operations[endpoint].map { Weight.of($0, parameters) } ?? 1
  }

  /// Returns the action that authenticates a session. It responds with status 200 on success.
  ///
  /// - Parameters:
  ///   - parameters: `timestamp` and, optionally, `recvWindow`.
  ///   - needsTrade: whether the key and its account must have trade permission.
  ///   - isRetry: true after a `barrier`, so that the request is not charged twice.
  package func logOn(
    apiKey: String, _ signed: SignedBytes, _ parameters: Parameters, needsTrade: Bool,
    from address: ClientAddress, catalog: Catalog, isRetry: Bool
  ) -> Action {
    let handler: Operation.SignedHandler = { (_, _, caller) throws(APIError) in
      guard caller.key.terms.kind == .ed25519 else { throw .sessionNeedsEd25519 }
      return .constant("{}")
    }
    let operation = Operation(
      .session, needsTrade ? .trade(handler) : .userData(handler), name: "", weight: 2)
    let call = Call(
      operation: operation, parameters: parameters, apiKey: Array(apiKey.utf8)[...],
      credential: .signature(signed))
    return pipeline.action(
      from: address, at: parameters.now, catalog: catalog, secrets: secrets, limiter: limiter,
      isRetry: isRetry
    ) { call }
  }

  /// Returns the action for a request of a session that has logged on with `key`. As at Binance, trading has no request
  /// weight.
  ///
  /// - Parameter identity: bytes from which the request id is derived. They must not repeat.
  package func call(
    _ endpoint: Endpoint, _ parameters: Parameters, key: KeyID, identity: [UInt8],
    from address: ClientAddress, catalog: Catalog
  ) -> Action {
    pipeline.action(
      from: address, at: parameters.now, catalog: catalog, secrets: secrets, limiter: limiter,
      isRetry: false
    ) { () throws(APIError) in
      guard let operation = Self.operations[endpoint] else { throw .notSupported }
      return Call(
        operation: operation, parameters: parameters, apiKey: nil,
        credential: .session(key, SignedBytes(text: identity[...], signature: nil)),
        isSessionMessage: operation.security == .trade)
    }
  }
}

extension APIError {
  fileprivate static let sessionNeedsEd25519 = APIError(
    400, -1130, "Logon requires an Ed25519 API key. Create one from an Ed25519 public key.")
}
