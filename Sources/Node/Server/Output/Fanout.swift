// Sends stream messages to the subscribers of one event loop, each at the pace of its client.
//
// A message is kept once. Subscribers take turns to copy a few kilobytes, and only while their sockets take them, so a
// client that does not read costs neither time nor memory of its own.
// Invariants: a subscriber gets the messages of all its topics in the order of publication. It never gets a gap in
// market data, and never misses a revocation.
// Not here: formats (the connections), limits on the number of subscriptions (StreamFeed, AccountSeats).

import NIOCore

/// The topics of one event loop. Confined to it.
final class Fanout {
  /// The memory of the market data that waits for slower subscribers.
  static let marketBytesMax = 64 << 20
  /// The same for user data, in all and for one account. A subscriber that is further behind reads the stored events.
  static let userBytesMax = 16 << 20
  static let accountBytesMax = 4 << 20
  /// A subscriber may fall behind by `ageMax` microseconds, and by `lagBytes` more.
  static let ageMax: Int64 = 5_000_000
  static let lagBytes = 1 << 20
  /// The most messages of one step.
  static let stepMessages = 256

  private let loop: any EventLoop
  private let work: LoopWork
  private let budget: OutputBudget
  private var topics: [TopicKey: Topic] = [:]
  private var (marketBytes, userBytes) = (0, 0)
  private var ready = CircularBuffer<Subscriber>()
  private var isServing = false
  /// The subscribers whose next message is too large while the budget is scarce.
  private var postponed: [Subscriber] = []

  init(_ loop: any EventLoop, _ work: LoopWork, _ budget: OutputBudget) {
    self.loop = loop
    self.work = work
    self.budget = budget
  }

  // MARK: Subscriptions

  /// Subscribes to the messages that are added from now on.
  func subscribe(_ subscriber: Subscriber, to key: TopicKey) {
    guard subscriber.cursors[key] == nil else { return }
    let topic = topics[key] ?? Topic()
    let cursor = Cursor(subscriber, topic)
    subscriber.cursors[key] = cursor
    guard subscriber.sink != nil else { return }
    topics[key] = topic
    topic.cursors[ObjectIdentifier(cursor)] = cursor
  }

  /// Returns `false` if there was no such subscription.
  @discardableResult func unsubscribe(_ subscriber: Subscriber, from key: TopicKey) -> Bool {
    guard let cursor = subscriber.cursors.removeValue(forKey: key) else { return false }
    guard subscriber.sink != nil else { return true }
    if cursor.isBehind { subscriber.pending.removeAll { $0 === cursor } }
    detach(cursor, key)
    return true
  }

  /// Sends a subscriber nothing more. It can still unsubscribe.
  func stop(_ subscriber: Subscriber) {
    guard subscriber.sink != nil else { return }
    subscriber.sink = nil
    subscriber.pending = CircularBuffer()
    for (key, cursor) in subscriber.cursors { detach(cursor, key) }
  }

  private func detach(_ cursor: Cursor, _ key: TopicKey) {
    let topic = cursor.topic
    topic.cursors[ObjectIdentifier(cursor)] = nil
    if cursor.isBehind { finish(cursor) }
    if topic.cursors.isEmpty { topics[key] = nil }
  }

  /// Moves a cursor that counts as behind to the end of its topic.
  private func finish(_ cursor: Cursor) {
    cursor.position = cursor.topic.end
    cursor.topic.behind -= 1
    if cursor.topic.behind == 0 { trim(cursor.topic) }
  }

  private func trim(_ topic: Topic) {
    guard let isRecoverable = topic.oldest?.isRecoverable else { return }
    let before = topic.footprint
    topic.trim()
    count(topic.footprint - before, isRecoverable)
  }

  private func count(_ bytes: Int, _ isRecoverable: Bool) {
    if isRecoverable { userBytes += bytes } else { marketBytes += bytes }
  }

  // MARK: Sending

  /// Adds a message for its subscribers. O(subscribers) only if some of them have had all earlier ones.
  func add(_ message: Broadcast) {
    guard let topic = topics[message.topic] else { return }
    let position = topic.end
    topic.append(message)
    count(message.footprint, message.isRecoverable)
    if topic.behind < topic.cursors.count {
      topic.behind = topic.cursors.count
      for cursor in topic.cursors.values where cursor.position == position {
        cursor.subscriber.insert(cursor)
        wake(cursor.subscriber)
      }
    }
    if message.isLost { return overrun(topic, before: .max) }
    keepLimits(after: message, of: topic)
  }

  /// Gives a subscriber a turn if it has messages. Must be called when its connection is no longer blocked.
  func wake(_ subscriber: Subscriber) {
    guard !subscriber.isQueued, !subscriber.pending.isEmpty else { return }
    subscriber.isQueued = true
    ready.append(subscriber)
    guard !isServing else { return }
    isServing = true
    work.add(.streams) { [self] _ in
      if let next = ready.popFirst() { serve(next) }
      isServing = !ready.isEmpty
      return isServing ? .more : .done
    }
  }

  private func serve(_ subscriber: Subscriber) {
    guard let sink = subscriber.sink else { return }
    let mayContinue = fill(subscriber)
    sink.flushIfNeeded()
    guard mayContinue else { return postpone(subscriber) }
    subscriber.isQueued = false
    if !sink.meter.isBlocked { wake(subscriber) }
  }

  /// Writes a subscriber's next few messages without flushing. Returns `false` if the next must wait for the budget.
  @discardableResult func fill(_ subscriber: Subscriber) -> Bool {
    guard let sink = subscriber.sink, !sink.meter.isBlocked else { return true }
    for _ in 0..<Self.stepMessages {
      guard sink.unflushedBytes < OutputMeter.stepBytes, let cursor = subscriber.pending.first
      else { break }
      let message = cursor.next
      if message.length > OutputMeter.stepBytes, budget.isScarce { return false }
      // The sink may change its subscriptions, so the cursor moves first.
      _ = subscriber.pending.removeFirst()
      cursor.position += 1
      if cursor.isBehind { subscriber.insert(cursor) } else { finish(cursor) }
      sink.take(message)
    }
    return true
  }

  private func postpone(_ subscriber: Subscriber) {
    postponed.append(subscriber)
    guard postponed.count == 1 else { return }
    loop.assumeIsolated().scheduleTask(in: .milliseconds(20)) { [self] in
      for subscriber in exchange(&postponed, with: []) {
        subscriber.isQueued = false
        wake(subscriber)
      }
    }
  }

  // MARK: Limits

  /// Frees the messages that all subscribers have. Called once a second.
  func sweep() { work.add(.sweeps, each: topics.values) { [self] in trim($0) } }

  /// Ends the wait for a subscriber that is too far behind through its own fault. Called once a second.
  func checkLag(of subscriber: Subscriber, at now: Int64) {
    guard let sink = subscriber.sink, let oldest = subscriber.pending.first?.next.time else {
      subscriber.blockedSeconds = 0
      return
    }
    let blocked = subscriber.blockedSeconds + (sink.meter.isBlocked ? 1 : 0)
    subscriber.blockedSeconds = min(blocked, (now - oldest) / 1_000_000 + 1)
    let time = now - Self.ageMax
    guard oldest < time, subscriber.blockedSeconds * 1_000_000 >= Self.ageMax else { return }
    let lag = subscriber.pending.reduce(sink.meter.pendingBytes) {
      $0 + $1.topic.length(from: $1.position, before: time)
    }
    guard lag > Self.lagBytes else { return }
    while let cursor = subscriber.pending.first, cursor.next.time < time { overrun(cursor) }
  }

  private func keepLimits(after message: Broadcast, of topic: Topic) {
    guard message.isRecoverable else {
      if marketBytes > Self.marketBytesMax {
        shrink(all(isRecoverable: false), Self.marketBytesMax)
      }
      return
    }
    if topic.footprint > Self.accountBytesMax { shrink([topic], Self.accountBytesMax) }
    // Each event loop may keep other accounts, so the limit of one does not bound their sum.
    let most =
      Self.userBytesMax / (budget.messageBytes > OutputBudget.bytesMax ? LoopState.loopsMax : 1)
    if userBytes > most { shrink(all(isRecoverable: true), most) }
  }

  private func all(isRecoverable: Bool) -> [Topic] {
    topics.values.filter { $0.oldest?.isRecoverable == isRecoverable }
  }

  /// Frees what nobody needs. If little room results, gives up the oldest eighth of the messages.
  private func shrink(_ some: [Topic], _ limit: Int) {
    for topic in some { trim(topic) }
    guard some.reduce(0, { $0 + $1.footprint }) > limit / 16 * 15,
      let oldest = some.compactMap(\.oldest?.sequence).min(),
      let newest = some.compactMap(\.newest?.sequence).max()
    else { return }
    for topic in some { overrun(topic, before: oldest + (newest - oldest) / 8 + 1) }
  }

  /// Stops keeping a topic's messages before a sequence number.
  private func overrun(_ topic: Topic, before sequence: Int) {
    for cursor in Array(topic.cursors.values)
    where cursor.isBehind && cursor.next.sequence < sequence {
      overrun(cursor)
    }
    trim(topic)
  }

  private func overrun(_ cursor: Cursor) {
    let (subscriber, message) = (cursor.subscriber, cursor.next)
    guard let sink = subscriber.sink else { return }
    guard message.isRecoverable else {
      let isSlow = sink.meter.isBlocked && cursor.topic.newest?.isLost != true
      stop(subscriber)
      return work.add(.closings, each: [sink]) { $0.closeAfterGap(isSlow: isSlow) }
    }
    var revocations: [Broadcast] = []
    if case .revocation = message.content {
      revocations = (cursor.position..<cursor.topic.end).map { cursor.topic[$0] }
    }
    subscriber.pending.removeAll { $0 === cursor }
    finish(cursor)
    if revocations.isEmpty { sink.miss(from: message) }
    for revocation in revocations { sink.take(revocation) }
  }
}
