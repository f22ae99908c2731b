// Ledger: the free and locked balances of all accounts. They change only through double-entry
// postings. A hold is the amount locked for an open order or withdrawal.
//
// Invariants: an asset's balances sum to zero over all accounts, including custody and fees. Only
// custody's free balance can be negative. An asset's supply never exceeds `Amounts.amountMax`, so
// sums cannot overflow. Callers must check first: a posting that would break an invariant is a bug
// and traps.
// Not here: the reasons for postings (Exchange+Matching, FundsState+Movements), row encoding (State).

import Schema
import Wire

/// An account's balance of one asset.
struct Balance {
  var free: Int64 = 0
  var locked: Int64 = 0
  var tag = RowTag()
  /// Whether the balance is in the current command's list of changed balances.
  var touched = false
}

/// Identifies a balance by account index and asset.
struct BalanceName: Equatable {
  var account: AccountIndex
  var asset: AssetID
}

/// The balances of all accounts in all assets.
struct Ledger: ~Copyable {
  private var balances = Blocks<Balance>(blank: Balance())
  /// The location of each account's balances.
  private var blocks = Slab<Block>(capacity: 64)
  /// Balances whose rows are out of date, in order of their first change.
  private(set) var dirty = List<BalanceName>()
  /// Balances that the current command changed, in order of first change.
  private(set) var touched = List<BalanceName>()

  var injector = BugInjector<EngineBug>()

  /// Adds an account with no balances.
  mutating func addAccount() { _ = blocks.allocate(Block()) }

  @inline(__always)
  func free(_ account: AccountIndex, _ asset: AssetID) -> Int64 { balance(account, asset).free }

  @inline(__always)
  func locked(_ account: AccountIndex, _ asset: AssetID) -> Int64 { balance(account, asset).locked }

  @inline(__always)
  func balance(_ account: AccountIndex, _ asset: AssetID) -> Balance {
    let index = balances.find(blocks[account.value], Int32(truncatingIfNeeded: asset.value))
    return index >= 0 ? balances[index] : Balance()
  }

  /// Returns whether all of the account's balances are zero.
  func isEmpty(_ account: AccountIndex) -> Bool {
    !balances.contains(blocks[account.value]) { $0.free != 0 || $0.locked != 0 }
  }

  /// Prefetches the list of an account's balances.
  @inline(__always)
  func prefetch(_ account: AccountIndex) { blocks.prefetch(account.value) }

  /// Prefetches an account's balance of `asset` into the CPU cache.
  @inline(__always)
  func prefetch(_ account: AccountIndex, _ asset: AssetID) {
    balances.prefetch(blocks[account.value], Int32(truncatingIfNeeded: asset.value))
  }

  /// Transfers `amount` between two free balances.
  mutating func transfer(
    _ asset: AssetID, from payer: AccountIndex, to payee: AccountIndex, amount: Int64
  ) {
    change(payer, asset, free: -amount, locked: 0)
    change(payee, asset, free: amount, locked: 0)
  }

  /// Moves `amount` from free to locked.
  @inline(__always)
  mutating func hold(_ account: AccountIndex, _ asset: AssetID, amount: Int64) {
    change(account, asset, free: -amount, locked: amount)
  }

  /// Moves `amount` from locked to free.
  @inline(__always)
  mutating func release(_ account: AccountIndex, _ asset: AssetID, amount: Int64) {
    change(account, asset, free: amount, locked: -amount)
  }

  /// Moves `amount` from locked to free temporarily, to check funds without producing an event or a
  /// row. The caller must move it back with the negated amount before anything else changes.
  mutating func assumeReleased(_ account: AccountIndex, _ asset: AssetID, amount: Int64) {
    guard amount != 0 else { return }
    let index = balances.find(blocks[account.value], Int32(truncatingIfNeeded: asset.value))
    precondition(index >= 0, "cannot release a hold on a missing balance")
    balances[index].free += amount
    balances[index].locked -= amount
  }

  /// Settles one leg of a trade. Unlocks `fromLocked` for the payer, debits `amount` from the
  /// payer's free balance, and credits the payee with `amount` minus `fee`.
  @inline(__always)
  mutating func settle(
    _ asset: AssetID, from payer: AccountIndex, unlocking fromLocked: Int64, to payee: AccountIndex,
    amount: Int64, fee: Int64, feesTo collector: AccountIndex
  ) {
    precondition(
      amount >= 0 && fee >= 0 && fee <= amount, "the fee must be between 0 and the amount")
    change(payer, asset, free: fromLocked - amount, locked: -fromLocked)
    change(payee, asset, free: amount - fee, locked: 0)
    if fee > 0, !injector.has(.feeLost) { change(collector, asset, free: fee, locked: 0) }
  }

  // Applies one side of a posting. Private, so that callers cannot make an unbalanced posting.
  @inline(__always)
  private mutating func change(
    _ account: AccountIndex, _ asset: AssetID, free: Int64, locked: Int64
  ) {
    let index = balances.findOrInsert(&blocks[account.value], Int32(asset.value))
    let additions = Self.apply(
      &balances[index], free, locked, mayOwe: account == AccountTable.custody)
    if additions.dirty { dirty.append(BalanceName(account: account, asset: asset)) }
    if additions.touched { touched.append(BalanceName(account: account, asset: asset)) }
  }

  // Changes one balance and returns the change lists that it must be added to.
  @inline(__always)
  private static func apply(
    _ balance: inout Balance, _ free: Int64, _ locked: Int64, mayOwe: Bool
  ) -> (dirty: Bool, touched: Bool) {
    let additions = (dirty: !balance.tag.dirty, touched: !balance.touched)
    balance.free += free
    balance.locked += locked
    precondition(
      balance.locked >= 0 && (balance.free >= 0 || mayOwe), "the posting overdraws the balance")
    balance.tag.dirty = true
    balance.touched = true
    return additions
  }

  /// Returns the balance at `position` in the list of changed balances, and clears its `touched` flag.
  @inline(__always)
  mutating func untouch(
    _ position: Int
  ) -> (account: AccountIndex, asset: AssetID, free: Int64, locked: Int64) {
    let name = touched[position]
    let index = balances.find(
      blocks[name.account.value], Int32(truncatingIfNeeded: name.asset.value))
    balances[index].touched = false
    return (name.account, name.asset, balances[index].free, balances[index].locked)
  }

  /// Clears the change list. `untouch` must have been called for every entry.
  @inline(__always)
  mutating func endTouched() { touched.removeAll() }

  /// Marks a balance's row as up to date and stores its hash, or 0 if there is no row.
  mutating func clean(_ name: BalanceName, hash: UInt128) {
    let index = balances.find(blocks[name.account.value], Int32(name.asset.value))
    balances[index].tag.hash = hash
    balances[index].tag.dirty = false
  }

  mutating func forgetDirty() { dirty.removeAll() }

  /// Restores a stored balance.
  mutating func load(_ name: BalanceName, free: Int64, locked: Int64, hash: UInt128) {
    let index = balances.findOrInsert(&blocks[name.account.value], Int32(name.asset.value))
    var tag = RowTag()
    tag.hash = hash
    balances[index] = Balance(free: free, locked: locked, tag: tag)
  }
}
