// Debt: the part of a payment or recall that its customer's free balance could not cover.
//
// A debt is advanced to the customer, who is then debited in full. The advance and each repayment are corrections
// that refer to `Debt.reference`, so the customer's statement explains every change of the balance.
// Not here: the rules (Engine's FundsState+Debts and Exchange+Debts).

import Wire

/// The amount that a main account and its sub-accounts owe in one asset. Requires `Behaviour.books`.
package struct Debt: Hashable, Sendable {
  package var account: AccountID
  package var asset: AssetID
  package var amount: Int64 = 0
  /// The id of the latest payment or recall that has raised it.
  package var cause = ""
  /// When it began, in microseconds since 1970.
  package var since: Int64

  /// The `Correction.original` of advances and repayments.
  package static let reference = "debt"
  /// The start of the id of each movement with which the fee account bears debts.
  package static let coverPrefix = "debt-cover-"

  package init(account: AccountID, asset: AssetID, since: Int64) {
    (self.account, self.asset, self.since) = (account, asset, since)
  }
}

extension Debt: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var debt = try Self(
      account: c.field(v?.account), asset: c.field(v?.asset), since: c.field(v?.since))
    debt.amount = try c.signedAmount(v?.amount)
    debt.cause = try c.text(v?.cause, limit: Limit.evidence)
    try c.check(debt.amount > 0, "debt")
    return debt
  }
}

/// Ends a debt, for a payment in another asset or for nothing.
public struct SettleDebt: Hashable, Sendable {
  package var account: AccountID
  package var asset: AssetID
  /// The debt that the operators have seen. The command is rejected if it has changed.
  package var amount: Int64
  /// The account of the same customer that pays `paid` to the fee account. A write-off pays 0.
  package var payer: AccountID
  package var paidAsset: AssetID
  package var paid: Int64 = 0
  package var note = ""

  package init(account: AccountID, asset: AssetID, amount: Int64) {
    (self.account, self.asset, self.amount) = (account, asset, amount)
    (payer, paidAsset) = (account, asset)
  }
}

extension SettleDebt: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var settle = try Self(
      account: c.field(v?.account), asset: c.field(v?.asset), amount: c.field(v?.amount))
    settle.payer = try c.field(v?.payer)
    settle.paidAsset = try c.field(v?.paidAsset)
    settle.paid = try c.field(v?.paid)
    settle.note = try c.text(v?.note, limit: Limit.address)
    return settle
  }
}
