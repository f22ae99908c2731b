// PolicyHandlers: admin routes for service logins and for the user policy: sign-up, two-person
// approval, and the retention of personal data and of the audit log.
//
// Not here: enforcing the policy (Engine).

import Gateway
import Market
import Schema
import Support

/// The routes for the user policy and service logins.
struct PolicyHandlers: AdminHandlers {
  let context: AdminContext

  private static let signUps: [(name: String, value: UserPolicy.SignUp)] = [
    ("off", .off), ("approval", .approval), ("open", .open),
  ]
  /// The longest retention period, in days: a hundred years.
  private static let keepDaysMax: Int64 = 36_500

  /// Returns the user policy.
  func showPolicy() throws(AdminRequestError) -> Action {
    .read(linearizable: true) { model in
      let policy = model.catalog.directory.policy
      return AdminResponse.at(
        model.appliedIndex, .json { w in w.object { Self.write(policy, to: &$0) } })
    }
  }

  /// Updates the given policy fields and returns the whole policy.
  func setPolicy() throws(AdminRequestError) -> Action {
    // Omitted fields must come from current state, and this node may be behind.
    try context.requireFreshCatalog()
    var policy = context.catalog.directory.policy
    policy = try context.readBody { fields throws(AdminFailure) in
      if let name = try fields.optionalText("signUp") {
        guard let found = Self.signUps.first(where: { $0.name == name }) else {
          throw fields.invalid("signUp", "must be off, approval or open")
        }
        policy.signUp = found.value
      }
      if let flag = try fields.optionalFlag("requiresFactor") { policy.requiresFactor = flag }
      if let flag = try fields.optionalFlag("requiresPeople") { policy.requiresUsers = flag }
      if let count = try fields.optionalInteger("others", in: 0...2) {
        policy.approvalsRequired = UInt8(count)
      }
      if let hours = try fields.optionalInteger("newAddressHours", in: 0...168) {
        policy.newAddressHours = UInt16(hours)
      }
      if let days = try fields.optionalInteger("keepDays", in: 0...Self.keepDaysMax) {
        policy.retentionDays = UInt16(days)
      }
      if let days = try fields.optionalInteger("auditDays", in: 0...Self.keepDaysMax) {
        let minimum = UserPolicy.auditDaysMin
        guard days == 0 || days >= minimum else {
          throw fields.invalid("auditDays", "must be 0 (keep forever) or at least \(minimum)")
        }
        policy.auditDays = UInt16(days)
      }
      if let maximum = try fields.optionalInteger("movementsMax", in: UserPolicy.movementsRange) {
        policy.movementsMax = UInt32(maximum)
      }
      try Self.read(&policy.identityChecks, &fields)
      return policy
    }
    return context.write(.users(.setPolicy(policy))) { [policy] _, w in Self.write(policy, to: &w)
    }
  }

  private static func read(_ checks: inout IdentityChecks, _ fields: inout AdminFields)
    throws(AdminFailure)
  {
    let levels = 0...Int64(User.levelMax)
    if let level = try fields.optionalInteger("depositLevel", in: levels) {
      checks.depositLevel = UInt8(level)
    }
    if let level = try fields.optionalInteger("tradeLevel", in: levels) {
      checks.tradeLevel = UInt8(level)
    }
    guard let page = try fields.optionalText("verificationUrl").map({ PlainText.trimmed($0) })
    else { return }
    let isSafe =
      NodeURL.split(page).map { $0.server.isSecure || $0.server.isLoopback } ?? page.isEmpty
    guard isSafe, page.utf8.count <= IdentityChecks.pageMax else {
      throw fields.invalid(
        "verificationUrl",
        "must be empty, or an https URL of up to \(IdentityChecks.pageMax) ASCII characters without '#' or '@'"
      )
    }
    checks.page = page
  }

  private static func write(_ policy: UserPolicy, to w: inout JSONWriter) {
    w.field("signUp", signUps.first { $0.value == policy.signUp }?.name ?? "")
    w.field("requiresFactor", policy.requiresFactor)
    w.field("requiresPeople", policy.requiresUsers)
    w.field("others", policy.approvalsRequired)
    w.field("newAddressHours", policy.newAddressHours)
    w.field("keepDays", policy.retentionDays)
    w.field("auditDays", policy.auditDays)
    w.field("movementsMax", policy.movementsMax)
    w.field("depositLevel", policy.identityChecks.depositLevel)
    w.field("tradeLevel", policy.identityChecks.tradeLevel)
    w.field("verificationUrl", policy.identityChecks.page)
  }

  // MARK: Services

  /// Creates a service from `{name, role, addresses?}` and returns `{person, name, token}`. The
  /// service authenticates with the token, from those addresses, until its sessions are ended. The
  /// token is shown only once: here, or in the 202 response if the command needs approval.
  func createService() throws(AdminRequestError) -> Action {
    let authenticator = try context.requireAuthenticator()
    let (typed, role, addresses) = try context.readBody { fields throws(AdminFailure) in
      (try fields.text("name"), try fields.text("role"), try fields.ipAllowlist())
    }
    guard let name = LoginName(typed), !name.text.allSatisfy(\.isNumber) else {
      throw .failure(
        AdminFailure(400, "the field 'name' must be a valid login name and not only digits"))
    }
    guard let roles = Roles.names.first(where: { $0.1 == role })?.0, Roles.services.contains(roles)
    else {
      throw .failure(
        AdminFailure(400, "the field 'role' must be 'custody', 'identity' or 'reporting'"))
    }
    try context.requireUnusedName(name, authenticator)
    let (add, seal) = AddUser.generate(name, .none, .active, roles, level: 0, authenticator.vault)
    let credentials = ServiceCredentials(addresses, seal)
    let service = AddService(
      user: add, token: credentials.hash, addresses: addresses, device: credentials.device)
    return context.submit(
      .users(.addService(service)),
      then: { reply, _ in
        guard case .key(let session) = reply else { return .respond(AdminResponse.unreadable) }
        return Self.showService(name, session: session, credentials)
      },
      proposed: { number, w in
        w.field("name", name.text)
        w.field("token", credentials.token(KeyID(openedIn: number)))
      })
  }

  private static func showService(
    _ name: LoginName, session: KeyID, _ credentials: ServiceCredentials
  ) -> Action {
    Action.withState { model in
      guard let id = model.catalog.directory.session(session)?.user else {
        return .respond(AdminResponse.unreadable)
      }
      return .respond(
        .json { w in
          w.object { w in
            w.field("person", id.value)
            w.field("name", name.text)
            w.field("token", credentials.token(session))
          }
        })
    }
  }
}
