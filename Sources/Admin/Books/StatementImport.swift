// StatementImport: turns an uploaded file into the command and the steps that import its new lines.
//
// Invariant: the command depends only on the file and the imported days, so two operators' downloads give equal ones.
// Not here: the route and its response (StatementHandlers), reading the books (StatementBooks).

import Banking
import Gateway
import Market
import Schema
import Wire

/// The new part of a statement, and its effect.
struct StatementImport: Sendable {
  typealias Next = @Sendable (StatementImport) throws -> Action

  /// The days before a first statement whose lines are compared with earlier bookings.
  private static let earlierDays: UInt32 = 7

  let network: Network
  /// The account before the import, or `nil` before the first.
  let account: BankAccount?
  private(set) var statement: BankStatement
  let layout: String
  private let revision: Int64
  /// The amount that the statement should start with, if the books decide that.
  private let expected: Int128?

  private(set) var lines: [PlannedLine] = []
  /// The number of the file's lines that are not new.
  private(set) var skipped = 0
  /// The amount by which the opening balance exceeds the books.
  private(set) var difference: Int64 = 0
  private(set) var parts: [JobPart] = []
  private(set) var subject = ShortHash.none

  var bank: BankName { network.bankName }

  /// Notes the state of the books against which the statement is matched.
  init(_ statement: BankStatement, layout: String, _ network: Network, _ model: ReadModel) throws {
    (self.statement, self.layout, self.network) = (statement, layout, network)
    account = model.bankAccount(network.bankName)
    revision =
      try account?.revision ?? model.balances(.custody).first { $0.asset == network.asset }?.free
      ?? 0
    let others = model.bankAccounts.filter {
      $0.name.asset == network.asset && $0.name != network.bankName
    }
    // The ledger does not say on which network an asset is held.
    guard others.count + 1 == model.catalog.networks.count(where: { $0.asset == network.asset })
    else {
      expected = nil
      return
    }
    let inBooks = try model.reserves().first { $0.asset == network.asset }?.inBooks ?? 0
    expected = others.reduce(inBooks - model.totalInTransit(network.asset)) {
      $0 - Int128($1.closing)
    }
  }

  var command: Command {
    var result = BankAccount(bank, day: statement.firstDay, opening: statement.opening)
    (result.lastDay, result.closing) = (statement.lastDay, statement.closing)
    (result.completeUntil, result.layout) = (statement.completeUntil, layout)
    return .books(
      .importStatement(ImportStatement(result, subject: subject, lines: UInt32(lines.count))))
  }

  /// Whether the import would change nothing.
  var isRepeated: Bool {
    guard let account else { return false }
    return lines.isEmpty && difference == 0 && statement.lastDay == account.lastDay
      && statement.completeUntil <= account.completeUntil
  }

  /// Finds the new lines from the day `first` on, and their effects.
  func plan(from first: UInt32?, _ context: AdminContext, then: @escaping Next) -> Action {
    guard let account else { return match(from: first, nil, context, then: then) }
    let days = Set(statement.lines.map(\.day)).filter {
      $0 >= account.firstDay && $0 < account.lastDay
    }.sorted()
    return .gather { (model, start: Int?) in
      let part = days.dropFirst(start ?? 0).prefix(500)
      return ListPage(
        items: try part.map { ($0, try model.balance(of: account, atEndOf: $0)) },
        next: part.endIndex < days.count ? part.endIndex : nil)
    } then: { balances, _ in
      .gather { (model, start: Int?) in
        let found = try model.statementLines(
          bank, day: account.lastDay, from: start ?? 0, limit: 2_000)
        return ListPage(items: found, next: found.count < 2_000 ? nil : (start ?? 0) + found.count)
      } then: { lines, _ in
        var known = ImportedDays(account)
        (known.lines, known.balances) = (lines, Dictionary(uniqueKeysWithValues: balances))
        return match(from: first, known, context, then: then)
      }
    }
  }

  private func match(
    from first: UInt32?, _ known: ImportedDays?, _ context: AdminContext, then: @escaping Next
  )
    -> Action
  {
    .bankWork {
      let (exists, start) = (context.catalog.isCustomer, first ?? statement.firstDay)
      var (new, compared) = (self, statement.from(start - Self.earlierDays))
      if let known {
        compared = try statement.after(
          known, of: context.catalog.statementAccount(network), from: first)
        new.statement = compared
      } else {
        new.statement = statement.from(start)
        new.statement.firstDay = start
      }
      new.skipped = max(0, statement.lines.count - new.statement.lines.count)
      new.subject = compared.digest
      let lines = try PlannedLine.all(
        of: compared, continuing: account?.lastDay ?? 0, at: known?.lines.count ?? 0, exists: exists
      )
      var books = StatementBooks(network: network, lines: lines, secrets: context.secrets)
      if known == nil { books.adoptsFrom = Int64(start - TransitBooking.graceDays) * User.day }
      return books.read { [new] books in
        var done = new
        try done.complete(books, context)
        return try then(done)
      }
    }
  }

  private mutating func complete(_ books: StatementBooks, _ context: AdminContext)
    throws(AdminFailure)
  {
    var (all, matcher) = (
      books.lines, StatementMatcher(network, books.known, isCustomer: context.catalog.isCustomer)
    )
    let (stored, earlier) = (Set(books.known.transit), all.count - statement.lines.count)
    var (steps, opening) = ([BankStep](), Int128(statement.opening))
    for (booking, line) in matcher.match(&all, lastDay: statement.lastDay) {
      if account == nil {
        // The opening balance includes every other booking.
        let isExpected =
          booking.day >= statement.firstDay && (expected != nil || !booking.bank.network.isEmpty)
        guard line.map({ $0 >= earlier }) ?? (isExpected || booking.isDoubted) else { continue }
        var adopted = booking
        adopted.isDoubted = false
        steps.append(.transit(adopted))
        opening += Int128(booking.amount)
      }
      if !stored.contains(booking) { steps.append(.transit(booking)) }
    }
    let excess = expected.map { opening - $0 } ?? 0
    guard excess.magnitude <= Amounts.amountMax else {
      throw AdminFailure(
        400, "the statement's balance exceeds the asset's capacity; check the file")
    }
    (lines, difference) = (Array(all[earlier...]), Int64(excess))
    if difference != 0 {
      let transfer = OutsideTransfer(
        asset: bank.asset, network: bank.network,
        transaction: "balance-\(BankDay.text(statement.firstDay))",
        output: 0, amount: difference)
      steps.append(.book(UnassignedItem(transfer, .openingBalance), nil))
    }
    for line in lines { steps += line.steps(bank) { context.secrets.seal($0) } }
    var job = BankJob(.statement, bank, subject: subject)
    job.revision = revision
    parts = JobPart.split(steps, of: job)
  }
}
