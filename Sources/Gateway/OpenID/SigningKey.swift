// SigningKey: a provider's public key from its JSON Web Key Set (RFC 7517), and the verification of its signatures.
//
// Invariant: only asymmetric algorithms exist here, so neither `none` nor an HMAC over a public key can be accepted.
// Not here: the token's format and claims (IDToken), fetching keys (OpenIDClient).

import COpenSSL
import Support

/// The signature algorithms that an ID token may use (RFC 7518).
enum SigningAlgorithm: String, Sendable {
  case rs256 = "RS256"
  case ps256 = "PS256"
  case es256 = "ES256"
}

/// An RSA key of 2048 to 8192 bits, or a P-256 key.
struct SigningKey: Sendable {
  private static let countMax = 64

  private let id: String?
  private let algorithms: [SigningAlgorithm]
  private let key: ParsedKey

  /// Returns the usable keys of a key set. Keys of other types and encryption keys are skipped.
  static func all(in set: JSONValue) -> [SigningKey] {
    (set["keys"]?.elements ?? []).prefix(countMax).compactMap { SigningKey($0) }
  }

  private init?(_ json: JSONValue) {
    func number(_ name: String) -> [UInt8] {
      // Some providers add the padding that RFC 7515 omits.
      json[name]?.text.flatMap { Base64URL.decode($0.prefix { $0 != "=" }) } ?? []
    }
    let (der, possible): ([UInt8], [SigningAlgorithm])
    switch json["kty"]?.text {
    case "RSA":
      let (modulus, exponent) = (number("n").drop { $0 == 0 }, number("e").drop { $0 == 0 })
      guard (256...1_024).contains(modulus.count), (1...8).contains(exponent.count) else {
        return nil
      }
      (der, possible) = (DER.rsaKey(modulus: modulus, exponent: exponent), [.rs256, .ps256])
    case "EC" where json["crv"]?.text == "P-256":
      let (x, y) = (number("x"), number("y"))
      guard x.count <= 32, y.count <= 32 else { return nil }
      (der, possible) = (DER.p256Key(x: x, y: y), [.es256])
    default: return nil
    }
    guard json["use"]?.text ?? "sig" == "sig",
      let key = ParsedKey(der)
    else { return nil }
    self.key = key
    id = json["kid"]?.text
    let declared = json["alg"]?.text
    algorithms = possible.filter { declared == nil || declared == $0.rawValue }
  }

  /// Returns whether this key signed `token`.
  func hasSigned(_ token: IDToken) -> Bool {
    guard algorithms.contains(token.algorithm),
      token.keyID == nil || id == nil || token.keyID == id,
      let context = EVP_MD_CTX_new()
    else { return false }
    defer {
      EVP_MD_CTX_free(context)
      ERR_clear_error()
    }
    var options: OpaquePointer?
    guard EVP_DigestVerifyInit(context, &options, EVP_sha256(), nil, key.pointer) == 1 else {
      return false
    }
    var signature = token.signature
    switch token.algorithm {
    case .rs256: break
    case .ps256:
      guard EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) > 0,
        EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) > 0
      else { return false }
    case .es256:
      // JWS concatenates r and s, but libcrypto expects DER.
      guard signature.count == 64 else { return false }
      signature = DER.pair(signature[..<32], signature[32...])
    }
    return EVP_DigestVerify(context, signature, signature.count, token.signed, token.signed.count)
      == 1
  }
}
