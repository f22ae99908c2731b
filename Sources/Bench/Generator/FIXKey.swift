// FIXKey: an account's Ed25519 API key, which a FIX logon requires.
//
// Invariant: the private key exists only in this process.

import COpenSSL
import Support
import Wire

struct FIXKey {
  /// The DER prefix of an Ed25519 SubjectPublicKeyInfo (RFC 8410).
  private static let publicKeyPrefix: [UInt8] = [
    0x30, 0x2A, 0x30, 0x05, 0x06, 0x03, 0x2B, 0x65, 0x70, 0x03, 0x21, 0x00,
  ]

  let apiKey: String
  private let seed: [UInt8]

  /// Generates a key pair and registers its public key for the account.
  static func create(for account: String, on cluster: Cluster) throws(BenchError) -> FIXKey {
    let seed = Random.bytes(32)
    let publicKey = withKey(seed, outputSize: 32) { EVP_PKEY_get_raw_public_key($0, &$1, &$2) == 1 }
    let text = Base64.encode(publicKeyPrefix + publicKey)
    let created = try cluster.admin(
      "POST", "/admin/v1/keys", #"{"account":"\#(account)","publicKey":"\#(text)"}"#)
    guard let apiKey = created["apiKey"]?.text else {
      throw BenchError("the node returned no API key for account \(account)")
    }
    return FIXKey(apiKey: apiKey, seed: seed)
  }

  /// Returns the signature of `message` in Base64.
  func sign(_ message: [UInt8]) -> String {
    let signature = Self.withKey(seed, outputSize: 64) { key, output, size in
      let context = EVP_MD_CTX_new()
      defer { EVP_MD_CTX_free(context) }
      return EVP_DigestSignInit(context, nil, nil, nil, key) == 1
        && EVP_DigestSign(context, &output, &size, message, message.count) == 1
    }
    return Base64.encode(signature)
  }

  private static func withKey(
    _ seed: [UInt8], outputSize: Int, fill: (OpaquePointer?, inout [UInt8], inout Int) -> Bool
  ) -> [UInt8] {
    let key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nil, seed, seed.count)
    defer { EVP_PKEY_free(key) }
    var (output, size) = ([UInt8](repeating: 0, count: outputSize), outputSize)
    let isFilled = key != nil && fill(key, &output, &size)
    precondition(isFilled && size == outputSize, "OpenSSL must support Ed25519")
    return output
  }
}
