// Routes reports and market updates from the publisher to the FIX sessions of each event loop.
//
// Invariants: reports reach a loop in order with the publisher's responses, which pages rely on; the queue to a loop is
// bounded, and sessions that would miss a message are logged out.
// Not here: rendering (the FIX module), sending market data (Fanout), sockets (FIXConnection).

import FIX
import Market
import Schema
import Synchronization

/// Counts the subscriptions of all loops, so that the publisher skips everything else. Thread-safe.
final class FIXFeed: Sendable {
  private let accounts = Mutex<[AccountID: Int]>([:])
  private let symbols = Mutex<[SymbolID: Int]>([:])

  fileprivate func follow(_ account: AccountID, change: Int) {
    accounts.withLock { $0.adjust(account, by: change) }
  }

  fileprivate func watch(_ symbol: SymbolID, change: Int) {
    symbols.withLock { $0.adjust(symbol, by: change) }
  }

  /// Renders a batch's reports and passes them to the loops. Called by the publisher.
  func publish(_ events: EventBatch, _ catalog: Catalog, to loops: [LoopState]) {
    let wanted = accounts.withLock { $0 }
    guard !wanted.isEmpty else { return }
    // An event asks about the same account several times, and hashing is slow.
    var last: (account: AccountID, isWanted: Bool)?
    let batch = ReportBatch(events, catalog) { account in
      if last?.account != account { last = (account, wanted[account] != nil) }
      return last?.isWanted == true
    }
    guard !batch.items.isEmpty else { return }
    let queued = QueuedReports(batch, loops[0].budget)
    for loop in loops { loop.fix.publish(queued) }
  }

  /// Passes the updates of watched symbols to the loops. Called by the publisher.
  func publish(_ updates: [MarketUpdate], to loops: [LoopState]) {
    let wanted = symbols.withLock { $0 }
    guard !wanted.isEmpty else { return }
    loops.publish(
      updates.compactMap { update in
        update.symbol.flatMap { wanted[$0] == nil ? nil : .update($0, update) }
      })
  }
}

/// Reports that count towards the budget until every event loop has sent them.
private final class QueuedReports: Sendable {
  let batch: ReportBatch
  private let budget: OutputBudget

  init(_ batch: ReportBatch, _ budget: OutputBudget) {
    self.batch = batch
    self.budget = budget
    budget.changeMessages(by: batch.size)
  }

  deinit { budget.changeMessages(by: -batch.size) }
}

/// The FIX connections of one event loop and their subscriptions.
final class FIXHub: @unchecked Sendable {  // loop-bound, except where noted
  /// The reports that may wait for a loop: several seconds of a busy exchange's output.
  private static let queuedBytesMax = 32 << 20
  /// The reports of one step.
  private static let stepReports = 16

  private let feed: FIXFeed
  private let fanout: Fanout
  private let work: LoopWork
  private var connections: Set<FIXConnection> = []
  private var followers: [AccountID: Set<FIXConnection>] = [:]
  /// The connections that have had a part of the current batch of reports.
  private var touched: Set<FIXConnection> = []
  private let openCount = Atomic<Int>(0)
  private let queuedBytes = Atomic<Int>(0)

  init(feed: FIXFeed, fanout: Fanout, work: LoopWork) {
    self.feed = feed
    self.fanout = fanout
    self.work = work
  }

  /// The number of open connections. Thread-safe.
  var count: Int { openCount.load(ordering: .acquiring) }

  func add(_ connection: FIXConnection) {
    connections.insert(connection)
    openCount.store(connections.count, ordering: .releasing)
  }

  func remove(_ connection: FIXConnection) {
    fanout.stop(connection.subscriber)
    connections.remove(connection)
    openCount.store(connections.count, ordering: .releasing)
  }

  func follow(_ account: AccountID, _ connection: FIXConnection, change: Int) {
    var all = followers[account] ?? []
    if change > 0 { all.insert(connection) } else { all.remove(connection) }
    followers[account] = all.isEmpty ? nil : all
    feed.follow(account, change: change)
  }

  func watch(_ symbol: SymbolID, _ connection: FIXConnection, change: Int) {
    connection.streamCounts.adjust(symbol, by: change)
    if connection.streamCounts[symbol] == nil {
      fanout.unsubscribe(connection.subscriber, from: .symbol(symbol))
    } else {
      fanout.subscribe(connection.subscriber, to: .symbol(symbol))
    }
    feed.watch(symbol, change: change)
  }

  func sweep() { visitAll { $0.sweep(now: SystemClock.monotonic()) } }

  func announceShutdown() { visitAll { $0.update { $0.announceShutdown() } } }

  /// Logs every session out after its pending requests.
  func closeAll(reason: String) { visitAll { $0.end(reason: reason) } }

  private func visitAll(_ visit: @escaping (FIXConnection) -> Void) {
    work.add(.sweeps, each: connections) {
      visit($0)
      $0.flushIfNeeded()
    }
  }

  // MARK: Reports

  /// Queues reports for the loop. If too many wait, the sessions of their accounts are logged out instead.
  fileprivate func publish(_ queued: QueuedReports) {
    guard count > 0 else { return }
    guard queuedBytes.load(ordering: .relaxed) <= Self.queuedBytesMax else {
      let accounts = Array(Set(queued.batch.items.map(\.account)))
      return work.post(.published) { [self] position in
        for connection in followers[accounts[position]] ?? [] {
          connection.update { $0.endAfterLoss() }
        }
        return position + 1 < accounts.count ? .more : .done
      }
    }
    queuedBytes.wrappingAdd(queued.batch.size, ordering: .relaxed)
    work.post(.published) { [self] step in
      let batch = queued.batch
      let items = batch.items.dropFirst(step * Self.stepReports).prefix(Self.stepReports)
      if !items.isEmpty { deliver(items, of: batch) }
      guard items.endIndex == batch.items.count else { return .more }
      // Each connection is flushed at the end of the turn.
      if let connection = touched.popFirst() { connection.update { $0.finish(batch) } }
      guard touched.isEmpty else { return .more }
      queuedBytes.wrappingSubtract(batch.size, ordering: .relaxed)
      return .done
    }
  }

  private func deliver(_ items: ArraySlice<ReportBatch.Item>, of batch: ReportBatch) {
    // Consecutive reports often belong to one account, whose sessions are looked up only once.
    var (account, connections) = (AccountID?.none, Set<FIXConnection>())
    for item in items {
      if item.account != account {
        (account, connections) = (item.account, followers[item.account] ?? [])
        for connection in connections {
          touched.insert(connection)
          connection.refresh()
        }
      }
      for connection in connections {
        connection.session.deliver(item, of: batch)
        connection.flushBurst()
      }
    }
  }
}

extension FIXConnection: Hashable {
  static func == (a: FIXConnection, b: FIXConnection) -> Bool { a === b }
  func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}

extension Dictionary where Value == Int {
  /// Adjusts a key's count, and removes the key when it reaches zero.
  mutating func adjust(_ key: Key, by change: Int) {
    let sum = (self[key] ?? 0) + change
    self[key] = sum > 0 ? sum : nil
  }
}
