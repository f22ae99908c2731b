// Asks the operator's screening endpoint about deposits and withdrawals, and submits its verdicts.
//
// Invariants: only this thread waits for the endpoint. The queue is replicated state, so a new leader
// continues with it and may ask about an item again. Anything but an explicit pass holds the item.
// Not here: selecting items to screen, and applying verdicts (Engine's FundsState+Reviews).

import Gateway
import Glibc
import Logging
import Market
import Remote
import Schema
import Support
import Synchronization

/// The thread that screens deposits and withdrawals while this node is the leader.
final class ScreeningThread: Sendable {
  /// An item and the JSON that describes it to the endpoint.
  private typealias Question = (item: ScreeningItem, body: [UInt8])

  /// Microseconds between rounds, while any network is screened and otherwise.
  private static let interval: Int64 = 250_000
  private static let idleInterval: Int64 = 5_000_000
  private static let timeoutSeconds = 5.0
  private static let stepTimeout: Int64 = 10_000_000
  private static let roundMax = 100
  /// The consecutive failures after which the rest of a round is held without asking.
  private static let failuresMax = 3

  private let settings: ScreeningSettings?
  private let queues: NodeQueues
  private let shared: NodeShared
  private let loop: LoopState
  private let isStopping = Atomic(false)

  init(_ settings: ScreeningSettings?, queues: NodeQueues, shared: NodeShared, loop: LoopState) {
    self.settings = settings
    self.queues = queues
    self.shared = shared
    self.loop = loop
  }

  /// Makes `run` return, at the latest when the current request to the endpoint ends.
  func stop() { isStopping.store(true, ordering: .relaxed) }

  func run() {
    var last: Int64 = 0
    while !isStopping.load(ordering: .relaxed) {
      usleep(50_000)
      guard isLeading else { continue }
      // Items can remain in the queue after screening is switched off.
      let isUsed = shared.catalog.withLock { $0 }.networks.contains(where: \.isScreened)
      let pause = isUsed ? Self.interval : Self.idleInterval
      guard SystemClock.monotonic() - last >= pause else { continue }
      screen(readQueue())
      last = SystemClock.monotonic()
    }
  }

  private var isLeading: Bool {
    !isStopping.load(ordering: .relaxed) && shared.status.withLock { $0.role == .leader }
  }

  private func screen(_ questions: [Question]) {
    var failures = 0
    for question in questions where isLeading {
      let verdict = failures < Self.failuresMax ? ask(question) : nil
      failures = verdict == nil ? failures + 1 : 0
      guard isLeading else { return }
      let (passes, reason) = verdict ?? (false, "screening-unavailable")
      submit(.screen(question.item, passes: passes, reason: reason))
    }
  }

  // MARK: The endpoint

  /// Returns the endpoint's verdict, or `nil` if it gave none.
  private func ask(_ question: Question) -> (passes: Bool, reason: String)? {
    var problem = "this node has no --screening-url"
    if let settings {
      var request = HTTPClientRequest(
        "POST", settings.server, target: settings.path, seconds: Self.timeoutSeconds)
      request.headers = settings.headers + [("Content-Type", "application/json")]
      (request.caFile, request.caSetting) = (settings.caFile, "--screening-ca-file")
      request.body = question.body
      // The endpoint may be closing an idle connection, which would hold the item for no reason.
      request.reusesConnection = false
      switch request.run() {
      case .failure(let error): problem = error.description
      case .success(let response) where response.status != 200:
        problem = "\(settings.server) returned status \(response.status)"
      case .success(let response):
        if let verdict = Self.verdict(in: response.body) { return verdict }
        problem = "\(settings.server) returned no decision of pass or hold"
      }
    }
    let item = question.item
    shared.log.warning("cannot screen \(item.kind) \(item.id): \(problem); it waits for review")
    return nil
  }

  /// Parses `{decision, reason?}`. The reason is reduced to one printable word for the audit log.
  static func verdict(in body: [UInt8]) -> (passes: Bool, reason: String)? {
    guard let json = try? JSONValue.parse(PlainText(body).bytes) else { return nil }
    switch PlainText.trimmed(json["decision"]?.text ?? "").lowercased() {
    case "pass": return (true, "")
    case "hold":
      let words = (json["reason"]?.text ?? "").utf8.split { $0 <= 0x20 || $0 >= 0x7F }
      let reason = words.map { String(decoding: $0, as: UTF8.self) }.joined(separator: "-")
      return (false, String("screening:\(reason)".prefix(CommandCodec.Limit.address)))
    default: return nil
    }
  }

  // MARK: The cluster

  private func readQueue() -> [Question] {
    let slot = Slot<[Question]>()
    let query = Query(
      ticket: 0,
      kind: .response { model in
        slot.set((try? Self.questions(model)) ?? [])
        return Response(body: [])
      }, isLinearizable: false, until: SystemClock.monotonic() + Self.stepTimeout)
    _ = queues.publisher.offer(.query(query))
    return wait(for: slot) ?? []
  }

  private static func questions(_ model: ReadModel) throws -> [Question] {
    try model.screeningQueue(limit: roundMax).map { item in
      let deposit = item.kind == .deposit ? try model.deposit(item.id) : nil
      let withdrawal = item.kind == .withdrawal ? try model.withdrawal(item.id) : nil
      let asset = (deposit?.asset ?? withdrawal?.asset).flatMap { model.catalog.asset($0) }
      let response = Response.json { w in
        w.object { w in
          w.field("type", "\(item.kind)")
          w.field("id", item.id)
          w.field("accountId", (deposit?.account ?? withdrawal?.account)?.value ?? 0)
          w.field("asset", asset?.name ?? "")
          let amount = deposit?.amount ?? withdrawal?.amount ?? 0
          w.field("amount", decimal: amount, scale: Int(asset?.scale ?? 0))
          w.field("network", deposit?.network ?? withdrawal?.network ?? "")
          w.field("address", deposit?.address ?? withdrawal?.address ?? "")
          w.field("tag", deposit?.tag ?? withdrawal?.tag ?? "")
          guard let deposit else { return }
          w.field("txId", deposit.transaction)
          w.field("output", deposit.output)
        }
      }
      return (item, response.body)
    }
  }

  /// Submits a verdict and waits for its outcome. If the write fails, the item stays in the queue.
  private func submit(_ verdict: CustodyCommand) {
    let header = CommandHeader(
      requestID: RequestID(bytes: Random.bytes(32)), key: .edge, timestamp: 0,
      deadline: shared.clusterTime + Self.stepTimeout)
    let slot = Slot<Bool>()
    let action = Action.submit(Request(header: header, command: .funds(.custody(verdict)))) { _ in
      slot.set(true)
      return .respond(Response(body: []))
    }
    let runner = ActionRunner(queues: queues, metrics: shared.metrics)
    loop.loop.execute { [loop] in
      let connection = InternalConnection { slot.set(false) }
      runner.run(action, ResponseSlot(connection: connection, number: 0), on: loop) {}
    }
    _ = wait(for: slot)
  }

  private func wait<Value>(for slot: Slot<Value>) -> Value? {
    let end = SystemClock.monotonic() + Self.stepTimeout
    while isLeading, SystemClock.monotonic() < end {
      if let value = slot.value.withLock({ $0 }) { return value }
      usleep(2_000)
    }
    return nil
  }
}

/// Receives one value from another thread.
private final class Slot<Value: Sendable>: Sendable {
  let value = Mutex<Value?>(nil)

  func set(_ new: Value) { value.withLock { $0 = new } }
}
