// ReadModel+OldRecords: deletes expired audit records, a few for each new record.
//
// Not here: deciding which records have expired (Engine).

import Schema
import Wire

extension ReadModel {
  /// The maximum number of records deleted per new record.
  private static let removedPerRecord = 64

  /// Deletes a batch of expired audit records, which queries already hide.
  func removeOldRecords(into batch: inout RowBatch) {
    guard let cut = catalog.directory.auditCut, removed < cut.number else { return }
    do {
      let old = try storedRecords(after: removed, limit: Self.removedPerRecord)
      for record in old where record.number <= cut.number {
        batch.delete(MarketRows.recordKey(record.number))
        for user in record.users {
          batch.delete(MarketRows.userRecordKey(user, record.number))
        }
      }
      removed = min(cut.number, old.last?.number ?? cut.number)
    } catch {
      // The next audit record triggers a retry.
    }
  }
}
