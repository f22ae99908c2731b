// FundsState+Debts: advances the part of a debit that a customer cannot cover, and lets the fee account bear it.
//
// Invariants: no balance goes below zero. A debt is no holding: until the fee account has borne it, the wallets hold
// less than is owed.
// Not here: collecting a debt, and cancelling the debtor's orders (Exchange+Debts).

import Schema

extension FundsState {
  /// Rejects a debit that neither the account's free balance nor a debt can cover.
  func checkCover(
    _ amount: Int64, _ asset: AssetID, for account: AccountIndex, _ shared: borrowing SharedState
  ) throws(Rejection) {
    let missing = amount - shared.ledger.free(account, asset)
    guard missing > 0 else { return }
    guard shared.isAt(Behaviour.books), account >= AccountTable.firstCustomer else {
      throw .insufficientBalance
    }
    let owed = books.debt(shared.accounts.id(shared.accounts.main(account)), asset)?.amount ?? 0
    guard shared.hasCapacity(for: missing, of: asset),
      missing <= Amounts.amountMax - max(owed, books.unborne(asset))
    else { throw .amountInvalid }
  }

  /// Raises the account's free balance to `amount` with a debt, if it is lower. `checkCover` must have passed.
  mutating func cover(
    _ amount: Int64, _ asset: AssetID, for account: AccountIndex, cause: String, _ stamp: Int64,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    let missing = amount - shared.ledger.free(account, asset)
    guard missing > 0 else { return }
    let main = shared.accounts.main(account)
    let id = shared.accounts.id(main)
    var debt = books.debt(id, asset) ?? Debt(account: id, asset: asset, since: stamp)
    (debt.amount, debt.cause) = (debt.amount + missing, cause)
    books.set(debt, &shared)
    books.set(unborne: books.unborne(asset) + missing, asset, &shared.writer)
    moveForDebt(missing, asset, from: AccountTable.custody, to: account, stamp, &shared, &events)
    books.dueDebtors.append((main, asset))
  }

  /// Notes that an account has received funds, which may repay a debt.
  mutating func noteCredit(to account: AccountIndex, _ shared: borrowing SharedState) {
    if shared.accounts.hasDebt(account) {
      books.dueDebtors.append((shared.accounts.main(account), nil))
    }
  }

  /// Books an advance or a repayment.
  mutating func moveForDebt(
    _ amount: Int64, _ asset: AssetID, from: AccountIndex, to: AccountIndex, _ stamp: Int64,
    _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    let correction = Correction(
      id: unusedID(.correction, "debt-\(stamp)-\(movements.count)"), original: Debt.reference,
      originalAmount: amount, from: shared.accounts.id(from), to: shared.accounts.id(to),
      asset: asset, amount: amount)
    post(correction, from: from, to: to, stamp, &shared)
    if correction.from != .custody {
      emitMovement(correction.from, asset, -amount, correction.id, stamp, &events)
    }
    emitMovement(correction.to, asset, amount, correction.id, stamp, &events)
  }

  /// Lets the fee account bear as much of the debts as it can. The caller reports the changed balances.
  mutating func bearDebts(
    _ asset: AssetID, _ stamp: Int64, _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    guard case let amount = books.unborne(asset), amount > 0 else { return }
    let rest = charge(amount, asset, id: "\(Debt.coverPrefix)\(stamp)", stamp, &shared, &events)
    books.set(unborne: rest, asset, &shared.writer)
  }

  /// Returns `start`, with a number appended if a movement of this kind has that id.
  func unusedID(_ kind: FundsKind, _ start: String) -> String {
    var (id, number) = (start, 1)
    while movements.contains(kind, id) { (id, number) = ("\(start)-\(number + 1)", number + 1) }
    return id
  }
}
