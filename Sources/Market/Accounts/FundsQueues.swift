// FundsQueues: the open withdrawals and the pending deposits, in memory and in the orders that queries need.
//
// Stored rows would cost a query each row that was deleted since the last compaction.
// Invariant: the contents depend only on the open withdrawals and pending deposits. No dictionary is iterated.
// Not here: the queries (ReadModel+Wallet, ReadModel+Custody).

import Schema
import Wire

/// A position in a queue.
struct QueuePlace: Comparable, Sendable {
  let time: Int64
  let id: String

  static func < (a: Self, b: Self) -> Bool { (a.time, a.id) < (b.time, b.id) }
}

/// The properties by which queries select open withdrawals.
package struct PaymentClass: Hashable, Sendable {
  package let state: WithdrawalState
  package let network: String
  package let connector: UserID
  package let isPaidByHand: Bool
  let asset: AssetID
}

/// The open withdrawals.
struct WithdrawalQueues {
  /// The withdrawals of one class.
  struct Queue {
    let kind: PaymentClass
    var byRequest = SortedMap<QueuePlace, Void>()
    /// The amounts, by the time of the last change.
    var byUpdate = SortedMap<QueuePlace, Int64>()
    var amount: Int128 = 0
  }

  private(set) var queues: [Queue] = []
  /// Those that await review, and all others, by request time.
  private(set) var inReview = SortedMap<QueuePlace, Void>()
  private(set) var inPayment = SortedMap<QueuePlace, Void>()
  private var positions: [PaymentClass: Int] = [:]
  private var open: [String: (queue: Int, updatedAt: Int64)] = [:]

  mutating func note(_ new: Withdrawal) {
    let place = QueuePlace(time: new.requestedAt, id: new.id)
    if let old = open.removeValue(forKey: new.id) {
      let amount = queues[old.queue].byUpdate.remove(QueuePlace(time: old.updatedAt, id: new.id))
      queues[old.queue].amount -= Int128(amount ?? 0)
      queues[old.queue].byRequest.remove(place)
      inReview.remove(place)
      inPayment.remove(place)
    }
    guard new.state.isOpen else { return }
    let kind = PaymentClass(
      state: new.state, network: new.network, connector: new.connector,
      isPaidByHand: new.isPaidByHand, asset: new.asset)
    let position = positions[kind] ?? queues.count
    if positions.updateValue(position, forKey: kind) == nil { queues.append(Queue(kind: kind)) }
    open[new.id] = (position, new.updatedAt)
    queues[position].byRequest.set(place, ())
    queues[position].byUpdate.set(QueuePlace(time: new.updatedAt, id: new.id), new.amount)
    queues[position].amount += Int128(new.amount)
    if new.state == .requested { inReview.set(place, ()) } else { inPayment.set(place, ()) }
  }

  /// Returns the first places after `start` in the wanted classes. O(`limit`) for each of them.
  func places(after start: QueuePlace?, limit: Int, where isWanted: (PaymentClass) -> Bool)
    -> [QueuePlace]
  {
    queues.filter { $0.byRequest.count > 0 && isWanted($0.kind) }.reduce([]) { found, queue in
      Array(
        (found + queue.byRequest.page(after: start, limit: limit).map(\.key)).sorted().prefix(limit)
      )
    }
  }
}

/// The pending deposits, by the time of their first report.
struct DepositQueues {
  private(set) var held = SortedMap<QueuePlace, Deposit>()
  private(set) var others = SortedMap<QueuePlace, Deposit>()
  /// The total of the confirmed ones.
  private(set) var confirmed: [AssetID: Int128] = [:]

  mutating func note(_ new: Deposit) {
    let place = QueuePlace(time: new.seenAt, id: new.id)
    if let old = held.remove(place) ?? others.remove(place), old.isConfirmed {
      confirmed[old.asset, default: 0] -= Int128(old.amount)
    }
    guard new.state == .pending else { return }
    if new.review.state == .held { held.set(place, new) } else { others.set(place, new) }
    if new.isConfirmed { confirmed[new.asset, default: 0] += Int128(new.amount) }
  }
}

extension ReadModel {
  func loadFundsQueues() throws {
    for id in try ids(
      RowKey.start(MarketRows.openWithdrawalPrefix), at: MarketRows.afterAccountAndTime)
    {
      if let open = try withdrawal(id) { withdrawalQueues.note(open) }
    }
    for id in try ids(RowKey.start(MarketRows.pendingDepositPrefix), at: MarketRows.afterTime) {
      if let pending = try deposit(id) { depositQueues.note(pending) }
    }
  }

  /// Returns the ids that end the keys with a prefix.
  func ids(_ prefix: ByteWriter, at offset: Int) throws -> [String] {
    try rows.collect(prefix: prefix.bytes) { key, _ throws(WireError) in
      try MarketRows.id(key, at: offset)
    }
  }
}
