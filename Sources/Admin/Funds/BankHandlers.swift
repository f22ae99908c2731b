// BankHandlers: books incoming bank transfers, and shows the account holder of an outgoing one.
//
// Invariant: only callers who approve or pay withdrawals see a holder's name.
// Not here: sending and confirming a withdrawal (PaymentHandlers).

import Gateway
import Market
import Schema
import Support

/// The route for incoming bank transfers.
struct BankHandlers: AdminHandlers {
  let context: AdminContext

  /// `{asset, network, amount, txId, reference or account}` -> `{id, account, state, repeated, warning?}`.
  func book() throws(AdminRequestError) -> Action {
    try context.requireFreshCatalog()
    let (network, amount, transaction, name) = try context.readBody { fields throws(AdminFailure) in
      let (asset, networkName) = (try context.asset(in: &fields), try fields.networkName())
      guard let network = context.catalog.network(asset.id, networkName), network.isBank,
        network.takesDeposits
      else {
        throw fields.invalid(
          "network",
          "must be a bank network that takes deposits of \(asset.name), not \(networkName)")
      }
      let (typed, amount) = (
        try fields.text("txId"), try fields.amount(in: context.catalog.unit(of: asset))
      )
      let transaction = network.normalised(transaction: typed)
      guard isPrintable(transaction, 1...CommandCodec.Limit.address),
        transaction.contains(where: { $0.isLetter || $0.isNumber })
      else {
        throw fields.invalid(
          "txId", "must have 1 to 128 ASCII characters, with at least one letter or digit")
      }
      guard amount >= network.depositMin else {
        throw fields.invalid(
          "amount",
          "is below the network's depositMin; correct it, or return the transfer at the bank")
      }
      guard !network.hasExactStep || network.step == 0 || amount % network.step == 0 else {
        throw fields.invalid(
          "amount",
          "has more decimals than the network's step; write it without thousands separators")
      }
      return (network, amount, transaction, try Self.recipient(&fields))
    }
    let account = try context.account(name)
    let transfer = BankTransfer(
      account: account.id, asset: network.asset, amount: amount, network: network.name,
      transaction: transaction)
    return .withState { model in
      try Self.earlierBooking(transfer, model).map(Action.respond)
        ?? UntaggedDeposit.check(transfer) { submit(transfer, to: account.name) }
    }
  }

  func submit(_ transfer: BankTransfer, to account: String) -> Action {
    let conflict = AdminFailure(
      409,
      "\(transfer.transaction) is the id of a deposit that was booked by hand; do not book it again"
    )
    return context.submit(
      .funds(.bookTransfer(transfer)),
      rejected: { $0 == .fundsIDReused ? .respond(AdminResponse.error(conflict)) : nil },
      then: { reply, index in
        guard case .deposit(let deposit) = reply else { return .respond(AdminResponse.unreadable) }
        @Sendable func response(_ model: ReadModel?) -> Response {
          // The reply lacks the review.
          var shown = deposit
          shown.review = (try? model?.deposit(deposit.id))?.review ?? .unreviewed
          shown.hasExactID = true
          return AdminResponse.object(at: index) {
            Self.write(shown, account, isRepeated: deposit.seenAt == 0, model, to: &$0)
          }
        }
        guard deposit.state == .pending else { return .respond(response(nil)) }
        return .readState(then: { .respond(response($0)) }, failure: response(nil))
      })
  }

  /// Responds to a transfer that is already booked. The engine would find that out only after the approvals.
  private static func earlierBooking(_ transfer: BankTransfer, _ model: ReadModel)
    throws -> Response?
  {
    let id = UntaggedDeposit.id(
      network: transfer.network, transaction: transfer.transaction, output: 0)
    guard let old = try model.deposit(id) else { return nil }
    let owner = model.catalog.accountName(old.account)
    guard
      (old.account, old.asset, old.amount) == (transfer.account, transfer.asset, transfer.amount)
    else {
      return AdminResponse.error(
        AdminFailure(
          409,
          "\(transfer.transaction) is already booked for \(owner), with other details; check the id; a statement "
            + "corrects a wrong amount, and for a wrong customer, correct \(CorrectedRecord.deposit(id))"
        ))
    }
    return repeated(old, model)
  }

  /// Responds to a booking that changes nothing.
  static func repeated(_ old: Deposit, _ model: ReadModel) -> Response {
    AdminResponse.object(at: model.appliedIndex) {
      write(old, model.catalog.accountName(old.account), isRepeated: true, model, to: &$0)
    }
  }

  private static func write(
    _ deposit: Deposit, _ account: String, isRepeated: Bool, _ model: ReadModel?,
    to w: inout JSONWriter
  ) {
    w.field("id", deposit.id)
    w.field("account", account)
    w.field("state", deposit.state.text)
    w.field("repeated", isRepeated)
    if deposit.isDuplicate {
      return w.field(
        warning:
          "this id was merged with another, and not credited; if that was wrong, book it again with '-' after the id, "
          + "and release it")
    }
    guard deposit.review.state == .held else { return }
    let other = deposit.similarDeposit.flatMap { try? model?.deposit($0) }?.transaction
    let manual = deposit.review.reason == "bookedByHand" ? "that of a manual deposit" : nil
    guard let similar = other ?? manual else { return }
    w.field(
      "warning",
      "the transfer is held, because its id resembles \(similar); release it if it is another transfer, and "
        + "otherwise merge it")
  }

  /// Returns the name or id of the account that receives the transfer.
  private static func recipient(_ fields: inout AdminFields) throws(AdminFailure) -> String {
    switch (try fields.optionalText("reference"), try fields.optionalText("account")) {
    case (nil, let name?): return PlainText.trimmed(name)
    case (let reference?, nil):
      if let account = DepositTag.account(of: PastedText.name(reference)) {
        return String(account.value)
      }
      throw fields.invalid(
        "reference",
        "is not a payment reference: \(reference.prefix(40)); check it for a typo, or name the account"
      )
    default: throw AdminFailure(400, "specify either the payment reference or the account")
    }
  }
}

extension AdminContext {
  /// Writes `holder` for a withdrawal to a bank account, if the caller may see it.
  func writeHolder(of withdrawal: Withdrawal, _ model: ReadModel, to w: inout JSONWriter) {
    if let name = holder(of: withdrawal, model) { w.field("holder", name) }
  }

  func holder(of withdrawal: Withdrawal, _ model: ReadModel) -> String? {
    guard !withdrawal.holder.isEmpty,
      (try? require(anyOf: [.approveWithdrawal, .settleWithdrawal])) != nil,
      !isConnector
        || model.connectorBindings().allow(connector, on: withdrawal.network)
    else { return nil }
    // The return of an unassigned item has no customer whose key could protect the name.
    if withdrawal.account == .custody {
      return secrets.open(withdrawal.holder).map { String(decoding: $0, as: UTF8.self) }
    }
    guard let vault, let owner = model.catalog.directory.user(owning: withdrawal.account) else {
      return nil
    }
    return PersonalDataCipher(try? model.secrets(of: owner.id), vault)?.text(withdrawal.holder)
  }
}
