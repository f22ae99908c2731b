// DebtHandlers: lists the customers' debts, and settles them.
//
// Not here: how a debt arises and is repaid (Engine/Books).

import Gateway
import Market
import Schema
import Support

/// The routes for debts.
struct DebtHandlers: AdminHandlers {
  let context: AdminContext

  /// Lists `?account=&offset=&limit=` as `{debts, next, total}`, by account.
  func list() throws(AdminRequestError) -> Action {
    let page = try context.offsetPage()
    let account = try context.queryText("account").map { name throws(AdminRequestError) in
      try context.account(name).id
    }
    return .reading { model in
      let own = account.map(model.debts)
      return AdminResponse.list(
        "debts", own.map(page.of) ?? model.debts(skipping: page.offset, limit: page.limit),
        at: model.appliedIndex,
        rest: { page.write(total: own?.count ?? model.debtCount, to: &$0) }
      ) { debt, w in
        Self.write(debt, model.catalog, to: &w)
        w.field("cause", debt.cause)
        w.field("since", debt.since)
      }
    }
  }

  private static func write(_ debt: Debt, _ catalog: Catalog, to w: inout JSONWriter) {
    let (name, scale) = catalog.terms(of: debt.asset)
    w.field("accountId", debt.account.value)
    w.field("account", catalog.accountName(debt.account))
    w.field("asset", name)
    w.field("amount", decimal: debt.amount, scale: scale)
  }

  /// Ends the debt `{account, asset, note?}`, for `{paid, paidAsset}` from the free balance of `account`.
  func settle() throws(AdminRequestError) -> Action { try end(isPaid: true) }

  /// Ends the debt `{account, asset, note?}` at the fee account's cost.
  func writeOff() throws(AdminRequestError) -> Action { try end(isPaid: false) }

  private func end(isPaid: Bool) throws(AdminRequestError) -> Action {
    try context.requireBooks()
    let (name, terms) = try context.readBody { fields throws(AdminFailure) in
      var terms = SettleDebt(
        account: .operator, asset: try context.asset(in: &fields).id, amount: 0)
      if isPaid {
        let asset = try context.asset(in: &fields, named: "paidAsset")
        (terms.paidAsset, terms.paid) = (
          asset.id, try fields.amount("paid", in: context.catalog.unit(of: asset))
        )
        guard terms.paid > 0 else { throw fields.invalid("paid", "must be above 0") }
      }
      terms.note = try fields.note()
      return (try fields.accountName("account"), terms)
    }
    let payer = try context.account(name)
    return .withState { model in
      guard let debt = model.debts(of: payer.id).first(where: { $0.asset == terms.asset }) else {
        return .fail(
          AdminFailure(404, "\(payer.name) has no debt in this asset; see 'exctl debt list'"))
      }
      guard
        terms.paid
          <= (try model.balances(payer.id).first { $0.asset == terms.paidAsset }?.free ?? 0)
      else {
        return .fail(
          AdminFailure(409, "paid exceeds the free balance of \(payer.name)", code: "balance"))
      }
      var settle = terms
      (settle.account, settle.payer, settle.amount) = (debt.account, payer.id, debt.amount)
      return context.write(.books(.settleDebt(settle))) { [catalog = model.catalog] in
        Self.write(debt, catalog, to: &$1)
      }
    }
  }
}
