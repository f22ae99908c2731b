// StatementMatcher: decides what each new line of a statement means.
//
// Invariants: a record explains at most one line. A sender's text can direct a credit, which has arrived, but never
// causes a debit by itself. A line with two meanings is unassigned.
// Not here: reading the books (Admin's StatementBooks), bookings in transit (TransitMatcher).

import Schema

/// The records that a statement's lines can refer to.
package struct KnownRecords: Sendable {
  package var transit: [TransitBooking] = []
  /// The open withdrawals, oldest first, and the closed ones that the lines name.
  package var withdrawals: [Withdrawal] = []
  package var batches: [UInt64: [String]] = [:]
  package var items: [(item: UnassignedItem, iban: String)] = []
  /// The deposits that the lines may recall, oldest first.
  package var deposits: [Deposit] = []
  /// The `StatementLine.output` of each line whose bank id and amount are those of a recent deposit by hand.
  package var bookedByHand: Set<UInt32> = []
  /// The days on which the bank may execute a payout that a restore has lost.
  package var lostDays: Range<UInt32> = 0..<0

  package init() {}
}

/// Matches the lines of one statement.
package struct StatementMatcher {
  private struct Party: Hashable {
    let name: String
    let amount: Int64
  }

  private let network: Network
  private let known: KnownRecords
  private let isCustomer: (AccountID) -> Bool
  private var transit: TransitMatcher
  private var payouts: [String: Withdrawal] = [:]
  /// The payout ids of the sent withdrawals, by IBAN or bank id. Each list ends with the oldest.
  private var sent: [Party: [String]] = [:]
  private var payoutIDs: [String: String] = [:]
  private var paid: Set<String> = []
  private var items: [Party: [String]] = [:]
  private var deposits: [Party: [(id: String, transaction: String)]] = [:]

  package init(_ network: Network, _ known: KnownRecords, isCustomer: @escaping (AccountID) -> Bool)
  {
    (self.network, self.known, self.isCustomer) = (network, known, isCustomer)
    transit = TransitMatcher(known.transit)
    for withdrawal in known.withdrawals.reversed() {
      let id = withdrawal.payoutID
      (payouts[id], payoutIDs[withdrawal.id]) = (withdrawal, id)
      guard withdrawal.state == .sent else { continue }
      for name in [withdrawal.address, TransitMatcher.plain(withdrawal.transaction)]
      where !name.isEmpty {
        sent[Party(name: name, amount: withdrawal.amount), default: []].append(id)
      }
    }
    for (item, iban) in known.items { list(item.transfer, iban: iban) }
    for deposit in known.deposits {
      note(deposit.id, deposit.transaction, deposit.account, deposit.amount)
    }
  }

  /// Sets the effect of each line. Returns the bookings in transit, each with the position of its line, if it has one.
  package mutating func match(_ lines: inout [PlannedLine], lastDay: UInt32) -> [(
    TransitBooking, line: Int?
  )] {
    transit.match(&lines) { [payouts] planned in
      planned.payout.flatMap { payouts[$0.id] }?.state.isOpen == true
    }
    // A line that names its payout must get it before one that has only the same recipient.
    for at in lines.indices
    where lines[at].bookings.isEmpty && lines[at].line.amount < 0 && !lines[at].line.isReversal {
      matchNamedPayouts(&lines[at])
    }
    for at in lines.indices where lines[at].bookings.isEmpty {
      var planned = lines[at]
      planned.account = planned.references.payout?.account ?? planned.references.accounts.first
      if planned.line.amount > 0 {
        matchCredit(&planned, lastDay)
      } else {
        matchDebit(&planned, lastDay)
      }
      if planned.bookings.isEmpty {
        planned.account = planned.account ?? planned.references.hint
        list(planned.transfer(network.bankName), iban: planned.line.iban)
      }
      lines[at] = planned
    }
    return transit.bookings.indices.map { (transit.bookings[$0], transit.matches[$0]) }
  }

  private mutating func list(_ transfer: OutsideTransfer, iban: String) {
    if !iban.isEmpty {
      items[Party(name: iban, amount: transfer.amount), default: []].append(transfer.id)
    }
  }

  private mutating func note(
    _ id: String, _ transaction: String, _ account: AccountID, _ amount: Int64
  ) {
    deposits[Party(name: String(account.value), amount: amount), default: []].append(
      (id, transaction))
  }

  // MARK: Credits

  private mutating func matchCredit(_ planned: inout PlannedLine, _ lastDay: UInt32) {
    let (line, named) = (planned.line, planned.references.named)
    if let account = transit.doubt(planned, lastDay: lastDay) {
      (planned.reason, planned.account) = (.resemblesBooking, account)
    } else if known.bookedByHand.contains(planned.record.output) {
      planned.reason = .resemblesBooking
    } else if line.isReversal, offset(&planned) {
      return
    } else if !isCustomer(named) {
      planned.reason = planned.references.accounts.count > 1 ? .severalReferences : .noReference
    } else if line.amount < network.depositMin {
      planned.reason = .belowMinimum
    } else {
      planned.effect = planned.references.payout == nil ? .credit : .returned
      planned.bookings = [(line.amount, .account(named))]
      note(planned.transfer(network.bankName).id, line.id, named, line.amount)
    }
  }

  private mutating func offset(_ planned: inout PlannedLine) -> Bool {
    let amount = planned.line.amount
    guard let id = items[Party(name: planned.line.iban, amount: -amount)]?.popLast() else {
      return false
    }
    (planned.effect, planned.bookings) = (.offset, [(amount, .item(id))])
    return true
  }

  // MARK: Debits

  /// Returns the amounts that a debit may have paid: with and without the charges that it can include.
  private func amounts(of line: BankLine) -> [Int64] {
    [-line.amount]
      + (line.charges > 0 && line.charges < -line.amount ? [-line.amount - line.charges] : [])
  }

  /// Books the parts of a debit, and the rest as the bank's charge.
  private func book(
    _ planned: inout PlannedLine, _ effect: PlannedLine.Effect,
    _ parts: [(amount: Int64, destination: Destination)]
  ) {
    let rest = parts.reduce(planned.line.amount) { $0 + $1.amount }
    planned.effect = effect
    planned.bookings =
      parts.map { (-$0.amount, $0.destination) } + (rest == 0 ? [] : [(rest, .charge)])
  }

  private mutating func confirm(
    _ ids: [String], debiting refunded: [Withdrawal] = [], by planned: inout PlannedLine
  ) {
    let all = ids.compactMap { payouts[$0] }
    paid.formUnion(ids + refunded.map(\.payoutID))
    planned.account = all.count == 1 ? all[0].account : nil
    let parts = stride(from: 0, to: all.count, by: Destination.withdrawalsMax).map { start in
      let part = all[start...].prefix(Destination.withdrawalsMax)
      return (part.reduce(0) { $0 + $1.amount }, Destination.withdrawals(part.map(\.id)))
    }
    book(
      &planned, refunded.isEmpty ? .payout : .debit,
      parts + refunded.map { ($0.amount, .account($0.account)) })
  }

  private mutating func matchNamedPayouts(_ planned: inout PlannedLine) {
    let (line, amounts) = (planned.line, amounts(of: planned.line))
    if let (id, account) = planned.references.payout, !paid.contains(id) {
      guard let withdrawal = payouts[id] else {
        if known.lostDays.contains(line.day), isCustomer(account) {
          debit(account, -line.amount, id, &planned)
        }
        return
      }
      if amounts.contains(withdrawal.amount), ["", withdrawal.address].contains(line.iban) {
        if withdrawal.state.isOpen { return confirm([id], by: &planned) }
        guard withdrawal.state != .confirmed, isCustomer(account) else { return }
        return debit(account, withdrawal.amount, id, &planned)
      }
    }
    matchTotal(&planned)
  }

  /// Matches the total of a batch's open payouts, with or without those that are refunded.
  private mutating func matchTotal(_ planned: inout PlannedLine) {
    let ids = (planned.references.batch.flatMap { known.batches[$0] } ?? []).compactMap {
      payoutIDs[$0]
    }
    let all = ids.filter { !paid.contains($0) }.compactMap { payouts[$0] }
    let open = all.filter { $0.state == .sent }
    for refunded in [[], all.filter { $0.state == .failed && isCustomer($0.account) }] {
      let total = (open + refunded).reduce(Int128(0)) { $0 + Int128($1.amount) }
      guard amounts(of: planned.line).contains(where: { $0 == total }) else { continue }
      return confirm(open.map(\.payoutID), debiting: refunded, by: &planned)
    }
  }

  /// Debits a payout that the books do not expect. A second line with its id is a mistake of the bank.
  private mutating func debit(
    _ account: AccountID, _ amount: Int64, _ id: String, _ planned: inout PlannedLine
  ) {
    paid.insert(id)
    planned.account = account
    book(&planned, .debit, [(amount, .account(account))])
  }

  private mutating func matchDebit(_ planned: inout PlannedLine, _ lastDay: UInt32) {
    let (line, named) = (planned.line, planned.references.named)
    planned.reason = .unknownPayment
    if planned.payout != nil { return }
    for amount in amounts(of: line) where line.isReversal {
      let party = Party(name: String(named.value), amount: amount)
      guard let all = deposits[party], !all.isEmpty else { continue }
      let at =
        all.suffix(100).lastIndex { $0.transaction == line.id && !line.id.isEmpty } ?? all.count - 1
      deposits[party]?.remove(at: at)
      return book(
        &planned, .recall, [(amount, .recall(deposit: all[at].id, named, amount: amount))])
    }
    if !line.isReversal, !line.isCharge, let id = sentPayout(line) {
      return confirm([id], by: &planned)
    }
    if offset(&planned) { return }
    if let account = transit.doubt(planned, lastDay: lastDay) {
      (planned.reason, planned.account) = (.resemblesBooking, account)
    } else if line.isCharge {
      book(&planned, .charge, [])
    }
  }

  /// Returns the oldest sent withdrawal with the line's amount, and its bank id or recipient.
  private mutating func sentPayout(_ line: BankLine) -> String? {
    for amount in amounts(of: line) {
      for name in [TransitMatcher.plain(line.id), line.iban] {
        let party = Party(name: name, amount: amount)
        while let id = sent[party]?.last, paid.contains(id) { sent[party]?.removeLast() }
        if let id = sent[party]?.last, ["", payouts[id]?.address].contains(line.iban) { return id }
      }
    }
    return nil
  }
}
