// KeyReminder: finds API keys that expire soon, and composes the email to their owner.
//
// Invariant: a reminder is an audit record, so it is sent like any notification, and a new leader does not repeat it.
// Not here: the schedule of the search (Node's KeyReminderScan).

import Market
import Schema

package enum KeyReminder {
  static let action = "key.expiring"

  /// Returns the time from which a reminder is due: a week before the end, or halfway through a shorter life.
  private static func start(_ key: KeyInfo) -> Int64 {
    key.terms.end - min(7 * User.day, (key.terms.end - key.createdAt) / 2)
  }

  package static func isDue(_ key: KeyInfo, at time: Int64) -> Bool {
    !key.revoked && time < key.terms.end && time >= start(key)
  }

  /// Continues with the record for a key that is due, or with `nil` if it exists or the key has no active owner.
  package static func note(
    for key: KeyInfo, _ model: ReadModel, failure: Response,
    then: @escaping @Sendable (AuditNote?) -> Action
  ) -> Action {
    guard let owner = model.catalog.directory.owner(of: key.account), owner.state == .active else {
      return then(nil)
    }
    let note = AuditNote(
      subject: owner.id, action: action,
      details: "id=\(key.id.value) key=\(key.apiKey.prefix(8))... until=\(key.terms.end)")
    // A record's time can lag the clock that made the key due.
    let scan = AuditScan(of: owner.id, since: start(key) - User.day, limit: 1) {
      $0.note == note ? $0.number : nil
    }
    return scan.run(failure: failure, unreadable: then(nil)) { found, _ in
      then(found.isEmpty ? note : nil)
    }
  }
}

extension MailComposer {
  /// Returns the email for a reminder's record, unless the key has been revoked since.
  func keyReminder(_ record: AuditRecord, _ model: ReadModel) throws -> [Mail] {
    let (details, directory) = (Self.details(of: record.note), model.catalog.directory)
    guard let id = details["id"].flatMap({ UInt64($0) }), let key = directory.key(KeyID(id)),
      !key.revoked,
      let user = directory.user(record.note.subject),
      let (name, profile) = try recipient(user, model)
    else { return [] }
    let messages = translations.messages(in: profile.language)
    let event = messages.text("mail.keyExpiring")
    let label = key.terms.label.isEmpty ? "" : " (\(Self.defanged(key.terms.label)))"
    let facts = [
      messages.text("mail.key", ["key": (details["key"] ?? "") + label]),
      Self.when(key.terms.end, messages),
    ]
    let body = ["\(event).", facts.joined(separator: "\n"), messages.text("mail.keyReplace")]
    return [
      notification(record, to: name, user, profile, event, body.map { .text($0) }, topic: .routine)
    ]
  }
}
