// NumberTests: numbers round-trip and use the minimum number of bytes.
// Not here: layouts built from them (tested with the module that owns each layout).

import Testing

@testable import Wire

@Suite struct NumberTests {
  // Values around each power of two, where the encoded length may change.
  private static let edges: [UInt64] =
    [0, .max]
    + (0..<64).flatMap { shift -> [UInt64] in
      let power: UInt64 = 1 << UInt64(shift)
      return [power &- 1, power, power &+ 1]
    }

  private static func bytesNeeded(_ value: UInt64) -> Int {
    var left = value
    var count = 0
    while left > 0 {
      left >>= 8
      count += 1
    }
    return count
  }

  @Test func `a number round-trips in the minimum number of bytes`() throws {
    for value in Self.edges {
      try withUnsafeTemporaryAllocation(byteCount: 8, alignment: 8) { memory in
        let start = try #require(memory.baseAddress)
        var packer = NumberPacker(start, at: 0)
        packer.put(value)
        let count = Self.bytesNeeded(value)
        #expect(packer.end == count, "of \(value)")
        #expect(packer.lengths == UInt64(count), "of \(value)")
        var reader = RawReader(UnsafeRawBufferPointer(start: start, count: count))
        var lengths = NumberLengths(packer.lengths)
        #expect(try lengths.next(&reader) == value)
        try lengths.finish()
      }
    }
  }

  @Test func `the row hash uses keys that increase by a fixed step`() {
    // The keys for the first pairs come from a lookup table, which must match the computed keys.
    let row = (0..<560).map { UInt8(truncatingIfNeeded: $0 &* 37 &+ 11) }
    for count in stride(from: 16, through: 560, by: 16) {
      var sum: UInt128 = 0
      row.withUnsafeBytes { bytes in
        for pair in 0..<count / 16 {
          let first = bytes.loadUnaligned(fromByteOffset: 16 * pair, as: UInt64.self)
          let second = bytes.loadUnaligned(fromByteOffset: 16 * pair + 8, as: UInt64.self)
          sum &+= RowHash.product(
            first.littleEndian ^ (RowHash.evenKey &+ UInt64(pair) &* RowHash.evenStep),
            second.littleEndian ^ (RowHash.oddKey &+ UInt64(pair) &* RowHash.oddStep))
        }
      }
      let hash = RowHash.of(key: Array(row[..<9]), value: Array(row[9..<count]))
      #expect(hash == RowHash.finish(sum, 9, count - 9), "\(count) bytes")
    }
  }
}
