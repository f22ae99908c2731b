// Array+Clear: a fast way to empty arrays that are reused in a loop.
//
// Not here: single-use arrays.

extension Array {
  /// Removes all elements and keeps the capacity. The common case, an array that is already empty,
  /// costs one comparison.
  @inlinable public mutating func clear() {
    if !isEmpty { removeAll(keepingCapacity: true) }
  }
}
