// Tracks the stream subscriptions of one event loop's WebSocket connections.
//
// Invariants: confined to its event loop; every subscription is also counted in the node's
// `StreamFeed`.
// Not here: frames (WebSocketConnection), payloads (BinanceAPI).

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
  /// `since` is the first position in the backlog that follows the subscription.
  private typealias Subscriber = (connection: WebSocketConnection, since: Int)

  let feed: StreamFeed
  private let metrics: Metrics
  private var lastPhase = 0
  private var connections: [ObjectIdentifier: WebSocketConnection] = [:]
  private var subscribers: [StreamKey: [ObjectIdentifier: Subscriber]] = [:]
  private var backlog = StreamBacklog<StreamMessage>()
  private let openCount = Atomic(0)

  init(feed: StreamFeed, metrics: Metrics) {
    self.feed = feed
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

  func remove(_ connection: WebSocketConnection, keys: [StreamKey]) {
    guard connections.removeValue(forKey: ObjectIdentifier(connection)) != nil else { return }
    openCount.store(connections.count, ordering: .relaxed)
    for key in keys { unsubscribe(connection, key) }
  }

  /// Returns `false` if the connection's address or the node has too many subscriptions.
  func subscribe(_ connection: WebSocketConnection, _ key: StreamKey) -> Bool {
    let id = ObjectIdentifier(connection)
    guard subscribers[key]?[id] == nil else { return true }
    guard feed.add(key, for: connection.address) else { return false }
    subscribers[key, default: [:]][id] = (connection, backlog.end)
    return true
  }

  func unsubscribe(_ connection: WebSocketConnection, _ key: StreamKey) {
    guard subscribers[key]?.removeValue(forKey: ObjectIdentifier(connection)) != nil else { return }
    if subscribers[key]?.isEmpty == true { subscribers[key] = nil }
    feed.remove(key, for: connection.address)
  }

  /// Sends each message to its subscribers; the event loop then flushes each connection once.
  func deliver(_ messages: some Sequence<StreamMessage>) {
    for message in messages {
      guard let all = subscribers[message.key] else { continue }
      let frames = StreamFrames(message)
      var isKept = false
      for (connection, _) in all.values {
        // User data has its own replay from the store.
        if message.number == nil, connection.backlogPosition != nil || connection.isFull() {
          connection.backlogPosition = connection.backlogPosition ?? backlog.end
          isKept = true
        } else {
          connection.deliver(frames)
        }
      }
      if isKept {
        backlog.append(message, bytes: message.payload.capacity + 128, at: SystemClock.monotonic())
      }
      metrics.streams.messages.add(UInt64(all.count))
    }
  }

  /// Sends a connection what it has missed, while it can take more. Disconnects it if a message is no longer kept.
  func catchUp(_ connection: WebSocketConnection) {
    // A write under TLS does not make the channel unwritable until it is flushed.
    var unflushed = 0
    while let position = connection.backlogPosition {
      guard position >= backlog.start else { return connection.disconnectSlowClient() }
      guard position < backlog.end else {
        connection.backlogPosition = nil
        return
      }
      guard connection.isWritable else { return }
      connection.backlogPosition = position + 1
      let message = backlog[position]
      guard subscribers[message.key]?[ObjectIdentifier(connection)]?.since ?? .max <= position
      else { continue }
      connection.deliver(StreamFrames(message))
      unflushed += message.payload.count
      if unflushed >= HTTPLimits.unflushedBytes {
        unflushed = 0
        connection.flushIfNeeded()
      }
    }
  }

  /// Sends user data, and ends each revoked subscription before any message that follows its revocation in the log.
  func deliver(userData batch: UserDataBatch) {
    var sent = 0
    for (position, revocation) in batch.revocations {
      deliver(batch.messages[sent..<position])
      sent = position
      revoke(revocation)
    }
    deliver(batch.messages[sent...])
  }

  /// Ends the subscriptions that depend on a revoked key or session. O(connections).
  func revoke(_ revocation: Revocation) {
    for connection in connections.values {
      connection.session.users.revoke(revocation, on: connection)
    }
  }

  /// Closes the connections subscribed to streams that lost messages.
  func disconnectSubscribers(of lost: Set<StreamKey>) {
    for key in lost {
      guard let all = subscribers[key] else { continue }
      for (connection, _) in Array(all.values) { connection.disconnectForOverload() }
    }
  }

  func sweep(now: Int64) {
    backlog.trim(
      before: connections.values.compactMap(\.backlogPosition).min() ?? backlog.end, at: now)
    for connection in Array(connections.values) { connection.sweep(now: now) }
  }

  /// Notifies every client of the shutdown. `time` is in microseconds since 1970.
  func announceShutdown(at time: Int64) {
    for connection in connections.values {
      connection.send(connection.session.shutdownNotice(at: time))
    }
  }

  /// Closes every connection after its pending requests complete.
  func closeAll(reason: String) {
    for connection in Array(connections.values) { connection.closeWhenIdle(reason: reason) }
  }
}
