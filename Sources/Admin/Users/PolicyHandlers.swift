// PolicyHandlers: admin routes for the user policy and for service logins.
//
// Not here: enforcing the policy (Engine).

import CustomerAPI
import Gateway
import Market
import Schema
import Support

extension AdminContext {
  private static let signUps: [(name: String, value: PeoplePolicy.SignUp)] = [
    ("off", .off), ("approval", .approval), ("open", .open),
  ]
  /// A hundred years.
  private static let keepDaysMax: Int64 = 36_500

  /// `{signUp, requiresFactor, requiresPeople, others, newAddressHours, keepDays, auditDays,
  /// movementsMax}`.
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
    try requireFreshCatalog()
    var policy = catalog.directory.policy
    policy = try reading { fields throws(AdminFailure) in
      if let name = try fields.optionalText("signUp") {
        guard let found = Self.signUps.first(where: { $0.name == name }) else {
          throw fields.wrong("signUp", "must be off, approval or open")
        }
        policy.signUp = found.value
      }
      if let flag = try fields.optionalFlag("requiresFactor") { policy.requiresFactor = flag }
      if let flag = try fields.optionalFlag("requiresPeople") { policy.requiresPeople = flag }
      if let count = try fields.optionalInteger("others", in: 0...2) {
        policy.others = UInt8(count)
      }
      if let hours = try fields.optionalInteger("newAddressHours", in: 0...168) {
        policy.newAddressHours = UInt16(hours)
      }
      if let days = try fields.optionalInteger("keepDays", in: 0...Self.keepDaysMax) {
        policy.keepDays = UInt16(days)
      }
      if let days = try fields.optionalInteger("auditDays", in: 0...Self.keepDaysMax) {
        let least = PeoplePolicy.auditDaysMin
        guard days == 0 || days >= least else {
          throw fields.wrong("auditDays", "must be 0 (keep forever) or at least \(least)")
        }
        policy.auditDays = UInt16(days)
      }
      if let most = try fields.optionalInteger("movementsMax", in: PeoplePolicy.movementsRange) {
        policy.movementsMax = UInt32(most)
      }
      return policy
    }
    return write(.people(.setPolicy(policy))) { [policy] _, w in Self.write(policy, to: &w) }
  }

  private static func write(_ policy: PeoplePolicy, to w: inout JSONWriter) {
    w.field("signUp", signUps.first { $0.value == policy.signUp }?.name ?? "")
    w.field("requiresFactor", policy.requiresFactor)
    w.field("requiresPeople", policy.requiresPeople)
    w.field("others", policy.others)
    w.field("newAddressHours", policy.newAddressHours)
    w.field("keepDays", policy.keepDays)
    w.field("auditDays", policy.auditDays)
    w.field("movementsMax", policy.movementsMax)
  }

  // MARK: Services

  /// Creates a service from `{name, role, addresses?}` and returns `{person, name, token}`. The
  /// service authenticates with the token, from those addresses, until its sessions are ended. The
  /// token is shown only once: here, or in the 202 response if the command needs approval.
  func createService() throws(AdminRequestError) -> Action {
    let door = try requireAuthenticator()
    let (typed, role, addresses) = try reading { fields throws(AdminFailure) in
      (try fields.text("name"), try fields.text("role"), try Self.addresses(&fields))
    }
    guard let name = LoginName(typed), !name.text.allSatisfy(\.isNumber) else {
      throw .failure(AdminFailure(400, "name must be a short name"))
    }
    guard let roles = ["custody": Roles.custody, "identity": .identity][role] else {
      throw .failure(AdminFailure(400, "role must be custody or identity"))
    }
    try checkFree(name, door)
    let (add, seal) = AddPerson.draw(name, .none, .active, roles, level: 0, door.vault)
    let credentials = ServiceCredentials(addresses, seal)
    let service = AddService(
      person: add, token: credentials.hash, addresses: addresses, device: credentials.device)
    return Self.look { model in
      guard try model.settings().behaviour >= Behaviour.strictApprovals else {
        return submit(.people(.addPerson(add))) { reply, _ in
          guard case .person(let id, _) = reply else { return .respond(Self.unreadable) }
          return door.open(service: id, credentials, at: time) {
            Self.showService(name, session: $0, credentials)
          }
        }
      }
      return submit(
        .people(.addService(service)),
        then: { reply, _ in
          guard case .key(let session) = reply else { return .respond(Self.unreadable) }
          return Self.showService(name, session: session, credentials)
        },
        proposed: { number, w in
          w.field("name", name.text)
          w.field("token", credentials.token(KeyID(openedIn: number)))
        })
    }
  }

  private static func showService(
    _ name: LoginName, session: KeyID, _ credentials: ServiceCredentials
  ) -> Action {
    look { model in
      guard let id = model.catalog.directory.session(session)?.person else {
        return .respond(unreadable)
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
