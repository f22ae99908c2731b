// Exchange+BankJobs: stages, starts and runs the import of a statement, a review of payouts and their export.
//
// Invariants: staging changes no funds. A job that has started runs to its end, a bounded number of steps per log
// entry, and each statement line is either booked or listed as unassigned. All progress is in the job's row.
// Not here: planning the steps (Admin/Books), booking one line (Exchange+Destinations).

import Schema

extension Exchange {
  /// The steps of one entry. A booking takes about ten times as long as a match.
  private static let jobStepsMax = 64

  mutating func stage(_ part: JobPart) throws(Rejection) -> Reply {
    let (job, bank) = (part.job, part.job.bank)
    guard funds.networks[bank.asset, bank.network]?.isBank == true else { throw .networkClosed }
    guard part.number < job.parts, job.parts <= BankJob.partsMax,
      part.steps.allSatisfy({ $0.kind == job.kind })
    else { throw .invalidDefinition }
    var progress = funds.books.job(bank) ?? JobProgress(job)
    guard !progress.isRunning else { throw .bankBusy }
    if progress.job != job {
      guard part.number == 0 else { throw .booksChanged }
      for number in 0..<progress.staged { funds.books.removePart(bank, number, &shared.writer) }
      progress = JobProgress(job)
    }
    guard part.number <= progress.staged else { throw .booksChanged }
    if part.number == progress.staged {
      funds.books.add(part, &shared.writer)
      progress.staged += 1
      funds.books.set(job: progress, bank, &shared.writer)
    }
    return .stock(progress.staged)
  }

  /// Returns the completely staged job with this subject, as it runs for `actor`.
  private func staged(
    _ kind: BankJob.Kind, _ bank: BankName, _ subject: ShortHash, _ actor: Actor
  ) throws(Rejection) -> JobProgress {
    guard var progress = funds.books.job(bank) else { throw .booksChanged }
    guard !progress.isRunning else { throw .bankBusy }
    guard progress.job.kind == kind, progress.job.subject == subject,
      progress.staged == progress.job.parts
    else { throw .booksChanged }
    (progress.isRunning, progress.key, progress.user) = (true, actor.key, actor.userID)
    return progress
  }

  mutating func start(_ statement: ImportStatement, _ actor: Actor, _ stamp: Int64)
    throws(Rejection) -> Reply
  {
    let (result, bank) = (statement.result, statement.result.name)
    let progress = try staged(.statement, bank, statement.subject, actor)
    let old = funds.books.account(bank)
    guard
      progress.job.revision == old?.revision
        ?? shared.ledger.free(AccountTable.custody, bank.asset),
      result.opening == old?.closing ?? result.opening, result.firstDay >= old?.lastDay ?? 0,
      result.lastDay >= result.firstDay
    else { throw .booksChanged }
    let bookings = Int(progress.job.bookings)
    guard funds.books.itemCount + bookings <= UnassignedItem.countMax else {
      throw shared.reached(.unassignedItems)
    }
    guard funds.movements.count + bookings <= Int(policy.movementsMax) else {
      throw shared.reached(.movements)
    }
    var account = old ?? BankAccount(bank, day: result.firstDay, opening: result.opening)
    (account.lastDay, account.layout, account.importedAt) = (result.lastDay, result.layout, stamp)
    account.completeUntil = max(account.completeUntil, min(result.completeUntil, stamp))
    account.revision += 1
    funds.books.set(account, &shared.writer)
    funds.books.set(job: progress, bank, &shared.writer)
    return .done
  }

  mutating func startReview(_ bank: BankName, _ subject: ShortHash, _ actor: Actor)
    throws(Rejection) -> Reply
  {
    funds.books.set(job: try staged(.review, bank, subject, actor), bank, &shared.writer)
    return .done
  }

  mutating func startExport(_ bank: BankName, _ subject: ShortHash, _ actor: Actor, _ stamp: Int64)
    throws(Rejection) -> Reply
  {
    var progress = try staged(.export, bank, subject, actor)
    try checkPayouts(of: bank)
    // This command's audit record will have the next number.
    progress.batch = PayoutBatch(
      number: shared.audit.number + 1, bank: bank, createdAt: stamp, subject: subject)
    funds.books.set(job: progress, bank, &shared.writer)
    return .done
  }

  private func checkPayouts(of bank: BankName) throws(Rejection) {
    try shared.checkFeature(.withdrawals)
    guard funds.networks[bank.asset, bank.network]?.takesWithdrawals == true else {
      throw .networkClosed
    }
    guard !shared.restoreSteps.heldWithdrawals.contains(bank.network) else {
      throw .restoreUnconfirmed
    }
  }

  // MARK: Running

  /// Advances the first running job by one entry's share.
  @inline(never)
  mutating func continueBankJob(_ stamp: Int64, _ events: inout EventBatch) {
    guard var progress = funds.books.jobs.first(where: \.isRunning) else { return }
    events.claim()
    let bank = progress.job.bank
    let actor = Actor(
      key: progress.key, user: users.table.index(of: progress.user) ?? -1, userID: progress.user,
      acting: .admin)
    var (left, isLineOpen) = (min(Self.jobStepsMax, work.limits.unfinished), false)
    while left > 0 || isLineOpen, let part = funds.books.part(bank, progress.part) {
      guard Int(progress.step) < part.steps.count else {
        funds.books.removePart(bank, progress.part, &shared.writer)
        (progress.part, progress.step) = (progress.part + 1, 0)
        continue
      }
      let step = part.steps[Int(progress.step)]
      run(step, &progress, actor, stamp, &events)
      if case .line = step { isLineOpen = left > 0 } else { isLineOpen = false }
      let cost = if case .book(_, .withdrawals(let ids)) = step { max(1, ids.count) } else { 1 }
      (left, progress.step) = (left - cost, progress.step + 1)
      work.spend(cost)
    }
    let isFinished = funds.books.part(bank, progress.part) == nil
    funds.books.set(job: isFinished ? nil : progress, bank, &shared.writer)
    if isFinished, let batch = progress.batch, batch.count > 0 {
      shared.writer.write(.batch(batch), insteadOf: nil)
    }
  }

  private mutating func run(
    _ step: BankStep, _ progress: inout JobProgress, _ actor: Actor, _ stamp: Int64,
    _ events: inout EventBatch
  ) {
    let bank = progress.job.bank
    switch step {
    case .line(let line):
      guard var account = funds.books.account(bank), line.output >= account.nextLine else { return }
      (account.closing, account.nextLine) = (line.balance, line.output &+ 1)
      funds.books.set(account, &shared.writer)
      shared.writer.write(.line(bank, line), insteadOf: nil)
    case .book(var item, let destination):
      guard item.reason != .reported, item.transfer.amount != 0 else { return }
      (item.transfer.asset, item.transfer.network) = (bank.asset, bank.network)
      if let destination {
        if (try? book(item, to: destination, isListed: false, actor, stamp, &events)) != nil {
          return
        }
      }
      (item.transfer, item.listedAt) = (withUnusedID(item.transfer, isListed: false), stamp)
      funds.store(item: item, item.id, stamp, &shared, &events)
    case .transit(let booking):
      // An operator may have ended a booking that the statement doubts.
      guard
        !booking.isDoubted || funds.books.booking(bank.asset, booking.id)?.amount == booking.amount
      else { return }
      funds.books.set(booking, &shared.writer)
    case .approve(let id):
      let move = MoveWithdrawal(account: .operator, id: id, state: .approved, note: "")
      _ = try? runAudited(.moveWithdrawal(move), actor, stamp, &events)
    case .export(let id): export(id, &progress, actor, stamp, &events)
    }
  }

  private mutating func export(
    _ id: String, _ progress: inout JobProgress, _ actor: Actor, _ stamp: Int64,
    _ events: inout EventBatch
  ) {
    guard var batch = progress.batch, (try? checkPayouts(of: batch.bank)) != nil,
      let index = funds.withdrawals.index(of: id), case var payout = funds.withdrawals.all[index],
      payout.state == .approved, BankName(payout.asset, payout.network) == batch.bank,
      payout.amount <= Amounts.amountMax - batch.total,
      (try? funds.checkReturn(payout, .sent)) != nil
    else { return }
    let move = Command.moveWithdrawal(
      MoveWithdrawal(account: .operator, id: id, state: .sent, note: ""))
    var fields = auditFields(of: move)
    fields?.add("batch", String(batch.number))
    let note = note(of: move, .done, subject: subject(of: move), fields)
    (payout.state, payout.transaction, payout.note) = (.sent, payout.payoutID, payout.payoutID)
    funds.change(index, payout, stamp, &shared, &events)
    if let note { shared.audit.record(note, actor, stamp, &shared.writer, &events) }
    shared.writer.write(
      .payout(batch: batch.number, position: batch.count, withdrawal: id), insteadOf: nil)
    (batch.count, batch.total) = (batch.count + 1, batch.total + payout.amount)
    progress.batch = batch
  }
}
