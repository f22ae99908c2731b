// Oracle: replays the committed log on its own exchange with its own duplicate detection, so that
// each request takes effect once.
//
// It implements the specification independently of StateMachine: the first occurrence of a request
// ID in the log wins, and its time window is checked against the entry's timestamp.
// Not here: how the log was produced.

import Engine
import Raft
import Replica
import Schema
import Wire

struct Oracle: ~Copyable {
  private(set) var exchange = Exchange()
  private(set) var executed: [RequestID: Checker.ObservedReply] = [:]
  private(set) var problems: [String] = []
  /// Each behaviour version after the first, with the index at which it took effect.
  private(set) var behaviours: [(behaviour: UInt32, index: UInt64)] = []
  /// The behaviour version set by the genesis.
  private(set) var foundedAt: UInt32?
  private(set) var geneses = 0
  /// Whether a call auction was ended in a later term than it began in.
  private(set) var callOutlivedLeader = false
  /// The entry of each request that has had to wait, and whether one ran in a later term.
  private(set) var deferred: [RequestID: EntryID] = [:]
  private(set) var deferralOutlivedLeader = false
  /// The term in which the running call began, and its earliest end.
  private var call: (term: Term, ends: Int64)?
  private var stamp: Int64 = 0
  private var events = EventBatch()
  private var accepted: Set<[UInt64]> = []

  init(_ limits: WorkLimits) { exchange.workLimits = limits }

  mutating func apply(_ entry: Entry) {
    guard entry.kind == .command else { return }
    let payload: EntryPayload
    do throws(EntryPayload.Fault) {
      payload = try EntryPayload(decoding: entry.payload)
    } catch {
      return problems.append("entry \(entry.id) cannot be read: \(error)")
    }
    if payload.stamp < stamp { problems.append("the timestamp of \(entry.id) decreases") }
    stamp = payload.stamp
    events.removeAll()
    events.begin(index: entry.index.value, stamp: stamp)
    exchange.passTime(to: stamp, &events)
    geneses += payload.requests.count { if case .genesis = $0.command { true } else { false } }
    while let waiting = exchange.takeDeferred(at: stamp, &events) {
      let request = waiting.request
      if deferred[request.header.requestID]?.term != entry.term { deferralOutlivedLeader = true }
      let reply = exchange.apply(waiting, stamp: stamp, &events)
      if let error = timeError(request), !waiting.hasCancelled, reply != .rejected(error) {
        problems.append("a waiting request ran after its deadline at \(entry.id)")
      }
      finish(request, with: reply, entry)
    }
    for (position, request) in payload.requests.enumerated() { take(request, position, entry) }
    let behaviour = exchange.settings.behaviour
    foundedAt = foundedAt ?? behaviour
    if behaviour != behaviours.last?.behaviour ?? Behaviour.first {
      behaviours.append((behaviour, entry.index.value))
    }
  }

  /// Checks that a call lasts its minimum, ends once, and has no trades before that.
  private mutating func checkCall(_ command: Command, _ reply: Reply, _ term: Term) {
    switch (command, reply) {
    case (.startAuction(let start), .done): call = (term, stamp + start.period.duration)
    case (.uncross, .done):
      if stamp < call?.ends ?? .max { problems.append("a call ended early or twice") }
      if call?.term != term { callOutlivedLeader = true }
      call = nil
    case (_, .placed(let placed)) where call != nil && !placed.fills.isEmpty:
      problems.append("order \(placed.order.id.value) traded during a call")
    default: break
    }
  }

  private mutating func take(_ request: Request, _ position: Int, _ entry: Entry) {
    let id = request.header.requestID
    guard executed[id] == nil, deferred[id] == nil else { return }
    if let error = timeError(request) { return finish(request, with: .rejected(error), entry) }
    switch exchange.deferIfNeeded(
      request, index: entry.index.value, position: position, stamp: stamp, &events)
    {
    case .runsNow:
      finish(request, with: exchange.apply(inEntry: request, stamp: stamp, &events), entry)
    case .waits: deferred[id] = entry.id
    case .answered(let reply): finish(request, with: reply, entry)
    }
  }

  private func timeError(_ request: Request) -> Rejection? {
    if request.header.timestamp >= stamp + 1_000_000 { return .timestampAhead }
    return stamp > request.header.deadline ? .deadlinePassed : nil
  }

  private mutating func finish(_ request: Request, with reply: Reply, _ entry: Entry) {
    checkClientIDs(reply)
    checkCall(request.command, reply, entry.id.term)
    let observed = Checker.ObservedReply(reply: reply, index: entry.index.value, stamp: stamp)
    if executed.updateValue(observed, forKey: request.header.requestID) != nil {
      problems.append("a request ran again at \(entry.id)")
    }
  }

  private mutating func checkClientIDs(_ reply: Reply) {
    var items = [reply]
    if case .batch(_, let orders) = reply { items = orders }
    for case .placed(let placed) in items {
      let order = placed.order
      let name = [order.account.value, order.clientOrderID.fingerprint]
      if !accepted.insert(name).inserted {
        problems.append("client order id \(order.clientOrderID.string) was accepted twice")
      }
    }
  }

  /// Returns the state hash of the exchange's rows.
  mutating func hash() -> UInt128 {
    var rows = RowBatch()
    exchange.collectRows(into: &rows)
    return exchange.stateHash
  }
}
