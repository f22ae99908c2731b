// UserDataPermit: what lets a connection listen to an account, and how the client is told that it is over.
//
// Invariant: whatever ends the API key behind it ends the permit.
// Not here: what is told meanwhile (UserDataSubscription), reading listen keys (ListenKey).

import Market
import Schema

/// A permission to listen. A subscription lives as long as one of its permits.
public struct UserDataPermit: Equatable, Sendable {
  /// How the client got it.
  public enum Origin: Equatable, Sendable {
    /// A signature of its own: it outlives a logout.
    case signature
    /// The logon of the session: it ends with that.
    case logon
    case listenKey(String)
  }

  public let origin: Origin
  /// The API key that stands behind it.
  let key: KeyID
  /// Cluster time at which it ends, whatever the key does; `Int64.max`: never.
  let end: Int64

  public init(_ origin: Origin, key: KeyID, end: Int64 = .max) {
    self.origin = origin
    self.key = key
    self.end = end
  }

  /// Whether it still holds at a cluster time.
  public func holds(_ catalog: Catalog, at time: Int64) -> Bool {
    guard time < end, let key = catalog.directory.credential(key), key.isLiving(at: time)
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

/// The end of an API key, of a session, or of some listen keys of an API key.
public struct Revocation: Equatable, Sendable {
  let key: KeyID
  /// If set, only listen keys issued up to this time have ended.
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
  /// The event that says that the permit is over. `time`: microseconds since 1970.
  public func ending(at time: Int64, _ unit: TimeUnit) -> [UInt8] {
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
