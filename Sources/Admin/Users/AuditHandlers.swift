// AuditHandlers: serves the audit log in pages.
//
// Not here: the line format (AuditLine), which actions are audited (Engine).

import Gateway
import Market
import Schema

/// The routes for the audit log.
struct AuditHandlers: AdminHandlers {
  let context: AdminContext

  private static let recordsPerPageMax: Int64 = 5_000

  /// Returns audit records as JSON lines, oldest first. Use `?after=NUMBER&limit=N`, or `last=N`
  /// for the latest N. `X-Castle-Next` holds the last record's number. An empty page marks the end.
  func listRecords() throws(AdminRequestError) -> Action {
    let after = try context.queryInteger("after", in: 0...Int64.max).map { UInt64($0) }
    let last = try context.queryInteger("last", in: 1...Self.recordsPerPageMax).map { Int($0) }
    let limit = Int(try context.queryInteger("limit", in: 1...Self.recordsPerPageMax) ?? 1_000)
    return .read(linearizable: true) { model in
      let cut = model.catalog.directory.auditCut
      do {
        let start = max(try after ?? last.map(model.recordNumber) ?? 0, cut?.number ?? 0)
        // A restore may have lost the record `start`.
        var previous = try model.records(before: start + 1, limit: 1).first?.hash ?? cut?.hash
        var (lines, next): ([UInt8], UInt64) = ([], start)
        for record in try model.records(after: start, limit: limit) {
          let (shown, link) = (
            record.withheld(model.catalog.directory), previous ?? AuditRecord.none
          )
          // A changed record is not marked as withheld, so that its verification fails.
          lines += AuditLine.text(
            shown ?? record, previous: link, isWithheld: shown != nil && record.follows(link))
          (previous, next) = (record.hash, record.number)
        }
        var response = Response(body: lines)
        response.headers.append(("X-Castle-Next", String(next)))
        return AdminResponse.at(model.appliedIndex, response)
      } catch {
        return AdminResponse.unreadable
      }
    }
  }
}
