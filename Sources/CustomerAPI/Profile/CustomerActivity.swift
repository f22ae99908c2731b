// CustomerActivity: selects the audit records and fields that a customer may read.
//
// Invariant: an action or a field that is not listed here stays hidden. No operator's note or reason is ever listed.
// Not here: the route (CustomerCall+Profile), writing records (Engine).

import Market
import Schema

/// One page of a customer's activity.
struct CustomerActivity {
  private static let actions: Set<String> = [
    "session.open", "session.end", "login.wait", "login.code", "identity.link", "identity.unlink",
    "person.add", "person.name", "person.address", "person.password", "person.factor",
    "person.factorSetup", "person.passkey", "person.factorEnds", "person.codes", "person.profile",
    "person.state",
    "person.level", "person.hold", "person.link", "key.create", "key.revoke", "payee.add",
    "payee.remove", "account.create", "account.discount", "order.cancel", "withdrawal.request",
    "withdrawal.approved", "withdrawal.rejected", "withdrawal.cancelled", "withdrawal.sent",
    "withdrawal.confirmed", "withdrawal.failed", "withdrawal.book", "deposit.book",
    "deposit.credited", "deposit.gone", "transfer", "correction.debit", "correction.credit",
    "debt.open", "debt.repay", "debt.settle", "debt.writeOff", RecoverUser.action,
  ]

  private static let fields: Set<Substring> = [
    "scope", "proof", "session", "all", "but", "tries", "until", "via", "on", "state", "level",
    "for", "cause", "person", "account", "name", "key", "permissions", "payee", "network",
    "address", "tag", "asset", "amount", "id", "transaction", "output", "symbol", "order", "list",
    "used", "passkeys", "corrects",
  ]

  /// The number of records that one request reads at most, including hidden ones.
  private static let scanMax = 2_000

  /// The visible records, newest first, with only their visible fields.
  private(set) var records: [AuditRecord] = []
  /// The `before` of the next page, or `nil` on the last one.
  private(set) var next: UInt64?

  init(of user: UserID, before: UInt64?, limit: Int, _ model: ReadModel) throws {
    next = before
    let batch = max(limit + 1, 100)
    for _ in 0..<Self.scanMax / batch {
      let found = try model.records(of: user, before: next, limit: batch)
      for var record in found where Self.actions.contains(record.note.action) {
        if records.count == limit {
          next = records.last?.number
          return
        }
        record.note.details = Self.visible(record.note.details)
        records.append(record)
      }
      next = found.count == batch ? found.last?.number : nil
      if next == nil { return }
    }
  }

  /// Returns the listed `name=value` pairs. A note is free text that can imitate them, so the details end at it.
  static func visible(_ details: String) -> String {
    details.split(separator: " ").prefix { !$0.hasPrefix("note=") }
      .filter { pair in fields.contains(pair.prefix { $0 != "=" }) }
      .joined(separator: " ")
  }
}
