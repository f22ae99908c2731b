// One FIX connection: passes bytes and responses to its session and carries out its effects.
//
// Invariants: each chunk of the session's output is one write, and so one TLS record; the socket is
// flushed once per event loop iteration and not read while the session is paused.
// Not here: the protocol (the FIX module), reports (FIXHub), market data (Fanout).

import FIX
import Gateway
import Logging
import Market
import NIOCore
import Schema

/// The last handler of a FIX pipeline.
final class FIXConnection: ChannelDuplexHandler, ResponseSink, StreamSink, MeteredConnection {
  typealias InboundIn = ByteBuffer
  typealias OutboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  /// The output at which a burst is flushed early, so that it does not look like a slow reader.
  private static let burstBytes = 1 << 16

  let session: FIXSession
  private unowned let loop: LoopState
  private let runner: ActionRunner
  private let shared: NodeShared
  private var context: ChannelHandlerContext?
  /// The session's account, once it has logged on.
  private var account: AccountID?
  private var isAdvancing = false
  private var isReadPending = false
  private var needsFlush = false
  let meter: OutputMeter
  let subscriber = Subscriber()
  /// The number of streams that the session has on each symbol.
  var streamCounts: [SymbolID: Int] = [:]
  /// The access log records of pending requests, by request number.
  private var records: [UInt64: AccessRecord] = [:]

  init(
    _ port: FIXSession.Port, from address: ClientAddress, client: ClientService, shared: NodeShared,
    loop: LoopState
  ) {
    self.loop = loop
    self.shared = shared
    meter = OutputMeter(loop)
    runner = client.runner
    session = FIXSession(
      port, from: address, gateway: client.fix,
      clock: FIXSession.Clock(time: shared.clusterTime, uptime: SystemClock.monotonic())
    ) { shared.catalog.withLock { $0 } }
  }

  // MARK: Channel

  func handlerAdded(context: ChannelHandlerContext) {
    self.context = context
    // The channel becomes writable again below the backlog at which the session resumes its output.
    let most = FIXSession.bufferedBytesMax
    let mark = ChannelOptions.Types.WriteBufferWaterMark(low: most / 8, high: most / 4)
    try? context.channel.syncOptions?.setOption(.writeBufferWaterMark, value: mark)
    meter.attach(context.channel, owner: self)
    subscriber.sink = self
    loop.fix.add(self)
  }

  func handlerRemoved(context: ChannelHandlerContext) {
    meter.detach()
    self.context = nil
    update { $0.disconnected() }
  }

  func channelInactive(context: ChannelHandlerContext) {
    self.context = nil
    update { $0.disconnected() }
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let bytes = Self.unwrapInboundIn(data)
    if loop.fanout.catchUp(subscriber) { return receive(bytes) }
    // An answer, an unsubscription or a Logout must not overtake earlier market data.
    loop.fanout.hold(for: subscriber) { [self] in receive(bytes) }
  }

  private func receive(_ bytes: ByteBuffer) {
    update { session in
      session.isServing =
        shared.servesMarketData.load(ordering: .acquiring) && !loop.isDraining
        && !shared.contact.isLost
      bytes.withUnsafeReadableBytes { session.receive($0) }
    }
  }

  private var isPaused: Bool { session.isPaused || !subscriber.held.isEmpty }

  func read(context: ChannelHandlerContext) {
    if isPaused { isReadPending = true } else { context.read() }
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    if context.channel.isWritable { update { _ in measureBacklog() } }
    context.fireChannelWritabilityChanged()
  }

  // MARK: Session

  /// Calls `change` at the current time, and then carries out the consequences.
  func update(_ change: (FIXSession) -> Void) {
    refresh()
    change(session)
    advance()
  }

  /// Tells the session the time, and whether the node has room for its output.
  func refresh() {
    session.isOutputScarce = meter.isBlocked && loop.budget.isScarce
    session.clock = FIXSession.Clock(time: shared.clusterTime, uptime: SystemClock.monotonic())
  }

  /// Enforces the session's timeouts. Called once a second.
  func sweep(now: Int64) {
    meter.sweep()
    loop.fanout.checkLag(of: subscriber, at: now)
    update { session in
      measureBacklog()
      session.isDrained = Restart.isDrained.load(ordering: .relaxed)
      session.tick()
      // A client that has not logged on gets the reason in the response to its Logon.
      guard !session.isAwaitingLogon else { return }
      // Without a leader, this node can neither trade nor learn of revocations.
      guard shared.contact.leaderlessTime >= 10_000_000 || shared.contact.isLost else { return }
      end(reason: "This server lost contact with its cluster. Use another server.")
    }
  }

  /// Logs the session out after its market data and its pending requests.
  func end(reason: String) {
    loop.fanout.afterPublished(to: subscriber) { [self] in update { $0.end(reason: reason) } }
  }

  func respond(_ number: UInt64, _ response: Response) {
    if !records.isEmpty, let record = records.removeValue(forKey: number) {
      loop.requests.record(record, response.status)
    }
    update { $0.respond(number, response) }
  }

  func setRequestID(_ number: UInt64, _ request: RequestID) { records[number]?.request = request }

  /// Lets the session work until it has no more effects. An effect may respond immediately, which
  /// calls this method again.
  func advance() {
    guard !isAdvancing else { return }
    isAdvancing = true
    session.advance()
    while !session.effects.isEmpty {
      let effects = session.effects
      session.effects = []
      for effect in effects { perform(effect) }
      session.advance()
    }
    isAdvancing = false
    meter.retainedBytes = session.heldBytes
    if session.output.count > 0, !needsFlush {
      needsFlush = true
      loop.flushLater(self)
    }
    guard isReadPending, !isPaused else { return }
    isReadPending = false
    context?.read()
  }

  private func perform(_ effect: FIXSession.Effect) {
    let counters = loop.metrics.streams.fix
    switch effect {
    case .run(let action, let number, let method): run(action, number, method)
    case .follow(let account, let change): loop.fix.follow(account, self, change: change)
    case .watch(let symbol, let change): loop.fix.watch(symbol, self, change: change)
    case .rejected: counters.rejects.add()
    case .loggedOn(let account, let kind):
      self.account = account
      counters.logons.add()
      shared.log.info("FIX \(kind.rawValue) session logged on", metadata: metadata)
    case .close(let ending):
      if ending.cause == .slowReader { counters.cutSlow.add() }
      if ending.cause == .policy { counters.cutPolicy.add() }
      // Anyone can open a connection, so only authenticated sessions are logged by default.
      shared.log.log(
        level: account == nil ? .debug : .info, "FIX session ended: \(ending.text)",
        metadata: metadata)
      close()
    }
  }

  private func run(_ action: Action, _ number: UInt64, _ method: String?) {
    var slot = ResponseSlot(
      connection: self, number: number, times: method == nil ? nil : loop.metrics.requestTimes)
    if let method, loop.requests.isOn, records[number] == nil {
      records[number] = AccessRecord(
        method: method, path: "fix", address: session.address, apiKey: session.apiKey)
    }
    if let method, loop.tracer != nil {
      slot.trace = TraceSource(method: "FIX \(method)", path: nil, parent: nil)
    }
    runner.run(action, slot, on: loop) { [self] in update { $0.retryLogon() } }
  }

  func sender(of number: UInt64) -> QuerySender? {
    QuerySender(address: session.address.group, account: account)
  }

  private var metadata: Logger.Metadata {
    var metadata: Logger.Metadata = ["address": "\(session.address.ip?.description ?? "-")"]
    metadata["account"] = account.map { "\($0.value)" }
    metadata["sender"] = session.name.map { "\($0)" }
    return metadata
  }

  // MARK: Output

  func flushIfNeeded() {
    needsFlush = false
    guard session.output.count > 0 else { return }
    flush()
    // The backlog may have shrunk enough for the next page, snapshot or request.
    advance()
  }

  var unflushedBytes: Int { session.output.count }

  func take(_ message: Broadcast) {
    guard case .update(let symbol, let update) = message.content else {
      preconditionFailure("a FIX session subscribes only to updates")
    }
    if session.output.count == 0 { refresh() }
    if let update { session.deliver(update, of: symbol) } else { session.reportStatus(of: symbol) }
  }

  func miss(from message: Broadcast) { preconditionFailure("market data cannot be replayed") }

  func closeAfterGap(isSlow: Bool) { update { isSlow ? $0.closeSlowReader() : $0.endAfterLoss() } }

  func outputDrained() {
    loop.fanout.wake(subscriber)
    update { _ in measureBacklog() }
  }

  func willBeReset() { update { $0.closeSlowReader() } }

  /// Flushes without waiting for the end of the iteration if much output has accumulated.
  func flushBurst() {
    if session.output.count >= Self.burstBytes { flush() }
  }

  private func flush(promise: EventLoopPromise<Void>? = nil) {
    var chunks: [ByteBuffer] = []
    // A write can call back into this handler, so it must not happen while the output is accessed.
    session.output.drain { chunks.append(ByteBuffer(bytes: $0)) }
    guard let context, let last = chunks.popLast() else { return promise?.succeed() ?? () }
    meter.wrote(chunks.reduce(last.readableBytes) { $0 + $1.readableBytes })
    for chunk in chunks { context.write(Self.wrapOutboundOut(chunk), promise: nil) }
    context.writeAndFlush(Self.wrapOutboundOut(last), promise: promise)
    meter.flushed()
    measureBacklog()
  }

  /// Reading the option is slow, and the backlog of a writable channel is below every limit.
  private func measureBacklog() {
    session.unsentBytes = 0
    guard let channel = context?.channel, !channel.isWritable else { return }
    session.unsentBytes = (try? channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
  }

  private func close() {
    loop.fix.remove(self)
    guard let channel = context?.channel else { return }
    let written = channel.eventLoop.makePromise(of: Void.self)
    written.futureResult.whenComplete { _ in LingeringClose.close(channel) }
    flush(promise: written)
    // Close anyway if the client does not read.
    channel.eventLoop.scheduleTask(in: .seconds(5)) { channel.close(promise: nil) }
  }
}
