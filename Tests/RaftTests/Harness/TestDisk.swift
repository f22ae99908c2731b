// TestDisk: one node's log, on a disk that loses unfinished writes in a crash.
//
// Invariant: writes become durable atomically and in order.
// Not here: deciding when a write finishes (TestCluster).

import Raft

/// A log disk. Finished writes survive a crash; queued writes do not.
struct TestDisk {
  private(set) var hardState = HardState()
  /// Entry `i` is stored at `entries[i - 1]`.
  private(set) var entries: [Entry] = []
  private(set) var queue: [LogWrite] = []
  /// The log before the most recent truncation, and the last index that the truncation kept.
  private(set) var replaced: (entries: [Entry], after: LogIndex)?

  var last: LogIndex { LogIndex(UInt64(entries.count)) }

  func term(at index: LogIndex) -> Term? {
    if index == .zero { return .zero }
    return index <= last ? entries[Int(index.value) - 1].term : nil
  }

  mutating func enqueue(_ write: LogWrite) { queue.append(write) }

  /// Finishes the oldest write, if there is one.
  mutating func finishNext() -> LogWrite? {
    guard !queue.isEmpty else { return nil }
    let write = queue.removeFirst()
    if let after = write.truncateAfter {
      if after < last { replaced = (entries, after) }
      entries.removeLast(entries.count - Int(after.value))
    }
    entries.append(contentsOf: write.entries)
    if let hardState = write.hardState { self.hardState = hardState }
    return write
  }

  mutating func crash() { queue.removeAll() }

  mutating func loseHardState() { hardState = HardState() }

  /// Replaces the log with another node's entries, to model installing a snapshot.
  mutating func replace(_ entries: [Entry]) {
    precondition(queue.isEmpty)
    replaced = nil
    self.entries = entries
    if let last = entries.last, last.term > hardState.term {
      hardState = HardState(term: last.term)
    }
  }

  /// Simulates corruption of the last truncation record. Later writes are lost and the truncated
  /// entries reappear.
  mutating func undoTruncation() {
    guard let replaced else { return }
    entries = replaced.entries
    self.replaced = nil
  }

  /// Discards durable entries after `index`. Raft does not guarantee to survive this fault.
  mutating func lose(after index: LogIndex) {
    precondition(queue.isEmpty)
    replaced = nil
    entries.removeLast(entries.count - Int(index.value))
  }
}
