// UserChangeHandlers: admin routes that invite, lock, unlock and change users and send them links.
//
// Operators never see or choose another user's password; they issue a link instead. These routes
// also set roles and the verification level (KYC level).
// Not here: permissions (Engine), accepting a link (CustomerAPI).

import Gateway
import Market
import Schema
import Wire

/// The routes for inviting and changing users.
struct UserChangeHandlers: AdminHandlers {
  let context: AdminContext

  // MARK: Invitations

  /// Invites an operator (`{name, roles}`) or a customer (`{name, account, mail?}`). `account` is
  /// `"new"` or the name of an unowned account. Returns `{person, name, account, link, starts,
  /// ends}`. With `mail`, the link is emailed to the customer and left out of the response.
  func invite() throws(AdminRequestError) -> Action {
    let authenticator = try context.requireAuthenticator()
    let (typed, roles, accountName, level, byMail) = try context.readBody {
      fields throws(AdminFailure) in
      (
        try fields.text("name"), try Self.roles(&fields) ?? [], try fields.optionalText("account"),
        try fields.optionalInteger("level", in: 0...Int64(User.levelMax)),
        try fields.optionalFlag("mail") ?? false
      )
    }
    guard let name = LoginName(typed), !name.text.allSatisfy(\.isNumber) else {
      throw .failure(
        AdminFailure(
          400, "the field 'name' must be an email address or a login name that is not only digits"))
    }
    guard roles.isEmpty != (accountName == nil) else {
      throw .failure(
        AdminFailure(400, "specify either roles (for an operator) or an account (for a customer)"))
    }
    guard roles.isDisjoint(with: .services) else {
      throw .failure(
        AdminFailure(400, "the custody, identity and reporting roles are for services only"))
    }
    if byMail { try checkMail(to: name, isOperator: !roles.isEmpty, authenticator) }
    let owner: AddUser.Owner =
      switch accountName {
      case nil: .none
      case "new": .newAccount
      case let text?: .account(try context.account(text).id)
      }
    var (add, _) = AddUser.generate(
      name, owner, .invited, roles, level: UInt8(level ?? 0), authenticator.vault)
    if (try? context.require(anyOf: [.viewCustomers])) != nil {
      try context.requireUnusedName(name, authenticator)
    } else if let holder = authenticator.vault.holder(of: name, in: context.catalog) {
      // A holder of the admin token must not learn who is a customer. Leave the rejection to the engine, which checks
      // the permission before the name.
      add.name = holder.name
    }
    return context.submit(
      .users(.addUser(add)),
      // Another copy of this request may have taken the name. A log index would claim that all copies were rejected.
      rejected: { $0 == .userExists ? .respond(AdminResponse.rejected($0)) : nil },
      then: { reply, _ in
        guard case .user(let id, _) = reply else { return .respond(AdminResponse.unreadable) }
        return link(.invitation, for: id, version: 1, authenticator, byMail: byMail)
      })
  }

  private func checkMail(
    to name: LoginName, isOperator: Bool, _ authenticator: OperatorAuthenticator
  ) throws(AdminRequestError) {
    guard authenticator.composer != nil else {
      throw .failure(AdminFailure(409, "this node has no mail server: start it with --mail-url"))
    }
    guard !isOperator, name.isMailAddress else {
      throw .failure(
        AdminFailure(400, "links can be emailed only to customers whose name is an email address"))
    }
  }

  /// Creates a link, and returns or emails it. `version` is the `User.version` that the command left; a later one
  /// would revive a link that has been revoked since.
  private func link(
    _ purpose: Link.Purpose, for id: UserID, version: UInt32,
    _ authenticator: OperatorAuthenticator, byMail: Bool
  ) -> Action {
    .readState(
      then: { model in
        guard var user = model.catalog.directory.user(id),
          let profile = try? authenticator.vault.profile(of: id, model)
        else { return .respond(AdminResponse.unreadable) }
        user.version = version
        let name = profile.login
        let link = Link(purpose, for: user, at: context.time)
        let token = link.token(authenticator.vault)
        let response = AdminResponse.at(
          model.appliedIndex,
          .json { w in
            w.object { w in
              w.field("person", id.value)
              w.field("name", user.isOperator ? name : UserHandlers.masked(name))
              w.key("account")
              let account = model.catalog.directory.account(user.account)
              if let account, !user.isOperator { w.string(account.name) } else { w.null() }
              // Operators accept links on an admin port, so they get a bare token instead of a URL.
              w.key("link")
              let address =
                user.isOperator ? token : "\(authenticator.site)/#\(purpose.word)=\(token)"
              if byMail { w.null() } else { w.string(address) }
              w.field("starts", user.isOperator ? max(link.start, user.heldUntil) : link.start)
              w.field("ends", link.end)
            }
          })
        guard byMail, let composer = authenticator.composer else { return .respond(response) }
        let mail =
          purpose == .invitation
          ? composer.invitation(profile, user, at: context.time)
          : composer.password(profile, user, at: context.time)
        return .mail(mail, isAwaited: true) { receipt in
          guard let reason = receipt.redactedFailure else { return .respond(response) }
          return .respond(
            AdminResponse.error(
              AdminFailure(502, "the link was created, but the email was not accepted: \(reason)")))
        }
      },
      failure: AdminResponse.error(
        AdminFailure(
          503,
          "the change was made, but the link could not be created; run 'exctl person password-link'"
        )))
  }

  // MARK: Changes

  func lock(_ name: String) throws(AdminRequestError) -> Action {
    try change(name, .state(.locked))
  }

  func unlock(_ name: String) throws(AdminRequestError) -> Action {
    try change(name, .state(.active))
  }

  /// `{note?}`: closes a user. For an operator, the response adds `created`, also if the change awaits approval.
  func close(_ name: String) throws(AdminRequestError) -> Action {
    let (note, user) = (try note(), try context.user(name))
    guard user.isOperator else { return try set(name, .state(.closed), note) }
    let close = SetUser(user: user.id, change: .state(.closed), note: note)
    return context.send(.users(.setUser(close))) { outcome in
      @Sendable func response(_ created: CreatedCredentials?) -> Response {
        context.response(
          outcome,
          { _, w in
            w.field("person", user.id.value)
            w.field(created: created)
          }, { _, w in w.field(created: created) })
      }
      return switch outcome {
      case .reply(.done, _, _), .reply(.proposed, _, _):
        CreatedCredentials.find(of: user.id, context.authenticator, respond: response)
      default: .respond(response(nil))
      }
    }
  }

  func endFactors(_ name: String) throws(AdminRequestError) -> Action {
    try change(name, .factorEnds(true))
  }

  func keepFactors(_ name: String) throws(AdminRequestError) -> Action {
    try change(name, .factorEnds(false))
  }

  func liftHold(_ name: String) throws(AdminRequestError) -> Action {
    try change(name, .heldUntil(0))
  }

  /// `{note?}`: applies a change that has no parameters. The note gives the reason.
  private func change(_ name: String, _ change: SetUser.Change) throws(AdminRequestError)
    -> Action
  {
    if context.isIdentityService { _ = try context.customer(withID: name) }
    return try set(name, change, try note())
  }

  private func note() throws(AdminRequestError) -> String {
    try context.readBody { fields throws(AdminFailure) in
      try fields.note()
    }
  }

  /// Sets a user's roles from `{roles, note?}`.
  func setRoles(_ name: String) throws(AdminRequestError) -> Action {
    let (roles, note) = try context.readBody { fields throws(AdminFailure) in
      guard let roles = try Self.roles(&fields) else { throw fields.missing("roles") }
      return (roles, try fields.note())
    }
    return try set(name, .roles(roles), note)
  }

  /// Sets a customer's verification level (KYC level) from `{level, days?, until?, note?}`. `days`
  /// or `until` sets when the level expires.
  func setLevel(_ name: String) throws(AdminRequestError) -> Action {
    let (level, until, note) = try context.readBody { fields throws(AdminFailure) in
      (
        try fields.integer("level", in: 0...Int64(User.levelMax)),
        try fields.expiry(now: context.time),
        try fields.note()
      )
    }
    // Round up to whole days.
    let ends = until == 0 ? 0 : UInt16(clamping: (until - 1) / User.day + 1)
    return try set(name, .level(UInt8(level), ends: ends), note)
  }

  /// Sets whether all of a customer's withdrawals require manual review, from `{watched, note?}`.
  func setWatched(_ name: String) throws(AdminRequestError) -> Action {
    let (isWatched, note) = try context.readBody { fields throws(AdminFailure) in
      (try fields.flag("watched"), try fields.note())
    }
    return try set(name, .isWatched(isWatched), note)
  }

  func erase(_ name: String) throws(AdminRequestError) -> Action {
    let id = try target(name).id
    return context.write(.users(.eraseUser(id))) { _, w in w.field("person", id.value) }
  }

  func endSessions(_ name: String) throws(AdminRequestError) -> Action {
    let id = try target(name).id
    return context.write(.users(.endSessions(EndSessions(user: id, which: .all)))) { _, w in
      w.field("person", id.value)
    }
  }

  /// Returns the user named by a request whose body must be an empty object.
  private func target(_ name: String) throws(AdminRequestError) -> User {
    try context.readBody { _ throws(AdminFailure) in }
    return try context.user(name)
  }

  /// Resolves the name after the body was validated, so that a caller cannot use invalid requests,
  /// which are not audited, to find out which names exist.
  private func set(
    _ name: String, _ change: SetUser.Change, _ note: String
  ) throws(AdminRequestError) -> Action {
    let id = try context.user(name).id
    return context.write(.users(.setUser(SetUser(user: id, change: change, note: note)))) {
      _, w in
      w.field("person", id.value)
    }
  }

  // MARK: Links

  /// `{mail?}`: issues a new invitation to an invited user, and a password link to anybody else. It revokes the user's
  /// earlier links.
  func sendLink(_ name: String) throws(AdminRequestError) -> Action {
    let byMail = try context.readBody { fields throws(AdminFailure) in
      try fields.optionalFlag("mail") ?? false
    }
    try context.requireFreshCatalog()
    let user = try context.user(name)
    let authenticator = try context.requireAuthenticator()
    let account = context.catalog.directory.account(user.account)
    try context.require(anyOf: [.forLink(to: user, owning: account)])
    guard [.invited, .active, .pending].contains(user.state) else {
      throw .failure(AdminFailure(409, "cannot create a link: the user is \(user.state.text)"))
    }
    if byMail, authenticator.composer == nil || user.isOperator {
      throw .failure(
        AdminFailure(
          409, "links can be emailed only to customers, and only by a node with --mail-url"))
    }
    // A single operator must not gain access to an account protected only by a password. The second
    // factor counts only if it outlasts the link.
    let needsCode = user.needsCode(at: context.time + Link.Purpose.password.life)
    let isGuarded = byMail || user.isOperator || needsCode
    let purpose: Link.Purpose =
      user.state == .invited ? .invitation : isGuarded ? .password : .laterPassword
    let from = purpose.wait > 0 ? " from=\(context.time + purpose.wait)" : ""
    let command = IssueLink(
      user: user.id, version: user.version, details: "for=\(purpose.word)\(from)")
    let changed = AdminFailure(409, "the user's links or credentials have just changed; try again")
    let issue = context.submit(
      .users(.issueLink(command)),
      rejected: { $0 == .proofOutdated ? .respond(AdminResponse.error(changed)) : nil },
      then: { _, _ in
        let version = context.catalog.restore.userVersion(after: user.version)
        return link(purpose, for: user.id, version: version, authenticator, byMail: byMail)
      })
    if purpose.wait > 0, !user.hasPassword { return restrictToRecoverer(issue, of: user) }
    guard !byMail, !needsCode, purpose.wait == 0 else { return issue }
    return restrictToRequester(issue, of: user)
  }

  /// Restricts links that grant a login without a second factor. With two-person approval on, only the operator who
  /// requested the invitation, or the removal of the second factor, may obtain one. Otherwise any admin could take over
  /// a colleague's pending invitation and approve their own proposals.
  private func restrictToRequester(_ issue: Action, of user: User) -> Action {
    guard context.catalog.directory.policy.approvalsRequired > 0,
      case .user(let login) = context.caller
    else {
      return issue
    }
    let action = user.state == .invited ? "person.add" : "person.factorEnds"
    let scan = AuditScan(of: user.id, limit: 1) {
      $0.note.action == action && $0.note.subject == user.id ? $0.user : nil
    }
    return scan.run { actors, _ in
      guard actors.first != login.user.id else { return issue }
      let reason =
        "only the operator who invited this user, or proposed the second-factor reset, can print"
        + " this link; for a customer, use --mail"
      return .respond(AdminResponse.error(AdminFailure(403, reason, code: "role")))
    }
  }

  /// Without a mail server, nobody tells the owner of a recovered account that another operator has printed a link.
  private func restrictToRecoverer(_ issue: Action, of user: User) -> Action {
    guard context.catalog.directory.policy.approvalsRequired > 0,
      case .user(let login) = context.caller
    else {
      return issue
    }
    let scan = AuditScan(of: user.id, limit: 1) {
      $0.note.action == RecoverUser.action && $0.note.subject == user.id ? $0.user : nil
    }
    return scan.run { actors, _ in
      guard let actor = actors.first, actor != .nobody, actor != login.user.id else { return issue }
      let reason =
        "only the operator who proposed the recovery can print this link; use --mail, or lock and recover again"
      return .respond(AdminResponse.error(AdminFailure(403, reason, code: "role")))
    }
  }

  private static func roles(_ fields: inout AdminFields) throws(AdminFailure) -> Roles? {
    guard let elements = try fields.optionalElements("roles") else { return nil }
    var roles: Roles = []
    for element in elements {
      guard let role = Roles.names.first(where: { .string($0.1) == element }) else {
        let known = Roles.names.map(\.1).joined(separator: ", ")
        throw fields.invalid("roles", "may contain only \(known)")
      }
      roles.insert(role.0)
    }
    return roles
  }
}
