// SecretBox: encrypts API secrets (AES-256-GCM) for the replicated state, with a key that only the
// nodes hold.
//
// Format: version 2, cluster secret fingerprint (4 bytes), nonce (12 bytes), ciphertext, tag (16
// bytes). Version 1, used by older releases and per-user keys, has no fingerprint, so every key is
// tried.
// Invariants: plaintext secrets never leave the gateway; the cache of decrypted keys is bounded.
// Not here: loading the cluster secret (Node).

import COpenSSL
import Schema
import Support
import Synchronization
import Wire

/// Encrypts and decrypts secrets. Shared by all event loops.
public final class SecretBox: Sendable {
  private static let nonceCount = 12
  private static let tagCount = 16
  /// The number of bytes that encryption adds to a value without a fingerprint.
  static let overhead = 1 + nonceCount + tagCount
  private static let keysMax = 65_536

  private let keys: [[UInt8]]
  /// The source of `keys`; `nil` for a single fixed key.
  private let secrets: ClusterSecrets?
  /// Public keys are not secret, but are cached in the same way.
  package let publicKeys = PublicKeys()
  /// Decrypted keys, by the end of their authentication tag, which is cheaper to hash than all bytes.
  private let signers = Mutex<[UInt64: Signer]>([:])

  private final class Signer: Sendable {
    let sealed: [UInt8]
    let key: HMACKey

    init(_ sealed: [UInt8], _ key: HMACKey) { (self.sealed, self.key) = (sealed, key) }
  }

  /// Derives a fixed encryption key from `clusterKey`, which must have at least 16 bytes.
  public init(clusterKey: [UInt8]) {
    keys = [Self.key(from: clusterKey)]
    secrets = nil
  }

  /// Derives a key for `purpose` from each cluster secret.
  public init(_ secrets: ClusterSecrets, for purpose: String) {
    keys = secrets.keys(for: purpose).map(Self.key)
    self.secrets = secrets
  }

  private static func key(from known: [UInt8]) -> [UInt8] {
    precondition(known.count >= 16, "a cluster key has at least 16 bytes")
    var hash = SHA256()
    hash.update("castle secret box 1".utf8)
    hash.update(known)
    return hash.finish()
  }

  /// Encrypts `secret` with a random nonce. If `isKept`, the result may have to survive a rotation, and
  /// includes the cluster secret's fingerprint. A command that stores the result checks its size.
  public func seal(_ secret: [UInt8], isKept: Bool = true) -> [UInt8] {
    let nonce = Random.bytes(Self.nonceCount)
    let index = secrets?.currentIndex ?? 0
    guard let sealed = Self.encrypt(secret, key: keys[index], nonce: nonce) else {
      preconditionFailure("libcrypto has no AES-256-GCM")
    }
    guard isKept, let name = secrets?.names[index] else { return [1] + nonce + sealed }
    return [2] + withUnsafeBytes(of: name.value.bigEndian) { Array($0) } + nonce + sealed
  }

  /// Decrypts `sealed`. Returns `nil` if it was modified or encrypted with an unknown key.
  public func open(_ sealed: [UInt8]) -> [UInt8]? {
    let start = sealed.first == 2 ? 1 + SecretName.bytes : 1
    guard sealed.count >= start + Self.nonceCount + Self.tagCount, (1...2).contains(sealed[0])
    else { return nil }
    let nonce = Array(sealed[start..<start + Self.nonceCount])
    let tag = Array(sealed.suffix(Self.tagCount))
    let text = Array(sealed[(start + Self.nonceCount)..<(sealed.count - Self.tagCount)])
    let name = SecretName(in: sealed)
    for (index, key) in keys.enumerated() where name == nil || name == secrets?.names[index] {
      if let plain = Self.decrypt(text, tag: tag, key: key, nonce: nonce) { return plain }
    }
    return nil
  }

  /// Re-encrypts a value with the current secret if necessary. Returns `nil` if decryption fails.
  package func renewed(_ sealed: [UInt8]) -> [UInt8]? {
    if let secrets, SecretName(in: sealed) == secrets.names[secrets.currentIndex] { return sealed }
    return open(sealed).map { seal($0) }
  }

  /// Returns the cached HMAC key for an encrypted secret, or `nil` if decryption fails.
  ///
  /// - Complexity: about 0.1 us when cached, 10 us otherwise.
  public func signer(_ sealed: [UInt8]) -> HMACKey? {
    let tag = sealed.suffix(8).reduce(0) { $0 << 8 | UInt64($1) }
    if let known = signers.withLock({ $0[tag] }), known.sealed == sealed { return known.key }
    guard let secret = open(sealed) else { return nil }
    let signer = HMACKey(secret: secret)
    signers.withLock { cache in
      if cache.count >= Self.keysMax { cache.removeAll() }
      cache[tag] = Signer(sealed, signer)
    }
    return signer
  }

  private static func encrypt(_ text: [UInt8], key: [UInt8], nonce: [UInt8]) -> [UInt8]? {
    guard let context = EVP_CIPHER_CTX_new() else { return nil }
    defer { EVP_CIPHER_CTX_free(context) }
    var out = [UInt8](repeating: 0, count: text.count + tagCount)
    var count: Int32 = 0
    var last: Int32 = 0
    guard EVP_EncryptInit_ex2(context, EVP_aes_256_gcm(), key, nonce, nil) == 1,
      EVP_EncryptUpdate(context, &out, &count, text, Int32(text.count)) == 1
    else { return nil }
    let done = out.withUnsafeMutableBufferPointer { p -> Bool in
      guard let base = p.baseAddress else { return false }
      return EVP_EncryptFinal_ex(context, base + Int(count), &last) == 1
        && EVP_CIPHER_CTX_ctrl(
          context, EVP_CTRL_AEAD_GET_TAG, Int32(tagCount), base + text.count) == 1
    }
    return done ? out : nil
  }

  private static func decrypt(
    _ text: [UInt8], tag: [UInt8], key: [UInt8], nonce: [UInt8]
  ) -> [UInt8]? {
    guard let context = EVP_CIPHER_CTX_new() else { return nil }
    defer { EVP_CIPHER_CTX_free(context) }
    var tag = tag
    var out = [UInt8](repeating: 0, count: text.count + 16)
    var count: Int32 = 0
    var last: Int32 = 0
    guard EVP_DecryptInit_ex2(context, EVP_aes_256_gcm(), key, nonce, nil) == 1,
      EVP_DecryptUpdate(context, &out, &count, text, Int32(text.count)) == 1,
      EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, Int32(tag.count), &tag) == 1
    else { return nil }
    let end = Int(count)
    let done = out.withUnsafeMutableBufferPointer { p -> Bool in
      guard let base = p.baseAddress else { return false }
      return EVP_DecryptFinal_ex(context, base + end, &last) == 1
    }
    return done ? Array(out[..<text.count]) : nil
  }
}
