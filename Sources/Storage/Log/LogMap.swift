// LogMap: the in-memory index from log entries to their groups and terms, with one span per group.
//
// Invariants: spans are contiguous from the first entry to `last`; term runs cover base+1 to last;
// base <= last.
// Not here: file access.

import Raft
import Wire

/// The location of a group on disk.
struct GroupLocation: Equatable, Sendable {
  var logFile: UInt64
  var block: Int
  var blocks: Int
}

struct LogMap: Sendable {
  struct Span: Equatable, Sendable {
    var first: LogIndex
    var last: LogIndex
    var location: GroupLocation
  }

  private struct Run: Sendable {
    var first: LogIndex
    var term: Term
  }

  /// The id of the entry that precedes the log's first entry.
  private(set) var base: EntryID
  private(set) var last: EntryID
  private(set) var spans: [Span] = []
  private var runs: [Run] = []

  init(base: EntryID) {
    self.base = base
    last = base
  }

  /// Makes `id` the last entry. If `id` is below `base`, it also becomes the new base.
  mutating func truncate(after id: EntryID) {
    while let span = spans.last, span.last > id.index {
      if span.first > id.index {
        spans.removeLast()
      } else {
        spans[spans.count - 1].last = id.index
      }
    }
    while let run = runs.last, run.first > id.index { runs.removeLast() }
    last = id
    if id.index < base.index { base = id }
  }

  /// Appends an entry. Returns `false` and changes nothing if it does not follow `last`.
  mutating func append(_ id: EntryID, at location: GroupLocation) -> Bool {
    guard id.index == last.index.next, id.term >= last.term, id.term > .zero else { return false }
    if let span = spans.last, span.location == location, span.last == last.index {
      spans[spans.count - 1].last = id.index
    } else {
      spans.append(Span(first: id.index, last: id.index, location: location))
    }
    if runs.last?.term != id.term { runs.append(Run(first: id.index, term: id.term)) }
    last = id
    return true
  }

  /// Returns the term of an entry from `base` to `last`, or `nil` outside that range.
  ///
  /// - Complexity: O(log n) in the number of term changes.
  func term(at index: LogIndex) -> Term? {
    if index == last.index { return last.term }
    if index == base.index { return base.term }
    guard index > base.index, index < last.index else { return nil }
    var low = 0
    var high = runs.count
    while high - low > 1 {
      let middle = (low + high) / 2
      if runs[middle].first <= index { low = middle } else { high = middle }
    }
    return runs[low].term
  }

  /// Returns the last entry whose index and term do not exceed those of `bound`, or `base` if there
  /// is none.
  func lastEntry(within bound: EntryID) -> EntryID {
    var end = min(last.index, bound.index)
    for run in runs.reversed() where run.first <= end {
      if run.term <= bound.term { return EntryID(term: run.term, index: end) }
      end = run.first.previous
    }
    return base
  }

  /// Returns the position in `spans` of the span that contains an entry.
  func span(holding index: LogIndex) -> Int? {
    let found = spans.partitionPoint { $0.last < index }
    guard found < spans.count, spans[found].first <= index else { return nil }
    return found
  }

  /// Drops the entries stored in files below `number`.
  mutating func removeFiles(below number: UInt64) {
    let kept = spans.firstIndex { $0.location.logFile >= number } ?? spans.count
    guard kept > 0 else { return }
    let index = spans[kept - 1].last
    guard let term = term(at: index) else { preconditionFailure("every span must have a term") }
    spans.removeFirst(kept)
    base = EntryID(term: term, index: index)
    while runs.count > 1, runs[1].first <= index.next { runs.removeFirst() }
    if last.index == index { runs.removeAll() }
  }
}
