// Random: random bytes from libcrypto, for ids and secrets.
//
// Not here: randomness in the replicated state (there is none).

import COpenSSL
import Synchronization

/// Cryptographic randomness.
public enum Random {
  /// Returns `count` random bytes. Traps if the generator fails, to avoid weak secrets.
  public static func bytes(_ count: Int) -> [UInt8] {
    guard count > 0 else { return [] }
    return [UInt8](unsafeUninitializedCapacity: count) { buffer, initialized in
      let done = RAND_bytes(buffer.baseAddress, Int32(count))
      precondition(done == 1, "RAND_bytes failed")
      initialized = count
    }
  }

  /// Like `bytes`, but from a stock in memory, because a call to libcrypto takes over a microsecond.
  /// Use it for ids, never for secrets.
  public static func idBytes(_ count: Int) -> [UInt8] {
    stock.withLock { stock in
      if stock.count < count { stock = bytes(max(count, 4096)) }
      defer { stock.removeLast(count) }
      return Array(stock.suffix(count))
    }
  }

  private static let stock = Mutex<[UInt8]>([])

  /// Returns `count` characters chosen uniformly from `[A-Za-z0-9]`.
  public static func alphanumeric(_ count: Int) -> String {
    String(decoding: letters(count), as: UTF8.self)
  }

  /// A random integer.
  public static func u64() -> UInt64 { bytes(8).reduce(0) { $0 << 8 | UInt64($1) } }

  /// Like `alphanumeric`, but returns bytes.
  public static func letters(_ count: Int, from bytes: (Int) -> [UInt8] = bytes) -> [UInt8] {
    var letters: [UInt8] = []
    letters.reserveCapacity(count)
    while letters.count < count {
      // Discard bytes of 248 (62 * 4) and above, which would bias the result.
      for byte in bytes(count + count / 8 + 1) where byte < 248 && letters.count < count {
        letters.append(alphabet[Int(byte % 62)])
      }
    }
    return letters
  }

  private static let alphabet = Array(
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789".utf8)
}
