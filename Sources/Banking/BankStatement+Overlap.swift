// BankStatement+Overlap: finds the lines of a statement that are not imported yet.
//
// Earlier days are compared by their balances. The last imported day can have been incomplete, so its lines are
// compared by their amounts and the accounts that they name. References and positions differ between a bank's
// formats.
// Invariant: the result starts with the account's closing balance. If that is doubtful, there is an error instead.
// Not here: reading the imported lines (Admin).

import Schema

/// The state of a bank account, as far as a statement can overlap it.
package struct ImportedDays: Sendable {
  package let account: BankAccount
  /// The lines of the account's last day.
  package var lines: [StatementLine] = []
  /// The balances at the end of earlier days on which the statement has lines.
  package var balances: [UInt32: Int64] = [:]

  package init(_ account: BankAccount) { self.account = account }
}

extension BankStatement {
  /// Returns the part that follows the imported lines.
  ///
  /// - Parameter first: the operator's first day. If it follows the imported days and the statement does not continue
  ///   them, the difference becomes a line. Otherwise a wrong import would block all later ones.
  package func after(_ known: ImportedDays, of account: StatementAccount, from first: UInt32?)
    throws(StatementError)
    -> BankStatement
  {
    do {
      return try from(min(first ?? 0, known.account.lastDay)).after(known, of: account)
    } catch {
      var rest = from(first ?? 0)
      var difference = BankLine(day: rest.firstDay, amount: rest.opening - known.account.closing)
      guard first ?? 0 > known.account.lastDay, difference.amount.magnitude <= Amounts.amountMax
      else { throw error }
      difference.id = "balance-\(BankDay.text(rest.firstDay))"
      if difference.amount != 0 { rest.lines.insert(difference, at: 0) }
      rest.opening = known.account.closing
      return rest
    }
  }

  private func after(_ known: ImportedDays, of account: StatementAccount) throws(StatementError)
    -> BankStatement
  {
    let (day, closing) = (known.account.lastDay, known.account.closing)
    try checkEarlierDays(known.balances, account)
    var rest = from(day)
    guard lastDay >= day else {
      (rest.opening, rest.lastDay) = (closing, day)
      return rest
    }
    let own = Array(rest.lines.prefix { $0.day == day })
    let end = own.reduce(rest.opening) { $0 + $1.amount }
    guard !own.isEmpty || rest.opening == closing else {
      throw StatementError(
        "the statement starts \(BankDay.text(max(firstDay, day))) with \(account.text(rest.opening)), but the last "
          + "import ended \(BankDay.text(day)) with \(account.text(closing)); "
          + "download it again from \(BankDay.text(day))"
      )
    }
    var new = known.unknown(own, from: rest.opening, isLast: lastDay == day)
    if new == nil, end == closing { new = [] }
    guard let new else {
      throw StatementError(
        "the statement has \(account.text(rest.opening)) to \(account.text(end)) on \(BankDay.text(day)), "
          + "which does not continue the \(known.lines.count) imported line(s) that end with \(account.text(closing)); "
          + "download that whole day in the format of the last import")
    }
    (rest.opening, rest.lines) = (closing, new + rest.lines.dropFirst(own.count))
    return rest
  }

  private func checkEarlierDays(_ balances: [UInt32: Int64], _ account: StatementAccount)
    throws(StatementError)
  {
    var balance = opening
    for (index, line) in lines.enumerated() {
      balance += line.amount
      // The statement's own last day can be incomplete.
      guard line.day < lastDay, index + 1 == lines.count || lines[index + 1].day != line.day,
        let imported = balances[line.day], imported != balance
      else { continue }
      throw StatementError(
        "the statement ends \(BankDay.text(line.day)) with \(account.text(balance)), but that day was imported with "
          + "\(account.text(imported)); ask the bank which is right, or start the statement after that day"
      )
    }
  }
}

extension ImportedDays {
  private struct Likeness: Hashable {
    let amount: Int64
    let named: AccountID
  }

  /// Returns those of a statement's lines of the last day that are new, or `nil` if they do not continue that day.
  fileprivate func unknown(
    _ own: [BankLine], from opening: Int64, isLast: Bool
  ) -> [BankLine]? {
    guard !own.isEmpty else { return [] }
    // If a balance recurs, only its first place is safe, because a later one would book the lines in between again.
    let before = lines.map { $0.balance - $0.amount } + [account.closing]
    guard let start = before.firstIndex(of: opening) else { return nil }
    var counts: [Likeness: Int] = [:]
    for line in lines[start...] {
      counts[Likeness(amount: line.amount, named: line.named), default: 0] += 1
    }
    let new = own.filter { line in
      let likeness = Likeness(amount: line.amount, named: line.namedForComparison)
      guard let count = counts[likeness] else { return true }
      counts[likeness] = count == 1 ? nil : count - 1
      return false
    }
    // A download from earlier in the day lacks some lines, and has no others.
    return counts.isEmpty || new.isEmpty && isLast ? new : nil
  }
}
