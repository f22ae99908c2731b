// Gzip: in-memory gzip compression and decompression using the system's zlib.
//
// Not here: deciding which data to compress.

import CGzip

/// Compresses and decompresses byte arrays.
public enum Gzip {
  /// Compresses `plain` to gzip (RFC 1952), even if the result is larger than the input. `effort`
  /// ranges from 1 (fastest) to 9 (smallest).
  public static func compress(_ plain: [UInt8], effort: Int32) -> [UInt8] {
    // Incompressible data grows by five bytes per 16 KiB, plus the header and trailer.
    let capacity = plain.count + plain.count >> 10 + 64
    let compressed = [UInt8](unsafeUninitializedCapacity: capacity) { bytes, count in
      count = cg_compress(plain, plain.count, bytes.baseAddress, capacity, effort)
    }
    precondition(!compressed.isEmpty, "gzip compression failed")
    return compressed
  }

  /// Decompresses `bytes`. Returns `nil` unless they are exactly one gzip member that expands to at
  /// most `bytesMax` bytes.
  public static func expand(_ bytes: [UInt8], bytesMax: Int) -> [UInt8]? {
    guard bytes.count >= 18 else { return nil }
    // The last four bytes hold the uncompressed size.
    let size = bytes.suffix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
    guard size <= bytesMax else { return nil }
    var isComplete = false
    let plain = [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
      isComplete = cg_expand(bytes, bytes.count, buffer.baseAddress, size) == 1
      count = isComplete ? size : 0
    }
    return isComplete ? plain : nil
  }
}
