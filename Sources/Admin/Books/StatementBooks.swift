// StatementBooks: reads the part of the books that a statement's lines can refer to.
//
// Invariant: each step reads a bounded number of rows. `BankJob.revision` tells the engine whether the result is
// outdated.
// Not here: matching (Banking's StatementMatcher), the route (StatementHandlers).

import Banking
import Gateway
import Market
import Schema

/// The records for one import, and the steps that read them.
struct StatementBooks: Sendable {
  typealias Next = @Sendable (StatementBooks) throws -> Action

  /// A result of reading the rows that one line names.
  private enum Found: Sendable {
    case withdrawal(Withdrawal)
    case deposit(Deposit)
    case bookedByHand(UInt32)
  }

  private static let rowsPerStep = 1_000
  /// The number of an account's newest deposits and withdrawals that a line can refer to.
  private static let recentMax = 200
  /// The days within which a line is compared with a deposit by hand that has its id, or can be a lost payout.
  private static let nearDays: Int64 = 10

  let network: Network
  let lines: [PlannedLine]
  let secrets: SecretBox
  var known = KnownRecords()
  /// For the first statement, the time from which earlier movements are compared with its lines.
  var adoptsFrom: Int64?

  private var bank: BankName { network.bankName }

  func read(then: @escaping Next) -> Action {
    readTransit {
      $0.readMovements { $0.readPayouts { $0.readItems { $0.readNamedRecords(then: then) } } }
    }
  }

  private func readTransit(then: @escaping Next) -> Action {
    .gather { (model, place: TransitPlace?) in
      model.transitBookings(bank.asset, after: place, limit: Self.rowsPerStep)
    } then: {
      found, model in
      var books = self
      books.known.transit = found.filter { ["", bank.network].contains($0.bank.network) }
      if case let restore = model.catalog.restore, restore != .none {
        let first = UInt32(clamping: restore.lastTime / User.day - 1)
        books.known.lostDays =
          first..<max(first, UInt32(clamping: restore.resumedAt / User.day + Self.nearDays))
      }
      return try then(books)
    }
  }

  private func readPayouts(then: @escaping Next) -> Action {
    guard lines.contains(where: { $0.line.amount < 0 }) else { return .bankWork { try then(self) } }
    let states = WithdrawalState.allCases.filter(\.isOpen)
    return .gather {
      try $0.payouts(of: bank, in: states, after: $1)
    } then: { found, _ in
      var books = self
      books.known.withdrawals = found
      let totals = lines.lazy.filter { $0.line.amount < 0 }.compactMap(\.references.batch)
      return books.readBatches(Array(Set(totals).prefix(Self.rowsPerStep))[...], then: then)
    }
  }

  private func readBatches(_ numbers: ArraySlice<UInt64>, then: @escaping Next) -> Action {
    guard let number = numbers.first else { return .bankWork { try then(self) } }
    return .gather { (model, position: UInt32?) in
      try model.payoutBatch(number).map {
        try model.payouts(of: $0, from: position, limit: Self.rowsPerStep)
      }
        ?? ListPage(items: [])
    } then: { found, _ in
      var books = self
      books.known.batches[number] = found.map(\.id)
      books.known.withdrawals += found.filter { $0.state == .failed }
      return books.readBatches(numbers.dropFirst(), then: then)
    }
  }

  private func readItems(then: @escaping Next) -> Action {
    let amounts = Set(lines.map { -$0.line.amount })
    return .gather { (model, place: QueuePlace?) in
      let page = model.unassignedItems(after: place, limit: Self.rowsPerStep)
      let own = page.items.filter {
        $0.reason != .reported && $0.bank == bank && amounts.contains($0.transfer.amount)
      }
      return ListPage(items: own, next: page.next)
    } then: { found, _ in
      .bankWork {
        var books = self
        books.known.items = found.map { ($0, ItemDetails(bytes: secrets.open($0.details)).iban) }
        return try then(books)
      }
    }
  }

  // MARK: Records that a line names

  private func readNamedRecords(then: @escaping Next) -> Action {
    let open = Set(known.withdrawals.map(\.payoutID))
    let inTransit = Set(known.transit.map(\.id))
    return .gather { (model, start: Int?) -> ListPage<Found, Int> in
      var (found, at, cost) = ([Found](), start ?? 0, 0)
      while at < lines.count, cost < Self.rowsPerStep {
        cost += try read(lines[at], open: open, inTransit: inTransit, into: &found, model)
        at += 1
      }
      return ListPage(items: found, next: at < lines.count ? at : nil)
    } then: { found, _ in
      .bankWork {
        var (books, deposits) = (self, [String: Deposit]())
        for record in found {
          switch record {
          case .withdrawal(let closed): books.known.withdrawals.append(closed)
          case .deposit(let deposit): deposits[deposit.id] = deposit
          case .bookedByHand(let output): books.known.bookedByHand.insert(output)
          }
        }
        books.known.deposits = deposits.values.sorted { ($0.seenAt, $0.id) < ($1.seenAt, $1.id) }
        return try then(books)
      }
    }
  }

  /// Returns the number of rows that it has read.
  private func read(
    _ planned: PlannedLine, open: Set<String>, inTransit: Set<String>, into found: inout [Found],
    _ model: ReadModel
  ) throws -> Int {
    let line = planned.line
    if line.amount > 0 {
      var byHand = planned.transfer(bank)
      byHand.output = 0
      if let old = try model.deposit(byHand.id), old.amount == line.amount, old.asset == bank.asset,
        !inTransit.contains(TransitBooking.Origin.deposit.id(old.id)),
        abs(old.seenAt / User.day - Int64(line.day)) <= Self.nearDays
      {
        found.append(.bookedByHand(planned.record.output))
      }
      return 1
    }
    if let (id, account) = planned.payout {
      guard !open.contains(id) else { return 1 }
      let recent = try model.withdrawals(account, limit: Self.recentMax)
      found += recent.filter { $0.payoutID == id }.map(Found.withdrawal)
      return 1 + recent.count
    }
    guard line.isReversal, case let account = planned.references.named, account != .operator else {
      return 1
    }
    let recent = try model.deposits(account, limit: Self.recentMax)
    let amounts = [-line.amount, -line.amount - line.charges]
    found += try recent.filter {
      try $0.bank == bank && amounts.contains($0.amount) && model.isRecallable($0)
    }
    .map(Found.deposit)
    return 1 + recent.count
  }

  // MARK: Before the first statement

  /// Adds the movements that were booked before any statement, as if they were in transit.
  private func readMovements(then: @escaping Next) -> Action {
    guard let start = adoptsFrom else { return .bankWork { try then(self) } }
    return .gather { (model, reader: PostingReader?) -> ListPage<TransitBooking, PostingReader> in
      var (reader, found) = (reader ?? PostingReader(movementsSince: start), [TransitBooking]())
      let end = reader.rowsRead + 500
      for _ in 0..<100 where reader.rowsRead < end {
        guard let postings = try reader.read(model) else { return ListPage(items: found) }
        for (own, other) in zip(postings, postings.dropFirst()) where other.account == .custody {
          if let booking = try booking(own, model), booking.bookedAt >= start {
            found.append(booking)
          }
        }
      }
      return ListPage(items: found, next: reader)
    } then: { moved, _ in
      .gather {
        $0.pendingDeposits(onlyHeld: false, before: $1, limit: Self.rowsPerStep)
      } then: {
        pending, _ in
        var books = self
        books.known.transit +=
          moved
          + pending.filter { $0.bank == bank && $0.isConfirmed && $0.seenAt >= start }.map {
            var booking = TransitBooking(
              id: TransitBooking.Origin.deposit.id($0.id), bank: bank, account: $0.account,
              amount: $0.amount,
              bookedAt: $0.seenAt)
            booking.transaction = $0.transaction
            return booking
          }
        return try then(books)
      }
    }
  }

  private func booking(_ posting: Posting, _ model: ReadModel) throws -> TransitBooking? {
    guard posting.asset == bank.asset, ["", bank.network].contains(posting.network),
      posting.kind != .unassigned,
      posting.kind != .networkFee || !posting.network.isEmpty
    else { return nil }
    let isManual = posting.network.isEmpty && posting.corrects.isEmpty
    let withdrawal = posting.kind == .withdrawal ? try model.withdrawal(posting.reference) : nil
    let origin: TransitBooking.Origin? =
      switch posting.kind {
      case _ where !posting.corrects.isEmpty: .correction
      case .deposit: .deposit
      case .networkFee: nil
      default: withdrawal == nil ? .debit : .withdrawal
      }
    // A held deposit is credited long after it has arrived.
    let arrival = posting.kind == .deposit ? try model.deposit(posting.reference)?.seenAt : nil
    var booking = TransitBooking(
      id: origin?.id(posting.reference) ?? posting.reference,
      bank: BankName(bank.asset, posting.network),
      account: posting.account,
      amount: posting.amount, bookedAt: arrival ?? posting.time)
    booking.transaction = isManual && withdrawal == nil ? posting.reference : posting.transaction
    booking.address = withdrawal?.address ?? ""
    return booking
  }
}

extension UnassignedItem {
  var bank: BankName { BankName(transfer.asset, transfer.network) }
}

extension Deposit {
  var bank: BankName { BankName(asset, network) }
}

extension ReadModel {
  /// Returns whether the whole deposit is in the books, and has not been taken back.
  func isRecallable(_ deposit: Deposit) throws -> Bool {
    if deposit.state == .pending {
      return deposit.isConfirmed && deposit.review.state != .returning
    }
    let recall = Correction(
      id: "", original: CorrectedRecord.deposit(deposit.id).description,
      originalAmount: deposit.amount,
      from: deposit.account, to: .custody, asset: deposit.asset, amount: deposit.amount)
    return try credit(ofDeposit: deposit.id) != nil && amountLeft(for: recall) == deposit.amount
  }
}
