// ReadModel+Restore: reads the history of restores, their holds and the connectors' leases.
//
// Not here: the rules (Engine's FundsState+Restore).

import Schema
import Wire

extension ReadModel {
  /// Returns the restore that has lost an event, if this state has been through it. O(restores).
  package func restore(thatLost mark: EventMark) throws -> Restore? {
    try rows.collect(prefix: EngineRows.restoreHistoryPrefix) {
      (_: [UInt8], value: [UInt8]) throws(WireError) in try EngineRows.decodeRestore(value: value)
    }.first { $0.hasLost(mark) }
  }

  /// Whether the cluster was restored, and has not served yet. Its history then lacks that restore.
  package func isRestorePending() throws -> Bool {
    try rows.row(EngineRows.restoreKey).map(EngineRows.decodeRestore)?.isPending == true
  }

  package func lease(_ network: String) throws -> ConnectorLease? {
    let key = EngineRows.leaseKey(network)
    return try rows.row(key).map { try EngineRows.decodeLease(key: key, value: $0) }
  }
}

extension Catalog {
  /// Returns whether a restore holds the withdrawals that name this network.
  package func holdsWithdrawals(on network: String) -> Bool {
    restoreSteps.holdsWithdrawals(on: network, among: networks)
  }

  /// Returns whether a restore keeps the deposit from being credited.
  package func holds(_ deposit: Deposit) -> Bool {
    deposit.state == .pending
      && (restoreSteps.heldDeposits.contains(deposit.network)
        || restoreSteps.releasedDeposits.contains(deposit.network))
  }
}
