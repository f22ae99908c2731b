// RowBufferTests: sorting and reading the appended rows of a buffer, compared with a reference store.

import TestSupport
import Testing
import Wire

@testable import Storage

@Suite struct RowBufferTests {
  /// Returns a key of one of several shapes: ids, text, long common prefixes, and trailing zeros.
  private static func key(_ kind: UInt8, shape: UInt64, _ random: inout SeededRandom) -> [UInt8] {
    func zeros(_ countMax: UInt64) -> [UInt8] {
      [UInt8](repeating: 0, count: Int(random.next() % countMax))
    }
    switch shape {
    case 0:
      return SegmentModel.key(kind, random.next() % 300, random.next() % 3, random.next() % 70_000)
    case 1: return [kind] + random.bytes(Int(random.next() % 40)).map { $0 % 3 }
    case 2: return [kind] + [UInt8](repeating: 9, count: 70) + random.bytes(1) + zeros(3)
    case 3: return [kind] + zeros(50)
    default: return SegmentModel.key(kind, random.next() % 10)
    }
  }

  @Test(arguments: 1...30 as ClosedRange<UInt64>)
  func `a buffer returns the latest change of each key, in order`(seed: UInt64) {
    var random = SeededRandom(seed)
    // Only the second kind overwrites recent changes.
    let kind: UInt8 = seed % 2 == 0 ? 0x46 : 0x15
    let buffer = RowBuffer()
    var expected: [[UInt8]: [UInt8]?] = [:]
    for _ in 0..<20 {
      var batch = RowBatch()
      for _ in 0..<random.next() % 150 {
        let key = Self.key(kind, shape: seed > 20 ? random.next() % 5 : seed % 5, &random)
        let value = random.next() % 5 == 0 ? nil : random.bytes(Int(random.next() % 12))
        if let value { batch.put(key, value) } else { batch.delete(key) }
        expected[key] = .some(value)
      }
      buffer.add(batch, at: 0)
      guard random.next() % 2 == 0 else { continue }
      let isFound = expected.allSatisfy { key, value in
        key.withUnsafeBytes(buffer.record).map { $0.value.map { Array($0) } } == .some(value)
      }
      #expect(isFound && buffer.runs(kind: kind).count <= 12)
    }
    let sorted = buffer.sorted(kind: kind).map {
      RowChange(key: Array($0.key), value: $0.value.map { Array($0) })
    }
    let keys = expected.keys.sorted { $0.lexicographicallyPrecedes($1) }
    #expect(sorted == keys.map { RowChange(key: $0, value: expected[$0] ?? nil) })
    withExtendedLifetime(buffer) {}
  }

  @Test func `a row that keeps changing takes memory only once`() {
    let buffer = RowBuffer()
    var sizes: Set<Int> = []
    for round in 0..<100 as Range<UInt8> {
      var batch = RowBatch()
      for account in 0..<20 as Range<UInt64> { batch.put(SegmentModel.key(0x15, account), [round]) }
      buffer.add(batch, at: 0)
      sizes.insert(buffer.bytes)
    }
    #expect(sizes.count == 1)
  }
}
