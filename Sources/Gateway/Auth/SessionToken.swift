// SessionToken: session tokens and device cookies.
//
// The server generates each token at login, which prevents session fixation.
// Not here: HTTP headers (BrowserAuthentication), session state (Schema's Session).

import Schema
import Support
import Wire

/// A session id and 24 random bytes, encoded as 43 characters. A service's allowed address ranges
/// are appended to the secret, so the token's holder cannot change them. For the same reason, a login through the
/// OpenID Connect provider has its time of authentication in place of the last 8 random bytes.
public struct SessionToken: Hashable, Sendable {
  public static let secretBytes = 24
  /// The size of one encoded address range: a 16-byte address and a one-byte prefix length.
  private static let rangeBytes = 17

  public let session: KeyID
  package let secret: [UInt8]

  /// Creates the token for a session that was opened with `hash(of: secret)`.
  public init(session: KeyID, secret: [UInt8]) {
    self.session = session
    self.secret = secret
  }

  /// Fails if the text is malformed.
  public init?(_ text: some StringProtocol) {
    let most = 8 + Self.secretBytes + KeyTerms.rangesMax * Self.rangeBytes
    guard text.utf8.count <= most * 4 / 3 + 1, let bytes = Base64URL.decode(text),
      bytes.count >= 8 + Self.secretBytes,
      (bytes.count - 8 - Self.secretBytes).isMultiple(of: Self.rangeBytes)
    else { return nil }
    session = KeyID(bytes[..<8].reduce(0 as UInt64) { $0 << 8 | UInt64($1) })
    guard session.isSession else { return nil }
    secret = Array(bytes[8...])
  }

  /// Generates a secret restricted to `addresses`, or unrestricted if there are none.
  package static func generateSecret(for addresses: [AddressRange] = []) -> [UInt8] {
    addresses.reduce(into: Random.bytes(secretBytes)) { bytes, range in
      bytes += withUnsafeBytes(of: range.first.bits.bigEndian) { Array($0) } + [range.length]
    }
  }

  /// Generates the secret of a login through the provider.
  package static func generateSecret(authenticatedAt time: Int64) -> [UInt8] {
    Random.bytes(secretBytes - 8) + withUnsafeBytes(of: time.bigEndian) { Array($0) }
  }

  /// The time that was passed to `generateSecret(authenticatedAt:)`. In any other token, it is random.
  package var authenticatedAt: Int64 { secret.suffix(8).reduce(0) { $0 << 8 | Int64($1) } }

  /// Returns whether the token may be used from `address`.
  public func admits(_ address: IPAddress?) -> Bool {
    var rest = secret.dropFirst(Self.secretBytes)
    guard !rest.isEmpty else { return true }
    while let address, !rest.isEmpty {
      let bits = rest.prefix(16).reduce(0 as UInt128) { $0 << 8 | UInt128($1) }
      let range = AddressRange(IPAddress(bits: bits), length: rest[rest.startIndex + 16])
      if range?.contains(address) == true { return true }
      rest = rest.dropFirst(Self.rangeBytes)
    }
    return false
  }

  public var text: String {
    Base64URL.encode(withUnsafeBytes(of: session.value.bigEndian) { Array($0) } + secret)
  }

  /// Returns the `Session.token` value for a secret.
  public static func hash(of secret: [UInt8]) -> ShortHash { ShortHash(SHA256.of(secret)) }

  /// Returns whether this is the session's token. Hashes are compared, so timing reveals nothing.
  public func matches(_ session: Session) -> Bool {
    session.id == self.session && Self.hash(of: secret) == session.token
  }

  /// The 22-character CSRF token that the page sends with every write. Other sites cannot read it.
  public var csrf: String {
    Base64URL.encode(Array(SHA256.of(Array("castle csrf".utf8) + secret).prefix(16)))
  }
}

/// Identifies a browser that has completed a login (OWASP "device cookies"). Its attempts are
/// counted separately, so an attacker cannot lock the customer out with wrong passwords.
package struct DeviceCookie {
  private static let numberBytes = 16
  private static let codeBytes = 16

  package let text: String
  private let number: [UInt8]

  /// Generates a cookie for this name.
  package init(for name: LoginName, _ vault: Vault) {
    number = Random.bytes(Self.numberBytes)
    let code = vault.devices.make(number, Array(name.text.utf8)).prefix(Self.codeBytes)
    text = Base64URL.encode(number + code)
  }

  /// Fails unless this cluster issued the cookie for this name.
  package init?(_ text: String, for name: LoginName, _ vault: Vault) {
    guard let bytes = Base64URL.decode(text), bytes.count == Self.numberBytes + Self.codeBytes
    else { return nil }
    number = Array(bytes.prefix(Self.numberBytes))
    guard
      vault.devices.verify(Array(bytes.dropFirst(Self.numberBytes)), number, Array(name.text.utf8))
    else { return nil }
    self.text = text
  }

  /// The key under which this device's attempts are counted.
  package var subject: ShortHash { ShortHash(SHA256.of(Array("castle device".utf8) + number)) }
}
