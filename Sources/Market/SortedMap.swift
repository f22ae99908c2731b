// SortedMap: an ordered map whose changes move a bounded number of elements.
//
// Invariant: the blocks are in key order, and each has from 1 to `blockMax` elements.

import Wire

/// Values in ascending order of their keys.
struct SortedMap<Key: Comparable & Sendable, Value: Sendable>: Sendable {
  typealias Element = (key: Key, value: Value)

  private static var blockMax: Int { 512 }

  private var blocks: [[Element]] = []
  private(set) var count = 0

  var first: Element? { blocks.first?.first }
  var last: Element? { blocks.last?.last }
  var descending: some Sequence<Element> { blocks.reversed().lazy.flatMap { $0.reversed() } }

  subscript(key: Key) -> Value? {
    let (block, offset, isFound) = find(key)
    return isFound ? blocks[block][offset].value : nil
  }

  mutating func set(_ key: Key, _ value: Value) {
    let (block, offset, isFound) = find(key)
    guard !isFound else {
      blocks[block][offset].value = value
      return
    }
    if blocks.isEmpty { blocks.append([]) }
    blocks[block].insert((key, value), at: offset)
    count += 1
    guard blocks[block].count > Self.blockMax else { return }
    let (full, half) = (blocks[block], Self.blockMax / 2)
    blocks.replaceSubrange(block...block, with: [Array(full[..<half]), Array(full[half...])])
  }

  @discardableResult mutating func remove(_ key: Key) -> Value? {
    let (block, offset, isFound) = find(key)
    guard isFound else { return nil }
    count -= 1
    return
      (blocks[block].count == 1 ? blocks.remove(at: block)[0] : blocks[block].remove(at: offset))
      .value
  }

  /// Returns up to `limit` elements whose keys are greater than `key`, after skipping `skipped` of them.
  func page(after key: Key? = nil, skipping skipped: Int = 0, limit: Int) -> [Element] {
    let (first, offset, isFound) = key.map(find) ?? (0, 0, false)
    var (found, skipped) = ([Element](), skipped + offset + (isFound ? 1 : 0))
    for block in blocks[first...] {
      guard found.count < limit else { break }
      found += block.dropFirst(skipped).prefix(limit - found.count)
      skipped = max(0, skipped - block.count)
    }
    return found
  }

  /// Returns the position that the key has, or would get.
  @inline(__always) private func find(_ key: Key) -> (block: Int, offset: Int, isFound: Bool) {
    guard !blocks.isEmpty else { return (0, 0, false) }
    let block = blocks.count == 1 ? 0 : max(0, blocks.partitionPoint { $0[0].key <= key } - 1)
    let offset = blocks[block].partitionPoint { $0.key < key }
    return (block, offset, offset < blocks[block].count && blocks[block][offset].key == key)
  }
}

extension SortedMap: Equatable where Value: Equatable {
  static func == (a: Self, b: Self) -> Bool {
    a.blocks.joined().elementsEqual(b.blocks.joined(), by: ==)
  }
}
