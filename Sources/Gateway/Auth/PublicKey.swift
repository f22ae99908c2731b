// PublicKey: parses Ed25519 and RSA public keys and verifies signatures.
//
// Invariants: errors never quote the rejected input; verification never runs on an event loop,
// because it takes 0.03 to 0.15 ms, and twice that on a key's first use.
// Not here: HMAC (SHA256), selecting the signed bytes (SignedBytes).

import COpenSSL
import Schema
import Support
import Synchronization
import Wire

/// A public key that verifies request signatures.
public struct PublicKey: Hashable, Sendable {
  /// The signature algorithm: Ed25519 or RSA, never `.hmac`.
  public let kind: KeyKind
  /// The key as a DER-encoded SubjectPublicKeyInfo.
  public let der: [UInt8]
  /// The key in a form that `init(text:)` accepts.
  public var text: String { Base64.encode(der) }

  /// The reason a public key was rejected.
  public struct ParseError: Error, Sendable { public let reason: String }

  private static let begin = Array("-----BEGIN ".utf8)
  private static let dashes = Array("-----".utf8)
  /// The maximum size of a key's text in bytes, enough for a 4096-bit RSA key with surrounding
  /// text.
  public static let textMax = 16_384

  /// Parses PEM as written by `openssl pkey -pubout`, or its Base64 body alone. Accepts any line
  /// endings and surrounding white space.
  public init(text: [UInt8]) throws(ParseError) {
    guard text.count <= Self.textMax else {
      throw ParseError(reason: "is too long for a public key")
    }
    let plain = (try? PlainText(text))?.bytes ?? []
    let words = PlainText.trimmed(String(decoding: plain, as: UTF8.self)).uppercased()
    if words.contains("PRIVATE") {
      throw ParseError(
        reason: "contains a private key, which must stay secret; 'openssl pkey -in FILE -pubout' "
          + "prints the public key")
    }
    if words.contains("BEGIN RSA PUBLIC KEY") {
      throw ParseError(
        reason:
          "is in PKCS#1 format; convert it with 'openssl rsa -RSAPublicKey_in -in FILE -pubout'")
    }
    if words.hasPrefix("SSH-") {
      throw ParseError(
        reason: "is in SSH format; convert an RSA key with 'ssh-keygen -e -m PKCS8 -f FILE'")
    }
    try self.init(der: Base64.decode(Self.body(plain)) ?? [])
  }

  /// Returns the text between the PEM markers, or all of it if there are none.
  private static func body(_ text: [UInt8]) -> ArraySlice<UInt8> {
    guard let start = text.firstRange(of: begin) else { return text[...] }
    var rest = text[start.upperBound...]
    guard let head = rest.firstRange(of: dashes) else { return [] }
    rest = rest[head.upperBound...]
    return rest[..<(rest.firstRange(of: dashes)?.lowerBound ?? rest.endIndex)]
  }

  private init(der: [UInt8]) throws(ParseError) {
    guard let key = ParsedKey(der) else {
      throw ParseError(reason: "contains no public key in PEM format")
    }
    switch EVP_PKEY_get_base_id(key.pointer) {
    case EVP_PKEY_ED25519: kind = .ed25519
    case EVP_PKEY_RSA:
      let bits = EVP_PKEY_get_bits(key.pointer)
      guard (2048...4096).contains(bits) else {
        throw ParseError(reason: "is an RSA key of \(bits) bits; it must have 2048 to 4096")
      }
      kind = .rsa
    default: throw ParseError(reason: "is neither an Ed25519 key nor an RSA key")
    }
    // Re-encode the key so that its stored form is canonical.
    self.der = key.der
    guard !self.der.isEmpty, self.der.count <= CommandCodec.Limit.publicKey else {
      throw ParseError(reason: "is an RSA key with an exponent that is too long")
    }
  }
}

/// A signature with the key and message needed to verify it.
public struct PublicSignature: Sendable {
  let keys: PublicKeys
  package let kind: KeyKind
  package let publicKey: [UInt8]
  package let message: [UInt8]
  package let signature: [UInt8]

  /// Decodes `sent`, which is Base64 and may be percent-encoded. Fails if it is malformed.
  package init?(
    _ sent: ArraySlice<UInt8>, over bytes: SignedBytes, by terms: KeyTerms, _ keys: PublicKeys
  ) {
    guard let signature = Self.unescaped(sent).flatMap(Base64.decode) else { return nil }
    self.init(
      keys: keys, kind: terms.kind, publicKey: terms.publicKey,
      message: Array(bytes.text), signature: signature)
  }

  init(
    keys: PublicKeys, kind: KeyKind, publicKey: [UInt8], message: [UInt8], signature: [UInt8]
  ) {
    self.keys = keys
    self.kind = kind
    self.publicKey = publicKey
    self.message = message
    self.signature = signature
  }

  /// Percent-decodes the text but keeps `+`, a Base64 character that many clients do not escape.
  private static func unescaped(_ text: ArraySlice<UInt8>) -> [UInt8]? {
    var bytes: [UInt8] = []
    var rest = text
    while let byte = rest.popFirst() {
      guard byte == UInt8(ascii: "%") else {
        bytes.append(byte)
        continue
      }
      guard let high = rest.popFirst().flatMap(Hex.value),
        let low = rest.popFirst().flatMap(Hex.value)
      else { return nil }
      bytes.append(high << 4 | low)
    }
    return bytes
  }

  /// Returns whether the signature is valid. Do not call this on an event loop.
  public func isValid() -> Bool {
    keys.open(publicKey)?.verifies(signature, over: message) ?? false
  }
}

/// A cache of parsed keys. Parsing a key costs more than verifying a signature.
package final class PublicKeys: Sendable {
  private static let keysMax = 4096
  private let parsed = Mutex<[[UInt8]: ParsedKey]>([:])

  fileprivate func open(_ der: [UInt8]) -> ParsedKey? {
    if let known = parsed.withLock({ $0[der] }) { return known }
    guard let key = ParsedKey(der) else { return nil }
    parsed.withLock { cache in
      if cache.count >= Self.keysMax { cache.removeAll() }
      cache[der] = key
    }
    return key
  }
}

/// A key parsed by libcrypto.
final class ParsedKey: @unchecked Sendable {  // libcrypto keys are thread-safe
  let pointer: OpaquePointer

  /// Returns whether the signature is valid: Ed25519, or SHA-256 with RSA PKCS#1 or ECDSA.
  func verifies(_ signature: [UInt8], over message: [UInt8]) -> Bool {
    guard let context = EVP_MD_CTX_new() else { return false }
    defer { EVP_MD_CTX_free(context) }
    // Ed25519 has a built-in digest.
    let digest = EVP_PKEY_get_base_id(pointer) == EVP_PKEY_ED25519 ? nil : EVP_sha256()
    if EVP_DigestVerifyInit(context, nil, digest, nil, pointer) == 1,
      EVP_DigestVerify(context, signature, signature.count, message, message.count) == 1
    {
      return true
    }
    // TLS on the same thread would otherwise find this error in libcrypto's queue.
    ERR_clear_error()
    return false
  }

  init?(_ der: [UInt8]) {
    let key = der.withUnsafeBufferPointer { bytes -> OpaquePointer? in
      var at = bytes.baseAddress
      guard let key = d2i_PUBKEY(nil, &at, bytes.count) else { return nil }
      if at == bytes.baseAddress.map({ $0 + bytes.count }) { return key }
      EVP_PKEY_free(key)
      return nil
    }
    ERR_clear_error()
    guard let key else { return nil }
    pointer = key
  }

  deinit { EVP_PKEY_free(pointer) }

  var der: [UInt8] {
    let count = Int(i2d_PUBKEY(pointer, nil))
    guard count > 0 else { return [] }
    return [UInt8](unsafeUninitializedCapacity: count) { buffer, initialized in
      var at = buffer.baseAddress
      initialized = max(0, Int(i2d_PUBKEY(pointer, &at)))
    }
  }
}
