// RecoveredLog: a view of a log as it was when opened.
//
// Invariant: only the bounds are captured; entries are read on demand, so memory use is bounded.
// Not here: scanning the log (LogScanner).

import Disk
import Raft

/// The contents of a log at the moment it was opened.
public struct RecoveredLog: Sendable {
  public let hardState: HardState
  /// The id of the entry that precedes the log's first entry, or `EntryID.zero` if the log was
  /// never compacted.
  public let base: EntryID
  /// The last entry; equals `base` if there is none.
  public let last: EntryID
  public let tail: Tail
  /// The data lost to corruption and not yet restored, whether found now or recorded earlier.
  public let claim: LogClaim
  let store: LogStore

  /// Set if the log has lost entries, whether that was found now or recorded by an earlier repair.
  public var suspect: Suspect? { claim.suspect }
  /// Whether the latest term and vote may be missing from `hardState`.
  public var voteUnreadable: Bool { claim.voteUnreadable }

  /// The index of the first entry. Greater than `last.index` if the log is empty.
  public var first: LogIndex { base.index.next }

  /// Returns all entries after `index`. Valid until the log is compacted or truncated.
  ///
  /// - Throws: `StorageError` if a file is unreadable or entries after `index` were compacted.
  /// - Complexity: O(n) time and memory. Use `scan` to bound the memory.
  public func entries(after index: LogIndex) throws(StorageError) -> [Entry] {
    var entries: [Entry] = []
    try scan(after: index) {
      entries.append($0)
      return true
    }
    return entries
  }

  /// Passes each entry after `index` to `body` until it returns `false`. Throws as `entries(after:)` does.
  public func scan(after index: LogIndex, _ body: (Entry) -> Bool) throws(StorageError) {
    var position = index
    while position < last.index {
      let chunk = try store.read(after: position, bytesMax: 1 << 20).entries
      guard let end = chunk.last, chunk.allSatisfy(body) else { return }
      position = end.index
    }
  }

  /// Returns the term of an entry from `base` to `last`, or `nil` outside that range.
  public func term(at index: LogIndex) -> Term? { store.term(at: index) }
}
