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
    /// Returns this API's wrapping of an event.
    let envelope: (UserDataPermit.Origin) -> Envelope
    /// Whether a page request is queued or pending.
    var wantsPage = false

    func send(_ event: ArraySlice<UInt8>, on connection: WebSocketConnection) {
      connection.send(event, in: subscription.permits.last.map { envelope($0.origin) } ?? .plain)
    }
  }

  /// The first request number used for pages, far above those of the session's own requests.
  static let firstPage: UInt64 = 1 << 63

  /// How long subscriptions survive without a leader, in microseconds. With the election timeout and
  /// the sweep interval, a node that is cut off closes them within 10 s.
  private static let leaderlessTimeout: Int64 = 7_000_000

  /// The most pages that a connection reads at once, however many accounts it follows.
  private static let pagesMax = 4

  private let runner: ActionRunner
  private let shared: NodeShared
  private var listeners: [Int: Listener] = [:]
  /// The subscription id of each stream.
  private var streams: [StreamKey: Int] = [:]
  /// The number of permits that depend on each API key or session.
  private var credentials: [KeyID: Int] = [:]
  /// The subscriptions that wait for their turn to request a page.
  private var behind = CircularBuffer<Int>()
  private var pendingPages = 0
  /// Whether the end of some permits waits for earlier events.
  private var isRevoking = false
  /// The next subscription id. Ids are never reused.
  private(set) var next = 0

  init(runner: ActionRunner, shared: NodeShared) {
    self.runner = runner
    self.shared = shared
  }

  var count: Int { listeners.count }

  /// The active subscription ids in ascending order.
  var numbers: [Int] { listeners.keys.sorted() }

  /// Starts a subscription.
  ///
  /// - Throws: if the account is already subscribed on this connection, or has too many subscriptions on this node.
  func begin(
    _ number: Int, _ subscription: UserDataSubscription, on connection: WebSocketConnection,
    envelope: @escaping (UserDataPermit.Origin) -> Envelope
  ) throws(APIError) {
    let key = subscription.streamKey
    guard streams[key] == nil else { throw .alreadySubscribed }
    guard connection.takeSeat(subscription.account) else { throw AccountSeats.refusal }
    listeners[number] = Listener(subscription: subscription, envelope: envelope)
    streams[key] = number
    next = number + 1
    // Subscribe before reading the first page, so that no event is missed in between.
    guard connection.subscribe(key) else { return }
    count(subscription.permits, by: 1, on: connection)
    // Revocations are published only for subscribed accounts, so one may have been missed since the caller's check.
    revokeEnded([number], on: connection)
    requestPage(number, on: connection)
  }

  /// Adds a permit to an account's subscription. Returns `false` if there is none.
  func add(
    _ permit: UserDataPermit, to account: AccountID, on connection: WebSocketConnection
  ) -> Bool {
    guard
      let number = listeners.first(where: { $0.value.subscription.account == account })?.key
    else { return false }
    listeners[number]?.subscription.add(permit)
    count([permit], by: 1, on: connection)
    return true
  }

  /// Follows the revocations of exactly the credentials that have a permit.
  private func count(
    _ permits: [UserDataPermit], by change: Int, on connection: WebSocketConnection
  ) {
    let (fanout, subscriber) = (connection.loop.fanout, connection.subscriber)
    for key in permits.map(\.key) {
      credentials.adjust(key, by: change)
      if credentials[key] == nil {
        fanout.unsubscribe(subscriber, from: .credential(key))
      } else {
        fanout.subscribe(subscriber, to: .credential(key))
      }
    }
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
          connection.send(event[...], in: listener.envelope(origin))
        }
      }
      let isOver = listener.subscription.permits.isEmpty
      listeners[number] = isOver ? nil : listener
      count(gone, by: -1, on: connection)
      guard isOver else { continue }
      streams[listener.subscription.streamKey] = nil
      connection.unsubscribe(listener.subscription.streamKey)
      connection.releaseSeat(listener.subscription.account)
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

  /// Revokes the permits that have ended by now, after the events that precede their end.
  private func revokeEndedInOrder(on connection: WebSocketConnection) {
    let (catalog, time) = (shared.catalog.withLock { $0 }, shared.clusterTime)
    // The events before a revocation may still be on their way. The revocation itself follows them.
    if connection.loop.streams.feed.isCatalogAhead.load(ordering: .sequentiallyConsistent) {
      return
    }
    let ended = listeners.values.flatMap(\.subscription.permits).filter {
      !$0.isValid(catalog, at: time)
    }
    guard !ended.isEmpty, !exchange(&isRevoking, with: true) else { return }
    connection.loop.fanout.afterPublished(to: connection.subscriber) { [self] in
      isRevoking = false
      revoke(on: connection, ended.contains)
    }
  }

  /// Sends a live event, unless a replay page covers it.
  func deliver(_ message: StreamMessage, on connection: WebSocketConnection) {
    guard let event = message.number, let number = streams[message.key],
      listeners[number]?.subscription.accepts(event) == true
    else { return }
    listeners[number]?.send(message.payload[...], on: connection)
  }

  /// Reads the stored events from this one on, because the live ones are no longer kept.
  func fallBehind(at message: StreamMessage, on connection: WebSocketConnection) {
    guard let event = message.number, let number = streams[message.key] else { return }
    listeners[number]?.subscription.fallBehind(at: event)
    requestPage(number, on: connection)
  }

  /// Ends expired subscriptions, and retries replays.
  func sweep(on connection: WebSocketConnection) {
    if listeners.isEmpty { return }
    // Without a leader this node cannot learn of revocations.
    guard shared.contact.leaderlessTime < Self.leaderlessTimeout else {
      return connection.closeForLostLeader()
    }
    revokeEndedInOrder(on: connection)
    for number in numbers { requestPage(number, on: connection) }
    requestPages(on: connection)
  }

  // MARK: Pages

  private func requestPage(_ number: Int, on connection: WebSocketConnection) {
    guard let listener = listeners[number], listener.subscription.isBehind, !listener.wantsPage
    else { return }
    listeners[number]?.wantsPage = true
    // The pages cover all live events that precede the last of them.
    connection.loop.fanout.pause(connection.subscriber, .stream(listener.subscription.streamKey))
    behind.append(number)
    requestPages(on: connection)
  }

  /// Continues the replays, as far as the client reads and the node has room for their pages.
  func requestPages(on connection: WebSocketConnection) {
    while pendingPages < Self.pagesMax, !behind.isEmpty, connection.takesPages {
      let number = behind.removeFirst()
      guard let listener = listeners[number] else { continue }
      pendingPages += 1
      let slot = ResponseSlot(connection: connection, number: Self.firstPage + UInt64(number))
      let page = Action.read(
        linearizable: true, payer: .account(listener.subscription.account),
        render: listener.subscription.nextPage)
      runner.run(page, slot, on: connection.loop) {}
    }
  }

  /// Handles a replay page. If the position that the client requested is unavailable, the stream
  /// ends with an error. If the client merely fell behind, the connection is closed, because events
  /// must not be skipped.
  func receivePage(_ page: Response, _ request: UInt64, on connection: WebSocketConnection) {
    let number = Int(request - Self.firstPage)
    pendingPages -= 1
    listeners[number]?.wantsPage = false
    // `sweep` retries after a transient error.
    if page.status >= 500 { return }
    defer { requestPages(on: connection) }
    // The page may have overtaken a revocation that waits behind other messages.
    revokeEnded([number], on: connection)
    guard var listener = listeners[number] else { return }
    do throws(UserDataSubscription.PageFailure) {
      let events = try listener.subscription.take(page)
      listeners[number] = listener
      if !listener.subscription.isBehind {
        connection.loop.fanout.resume(
          connection.subscriber, .stream(listener.subscription.streamKey))
      }
      // Pages are bounded, and the next one is requested only while the client keeps reading.
      for event in events { listener.send(event, on: connection) }
      connection.flushIfNeeded()
      requestPage(number, on: connection)
    } catch {
      guard listener.subscription.isClaimed else { return connection.closeAfterGap(isSlow: true) }
      connection.send(error.response.body)
      end(number, on: connection)
    }
  }
}
