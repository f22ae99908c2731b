// EngineRun: feeds an order flow through the replicated state machine as log entries, and measures
// the thread's CPU time.
//
// The timing covers decoding entries, duplicate detection, permissions, holds, matching,
// settlement, fees, events, recording outcomes and, every 4,096 commands, collecting the changed
// rows and state hash. It excludes building the entries.
// Not here: the workload (FlowF1), the command line (EngineCommand).

import Glibc
import Raft
import Replica
import Schema
import Wire

/// The results of a run.
struct EngineFigures {
  var commands = 0
  var trades = 0
  /// The number of trades that paid the maker a rebate.
  var rebates = 0
  var volume: Int64 = 0
  var cpuSeconds = 0.0
  /// Per-command latencies, measured with one command per entry. They include reading the clock.
  var latencies: [UInt32] = []
  var stateHash: UInt128 = 0
  var duplicates = 0

  /// Allocations and retain/release calls in the timed section. `nil` without `HeapCounter`.
  var allocations: UInt64?
  var references: UInt64?

  mutating func recordHeapCounts(_ before: HeapCounter.Counts?, _ after: HeapCounter.Counts?) {
    guard let before, let after else { return }
    allocations = (allocations ?? 0) + after.allocations - before.allocations
    references = (references ?? 0) + after.references - before.references
  }

  var perSecond: Double { Double(commands) / cpuSeconds }

  /// Returns the latency quantile `part` (0 to 1), in nanoseconds.
  func latency(_ part: Double) -> UInt32 {
    guard !latencies.isEmpty else { return 0 }
    let sorted = latencies.sorted()
    return sorted[min(sorted.count - 1, Int(Double(sorted.count) * part))]
  }
}

/// A state machine driven by an order flow.
struct EngineRun<Stream: OrderStream>: ~Copyable {
  static var start: Int64 { 1_700_000_000_000_000 }
  /// The number of commands between row collections, like an applied batch on a real node.
  static var commandsPerRun: Int { 4096 }

  private(set) var machine = StateMachine(hashInterval: 1 << 60)
  private var flow: Stream
  private var requests = FlowRequests()
  private var stamp = start
  private var index: UInt64 = 0
  private var events = EventBatch()
  private var rows = RowBatch()
  private var outcomes = AppliedOutcomes()
  /// The log time between commands, in microseconds. It determines how quickly outcomes expire.
  private let pace: Int64
  private var paid: Int64 = 0
  var figures = EngineFigures()

  /// Sets up the exchange and preloads the book. `settings` are applied after the accounts exist.
  init(_ flow: Stream, preload: Int = FlowF1.preload, pace: Int64 = 50, settings: [Command] = [])
    throws
  {
    self.flow = flow
    self.pace = pace
    for command in FlowRequests.setUp() + settings {
      try apply([requests.request(command, stamp: stamp)], timed: false)
    }
    for _ in 0..<preload {
      try apply([requests.request(self.flow.passiveOrder(), stamp: stamp)], timed: false)
    }
    collect()
  }

  /// Runs `count` operations, with `batch` operations per log entry.
  mutating func run(_ count: Int, batch: Int, latencies: Bool = false) throws {
    var left = count
    while left > 0 {
      let chunk = min(left, Self.commandsPerRun)
      left -= chunk
      try runChunk(chunk, batch: batch, latencies: latencies)
    }
    figures.stateHash = machine.marker.stateHash
    figures.duplicates = machine.duplicatesCount
  }

  private mutating func runChunk(_ chunk: Int, batch: Int, latencies: Bool) throws {
    let entries = makeEntries(chunk, batch: batch)
    let counted = HeapCounter.read()
    let before = EngineClock.threadTime()
    for i in entries.indices {
      if latencies {
        let start = EngineClock.now()
        try machine.apply(entries[i], &events, &outcomes)
        figures.latencies.append(UInt32(clamping: EngineClock.now() - start))
      } else {
        try machine.apply(entries[i], &events, &outcomes)
      }
    }
    machine.collectRows(into: &rows)
    figures.cpuSeconds += Double(EngineClock.threadTime() - before) / 1e9
    figures.recordHeapCounts(counted, HeapCounter.read())
    figures.commands += chunk
    count()
    events.removeAll()
    rows.removeAll()
    outcomes.removeAll()
  }

  private mutating func makeEntries(_ count: Int, batch: Int) -> [Entry] {
    var entries: [Entry] = []
    var encoded: [[UInt8]] = []
    for i in 0..<count {
      var writer = ByteWriter(capacity: 256)
      CommandCodec.encode(requests.request(flow.next(), stamp: stamp), into: &writer)
      encoded.append(writer.bytes)
      stamp += pace
      if encoded.count == batch || i == count - 1 {
        entries.append(entry(encoded))
        encoded.removeAll(keepingCapacity: true)
      }
    }
    return entries
  }

  private mutating func entry(_ encoded: [[UInt8]]) -> Entry {
    index += 1
    return Entry(
      id: EntryID(term: Term(1), index: LogIndex(index)), kind: .command,
      payload: EntryPayload.encode(stamp: stamp, requests: encoded))
  }

  private mutating func apply(_ list: [Request], timed: Bool) throws {
    var encoded: [[UInt8]] = []
    for request in list {
      var writer = ByteWriter(capacity: 256)
      CommandCodec.encode(request, into: &writer)
      encoded.append(writer.bytes)
    }
    try machine.apply(entry(encoded), &events, &outcomes)
  }

  private mutating func collect() {
    machine.collectRows(into: &rows)
    events.removeAll()
    rows.removeAll()
    outcomes.removeAll()
  }

  private mutating func count() {
    for event in events.events {
      guard case .trade(let trade) = event else { continue }
      figures.trades += 1
      if trade.makerFee < 0 { figures.rebates += 1 }
      figures.volume += trade.quantity / FlowRequests.lot
    }
  }

  var openOrders: Int { machine.exchangeOpenOrders }
}

/// Clocks for the single-threaded benchmarks.
enum EngineClock {
  /// Returns this thread's CPU time in nanoseconds.
  static func threadTime() -> Int64 { read(CLOCK_THREAD_CPUTIME_ID) }
  static var threadSeconds: Double { Double(threadTime()) / 1e9 }
  static func now() -> Int64 { read(CLOCK_MONOTONIC) }

  private static func read(_ clock: clockid_t) -> Int64 {
    var time = timespec()
    clock_gettime(clock, &time)
    return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
  }
}
