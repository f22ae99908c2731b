// ExtendedKey: private keys of BIP 32, and their signatures.
//
// Invariant: libsecp256k1 does all arithmetic on the curve.

import COpenSSL
import CSecp256k1
import Support

/// A private key with the chain code from which its children derive.
struct ExtendedKey {
  /// Added to an index for hardened derivation.
  static let hardened: UInt32 = 1 << 31

  nonisolated(unsafe) private static let context: OpaquePointer = {  // Read-only once created.
    guard let context = secp256k1_context_create(UInt32(SECP256K1_CONTEXT_SIGN)),
      secp256k1_context_randomize(context, Random.bytes(32)) == 1
    else { preconditionFailure("cannot initialise libsecp256k1") }
    return context
  }()

  private let secret: [UInt8]
  private let chainCode: [UInt8]
  /// The public key's x and y coordinates.
  private let point: [UInt8]

  init(seed: [UInt8]) {
    let digest = Self.hmac(key: Array("Bitcoin seed".utf8), seed)
    self.init(secret: Array(digest[..<32]), chainCode: Array(digest[32...]))
  }

  init(secret: [UInt8], chainCode: [UInt8]) {
    var (key, bytes, count) = (secp256k1_pubkey(), [UInt8](repeating: 0, count: 65), 65)
    Self.check(secp256k1_ec_pubkey_create(Self.context, &key, secret))
    secp256k1_ec_pubkey_serialize(
      Self.context, &bytes, &count, &key, UInt32(SECP256K1_EC_UNCOMPRESSED))
    (self.secret, self.chainCode, point) = (secret, chainCode, Array(bytes[1...]))
  }

  var compressedPublicKey: [UInt8] { [2 + point[63] & 1] + point[..<32] }
  var address: EthereumAddress { EthereumAddress(last20: Keccak256.of(point)) }

  func child(_ index: UInt32) -> ExtendedKey {
    let parent = index >= Self.hardened ? [0] + secret : compressedPublicKey
    let digest = Self.hmac(
      key: chainCode, parent + withUnsafeBytes(of: index.bigEndian, Array.init))
    var sum = secret
    Self.check(secp256k1_ec_seckey_tweak_add(Self.context, &sum, digest))
    return ExtendedKey(secret: sum, chainCode: Array(digest[32...]))
  }

  /// Signs a 32-byte hash. The signature is deterministic (RFC 6979), and has the low `s` that EIP-2 requires.
  func sign(_ hash: [UInt8]) -> (parity: Int32, r: [UInt8], s: [UInt8]) {
    var signature = secp256k1_ecdsa_recoverable_signature()
    var (bytes, parity) = ([UInt8](repeating: 0, count: 64), Int32(0))
    Self.check(secp256k1_ecdsa_sign_recoverable(Self.context, &signature, hash, secret, nil, nil))
    secp256k1_ecdsa_recoverable_signature_serialize_compact(
      Self.context, &bytes, &parity, &signature)
    return (parity, Array(bytes[..<32]), Array(bytes[32...]))
  }

  /// A derived key is invalid with a probability below 2^-127.
  private static func check(_ status: Int32) { precondition(status == 1, "invalid private key") }

  private static func hmac(key: [UInt8], _ message: [UInt8]) -> [UInt8] {
    var digest = [UInt8](repeating: 0, count: 64)
    let isDone =
      HMAC(EVP_sha512(), key, Int32(key.count), message, message.count, &digest, nil) != nil
    precondition(isDone, "OpenSSL cannot compute HMAC-SHA512")
    return digest
  }
}
