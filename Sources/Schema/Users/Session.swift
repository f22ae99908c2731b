// Session: a login session of a browser, `exctl` or a service.
//
// A session id takes the place of an API key id in command headers, so every replica rejects the
// session from the log index at which it ended.
// Not here: cookies and tokens (Gateway), ending sessions (Engine/Users).

import Wire

extension KeyID {
  /// The id that a node uses when it acts on its own behalf, for example to count attempts, open
  /// verified sessions or register users.
  @inlinable public static var edge: KeyID { KeyID(UInt64(Int64.max)) }
  /// Whether the id identifies a session rather than an API key.
  @inlinable public var isSession: Bool { value >> 63 == 1 }
  /// Creates a session id from the number of the audit record that opened the session.
  @inlinable public init(openedIn record: UInt64) { self.init(1 << 63 | record) }
  /// The number of the audit record that opened the session. That record holds the encrypted IP
  /// address and device details.
  @inlinable public var openingRecord: UInt64 { value & ~(1 << 63) }
}

/// The API for which a session is valid.
public enum SessionScope: UInt8, Sendable, CaseIterable {
  /// A customer session on the client port.
  case customer = 1
  /// An operator session on the admin port.
  case `operator` = 2
  /// A service session on the admin port. It does not expire.
  case service = 3

  /// The maximum lifetime and idle timeout in microseconds, or `nil` if the session does not
  /// expire.
  public var life: (most: Int64, idle: Int64)? {
    let hour: Int64 = 3_600_000_000
    return switch self {
    case .customer: (24 * hour, hour)
    case .operator: (12 * hour, hour / 4)
    case .service: nil
    }
  }
}

/// An open login session.
public struct Session: Hashable, Sendable {
  public var id: KeyID
  public var user: UserID
  /// The hash of the session token.
  public var token: ShortHash
  public var openedAt: Int64
  /// The last recorded use. `useSession` updates it at most once per tenth of the idle timeout, so
  /// it can lag by that much.
  public var usedAt: Int64
  public var scope: SessionScope

  public init(
    id: KeyID, user: UserID, scope: SessionScope, token: ShortHash, openedAt: Int64,
    usedAt: Int64
  ) {
    self.id = id
    self.user = user
    self.scope = scope
    self.token = token
    self.openedAt = openedAt
    self.usedAt = usedAt
  }

  /// The expiry time, in microseconds since 1970.
  public var end: Int64 {
    guard let life = scope.life else { return .max }
    return min(openedAt + life.most, usedAt + life.idle)
  }
}

extension Session: RowRecord {
  var rowID: KeyID { id }

  static func rowLayout(_ v: Self?, id: KeyID, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      id: id, user: c.field(v?.user), scope: c.tag(v?.scope, "session scope"),
      token: c.field(v?.token), openedAt: c.field(v?.openedAt), usedAt: c.field(v?.usedAt))
  }
}
