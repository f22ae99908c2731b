// MailComposer+Notifications: emails, derived from the audit log, that notify users of account activity and operators
// of pending work.
//
// A user's notification includes the anti-phishing word, time, device and a link that locks the
// account.
// Invariant: the contents come from the audit log alone, so every node writes the same email.
// Not here: tracking sent records (MailThread), requested links (MailComposer).

import Market
import Schema
import Support

extension MailComposer {
  /// Returns the emails to send for an audit record, if any.
  public func notices(_ record: AuditRecord, _ model: ReadModel, at time: Int64) throws -> [Mail] {
    try owners(record, model, at: time) + operatorNotifications(record, model)
  }

  /// Returns the notifications for the affected user.
  private func owners(_ record: AuditRecord, _ model: ReadModel, at time: Int64) throws -> [Mail] {
    guard let user = model.catalog.directory.user(record.note.subject),
      let seal = PersonalDataCipher(try model.secrets(of: user.id), vault),
      let sealed = try model.profile(of: user.id)
    else { return [] }
    let (profile, device) = (seal.profile(sealed), seal.device(record.note.sealed))
    guard let event = Self.event(record.note, device) else { return [] }
    var text = "\(event).\n\n\(destination(record.note))"
    text += "When: \(CivilTime.text(record.stamp)) UTC\n"
    if !device.address.isEmpty {
      text += "From: \(device.address), using \"\(Self.unlinked(device.program))\"\n"
    }
    if user.state == .active || user.state == .pending {
      text += """

        If this was not you, lock your account here (no login required):

        \(address(of: Link(.freeze, for: user, at: time)))
        """
    }
    return [profile.login, device.formerLogin].compactMap { LoginName($0) }
      .filter(\.isMailAddress).map {
        var mail = compose(
          to: $0.text, word: profile.phishingWord, event, record: record.number, end: .max, text)
        mail.user = user.id
        return mail
      }
  }

  /// Returns the lines that show where a new payee or a withdrawal sends money, so that the owner can recognise it.
  private func destination(_ note: AuditNote) -> String {
    guard note.action == "payee.add" || note.action == "withdrawal.request" else { return "" }
    var details = Self.details(of: note)
    details["network"] = details["network"].map { networkNames[$0] }
    return [("Network", "network"), ("Address", "address"), ("Tag", "tag")].compactMap {
      title, name in details[name].map { "\(title): \(Self.defanged($0))\n" }
    }.joined()
  }

  /// Breaks up URLs and host names. On a network without an address pattern, a thief could enter a
  /// URL as a withdrawal address, and it would appear as a link in the warning that the owner
  /// receives.
  private static func defanged(_ text: String) -> String {
    let characters = Array(text.replacing("://", with: "[:]//"))
    return characters.indices.map { (index: Int) -> String in
      let isBeforeLetter = index + 1 < characters.count && characters[index + 1].isLetter
      return characters[index] == "." && isBeforeLetter ? "[.]" : String(characters[index])
    }.joined()
  }

  /// Strips URL punctuation from a user agent. An attacker controls it, so mail clients must not
  /// turn it into a link.
  static func unlinked(_ program: String) -> String {
    let bytes = Array(program.utf8)
    return String(
      decoding: bytes.indices.map { at in
        let isVersion = at + 1 < bytes.count && (0x30...0x39).contains(bytes[at + 1])
        return ":@\"".utf8.contains(bytes[at]) || bytes[at] == UInt8(ascii: ".") && !isVersion
          ? UInt8(ascii: " ") : bytes[at]
      }, as: UTF8.self)
  }

  /// Returns the notifications for operators whose roles require them to act.
  private func operatorNotifications(_ record: AuditRecord, _ model: ReadModel) throws -> [Mail] {
    guard let (roles, event, verb) = try Self.duty(record, model) else { return [] }
    // The holder of the admin token may have locked the operators who would object to a delayed invitation.
    let isDelayed = Self.details(of: record.note)["delayedUntil"] != nil
    let states: [User.State] = isDelayed ? [.active, .locked] : [.active]
    return try model.catalog.directory.operators
      .filter {
        states.contains($0.state) && !$0.roles.isDisjoint(with: roles) && $0.id != record.user
      }
      .compactMap { user in
        guard let seal = PersonalDataCipher(try model.secrets(of: user.id), vault),
          let sealed = try model.profile(of: user.id)
        else { return nil }
        let profile = seal.profile(sealed)
        guard let name = LoginName(profile.login), name.isMailAddress else { return nil }
        var mail = compose(
          to: name.text, word: profile.phishingWord, event, record: record.number, end: .max,
          "\(event).\n\nWhen: \(CivilTime.text(record.stamp)) UTC\nCommand: \(verb)\n")
        mail.user = user.id
        return mail
      }
  }

  /// Returns the roles to notify, the subject and the command to run, or `nil`.
  private static func duty(
    _ record: AuditRecord, _ model: ReadModel
  ) throws -> (Roles, event: String, verb: String)? {
    let details = details(of: record.note)
    switch record.note.action {
    case "proposal.make":
      return (
        [.risk, .treasury, .admin], "A proposal needs your approval", "exctl proposal list"
      )
    case "deposit.hold":
      return ([.risk, .treasury], "A deposit needs review", "exctl deposit list --review held")
    case "withdrawal.request", "withdrawal.hold", "screening.pass":
      guard let id = details["id"], let withdrawal = try model.withdrawal(id),
        withdrawal.state == .requested,
        // A screened withdrawal is announced after its verdict.
        record.note.action != "withdrawal.request" || withdrawal.review == .unreviewed
      else { return nil }
      return (
        [.risk, .treasury], "A withdrawal needs review",
        "exctl withdrawal list --state requested"
      )
    case "deposit.vanished":
      return (
        [.risk, .treasury], "A credited deposit is no longer confirmed", "exctl reversal list"
      )
    case "person.add" where details["delayedUntil"] != nil:
      return (
        .staff, "The admin token has invited an admin, who can log in after 24 hours",
        "exctl person list --operators; an admin cancels it with exctl person close"
      )
    case "person.add" where record.actor == .admin && details["roles"] != nil:
      return (
        .admin, "A holder of the admin token has invited an operator",
        "exctl person list --operators"
      )
    default: return nil
    }
  }

  private static func details(of note: AuditNote) -> [String: String] {
    Dictionary(
      note.details.split(separator: " ").compactMap { pair in
        let halves = pair.split(separator: "=", maxSplits: 1)
        return halves.count == 2 ? (String(halves[0]), String(halves[1])) : nil
      }, uniquingKeysWith: { first, _ in first })
  }

  /// Returns the subject line for the user, or `nil` if the event appears only on the web page.
  private static func event(_ note: AuditNote, _ device: Device) -> String? {
    let details = details(of: note)
    let sum = [details["amount"], details["asset"]].compactMap { $0 }.joined(separator: " ")
    switch note.action {
    case "session.open":
      if details["proof"] == "recovery" { return "A recovery code was used to log in" }
      return device.isNew ? "Login from a new device" : nil
    case "person.state": return states[details["state"] ?? ""]
    case "person.factor":
      return details["on"] == "true"
        ? "Two-factor authentication was enabled or moved to a new device"
        : "Two-factor authentication was disabled"
    case "person.factorEnds":
      return details["on"] == "true" ? "Two-factor authentication will be reset in 24 hours" : nil
    case "person.link":
      return details["from"] == nil
        ? nil
        : "An operator issued a password reset link that becomes valid in 24 hours"
    case "login.code" where details["via"] != nil:
      return "A login attempt through your sign-in provider used a wrong code"
    case "identity.unlink" where details["cause"] != nil:
      return "Your sign-in provider was unlinked to protect your account"
    case "key.revoke" where details["cause"] != nil:
      return "An API key that could withdraw was revoked to protect your account"
    case "payee.remove" where details["cause"] != nil:
      return "A recently added withdrawal address was removed to protect your account"
    case "deposit.book", "deposit.credited": return "A deposit of \(sum) was credited"
    case "withdrawal.book", "withdrawal.request": return "A withdrawal of \(sum) was requested"
    default: return events[note.action]
    }
  }

  private static let states = [
    "active": "Your account is active", "locked": "Your account was locked",
    "closed": "Your account was closed",
  ]

  private static let events = [
    "login.wait": "Several attempts to log in to your account failed",
    "login.code": "A login attempt used your correct password but a wrong code",
    "person.password": "Your password was changed",
    "person.codes": "Your recovery codes were replaced",
    "person.address": "A change of your login email address was requested",
    "person.name": "Your login email address was changed",
    "person.level": "Your verification level was changed",
    "identity.link": "A sign-in provider was linked to your account",
    "identity.unlink": "Your sign-in provider was unlinked",
    "key.create": "An API key was created",
    "payee.add": "A withdrawal address was added",
    "withdrawal.sent": "A withdrawal was sent",
    "withdrawal.failed": "A withdrawal failed and the funds were returned",
    "withdrawal.rejected": "A withdrawal was rejected and the funds were returned",
  ]
}
