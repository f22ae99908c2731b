// ErasedDetails: withholds what the audit log says about an erased user.
//
// The records are hashed, so they cannot be changed. Operators' notes and bank accounts in them can name a person.
// Not here: the erasure (Engine's UserState+Users).

import Market
import Schema

extension AuditRecord {
  /// The fields that hold free text or a destination.
  private static let personalFields: Set<Substring> = ["note", "reason", "address", "tag"]

  /// Returns the record without its personal fields, or `nil` unless it has any and concerns an erased user.
  func withheld(_ directory: Directory) -> AuditRecord? {
    let fields = note.details.split(separator: " ").map { $0.split(separator: "=", maxSplits: 1) }
    func isPersonal(_ field: [Substring]) -> Bool {
      field.count == 2 && Self.personalFields.contains(field[0])
    }
    guard fields.contains(where: isPersonal) else { return nil }
    // A proposal names the user only in its details.
    let named = fields.compactMap { field -> User? in
      guard field.count == 2, let id = UInt64(field[1]) else { return nil }
      return switch field[0] {
      case "person": directory.user(UserID(id))
      case "account", "from", "to": directory.user(owning: AccountID(id))
      default: nil
      }
    }
    guard
      directory.user(note.subject)?.state == .erased
        || named.contains(where: { $0.state == .erased })
    else {
      return nil
    }
    var record = self
    record.note.details = fields.map {
      isPersonal($0) ? "\($0[0])=withheld" : $0.joined(separator: "=")
    }.joined(separator: " ")
    return record
  }
}
