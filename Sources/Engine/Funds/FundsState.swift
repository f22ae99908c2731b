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
  var networks = NetworkTable()
  var payees = PayeeTable()
  var addresses = AddressTable()
  var withdrawn = WithdrawnTable()
  var reversals = ReversalTable()
  var custody = CustodyTable()
  private(set) var depositIndex = DepositIndex()
  /// Pending deposits by id.
  private(set) var deposits: [String: Deposit] = [:]
  /// The number of pending deposits per account.
  private var expected: [AccountID: Int] = [:]

  static let depositsMax = 100_000

  /// The amounts that open withdrawals must have locked, for checking the ledger's invariants.
  var holds: [(account: AccountID, asset: AssetID, amount: Int64)] {
    withdrawals.all.filter { $0.account != .custody }.map {
      ($0.account, $0.asset, $0.amount + $0.fee)
    }
  }

  func expectsDeposit(_ account: AccountID) -> Bool { expected[account] != nil }

  /// Indexes a deposit, and keeps the full record while it is pending.
  mutating func updateIndexes(_ deposit: Deposit) {
    depositIndex.update(deposit, wasPending: deposits[deposit.id] != nil)
    let isPending = deposit.state == .pending
    if let old = deposits[deposit.id] { count(old.account, -1) }
    if isPending { count(deposit.account, 1) }
    deposits[deposit.id] = isPending ? deposit : nil
  }

  private mutating func count(_ account: AccountID, _ change: Int) {
    let sum = expected[account, default: 0] + change
    expected[account] = sum == 0 ? nil : sum
  }
}
