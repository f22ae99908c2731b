// AuditSearchHandlers: searches and filters the audit log, newest record first.
//
// Invariant: one request examines a bounded number of records, so a rare match takes several
// requests instead of delaying market data.
// Not here: the verifiable export (AuditHandlers).

import Gateway
import Market
import Schema
import Support

/// The route for searching the audit log.
struct AuditSearchHandlers: AdminHandlers {
  let context: AdminContext

  private static let examinedMax = 2_000
  private static let recordsPerRead = 100

  /// The conditions that a record must meet.
  private struct Filter {
    /// Lower-case words that must all occur in the action, the details or the names.
    var words: [String]
    /// Actions that match even without the words.
    var alternatives: [String]
    /// Prefixes of the action, of which one must match; empty for any action.
    var actions: [String]
    /// The subject or actor.
    var user: UserID?
    /// An account without an owner, which records name only in their details.
    var account: AccountID?
    var onlyOperators: Bool
    var from: Int64
    var until: Int64
  }

  private struct Entry {
    var record: AuditRecord
    var who: String?
    var subject: String?
    var details: String
  }

  /// `?q=&orAction=&action=&user=&operators=yes&from=&until=&before=NUMBER&limit=N` -> `{records,
  /// next}`. A page may be short or empty; only a null `next` marks the end.
  func search() throws(AdminRequestError) -> Action {
    let filter = try filter()
    let before = try context.queryInteger("before", in: 1...Int64.max).map { UInt64($0) }
    let limit = try context.pageSize()
    return .read(linearizable: true) { model in
      guard let (entries, next) = try? find(filter, before: before, limit: limit, model) else {
        return AdminResponse.unreadable
      }
      let names = CustomerNames(model, context.authenticator)
      return AdminResponse.list(
        "records", entries, at: model.appliedIndex, rest: { $0.field("next", optional: next) }
      ) { entry, w in
        w.field("number", entry.record.number)
        w.field("time", entry.record.stamp)
        w.field("actor", AuditLine.actor(entry.record.actor))
        w.field("who", optional: entry.who)
        w.field("action", entry.record.note.action)
        w.field("subject", optional: entry.subject)
        w.field("customer", optional: names.customer(entry.record.note.subject))
        w.field("details", entry.details)
      }
    }
  }

  private func filter() throws(AdminRequestError) -> Filter {
    let text = context.queryText("q") ?? ""
    guard text.utf8.count <= 256 else {
      throw .failure(AdminFailure(400, "q must have at most 256 bytes"))
    }
    var filter = Filter(
      words: text.lowercased().split(whereSeparator: \.isWhitespace).map(String.init),
      alternatives: (context.queryText("orAction") ?? "").split(separator: ",").map(String.init),
      actions: (context.queryText("action") ?? "").split(separator: ",").map(String.init),
      onlyOperators: context.queryText("operators") == "yes",
      from: try context.queryInteger("from", in: 0...Int64.max) ?? 0,
      until: try context.queryInteger("until", in: 0...Int64.max) ?? .max)
    guard let name = context.queryText("user").map({ PlainText.trimmed($0) }) else { return filter }
    if let account = try? context.account(name) {
      filter.user = context.catalog.directory.user(owning: account.id)?.id
      if filter.user == nil { filter.account = account.id }
    } else {
      filter.user = try context.user(name).id
    }
    return filter
  }

  private func find(
    _ filter: Filter, before: UInt64?, limit: Int, _ model: ReadModel
  ) throws -> (entries: [Entry], next: UInt64?) {
    var names = CustomerNames(model, context.authenticator)
    var cursor = min(before ?? .max, try model.firstRecord(from: filter.until))
    var (entries, examined): ([Entry], Int) = ([], 0)
    while examined < Self.examinedMax {
      let page =
        try filter.user.map {
          try model.records(of: $0, before: cursor, limit: Self.recordsPerRead)
        }
        ?? model.records(before: cursor, limit: Self.recordsPerRead)
      for record in page {
        guard record.stamp >= filter.from else { return (entries, nil) }
        if let entry = Self.entry(record, filter, &names) {
          guard entries.count < limit else { return (entries, cursor) }
          entries.append(entry)
        }
        cursor = record.number
      }
      guard page.count == Self.recordsPerRead else { return (entries, nil) }
      examined += page.count
    }
    return (entries, cursor)
  }

  /// Returns the record with its names if it meets the filter.
  private static func entry(
    _ record: AuditRecord, _ filter: Filter, _ names: inout CustomerNames
  ) -> Entry? {
    let record = record.withheld(names.model.catalog.directory) ?? record
    let note = record.note
    guard filter.actions.isEmpty || filter.actions.contains(where: note.action.hasPrefix) else {
      return nil
    }
    if filter.onlyOperators, record.actor != .admin {
      let roles = names.model.catalog.directory.user(record.user)?.roles ?? []
      guard !roles.isDisjoint(with: .staff) else { return nil }
    }
    if let id = filter.account?.value {
      let wanted: [Substring] = ["account=\(id)", "from=\(id)", "to=\(id)"]
      guard note.details.split(separator: " ").contains(where: wanted.contains) else { return nil }
    }
    let entry = Entry(
      record: record, who: names.user(record.user), subject: names.user(note.subject),
      details: names.named(note.details))
    guard !filter.words.isEmpty, !filter.alternatives.contains(note.action) else { return entry }
    let text = [
      note.action, AdminContext.unescaped(entry.details[...]), entry.who ?? "", entry.subject ?? "",
    ]
    .joined(separator: " ").lowercased()
    return filter.words.allSatisfy { text.contains($0) } ? entry : nil
  }
}
