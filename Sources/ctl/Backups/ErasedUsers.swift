// ErasedUsers: the operator's list of users whose personal data a restore must erase again (GDPR erasure).
//
// Not here: erasing them (Restoration).

import Schema
import Support

/// The contents of a file of audit records and user numbers.
struct ErasedUsers {
  private(set) var users: [UserID] = []
  /// The users that were given by number. Unlike an audit record, a typed number can be wrong.
  private var typed: [(user: UserID, line: Int)] = []
  private let file: String

  init(file: String) throws {
    self.file = file
    try Lines.each(of: file) { line, lineNumber in
      let text = PlainText.trimmed(String(decoding: line, as: UTF8.self))
      if text.isEmpty { return }
      if let number = UInt64(text) {
        typed.append((UserID(number), lineNumber))
        return users.append(UserID(number))
      }
      guard let record = try? JSONValue.parse(line), let action = record["action"]?.text else {
        throw CtlFailure(
          "\(file), line \(lineNumber): expected an audit record or one user number, not '\(text.prefix(40))'"
        )
      }
      guard action == "person.erase" else { return }
      guard let user = record["about"]?.unsigned else {
        throw CtlFailure("\(file), line \(lineNumber): expected a user number in the field 'about'")
      }
      users.append(UserID(user))
    }
  }

  /// Throws if a typed number belongs to no user. The user who was meant would otherwise be restored.
  func checkNumbers(_ isUser: (UserID) -> Bool) throws(CtlFailure) {
    let unknown = typed.filter { !isUser($0.user) }
    guard !unknown.isEmpty else { return }
    let shown = unknown.prefix(20).map { "\($0.user.value) (line \($0.line))" }
    let more = unknown.count > shown.count ? " and \(unknown.count - shown.count) more" : ""
    throw CtlFailure(
      """
      \(file): no user has the number \(shown.joined(separator: ", "))\(more) at the restore point, \
      so nothing was restored; list the numbers that 'exctl person list' shows instead of account \
      ids, remove users who were added after that point, and run the command again
      """)
  }
}
