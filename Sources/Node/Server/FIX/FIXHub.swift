// Routes reports and market updates from the publisher to the FIX sessions of each event loop.
//
// Invariants: deliveries reach a loop in order with the publisher's responses, which pages and
// snapshots rely on; the queue to a loop is bounded, and sessions that would miss a message are
// logged out.
// Not here: rendering (the FIX module), sockets (FIXConnection).

import FIX
import Market
import NIOCore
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
    for loop in loops { loop.fix.publish(batch) }
  }

  /// Passes the updates of watched symbols to the loops. Called by the publisher.
  func publish(_ updates: [MarketUpdate], to loops: [LoopState]) {
    let wanted = symbols.withLock { $0 }
    guard !wanted.isEmpty else { return }
    let watched = updates.filter { update in update.symbol.map { wanted[$0] != nil } ?? false }
    guard !watched.isEmpty else { return }
    for loop in loops { loop.fix.publish(watched) }
  }
}

/// The FIX connections of one event loop and their subscriptions.
final class FIXHub: @unchecked Sendable {  // loop-bound, except where noted
  private let loop: any EventLoop
  private let feed: FIXFeed
  private var connections: Set<FIXConnection> = []
  private var followers: [AccountID: Set<FIXConnection>] = [:]
  /// The number of streams that each connection has on a symbol.
  private var watchers: [SymbolID: [FIXConnection: Int]] = [:]
  private let openCount = Atomic<Int>(0)
  private let queuedBytes = Atomic<Int>(0)

  init(loop: any EventLoop, feed: FIXFeed) {
    self.loop = loop
    self.feed = feed
  }

  /// The number of open connections. Thread-safe.
  var count: Int { openCount.load(ordering: .acquiring) }

  func add(_ connection: FIXConnection) {
    connections.insert(connection)
    openCount.store(connections.count, ordering: .releasing)
  }

  func remove(_ connection: FIXConnection) {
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
    watchers[symbol, default: [:]].adjust(connection, by: change)
    if watchers[symbol]?.isEmpty == true { watchers[symbol] = nil }
    feed.watch(symbol, change: change)
  }

  func sweep(now: Int64) {
    for connection in connections { connection.sweep(now: now) }
  }

  func announceShutdown() {
    for connection in connections { connection.update { $0.announceShutdown() } }
  }

  /// Logs every session out after its pending requests.
  func closeAll(reason: String) {
    for connection in connections { connection.update { $0.end(reason: reason) } }
  }

  // MARK: Delivery

  /// Lets the sessions that watch a symbol report its status. Thread-safe.
  func reportStatus(of symbol: SymbolID) {
    loop.execute { [self] in
      for connection in (watchers[symbol] ?? [:]).keys {
        connection.update { $0.reportStatus(of: symbol) }
      }
    }
  }

  fileprivate func publish(_ batch: ReportBatch) {
    enqueue(bytes: batch.size) { [self] in
      var touched: Set<FIXConnection> = []
      // Consecutive reports often belong to one account, whose sessions are looked up only once.
      var (account, connections) = (AccountID?.none, [FIXConnection]())
      for item in batch.items {
        if item.account != account {
          account = item.account
          connections.removeAll(keepingCapacity: true)
          connections += followers[item.account] ?? []
          for connection in connections where touched.insert(connection).inserted {
            connection.readClock()
          }
        }
        for connection in connections {
          connection.session.deliver(item, of: batch)
          connection.flushBurst()
        }
      }
      for connection in touched { connection.session.finish(batch) }
      finish(touched)
    } orLose: {
      let accounts = Set(batch.items.map(\.account))
      return { [self] in accounts.flatMap { followers[$0] ?? [] } }
    }
  }

  fileprivate func publish(_ updates: [MarketUpdate]) {
    // An estimate: a trade holds two orders, and a depth diff its levels.
    let bytes = updates.reduce(0) { bytes, update in
      guard case .depth(let diff) = update else { return bytes + 512 }
      return bytes + 16 * (diff.bids.count + diff.asks.count)
    }
    enqueue(bytes: bytes) { [self] in
      var touched: Set<FIXConnection> = []
      for update in updates {
        guard let symbol = update.symbol, let all = watchers[symbol] else { continue }
        for connection in all.keys {
          if touched.insert(connection).inserted { connection.readClock() }
          connection.session.deliver(update, of: symbol)
          connection.flushBurst()
        }
      }
      finish(touched)
    } orLose: {
      let symbols = Set(updates.compactMap(\.symbol))
      return { [self] in symbols.flatMap { (watchers[$0] ?? [:]).keys } }
    }
  }

  /// Runs `deliver` on the loop. If too much is queued, calls `lose` instead, whose result lists the
  /// connections to log out. That result must not retain the messages.
  private func enqueue(
    bytes: Int, _ deliver: @escaping @Sendable () -> Void,
    orLose lose: () -> @Sendable () -> [FIXConnection]
  ) {
    guard count > 0 else { return }
    guard queuedBytes.load(ordering: .relaxed) <= StreamQueue.bytesMax else {
      let affected = lose()
      return loop.execute {
        for connection in affected() { connection.update { $0.endAfterLoss() } }
      }
    }
    queuedBytes.wrappingAdd(bytes, ordering: .relaxed)
    loop.execute { [self] in
      queuedBytes.wrappingSubtract(bytes, ordering: .relaxed)
      deliver()
    }
  }

  /// Carries out the effects of a delivery. Each connection is flushed at the end of the iteration.
  private func finish(_ touched: Set<FIXConnection>) {
    for connection in touched { connection.advance() }
  }
}

extension FIXConnection: Hashable {
  static func == (a: FIXConnection, b: FIXConnection) -> Bool { a === b }
  func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}

extension Dictionary where Value == Int {
  /// Adjusts a key's count, and removes the key when it reaches zero.
  fileprivate mutating func adjust(_ key: Key, by change: Int) {
    let sum = (self[key] ?? 0) + change
    self[key] = sum > 0 ? sum : nil
  }
}
