// SharedState: the state that matching, users and funding all use.
//
// `Exchange` passes it to `UserState` and `FundsState`. Apart from each other, it is the only state
// that they can change.
// Invariant: it contains no orders, price levels or symbols.
// Not here: account and key commands (SharedState+Accounts).

import Schema
import Wire

/// Accounts, balances, settings, the audit log and pending rows.
struct SharedState: ~Copyable {
  var accounts: AccountTable
  var ledger = Ledger()
  var settings = ExchangeSettings()
  var restore = Restore.none
  var restoreSteps = RestoreSteps.none
  var restoreMark: RestoreMark?
  /// The next execution id, or 0 if the cluster was never restored.
  var nextExecution: Int64 = 0
  /// A copy of `UserTable.ids`.
  var userIDs = SerialIDs()
  /// The hash of the fee schedule's row, or 0. Proposals use it to detect a change.
  var feeScheduleHash: UInt128 = 0
  var writer = RowWriter()
  var audit = AuditLog()
  private(set) var injector = BugInjector<EngineBug>()

  init(_ register: AccountRegister) {
    accounts = AccountTable(register)
    for _ in 0..<AccountTable.firstCustomer.value { ledger.addAccount() }
  }

  mutating func inject(_ injector: BugInjector<EngineBug>) {
    self.injector = injector
    ledger.injector = injector
    audit.injector = injector
  }

  /// Returns whether the behaviour version is at least `version`.
  @inline(__always)
  func isAt(_ version: UInt32) -> Bool { settings.behaviour >= version }

  var hasStrictApprovals: Bool { isAt(Behaviour.strictApprovals) }

  /// Rejects the command if the feature is disabled.
  @inline(__always)
  func checkFeature(_ feature: Features) throws(Rejection) {
    guard settings.disabledFeatures.isDisjoint(with: feature) else { throw .featureRefused }
  }

  /// Changes the open steps of a restore, and reports them.
  mutating func changeRestoreSteps(_ events: inout EventBatch, _ body: (inout RestoreSteps) -> Void)
  {
    func row(_ steps: RestoreSteps) -> [UInt8]? { steps == .none ? nil : EngineRows.row(steps) }
    let old = restoreSteps
    body(&restoreSteps)
    guard restoreSteps != old else { return }
    writer.write(EngineRows.restoreStepsKey, row(restoreSteps), insteadOf: row(old))
    events.append(.funds(.restoreStepsChanged(restoreSteps)))
  }

  /// Emits an event for each balance that the command changed, and clears the change list.
  @inline(__always)
  mutating func reportBalances(_ events: inout EventBatch) {
    for i in 0..<ledger.touched.count {
      let change = ledger.untouch(i)
      events.noteBalance(
        BalanceChange(
          account: accounts.id(change.account), asset: change.asset, free: change.free,
          locked: change.locked))
    }
    ledger.endTouched()
  }

  /// Calls `body` for each stored row of a kind, and adds the rows' hashes to the state hash.
  mutating func each(
    _ rows: any RowReader, _ kind: UInt8,
    _ body: (inout SharedState, [UInt8], [UInt8], UInt128) throws(WireError) -> Void
  ) throws {
    let sum = try rows.sumHashes(kind) { key, value, hash throws(WireError) in
      try body(&self, key, value, hash)
    }
    writer.stateHash &+= sum
  }
}
