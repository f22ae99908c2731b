// FundsState+Corrections: books the corrections of deposits, trades and other corrections.
//
// Invariants: a correction is booked once. If a customer has spent a deposit that it takes back, the rest is a debt.
// A record's corrections take at most its amount from others than the fee account, and give at most that much to them.
// Feature switches and locks do not stop a correction, because operators use those during the incident that it ends.
// Not here: whether the accounts took part in the original (Admin).

import Schema
import Wire

extension FundsState {
  mutating func correct(
    _ correction: Correction, isOnStatement: Bool = false, _ stamp: Int64,
    _ users: borrowing UserState,
    _ symbols: borrowing SymbolTable, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    let (asset, amount) = (correction.asset, correction.amount)
    func index(_ account: AccountID) throws(Rejection) -> AccountIndex {
      account == .custody
        ? AccountTable.custody
        : try checkFunds(account, asset, amount, correction.id, symbols, shared)
    }
    let (from, to) = (try index(correction.from), try index(correction.to))
    guard from != to else { throw .accountUnknown }
    guard Names.isPrintable(correction.original, 1...CommandCodec.Limit.address),
      (1...Amounts.amountMax).contains(correction.originalAmount)
    else { throw .invalidDefinition }
    try shared.check(note: correction.note)
    let shown = correction.from == .custody ? to : from
    if let reply = try repeated(.correction, correction.id, correction.record, shown, shared) {
      return reply
    }
    try checkLeft(correction)
    let state = users.owner(ofIndex: shared.customer(correction.to), shared)?.state
    guard state != .closed, state != .erased else { throw .userStateRefused }
    if correction.from == .custody {
      guard shared.hasCapacity(for: amount, of: asset) else { throw .amountInvalid }
    } else if correction.original.hasPrefix("trade-") {
      guard amount <= shared.ledger.free(from, asset) else { throw .insufficientBalance }
    } else {
      try checkCover(amount, asset, for: from, shared)
    }
    try checkMovementLimit(users, shared)

    if correction.from != .custody {
      cover(amount, asset, for: from, cause: correction.id, stamp, &shared, &events)
    }
    addToSums(correction, &shared)
    if !isOnStatement { expect(correction, stamp, &shared) }
    post(correction, from: from, to: to, stamp, &shared)
    noteCredit(to: to, shared)
    for (account, change) in [(correction.from, -amount), (correction.to, amount)]
    where account != .custody {
      emitMovement(account, asset, change, correction.id, stamp, &events)
      // Each owner gets a record of their own side, which leads to an email and does not name the other.
      let owner = users.owner(of: account, shared)
      guard owner != .nobody else { continue }
      let note = AuditNote(
        subject: owner, action: change < 0 ? "correction.debit" : "correction.credit",
        details: movementText(account, asset, amount, correction.id, symbols)
          + " corrects=\(correction.original)")
      shared.audit.record(note, .node, stamp, &shared.writer, &events)
    }
    if correction.to == .fees { collectArrears(asset, stamp, &shared, &events) }
    shared.reportBalances(&events)
    return .funds(free: shared.ledger.free(shown, asset), repeated: false)
  }

  /// Rejects a proposal for a correction that an open proposal already has. Both could fit within the original.
  func checkNoRepeat(_ correction: Correction, _ proposals: [Proposal], _ stamp: Int64)
    throws(Rejection)
  {
    for proposal in proposals where proposal.end > stamp {
      if case .funds(.correct(let other)) = proposal.command, other.record == correction.record {
        throw .correctionProposed
      }
    }
  }

  private func checkLeft(_ correction: Correction) throws(Rejection) {
    let sums = corrected[EngineRows.correctedSumsKey(correction)] ?? CorrectedSums()
    guard correction.amount <= sums.left(for: correction) else { throw .correctionExceeds }
  }

  /// Moves a correction's funds, and stores it.
  mutating func post(
    _ correction: Correction, from: AccountIndex, to: AccountIndex, _ stamp: Int64,
    _ shared: inout SharedState
  ) {
    shared.ledger.transfer(correction.asset, from: from, to: to, amount: correction.amount)
    var booked = correction
    // The note belongs to the audit log, which has a retention period.
    (booked.bookedAt, booked.note) = (stamp, "")
    movements.add(.correction, booked.id, booked.record)
    shared.writer.write(EngineRows.correctionKey(booked.id), EngineRows.row(booked), replacing: 0)
  }

  private mutating func addToSums(_ correction: Correction, _ shared: inout SharedState) {
    let key = EngineRows.correctedSumsKey(correction)
    var sums = corrected[key] ?? CorrectedSums()
    sums.add(correction)
    shared.writer.write(
      key, EngineRows.row(sums), insteadOf: corrected[key].map { EngineRows.row($0) })
    corrected[key] = sums
  }

  mutating func loadCorrections(_ rows: any RowReader, _ shared: inout SharedState) throws {
    try shared.each(rows, RowKind.correction) { _, key, value, _ throws(WireError) in
      let correction = try EngineRows.decodeCorrection(key: key, value: value)
      movements.add(.correction, correction.id, correction.record)
    }
    try shared.each(rows, RowKind.correctedSums) { _, key, value, _ throws(WireError) in
      corrected[key] = try EngineRows.decodeCorrectedSums(value: value)
    }
  }
}
