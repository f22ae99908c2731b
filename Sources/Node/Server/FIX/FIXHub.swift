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
  /// An item without an update stands for a change of status.
  private var backlog = StreamBacklog<(symbol: SymbolID, update: MarketUpdate?)>()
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
    if watchers[symbol]?[connection] == nil { connection.watchedSince[symbol] = backlog.end }
    watchers[symbol, default: [:]].adjust(connection, by: change)
    if watchers[symbol]?.isEmpty == true { watchers[symbol] = nil }
    feed.watch(symbol, change: change)
  }

  func sweep(now: Int64) {
    backlog.trim(before: connections.compactMap(\.backlogPosition).min() ?? backlog.end, at: now)
    for connection in connections { connection.sweep(now: now) }
  }

  /// Sends a session what it has missed, while it can take more. Logs it out if an update is no longer kept.
  func catchUp(_ connection: FIXConnection) {
    while let position = connection.backlogPosition {
      guard position >= backlog.start else {
        connection.backlogPosition = nil
        return connection.session.closeSlowReader()
      }
      guard !connection.session.isFull else { return }
      connection.backlogPosition = position + 1 < backlog.end ? position + 1 : nil
      let (symbol, update) = backlog[position]
      if connection.watchedSince[symbol] ?? .max <= position {
        connection.deliver(update, of: symbol)
      }
    }
  }

  /// Sends an update or the status to a symbol's watchers, and keeps it for those that are behind.
  private func deliver(
    _ update: MarketUpdate?, of symbol: SymbolID, _ touched: inout Set<FIXConnection>
  ) {
    var isKept = false
    for connection in (watchers[symbol] ?? [:]).keys {
      if touched.insert(connection).inserted { connection.readClock() }
      if connection.backlogPosition != nil || connection.session.isFull {
        connection.backlogPosition = connection.backlogPosition ?? backlog.end
        isKept = true
      } else {
        connection.deliver(update, of: symbol)
      }
    }
    if isKept {
      backlog.append((symbol, update), bytes: Self.size(of: update), at: SystemClock.monotonic())
    }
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
      var touched: Set<FIXConnection> = []
      deliver(nil, of: symbol, &touched)
      finish(touched)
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

  /// Estimates the memory of an update.
  private static func size(of update: MarketUpdate?) -> Int {
    guard case .depth(let diff) = update else { return 128 }
    return 128 + 16 * (diff.bids.count + diff.asks.count)
  }

  fileprivate func publish(_ updates: [MarketUpdate]) {
    enqueue(bytes: updates.reduce(0) { $0 + Self.size(of: $1) }) { [self] in
      var touched: Set<FIXConnection> = []
      for update in updates {
        if let symbol = update.symbol { deliver(update, of: symbol, &touched) }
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
