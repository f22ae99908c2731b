// PartitionPoint: binary search in sorted collections.
//
// Not here: searching stored rows, where each read can fail (Market).

extension RandomAccessCollection where Index == Int {
  /// Returns the index of the first element that does not satisfy `isBefore`, or `endIndex`. All
  /// elements that satisfy it must come first.
  ///
  /// - Complexity: O(log n).
  @inlinable public func partitionPoint(_ isBefore: (Element) -> Bool) -> Int {
    var (low, high) = (startIndex, endIndex)
    while low < high {
      let middle = low + (high - low) / 2
      if isBefore(self[middle]) { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
