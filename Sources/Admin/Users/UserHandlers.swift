// UserHandlers: admin routes that list users and show their encrypted profiles.
//
// Invariant: lists mask customers' names, and a full profile is returned only after the access has
// been audited.
// Not here: changing users (UserChangeHandlers), logins (LoginHandlers).

import Gateway
import Market
import Schema
import Support

/// The routes for viewing users, and the caller's own session.
struct UserHandlers: AdminHandlers {
  let context: AdminContext

  private static let usersPerPageMax: Int64 = 1_000
  /// The maximum number of profiles that an operator may open in 24 hours.
  static let profilesPerDay = 200

  // MARK: Reads

  /// Returns the caller as `{person, name, roles, ends, privileges}`. The admin token has only `privileges`, and
  /// a null `person`.
  func showCaller() throws(AdminRequestError) -> Action {
    let privileges: @Sendable (inout JSONWriter) -> Void = { w in
      w.key("privileges")
      w.array { w in for privilege in context.privileges { w.string("\(privilege)") } }
    }
    guard case .user(let login) = context.caller else {
      return .respond(
        .json { w in
          w.object { w in
            w.key("person")
            w.null()
            privileges(&w)
          }
        })
    }
    let authenticator = try context.requireAuthenticator()
    return .read(linearizable: true) { model in
      let name = (try? authenticator.vault.profile(of: login.user.id, model))?.login
      return AdminResponse.at(
        model.appliedIndex,
        .json { w in
          w.object { w in
            w.field("person", login.user.id.value)
            w.field("name", name ?? "")
            Self.write(login.user.roles, to: &w)
            w.field("ends", login.session.end)
            privileges(&w)
          }
        })
    }
  }

  /// Ends the session, on every node.
  func logout() throws(AdminRequestError) -> Action {
    guard case .user(let login) = context.caller else {
      throw .failure(AdminFailure(400, "cannot log out: the admin token has no session"))
    }
    let end = EndSessions(user: login.user.id, which: .one(login.session.id))
    return context.write(.users(.endSessions(end))) { _, w in
      w.field("person", login.user.id.value)
    }
  }

  /// Lists users in id order: `?after=N&limit=N`. `roles=yes` selects operators and services.
  func listUsers() throws(AdminRequestError) -> Action {
    let after = try context.queryInteger("after", in: 0...Int64.max).map { UserID(UInt64($0)) }
    let limit = Int(
      try context.queryInteger("limit", in: 1...Self.usersPerPageMax) ?? Self.usersPerPageMax)
    let onlyOperators = context.queryText("roles") == "yes"
    let authenticator = try context.requireAuthenticator()
    return .reading { model in
      let directory = model.catalog.directory
      let page =
        onlyOperators
        ? Array(
          directory.operators.filter { $0.isOperator && $0.id > (after ?? .nobody) }.prefix(limit))
        : directory.users(after: after, limit: limit)
      let found = try page.map { ($0, try Self.displayName(of: $0, model, authenticator)) }
      let next = page.count < limit ? nil : page.last?.id.value
      return AdminResponse.list(
        "people", found, at: model.appliedIndex, rest: { $0.field("next", optional: next) }
      ) { Self.write($0.0, name: $0.1, model, to: &$1) }
    }
  }

  /// Returns a user's list entry with their sessions and the causes of a lock. An identity service gets only a
  /// customer's state.
  func showUser(_ name: String) throws(AdminRequestError) -> Action {
    if context.isIdentityService {
      return IdentityHandlers(context: context).show(try context.customer(withID: name))
    }
    let id = try context.user(name).id
    let authenticator = try context.requireAuthenticator()
    return .read(linearizable: true) { model in
      guard let user = model.catalog.directory.user(id),
        let name = try? Self.displayName(of: user, model, authenticator),
        let locks = try? LockCause.all(of: user, scanMax: 2_000, model)
      else { return AdminResponse.unreadable }
      var names = CustomerNames(model, authenticator)
      let link = try? authenticator.vault.identity(of: id, in: model)
      return AdminResponse.at(
        model.appliedIndex,
        .json(capacity: 1024) { w in
          w.object { w in
            Self.write(user, name: name, model, to: &w)
            w.field(openID: link, isPersonal: false)
            Self.write(model.catalog.directory.sessions(of: id), to: &w)
            w.key("locks")
            w.array { w in for lock in locks { w.object { lock.write(&names, to: &$0) } } }
          }
        })
    }
  }

  /// Writes an audit record, then returns the decrypted profile `{person, name, calledName,
  /// formerNames, openID, sessions}`, including each session's IP address and user agent.
  func openProfile(_ name: String) throws(AdminRequestError) -> Action {
    try context.readBody { _ throws(AdminFailure) in }
    let user = try context.user(name)
    let authenticator = try context.requireAuthenticator()
    let note = AuditNote(subject: user.id, action: "profile.open", details: "")
    let open = context.submit(.users(.note(note))) { _, _ in
      AuditScan.loginChanges(of: user.id).run(
        failure: AdminResponse.error(AdminFailure(503, "the profile could not be read")),
        unreadable: .respond(AdminResponse.unreadable)
      ) { .respond(try Self.profileResponse(user, changes: $0, $1, authenticator)) }
    }
    guard case .user(let login) = context.caller else { return open }
    let scan = AuditScan(
      of: login.user.id, since: context.time - microsecondsPerDay, limit: Self.profilesPerDay
    ) { $0.user == login.user.id && $0.note.action == note.action ? $0.number : nil }
    return scan.run { views, _ in
      let problem = "you have reached the limit of \(Self.profilesPerDay) profile views in 24 hours"
      return views.count < Self.profilesPerDay
        ? open : .respond(AdminResponse.error(AdminFailure(429, problem)))
    }
  }

  private static func profileResponse(
    _ user: User, changes: [AuditRecord], _ model: ReadModel, _ authenticator: OperatorAuthenticator
  ) throws -> Response {
    guard let secrets = try model.secrets(of: user.id),
      let seal = PersonalDataCipher(secrets, authenticator.vault)
    else {
      return AdminResponse.error(AdminFailure(409, "this user's personal data has been erased"))
    }
    let profile = seal.profile(try model.profile(of: user.id) ?? [])
    let link = try authenticator.vault.identity(of: user.id, in: model)
    let sessions = try model.catalog.directory.sessions(of: user.id).map { session in
      (session, seal.device(try model.device(of: session.id) ?? []))
    }
    return AdminResponse.at(
      model.appliedIndex,
      .json(capacity: 1024) { w in
        w.object { w in
          w.field("person", user.id.value)
          w.field("name", profile.login)
          w.field("calledName", profile.name)
          w.key("formerNames")
          w.array { w in
            for change in changes {
              w.object {
                $0.field("name", seal.formerLogin(in: change.note) ?? "")
                $0.field("until", change.stamp)
              }
            }
          }
          w.field(openID: link, isPersonal: true)
          w.key("sessions")
          w.array { w in
            for (session, device) in sessions {
              w.object {
                write(session, to: &$0)
                $0.field("address", device.address)
                $0.field("program", device.program)
              }
            }
          }
        }
      })
  }

  // MARK: Names

  /// Returns an operator's full login name, or a customer's first character and email domain.
  static func displayName(
    of user: User, _ model: ReadModel, _ authenticator: OperatorAuthenticator
  ) throws -> String {
    let name = try authenticator.vault.profile(of: user.id, model)?.login ?? ""
    return user.isOperator ? name : masked(name)
  }

  static func masked(_ name: String) -> String {
    guard !name.isEmpty else { return "" }
    let at = name.lastIndex(of: "@")
    return name.prefix(1) + "***" + (at.map { name[$0...] } ?? "")
  }

  // MARK: Writing

  static func write(_ roles: Roles, to w: inout JSONWriter) {
    w.key("roles")
    w.array { w in for (role, name) in Roles.names where roles.contains(role) { w.string(name) } }
  }

  private static func write(
    _ user: User, name: String, _ model: ReadModel, to w: inout JSONWriter
  ) {
    w.field("person", user.id.value)
    w.field("name", name)
    w.field("state", user.state.text)
    write(user.roles, to: &w)
    w.key("account")
    let directory = model.catalog.directory
    let account = user.account == .operator ? nil : directory.account(user.account)
    if let account { w.string(account.name) } else { w.null() }
    w.field("level", user.level(at: model.stamp))
    w.field("levelEnds", Int64(user.levelEnds) * User.day)
    w.field("factor", user.hasFactor)
    w.field("passkeys", (try? model.passkeyList(of: user.id).entries.count) ?? 0)
    w.field("watched", user.isWatched)
    w.field("heldUntil", user.heldUntil)
    w.field("factorEnds", user.factorEnds)
    w.field("createdAt", user.createdAt)
  }

  private static func write(_ sessions: [Session], to w: inout JSONWriter) {
    w.key("sessions")
    w.array { w in for session in sessions { w.object { write(session, to: &$0) } } }
  }

  private static func write(_ session: Session, to w: inout JSONWriter) {
    w.field("session", session.id.openingRecord)
    w.field("scope", "\(session.scope)")
    w.field("openedAt", session.openedAt)
    w.field("usedAt", session.usedAt)
    w.key("ends")
    if session.end == .max { w.null() } else { w.int(session.end) }
  }
}

extension User.State {
  /// The state's name in the admin API.
  var text: String {
    switch self {
    case .invited: "invited"
    case .pending: "pending"
    case .active: "active"
    case .locked: "locked"
    case .closed: "closed"
    case .erased: "erased"
    }
  }
}
