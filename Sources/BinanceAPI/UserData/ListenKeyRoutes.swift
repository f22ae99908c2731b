// ListenKeyRoutes: the legacy user data routes, which Binance has removed but many bots still use.
//
// A listen key is valid for one day regardless of keepalives, so only revocations are stored. A
// keepalive promises another hour. If less remains it is rejected, so that the client gets a new
// key before events stop.
// Not here: the token (ListenKey), the `/ws/<listenKey>` connection (Node).

import Gateway
import Schema
import Support

/// Handlers for POST, PUT and DELETE on `/api/v3/userDataStream`.
enum ListenKeyRoutes {
  /// The validity that a client expects after a PUT, in microseconds.
  private static let hour: Int64 = 3_600_000_000
  /// The timeout for committing a revocation, in microseconds.
  private static let timeout: Int64 = 5_000_000

  static func create(_ parameters: Parameters, _ caller: Caller, _ secrets: SecretBox) -> Action {
    let key = ListenKey(key: caller.key.id, end: parameters.now + ListenKey.life)
    return .respond(
      .json(capacity: 120) { $0.object { $0.field("listenKey", key.text(secrets)) } })
  }

  static func keepAlive(
    _ parameters: Parameters, _ caller: Caller, _ secrets: SecretBox
  ) throws(APIError) -> Action {
    _ = try listenKey(parameters, caller, secrets, validUntil: parameters.now + hour)
    return .respond(done)
  }

  static func close(
    _ parameters: Parameters, _ caller: Caller, _ secrets: SecretBox
  ) throws(APIError) -> Action {
    end(try listenKey(parameters, caller, secrets, validUntil: parameters.now), parameters.now)
  }

  /// Returns the request's listen key if it belongs to the caller and is valid at `until`.
  private static func listenKey(
    _ parameters: Parameters, _ caller: Caller, _ secrets: SecretBox, validUntil until: Int64
  ) throws(APIError) -> ListenKey {
    guard let text = try parameters.text("listenKey") else { throw .missing("listenKey") }
    guard let key = ListenKey(text, secrets), key.key == caller.key.id, until < key.end,
      key.made > caller.key.listensAfter
    else { throw .listenKeyUnknown }
    return key
  }

  /// Revokes this listen key, and earlier ones of the same API key, on every node.
  private static func end(_ key: ListenKey, _ now: Int64) -> Action {
    let header = CommandHeader(
      requestID: RequestID(bytes: Random.bytes(32)), key: key.key, timestamp: now,
      deadline: now + timeout)
    let command = Command.endListening(EndListening(until: key.made))
    return .write(Request(header: header, command: command)) { outcome in
      WriteErrors(.setting, .standard, weight: 0).response(to: outcome) { _ in done }
    }
  }

  private static let done = Response(body: Array("{}".utf8))
}

extension APIError {
  fileprivate static let listenKeyUnknown = APIError(
    400, -1125, "This listenKey does not exist.")
}
