// DER: encodes raw public keys and signatures in the form that libcrypto parses (RFC 3279, RFC 5480, RFC 8410).
//
// Not here: parsing and verifying (ParsedKey).

/// The Distinguished Encoding Rules of ASN.1, as far as public keys need them.
enum DER {
  private static let rsaIdentifier: [UInt8] = [
    0x30, 0x0D, 0x06, 0x09, 0x2A, 0x86, 0x48, 0x86, 0xF7, 0x0D, 0x01, 0x01, 0x01, 0x05, 0x00,
  ]
  private static let p256Identifier: [UInt8] = [
    0x30, 0x13, 0x06, 0x07, 0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x02, 0x01, 0x06, 0x08, 0x2A, 0x86, 0x48,
    0xCE, 0x3D, 0x03, 0x01, 0x07,
  ]
  private static let ed25519Identifier: [UInt8] = [0x30, 0x05, 0x06, 0x03, 0x2B, 0x65, 0x70]

  /// Returns the SubjectPublicKeyInfo of an RSA key.
  static func rsaKey(modulus: ArraySlice<UInt8>, exponent: ArraySlice<UInt8>) -> [UInt8] {
    key(rsaIdentifier, pair(modulus, exponent))
  }

  /// Returns the SubjectPublicKeyInfo of a P-256 key. Each coordinate has at most 32 bytes.
  static func p256Key(x: [UInt8], y: [UInt8]) -> [UInt8] {
    key(p256Identifier, [4] + [x, y].flatMap { [UInt8](repeating: 0, count: 32 - $0.count) + $0 })
  }

  /// Returns the SubjectPublicKeyInfo of an Ed25519 key.
  static func ed25519Key(_ point: [UInt8]) -> [UInt8] { key(ed25519Identifier, point) }

  /// Returns a sequence of two unsigned big-endian integers.
  static func pair(_ first: ArraySlice<UInt8>, _ second: ArraySlice<UInt8>) -> [UInt8] {
    element(0x30, integer(first) + integer(second))
  }

  private static func key(_ identifier: [UInt8], _ bits: [UInt8]) -> [UInt8] {
    element(0x30, identifier + element(0x03, [0] + bits))
  }

  /// Encodes an element of less than 65,536 bytes.
  private static func element(_ tag: UInt8, _ content: [UInt8]) -> [UInt8] {
    let (high, low) = (UInt8(content.count >> 8), UInt8(content.count & 0xFF))
    let length: [UInt8] = high > 0 ? [0x82, high, low] : low > 0x7F ? [0x81, low] : [low]
    return [tag] + length + content
  }

  private static func integer(_ bytes: ArraySlice<UInt8>) -> [UInt8] {
    let digits = Array(bytes.drop { $0 == 0 })
    return element(0x02, (digits.first ?? 0x80) > 0x7F ? [0] + digits : digits)
  }
}
