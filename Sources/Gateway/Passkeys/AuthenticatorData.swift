// AuthenticatorData: parses the data that an authenticator signs (WebAuthn, section 6.1), and its public key.
//
// Attestation statements are ignored, so any make of authenticator is accepted.
// Not here: challenges and origins (RelyingParty, PasskeyChallenge).

import COpenSSL
import Wire

/// The authenticator's part of a response.
struct AuthenticatorData {
  /// The COSE numbers of ES256, EdDSA and RS256, in order of preference.
  static let algorithms: [Int64] = [-7, -8, -257]
  private static let credentialIDMax = 1_023

  /// The SHA-256 of the relying party's id.
  let partyHash: [UInt8]
  let isUserPresent: Bool
  /// Whether the authenticator checked a PIN, a fingerprint or the like.
  let isUserVerified: Bool
  let signCount: UInt32
  /// The new credential's id, and its public key as a SubjectPublicKeyInfo. Only a registration has them.
  private(set) var credential: (id: [UInt8], key: [UInt8])?

  init(_ bytes: [UInt8]) throws(WireError) {
    var r = ByteReader(bytes)
    partyHash = try r.raw(32)
    let flags = try r.u8()
    isUserPresent = flags & 0x01 != 0
    isUserVerified = flags & 0x04 != 0
    signCount = try r.raw(4).reduce(0) { $0 << 8 | UInt32($1) }
    // A credential cannot be backed up unless it is eligible for backup.
    guard flags & 0x18 != 0x10 else { throw .invalid("backup flags") }
    if flags & 0x40 != 0 {
      _ = try r.raw(16)
      let length = try r.raw(2).reduce(0) { $0 << 8 | Int($1) }
      guard (1...Self.credentialIDMax).contains(length) else { throw .invalid("credential id") }
      credential = (try r.raw(length), try Self.publicKey(CBOR(reading: &r)))
    }
    if flags & 0x80 != 0 { _ = try CBOR(reading: &r) }
    try r.finish()
  }

  /// Parses the data inside a registration's attestation object.
  init(attestation: [UInt8]) throws(WireError) {
    guard let bytes = try CBOR(attestation)[.text("authData")]?.bytes else {
      throw .invalid("attestation object")
    }
    try self.init(bytes)
  }

  /// Converts a COSE key (RFC 9053, RFC 8230).
  private static func publicKey(_ key: CBOR) throws(WireError) -> [UInt8] {
    func part(_ label: Int64) -> [UInt8] { key[.integer(label)]?.bytes ?? [] }
    var der: [UInt8] = []
    // The labels are the key type, the algorithm and the curve.
    switch (key[.integer(1)], key[.integer(3)], key[.integer(-1)]) {
    case (.integer(2), .integer(-7), .integer(1))
    where part(-2).count == 32 && part(-3).count == 32:
      der = DER.p256Key(x: part(-2), y: part(-3))
    case (.integer(1), .integer(-8), .integer(6)) where part(-2).count == 32:
      der = DER.ed25519Key(part(-2))
    case (.integer(3), .integer(-257), _):
      let (modulus, exponent) = (part(-1).drop { $0 == 0 }, part(-2).drop { $0 == 0 })
      // Limiting the sizes bounds the time of a verification.
      if (256...512).contains(modulus.count), (1...4).contains(exponent.count), exponent != [1] {
        der = DER.rsaKey(modulus: modulus, exponent: exponent)
      }
    default: break
    }
    guard ParsedKey(der) != nil else {
      ERR_clear_error()
      throw .invalid("public key")
    }
    return der
  }
}
