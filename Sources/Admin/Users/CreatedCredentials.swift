// CreatedCredentials: finds the service tokens and API keys that an operator created and that still work.
//
// The operator has seen their secrets, but other programs depend on them, so closing the operator only lists them.
// Only the audit log names their creator, so those that are older than its retention are missing.
// Not here: closing the operator (UserChangeHandlers).

import Gateway
import Market
import Schema
import Support

/// The working credentials that one operator created, newest first.
struct CreatedCredentials: Sendable {
  /// The number of audit records to read in one step, so that a long history does not stall the publisher.
  private static let recordsPerStep = 1_000

  fileprivate var services: [(user: User, name: String)] = []
  fileprivate var keys: [(key: KeyInfo, account: String)] = []

  /// Searches the operator's audit records, and responds with the result, or with `nil` if they cannot be read.
  static func find(
    of creator: UserID, _ authenticator: OperatorAuthenticator?, before: UInt64? = nil,
    adding found: Self = Self(), respond: @escaping @Sendable (Self?) -> Response
  ) -> Action {
    .withState(failure: respond(nil)) { model in
      let page = try model.records(of: creator, before: before, limit: recordsPerStep)
      var (found, known) = (found, [AccountID: [KeyInfo]]())
      for record in page where record.user == creator {
        try found.add(record, model, authenticator, &known)
      }
      guard page.count == recordsPerStep else { return .respond(respond(found)) }
      return find(
        of: creator, authenticator, before: page.last?.number, adding: found, respond: respond)
    }
  }

  private mutating func add(
    _ record: AuditRecord, _ model: ReadModel, _ authenticator: OperatorAuthenticator?,
    _ known: inout [AccountID: [KeyInfo]]
  ) throws {
    let directory = model.catalog.directory
    switch record.note.action {
    case "person.add":
      guard let user = directory.user(record.note.subject),
        directory.sessions(of: user.id).contains(where: { $0.scope == .service })
      else { return }
      let name = try authenticator.map { try UserHandlers.displayName(of: user, model, $0) }
      services.append((user, name ?? ""))
    case "key.create", "account.create":
      let pairs = record.note.details.split(separator: " ")
      func value(_ name: String) -> Substring? {
        pairs.first { $0.hasPrefix(name + "=") }?.dropFirst(name.count + 1)
      }
      // Below `Behaviour.strictApprovals`, the record of a new account does not name its key, which is the first.
      let start = value("key")?.dropLast("...".count) ?? ""
      guard let account = value("account").flatMap({ UInt64($0) }).map({ AccountID($0) }) else {
        return
      }
      if known[account] == nil { known[account] = directory.keys(of: account) }
      guard let key = known[account]?.first(where: { $0.apiKey.hasPrefix(start) }),
        key.isActive(at: model.stamp)
      else { return }
      keys.append((key, model.catalog.accountName(account)))
    default: break
    }
  }
}

extension JSONWriter {
  /// Writes `created: {services: [{person, name, roles}], keys: [{apiKey, accountId, account, permissions, label}]}`,
  /// or null.
  mutating func field(created: CreatedCredentials?) {
    key("created")
    guard let created else { return null() }
    object { w in
      w.key("services")
      w.array { w in
        for (user, name) in created.services {
          w.object {
            $0.field("person", user.id.value)
            $0.field("name", name)
            UserHandlers.write(user.roles, to: &$0)
          }
        }
      }
      w.key("keys")
      w.array { w in
        for (key, account) in created.keys {
          w.object {
            $0.field("apiKey", key.apiKey)
            $0.field("accountId", key.account.value)
            $0.field("account", account)
            AccountHandlers.write(key.permissions, to: &$0)
            $0.field("label", key.terms.label)
          }
        }
      }
    }
  }
}
