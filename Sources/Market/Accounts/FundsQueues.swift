// FundsQueues: the open withdrawals and the pending deposits, in memory and in the orders that queries need.
//
// Stored rows would cost a query each row that was deleted since the last compaction.
// Invariant: the contents depend only on the open withdrawals and pending deposits. No dictionary is iterated.
// Not here: the queries (ReadModel+Wallet, ReadModel+Custody).

import Schema
import Wire

/// A position in a queue.
package struct QueuePlace: Comparable, Sendable {
  let time: Int64
  let id: String

  package static func < (a: Self, b: Self) -> Bool { (a.time, a.id) < (b.time, b.id) }
}

/// The properties by which queries select open withdrawals.
package struct PaymentClass: Hashable, Sendable {
  package let state: WithdrawalState
  package let network: String
  package let connector: UserID
  package let isPaidByHand: Bool
  package let asset: AssetID

  package init(_ withdrawal: Withdrawal) {
    (state, network, connector) = (withdrawal.state, withdrawal.network, withdrawal.connector)
    (isPaidByHand, asset) = (withdrawal.isPaidByHand || withdrawal.isExported, withdrawal.asset)
  }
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
  private var open = SortedMap<String, (queue: Int, updatedAt: Int64)>()
  private(set) var byState: [WithdrawalState: SortedMap<String, Void>] = [:]
  /// Each account's number of open withdrawals, and the funds that they lock.
  private(set) var byAccount: [AccountID: (count: Int, locked: [AssetID: Int64])] = [:]

  mutating func note(_ new: Withdrawal) {
    let place = QueuePlace(time: new.requestedAt, id: new.id)
    if let old = open.remove(new.id) {
      byState[queues[old.queue].kind.state]?.remove(new.id)
      count(new, -1)
      let amount = queues[old.queue].byUpdate.remove(QueuePlace(time: old.updatedAt, id: new.id))
      queues[old.queue].amount -= Int128(amount ?? 0)
      queues[old.queue].byRequest.remove(place)
      inReview.remove(place)
      inPayment.remove(place)
    }
    guard new.state.isOpen else { return }
    let kind = PaymentClass(new)
    let position = positions[kind] ?? queues.count
    if positions.updateValue(position, forKey: kind) == nil { queues.append(Queue(kind: kind)) }
    open.set(new.id, (position, new.updatedAt))
    byState[new.state, default: SortedMap()].set(new.id, ())
    count(new, 1)
    queues[position].byRequest.set(place, ())
    queues[position].byUpdate.set(QueuePlace(time: new.updatedAt, id: new.id), new.amount)
    queues[position].amount += Int128(new.amount)
    if new.state == .requested { inReview.set(place, ()) } else { inPayment.set(place, ()) }
  }

  private mutating func count(_ withdrawal: Withdrawal, _ change: Int) {
    var own = byAccount.removeValue(forKey: withdrawal.account) ?? (0, [:])
    own.count += change
    // Returns of deposits lock nothing, so the custody account's sum has no limit.
    own.locked[withdrawal.asset, default: 0] &+=
      Int64(change) &* (withdrawal.amount &+ withdrawal.fee)
    if own.count > 0 { byAccount[withdrawal.account] = own }
  }

  /// Returns the first places after `start` in the wanted classes.
  func places(after start: QueuePlace?, limit: Int, where isWanted: (PaymentClass) -> Bool)
    -> [QueuePlace]
  {
    var found: [QueuePlace] = []
    for queue in queues where queue.byRequest.count > 0 && isWanted(queue.kind) {
      let (known, end) = (found.count, found.count == limit ? found.last : nil)
      queue.byRequest.each(from: start ?? QueuePlace(time: .min, id: "")) { place, _ in
        if let end, place > end { return false }
        if place != start { found.append(place) }
        return found.count - known < limit
      }
      if found.count >= limit, found.count > known { found = Array(found.sorted().prefix(limit)) }
    }
    return found.sorted()
  }
}

/// The pending deposits, by the time of their first report.
struct DepositQueues {
  private(set) var held = SortedMap<QueuePlace, Deposit>()
  private(set) var others = SortedMap<QueuePlace, Deposit>()
  private(set) var ids = SortedMap<String, Void>()
  /// The total of the confirmed ones.
  private(set) var confirmed: [AssetID: Int128] = [:]

  mutating func note(_ new: Deposit) {
    let place = QueuePlace(time: new.seenAt, id: new.id)
    if let old = held.remove(place) ?? others.remove(place), old.isConfirmed {
      confirmed[old.asset, default: 0] -= Int128(old.amount)
    }
    ids.remove(new.id)
    guard new.state == .pending else { return }
    ids.set(new.id, ())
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
  private func ids(_ prefix: ByteWriter, at offset: Int) throws -> [String] {
    try rows.collect(prefix: prefix.bytes) { key, _ throws(WireError) in
      try MarketRows.id(key, at: offset)
    }
  }
}
