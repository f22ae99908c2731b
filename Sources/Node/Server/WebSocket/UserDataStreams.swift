// UserDataStreams: the accounts whose events one WebSocket connection gets.
//
// Invariants: an account is listened to once; who asks for what is past gets it page by page, and what happens only
// when those have caught up; a stream ends with a notice when its last permit does, and gets no event that follows the
// revocation in the log.
// Not here: what is told (Gateway's UserDataRenderer), who may listen (the sessions).

import Gateway
import NIOCore
import Schema

/// Belongs to one connection; touched on its event loop only.
final class UserDataStreams {
  private struct Listener {
    var subscription: UserDataSubscription
    /// An event as this surface sends it, under a permit of this origin.
    let form: (UserDataPermit.Origin, [UInt8]) -> [UInt8]
    /// A page was asked for.
    var waits = false

    func text(_ event: [UInt8]) -> [UInt8] {
      subscription.permits.last.map { form($0.origin, event) } ?? event
    }
  }

  /// Numbers of pages, among those of the session's own requests.
  static let firstPage: UInt64 = 1 << 63

  /// How long subscriptions outlast the leader, in microseconds. With the election timeout and the sweep interval, a
  /// node that is cut off closes them within 10 s.
  private static let leaderlessTimeout: Int64 = 7_000_000

  private let runner: ActionRunner
  private let shared: NodeShared
  private var listeners: [Int: Listener] = [:]
  /// The number of the next stream; none is used twice.
  private(set) var next = 0

  init(runner: ActionRunner, shared: NodeShared) {
    self.runner = runner
    self.shared = shared
  }

  /// What the connection waits for.
  var keys: [StreamKey] { listeners.values.map(\.subscription.streamKey) }

  /// The numbers under which accounts are listened to, ascending.
  var numbers: [Int] { listeners.keys.sorted() }

  /// Begins to listen; `false` if the account is listened to already, or the connection ended over it. `form` puts an
  /// event into the form of the surface.
  func begin(
    _ number: Int, _ subscription: UserDataSubscription, on connection: WebSocketConnection,
    form: @escaping (UserDataPermit.Origin, [UInt8]) -> [UInt8]
  ) -> Bool {
    guard !listeners.values.contains(where: { $0.subscription.account == subscription.account })
    else { return false }
    listeners[number] = Listener(subscription: subscription, form: form)
    next = number + 1
    // Before the first page is read, so that nothing falls between them.
    guard connection.subscribe(subscription.streamKey) else { return false }
    // Revocations are published only for subscribed accounts, so one may have been missed since the caller's check.
    revokeEnded([number], on: connection)
    ask(number, on: connection)
    return true
  }

  /// Lets another permit carry the stream of an account too; `false` if that is not listened to.
  func add(_ permit: UserDataPermit, to account: AccountID) -> Bool {
    guard
      let number = listeners.first(where: { $0.value.subscription.account == account })?.key
    else { return false }
    listeners[number]?.subscription.add(permit)
    return true
  }

  /// Ends a stream; `false` if there is no such number.
  @discardableResult
  func end(_ number: Int, on connection: WebSocketConnection) -> Bool {
    guard listeners[number] != nil else { return false }
    revoke([number], on: connection) { _ in true }
    return true
  }

  /// Takes back the permits that `isOver` names, and ends the streams that have no other. `isTold`: the client reads
  /// so.
  func revoke(
    _ some: [Int]? = nil, isTold: Bool = true, on connection: WebSocketConnection,
    _ isOver: (UserDataPermit) -> Bool
  ) {
    for number in some ?? numbers {
      guard var listener = listeners[number] else { continue }
      let gone = listener.subscription.revoke(isOver)
      if isTold {
        for origin in gone.map(\.origin) {
          let event = origin.ending(at: shared.clusterTime, listener.subscription.unit)
          connection.send(listener.form(origin, event))
        }
      }
      let isOver = listener.subscription.permits.isEmpty
      listeners[number] = isOver ? nil : listener
      if isOver { connection.unsubscribe(listener.subscription.streamKey) }
    }
  }

  /// Takes back the permits that a revocation ends.
  func revoke(_ revocation: Revocation, on connection: WebSocketConnection) {
    if !listeners.isEmpty { revoke(on: connection) { $0.isEnded(by: revocation) } }
  }

  private func revokeEnded(_ some: [Int], on connection: WebSocketConnection) {
    let catalog = shared.catalog.withLock { $0 }
    let time = shared.clusterTime
    revoke(some, on: connection) { !$0.holds(catalog, at: time) }
  }

  /// The text of a live message; `nil` if it is not to be sent: pages tell it, or have told it.
  func text(of message: StreamMessage, on connection: WebSocketConnection) -> [UInt8]? {
    guard let event = message.number,
      let number = listeners.first(where: { $0.value.subscription.streamKey == message.key })?.key,
      listeners[number]?.subscription.takes(event, hasRoom: connection.hasRoom) == true
    else { return nil }
    return listeners[number]?.text(message.payload)
  }

  /// Ends what is no longer allowed, and asks for pages that a slow client kept waiting.
  func sweep(on connection: WebSocketConnection) {
    if listeners.isEmpty { return }
    // Without a leader this node cannot learn of revocations.
    let leaderless = SystemClock.monotonic() - shared.leaderKnownAt.load(ordering: .relaxed)
    guard leaderless < Self.leaderlessTimeout else {
      return connection.close(CloseCode.tryAgainLater, "This server is cut off from its cluster")
    }
    revokeEnded(numbers, on: connection)
    for number in numbers { ask(number, on: connection) }
  }

  // MARK: Pages

  private func ask(_ number: Int, on connection: WebSocketConnection) {
    guard let listener = listeners[number], listener.subscription.isBehind, !listener.waits,
      connection.isWritable
    else { return }
    listeners[number]?.waits = true
    let slot = ReplySlot(connection: connection, number: Self.firstPage + UInt64(number))
    let page = Action.read(linearizable: true, answer: listener.subscription.nextPage)
    runner.run(page, slot, on: connection.loop) {}
  }

  /// Takes a page in. Where there is none after what the client named, the stream ends and the client reads why; where
  /// it was only too slow, nothing may be left out, so the connection ends.
  func take(_ page: Response, _ request: UInt64, on connection: WebSocketConnection) {
    let number = Int(request - Self.firstPage)
    guard var listener = listeners[number] else { return }
    listeners[number]?.waits = false
    listener.waits = false
    // What passes is asked for again by `sweep`.
    if page.status >= 500 { return }
    do throws(UserDataSubscription.PageFailure) {
      let events = try listener.subscription.take(page)
      listeners[number] = listener
      // A page is bounded, and the next one waits until the client has taken this one.
      for event in events { connection.send(listener.text(Array(event))) }
      ask(number, on: connection)
    } catch {
      guard listener.subscription.isClaimed else { return connection.cutSlow() }
      connection.send(error.answer.body)
      end(number, on: connection)
    }
  }
}
