// RecordSort: sorts records by key, with a radix sort on the few bits in which their keys differ.
//
// Keys are long, but those of one buffer differ in little more than an account, a symbol and the
// low bits of an id. Sorting on those bits groups history by series without comparing keys.
// Invariant: the sort is stable, so the last of several records with one key is the latest.
// Not here: the records' memory (RowBuffer).

/// Sorts the records of a row buffer.
enum RecordSort {
  private struct Item {
    /// The first key bits that differ between the items being sorted.
    var code: UInt64
    var record: RowRecord
  }

  /// A byte in which keys differ, and the number and the mask of its low bits that include the differences.
  private typealias Field = (position: Int, bits: UInt64, mask: UInt8)
  private typealias Items = UnsafeMutableBufferPointer<Item>

  /// Fewer items are sorted by comparing their keys.
  private static var radixMin: Int { 24 }
  /// The longest code. More bits would rarely separate more keys.
  private static var codeBitsMax: UInt64 { 33 }
  /// The bytes of the keys that one round examines.
  private static var windowBytes: Int { 32 }

  /// Returns the last record of each key, in key order.
  static func latest(_ records: ArraySlice<RowRecord>) -> [RowRecord] {
    var items = records.map { Item(code: 0, record: $0) }
    var result: [RowRecord] = []
    result.reserveCapacity(items.count)
    items.withUnsafeMutableBufferPointer { sort($0, from: 0, into: &result) }
    return result
  }

  /// Appends the latest of `items` in order. Their keys are equal before `offset`, when padded with zeros.
  private static func sort(_ items: Items, from offset: Int, into result: inout [RowRecord]) {
    guard items.count >= radixMin else { return compare(items, into: &result) }
    let (fields, longest) = differences(items, from: offset)
    guard let last = fields.last?.position else {
      if longest > offset + windowBytes {
        return sort(items, from: offset + windowBytes, into: &result)
      }
      return compare(items, into: &result)
    }
    var (isSorted, previous) = (true, UInt64(0))
    for place in items.indices {
      let key = items[place].record.key
      var code: UInt64 = 0
      for (position, bits, mask) in fields {
        code = code &<< bits | UInt64(position < key.count ? key[position] & mask : 0)
      }
      items[place].code = code
      (isSorted, previous) = (isSorted && code >= previous, code)
    }
    if !isSorted { sortCodes(items, bits: fields.reduce(0) { $0 + $1.bits }) }
    var start = 0
    while start < items.count {
      var end = start + 1
      while end < items.count, items[end].code == items[start].code { end += 1 }
      if end == start + 1 {
        result.append(items[start].record)
      } else {
        sort(Items(rebasing: items[start..<end]), from: last + 1, into: &result)
      }
      start = end
    }
  }

  /// Returns the first fields in the window in which keys differ, and the longest key's length.
  private static func differences(_ items: Items, from offset: Int) -> (
    fields: [Field], longest: Int
  ) {
    @inline(__always) func window(_ key: RawBytes) -> (UInt64, UInt64, UInt64, UInt64) {
      (
        key.word(at: offset), key.word(at: offset &+ 8), key.word(at: offset &+ 16),
        key.word(at: offset &+ 24)
      )
    }
    let first = window(items[0].record.key)
    var (sum, longest) = ((UInt64(0), UInt64(0), UInt64(0), UInt64(0)), 0)
    for item in items {
      let key = item.record.key
      let own = window(key)
      sum = (
        sum.0 | (own.0 ^ first.0), sum.1 | (own.1 ^ first.1), sum.2 | (own.2 ^ first.2),
        sum.3 | (own.3 ^ first.3)
      )
      longest = max(longest, key.count)
    }
    let differing = SIMD4(sum.0, sum.1, sum.2, sum.3)
    var (fields, total): ([Field], UInt64) = ([], 0)
    for byte in 0..<windowBytes {
      let changes = UInt8(truncatingIfNeeded: differing[byte / 8] >> UInt64(56 - byte % 8 * 8))
      let bits = UInt64(8 - changes.leadingZeroBitCount)
      total += bits
      guard total <= codeBitsMax else { break }
      if bits > 0 { fields.append((offset + byte, bits, .max >> changes.leadingZeroBitCount)) }
    }
    return (fields, longest)
  }

  /// Sorts by codes of the given length, with one counting sort for each digit.
  private static func sortCodes(_ items: Items, bits: UInt64) {
    let digitBitsMax: UInt64 = items.count < 1024 ? 7 : 11
    let passes = (bits + digitBitsMax - 1) / digitBitsMax
    let digitBits = (bits + passes - 1) / passes
    let mask: UInt64 = 1 << digitBits - 1
    let spare = Items.allocate(capacity: items.count)
    defer { spare.deallocate() }
    var (source, target) = (items, spare)
    withUnsafeTemporaryAllocation(of: Int32.self, capacity: Int(mask) + 1) { starts in
      for shift in stride(from: 0, to: bits, by: Int(digitBits)) {
        starts.initialize(repeating: 0)
        for item in source { starts[Int(truncatingIfNeeded: item.code &>> shift & mask)] &+= 1 }
        var total: Int32 = 0
        for digit in 0...Int(mask) { (starts[digit], total) = (total, total + starts[digit]) }
        for item in source {
          let digit = Int(truncatingIfNeeded: item.code &>> shift & mask)
          target.initializeElement(at: Int(starts[digit]), to: item)
          starts[digit] &+= 1
        }
        swap(&source, &target)
      }
    }
    if source.baseAddress != items.baseAddress { _ = items.update(fromContentsOf: source) }
  }

  /// An insertion sort, for few items or for keys that differ at most in trailing zeros. It keeps one item per key.
  private static func compare(_ items: Items, into result: inout [RowRecord]) {
    let start = result.count
    for item in items {
      var (place, order) = (result.count, 1)
      while place > start {
        order = compareKeys(result[place - 1].key, item.record.key)
        guard order > 0 else { break }
        place -= 1
      }
      if order == 0 {
        result[place - 1] = item.record
      } else {
        result.insert(item.record, at: place)
      }
    }
  }
}
