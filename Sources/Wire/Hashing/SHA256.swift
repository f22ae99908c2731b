// SHA256: SHA-256 digests from libcrypto, and HMAC with precomputed key states.
//
// Invariant: a precomputed state is copied but never modified, so threads can share it.
// Not here: which bytes are signed, and encrypting secrets at rest (Gateway/Auth).

import COpenSSL

/// An incremental SHA-256 hasher.
public struct SHA256: Sendable {
  private var state = SHA256_CTX()

  public init() { SHA256_Init(&state) }

  /// Adds `bytes` to the hash. This overload avoids the cost of generics on the request path.
  public mutating func update(_ bytes: ArraySlice<UInt8>) {
    bytes.withUnsafeBytes { _ = SHA256_Update(&state, $0.baseAddress, $0.count) }
  }

  /// Adds the UTF-8 bytes of `text` to the hash.
  package mutating func update(text: String) {
    var text = text
    text.withUTF8 { _ = SHA256_Update(&state, $0.baseAddress, $0.count) }
  }

  /// Adds `bytes` to the hash.
  public mutating func update(_ bytes: some Sequence<UInt8>) {
    let done: Void? = bytes.withContiguousStorageIfAvailable {
      SHA256_Update(&state, $0.baseAddress, $0.count)
    }
    if done == nil {
      let copy = Array(bytes)
      SHA256_Update(&state, copy, copy.count)
    }
  }

  /// Adds a big-endian integer to the hash.
  package mutating func update(_ value: UInt64) {
    withUnsafeBytes(of: value.bigEndian) { _ = SHA256_Update(&state, $0.baseAddress, $0.count) }
  }

  /// Returns the 32-byte digest of the input so far.
  public func finish() -> [UInt8] { withDigest { Array($0) } }

  /// Calls `body` with the digest of the input so far, without allocating.
  @inline(__always)
  package func withDigest<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
    var copy = state
    var digest: (UInt64, UInt64, UInt64, UInt64) = (0, 0, 0, 0)
    return withUnsafeMutableBytes(of: &digest) {
      SHA256_Final($0.baseAddress?.assumingMemoryBound(to: UInt8.self), &copy)
      return body(UnsafeRawBufferPointer($0))
    }
  }

  fileprivate mutating func update(digestOf other: SHA256) {
    other.withDigest { _ = SHA256_Update(&state, $0.baseAddress, $0.count) }
  }

  /// Returns the digest of `bytes`.
  public static func of(_ bytes: some Sequence<UInt8>) -> [UInt8] {
    var hash = SHA256()
    hash.update(bytes)
    return hash.finish()
  }
}

/// An HMAC-SHA256 key (RFC 2104), stored as the inner and outer hash states after the key block.
public struct HMACKey: Sendable {
  private let inner: SHA256
  private let outer: SHA256

  public init(secret: [UInt8]) {
    var block = secret.count > 64 ? SHA256.of(secret) : secret
    block.append(contentsOf: [UInt8](repeating: 0, count: 64 - block.count))
    var inner = SHA256()
    inner.update(block.map { $0 ^ 0x36 })
    var outer = SHA256()
    outer.update(block.map { $0 ^ 0x5C })
    self.inner = inner
    self.outer = outer
  }

  /// Returns the 32-byte HMAC of the concatenated `parts`.
  public func sign(_ parts: ArraySlice<UInt8>...) -> [UInt8] { sign(parts) }

  package func sign(_ parts: [ArraySlice<UInt8>]) -> [UInt8] {
    hasher { for part in parts { $0.update(part) } }.finish()
  }

  /// Returns whether `hex` (upper or lower case) is the HMAC of `text`. The comparison runs in
  /// constant time.
  package func verifies(hex: ArraySlice<UInt8>, _ text: ArraySlice<UInt8>) -> Bool {
    guard hex.count == 64 else { return false }
    return withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 32) { claimed in
      hex.withUnsafeBufferPointer { Hex.decode($0, into: claimed) }
        && hasher { $0.update(text) }.withDigest {
          CRYPTO_memcmp(claimed.baseAddress, $0.baseAddress, $0.count) == 0
        }
    }
  }

  /// Returns the outer hash, whose digest is the HMAC of the bytes that `add` hashes.
  @inline(__always) private func hasher(_ add: (inout SHA256) -> Void) -> SHA256 {
    var inner = self.inner
    add(&inner)
    var outer = self.outer
    outer.update(digestOf: inner)
    return outer
  }
}

/// Constant-time comparison, which protects secrets from timing attacks.
public enum ConstantTime {
  /// Returns whether `a` and `b` are equal. The running time depends only on their lengths.
  public static func equal(_ a: [UInt8], _ b: [UInt8]) -> Bool {
    a.count == b.count && CRYPTO_memcmp(a, b, a.count) == 0
  }

  /// Like `equal`, for borrowed bytes. It compares whole words, which is several times faster.
  package static func equal(_ a: UnsafeRawBufferPointer, _ b: UnsafeRawBufferPointer) -> Bool {
    guard a.count == b.count else { return false }
    let words = a.count & ~7
    var differences: UInt64 = 0
    for at in stride(from: 0, to: words, by: 8) {
      differences |=
        a.loadUnaligned(fromByteOffset: at, as: UInt64.self)
        ^ b.loadUnaligned(fromByteOffset: at, as: UInt64.self)
    }
    for at in words..<a.count { differences |= UInt64(a[at] ^ b[at]) }
    return differences == 0
  }
}
