// RecordSort: sorts records by key, with a radix sort on the few bytes in which their keys differ.
//
// Keys are long, but those of one buffer differ in little more than an account, a symbol and the
// low bytes of an id. Sorting on those bytes groups history by series without comparing keys.
// Invariant: the sort is stable, so the last of several records with one key is the latest.
// Not here: the records' memory (RowBuffer).

/// Sorts the records of a row buffer.
enum RecordSort {
  private struct Item {
    /// Up to eight of the key bytes that differ between the items being sorted.
    var code: UInt64
    var record: RowRecord
  }

  private typealias Items = UnsafeMutableBufferPointer<Item>

  /// Fewer items are sorted by comparing their keys.
  private static var radixMin: Int { 24 }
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
    let (positions, longest) = differences(items, from: offset)
    guard let last = positions.last else {
      if longest > offset + windowBytes {
        return sort(items, from: offset + windowBytes, into: &result)
      }
      return compare(items, into: &result)
    }
    var (isSorted, previous) = (true, UInt64(0))
    for place in items.indices {
      let key = items[place].record.key
      var code: UInt64 = 0
      for position in positions {
        code = code &<< 8 | UInt64(position < key.count ? key[position] : 0)
      }
      items[place].code = code
      (isSorted, previous) = (isSorted && code >= previous, code)
    }
    if !isSorted { sortCodes(items, bytes: positions.count) }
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

  /// Returns the first eight positions in the window at which keys differ, and the longest key's length.
  private static func differences(_ items: Items, from offset: Int) -> (
    positions: [Int], longest: Int
  ) {
    func window(_ key: RawBytes) -> SIMD4<UInt64> {
      SIMD4(
        key.word(at: offset), key.word(at: offset + 8), key.word(at: offset + 16),
        key.word(at: offset + 24))
    }
    let first = window(items[0].record.key)
    var (differing, longest) = (SIMD4<UInt64>.zero, 0)
    for item in items {
      let key = item.record.key
      differing |= window(key) ^ first
      longest = max(longest, key.count)
    }
    let positions = (0..<windowBytes).filter {
      differing[$0 / 8] >> UInt64(56 - $0 % 8 * 8) & 0xFF != 0
    }
    return (positions.prefix(8).map { offset + $0 }, longest)
  }

  /// Sorts by the low `bytes` bytes of the codes, with one counting sort for each.
  private static func sortCodes(_ items: Items, bytes: Int) {
    let spare = Items.allocate(capacity: items.count)
    defer { spare.deallocate() }
    var (source, target) = (items, spare)
    withUnsafeTemporaryAllocation(of: Int32.self, capacity: 256) { starts in
      for shift in stride(from: 0, to: UInt64(8 * bytes), by: 8) {
        starts.initialize(repeating: 0)
        for item in source { starts[Int(item.code &>> shift & 0xFF)] &+= 1 }
        var total: Int32 = 0
        for digit in 0..<256 { (starts[digit], total) = (total, total + starts[digit]) }
        for item in source {
          let digit = Int(item.code &>> shift & 0xFF)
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
