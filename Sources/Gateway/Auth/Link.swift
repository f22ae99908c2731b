// Link: stateless tokens for invitations and other links. A token holds the purpose, user,
// credentials version, expiry, an optional login name and a MAC.
//
// Changing the credentials invalidates earlier links, as does issuing or revoking an operator's link (`IssuedLink`).
// Not here: delivering links (Admin, Mail).

import Market
import Schema
import Support
import Wire

/// The contents of a link token.
public struct Link: Hashable, Sendable {
  /// The action that the link authorises.
  public enum Purpose: UInt8, Sendable {
    /// Choose the first password.
    case invitation = 1
    /// Reset the password.
    case password = 2
    /// Lock the account without logging in.
    case freeze = 3
    /// Open an account for the email address that received the link.
    case signUp = 4
    /// Change the login name.
    case address = 5
    /// Reset the password after a one-day delay, because an operator holds the link and the account
    /// has no second factor. The user is notified immediately.
    case laterPassword = 6
    /// Identify the customer to the operator's verification page. It authorises nothing.
    case verification = 7
    /// Choose a password beside the linked identity, in a session of the customer. Without one, it is a reset.
    case firstPassword = 8

    /// The link's lifetime in microseconds. That of an operator's link must be below `IssuedLink.lifeMax`.
    public var life: Int64 {
      switch self {
      case .invitation: 72 * 3_600_000_000
      case .password, .firstPassword, .address, .verification: 1_800_000_000
      case .freeze: 168 * 3_600_000_000
      case .signUp: 24 * 3_600_000_000
      case .laterPassword: wait + 24 * 3_600_000_000
      }
    }

    /// The delay before the link becomes valid, in microseconds.
    public var wait: Int64 { self == .laterPassword ? 24 * 3_600_000_000 : 0 }

    /// The name that precedes the token in the URL.
    public var word: String {
      switch self {
      case .invitation: "invitation"
      case .password, .laterPassword, .firstPassword: "password"
      case .freeze: "freeze"
      case .signUp: "signup"
      case .address: "email"
      case .verification: "token"
      }
    }
  }

  public var purpose: Purpose
  public var user: UserID
  /// The `User.version` for which the link is valid.
  public var version: UInt32
  /// The expiry in microseconds since 1970, rounded to seconds except for sign-up links.
  public var end: Int64
  /// The time at which the link becomes valid.
  public var start: Int64 { end - purpose.life + purpose.wait }
  /// The login name that the link verifies, or empty.
  public var name: String

  /// Creates a link for the user's current credentials, or for a future user if `user` is `nil`.
  /// The purpose determines its lifetime.
  public init(
    _ purpose: Purpose, for user: User? = nil, named name: LoginName? = nil, at time: Int64
  ) {
    // A sign-up link needs full precision: its start is compared with the time at which its name
    // was last released.
    let unit: Int64 = purpose == .signUp ? 1 : 1_000_000
    self.init(
      purpose: purpose, user: user?.id ?? .nobody, version: user?.version ?? 0,
      end: (time + purpose.life) / unit * unit, name: name?.text ?? "")
  }

  private init(purpose: Purpose, user: UserID, version: UInt32, end: Int64, name: String) {
    self.purpose = purpose
    self.user = user
    self.version = version
    self.end = end
    self.name = name
  }

  private static let codeBytes = 16

  private var bytes: [UInt8] {
    var w = ByteWriter(capacity: 40)
    w.u8(purpose.rawValue)
    w.u64(user.value)
    w.u32(version)
    w.i64(end)
    w.raw(name.utf8)
    return w.bytes
  }

  /// Returns the token: 50 characters, or more if it includes a name.
  public func token(_ vault: Vault) -> String {
    Base64URL.encode(bytes + vault.links.make(bytes).prefix(Self.codeBytes))
  }

  /// Parses a token, ignoring surrounding white space and any URL before `#`. Fails if the token is
  /// forged or expired.
  public init?(_ text: String, _ vault: Vault, at time: Int64) {
    // In a URL, the token follows a prefix such as `#invitation=`.
    let token = PlainText.trimmed(text).split { $0 == "#" || $0 == "=" }.last ?? ""
    guard let bytes = Base64URL.decode(token) else { return nil }
    var r = ByteReader(bytes)
    guard let purpose = (try? r.u8()).flatMap(Purpose.init), let user = try? r.u64(),
      let version = try? r.u32(), let end = try? r.i64(), r.left >= Self.codeBytes,
      let name = try? r.raw(r.left - Self.codeBytes), let code = try? r.raw(Self.codeBytes)
    else { return nil }
    self.init(
      purpose: purpose, user: UserID(user), version: version, end: end,
      name: String(decoding: name, as: UTF8.self))
    guard vault.links.verify(code, self.bytes), time < end else { return nil }
  }

  /// The key under which attempts with this user's links are counted.
  package var subject: ShortHash { ShortHash(SHA256.of("castle link \(user.value)".utf8)) }

  /// Returns whether the link is still valid for the user.
  public func isValid(for user: User) -> Bool {
    user.id == self.user && user.version == version
  }

  /// Throws `UserError.linkRevoked` if the link is invalid because it was revoked. Call it before `isValid(for:)`.
  package func checkNotRevoked(_ model: ReadModel) throws {
    if try model.areLinksRevoked(of: user, version: version) { throw UserError.linkRevoked }
  }

  /// Responds with `error`, unless the link was revoked.
  package func reject(_ error: UserError, _ steps: UserSteps) -> Action {
    steps.readState { model in
      try checkNotRevoked(model)
      throw error
    }
  }
}
