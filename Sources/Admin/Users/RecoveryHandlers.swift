// RecoveryHandlers: returns a locked account to its owner after a takeover.
//
// Not here: what the recovery revokes (Engine's UserState+Recovery), the notices (Gateway's MailComposer).

import Gateway
import Market
import Schema

/// The route for account recovery.
struct RecoveryHandlers: AdminHandlers {
  let context: AdminContext

  /// `{name, note?}` -> `{person, firstAddress, warning?}`. `name` is the owner's email address.
  func recover(_ target: String) throws(AdminRequestError) -> Action {
    try context.requireFreshCatalog()
    let (name, note) = try context.readBody { fields throws(AdminFailure) in
      guard let name = LoginName(try fields.text("name")), name.isMailAddress else {
        throw fields.invalid("name", "must be an email address, such as ada@example.com")
      }
      return (name, try fields.note())
    }
    let (user, authenticator) = (try context.user(target), try context.requireAuthenticator())
    guard !user.isOperator, user.state == .locked else {
      throw .failure(
        AdminFailure(409, "only a locked customer can be recovered; lock the account first"))
    }
    let vault = authenticator.vault
    if vault.user(named: name, in: context.catalog.directory)?.id != user.id {
      try context.requireUnusedName(name, authenticator)
    }
    return AuditScan.loginChanges(of: user.id).run { changes, model in
      // Rotation may begin at any time, so the secret is read before it is used.
      let secret = vault.secrets.named
      guard let secrets = try model.secrets(of: user.id)?.renewed(vault),
        let cipher = PersonalDataCipher(secrets, vault)
      else { return .respond(AdminResponse.unreadable) }
      var profile = cipher.profile(try model.profile(of: user.id) ?? [])
      var before = Device(address: "", program: "")
      before.formerLogin = profile.login
      // Any later address could be the thief's.
      let first = changes.last.flatMap { cipher.formerLogin(in: $0.note) } ?? profile.login
      // The thief has seen the anti-phishing word, and may have filled the profile to keep the address out.
      (profile.login, profile.phishingWord) = (name.text, "")
      if profile.bytes.count > Profile.bytesMax { profile.name = "" }
      var command = RecoverUser(
        user: user.id, version: user.version, secret: secret, name: vault.hash(of: name),
        key: secrets.key, profile: cipher.seal(profile), before: cipher.seal(before))
      (command.isFirstName, command.note) = (name.text == first, note)
      return submit(command, sendsMail: authenticator.composer != nil)
    }
  }

  private func submit(_ command: RecoverUser, sendsMail: Bool) -> Action {
    let warning =
      sendsMail
      ? nil
      : "this node has no mail server, so nobody gets a notice; give the owner a password link, which works after 24 hours"
    return context.write(
      .users(.recover(command)),
      fields: { _, w in
        w.field("person", command.user.value)
        w.field("firstAddress", command.isFirstName)
        w.field(warning: warning)
      }, proposed: { $1.field(warning: warning) })
  }
}

extension AuditScan<AuditRecord> {
  /// Returns the search for the records that have replaced a user's login name.
  static func loginChanges(of user: UserID) -> Self {
    Self(of: user, limit: 1_000) { $0.note.replacesLogin && $0.note.subject == user ? $0 : nil }
  }
}
