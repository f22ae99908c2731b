// LoopState: what belongs to one event loop: its connections, and the requests whose answers come from another thread.
//
// Invariants: touched on its own event loop only; a ticket is answered once and then forgotten; the lowest bits of a
// ticket name its loop.
// Not here: what requests mean (services), how answers come about (core and publisher).

import Admin
import Gateway
import NIOCore
import Synchronization

/// An answer on its way back to the loop that holds its ticket.
enum Delivery: Sendable {
  case outcome(UInt64, WriteOutcome)
  /// Stands before the outcome of the same ticket.
  case stages(UInt64, OrderStages)
  case response(UInt64, Response)
  /// The publisher has passed the read index; the request is handled again.
  case barrier(UInt64)
  case readFailed(UInt64)
  /// Whether a signature holds.
  case checked(UInt64, Bool)
  case control(UInt64, ControlOutcome)
  /// What is to be done next for the request.
  case next(UInt64, Action)
  /// The hash of a password.
  case hashed(UInt64, [UInt8])
  case mailed(UInt64, MailReceipt)

  var ticket: UInt64 {
    switch self {
    case .outcome(let ticket, _), .stages(let ticket, _), .response(let ticket, _),
      .barrier(let ticket),
      .readFailed(let ticket), .checked(let ticket, _), .control(let ticket, _),
      .next(let ticket, _), .hashed(let ticket, _), .mailed(let ticket, _):
      ticket
    }
  }
}

/// One event loop's share of the node.
final class LoopState: @unchecked Sendable {  // loop-bound, except for `deliver` and `isDraining`
  /// Bits of a ticket that name its loop.
  static let indexBits: UInt64 = 6
  static let loopsMax = 1 << Int(indexBits)
  /// A little longer than the replica's own patience, so that its answer normally comes first.
  static let patience: Int64 = 10_500_000
  /// For a snapshot: all of the state is read.
  static let snapshotPatience: Int64 = 3_600_000_000
  /// For a mail that is sent at once: longer than a server may take for it.
  static let mailPatience: Int64 = 75_000_000
  private static let ticketsMax = 16_384

  /// What an answer needs when it comes.
  enum Waiting {
    case write(ReplySlot, @Sendable (WriteOutcome) -> Response)
    case read(ReplySlot)
    /// What to do again once the barrier is passed.
    case barrier(ReplySlot, () -> Void)
    /// What to do once it is known whether the signature holds.
    case check(ReplySlot, (Bool) -> Void)
    case control(ReplySlot)
    /// What to do with the outcome of a write that is one step of several.
    case submit((WriteOutcome) -> Void)
    /// What to do with the next action; `failure` if the state could not be read.
    case look(ReplySlot, (Action) -> Void, failure: Response)
    case hash(ReplySlot, ([UInt8]) -> Void, failure: Response)
    case mail((MailReceipt) -> Void)
  }

  let loop: any EventLoop
  let metrics: Metrics
  let requests: RequestLog
  /// Of the write whose outcome comes next, where slow orders are looked for.
  private var stages: OrderStages?
  private let index: UInt64
  private var nextTicket: UInt64 = 1
  private var waiting: [UInt64: (until: Int64, what: Waiting)] = [:]
  private var connections: [ObjectIdentifier: HTTPConnection] = [:]
  private var dirty: [any AnsweredConnection] = []
  private var flushScheduled = false
  /// What the clients of this turn want of the core, each with the answer if it takes no more.
  private var offers: [(event: CoreEvent, refusal: Delivery)] = []
  private let draining = Atomic<Bool>(false)
  private let openCount = Atomic<Int>(0)
  private let waitingCount = Atomic<Int>(0)
  let streams: StreamHub
  private let published = StreamQueue()
  /// Payloads of user data on their way to this loop.
  private let userDataBytes = Atomic<Int>(0)
  let clock = HeaderClock()

  init(
    loop: any EventLoop, index: Int, metrics: Metrics, requests: RequestLog, feed: StreamFeed
  ) {
    precondition(index < Self.loopsMax, "too many event loops")
    self.loop = loop
    self.index = UInt64(index)
    self.metrics = metrics
    self.requests = requests
    streams = StreamHub(feed: feed, metrics: metrics)
  }

  /// Which loop a ticket belongs to.
  static func index(of ticket: UInt64) -> Int { Int(ticket & (1 << indexBits - 1)) }

  /// Set at shutdown: from now on a connection closes with the last answer that is due on it. Any thread.
  var isDraining: Bool {
    get { draining.load(ordering: .relaxed) }
    set { draining.store(newValue, ordering: .relaxed) }
  }

  /// Requests that wait for an answer. Any thread.
  var pendingRequests: Int { waitingCount.load(ordering: .relaxed) }

  /// Open client connections. Any thread.
  var openConnections: Int { openCount.load(ordering: .relaxed) }

  // MARK: Connections

  func add(_ connection: HTTPConnection) {
    connections[ObjectIdentifier(connection)] = connection
    openCount.store(connections.count, ordering: .relaxed)
  }

  func remove(_ connection: HTTPConnection) {
    connections[ObjectIdentifier(connection)] = nil
    openCount.store(connections.count, ordering: .relaxed)
  }

  /// Flushes a connection once at the end of this loop turn, however many answers it gets.
  func flushLater(_ connection: any AnsweredConnection) {
    dirty.append(connection)
    guard !flushScheduled else { return }
    flushScheduled = true
    loop.execute { [self] in self.flushDirty() }
  }

  private func flushDirty() {
    flushScheduled = false
    let all = dirty
    dirty.removeAll(keepingCapacity: true)
    for connection in all { connection.flushIfNeeded() }
  }

  // MARK: Tickets

  /// Remembers who waits, and names it. `nil`: too many wait already.
  func issue(_ what: Waiting, patience: Int64 = patience) -> UInt64? {
    guard waiting.count < Self.ticketsMax else { return nil }
    let ticket = nextTicket << Self.indexBits | index
    nextTicket += 1
    waiting[ticket] = (SystemClock.monotonic() + patience, what)
    waitingCount.store(waiting.count, ordering: .relaxed)
    return ticket
  }

  /// Hands an event to the core at the end of this loop turn, together with all others: pipelined orders then stand in
  /// one log entry, and the core is woken once.
  func offer(_ event: CoreEvent, to core: Inbox<CoreEvent>, orElse refusal: Delivery) {
    offers.append((event, refusal))
    guard offers.count == 1 else { return }
    loop.execute { [self] in
      let all = self.offers
      self.offers.removeAll(keepingCapacity: true)
      let taken = core.offer(contentsOf: all.map(\.event))
      for offer in all[taken...] { self.take(offer.refusal) }
    }
  }

  /// Answers a ticket that nobody else took.
  func withdraw(_ delivery: Delivery) { take(delivery) }

  /// Answers a request for which there was no ticket.
  func overload(_ what: Waiting) {
    switch what {
    case .write(let slot, let render): slot.send(render(.overloaded))
    case .read(let slot), .barrier(let slot, _), .check(let slot, _), .control(let slot):
      slot.send(ServiceReply.overloaded)
    case .submit(let goOn): goOn(.overloaded)
    case .mail(let goOn): goOn(MailReceipt(failure: "this node is busy"))
    case .look(let slot, _, let failure), .hash(let slot, _, let failure): slot.send(failure)
    }
  }

  /// Hands answers to their connections, in one loop turn. Any thread.
  func deliver(_ deliveries: [Delivery]) {
    guard !deliveries.isEmpty else { return }
    loop.execute { [self] in
      for delivery in deliveries { self.take(delivery) }
      self.flushDirty()
    }
  }

  /// Hands messages of market streams to their subscribers on this loop. Any thread.
  func publish(_ messages: [StreamMessage]) {
    guard published.add(messages) else { return }
    loop.execute { [self] in
      let waiting = self.published.take()
      self.streams.deliver(waiting.messages)
      self.streams.cut(waiting.lost)
      self.flushDirty()
    }
  }

  /// Hands user data to its subscribers on this loop, in one order with the answers: pages of the past tell what is
  /// left out before them. Where too much waits for the loop already, their connections end. Any thread.
  func deliver(_ batch: UserDataBatch) {
    let bytes = batch.messages.reduce(0) { $0 + $1.payload.count }
    let waiting = userDataBytes.wrappingAdd(bytes, ordering: .relaxed).newValue
    guard waiting <= StreamQueue.bytesMax else {
      userDataBytes.wrappingSubtract(bytes, ordering: .relaxed)
      let (lost, revocations) = (Set(batch.messages.map(\.key)), batch.revocations)
      return loop.execute { [self] in
        self.streams.cut(lost)
        for (_, revocation) in revocations { self.streams.revoke(revocation) }
      }
    }
    loop.execute { [self] in
      self.userDataBytes.wrappingSubtract(bytes, ordering: .relaxed)
      self.streams.deliver(userData: batch)
      self.flushDirty()
    }
  }

  /// Tells the clients of WebSockets that this server is about to end. Any thread.
  func announceShutdown() {
    let time = SystemClock.wall()
    loop.execute { [self] in self.streams.announceShutdown(at: time) }
  }

  /// Ends all streams: this node has nothing more to say on them. Any thread.
  func endStreams() {
    loop.execute { [self] in
      self.streams.closeAll(reason: "This server no longer follows the market")
    }
  }

  private func take(_ delivery: Delivery) {
    if case .stages(_, let stages) = delivery {
      self.stages = stages
      return
    }
    defer { stages = nil }
    guard let (_, what) = waiting.removeValue(forKey: delivery.ticket) else { return }
    waitingCount.store(waiting.count, ordering: .relaxed)
    switch (what, delivery) {
    case (.write(let slot, let render), .outcome(_, let outcome)):
      slot.send(render(outcome))
      if let stages { requests.judge(stages, outcome, since: slot.start) }
    case (.write(let slot, _), .response(_, let response)): slot.send(response)
    case (.read(let slot), .response(_, let response)): slot.send(response)
    case (.barrier(let slot, _), .response(_, let response)): slot.send(response)
    case (.check(let slot, _), .response(_, let response)): slot.send(response)
    case (.check(_, let goOn), .checked(_, let holds)): goOn(holds)
    case (.control(let slot), .control(_, let outcome)): slot.send(AdminAPI.response(outcome))
    case (.control(let slot), .response(_, let response)): slot.send(response)
    case (.barrier(_, let again), .barrier): again()
    case (.submit(let goOn), .outcome(_, let outcome)): goOn(outcome)
    case (.submit(let goOn), .response): goOn(.overloaded)
    case (.look(_, let goOn, _), .next(_, let action)): goOn(action)
    case (.hash(_, let goOn, _), .hashed(_, let hash)): goOn(hash)
    case (.mail(let goOn), .mailed(_, let receipt)): goOn(receipt)
    default: fail(what)
    }
  }

  private func fail(_ what: Waiting) {
    switch what {
    case .write(let slot, let render): slot.send(render(.unknown))
    case .control(let slot): slot.send(AdminAPI.response(.ended(.unknown)))
    case .submit(let goOn): goOn(.unknown)
    case .mail(let goOn): goOn(MailReceipt(failure: "the mail server takes too long"))
    case .look(let slot, _, let failure), .hash(let slot, _, let failure): slot.send(failure)
    case .read(let slot), .barrier(let slot, _), .check(let slot, _):
      slot.send(ServiceReply.readFailed)
    }
  }

  // MARK: Sweep

  /// Starts looking, once a second, for connections and requests that take too long.
  func startSweeping() {
    loop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { [self] _ in
      self.sweep(now: SystemClock.monotonic())
    }
  }

  private func sweep(now: Int64) {
    for connection in Array(connections.values) {
      if let since = connection.blockedSince, now - since > HTTPLimits.writeMicroseconds {
        connection.close()
      } else if let start = connection.requestStart, !connection.isHolding,
        now - start > HTTPLimits.requestMicroseconds
      {
        connection.close()
      } else if !connection.isBusy, now - connection.lastActive > HTTPLimits.idleMicroseconds {
        connection.close()
      }
    }
    let late = waiting.filter { $0.value.until < now }
    for ticket in late.keys.sorted() {
      guard let (_, what) = waiting.removeValue(forKey: ticket) else { continue }
      fail(what)
    }
    waitingCount.store(waiting.count, ordering: .relaxed)
    streams.sweep(now: now)
    flushDirty()
  }

  /// Answers everything that still waits: its outcome is unknown. For the end of a shutdown.
  func giveUp() {
    loop.execute { [self] in
      for ticket in self.waiting.keys.sorted() {
        if let (_, what) = self.waiting.removeValue(forKey: ticket) { self.fail(what) }
      }
      self.waitingCount.store(0, ordering: .relaxed)
      self.flushDirty()
    }
  }

  /// Closes connections on which nothing is due. For the end of a shutdown.
  func closeIdle() {
    loop.execute { [self] in
      let idle = self.connections.values.filter { !$0.isBusy }
      for connection in idle { connection.close() }
      self.streams.closeAll(reason: "Server shutdown")
    }
  }
}
