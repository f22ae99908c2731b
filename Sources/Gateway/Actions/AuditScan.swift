// AuditScan: searches one user's audit records, newest first.
//
// Invariants: one step reads a bounded number of records, so a long history does not delay market data.
// The result includes the records that were added between the steps.

import Market
import Schema

/// A search that is read in several steps.
package struct AuditScan<Found: Sendable>: Sendable {
  private static var recordsPerStep: Int { 500 }

  private let user: UserID
  private let since: Int64
  private let limit: Int
  private let select: @Sendable (AuditRecord) -> Found?
  private var before: UInt64?
  /// The number of the newest record that has been read.
  private var newest: UInt64?
  private var found: [Found] = []

  /// Prepares to find up to `limit` records from the time `since` on, of which the user is the subject or the actor.
  package init(
    of user: UserID, since: Int64 = 0, limit: Int,
    select: @escaping @Sendable (AuditRecord) -> Found?
  ) {
    (self.user, self.since, self.limit, self.select) = (user, since, limit, select)
  }

  /// Continues with the results, or with `unreadable` after a storage error. `failure` is for a step that cannot run.
  package func run(
    failure: Response, unreadable: Action,
    then: @escaping @Sendable ([Found], ReadModel) throws -> Action
  ) -> Action {
    .readState(
      then: { model in
        var scan = self
        do {
          return try scan.read(model).map { try then($0, model) }
            ?? scan.run(failure: failure, unreadable: unreadable, then: then)
        } catch { return unreadable }
      }, failure: failure)
  }

  /// Returns the results, or `nil` if another step must follow.
  private mutating func read(_ model: ReadModel) throws -> [Found]? {
    if let newest {
      let added = try model.records(
        of: user, after: newest, before: nil, limit: Self.recordsPerStep)
      guard added.count < Self.recordsPerStep else {
        self = Self(of: user, since: since, limit: limit, select: select)
        return nil
      }
      (found, self.newest) = (added.compactMap(select) + found, added.first?.number ?? newest)
    }
    let page = try model.records(of: user, before: before, limit: Self.recordsPerStep).prefix {
      $0.stamp >= since
    }
    found += page.compactMap(select)
    (newest, before) = (newest ?? page.first?.number, page.last?.number)
    return page.count == Self.recordsPerStep && found.count < limit
      ? nil : Array(found.prefix(limit))
  }
}
