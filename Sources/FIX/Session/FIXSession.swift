// FIXSession: the state of one FIX connection, without I/O.
//
// The connection passes in bytes, responses, reports and the time. It then writes `output` and
// carries out the effects.
// Invariants: every session that the server ends gets a Logout with the reason; input is bounded by
// `isPaused` and output by `bufferedBytesMax`; no input traps.
// Not here: logon (+Logon), requests (+Input), reports (+Reports), market data (+MarketData),
// cancel on disconnect (+Countdown), sockets (Node).

import BinanceAPI
import Gateway
import Market
import Schema
import Support

/// One client's session. Confined to one thread.
public final class FIXSession {
  /// The kind of port that accepted the connection.
  public enum Port: Sendable {
    case orders, marketData
  }

  /// Work for the connection.
  public enum Effect {
    /// Runs the action and passes its response to `respond`. After a barrier, calls `retryLogon`.
    /// `method` is the type of the client's message, or `nil` for the session's own work.
    case run(Action, number: UInt64, method: String?)
    /// Starts (+1) or stops (-1) passing the account's reports to `deliver`.
    case follow(AccountID, change: Int)
    /// Starts (+1) or stops (-1) passing the symbol's updates to `deliver`.
    case watch(SymbolID, change: Int)
    case loggedOn(AccountID, SessionKind)
    /// A message was answered with a Reject.
    case rejected
    /// Writes the remaining output and closes the connection.
    case close(Ending)
  }

  /// The reason why a session ends.
  public struct Ending: Sendable {
    /// The party or event responsible. It decides whether orders are cancelled on disconnect.
    public enum Cause: Sendable {
      /// The client sent a Logout.
      case logout
      /// The connection was closed without a Logout.
      case lost
      /// The client did not answer a TestRequest.
      case silence
      /// The client broke a rule or limit, or its key is not valid.
      case policy
      case slowReader
      /// This node is stopping or cannot serve. The client is not at fault.
      case server
    }

    public let cause: Cause
    public let text: String
  }

  /// The current time, in microseconds.
  public struct Clock: Sendable {
    /// Cluster time since 1970.
    public var time: Int64
    /// Monotonic time.
    public var uptime: Int64

    public init(time: Int64, uptime: Int64) {
      self.time = time
      self.uptime = uptime
    }
  }

  enum State {
    case awaitingLogon
    /// The Logon is being checked. Reading pauses until it is answered.
    case loggingOn
    case open
    /// Reading has stopped. The Logout follows the answers to earlier requests.
    case leaving(Ending, since: Int64)
    case closed
  }

  /// The numbers of the session's own actions, far above those of requests.
  enum Step: UInt64 {
    case authenticate = 0x8000_0000_0000_0000
    case start, firstCountdown, countdown, page, progress, snapshot
  }

  /// The unsent bytes beyond which a client is a slow reader.
  public static var bufferedBytesMax: Int { 1 << 20 }
  /// Timeouts in microseconds.
  static var logonTimeout: Int64 { 5_000_000 }
  static var leavingTimeout: Int64 { 12_000_000 }
  static var stalledTimeout: Int64 { 60_000_000 }
  /// A client that reconnects after each News stays within the limit on logons.
  static var newsInterval: Int64 { 10_000_000 }

  /// Set by the connection before each call.
  public var clock: Clock
  /// The bytes that the connection has taken from `output` and not yet sent. Set by the connection.
  public var unsentBytes = 0
  /// Whether the client must read its output before the node has room for more. Set by the connection.
  public var isOutputScarce = false
  /// Whether this node has caught up with its cluster. Set by the connection.
  public var isServing = true
  /// Whether an operator has drained this node. Set by the connection.
  public var isDrained = false
  public var address: ClientAddress
  public var output = FIXOutput()
  /// The effects that the connection has yet to carry out, in order.
  public var effects: [Effect] = []

  let port: Port
  let gateway: FIXGateway
  let catalog: () -> Catalog
  var state = State.awaitingLogon
  var reader = FIXReader()
  var writer = FIXWriter()
  var responses = ResponseQueue()
  var logon: Logon?
  /// The key, once the Logon is authenticated and counted.
  var key: KeyInfo?
  var reports: Reports?
  var subscriptions = Subscriptions()
  var snapshot: PendingSnapshot?
  var limits: FIXLimits
  var messages = RateWindow()
  var nextSequence: UInt32 = 1
  /// `nil` unless the session cancels on disconnect.
  var countdown: Countdown?
  /// The value of `SetCountdown.session`.
  var countdownID: UInt64 = 0
  /// The client's Logout, once it has been read.
  var logoutRequest: FIXRequest?
  /// Makes request ids unique, even if two sessions send identical bytes.
  let nonce = Random.bytes(16)
  var activity: Activity

  /// Times on the monotonic clock.
  struct Activity {
    var received: Int64
    var sent: Int64
    /// When the unanswered TestRequest was sent.
    var tested: Int64?
    /// When the client last kept up with the output.
    var drained: Int64
    /// When News asked the client to move to another server.
    var announced: Int64?
    var loggedOn: Int64 = 0
  }

  /// - Parameter catalog: returns the node's current catalog.
  public init(
    _ port: Port, from address: ClientAddress, gateway: FIXGateway, clock: Clock,
    catalog: @escaping () -> Catalog
  ) {
    self.port = port
    self.address = address
    self.gateway = gateway
    self.clock = clock
    self.catalog = catalog
    limits = gateway.limits
    activity = Activity(received: clock.uptime, sent: clock.uptime, drained: clock.uptime)
  }

  /// The API key that the Logon named, which may be invalid.
  public var apiKey: String? { logon?.apiKey }
  /// The client's SenderCompID, once its Logon has been read.
  public var name: String? { logon?.request.fields[.senderCompID]?.string }

  /// Whether the connection must stop reading from its socket.
  public var isPaused: Bool {
    switch state {
    case .awaitingLogon, .closed: false
    case .loggingOn, .leaving: true
    case .open: responses.count >= ResponseQueue.countMax || backlog > Self.bufferedBytesMax
    }
  }

  public var isAwaitingLogon: Bool {
    if case .awaitingLogon = state { true } else { false }
  }

  var isClosed: Bool {
    if case .closed = state { true } else { false }
  }

  /// Whether the Logon has been answered and the Logout has not been sent.
  var isActive: Bool {
    switch state {
    case .open, .leaving: true
    case .awaitingLogon, .loggingOn, .closed: false
    }
  }

  var backlog: Int { unsentBytes + output.count }

  /// Whether the client keeps up well enough for reports, pages and snapshots. The rest of the
  /// buffer is left for answers, so that a slow reader can still cancel orders.
  var keepsUp: Bool { backlog < Self.bufferedBytesMax / 2 && !isOutputScarce }

  /// The answers and reports that wait for something other than the client.
  public var heldBytes: Int { responses.bytes + (reports?.early.count ?? 0) }

  // MARK: Events

  /// Buffers received bytes. Call `advance` next.
  public func receive(_ bytes: UnsafeRawBufferPointer) {
    if !isClosed { reader.append(bytes) }
  }

  /// Accepts the response to an action. Call `advance` next.
  public func respond(_ number: UInt64, _ response: Response) {
    guard !isClosed else { return }
    if let request = responses.request(number) {
      let isDone = response.status == 200
      let lines = isDone ? response.body : request.refusal(FIXError(response), at: clock.time)
      if lines.starts(with: "35=3\u{1}".utf8) { effects.append(.rejected) }
      // A refused request has no reports to wait for.
      return responses.complete(number, lines, index: isDone ? response.index ?? 0 : 0)
    }
    switch Step(rawValue: number) {
    case .authenticate: authenticated(response)
    case .start: started(response)
    case .firstCountdown: protected(response)
    case .page: receivePage(response)
    case .progress: receiveProgress()
    case .snapshot: receiveSnapshot(response)
    case .countdown: receiveRenewal(response)
    case nil: break
    }
  }

  /// Does all the work that has become possible: sends answers, reads buffered messages, and
  /// requests pages and snapshots.
  public func advance() {
    releaseResponses()
    while !isPaused, !isClosed, !reader.isEmpty, readMessage() { releaseResponses() }
    releaseResponses()
    guard isActive else { return }
    if keepsUp { activity.drained = clock.uptime }
    requestPage()
    requestSnapshot()
  }

  /// Enforces timeouts and sends heartbeats. Call it once a second, and `advance` next.
  public func tick() {
    limits = gateway.limits
    reports?.isPageDelayed = false
    requestProgress()
    if snapshot?.isDelayed == true { snapshot = nil }
    switch state {
    case .awaitingLogon:
      guard clock.uptime - activity.received >= Self.logonTimeout else { return }
      close(.policy, FIXError(-1180, "No complete Logon arrived within 5 seconds."))
    case .open: checkOpenSession()
    case .leaving(let ending, let since):
      if clock.uptime - since >= Self.leavingTimeout { close(ending) }
    case .loggingOn, .closed: break
    }
  }

  private func checkOpenSession() {
    guard let logon, let key else { return }
    guard Self.isValid(key.id, from: address, catalog(), at: clock.time) else {
      return close(.policy, FIXError(APIError.keyRejected))
    }
    let now = clock.uptime
    if keepsUp { activity.drained = now }
    guard now - activity.drained < Self.stalledTimeout else { return closeSlowReader() }
    if isPaused {
      // While the server is not reading, silence proves nothing and messages accumulate.
      (activity.received, activity.tested) = (now, nil)
      if keepsUp { countdown?.isClientAlive = true }
      messages.excuseSecond(limits.messages(logon.kind))
    }
    if let tested = activity.tested {
      guard now - tested < logon.interval else {
        return close(
          .silence, FIXError(-1035, "The TestRequest was not answered within HeartBtInt."))
      }
    } else if now - activity.received >= logon.interval + 500_000 {
      activity.tested = now
      let time = clock.time
      send("1") { $0.int(.testReqID, time) }
    }
    if isDrained, now - (activity.announced ?? activity.loggedOn) >= Self.newsInterval {
      announceShutdown()
    }
    // Ticks are a second apart, so send early rather than late.
    if now - activity.sent > logon.interval - 1_000_000 { send("0") { _ in } }
    renewCountdown()
  }

  static func isValid(
    _ id: KeyID, from address: ClientAddress, _ catalog: Catalog, at time: Int64
  ) -> Bool {
    catalog.directory.credential(id).map { $0.isActive(at: time) && $0.allows(address.confirmedIP) }
      ?? false
  }

  // MARK: Sending

  /// Sends a message immediately, ahead of held answers.
  func send(_ type: StaticString, _ fields: (inout FIXWriter) -> Void) {
    writer.message(type, fields)
    sendWritten()
  }

  /// Sends the lines in `writer`.
  func sendWritten() {
    guard writer.count > 0 else { return }
    writer.buffer.withBytes(0..<writer.count) { output.append(lines: $0, at: clock.time) }
    if writer.count > 1 << 16 { writer = FIXWriter() } else { writer.removeAll() }
    activity.sent = clock.uptime
  }

  func send(lines: [UInt8]) {
    guard !lines.isEmpty else { return }
    lines.withUnsafeBytes { output.append(lines: $0, at: clock.time) }
    activity.sent = clock.uptime
  }

  /// Queues a Reject behind the answers to earlier requests.
  func reject(_ message: FIXMessage, _ error: FIXError) {
    effects.append(.rejected)
    responses.append(FIXWriter.lines { $0.reject(error, of: message) })
  }

  func run(_ step: Step, _ action: Action) {
    effects.append(.run(action, number: step.rawValue, method: step == .authenticate ? "A" : nil))
  }

  private func releaseResponses() {
    guard !isClosed, responses.count > 0 else { return }
    while let lines = responses.next(reported: reportedIndex) { send(lines: lines) }
    if case .leaving(let ending, _) = state, responses.count == 0 { close(ending) }
  }

  // MARK: Ending

  /// Tells the client that the server is about to stop.
  public func announceShutdown() {
    guard isActive else { return }
    activity.announced = clock.uptime
    send("B") { $0.code(.headline, "This server is about to stop. Log on to another server.") }
  }

  /// Logs the client out after its pending requests, because the node cannot serve it any longer.
  /// Call `advance` next.
  public func end(reason: String) {
    // Do not wait for a replay, which the client can repeat elsewhere.
    if reports?.subscription.isBehind == true { return close(.server, FIXError(-1001, reason)) }
    leave(Ending(cause: .server, text: FIXError(-1001, reason).summary))
  }

  /// Logs the client out at once, because the node dropped messages for it.
  public func endAfterLoss() {
    close(.server, FIXError(-1008, "This server is overloaded and dropped messages."))
  }

  /// Releases the session's resources after its connection has closed.
  public func disconnected() {
    if case .leaving(let ending, _) = state { return close(ending) }
    close(Ending(cause: .lost, text: "The connection was closed without a Logout."))
  }

  /// Stops reading, and sends a Logout after the answers and reports of earlier requests.
  func leave(_ ending: Ending) {
    switch state {
    case .leaving, .closed: return
    case .loggingOn: return close(ending)
    case .awaitingLogon, .open: break
    }
    state = .leaving(ending, since: clock.uptime)
    endCountdown(ending.cause)
    // An empty line sends nothing, but waits for earlier reports like any other answer.
    responses.append([Byte.newline])
  }

  func leave(_ error: FIXError) { leave(Ending(cause: .policy, text: error.summary)) }

  /// Logs out a client that would miss a message.
  public func closeSlowReader() {
    close(.slowReader, FIXError(-1035, "The client is reading too slowly."))
  }

  func close(_ cause: Ending.Cause, _ error: FIXError) {
    close(Ending(cause: cause, text: error.summary))
  }

  /// Sends a Logout immediately. Pending requests get no answer.
  func close(_ ending: Ending) {
    guard !isClosed else { return }
    state = .closed
    endCountdown(ending.cause)
    send("5") { $0.text(.text, ending.text) }
    if let reports { effects.append(.follow(reports.subscription.account, change: -1)) }
    for (symbol, streams) in subscriptions.bySymbol {
      effects.append(.watch(symbol, change: -streams.count))
    }
    if let key, let logon { gateway.release(key.account, logon.kind) }
    (reports, subscriptions, reader) = (nil, Subscriptions(), FIXReader())
    effects.append(.close(ending))
  }
}
