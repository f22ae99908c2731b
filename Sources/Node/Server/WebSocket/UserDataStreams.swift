// The user data subscriptions of one WebSocket connection.
//
// Invariants: an account is subscribed at most once. Missed events are replayed in pages, and live
// events resume only after the replay catches up. A stream ends with a notice when its last permit
// ends, and gets no event that follows the revocation in the log.
// Not here: event formats (BinanceAPI's UserDataRenderer), authorisation (the sessions).

import BinanceAPI
import Gateway
import NIOCore
import Schema

/// A connection's user data subscriptions. Confined to its event loop.
final class UserDataStreams {
  private struct Listener {
    var subscription: UserDataSubscription
    /// Wraps an event in this API's message format.
    let wrap: (UserDataPermit.Origin, [UInt8]) -> [UInt8]
    /// Whether a page request is pending.
    var isPagePending = false

    func text(_ event: [UInt8]) -> [UInt8] {
      subscription.permits.last.map { wrap($0.origin, event) } ?? event
    }
  }

  /// The first request number used for pages, far above those of the session's own requests.
  static let firstPage: UInt64 = 1 << 63

  /// How long subscriptions survive without a leader, in microseconds. With the election timeout and
  /// the sweep interval, a node that is cut off closes them within 10 s.
  private static let leaderlessTimeout: Int64 = 7_000_000

  private let runner: ActionRunner
  private let shared: NodeShared
  private var listeners: [Int: Listener] = [:]
  /// The next subscription id. Ids are never reused.
  private(set) var next = 0

  init(runner: ActionRunner, shared: NodeShared) {
    self.runner = runner
    self.shared = shared
  }

  /// The subscribed streams.
  var keys: [StreamKey] { listeners.values.map(\.subscription.streamKey) }

  /// The active subscription ids in ascending order.
  var numbers: [Int] { listeners.keys.sorted() }

  /// Starts a subscription. Returns `false` if the account is already subscribed or a limit closed
  /// the connection. `wrap` formats each event for sending.
  func begin(
    _ number: Int, _ subscription: UserDataSubscription, on connection: WebSocketConnection,
    wrap: @escaping (UserDataPermit.Origin, [UInt8]) -> [UInt8]
  ) -> Bool {
    guard !listeners.values.contains(where: { $0.subscription.account == subscription.account })
    else { return false }
    listeners[number] = Listener(subscription: subscription, wrap: wrap)
    next = number + 1
    // Subscribe before reading the first page, so that no event is missed in between.
    guard connection.subscribe(subscription.streamKey) else { return false }
    // Revocations are published only for subscribed accounts, so one may have been missed since the caller's check.
    revokeEnded([number], on: connection)
    requestPage(number, on: connection)
    return true
  }

  /// Adds a permit to an account's subscription. Returns `false` if there is none.
  func add(_ permit: UserDataPermit, to account: AccountID) -> Bool {
    guard
      let number = listeners.first(where: { $0.value.subscription.account == account })?.key
    else { return false }
    listeners[number]?.subscription.add(permit)
    return true
  }

  /// Ends a stream. Returns `false` if no subscription has this id.
  @discardableResult
  func end(_ number: Int, on connection: WebSocketConnection) -> Bool {
    guard listeners[number] != nil else { return false }
    revoke([number], on: connection) { _ in true }
    return true
  }

  /// Revokes the permits that match `isOver` and ends streams that have none left. Notifies the
  /// client if `notifiesClient`.
  func revoke(
    _ some: [Int]? = nil, notifiesClient: Bool = true, on connection: WebSocketConnection,
    _ isOver: (UserDataPermit) -> Bool
  ) {
    for number in some ?? numbers {
      guard var listener = listeners[number] else { continue }
      let gone = listener.subscription.revoke(isOver)
      if notifiesClient {
        for origin in gone.map(\.origin) {
          let event = origin.terminationEvent(at: shared.clusterTime, listener.subscription.unit)
          connection.send(listener.wrap(origin, event))
        }
      }
      let isOver = listener.subscription.permits.isEmpty
      listeners[number] = isOver ? nil : listener
      if isOver { connection.unsubscribe(listener.subscription.streamKey) }
    }
  }

  /// Revokes the permits affected by `revocation`.
  func revoke(_ revocation: Revocation, on connection: WebSocketConnection) {
    if !listeners.isEmpty { revoke(on: connection) { $0.isEnded(by: revocation) } }
  }

  private func revokeEnded(_ some: [Int], on connection: WebSocketConnection) {
    let catalog = shared.catalog.withLock { $0 }
    let time = shared.clusterTime
    revoke(some, on: connection) { !$0.isValid(catalog, at: time) }
  }

  /// Returns the text of a live event, or `nil` if a replay page covers it.
  func text(of message: StreamMessage, on connection: WebSocketConnection) -> [UInt8]? {
    guard let event = message.number,
      let number = listeners.first(where: { $0.value.subscription.streamKey == message.key })?.key,
      listeners[number]?.subscription.accepts(event, hasCapacity: connection.hasCapacity) == true
    else { return nil }
    return listeners[number]?.text(message.payload)
  }

  /// Ends expired subscriptions and resumes replays that a slow client had paused.
  func sweep(on connection: WebSocketConnection) {
    if listeners.isEmpty { return }
    // Without a leader this node cannot learn of revocations.
    guard shared.contact.leaderlessTime < Self.leaderlessTimeout else {
      return connection.closeForLostLeader()
    }
    revokeEnded(numbers, on: connection)
    for number in numbers { requestPage(number, on: connection) }
  }

  // MARK: Pages

  private func requestPage(_ number: Int, on connection: WebSocketConnection) {
    guard let listener = listeners[number], listener.subscription.isBehind, !listener.isPagePending,
      connection.isWritable
    else { return }
    listeners[number]?.isPagePending = true
    let slot = ResponseSlot(connection: connection, number: Self.firstPage + UInt64(number))
    let page = Action.read(
      linearizable: true, payer: .account(listener.subscription.account),
      render: listener.subscription.nextPage)
    runner.run(page, slot, on: connection.loop) {}
  }

  /// Handles a replay page. If the position that the client requested is unavailable, the stream
  /// ends with an error. If the client merely fell behind, the connection is closed, because events
  /// must not be skipped.
  func receivePage(_ page: Response, _ request: UInt64, on connection: WebSocketConnection) {
    let number = Int(request - Self.firstPage)
    guard var listener = listeners[number] else { return }
    listeners[number]?.isPagePending = false
    listener.isPagePending = false
    // `sweep` retries after a transient error.
    if page.status >= 500 { return }
    do throws(UserDataSubscription.PageFailure) {
      let events = try listener.subscription.take(page)
      listeners[number] = listener
      // Pages are bounded, and the next one is requested only while the client keeps reading.
      for event in events { connection.send(listener.text(Array(event))) }
      requestPage(number, on: connection)
    } catch {
      guard listener.subscription.isClaimed else { return connection.disconnectSlowClient() }
      connection.send(error.response.body)
      end(number, on: connection)
    }
  }
}
