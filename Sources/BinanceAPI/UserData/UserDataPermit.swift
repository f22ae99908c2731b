// UserDataPermit: a connection's authorisation to receive an account's events.
//
// Invariant: a permit ends when its API key expires or is revoked.
// Not here: delivering events (UserDataSubscription), parsing listen keys (ListenKey).

import Gateway
import Market
import Schema
import Support

/// Permission to receive user data. A subscription lasts while any of its permits is valid.
public struct UserDataPermit: Equatable, Sendable {
  /// How the client obtained the permit.
  public enum Origin: Equatable, Sendable {
    /// By a signed request. The permit survives a logout.
    case signature
    /// By the session's logon. The permit ends at logout.
    case logon
    case listenKey(String)
  }

  public let origin: Origin
  /// The API key on which the permit depends.
  public let key: KeyID
  /// The permit's own expiry in cluster time; `Int64.max` for none.
  let end: Int64

  public init(_ origin: Origin, key: KeyID, end: Int64 = .max) {
    self.origin = origin
    self.key = key
    self.end = end
  }

  /// Returns whether the permit is valid at the given cluster time.
  public func isValid(_ catalog: Catalog, at time: Int64) -> Bool {
    guard time < end, let key = catalog.directory.credential(key), key.isActive(at: time)
    else { return false }
    return !isEnded(by: Revocation(key))
  }

  /// Returns whether a revocation applies to this permit.
  public func isEnded(by revocation: Revocation) -> Bool {
    guard revocation.key == key else { return false }
    guard let until = revocation.listenKeysUntil else { return true }
    guard case .listenKey = origin else { return false }
    return end - ListenKey.life <= until
  }
}

/// The revocation of an API key, a session, or some of an API key's listen keys.
public struct Revocation: Equatable, Sendable {
  public let key: KeyID
  /// If set, only listen keys issued up to this time are revoked.
  let listenKeysUntil: Int64?

  init(session: KeyID) {
    key = session
    listenKeysUntil = nil
  }

  init(_ key: KeyInfo) {
    self.key = key.id
    listenKeysUntil = key.revoked ? nil : key.listensAfter
  }
}

extension UserDataPermit.Origin {
  /// Returns the event announcing the end of the permit. `time` is in microseconds since 1970.
  public func terminationEvent(at time: Int64, _ unit: TimeUnit) -> [UInt8] {
    var json = JSONWriter(capacity: 192)
    json.object {
      if case .listenKey(let name) = self {
        $0.field("e", "listenKeyExpired")
        $0.time("E", time, unit)
        $0.field("listenKey", name)
      } else {
        $0.field("e", "eventStreamTerminated")
        $0.time("E", time, unit)
      }
    }
    return json.bytes
  }
}
