// SortedMap: an ordered map whose changes move a bounded number of elements.
//
// Invariant: the blocks are in key order, and each has at most `blockMax` elements. If there are several,
// each has at least an eighth of that.

import Wire

/// Values in ascending order of their keys.
@usableFromInline
package struct SortedMap<Key: Comparable & Sendable, Value: Sendable>: Sendable {
  @usableFromInline package typealias Element = (key: Key, value: Value)

  @inlinable static var blockMax: Int { 256 }

  @usableFromInline var blocks: [[Element]] = []
  /// The lower bound of the keys in each block after the first.
  @usableFromInline var bounds: [Key] = []
  @usableFromInline var size = 0

  @inlinable package init() {}

  @inlinable package var count: Int { size }
  @inlinable package var first: Element? { blocks.first?.first }
  @inlinable package var last: Element? { blocks.last?.last }
  @inlinable package var descending: some Sequence<Element> {
    blocks.reversed().lazy.flatMap { $0.reversed() }
  }

  @inlinable package subscript(key: Key) -> Value? {
    let (block, offset, isFound) = find(key)
    return isFound ? blocks[block][offset].value : nil
  }

  @inlinable package mutating func set(_ key: Key, _ value: Value) {
    let (block, offset, isFound) = find(key)
    guard !isFound else {
      blocks[block][offset].value = value
      return
    }
    if blocks.isEmpty { blocks.append([]) }
    blocks[block].insert((key, value), at: offset)
    size += 1
    if blocks[block].count > Self.blockMax { split(block) }
  }

  @inlinable @discardableResult package mutating func remove(_ key: Key) -> Value? {
    let (block, offset, isFound) = find(key)
    guard isFound else { return nil }
    size -= 1
    let old = blocks[block].remove(at: offset).value
    if !bounds.isEmpty, blocks[block].count < Self.blockMax / 8 { mergeWithNext(max(0, block - 1)) }
    return old
  }

  /// Visits the elements from `key` upwards, until `body` returns `false`.
  @inlinable package func each(from key: Key, _ body: (Element) -> Bool) {
    var (first, offset, _) = find(key)
    for block in blocks[first...] {
      guard block[offset...].allSatisfy(body) else { return }
      offset = 0
    }
  }

  /// Returns up to `limit` elements whose keys are less than `key`, greatest first.
  @inlinable package func page(before key: Key?, limit: Int) -> [Element] {
    guard let key, count > 0 else { return Array(descending.prefix(limit)) }
    let (last, offset, _) = find(key)
    var found = Array(blocks[last][..<offset].reversed().prefix(limit))
    for block in blocks[..<last].reversed() {
      guard found.count < limit else { break }
      found += block.reversed().prefix(limit - found.count)
    }
    return found
  }

  /// Returns up to `limit` elements whose keys are greater than `key`, after skipping `skipped` of them.
  @inlinable package func page(after key: Key? = nil, skipping skipped: Int = 0, limit: Int)
    -> [Element]
  {
    let (first, offset, isFound) = key.map(find) ?? (0, 0, false)
    var (found, skipped) = ([Element](), skipped + offset + (isFound ? 1 : 0))
    for block in blocks[first...] {
      guard found.count < limit else { break }
      found += block.dropFirst(skipped).prefix(limit - found.count)
      skipped = max(0, skipped - block.count)
    }
    return found
  }

  @inlinable mutating func split(_ block: Int) {
    let (full, half) = (blocks[block], blocks[block].count / 2)
    blocks.replaceSubrange(block...block, with: [Array(full[..<half]), Array(full[half...])])
    bounds.insert(full[half].key, at: block)
  }

  @inlinable mutating func mergeWithNext(_ block: Int) {
    let next = blocks.remove(at: block + 1)
    blocks[block] += next
    bounds.remove(at: block)
    if blocks[block].count > Self.blockMax { split(block) }
  }

  /// Returns the position that the key has, or would get.
  @inlinable @inline(__always) func find(_ key: Key) -> (block: Int, offset: Int, isFound: Bool) {
    guard !blocks.isEmpty else { return (0, 0, false) }
    let block = bounds.partitionPoint { $0 <= key }
    let offset = blocks[block].partitionPoint { $0.key < key }
    return (block, offset, offset < blocks[block].count && blocks[block][offset].key == key)
  }
}

extension SortedMap: Equatable where Value: Equatable {
  @inlinable package static func == (a: Self, b: Self) -> Bool {
    a.blocks.joined().elementsEqual(b.blocks.joined(), by: ==)
  }
}
