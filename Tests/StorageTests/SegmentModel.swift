// SegmentModel: a seeded stream of row changes for every series of segment files, and the rows that
// it leaves.

import TestSupport
import Wire

@testable import Storage

/// Generates batches like those of a node, and applies them to a reference store.
struct SegmentModel {
  /// The key of the row that records the last batch.
  static let marker: [UInt8] = [0x01, 0, 0]

  let rows = MemoryStore()
  private(set) var index: UInt64 = 0
  private var random: SeededRandom

  init(seed: UInt64) { random = SeededRandom(seed) }

  static func key(_ kind: UInt8, _ numbers: UInt64...) -> [UInt8] {
    var writer = RowKey.start(kind)
    for number in numbers { writer.u64(number) }
    return writer.bytes
  }

  /// Returns the next batch: new and changed orders, client ids, a candle, an event, an outcome, the deletion
  /// of an older outcome, and balances that come and go.
  mutating func next() -> RowBatch {
    index += 1
    var batch = RowBatch()
    batch.put(Self.marker, Self.key(0, index))
    for number in 0..<8 as Range<UInt64> {
      let id = random.next() % 16 == 0 ? random.next() % (8 * index) : 8 * index + number
      batch.put(Self.key(0x45, id % 2, id), value(200))
    }
    batch.put(Self.key(0x46, random.next() % 500), value(8))
    batch.put(Self.key(0x44, index / 25), value(80))
    batch.put(Self.key(0x50, index), value(index % 50 == 0 ? 20_000 : 300))
    batch.put(Self.key(0x02, index), value(300))
    if index > 30 { batch.delete(Self.key(0x02, index - 30)) }
    batch.put(Self.key(0x15, random.next() % 20), value(8))
    batch.delete(Self.key(0x15, random.next() % 20))
    rows.write(batch)
    return batch
  }

  /// Deletes the events before `index` and returns their range.
  func expireEvents(before index: UInt64) -> (from: [UInt8], upTo: [UInt8]) {
    var batch = RowBatch()
    for number in 0..<index { batch.delete(Self.key(0x50, number)) }
    rows.write(batch)
    return (Self.key(0x50), Self.key(0x50, index))
  }

  private mutating func value(_ countMax: UInt64) -> [UInt8] {
    let start = Self.key(0, random.next())
    return start + [UInt8](repeating: start[10], count: Int(random.next() % countMax))
  }

  /// Returns up to `limit` rows of a range.
  static func read(
    _ reader: any RowReader, from: [UInt8] = [], upTo: [UInt8] = [0xFF], reverse: Bool = false,
    limit: Int = .max
  ) throws -> [RowChange] {
    var found: [RowChange] = []
    try reader.scan(from: from, upTo: upTo, reverse: reverse) { key, value in
      found.append(RowChange(key: key, value: value))
      return found.count < limit
    }
    return found
  }
}
