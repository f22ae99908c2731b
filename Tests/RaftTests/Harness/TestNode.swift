// TestNode: a lab node's Raft core, its disk and the state that the checker last observed.
//
// Not here: handling a node's output (TestCluster) and the safety properties (InvariantChecker).

import Raft

/// One node. `core` is `nil` while it is down.
final class TestNode {
  let id: NodeID
  var core: Consensus?
  var disk = TestDisk()
  var output = Output()
  /// The last index applied and stored. It never exceeds the durable log.
  var stored = LogIndex.zero
  /// The log files are compacted up to this index.
  var compactedIndex = LogIndex.zero
  /// Unrepaired log corruption. It is stored on disk and survives a restart.
  var suspect: Suspect?
  var voteUnreadable = false
  /// The in-memory log as the writes describe it.
  var shadow: [EntryID] = []
  /// The core's pending reads from the log files.
  var fetches: [LogFetch] = []
  var lastTerm = Term.zero
  var lastCommit = LogIndex.zero
  /// The configuration in force after the last call.
  var lastConfiguration: Configuration?
  var boots: UInt64 = 0

  init(_ id: NodeID) { self.id = id }

  var isUp: Bool { core != nil }
  var role: Role? { core?.role }

  func start(settings: Settings, configuration: Configuration, seed: UInt64) {
    boots += 1
    let base =
      stored == .zero ? EntryID.zero : EntryID(term: disk.term(at: stored) ?? .zero, index: stored)
    let rest = Array(disk.entries[Int(stored.value)...])
    core = Consensus(
      id: id, settings: settings,
      restored: Restored(
        hardState: disk.hardState, configuration: storedConfiguration,
        base: base, entries: rest,
        logBase: EntryID(term: disk.term(at: compactedIndex) ?? .zero, index: compactedIndex),
        suspect: suspect, voteUnreadable: voteUnreadable),
      seed: seed &+ boots &* 7919)
    core?.activate(configuration)
    shadow = disk.entries.map(\.id)
    lastTerm = disk.hardState.term
    lastCommit = stored
    lastConfiguration = core?.configuration
    output.removeAll()
  }

  /// The last configuration that the stored state covers.
  private var storedConfiguration: Configuration? {
    let entry = disk.entries.prefix(Int(stored.value)).last { $0.kind == .configuration }
    return entry.flatMap { try? Configuration(decoding: $0.payload) }
  }

  /// Returns the result of a read from the log files.
  func fetched(_ fetch: LogFetch, countMax: Int) -> LogFetched {
    let after = EntryID(term: disk.term(at: fetch.after) ?? .zero, index: fetch.after)
    guard fetch.after >= compactedIndex else {
      let base = EntryID(term: disk.term(at: compactedIndex) ?? .zero, index: compactedIndex)
      return LogFetched(follower: fetch.follower, after: after, entries: [], compactedTo: base)
    }
    let entries = Array(disk.entries[Int(fetch.after.value)...].prefix(countMax))
    return LogFetched(follower: fetch.follower, after: after, entries: entries)
  }

  // MARK: Damage, while the node is down

  /// Corrupts the log after `index`.
  func corrupt(after index: LogIndex, isEndKnown: Bool) {
    claim(isEndKnown: isEndKnown)
    disk.lose(after: index)
    stored = min(stored, index)
  }

  /// Corrupts the log from its last truncation on, so that it ends with the truncated entries.
  func corruptTruncation(isEndKnown: Bool) {
    guard let replaced = disk.replaced else { return }
    claim(isEndKnown: isEndKnown)
    disk.undoTruncation()
    stored = min(stored, replaced.after)
  }

  private func claim(isEndKnown: Bool) {
    let last = disk.entries.last?.id ?? .zero
    if case .upTo(let claim)? = suspect {
      suspect = .upTo(max(claim, last))
    } else if suspect == nil {
      suspect = .upTo(last)
    }
    if !isEndKnown { suspect = .unknown }
  }

  /// Makes the term and vote unreadable.
  func loseHardState() {
    voteUnreadable = true
    disk.loseHardState()
  }

  /// Installs another node's state. Later entries are kept if the local log contains the state's
  /// last entry; otherwise the log is discarded.
  func install(_ state: [Entry]) {
    let end = state.last?.id ?? .zero
    let isHeld = disk.term(at: end.index) == end.term
    disk.replace(state + (isHeld ? Array(disk.entries[Int(end.index.value)...]) : []))
    stored = LogIndex(UInt64(state.count))
    compactedIndex = stored
  }

  func crash() {
    core = nil
    disk.crash()
    fetches.removeAll()
    output.removeAll()
  }
}
