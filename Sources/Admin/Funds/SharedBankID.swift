// SharedBankID: finds another withdrawal that has the same transaction id of a bank.
//
// Across accounts this is only a warning, because a bank can give one id to a batch of payments.
// Not here: the ids of deposits (Engine's FundsState+BankTransfers).

import Gateway
import Market
import Schema
import Support

/// A search for the withdrawals of an asset that were, or are about to be, paid under one id.
struct SharedBankID: Sendable {
  /// The number of each account's newest withdrawals that are examined.
  private static let withdrawalsMax = 200

  let transaction: String
  let asset: AssetID
  /// The withdrawal that gets the id, or `nil` for a manual debit.
  let withdrawal: String?

  init(_ transaction: String, asset: AssetID, withdrawal: String?) {
    (self.transaction, self.asset, self.withdrawal) = (transaction, asset, withdrawal)
  }

  /// Continues with the warning, if there is one. The first search on a node builds its index, in several steps.
  func warning(then: @escaping @Sendable (String?) -> Action) -> Action {
    .withState(failure: AdminResponse.notRead) { model in
      guard try model.indexRows() else { return warning(then: then) }
      return then(
        try other(model).map {
          "\($0) has the transaction id \(transaction) too; unless the bank paid both under this id, check the statement"
        })
    }
  }

  /// Returns the account's other withdrawals that were sent under this transaction id.
  func withdrawals(of account: AccountID, _ model: ReadModel) throws -> [Withdrawal] {
    try model.withdrawals(account, limit: Self.withdrawalsMax).filter {
      // The note of a confirmation may stand for the transaction id.
      ($0.state == .sent || $0.state == .confirmed)
        && isShared($0, $0.transaction.isEmpty ? $0.note : $0.transaction)
    }
  }

  private func isShared(_ other: Withdrawal?, _ id: String) -> Bool {
    other?.asset == asset && other?.id != withdrawal
      && TransactionID.normalised(id).lowercased()
        == TransactionID.normalised(transaction).lowercased()
  }

  private func other(_ model: ReadModel) throws -> String? {
    for account in model.accounts(matching: .transaction, transaction) {
      if let other = try withdrawals(of: account, model).first { return "withdrawal \(other.id)" }
    }
    for proposal in try model.proposals() where proposal.end > model.stamp {
      let (id, proposed): (String, String)
      switch proposal.command {
      case .funds(.custody(.reportPayment(let report))):
        (id, proposed) = (report.id, report.transaction)
      case .moveWithdrawal(let move) where move.state == .sent:
        (id, proposed) = (move.id, move.note)
      default: continue
      }
      if isShared(try model.withdrawal(id), proposed) { return "proposal \(proposal.number)" }
    }
    return try withdrawal != nil && model.isDebitBooked(transaction) ? "a manual debit" : nil
  }
}

extension JSONWriter {
  /// Writes the field `warning`, unless there is none.
  mutating func field(warning: String?) {
    if let warning { field("warning", warning) }
  }
}
