// MailComposer+Notifications: emails, derived from the audit log, that notify users of account activity and operators
// of pending work.
//
// A user's notification includes the anti-phishing word, time, device and a link that locks the
// account.
// Invariant: the contents come from the audit log and the replicated state, so every node writes the same email.
// Not here: tracking sent records (NotificationMails), requested links (MailComposer).

import Market
import Schema
import Support

extension MailComposer {
  /// Returns the emails to send for an audit record, if any.
  public func notices(_ record: AuditRecord, _ model: ReadModel, at time: Int64) throws -> [Mail] {
    if record.note.action == KeyReminder.action { return try keyReminder(record, model) }
    return try owners(record, model, at: time) + operatorNotifications(record, model)
  }

  /// Returns the notifications for the affected user.
  private func owners(_ record: AuditRecord, _ model: ReadModel, at time: Int64) throws -> [Mail] {
    guard let user = model.catalog.directory.user(record.note.subject),
      let seal = PersonalDataCipher(try model.secrets(of: user.id), vault),
      let sealed = try model.profile(of: user.id)
    else { return [] }
    let (profile, device) = (seal.profile(sealed), seal.device(record.note.sealed))
    if record.note.action == RecoverUser.action {
      return recovery(record, user, profile, formerLogin: device.formerLogin)
    }
    guard let key = Self.event(record.note, device) else { return [] }
    let messages = translations.messages(in: profile.language)
    var details = Self.details(of: record.note)
    details["amount"] = details["amount"]?.replacing(".", with: messages.text("mail.decimalMark"))
    let event = messages.text(key, details)
    var facts = try Self.amount(record.note, messages, model) + destination(record.note, messages)
    facts.append(Self.when(record.stamp, messages))
    if !device.address.isEmpty {
      let values = ["address": device.address, "browser": Self.browser(device.program, messages)]
      facts.append(messages.text("mail.from", values))
    }
    var body: [MailParagraph] = [.text("\(event)."), .text(facts.joined(separator: "\n"))]
    if let original = details["corrects"] {
      body.append(.text(messages.text("mail.correction", ["reference": Self.defanged(original)])))
    } else if record.note.action.hasPrefix("debt.") {
      body.append(.text(messages.text("mail.debt")))
    } else {
      body += freezeLink(user, messages, at: time)
    }
    // A summary would not reach a former address, so a change of address is never withheld.
    let topic: Mail.Topic? =
      !device.formerLogin.isEmpty ? nil : Self.routineEvents.contains(key) ? .routine : .security
    return [profile.login, device.formerLogin].compactMap { LoginName($0) }
      .filter(\.isMailAddress).map {
        notification(record, to: $0, user, profile, event, body, topic: topic)
      }
  }

  /// Returns the email that stands for `count` withheld notifications, of which `record` is the first.
  func summary(
    of count: Int, from record: UInt64, to id: UserID, _ model: ReadModel, at time: Int64
  ) throws -> Mail? {
    guard let user = model.catalog.directory.user(id),
      let (name, profile) = try recipient(user, model)
    else { return nil }
    let messages = translations.messages(in: profile.language)
    let text = MailParagraph.text(messages.text("mail.withheld.text", ["count": "\(count)"]))
    var mail = compose(
      to: profile, messages.text("mail.withheld.subject"),
      [text] + freezeLink(user, messages, at: time), end: time + NotificationMails.life)
    (mail.kind, mail.topic) = (.notification, .summary)
    // A repeated summary may cover further records, so a mailbox must not drop it as a duplicate.
    mail.digestName = "withheld-\(record)-\(time)"
    (mail.to, mail.record, mail.user) = (name.text, record, id)
    return mail
  }

  private func freezeLink(_ user: User, _ messages: Translations.Messages, at time: Int64)
    -> [MailParagraph]
  {
    guard user.state == .active || user.state == .pending else { return [] }
    return [
      .text(messages.text("mail.lock")), .link(address(of: Link(.freeze, for: user, at: time))),
    ]
  }

  /// Returns the notices of a recovery. The former address may be the thief's, so it gets no link and no other address.
  private func recovery(
    _ record: AuditRecord, _ user: User, _ profile: Profile, formerLogin: String
  )
    -> [Mail]
  {
    let messages = translations.messages(in: profile.language)
    let when = MailParagraph.text(Self.when(record.stamp, messages))
    let reset = MailParagraph.link("\(site.origin)/")
    var notices = [(profile.login, "mail.recovered", [reset, when])]
    if formerLogin != profile.login { notices.append((formerLogin, "mail.replaced", [when])) }
    return notices.compactMap { login, key, rest in
      guard let name = LoginName(login), name.isMailAddress else { return nil }
      let plain = Profile(login: login, language: profile.language)
      let body = [.text(messages.text(key + ".text"))] + rest
      return notification(record, to: name, user, plain, messages.text(key + ".subject"), body)
    }
  }

  /// Returns a user's email address and profile, or `nil` if the login name is not an address.
  func recipient(_ user: User, _ model: ReadModel) throws -> (LoginName, Profile)? {
    guard let profile = try vault.profile(of: user.id, model),
      let name = LoginName(profile.login), name.isMailAddress
    else { return nil }
    return (name, profile)
  }

  func notification(
    _ record: AuditRecord, to name: LoginName, _ user: User, _ profile: Profile, _ subject: String,
    _ body: [MailParagraph], topic: Mail.Topic? = nil
  ) -> Mail {
    var mail = compose(to: profile, subject, body, end: record.stamp + NotificationMails.life)
    (mail.kind, mail.topic) = (.notification, topic)
    (mail.to, mail.record, mail.user) = (name.text, record.number, user.id)
    return mail
  }

  static func when(_ stamp: Int64, _ messages: Translations.Messages) -> String {
    let parts = CivilTime.text(stamp).split { $0 == "-" || $0 == " " }.map(String.init)
    let names = ["year", "month", "day", "time"]
    return messages.text("mail.when", Dictionary(uniqueKeysWithValues: zip(names, parts)))
  }

  /// Returns the line with the amount of a withdrawal that has ended, including its fee, which the record lacks.
  private static func amount(
    _ note: AuditNote, _ messages: Translations.Messages, _ model: ReadModel
  ) throws -> [String] {
    guard ["withdrawal.sent", "withdrawal.failed", "withdrawal.rejected"].contains(note.action),
      let id = details(of: note)["id"], let withdrawal = try model.withdrawal(id),
      let asset = model.catalog.asset(withdrawal.asset)
    else { return [] }
    let amount = CommandFields.decimal(withdrawal.amount + withdrawal.fee, scale: Int(asset.scale))
      .replacing(".", with: messages.text("mail.decimalMark"))
    return [messages.text("mail.amount", ["amount": amount, "asset": asset.name])]
  }

  /// Returns the usual name of a browser and its system, as the site shows it. Other programs keep their user agent.
  static func browser(_ agent: String, _ messages: Translations.Messages) -> String {
    // The agent is cut off, sometimes in the middle of "Chrome".
    let browsers = [
      ("Firefox", "Firefox"), ("FxiOS", "Firefox"), ("Edg", "Edge"), ("Chrome", "Chrome"),
      ("CriOS", "Chrome"), ("HeadlessC", "Chrome"), ("like Gecko) C", "Chrome"),
      ("Safari", "Safari"), ("iPhone", "Safari"), ("iPad", "Safari"), ("Macintosh", "Safari"),
    ]
    let systems = [
      ("iPhone", "iPhone"), ("iPad", "iPad"), ("Android", "Android"), ("Windows", "Windows"),
      ("Macintosh", "Mac"), ("Linux", "Linux"), ("X11", "Linux"),
    ]
    guard agent.hasPrefix("Mozilla/"), let browser = browsers.first(where: { agent.contains($0.0) })
    else { return unlinked(agent) }
    guard let system = systems.first(where: { agent.contains($0.0) }) else { return browser.1 }
    return messages.text("security.browser", ["browser": browser.1, "system": system.1])
  }

  /// Returns the lines that show where a new payee or a withdrawal sends money, so that the owner can recognise it.
  private func destination(_ note: AuditNote, _ messages: Translations.Messages) -> [String] {
    guard note.action == "payee.add" || note.action == "withdrawal.request" else { return [] }
    var details = Self.details(of: note)
    details["network"] = details["network"].map { networkNames[$0] }
    return [("mail.toNetwork", "network"), ("mail.toAddress", "address"), ("mail.toTag", "tag")]
      .compactMap { key, name in details[name].map { messages.text(key, [name: Self.defanged($0)]) }
      }
  }

  /// Breaks up URLs and host names. On a network without an address pattern, a thief could enter a
  /// URL as a withdrawal address, and it would appear as a link in the warning that the owner
  /// receives.
  static func defanged(_ text: String) -> String {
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
    guard let (roles, event, page, verb) = try Self.duty(record, model) else { return [] }
    // The holder of the admin token may have locked the operators who would object to a delayed invitation.
    let isDelayed = Self.details(of: record.note)["delayedUntil"] != nil
    let states: [User.State] = isDelayed ? [.active, .locked] : [.active]
    return try model.catalog.directory.operators
      .filter {
        states.contains($0.state) && !$0.roles.isDisjoint(with: roles) && $0.id != record.user
      }
      .compactMap { user in
        guard let (name, profile) = try recipient(user, model) else { return nil }
        let facts =
          "When: \(CivilTime.text(record.stamp)) UTC\nConsole: the \(page) page\nCommand: \(verb)"
        return notification(
          record, to: name, user, profile, event, [.text("\(event)."), .text(facts)])
      }
  }

  /// Returns the roles to notify, the subject, the console's page and the command to run, or `nil`.
  private static func duty(
    _ record: AuditRecord, _ model: ReadModel
  ) throws -> (Roles, event: String, page: String, verb: String)? {
    let details = details(of: record.note)
    switch record.note.action {
    case "proposal.make":
      return (
        [.risk, .treasury, .admin], "A proposal needs your approval", "Reviews",
        "exctl proposal list"
      )
    case "deposit.hold":
      return (
        [.risk, .treasury], "A deposit needs review", "Reviews", "exctl deposit list --review held"
      )
    case "withdrawal.request", "withdrawal.hold", "screening.pass":
      guard let id = details["id"], let withdrawal = try model.withdrawal(id),
        withdrawal.state == .requested,
        // A screened withdrawal is announced after its verdict.
        record.note.action != "withdrawal.request" || withdrawal.review == .unreviewed
      else { return nil }
      return (
        [.risk, .treasury], "A withdrawal needs review", "Reviews",
        "exctl withdrawal list --state requested"
      )
    case "deposit.vanished":
      return (
        [.risk, .treasury], "A credited deposit is no longer confirmed", "Reviews",
        "exctl reversal list"
      )
    case "debt.open":
      return ([.risk, .treasury], "A customer has a debt", "Reviews", "exctl debt list")
    case "person.add" where details["delayedUntil"] != nil:
      return (
        .staff, "The admin token has invited an admin, who can log in after 24 hours", "Operators",
        "exctl person list --operators; an admin cancels it with exctl person close"
      )
    case "person.add" where record.actor == .admin && details["roles"] != nil:
      return (
        .admin, "A holder of the admin token has invited an operator", "Operators",
        "exctl person list --operators"
      )
    default: return nil
    }
  }

  static func details(of note: AuditNote) -> [String: String] {
    Dictionary(
      note.details.split(separator: " ").compactMap { pair in
        let halves = pair.split(separator: "=", maxSplits: 1)
        return halves.count == 2 ? (String(halves[0]), String(halves[1])) : nil
      }, uniquingKeysWith: { first, _ in first })
  }

  /// Returns the message key of the subject line, or `nil` if the event appears only on the web page.
  private static func event(_ note: AuditNote, _ device: Device) -> String? {
    let details = details(of: note)
    let isOn = details["on"] == "true"
    switch note.action {
    case "session.open":
      if details["proof"] == "recovery" { return "mail.recoveryCode" }
      return device.isNew ? "mail.newDevice" : nil
    case "person.state": return states[details["state"] ?? ""]
    case "person.factor" where !isOn && details["passkeys"] != nil: return "mail.appRemoved"
    case "person.factor": return isOn ? "mail.factorOn" : "mail.factorOff"
    case "person.passkey": return isOn ? "mail.passkeyAdded" : "mail.passkeyRemoved"
    case "person.factorEnds": return isOn ? "mail.factorReset" : nil
    case "person.link": return details["from"] == nil ? nil : "mail.resetLink"
    case "login.code" where details["via"] != nil: return "mail.providerCode"
    case "identity.unlink" where details["cause"] != nil: return "mail.providerRemoved"
    case "key.revoke" where details["cause"] != nil: return "mail.keyRemoved"
    case "payee.remove" where details["cause"] != nil: return "mail.payeeRemoved"
    default: return events[note.action]
    }
  }

  /// The events that an honest customer has in bulk, or that strangers can cause.
  private static let routineEvents: Set = [
    "mail.deposit", "mail.withdrawalSent", "mail.withdrawalFailed", "mail.withdrawalRejected",
    "mail.correctionCredit", "mail.failedLogins",
  ]

  private static let states = [
    "active": "mail.active", "locked": "mail.locked", "closed": "mail.closed",
  ]

  private static let events = [
    "login.wait": "mail.failedLogins", "login.code": "mail.wrongCode",
    "person.password": "mail.passwordChanged", "person.codes": "mail.codesReplaced",
    "person.address": "mail.addressRequested", "person.name": "mail.addressChanged",
    "person.level": "mail.levelChanged", "identity.link": "mail.providerLinked",
    "identity.unlink": "mail.providerUnlinked", "key.create": "mail.keyCreated",
    "payee.add": "mail.payeeAdded", "deposit.book": "mail.deposit",
    "deposit.credited": "mail.deposit", "withdrawal.book": "mail.withdrawal",
    "withdrawal.request": "mail.withdrawal", "withdrawal.sent": "mail.withdrawalSent",
    "withdrawal.failed": "mail.withdrawalFailed", "withdrawal.rejected": "mail.withdrawalRejected",
    "correction.debit": "mail.correctionDebit", "correction.credit": "mail.correctionCredit",
    "debt.open": "mail.debtOpened", "debt.repay": "mail.debtRepaid",
  ]
}
