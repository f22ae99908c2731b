// FundsState: deposits, withdrawals, transfers, networks, payees and deposit addresses.
//
// Its methods receive everything else as parameters: `SharedState` for accounts, the ledger and rows,
// `UserState` to identify the sender, and a read-only `SymbolTable` for assets.
// Invariant: it has no access to orders, and cannot change an order book.
// Not here: balances (Ledger).

import Schema

/// The engine's funds state, apart from balances.
struct FundsState: ~Copyable {
  /// The ids of booked funds movements.
  var movements = MovementIDs()
  var withdrawals = OpenWithdrawals()
  var cancelled = CancelledWithdrawals()
  var networks = NetworkTable()
  var payees = PayeeTable()
  var addresses = AddressTable()
  var withdrawn = WithdrawnTable()
  var reversals = ReversalTable()
  var custody = CustodyTable()
  var books = BookTables()
  /// The sums of the corrections of each record and asset, by row key.
  var corrected: [[UInt8]: CorrectedSums] = [:]
  private(set) var depositIndex = DepositIndex()
  private(set) var deposits = PendingDeposits()
  private(set) var pendingByAccount = IDsByAccount()
  /// The unfinished pass over the pending deposits, if any.
  var sweep: DepositSweep?
  /// The number of pending deposits per account.
  private var expected: [AccountID: Int] = [:]
  private var pendingByNetwork: [String: Int] = [:]
  /// The number of held deposits that lack confirmations, and of those that are neither held nor released.
  private var replaceable: [Depositor: Int] = [:]
  private var undecided: [Depositor: Int] = [:]

  /// An asset of a main account and its sub-accounts.
  private struct Depositor: Hashable {
    var main: AccountIndex
    var asset: AssetID
  }

  /// The limit on `pendingDeposits(countedFor:_:)`. Only tests lower it.
  var depositsMax = 100_000

  /// The amounts that open withdrawals must have locked, for checking the ledger's invariants.
  var holds: [(account: AccountID, asset: AssetID, amount: Int64)] {
    withdrawals.all.filter { $0.account != .custody }.map {
      ($0.account, $0.asset, $0.amount + $0.fee)
    }
  }

  /// Returns the number of pending deposits that count against a network's limit.
  func pendingDeposits(countedFor network: String, _ shared: borrowing SharedState) -> Int {
    shared.isAt(Behaviour.boundedWork) ? pendingByNetwork[network] ?? 0 : deposits.count
  }

  func expectsDeposit(_ account: AccountID) -> Bool { expected[account] != nil }

  /// Returns whether this deposit may be the replacement of a held one, for example with a higher fee.
  func mayReplaceHeld(_ deposit: Deposit, _ shared: borrowing SharedState) -> Bool {
    replaceable[depositor(of: deposit, shared)] != nil
  }

  /// Returns whether a replacement of this held deposit may be pending, and would be credited without the hold.
  func mayBeReplaced(_ held: Deposit, _ shared: borrowing SharedState) -> Bool {
    !held.isConfirmed && undecided[depositor(of: held, shared)] != nil
  }

  /// Indexes a deposit, and keeps the full record while it is pending.
  mutating func updateIndexes(_ deposit: Deposit, _ shared: borrowing SharedState) {
    depositIndex.update(deposit, wasPending: deposits[deposit.id] != nil)
    let isPending = deposit.state == .pending
    if let old = deposits[deposit.id] { count(old, -1, shared) }
    if isPending { count(deposit, 1, shared) }
    deposits[deposit.id] = isPending ? deposit : nil
  }

  private func depositor(of deposit: Deposit, _ shared: borrowing SharedState) -> Depositor {
    Depositor(main: mainAccount(of: deposit.account, shared), asset: deposit.asset)
  }

  private mutating func count(_ deposit: Deposit, _ change: Int, _ shared: borrowing SharedState) {
    func add(to count: inout Int?) { count = count == -change ? nil : (count ?? 0) + change }
    add(to: &expected[deposit.account])
    add(to: &pendingByNetwork[deposit.network])
    let depositor = depositor(of: deposit, shared)
    if change > 0 {
      pendingByAccount.add(deposit.id, of: depositor.main)
    } else {
      pendingByAccount.remove(deposit.id)
    }
    if deposit.review.isHeld {
      if !deposit.isConfirmed { add(to: &replaceable[depositor]) }
    } else if deposit.review.state != .released {
      add(to: &undecided[depositor])
    }
  }
}
