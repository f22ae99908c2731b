// Tracks the stream subscriptions of one event loop's WebSocket connections.
//
// Invariants: confined to its event loop; every subscription is also counted in the node's
// `StreamFeed`.
// Not here: sending (Fanout), frames (WebSocketConnection), payloads (BinanceAPI).

import BinanceAPI
import Synchronization

/// Collects subscription changes from all loops for the publisher, which keeps the totals.
final class StreamFeed: Sendable {
  private struct State {
    /// Changes since the publisher last took them. Opposite changes cancel out, which bounds the
    /// size by the old and new subscriptions.
    var changes: [StreamKey: Int] = [:]
    var byAddress: [String: Int] = [:]
    var total = 0
  }

  /// The subscriptions of FIX sessions.
  let fix = FIXFeed()
  let seats = AccountSeats()
  /// Whether the node's catalog reflects events that the publisher has not yet passed to the event loops.
  let isCatalogAhead = Atomic(false)
  private let state = Mutex(State())
  private let subscriptions = Atomic<Int>(0)
  private let timed = Atomic<Int>(0)

  /// Counts a subscription. Returns `false` if the address group or the node is at its limit.
  func add(_ key: StreamKey, for address: String) -> Bool {
    let added = state.withLock { state in
      let own = state.byAddress[address] ?? 0
      guard state.total < WebSocketLimits.subscriptions,
        own < WebSocketLimits.subscriptionsPerAddress
      else { return false }
      state.total += 1
      state.byAddress[address] = own + 1
      Self.change(&state.changes, key, by: 1)
      return true
    }
    if added { subscriptions.wrappingAdd(1, ordering: .relaxed) }
    if added, key.isTimed { timed.wrappingAdd(1, ordering: .relaxed) }
    return added
  }

  func remove(_ key: StreamKey, for address: String) {
    state.withLock { state in
      state.total -= 1
      let own = (state.byAddress[address] ?? 1) - 1
      state.byAddress[address] = own > 0 ? own : nil
      Self.change(&state.changes, key, by: -1)
    }
    subscriptions.wrappingSubtract(1, ordering: .relaxed)
    if key.isTimed { timed.wrappingSubtract(1, ordering: .relaxed) }
  }

  private static func change(_ changes: inout [StreamKey: Int], _ key: StreamKey, by count: Int) {
    let sum = (changes[key] ?? 0) + count
    changes[key] = sum == 0 ? nil : sum
  }

  /// The number of subscriptions.
  var count: Int { subscriptions.load(ordering: .relaxed) }

  /// Whether any subscribed stream is driven by a timer.
  var isTimed: Bool { timed.load(ordering: .relaxed) > 0 }

  /// Returns and clears the changes since the last call.
  func takeChanges() -> [StreamKey: Int] {
    state.withLock { state in
      let changes = state.changes
      state.changes = [:]
      return changes
    }
  }
}

/// The WebSocket connections of one event loop and their subscriptions.
final class StreamHub {
  let feed: StreamFeed
  private let fanout: Fanout
  private let work: LoopWork
  private let metrics: Metrics
  private var lastPhase = 0
  private var connections: [ObjectIdentifier: WebSocketConnection] = [:]
  private let openCount = Atomic(0)

  init(feed: StreamFeed, fanout: Fanout, work: LoopWork, metrics: Metrics) {
    self.feed = feed
    self.fanout = fanout
    self.work = work
    self.metrics = metrics
  }

  /// The number of connections. Thread-safe.
  var count: Int { openCount.load(ordering: .relaxed) }

  /// Returns the phase (see `StreamKey`) for a new connection, in round-robin order.
  func nextPhase() -> Int {
    lastPhase += 1
    return lastPhase
  }

  func add(_ connection: WebSocketConnection) {
    connections[ObjectIdentifier(connection)] = connection
    openCount.store(connections.count, ordering: .relaxed)
    metrics.streams.connections.add()
  }

  func remove(_ connection: WebSocketConnection) {
    guard connections.removeValue(forKey: ObjectIdentifier(connection)) != nil else { return }
    openCount.store(connections.count, ordering: .relaxed)
    fanout.stop(connection.subscriber)
    for case .stream(let key) in Array(connection.subscriber.cursors.keys) {
      unsubscribe(connection, key)
    }
  }

  /// Returns `false` if the connection's address or the node has too many subscriptions.
  func subscribe(_ connection: WebSocketConnection, _ key: StreamKey) -> Bool {
    guard connection.subscriber.cursors[.stream(key)] == nil else { return true }
    guard feed.add(key, for: connection.address) else { return false }
    fanout.subscribe(connection.subscriber, to: .stream(key))
    return true
  }

  func unsubscribe(_ connection: WebSocketConnection, _ key: StreamKey) {
    guard fanout.unsubscribe(connection.subscriber, from: .stream(key)) else { return }
    feed.remove(key, for: connection.address)
  }

  func sweep() { visitAll { $0.sweep(now: SystemClock.monotonic()) } }

  /// Notifies every client of the shutdown. `time` is in microseconds since 1970.
  func announceShutdown(at time: Int64) {
    visitAll { connection in
      connection.afterMessages { connection.send(connection.session.shutdownNotice(at: time)) }
    }
  }

  /// Closes every connection after its pending requests complete.
  func closeAll(reason: String) { visitAll { $0.closeWhenIdle(reason: reason) } }

  private func visitAll(_ visit: @escaping (WebSocketConnection) -> Void) {
    work.add(.sweeps, each: connections.values) {
      visit($0)
      $0.flushIfNeeded()
    }
  }
}
