// LockCause: reads from the audit log who locked a user, and why.
//
// Not here: showing it (UserHandlers, ProposalHandlers).

import Market
import Schema
import Support

/// One request to lock a user.
struct LockCause {
  /// The number of causes that are shown.
  private static let countMax = 10

  let time: Int64
  /// `customer`, `link`, `operator`, `service`, `token` or `exchange`. `unknown` stands for earlier causes that are
  /// not listed.
  let source: String
  /// The operator or the service.
  let user: UserID
  let note: String

  /// Returns the causes of a current lock, newest first, among `scanMax` records. A locked customer can still use a
  /// lock link, which must not hide an earlier lock for fraud, so each source and note is listed.
  static func all(of user: User, scanMax: Int, _ model: ReadModel) throws -> [LockCause] {
    guard user.state == .locked else { return [] }
    var (causes, before, scanned): ([LockCause], UInt64?, Int) = ([], nil, 0)
    while scanned < scanMax {
      let page = try model.records(
        of: user.id, before: before, limit: min(8 + scanned, scanMax - scanned))
      for record in page where record.note.subject == user.id {
        let (action, details) = (record.note.action, record.note.details)
        if action == "person.state", details.hasPrefix("state=locked") {
          let cause = LockCause(record, model.catalog)
          if causes.contains(where: {
            ($0.source, $0.user, $0.note) == (cause.source, cause.user, cause.note)
          }) {
            continue
          }
          if causes.count == countMax { return causes + [LockCause(before: record.stamp)] }
          causes.append(cause)
        } else if ["person.state", "session.open", RecoverUser.action].contains(action) {
          return causes
        }
      }
      guard let last = page.last else { break }
      (before, scanned) = (last.number, scanned + page.count)
      if scanned >= scanMax { causes.append(LockCause(before: last.stamp)) }
    }
    return causes
  }

  private init(before time: Int64) {
    (self.time, source, user, note) = (time, "unknown", .nobody, "")
  }

  private init(_ record: AuditRecord, _ catalog: Catalog) {
    let pair = record.note.details.split(separator: " ").first { $0.hasPrefix("note=") }
    note = pair.map { AdminContext.unescaped($0.dropFirst("note=".count)) } ?? ""
    (time, user) = (record.stamp, record.user == record.note.subject ? .nobody : record.user)
    if let actor = catalog.directory.user(record.user) {
      source =
        !actor.isOperator
        ? "customer" : actor.roles.isDisjoint(with: .services) ? "operator" : "service"
    } else {
      // Only a lock by the exchange itself has a note.
      source = record.actor == .admin ? "token" : note.isEmpty ? "link" : "exchange"
    }
  }

  func write(_ names: inout CustomerNames, to w: inout JSONWriter) {
    w.field("time", time)
    w.field("source", source)
    w.field("name", optional: names.user(user))
    w.field("note", note)
  }

  /// Returns the cause in a few words.
  func text(_ names: inout CustomerNames) -> String {
    let who =
      switch source {
      case "link": "the link in an email"
      case "unknown": "earlier causes, see the audit log"
      case "token": "the admin token"
      default: names.user(user).map { "the \(source) \($0)" } ?? "the \(source)"
      }
    return note.isEmpty ? who : "\(who) (\(note))"
  }
}
