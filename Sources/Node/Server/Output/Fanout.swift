// Sends stream messages to the subscribers of one event loop, each at the pace of its client.
//
// A message is kept once. Subscribers take turns to copy a few kilobytes, and only while their sockets take them, so a
// client that does not read costs neither time nor memory of its own.
// Invariants: a subscriber gets the messages of all its topics in the order of publication. It never gets a gap in
// market data, and never misses a revocation. Unless it is far behind, no response overtakes an earlier message.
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
  /// The seconds of a client's own lag after which nothing is held for it. It can then unsubscribe before `ageMax`.
  static let holdSecondsMax: Int64 = 3
  /// The user data that an event loop may keep however much the others keep.
  private static let userShare = userBytesMax / LoopState.loopsMax
  /// A search for blocked subscribers takes O(subscriptions), so the next waits for this much in new messages.
  private static let searchGrowth = 512 << 10
  /// The most messages of one step.
  static let stepMessages = 256

  private let loop: any EventLoop
  private let work: LoopWork
  private let budget: OutputBudget
  private var topics: [TopicKey: Topic] = [:]
  private var (marketBytes, userBytes) = (0, 0)
  /// The sequence number of the last message, and the memory of those since the last search.
  private var (latest, unsearchedBytes) = (0, 0)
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

  /// Keeps a subscription, but drops its waiting messages and skips all further ones until `resume`.
  func pause(_ subscriber: Subscriber, _ key: TopicKey) {
    guard unsubscribe(subscriber, from: key) else { return }
    subscriber.cursors[key] = Cursor(subscriber, Topic())
  }

  /// Continues a paused subscription with the messages that are added from now on.
  func resume(_ subscriber: Subscriber, _ key: TopicKey) {
    if unsubscribe(subscriber, from: key) { subscribe(subscriber, to: key) }
  }

  /// Sends a subscriber nothing more. It can still unsubscribe.
  func stop(_ subscriber: Subscriber) {
    guard subscriber.sink != nil else { return }
    subscriber.sink = nil
    subscriber.pending = CircularBuffer()
    subscriber.held.removeAll()
    for (key, cursor) in subscriber.cursors { detach(cursor, key) }
  }

  private func detach(_ cursor: Cursor, _ key: TopicKey) {
    let topic = cursor.topic
    topic.cursors[ObjectIdentifier(cursor)] = nil
    if cursor.isBehind { finish(cursor) }
    if topic.cursors.isEmpty, topics[key] === topic { topics[key] = nil }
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
    latest = message.sequence
    unsearchedBytes += message.footprint
    if unsearchedBytes >= Self.searchGrowth { keepBudget() }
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
    guard !subscriber.isQueued, subscriber.isWaiting else { return }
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
    if !sink.meter.isBlocked || subscriber.isActionDue { wake(subscriber) }
  }

  /// Writes a subscriber's next few messages without flushing. Returns `false` if the next must wait for the budget.
  @discardableResult private func fill(_ subscriber: Subscriber) -> Bool {
    guard let sink = subscriber.sink else { return true }
    for _ in 0..<Self.stepMessages {
      guard sink.unflushedBytes < OutputMeter.stepBytes else { break }
      if subscriber.isActionDue {
        let action = subscriber.held.removeFirst()
        action.run()
        // A large response flushes itself.
        if action.bytes < OutputMeter.stepBytes { continue } else { break }
      }
      guard !sink.meter.isBlocked, let cursor = subscriber.pending.first else { break }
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

  // MARK: Order

  /// Writes one step of a subscriber's messages. Returns `false` if a response must be held for more of them.
  func catchUp(_ subscriber: Subscriber) -> Bool {
    guard subscriber.isWaiting else { return true }
    guard subscriber.held.isEmpty else { return false }
    fill(subscriber)
    return subscriber.pending.isEmpty || subscriber.isFarBehind
  }

  /// Runs an action between the messages added so far and later ones, unless the subscriber is stopped first.
  func hold(for subscriber: Subscriber, bytes: Int = 0, _ action: @escaping () -> Void) {
    subscriber.held.append((latest, bytes, action))
    wake(subscriber)
  }

  /// Like `hold`, but at once if nothing waits.
  func afterMessages(of subscriber: Subscriber, _ action: @escaping () -> Void) {
    if catchUp(subscriber) { action() } else { hold(for: subscriber, action) }
  }

  /// Like `afterMessages`, and also after those that the publisher has sent but that have not been added.
  func afterPublished(to subscriber: Subscriber, _ action: @escaping () -> Void) {
    // Those messages may still be among the event loop's tasks.
    loop.assumeIsolated().execute { [self] in
      work.add(.published, each: [subscriber]) { [self] in afterMessages(of: $0, action) }
    }
  }

  // MARK: Limits

  /// Frees the messages that all subscribers have. Called once a second.
  func sweep() {
    work.add(.sweeps, each: topics.values) { [self] in trim($0) }
    work.add(.sweeps, each: [self]) { $0.keepBudget() }
  }

  /// Ends the wait for a subscriber that is too far behind through its own fault. Called once a second.
  func checkLag(of subscriber: Subscriber, at now: Int64) {
    defer { if subscriber.isActionDue { wake(subscriber) } }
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
    if userBytes > Self.userBytesMax { shrink(all(isRecoverable: true), Self.userBytesMax) }
  }

  /// Gives up the oldest messages of blocked subscribers while the messages of all event loops exceed the budget.
  /// Each loop may keep other topics, so its own limits do not bound their sum.
  private func keepBudget() {
    unsearchedBytes = 0
    guard budget.messageBytes > OutputBudget.bytesMax else { return }
    let kept = topics.values.filter { $0.oldest != nil }
    for topic in kept { trim(topic) }
    let excess = Int64(budget.messageBytes - OutputBudget.bytesMax)
    guard excess > 0 else { return }
    // The allowed age falls to 0 well before the publisher drops messages. All loops thus agree on which are oldest.
    let span = Int64(OutputBudget.messageBytesMax - OutputBudget.bytesMax) / 2
    let time = SystemClock.monotonic() - Self.ageMax * max(0, span - excess) / span
    let late = kept.flatMap(\.cursors.values).filter {
      $0.isBehind && $0.subscriber.sink?.meter.isBlocked == true && $0.next.time <= time
        && (!$0.next.isRecoverable || userBytes > Self.userShare)
    }
    guard let oldest = late.map(\.next.sequence).min() else { return }
    let last = oldest + (latest - oldest) / 8
    for cursor in late where cursor.isBehind && cursor.next.sequence <= last { overrun(cursor) }
    for topic in kept { trim(topic) }
  }

  private func all(isRecoverable: Bool) -> [Topic] {
    topics.values.filter { $0.oldest?.isRecoverable == isRecoverable }
  }

  /// Frees the messages that all subscribers have. If the rest is still near `limit`, drops its oldest eighth.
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
