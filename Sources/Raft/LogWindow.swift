// LogWindow: the in-memory tail of the log. Older entries exist only on disk.
//
// Invariants:
//   * The entries are consecutive, and the first one follows `base`.
//   * Terms never decrease along the log.
//   * Entries are returned as copies. A slice that shared the storage would make each later append
//     copy the whole window.
// Not here: deciding which entries to drop (Consensus), and disk access.

/// The consecutive entries after `base`. Appending, dropping from the front and lookup are O(1).
struct LogWindow: Sendable {
  /// The id of the entry just before the window.
  private(set) var base: EntryID
  /// The size of the window in bytes: the payloads plus `entryOverhead` per entry.
  private(set) var bytes = 0
  private var storage: [Entry] = []
  /// The number of already dropped elements at the front of `storage`.
  private var head = 0

  /// The bytes counted per entry in addition to its payload.
  static let entryOverhead = 64

  init(base: EntryID, entries: [Entry]) {
    self.base = base
    storage.reserveCapacity(entries.count)
    for entry in entries { append(entry) }
  }

  var last: EntryID { storage.count > head ? storage[storage.count - 1].id : base }
  var count: Int { storage.count - head }

  /// Returns the term at `index`, or `nil` if the index is neither in the window nor `base`.
  func term(at index: LogIndex) -> Term? {
    if index == base.index { return base.term }
    guard index > base.index, index <= last.index else { return nil }
    return self[index].term
  }

  subscript(index: LogIndex) -> Entry {
    precondition(index > base.index && index <= last.index, "index outside the log window")
    return storage[head + (index - base.index) - 1]
  }

  mutating func append(_ entry: Entry) {
    precondition(entry.index == last.index.next, "an entry must follow the last one")
    precondition(entry.term >= last.term, "terms never decrease along the log")
    storage.append(entry)
    bytes += Self.weight(entry)
  }

  /// Removes all entries after `index`.
  mutating func truncate(after index: LogIndex) {
    precondition(index >= base.index && index <= last.index, "truncation outside the window")
    for _ in 0..<(last.index - index) { bytes -= Self.weight(storage.removeLast()) }
  }

  /// Drops entries from the front until the window fits in `bytesMax`. Never drops entries after
  /// `limit`.
  mutating func trim(to bytesMax: Int, upTo limit: LogIndex) {
    while bytes > bytesMax, count > 0, base.index < limit {
      bytes -= Self.weight(storage[head])
      base = storage[head].id
      storage[head].payload = []
      head += 1
    }
    if head == storage.count {
      storage.removeAll(keepingCapacity: true)
      head = 0
    } else if head >= 1024, head * 2 >= storage.count {
      storage.removeFirst(head)
      head = 0
    }
  }

  /// Returns a copy of the entries after `after`, limited by `upTo`, `countMax` and `bytesMax`. The
  /// first entry is included even if it exceeds `bytesMax`.
  func entries(after: LogIndex, upTo: LogIndex, countMax: Int, bytesMax: Int) -> [Entry] {
    precondition(after >= base.index && upTo <= last.index, "entries outside the log window")
    guard after < upTo else { return [] }
    let start = head + (after - base.index)
    let limit = min(start + countMax, start + (upTo - after))
    var end = start
    var size = 0
    while end < limit {
      size += storage[end].payload.count
      if size > bytesMax, end > start { break }
      end += 1
    }
    return Array(storage[start..<end])
  }

  /// Returns the last entry at or before `index` whose term is at most `term`, or `base` if there
  /// is none.
  ///
  /// - Complexity: O(log n), by binary search over the terms.
  func lastEntry(atMost index: LogIndex, termAtMost term: Term) -> EntryID {
    var low = 0
    var high = index <= base.index ? 0 : min(index, last.index) - base.index
    while low < high {
      let middle = (low + high + 1) / 2
      if storage[head + middle - 1].term <= term { low = middle } else { high = middle - 1 }
    }
    return low == 0 ? base : storage[head + low - 1].id
  }

  static func weight(_ entry: Entry) -> Int { entry.payload.count + entryOverhead }
}
