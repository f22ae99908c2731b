// CustomerCall+Profile: a user's profile, sessions and account activity.
//
// Not here: credentials (CustomerCall+Credentials), balances (CustomerCall+Wallet).

import Gateway
import Market
import Schema
import Support
import Wire

extension CustomerCall {
  /// Returns the decrypted profile.
  func profile(of user: User, _ model: ReadModel) throws -> Profile {
    guard let profile = try vault.profile(of: user.id, model) else { throw UserError.outdated }
    return profile
  }

  /// Returns the logged-in user's profile and session as `{person, account, login, name,
  /// phishingWord, quote, language, state, level, heldUntil, debts, factor, authenticator, passkeys, codesLeft,
  /// factorRequired, depositLevel, tradeLevel, verification, hasPassword, needsPasswordLink, openID, csrf, ends}`.
  func showMe(_ caller: AuthenticatedUser) -> Action {
    read(caller) { [self] model, user in
      let profile = try profile(of: user, model)
      let directory = model.catalog.directory
      let checks = directory.policy.identityChecks
      let link = try vault.identity(of: user.id, in: model)
      let hasApp = try model.secrets(of: user.id)?.factor.isEmpty == false
      let passkeys = try model.passkeyList(of: user.id).entries.count
      return .json {
        $0.object {
          $0.field("person", user.id.value)
          $0.field("account", user.account.value)
          $0.field("accountName", directory.account(user.account)?.name ?? "")
          $0.field("login", profile.login)
          $0.field("name", profile.name)
          $0.field("phishingWord", profile.phishingWord)
          $0.field("quote", profile.quote)
          $0.field("language", api.translations.offered(profile.language))
          $0.field("state", "\(user.state)")
          $0.field("level", user.level(at: time))
          $0.field("depositLevel", checks.depositLevel)
          $0.field("tradeLevel", checks.tradeLevel)
          $0.field("verification", !checks.page.isEmpty)
          $0.field("heldUntil", user.heldUntil > time ? user.heldUntil : 0)
          $0.key("debts")
          $0.array { json in
            for debt in model.debts(of: user.account) {
              guard let asset = model.catalog.asset(debt.asset) else { continue }
              json.object {
                $0.field("asset", asset.name)
                $0.field("amount", decimal: debt.amount, scale: Int(asset.scale))
              }
            }
          }
          $0.field("factor", user.needsCode(at: time))
          $0.field("authenticator", user.needsCode(at: time) && hasApp)
          $0.field("passkeys", user.needsCode(at: time) ? passkeys : 0)
          $0.field("factorRequired", directory.policy.requiresFactor)
          $0.field("codesLeft", user.codesLeft.nonzeroBitCount)
          $0.field("hasPassword", user.hasPassword)
          $0.field("needsPasswordLink", caller.needsPasswordLink)
          $0.field(openID: link, isPersonal: true)
          $0.field("csrf", caller.token.csrf)
          $0.field("ends", caller.session.openedAt + (caller.session.scope.life?.most ?? 0))
        }
      }
    }
  }

  /// Redirects to the operator's verification page, with a token that names the customer.
  func startVerification(_ caller: AuthenticatedUser) -> Action {
    read(caller) { [self] model, user in
      let page = model.catalog.directory.policy.identityChecks.page
      guard !page.isEmpty else { throw UserError.unavailable(.verification) }
      let link = Link(.verification, for: user, at: time)
      return Self.redirect(
        to: "\(page)\(page.contains("?") ? "&" : "?")\(link.purpose.word)=\(link.token(vault))")
    }
  }

  /// Updates the profile: `{name?, phishingWord?, quote?, language?}` -> `{}`. Absent fields are unchanged.
  func setProfile(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let (name, word, quote, tag) = try CustomerFields.read(request.body) {
      fields throws(UserError) in
      (
        try Self.line("name", Profile.nameMax, &fields),
        try Self.line("phishingWord", Profile.phishingWordMax, &fields),
        try fields.optionalText("quote").map { PlainText.trimmed($0).uppercased() },
        try fields.optionalText("language")
      )
    }
    if let quote, !quote.isEmpty, initialCatalog.asset(named: quote) == nil {
      throw .unknown(.asset)
    }
    let language = tag.flatMap(api.translations.match)
    if tag != nil, language == nil {
      throw .input(.language(offered: api.translations.languages))
    }
    return steps.readState { [self] model in
      guard let seal = PersonalDataCipher(try model.secrets(of: caller.user.id), vault),
        let sealed = try model.profile(of: caller.user.id)
      else { throw UserError.outdated }
      var profile = seal.profile(sealed)
      if let name { profile.name = name }
      if let word { profile.phishingWord = word }
      if let quote { profile.quote = quote }
      if let language { profile.language = language }
      guard profile.bytes.count <= Profile.bytesMax else { throw UserError.input(.profile) }
      let change = UserCommand.setProfile(caller.user.id, profile: seal.seal(profile))
      return write(.users(change), caller) { _ in Self.done }
    }
  }

  /// Reads a single-line field and trims its white space.
  static func line(
    _ name: String, _ most: Int, _ fields: inout CustomerFields
  ) throws(UserError) -> String? {
    guard let text = try fields.optionalText(name).map({ PlainText.trimmed($0) }) else {
      return nil
    }
    guard text.utf8.count <= most, text.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) else {
      throw .input(.notLine(name, bytesMax: most))
    }
    return text
  }

  // MARK: Sessions

  /// Lists the user's sessions as `{sessions: [{number, address, program, opened, used, isThis}]}`,
  /// the newest first.
  func listSessions(_ caller: AuthenticatedUser) -> Action {
    read(caller) { [self] model, user in
      let seal = PersonalDataCipher(try model.secrets(of: user.id), vault)
      let sessions = try model.catalog.directory.sessions(of: user.id)
        .filter { time < $0.end }
        .map { session in
          (session, seal?.device(try model.device(of: session.id) ?? []))
        }
      return .json(capacity: 256 * sessions.count + 32) {
        $0.object {
          $0.key("sessions")
          $0.array { json in
            for (session, device) in sessions {
              json.object {
                $0.field("number", session.id.openingRecord)
                $0.field("address", device?.address ?? "")
                $0.field("program", device?.program ?? "")
                $0.field("opened", session.openedAt)
                $0.field("used", session.usedAt)
                $0.field("isThis", session.id == caller.session.id)
              }
            }
          }
        }
      }
    }
  }

  func endSessions(_ which: EndSessions.Which, _ caller: AuthenticatedUser) -> Action {
    let end = EndSessions(user: caller.user.id, which: which)
    return write(.users(.endSessions(end)), caller) { _ in Self.done }
  }

  func endSession(_ number: String, _ caller: AuthenticatedUser) throws(UserError) -> Action {
    guard let record = UInt64(number), record < 1 << 63 else { throw .unknown(.session) }
    let end = EndSessions(user: caller.user.id, which: .one(KeyID(openedIn: record)))
    // The unknown session is either the caller's or the one to be ended.
    let errors: [Rejection: UserError] = [.sessionUnknown: .unknown(.session)]
    return write(.users(.endSessions(end)), caller, errors: errors) { _ in Self.done }
  }

  // MARK: Activity

  private static let linesMax: Int64 = 100

  /// Returns `{records: [{number, time, action, details, address, program, byOther}], next}`,
  /// newest first. Pass `?before=next` for the next page.
  func activity(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let parameters = try parameters()
    let before = try Self.integer("before", parameters).map { UInt64($0) }
    let limit = Int(min(max(1, try Self.integer("limit", parameters) ?? 50), Self.linesMax))
    return read(caller) { [self] model, user in
      let seal = PersonalDataCipher(try model.secrets(of: user.id), vault)
      let page = try CustomerActivity(of: user.id, before: before, limit: limit, model)
      return .json(capacity: 256 * page.records.count + 32) {
        $0.object {
          $0.key("records")
          $0.array { json in
            for record in page.records {
              let device = seal?.device(record.note.sealed)
              json.object {
                $0.field("number", record.number)
                $0.field("time", record.stamp)
                $0.field("action", record.note.action)
                $0.field("details", record.note.details)
                $0.field("address", device?.address ?? "")
                $0.field("program", device?.program ?? "")
                $0.field(
                  "byOther",
                  record.user == .nobody ? record.actor == .admin : record.user != user.id)
              }
            }
          }
          $0.key("next")
          if let next = page.next { $0.int(next) } else { $0.null() }
        }
      }
    }
  }
}
