// Replay: applies log entries to a stored state, as a node would.
//
// Invariants: it uses the same state machine and market data aggregation as a node
// (Node/Threads/PublisherThread), so it reproduces the exchange's rows and state hash. State hashes
// that voters recorded in the log are checked, and so are the incarnations of the nodes that it names.
// Not here: reading the entries (LogArchive).

import Market
import Raft
import Replica
import Schema
import Storage
import Wire

/// A state store to which entries are being applied.
struct Replay: ~Copyable {
  /// The number of commands after which changed rows are stored.
  private static let commandsPerRun: UInt64 = 4096

  private let state: StateStore
  private let buffer: StoreBuffer
  private let model: ReadModel
  private var machine: StateMachine
  private var events = EventBatch()
  private var outcomes = AppliedOutcomes()
  private var commandsStored: UInt64 = 0

  /// Opens the state in a directory. No other process may be using it.
  init(path: String) throws {
    let state = try StateStore.open(path: path)
    let machine = try StateMachine(loading: state)
    let marker = machine.marker
    let buffer = StoreBuffer(state, writtenUpTo: marker.applied.index.value)
    model = try ReadModel(
      rows: buffer, appliedIndex: marker.applied.index.value, stamp: marker.stamp)
    self.state = state
    self.buffer = buffer
    self.machine = machine
  }

  /// The last entry that was applied.
  var applied: EntryID { machine.marker.applied }
  /// The timestamp of the applied state, in microseconds since 1970.
  var stamp: Int64 { machine.marker.stamp }

  mutating func apply(_ entry: Entry) throws {
    try requireOwn(entry)
    try applyInMemory(entry)
    let isLong = machine.commandsApplied - commandsStored >= Self.commandsPerRun
    if machine.endsBatch || isLong { try store() }
  }

  private mutating func applyInMemory(_ entry: Entry) throws(CtlFailure) {
    do throws(ApplyFault) {
      try machine.apply(entry, &events, &outcomes)
    } catch {
      let problem = error.description.replacing("upgrade exnode", with: "upgrade exctl")
      throw CtlFailure("cannot replay the log entry \(entry.index): \(problem)")
    }
  }

  /// Throws if an entry names a member with another incarnation. Release 0.3 could archive the log of another cluster
  /// with the same genesis after a snapshot.
  private func requireOwn(_ entry: Entry) throws(CtlFailure) {
    for named in EntryPayload.members(namedIn: entry) where !named.id.isReader {
      guard let own = machine.marker.configuration?.incarnation(of: named.id),
        own != named.incarnation
      else { continue }
      throw CtlFailure(
        """
        the archived entry \(entry.index) comes from another cluster, which has a different node \
        \(named.id); restore a single snapshot by passing its folder
        """)
    }
  }

  /// Stores the changed rows and the market data derived from the events.
  private mutating func store() throws {
    commandsStored = machine.commandsApplied
    outcomes = AppliedOutcomes()
    guard !events.isEmpty else { return }
    var rows = RowBatch()
    machine.collectRows(into: &rows)
    if let fence = machine.fence {
      throw CtlFailure("replaying the log does not reproduce the exchange's state: \(fence)")
    }
    var updates: [MarketUpdate] = []
    _ = model.fold(events, into: &rows, updates: &updates)
    events.removeAll()
    buffer.segmentVersion = Behaviour.segmentVersion(at: model.catalog.behaviour)
    try buffer.write(rows, upTo: machine.marker.applied.index.value, at: model.stamp)
    buffer.remove(model.takeExpiredRows().map { ($0.from, $0.upTo) })
  }

  func hasUser(_ id: UserID) -> Bool { model.catalog.directory.user(id) != nil }

  /// Erases users who were erased after the restore point.
  ///
  /// - Returns: the users whose data was still present.
  mutating func erase(again users: [UserID]) throws -> [UserID] {
    try store()
    let erased = machine.erase(again: users, &events)
    try store()
    return erased
  }

  /// Flushes the state to disk and returns its summary.
  mutating func finish() throws -> SnapshotContents {
    try store()
    try buffer.writeOut()
    try state.flush()
    return SnapshotContents(try StateSummary(of: state))
  }

  /// Applies an entry in memory only, to find the users that it erases. Call it after `finish`.
  mutating func findErasures(_ entry: Entry, erased: inout [UserID]) throws {
    try applyInMemory(entry)
    for case .users(.userChanged(let user)) in events.events where user.state == .erased {
      erased.append(user.id)
    }
    events.removeAll()
    outcomes = AppliedOutcomes()
    if machine.endsBatch || machine.commandsApplied - commandsStored >= Self.commandsPerRun {
      commandsStored = machine.commandsApplied
      var rows = RowBatch()
      machine.collectRows(into: &rows)
    }
  }
}
