// UserState+Retention: erases closed customers whose retention period has expired.
//
// Each audited command checks one closed customer. This bounds the work per command, and all
// replicas do it in the same entry.
// Not here: retention periods (UserPolicy), truncating the audit log (AuditLog).

import Schema
import Wire

extension UserState {
  /// The maximum number of accounts that a customer may have for automatic erasure. It bounds the
  /// work per audit record.
  private static let autoErasureAccountsMax = 50

  /// Returns whether a closed user's data is still within its retention period.
  func isRetained(_ user: User, _ stamp: Int64) -> Bool {
    AuditLogDay.of(stamp) < UInt32(user.closedOn) + UInt32(policy.retentionDays)
  }

  mutating func eraseNextExpired(
    _ stamp: Int64, _ funds: inout FundsState, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) {
    guard policy.retentionDays > 0, !table.closed.isEmpty else { return }
    let index = Int(shared.audit.number % UInt64(table.closed.count))
    let id = table[table.closed[index]].id
    // A user with a balance is kept until it is paid out. A user with many accounts must be erased
    // manually.
    guard
      (try? eraseUser(
        id, stamp, accountsMax: Self.autoErasureAccountsMax, &funds, &shared, &events)) != nil
    else {
      return
    }
    let note = AuditNote(
      subject: id, action: "person.erase", details: "keepDays=\(policy.retentionDays)")
    shared.audit.record(note, .node, stamp, &shared.writer, &events)
  }
}
