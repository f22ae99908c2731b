// ScenarioUsers: scenario commands for users. Lines without `as` are sent with the admin token.
//
//   person ann new factor       a customer with a new account; also: of ACCOUNT, roles admin,risk
//   try ann                     records a password attempt before the password is checked
//   mail ann                    records an email before it is sent; mailed 3: sent up to record 3
//   notice closing stops        publishes a notice for one hour; notice none clears it
//   login ann code              logs in with the current code; also: password, recovery 3
//   as ann code BTCUSDT ...     sends a line from ann's session (or: as edge), with that proof
//   password ann    factor ann on    codes ann    rename ann anna       change the credentials
//   state ann locked            or: roles ann admin, grade ann 2, hold ann 0s, lost ann on,
//                               watch ann on
//   end ann all    erase ann    ends sessions (also: others); erases personal data
//   cancel alice BTCUSDT #3     cancels an order as an operator
//   makes ann k1    revokes k1  creates or revokes an API key for ann's account
//   agree 12                    approves a proposal
//   policy people others 1      sets the policy; with no arguments, nothing is required
//   policy deposits 1           makes deposits wait for a verification level
//   trail                       prints the audit records since the last `trail`
//
// Not here: trading commands (ScenarioVenue).

import Engine
import Schema
import Testing

@testable import EngineSupport

/// A scenario's users and the current sender.
struct ScenarioUsers {
  var names: [String: UserID] = [:]
  var sessions: [String: KeyID] = [:]
  /// The sender of the current line.
  var key: KeyID?
  var proof: Proof?
  var records: [AuditRecord] = []
}

extension ScenarioVenue {
  /// Runs a user command. Returns `nil` if the line is not one.
  mutating func dispatch(users first: String, _ tokens: inout Tokens) throws -> [String]? {
    switch first {
    case "person": return try addUser(&tokens)
    case "try":
      let name = try tokens.word("whose login")
      return try by(.edge, .bookAttempt(BookAttempt(subject: Self.hash(name))))
    case "mail":
      let name = try tokens.word("to whom")
      return try by(.edge, .bookMail(Self.hash("mail " + name)))
    case "mailed": return try by(.edge, .noteMailed(UInt64(try tokens.number())))
    case "notice":
      guard !tokens.take("none") else { return try apply(.users(.setNotice(nil))) }
      let notice = VenueNotice(
        text: try tokens.word("a text"), begins: world.stamp, ends: world.stamp + 3_600_000_000,
        stops: tokens.take("stops"))
      return try apply(.users(.setNotice(notice)))
    case "login": return try login(&tokens)
    case "as": return try asUser(&tokens)
    case "password", "factor", "codes", "rename": return try credentials(first, &tokens)
    case "state", "roles", "grade", "hold", "lost", "watch": return try setUser(first, &tokens)
    case "agree":
      return try apply(
        .users(.decide(Decide(proposal: UInt64(tokens.number()), agrees: true))))
    case "cancel":
      let account = try accountNamed(tokens.word("whose order"), tokens)
      return try apply(cancel(account, &tokens), key: .admin)
    case "erase": return try apply(.users(.eraseUser(user(&tokens))))
    case "end":
      let id = try user(&tokens)
      let which: EndSessions.Which = tokens.take("others") ? .allBut(users.key ?? .edge) : .all
      if which == .all, !tokens.take("all") { throw tokens.fail("all or others is missing") }
      return try apply(.users(.endSessions(EndSessions(user: id, which: which))))
    case "makes":
      let account = try accountNamed(tokens.word("whose key"), tokens)
      return try apply(
        .createKey(
          CreateKey(
            account: account, permissions: .trade, apiKey: tokens.word("a key"), sealedSecret: [])))
    case "revokes": return try apply(.revokeKey(RevokeKey(apiKey: tokens.word("a key"))))
    case "policy":
      var policy = UserPolicy.standard
      policy.requiresUsers = tokens.take("people")
      if tokens.take("others") { policy.approvalsRequired = UInt8(try tokens.number()) }
      if tokens.take("deposits") { policy.identityChecks.depositLevel = UInt8(try tokens.number()) }
      return try apply(.users(.setPolicy(policy)))
    case "trail": return trail()
    default: return nil
    }
  }

  static func hash(_ name: String) -> ShortHash {
    ShortHash(bits: name.utf8.reduce(1) { $0 << 8 | UInt128($1) })
  }

  static func secrets(factor: Bool) -> UserSecrets {
    UserSecrets(
      verifier: [1, 2, 3], factor: factor ? [4] : [],
      codes: factor ? (1...8).map { ShortHash(bits: $0) } : [], key: [5])
  }

  private func user(_ tokens: inout Tokens) throws -> UserID {
    let name = try tokens.word("who")
    guard let id = users.names[name] else { throw tokens.fail("there is no person \(name)") }
    return id
  }

  private mutating func stored(_ id: UserID) throws -> User {
    world.collect()
    let key = EngineRows.userKey(id)
    return try EngineRows.decodeUser(key: key, value: world.rows.row(key) ?? [])
  }

  private mutating func by(_ key: KeyID, _ command: UserCommand) throws -> [String] {
    try apply(.users(command), key: key)
  }

  private mutating func addUser(_ tokens: inout Tokens) throws -> [String] {
    let name = try tokens.word("a name")
    var add = AddUser(
      owner: .none, state: .active, roles: [], level: 0, name: Self.hash(name),
      secrets: Self.secrets(factor: false), profile: [6])
    if tokens.take("new") { add.owner = .newAccount }
    if tokens.take("of") { add.owner = .account(try accountNamed(tokens.word("whose"), tokens)) }
    if tokens.take("roles") { add.roles = try roles(&tokens) }
    while let option = tokens.next {
      if option == "factor" {
        add.secrets = Self.secrets(factor: true)
      } else if let state = User.State.allCases.first(where: { "\($0)" == option }) {
        add.state = state
        if state == .invited { add.secrets = UserSecrets(key: [5]) }
      } else {
        throw tokens.fail("\(option) is nothing that a person has")
      }
      _ = try tokens.word()
    }
    let responses = try apply(.users(.addUser(add)))
    if case .user(let id, let account) = lastReply {
      users.names[name] = id
      if add.owner == .newAccount {
        #expect(account == World.account(accounts.count))
        accounts.append(name)
      }
    }
    return responses
  }

  private func roles(_ tokens: inout Tokens) throws -> Roles {
    let names = try tokens.word("roles").split(separator: ",")
    return try names.reduce(into: []) { roles, name in
      guard let role = Roles.names.first(where: { $0.1 == name }) else {
        throw tokens.fail("\(name) is no role")
      }
      roles.insert(role.0)
    }
  }

  /// Parses an optional proof: `code`, `recovery 3` or `password`.
  private mutating func proof(of id: UserID, _ tokens: inout Tokens) throws -> Proof? {
    let version = try stored(id).version
    if tokens.take("code") {
      return Proof(version: version, factor: .step(world.stamp / 30_000_000))
    }
    if tokens.take("recovery") {
      return Proof(version: version, factor: .recovery(UInt8(try tokens.number())))
    }
    return tokens.take("password") ? Proof(version: version, factor: .password) : nil
  }

  private mutating func login(_ tokens: inout Tokens) throws -> [String] {
    let name = try tokens.word("who")
    guard let id = users.names[name] else { throw tokens.fail("there is no person \(name)") }
    guard let proof = try proof(of: id, &tokens) else { throw tokens.fail("a proof is missing") }
    let user = try stored(id)
    let scope: SessionScope =
      !user.isOperator
      ? .customer : user.roles.isDisjoint(with: [.custody, .identity]) ? .operator : .service
    let responses = try by(
      .edge,
      .openSession(
        OpenSession(
          user: id, proof: proof, scope: scope, token: ShortHash(bits: 8), device: [9],
          subject: Self.hash(name))))
    if case .key(let session) = lastReply { users.sessions[name] = session }
    return responses
  }

  private mutating func asUser(_ tokens: inout Tokens) throws -> [String] {
    let name = try tokens.word("who asks")
    if name == "edge" {
      users.key = .edge
    } else {
      guard let session = users.sessions[name], let id = users.names[name] else {
        throw tokens.fail("\(name) has not logged in")
      }
      users.proof = try proof(of: id, &tokens)
      users.key = session
    }
    defer { (users.key, users.proof) = (nil, nil) }
    return try dispatch(&tokens)
  }

  private mutating func credentials(_ what: String, _ tokens: inout Tokens) throws -> [String] {
    let id = try user(&tokens)
    let hasFactor = try stored(id).hasFactor
    let change: SetCredentials.Change
    switch what {
    case "password":
      change = .password(Self.secrets(factor: tokens.take("factor") || hasFactor))
    case "factor":
      let isOn = tokens.take("on")
      if !isOn, !tokens.take("off") { throw tokens.fail("on or off is missing") }
      change = .factor(Self.secrets(factor: isOn))
    case "codes": change = .codes(Self.secrets(factor: true))
    default:
      let name = try tokens.word("a new name")
      users.names[name] = id
      change = .name(Self.hash(name), profile: [7], before: [])
    }
    let set = SetCredentials(user: id, version: try stored(id).version, change: change)
    return try apply(.users(.setCredentials(set)))
  }

  private mutating func setUser(_ what: String, _ tokens: inout Tokens) throws -> [String] {
    let id = try user(&tokens)
    let change: SetUser.Change
    switch what {
    case "state":
      let name = try tokens.word("a state")
      guard let state = User.State.allCases.first(where: { "\($0)" == name }) else {
        throw tokens.fail("\(name) is no state of a person")
      }
      change = .state(state)
    case "roles": change = .roles(try roles(&tokens))
    case "grade": change = .level(UInt8(try tokens.number()))
    case "hold": change = .heldUntil(world.stamp + (try duration(&tokens)))
    default:
      let isOn = tokens.take("on")
      if !isOn, !tokens.take("off") { throw tokens.fail("on or off is missing") }
      change = what == "lost" ? .factorEnds(isOn) : .isWatched(isOn)
    }
    return try apply(.users(.setUser(SetUser(user: id, change: change))))
  }

  // MARK: Telling

  mutating func describe(_ event: UserEvent, _ lines: inout [String]) {
    switch event {
    case .userChanged(let user):
      var tokens = ["person \(name(user.id)) \(user.state)"]
      if user.heldUntil > world.stamp {
        tokens.append("held for \((user.heldUntil - world.stamp) / 3_600_000_000)h")
      }
      if user.needsCode(at: world.stamp) {
        tokens.append("\(user.codesLeft.nonzeroBitCount) codes")
      }
      lines.append(tokens.joined(separator: ", "))
    case .sessionChanged(let session):
      lines.append("session of \(name(session.user))")
    case .sessionEnded(let id):
      let owner = users.sessions.first { $0.value == id }?.key
      lines.append("session of \(owner ?? "somebody") ended")
    case .policyChanged: lines.append("policy changed")
    case .noticeChanged(let notice): lines.append("notice \(notice?.text ?? "none")")
    case .secretChanged(let name): lines.append("secret \(name)")
    case .trailCut(let cut): lines.append("trail cut after \(cut.number)")
    case .recorded(let record): users.records.append(record)
    }
  }

  private func name(_ id: UserID) -> String {
    users.names.filter { $0.value == id }.keys.sorted().first ?? "\(id.value)"
  }

  private mutating func trail() -> [String] {
    defer { users.records = [] }
    return users.records.map { record in
      let actor =
        record.user != .nobody
        ? name(record.user)
        : record.actor == .edge ? "edge" : record.actor == .admin ? "token" : "key"
      let subject = record.note.subject == .nobody ? "" : " of \(name(record.note.subject))"
      let details = record.note.details.isEmpty ? "" : ": \(record.note.details)"
      return "\(record.number) \(actor) \(record.note.action)\(subject)\(details)"
    }
  }
}
