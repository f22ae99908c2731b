// Stores the snapshot schedule and the damage that backup processes report, for the node's status and metrics.
//
// Not here: the archived index, which outlives the process (UnarchivedLog), checking a backup (exctl).

import Admin

/// The schedule and the damage in the latest reports.
struct BackupState: Sendable {
  /// How long a damage is shown after its last report, in microseconds. Each process finds damage on its own, so a
  /// report without any does not clear it.
  private static let damageLifetime = 60 * StoreChecks.interval

  /// When the next snapshot is due, in microseconds since 1970, or 0.
  private(set) var snapshotDue: Int64 = 0
  private var lastDamage: (text: String, until: Int64)?

  var damage: String? { lastDamage.flatMap { SystemClock.monotonic() < $0.until ? $0.text : nil } }

  mutating func note(_ report: BackupReport) {
    if report.snapshotDue > 0 { snapshotDue = report.snapshotDue }
    if let text = report.damage {
      lastDamage = (text, SystemClock.monotonic() + Self.damageLifetime)
    }
  }
}
