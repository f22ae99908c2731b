// Links: invitations and the like as texts that need no memory: purpose, person, version of the credentials, end,
// perhaps a login name, and a code over them.
//
// Whoever changes the credentials ends all links that were made before.
// Not here: how a link reaches its reader (Admin, Mail).

import Schema
import Wire

/// What a link is good for.
public struct Link: Hashable, Sendable {
  /// What its reader can do with it.
  public enum Purpose: UInt8, Sendable {
    /// Choose the first password.
    case invitation = 1
    /// Choose another one.
    case password = 2
    /// Lock the account, without a login.
    case freeze = 3
    /// Open an account, by who has read the mail to this name.
    case signUp = 4
    /// Log in with this name from now on.
    case address = 5
    /// Choose another password, a day from now: an operator has the link in hand, and no second factor stands in the
    /// way. Its person is told at once.
    case laterPassword = 6

    /// How long one lasts, in microseconds.
    public var life: Int64 {
      switch self {
      case .invitation: 72 * 3_600_000_000
      case .password, .address: 1_800_000_000
      case .freeze: 168 * 3_600_000_000
      case .signUp: 24 * 3_600_000_000
      case .laterPassword: wait + 24 * 3_600_000_000
      }
    }

    /// How long one does not count yet, in microseconds.
    public var wait: Int64 { self == .laterPassword ? 24 * 3_600_000_000 : 0 }

    /// What stands before the token in an address of the page.
    public var word: String {
      switch self {
      case .invitation: "invitation"
      case .password, .laterPassword: "password"
      case .freeze: "freeze"
      case .signUp: "signup"
      case .address: "email"
      }
    }
  }

  public var purpose: Purpose
  public var person: PersonID
  /// `Person.version` at which it counts.
  public var version: UInt32
  /// In microseconds since 1970; whole seconds, except for sign-up links.
  public var end: Int64
  /// From when on it counts.
  public var start: Int64 { end - purpose.life + purpose.wait }
  /// The login name that it proves, or nothing.
  public var name: String

  /// A link for the person as they are now, or for somebody who is none yet, that lasts as long as its purpose says.
  public init(
    _ purpose: Purpose, for person: Person? = nil, named name: LoginName? = nil, at time: Int64
  ) {
    // The start of a sign-up link is compared with the time at which its name was last given up.
    let unit: Int64 = purpose == .signUp ? 1 : 1_000_000
    self.init(
      purpose: purpose, person: person?.id ?? .nobody, version: person?.version ?? 0,
      end: (time + purpose.life) / unit * unit, name: name?.text ?? "")
  }

  private init(purpose: Purpose, person: PersonID, version: UInt32, end: Int64, name: String) {
    self.purpose = purpose
    self.person = person
    self.version = version
    self.end = end
    self.name = name
  }

  private static let codeBytes = 16

  private var bytes: [UInt8] {
    var w = ByteWriter(capacity: 40)
    w.u8(purpose.rawValue)
    w.u64(person.value)
    w.u32(version)
    w.i64(end)
    w.raw(name.utf8)
    return w.bytes
  }

  /// The token that the page hands back, 50 characters and those for a name.
  public func token(_ vault: Vault) -> String {
    Base64URL.encode(bytes + vault.links.make(bytes).prefix(Self.codeBytes))
  }

  /// `nil` if it was not made here, or has expired. Blanks around it do not count, nor does the address before a `#`.
  public init?(_ text: String, _ vault: Vault, at time: Int64) {
    // After `#invitation=`, as it stands in an address.
    let token = PlainText.trimmed(text).split { $0 == "#" || $0 == "=" }.last ?? ""
    guard let bytes = Base64URL.decode(token) else { return nil }
    var r = ByteReader(bytes)
    guard let purpose = (try? r.u8()).flatMap(Purpose.init), let person = try? r.u64(),
      let version = try? r.u32(), let end = try? r.i64(), r.left >= Self.codeBytes,
      let name = try? r.raw(r.left - Self.codeBytes), let code = try? r.raw(Self.codeBytes)
    else { return nil }
    self.init(
      purpose: purpose, person: PersonID(person), version: version, end: end,
      name: String(decoding: name, as: UTF8.self))
    guard vault.links.hold(code, self.bytes), time < end else { return nil }
  }

  /// Under what tries with links of this person count.
  var subject: ShortHash { ShortHash(SHA256.of("castle link \(person.value)".utf8)) }

  /// Whether it still counts for the person.
  public func holds(for person: Person) -> Bool {
    person.id == self.person && person.version == version
  }
}
