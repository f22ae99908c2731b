// NewAccounts: measures the cost of creating an account on a node that already has many, on both
// the core and publisher threads.
//
// Not here: creating the existing accounts (SizeRun).

import Market
import Raft
import Replica
import Schema
import Storage
import Wire

/// The worst-case times to create an account, in microseconds.
struct NewAccounts {
  private static let count = 100

  /// The time to apply the log entry and collect the changed rows.
  private(set) var core = 0
  /// The time to apply the events to the read model and buffer the resulting rows.
  private(set) var publisher = 0

  /// Creates accounts one at a time and records the longest times. The changes stay buffered and
  /// never reach the store.
  init(_ machine: inout StateMachine, _ model: ReadModel, _ store: StateStore) throws {
    let buffer = StoreBuffer(store, writtenUpTo: machine.marker.applied.index.value)
    var (events, outcomes) = (EventBatch(), AppliedOutcomes())
    for number in 0..<Self.count {
      let entry = Self.entry(number, after: machine.marker)
      events.removeAll()
      outcomes.removeAll()
      var rows = RowBatch()
      let start = EngineClock.now()
      try machine.apply(entry, &events, &outcomes)
      machine.collectRows(into: &rows)
      let applied = EngineClock.now()
      var updates: [MarketUpdate] = []
      _ = model.fold(events, into: &rows, updates: &updates)
      try buffer.write(rows, upTo: entry.index.value)
      let folded = EngineClock.now()
      core = max(core, Int(applied - start) / 1000)
      publisher = max(publisher, Int(folded - applied) / 1000)
    }
  }

  private static func entry(_ number: Int, after marker: AppliedMarker) -> Entry {
    let stamp = marker.stamp + 1
    let header = CommandHeader(
      requestID: RequestID(1, 2, 3, UInt64(number)), key: .admin, timestamp: 0,
      deadline: stamp + 5_000_000)
    let create = CreateAccount(
      name: "one-more-\(number)", permissions: .trade,
      limits: OrderLimits(per10Seconds: .max, perDay: .max),
      apiKey: String(repeating: "n", count: 56) + String(10_000_000 + number),
      sealedSecret: [UInt8](repeating: 7, count: 92))
    var writer = ByteWriter(capacity: 256)
    CommandCodec.encode(Request(header: header, command: .createAccount(create)), into: &writer)
    return Entry(
      id: EntryID(term: marker.applied.term, index: marker.applied.index.next), kind: .command,
      payload: EntryPayload.encode(stamp: stamp, requests: [writer.bytes]))
  }
}
