// Replay: takes the stored state of a directory further, entry by entry, as a node does.
//
// Invariants: the same state machine and the same folds as a node's (Node/Threads/PublisherThread), so rows and state
// hash are those that the exchange had. Where its voters said their hashes in the log, they are compared.
// Not here: where the entries come from (LogArchive).

import Market
import Raft
import Replica
import Schema
import Storage
import Wire

/// A state on its way.
struct Replay: ~Copyable {
  /// Commands between two collections of changed rows.
  private static let commandsPerRun: UInt64 = 4096

  private let state: StateStore
  private let buffer: StoreBuffer
  private let model: ReadModel
  private var machine: StateMachine
  private var events = EventBatch()
  private var outcomes = AppliedOutcomes()
  private var commandsStored: UInt64 = 0

  /// Opens the state in a directory, which nothing else uses.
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
  /// Microseconds since 1970.
  var stamp: Int64 { machine.marker.stamp }

  mutating func apply(_ entry: Entry) throws {
    try machine.apply(entry, &events, &outcomes)
    let isLong = machine.commandsApplied - commandsStored >= Self.commandsPerRun
    if machine.endsBatch || isLong { try store() }
  }

  /// Collects what has changed, folds the market data, and stores both.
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
    try buffer.write(rows, upTo: machine.marker.applied.index.value)
    for range in model.takeExpiredRows() { try buffer.remove(from: range.from, upTo: range.upTo) }
  }

  /// Erases persons again who were erased later.
  ///
  /// - Returns: who was still known.
  mutating func erase(again persons: [PersonID]) throws -> [PersonID] {
    try store()
    let erased = machine.erase(again: persons, &events)
    try store()
    return erased
  }

  /// Makes all of it durable, and says where the state stands.
  mutating func finish() throws -> SnapshotContents {
    try store()
    try buffer.writeOut()
    try state.flush()
    return SnapshotContents(try StateSummary(of: state))
  }

  /// Goes on without storing anything, after `finish`: only to learn whom the log erases.
  mutating func foresee(_ entry: Entry, erased: inout [PersonID]) throws {
    try machine.apply(entry, &events, &outcomes)
    for case .people(.personChanged(let person)) in events.events where person.state == .erased {
      erased.append(person.id)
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
