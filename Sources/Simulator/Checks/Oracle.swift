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
  /// The term in which the running call began, and its earliest end.
  private var call: (term: Term, ends: Int64)?
  private var stamp: Int64 = 0
  private var events = EventBatch()
  private var accepted: Set<[UInt64]> = []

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
    for request in payload.requests where executed[request.header.requestID] == nil {
      let reply = execute(request)
      checkCall(request.command, reply, entry.id.term)
      executed[request.header.requestID] = Checker.ObservedReply(
        reply: reply, index: entry.index.value, stamp: stamp)
    }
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

  private mutating func execute(_ request: Request) -> Reply {
    if request.header.timestamp >= stamp + 1_000_000 { return .rejected(.timestampAhead) }
    if stamp > request.header.deadline { return .rejected(.deadlinePassed) }
    let reply = exchange.apply(request, stamp: stamp, &events)
    var items = [reply]
    if case .batch(_, let orders) = reply { items = orders }
    for case .placed(let placed) in items {
      let order = placed.order
      let name = [order.account.value, order.clientOrderID.fingerprint]
      if !accepted.insert(name).inserted {
        problems.append("client order id \(order.clientOrderID.string) was accepted twice")
      }
    }
    return reply
  }

  /// Returns the state hash of the exchange's rows.
  mutating func hash() -> UInt128 {
    var rows = RowBatch()
    exchange.collectRows(into: &rows)
    return exchange.stateHash
  }
}
