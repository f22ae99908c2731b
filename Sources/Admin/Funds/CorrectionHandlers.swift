// CorrectionHandlers: books a correction, after finding the record that it refers to and who took part in it.
//
// Invariant: only the original's beneficiary, or the fee account, pays.
// Not here: the limit on a record's corrections (Engine's FundsState+Corrections).

import Gateway
import Market
import Schema
import Support

/// The route for corrections.
struct CorrectionHandlers: AdminHandlers {
  let context: AdminContext

  private struct Request: Sendable {
    let id: String
    let original: CorrectedRecord
    let asset: AssetInfo
    let amount: Int64
    let note: String
    var from: AccountID?
    var to = AccountID.custody
  }

  /// The amount of a record in one asset, and the accounts that a correction may use besides the fee account.
  private struct Original {
    var amount: Int64
    /// The first is the default. A payer's sub-accounts may pay too.
    var payers: [AccountID]
    /// `nil` allows any recipient, and a recall.
    var recipients: [AccountID]?
  }

  /// `{id, corrects, asset, amount, from?, to or recall, note?, dryRun?}` ->
  /// `{id, corrects, asset, amount, from, to, originalAmount, repeated}`. `from` or `to` is null for the bank or chain.
  func book() throws(AdminRequestError) -> Action {
    try context.requireFreshCatalog()
    var (request, from, to, isDryRun) = try context.readBody { fields throws(AdminFailure) in
      let text = PastedText.word(try fields.text("corrects"))
      guard let original = CorrectedRecord(text) else {
        throw fields.invalid(
          "corrects",
          "must be deposit-ID, trade-SYMBOL-ID or correction-ID, not '\(text.prefix(80))'")
      }
      let (asset, to) = (try context.asset(in: &fields), try fields.optionalAccountName("to"))
      guard (try fields.optionalFlag("recall") ?? false) == (to == nil) else {
        throw AdminFailure(400, "specify either the recipient in 'to', or 'recall'")
      }
      let request = Request(
        id: try fields.movementID(), original: original, asset: asset,
        amount: try fields.amount(in: context.catalog.unit(of: asset)), note: try fields.note())
      return (
        request, try fields.optionalAccountName("from"), to,
        try fields.optionalFlag("dryRun") ?? false
      )
    }
    if let from { request.from = try context.fundsAccount(from).id }
    if let to { request.to = try context.fundsAccount(to).id }
    return .withState(failure: AdminResponse.notRead) { [request, isDryRun] model in
      do {
        let correction = try self.correction(request, model)
        // A repeated request must get the engine's answer, although its correction now counts.
        if try model.correction(request.id) == nil { try check(correction, model) }
        let catalog = model.catalog
        guard !isDryRun else {
          return .respond(
            AdminResponse.object(at: model.appliedIndex) {
              Self.write(correction, catalog, to: &$0)
            })
        }
        return context.write(.funds(.correct(correction))) { reply, w in
          Self.write(correction, catalog, to: &w)
          if case .funds(_, let repeated) = reply { w.field("repeated", repeated) }
        }
      } catch let failure as AdminFailure {
        return .respond(AdminResponse.error(failure))
      }
    }
  }

  private func correction(_ request: Request, _ model: ReadModel) throws -> Correction {
    let (original, catalog) = (try original(request, model), model.catalog)
    func names(_ accounts: [AccountID]) -> String {
      (accounts.filter { $0 > .fees } + [.fees]).map(catalog.accountName).joined(separator: " or ")
    }
    guard let from = request.from ?? original.payers.first(where: { $0 != request.to }) else {
      throw AdminFailure(400, "to must not be the account that has the funds")
    }
    guard
      from == .fees
        || original.payers.map(catalog.mainAccount).contains(catalog.mainAccount(of: from))
    else {
      throw AdminFailure(400, "from must be \(names(original.payers)) for \(request.original)")
    }
    if from == .fees, request.to == .custody, !original.payers.contains(.fees),
      try model.correction(request.id) == nil,
      catalog.behaviour >= Behaviour.books
    {
      throw AdminFailure(
        400,
        "omit from to recall \(request.original); the part that the customer cannot cover becomes a debt"
      )
    }
    if let recipients = original.recipients, request.to != .fees, !recipients.contains(request.to) {
      throw AdminFailure(400, "to must be \(names(recipients)) for \(request.original)")
    }
    guard from != request.to else { throw AdminFailure(400, "to must not be the paying account") }
    guard
      original.recipients?.contains(request.to) ?? !original.payers.contains(request.to)
        || request.to == .fees
    else {
      throw AdminFailure(400, "to must not be the account that \(request.original) has credited")
    }
    return Correction(
      id: request.id, original: request.original.description, originalAmount: original.amount,
      from: from, to: request.to, asset: request.asset.id, amount: request.amount,
      note: request.note)
  }

  private func original(_ request: Request, _ model: ReadModel) throws -> Original {
    let (asset, original): (AssetID, Original)
    switch request.original {
    case .deposit(let id):
      guard let credit = try model.credit(ofDeposit: id) else {
        throw AdminFailure(
          404, "no credited deposit has the id \(id.prefix(64)); see 'exctl account movements'")
      }
      (asset, original) = (credit.asset, Original(amount: credit.amount, payers: [credit.account]))
    case .correction(let id):
      guard let earlier = try model.correction(id) else {
        throw AdminFailure(404, "no such correction: \(id.prefix(64))")
      }
      guard earlier.original != Debt.reference else {
        throw AdminFailure(400, "\(id.prefix(64)) belongs to a debt; see 'exctl debt list'")
      }
      // Only a deposit can go to anybody. Other corrections can only be undone.
      let isFree = try earlier.to > .fees && Self.firstDeposit(of: earlier, model) != nil
      asset = earlier.asset
      original = Original(
        amount: earlier.amount, payers: [earlier.to], recipients: isFree ? nil : [earlier.from])
    case .trade(let symbol, let id): return try trade(symbol, TradeID(id), request, model)
    }
    guard asset == request.asset.id else {
      let name = model.catalog.terms(of: asset).name
      throw AdminFailure(400, "asset must be \(name) for \(request.original)")
    }
    return original
  }

  /// Returns the id of the deposit to which a short chain of corrections goes back.
  private static func firstDeposit(of correction: Correction, _ model: ReadModel) throws -> String?
  {
    var record = CorrectedRecord(correction.original)
    for _ in 0..<16 {
      guard case .correction(let id) = record else { break }
      record = try model.correction(id).flatMap { CorrectedRecord($0.original) }
    }
    if case .deposit(let id) = record { return id }
    return nil
  }

  private func trade(_ name: String, _ id: TradeID, _ request: Request, _ model: ReadModel) throws
    -> Original
  {
    guard let symbol = model.catalog.symbol(named: name) else {
      throw AdminFailure(404, "no such symbol: \(name.prefix(64))")
    }
    // The accounts of an old trade are not recorded, so the named ones are tried too.
    let recorded = try [Side.buy, .sell].compactMap {
      try model.account(ofTrade: id, $0, symbol.id)
    }
    var (parties, trade): ([AccountID], AccountTrade?) = ([], nil)
    for account in recorded + [request.from ?? .fees, request.to] where !parties.contains(account) {
      guard let side = try model.sides(ofTrade: id, symbol.id, of: account).first else { continue }
      (parties, trade) = (parties + [account], side)
    }
    guard let trade else {
      throw AdminFailure(404, "these accounts have no trade \(id.value) on \(symbol.name)")
    }
    guard [symbol.base, symbol.quote].contains(request.asset.id) else {
      throw AdminFailure(400, "asset must be one of the two assets of \(symbol.name)")
    }
    guard request.from != nil else {
      throw AdminFailure(400, "from is missing; name the buyer, the seller or the fee account")
    }
    let amount = request.asset.id == symbol.base ? trade.quantity : trade.quoteQuantity
    return Original(amount: amount, payers: parties, recipients: parties)
  }

  /// Explains what the engine would reject only after the approvals, or not check at all.
  private func check(_ correction: Correction, _ model: ReadModel) throws {
    let catalog = model.catalog
    func text(_ amount: Int64) -> String { catalog.text(amount, of: correction.asset) }
    let left = try model.amountLeft(for: correction)
    guard correction.amount <= left else {
      let earlier =
        left < correction.originalAmount
        ? "; to change an earlier correction, correct that one" : ""
      throw AdminFailure(
        409,
        "amount exceeds what is left to correct: \(text(left)) of \(text(correction.originalAmount))\(earlier)",
        code: "exceeds")
    }
    let free = try model.balances(correction.from).first { $0.asset == correction.asset }?.free ?? 0
    guard
      correction.from == .custody || correction.amount <= free
        || Self.mayLeaveDebt(correction, catalog)
    else {
      let remedy =
        correction.from == .fees
        ? "deposit to the fee account first"
        : "cancel its orders and withdrawals, or correct a smaller amount"
      throw AdminFailure(
        409,
        "amount exceeds the free balance of \(catalog.accountName(correction.from)), \(text(free)); \(remedy)",
        code: "balance")
    }
    guard correction.to > .fees, let deposit = try Self.firstDeposit(of: correction, model) else {
      return
    }
    if let reversal = try model.reversal(deposit), !reversal.isCleared,
      reversal.status != .confirmed
    {
      throw AdminFailure(
        409, "this deposit is reversed; recall it, or clear the reversal first", code: "reversed")
    }
    if let level = catalog.directory.missingDepositLevel(correction.to, at: context.time) {
      let recipient = catalog.accountName(correction.to)
      throw AdminFailure(
        409,
        "deposits need verification level \(level); until \(recipient) has reached it, move the funds to the fee "
          + "account", code: "level")
    }
  }

  /// Whether the part that the payer cannot cover becomes a debt.
  private static func mayLeaveDebt(_ correction: Correction, _ catalog: Catalog) -> Bool {
    catalog.behaviour >= Behaviour.books && correction.from >= .firstCustomer
      && !correction.original.hasPrefix("trade-")
  }

  private static func write(_ correction: Correction, _ catalog: Catalog, to w: inout JSONWriter) {
    let (name, scale) = catalog.terms(of: correction.asset)
    func account(_ id: AccountID) -> String? { id == .custody ? nil : catalog.accountName(id) }
    w.field("id", correction.id)
    w.field("corrects", correction.original)
    w.field("asset", name)
    w.field("amount", decimal: correction.amount, scale: scale)
    w.field("from", optional: account(correction.from))
    w.field("to", optional: account(correction.to))
    w.field("originalAmount", decimal: correction.originalAmount, scale: scale)
  }
}
