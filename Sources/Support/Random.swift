// Random: random bytes from libcrypto, for ids and secrets.
//
// Not here: randomness in the replicated state (there is none).

import COpenSSL
import Synchronization
import Wire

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

  /// Calls `body` with `count` random bytes from a stock in memory, because a call to libcrypto takes over a
  /// microsecond. Use it for ids, never for secrets.
  package static func withIDBytes<Result: Sendable>(
    _ count: Int, _ body: (UnsafeRawBufferPointer) -> Result
  ) -> Result {
    stock.withLock { stock in
      if stock.left < count {
        stock.bytes = bytes(max(count, 4096))
        stock.left = stock.bytes.count
      }
      stock.left -= count
      let taken = stock.left..<stock.left + count
      return stock.bytes.withUnsafeBytes { body(UnsafeRawBufferPointer(rebasing: $0[taken])) }
    }
  }

  private static let stock = Mutex<(bytes: [UInt8], left: Int)>(([], 0))

  /// Returns `count` characters chosen uniformly from `[A-Za-z0-9]`.
  public static func alphanumeric(_ count: Int) -> String {
    String(decoding: letters(count), as: UTF8.self)
  }

  /// A random integer.
  public static func u64() -> UInt64 { bytes(8).reduce(0) { $0 << 8 | UInt64($1) } }

  /// Like `alphanumeric`, but returns bytes.
  public static func letters(_ count: Int) -> [UInt8] {
    Packer.bytes(count) { packer in
      while packer.count < count {
        bytes(count).withUnsafeBytes { packer.letters($0, upTo: count) }
      }
    }
  }

  /// Appends `count` letters like `letters`, but from the stock for ids.
  package static func idLetters(_ count: Int, into packer: inout Packer) {
    let end = packer.count + count
    while packer.count < end { withIDBytes(end - packer.count) { packer.letters($0, upTo: end) } }
  }
}

extension Packer {
  /// Appends a letter or digit for each usable random byte, until the packer holds `end` bytes.
  fileprivate mutating func letters(_ random: UnsafeRawBufferPointer, upTo end: Int) {
    let alphabet: StaticString = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
    // Discard bytes of 248 (62 * 4) and above, which would bias the result.
    for byte in random where byte < 248 && count < end { u8(alphabet.utf8Start[Int(byte % 62)]) }
  }
}
