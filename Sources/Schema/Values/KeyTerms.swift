// KeyTerms: an API key's signature algorithm and restrictions.
//
// Raw values are stored: add new ones, but never renumber.
// Not here: verifying signatures (Gateway), who may create keys (Engine).

import Wire

/// The algorithm used to sign requests.
public enum KeyKind: UInt8, Sendable, CaseIterable {
  /// HMAC-SHA256 with a shared secret.
  case hmac = 0
  case ed25519 = 1
  /// RSA PKCS#1 v1.5 with SHA-256.
  case rsa = 2
}

/// The signature algorithm, label and restrictions of an API key.
public struct KeyTerms: Hashable, Sendable {
  public var kind: KeyKind
  /// The public key as a DER SubjectPublicKeyInfo, at most `CommandCodec.Limit.publicKey` bytes;
  /// empty for `.hmac`.
  public var publicKey: [UInt8]
  /// A human-readable label of up to 64 bytes.
  public var label: String
  /// Up to `rangesMax` distinct IP ranges from which the key may be used. Empty allows any address.
  public var addresses: [AddressRange]
  /// The expiry time in microseconds since 1970, or 0 for never.
  public var end: Int64

  public init(
    kind: KeyKind = .hmac, publicKey: [UInt8] = [], label: String = "",
    addresses: [AddressRange] = [], end: Int64 = 0
  ) {
    self.kind = kind
    self.publicKey = publicKey
    self.label = label
    self.addresses = addresses
    self.end = end
  }

  /// An unrestricted HMAC key, the only kind before `Behaviour.publicKeys`.
  public static let plain = KeyTerms()

  /// The maximum number of IP ranges per key.
  public static let rangesMax = 10

  /// Whether all fields are within their limits and consistent.
  public var isValid: Bool {
    (kind == .hmac) == publicKey.isEmpty && publicKey.count <= CommandCodec.Limit.publicKey
      && label.utf8.count <= CommandCodec.Limit.label
      && label.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F }
      && addresses.count <= Self.rangesMax && end >= 0
      && addresses.indices.allSatisfy { !addresses[..<$0].contains(addresses[$0]) }
  }
}

extension KeyTerms: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    let terms = try Self(
      kind: c.tag(v?.kind, "key kind"), publicKey: c.bytes(v?.publicKey, limit: Limit.publicKey),
      label: c.text(v?.label, limit: Limit.label),
      addresses: c.list(v?.addresses, countMax: rangesMax), end: c.field(v?.end))
    // Plain terms are never encoded, so that each key has one encoding.
    try c.check(terms != .plain, "key terms")
    return terms
  }
}

extension AddressRange: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    let first = IPAddress(bits: try c.field(v?.first.bits))
    guard let range = Self(first, length: try c.field(v?.length)), range.first == first else {
      throw .invalid("address range")
    }
    return range
  }
}
