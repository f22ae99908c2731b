// The state of one event loop: its connections and the requests waiting for other threads.
//
// Invariants: confined to its event loop; each ticket completes exactly once; a ticket's low bits
// identify its loop.
// Not here: request handling (services), producing results (core and publisher threads).

import Admin
import BinanceAPI
import Gateway
import NIOCore
import Replica
import Schema
import Synchronization

/// A result for the event loop that issued its ticket. Large cases are indirect, because every
/// order's result is copied several times.
enum Delivery: Sendable {
  case completion(Completion)
  /// The stage timings of a write, delivered just before the outcome with the same ticket.
  indirect case stages(UInt64, OrderStages)
  indirect case response(UInt64, Response)
  /// The publisher has reached the read index, so the request can be retried.
  case barrier(UInt64)
  case readFailed(UInt64)
  indirect case control(UInt64, ControlResult)
  /// The request's next action.
  indirect case next(UInt64, Action)
  indirect case mailed(UInt64, MailReceipt)

  var ticket: UInt64 {
    switch self {
    case .completion(let completion): completion.ticket
    case .stages(let ticket, _), .response(let ticket, _),
      .barrier(let ticket), .readFailed(let ticket), .control(let ticket, _), .next(let ticket, _),
      .mailed(let ticket, _):
      ticket
    }
  }

  var isStages: Bool {
    if case .stages = self { true } else { false }
  }

  var isCompletion: Bool {
    if case .completion = self { true } else { false }
  }

  /// The size of a rendered response.
  var responseBytes: Int {
    switch self {
    case .response(_, let response), .next(_, .respond(let response)):
      response.content.expectedBytes
    default: 0
    }
  }
}

extension WriteOutcome {
  init(_ outcome: Outcome) {
    switch outcome {
    case .reply(let reply, let index, let stamp): self = .reply(reply, index: index, stamp: stamp)
    case .expired: self = .expired
    case .unknown: self = .unknown
    case .overloaded: self = .overloaded
    case .refused(let reason): self = .refused(reason)
    }
  }
}

/// The connections and pending requests of one event loop.
final class LoopState: @unchecked Sendable {  // loop-bound, except for `deliver` and `isDraining`
  /// The number of ticket bits that identify the loop.
  static let indexBits: UInt64 = 6
  static let loopsMax = 1 << Int(indexBits)
  /// The request timeout in microseconds. Slightly longer than the replica's, so that its result
  /// normally arrives first.
  static let requestTimeout: Int64 = 10_500_000
  /// The timeout for snapshots, which read the whole state.
  static let snapshotTimeout: Int64 = 3_600_000_000
  /// The timeout for an email that a client waits for; longer than the SMTP timeout.
  static let mailTimeout: Int64 = 75_000_000
  static let ticketsMax = 16_384
  /// The number of additional tickets that only cancels and operators' requests may use.
  private static let ticketsReserved = 4096
  /// The outcomes of writes that one step completes.
  private static let stepOutcomes = 64

  /// Describes how a pending request continues when its result arrives.
  enum Waiting {
    case write(ResponseSlot, WriteRenderer)
    case read(ResponseSlot)
    /// Retries the request after the barrier.
    case barrier(ResponseSlot, () -> Void)
    case control(ResponseSlot)
    /// Continues with the outcome of a write in a multi-step action.
    case submit((WriteOutcome) -> Void)
    /// Continues with the action that a read or a worker returns, or sends `failure`.
    indirect case step(ResponseSlot, (Action) -> Void, failure: Response)
    case mail((MailReceipt) -> Void)
  }

  let loop: any EventLoop
  let metrics: Metrics
  let requests: RequestLog
  /// Samples writes for tracing; `nil` if tracing is off.
  let tracer: Tracer?
  /// The stages of the write whose outcome is delivered next, if the slow order log or tracing is on.
  private var stages: OrderStages?
  private let index: UInt64
  private var waiting = TicketTable<Waiting>()
  private var connections: [ObjectIdentifier: HTTPConnection] = [:]
  private var dirty: [any ResponseSink] = []
  private var flushScheduled = false
  /// This iteration's writes and other events for the core thread.
  private var submissions = SubmissionBuffer()
  private var offers: [CoreEvent] = []
  private var offersScheduled = false
  private let draining = Atomic<Bool>(false)
  private let openCount = Atomic<Int>(0)
  private let waitingCount = Atomic<Int>(0)
  let streams: StreamHub
  let fix: FIXHub
  let budget: OutputBudget
  let work: LoopWork
  let fanout: Fanout
  let clock = HeaderClock()

  init(
    loop: any EventLoop, index: Int, metrics: Metrics, requests: RequestLog, feed: StreamFeed,
    budget: OutputBudget = OutputBudget(), tracer: Tracer? = nil
  ) {
    precondition(index < Self.loopsMax, "too many event loops")
    self.loop = loop
    self.index = UInt64(index)
    self.metrics = metrics
    self.requests = requests
    self.tracer = tracer
    self.budget = budget
    work = LoopWork(loop)
    fanout = Fanout(loop, work, budget)
    streams = StreamHub(feed: feed, fanout: fanout, work: work, metrics: metrics)
    fix = FIXHub(feed: feed.fix, fanout: fanout, work: work)
    work.endTurn = { [weak self] in self?.flushDirty() }
  }

  /// Returns the index of the loop that issued a ticket.
  static func index(of ticket: UInt64) -> Int { Int(ticket & (1 << indexBits - 1)) }

  /// Set during shutdown, when each connection closes after its last response. Thread-safe.
  var isDraining: Bool {
    get { draining.load(ordering: .relaxed) }
    set { draining.store(newValue, ordering: .relaxed) }
  }

  /// The number of pending requests. Thread-safe.
  var pendingRequests: Int { waitingCount.load(ordering: .relaxed) }

  /// The number of open client connections. Thread-safe.
  var openConnections: Int { openCount.load(ordering: .relaxed) }

  // MARK: Connections

  /// The number of HTTP, WebSocket and FIX connections.
  var clientConnections: Int { openConnections + streams.count + fix.count }

  func add(_ connection: HTTPConnection) {
    connections[ObjectIdentifier(connection)] = connection
    openCount.store(connections.count, ordering: .relaxed)
  }

  func remove(_ connection: HTTPConnection) {
    connections[ObjectIdentifier(connection)] = nil
    openCount.store(connections.count, ordering: .relaxed)
  }

  /// Flushes a connection once at the end of this iteration, however many responses it gets.
  func flushLater(_ connection: any ResponseSink) {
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

  /// Registers a pending request and returns its ticket, or `nil` if too many are pending.
  func issue(
    _ continuation: consuming Waiting, timeout: Int64 = requestTimeout,
    mayUseReserve: @autoclosure () -> Bool = false
  ) -> UInt64? {
    let count = pendingRequests
    guard
      count < Self.ticketsMax || count < Self.ticketsMax + Self.ticketsReserved && mayUseReserve()
    else { return nil }
    waitingCount.store(count + 1, ordering: .relaxed)
    return waiting.insert(continuation, until: SystemClock.monotonic() + timeout) << Self.indexBits
      | index
  }

  /// Batches writes for the core thread until the end of this iteration, so that pipelined orders
  /// share a log entry and a wake-up.
  func submit(_ request: Request, ticket: UInt64, to core: CoreInbox) {
    scheduleOffers(to: core)
    submissions.append(request, ticket: ticket)
  }

  /// Like `submit`, for a read or a control request.
  func offer(_ event: CoreEvent, to core: CoreInbox) {
    scheduleOffers(to: core)
    offers.append(event)
  }

  private func scheduleOffers(to core: CoreInbox) {
    guard !offersScheduled else { return }
    offersScheduled = true
    loop.execute { [self] in
      offersScheduled = false
      var events = exchange(&offers, with: [])
      if !submissions.isEmpty { events.append(.submit(submissions.take())) }
      for event in events[core.offer(contentsOf: events)...] { rejectUnqueued(event, core) }
    }
  }

  /// Completes the tickets of an event that did not fit in the core thread's inbox. The number of tickets
  /// bounds the requests that bypass its capacity.
  private func rejectUnqueued(_ event: CoreEvent, _ core: CoreInbox) {
    switch event {
    case .submit(let writes):
      let reserved = writes.filter(\.mayUseReserve)
      if !reserved.isEmpty { core.post(.submit(reserved)) }
      for write in writes where !write.mayUseReserve {
        complete(.completion(Completion(ticket: write.ticket, outcome: write.outcomeIfUnqueued)))
      }
    case .read(let query): complete(.response(query.ticket, ServiceResponse.overloaded))
    default: core.post(event)
    }
  }

  /// Completes a ticket whose work could not be queued.
  func completeUnqueued(_ delivery: Delivery) { complete(delivery) }

  /// Delivers results to their connections. Thread-safe.
  func deliver(_ deliveries: [Delivery]) {
    guard !deliveries.isEmpty else { return }
    guard !deliveries.contains(where: \.isCompletion) else { return deliver(outcomes: deliveries) }
    budget.changeResponses(by: deliveries.reduce(0) { $0 + $1.responseBytes })
    work.post(.published) { [self] position in
      budget.changeResponses(by: -deliveries[position].responseBytes)
      completeStep(deliveries, position..<position + 1)
      return position + 1 < deliveries.count ? .more : .done
    }
  }

  /// Delivers the core thread's results, which are small and never wait behind the publisher's.
  private func deliver(outcomes: [Delivery]) {
    work.post(.outcomes) { [self] step in
      let end = min((step + 1) * Self.stepOutcomes, outcomes.count)
      completeStep(outcomes, step * Self.stepOutcomes..<end)
      return end < outcomes.count ? .more : .done
    }
  }

  /// Adds stream messages for this loop's subscribers. They never overtake an earlier response, because the live
  /// messages that follow a replay page or a snapshot would then be skipped. Thread-safe.
  func publish(_ messages: [Broadcast]) {
    guard !messages.isEmpty else { return }
    work.post(.published) { [self] position in
      fanout.add(messages[position])
      return position + 1 < messages.count ? .more : .done
    }
  }

  /// Notifies WebSocket and FIX clients that the server is about to shut down. Thread-safe.
  func announceShutdown() {
    let time = SystemClock.wall()
    loop.execute { [self] in
      self.streams.announceShutdown(at: time)
      self.fix.announceShutdown()
    }
  }

  /// Closes all streams because this node no longer has current data. Thread-safe.
  func endStreams() {
    loop.execute { [self] in
      self.streams.closeAll(reason: "Market data is unavailable on this server")
      self.fix.closeAll(reason: "This server has no current data. Use another server.")
    }
  }

  /// Completes one step's deliveries. Stages move to the step of their outcome, since other lanes run in between.
  private func completeStep(_ all: [Delivery], _ step: Range<Int>) {
    func boundary(_ end: Int) -> Int { end > 0 && all[end - 1].isStages ? end - 1 : end }
    for position in boundary(step.lowerBound)..<boundary(step.upperBound) {
      complete(all[position])
    }
  }

  private func complete(_ delivery: Delivery) {
    if case .stages(_, let stages) = delivery {
      self.stages = stages
      return
    }
    defer { stages = nil }
    guard let continuation = waiting.remove(delivery.ticket >> Self.indexBits) else { return }
    waitingCount.store(pendingRequests - 1, ordering: .relaxed)
    guard case .completion(let completion) = delivery else { return resume(continuation, delivery) }
    switch consume continuation {
    case .write(let slot, let renderer): completeWrite(slot, renderer, completion)
    case .submit(let resume): resume(WriteOutcome(completion.outcome))
    case let other: fail(other)
    }
  }

  private func completeWrite(
    _ slot: ResponseSlot, _ renderer: WriteRenderer, _ completion: Completion
  ) {
    var outcome: WriteOutcome { WriteOutcome(completion.outcome) }
    let stages = stages
    var response: Response?
    completion.withEncodedReply { response = renderer.response(to: $0) }
    finishWrite(slot, response.take() ?? renderer(outcome), stages, order: outcome.placedOrder)
    if let stages { requests.recordIfSlow(stages, outcome, since: slot.start) }
  }

  private func resume(_ continuation: Waiting, _ delivery: Delivery) {
    switch (continuation, delivery) {
    case (.write(let slot, _), .response(_, let response)): finishWrite(slot, response, stages)
    case (.read(let slot), .response(_, let response)): slot.send(response)
    case (.barrier(let slot, _), .response(_, let response)): slot.send(response)
    case (.control(let slot), .control(_, let outcome)): slot.send(AdminAPI.response(outcome))
    case (.control(let slot), .response(_, let response)): slot.send(response)
    case (.barrier(_, let retry), .barrier): retry()
    case (.submit(let resume), .response): resume(.overloaded)
    case (.step(_, let resume, _), .next(_, let action)): resume(action)
    case (.step(let slot, _, let failure), .response(_, let response)) where failure.lacksCause:
      slot.send(response)
    case (.mail(let resume), .mailed(_, let receipt)): resume(receipt)
    default: fail(continuation)
    }
  }

  /// Sends the response to a write and passes the write to the tracer.
  func finishWrite(
    _ slot: ResponseSlot, _ response: Response, _ stages: OrderStages? = nil,
    order: @autoclosure () -> OrderID? = nil
  ) {
    slot.send(response)
    guard let tracer, let source = slot.trace else { return }
    let write = WriteTrace(
      source: source, status: response.status, stages: stages, order: order(), start: slot.start,
      end: SystemClock.monotonic())
    tracer.record(
      write, isSlow: requests.isSlow(write.end - write.start), dropped: metrics.traces.dropped)
  }

  private func fail(_ continuation: Waiting) {
    switch continuation {
    case .write(let slot, let render): finishWrite(slot, render(.unknown))
    case .control(let slot): slot.send(AdminAPI.response(.ended(.unknown)))
    case .submit(let resume): resume(.unknown)
    case .mail(let resume): resume(MailReceipt(failure: "the mail server timed out"))
    case .step(let slot, _, let failure): slot.send(failure)
    case .read(let slot), .barrier(let slot, _): slot.send(ServiceResponse.readFailed)
    }
  }

  // MARK: Sweep

  /// Starts checking for timed-out connections and requests once a second.
  func startSweeping() {
    loop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { [self] _ in
      // An overloaded loop may not have finished the last sweep.
      if work.isIdle(.sweeps) { sweep(now: SystemClock.monotonic()) }
    }
  }

  private func sweep(now: Int64) {
    work.add(.sweeps, each: connections.values) { $0.sweep(now: SystemClock.monotonic()) }
    failPending(dueBefore: now)
    streams.sweep()
    fix.sweep()
    fanout.sweep()
  }

  /// Fails the pending requests whose deadline is before `time`, oldest first.
  private func failPending(dueBefore time: Int64) {
    work.add(.outcomes, each: waiting.tickets(dueBefore: time)) { [self] ticket in
      guard let continuation = waiting.remove(ticket) else { return }
      waitingCount.store(pendingRequests - 1, ordering: .relaxed)
      fail(continuation)
    }
  }

  /// Fails all pending requests with an unknown outcome, at the end of a shutdown.
  func failPendingRequests() {
    loop.execute { [self] in failPending(dueBefore: .max) }
  }

  /// Closes idle connections and all WebSockets and FIX sessions, at the end of a shutdown.
  func closeIdle() {
    loop.execute { [self] in
      work.add(.sweeps, each: connections.values) { if !$0.isBusy { $0.close() } }
      self.streams.closeAll(reason: "Server shutdown")
      self.fix.closeAll(reason: "This server is stopping. Use another server.")
    }
  }
}
