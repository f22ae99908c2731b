// UserOracleTests: compares random logins, user changes and permissions with the naive engine,
// and checks that injected bugs are detected.
//
// Not here: orders placed from sessions (Scenarios/people-*.txt).

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

/// Generates mostly valid user management commands.
struct RandomUserCommands {
  var random: SeededRandom
  private var names = 0

  init(seed: UInt64) { random = SeededRandom(test: seed) }

  mutating func secrets(factor: Bool) -> UserSecrets {
    UserSecrets(
      verifier: [1], factor: factor ? [UInt8(random.pick(1...99))] : [],
      codes: factor ? (1...8).map { ShortHash(bits: $0) } : [], key: [5])
  }

  private mutating func roles() -> Roles {
    [.admin, [.admin, .risk], .support, .treasury, .custody, .auditor][Int(random.pick(0...5))]
  }

  private mutating func name() -> ShortHash {
    if !random.chance(10) { names += 1 }
    return ShortHash(bits: UInt128(names + 100))
  }

  mutating func add(_ accounts: [AccountID]) -> UserCommand {
    let isOperator = random.chance(50)
    var owner = AddUser.Owner.none
    if !isOperator {
      owner =
        random.chance(70)
        ? .newAccount : .account(accounts[Int(random.pick(0...Int64(accounts.count - 1)))])
    }
    let state: User.State = random.chance(70) ? .active : random.chance(50) ? .invited : .pending
    return .addUser(
      AddUser(
        owner: owner, state: state, roles: isOperator ? roles() : [], level: 1, name: name(),
        secrets: state == .invited ? UserSecrets(key: [5]) : secrets(factor: random.chance(70)),
        profile: [6]))
  }

  /// Returns a proof that is usually valid.
  mutating func proof(of user: User, _ stamp: Int64) -> Proof {
    let version = random.chance(95) ? user.version : user.version + 1
    if !user.hasFactor || random.chance(5) { return Proof(version: version, factor: .password) }
    return random.chance(85)
      ? Proof(version: version, factor: .step(stamp / 30_000_000 + random.pick(-1...1)))
      : Proof(version: version, factor: .recovery(UInt8(random.pick(0...7))))
  }

  private mutating func change(_ user: User, _ stamp: Int64) -> SetCredentials {
    let change: SetCredentials.Change
    switch random.pick(0...5) {
    case 0...1: change = .password(secrets(factor: user.hasFactor || user.isOperator))
    case 2...3: change = .factor(secrets(factor: random.chance(80)))
    case 4: change = .codes(secrets(factor: true))
    default: change = .name(name(), profile: [7], before: [])
    }
    var set = SetCredentials(
      user: user.id, version: random.chance(95) ? user.version : 0, change: change)
    if random.chance(20) { set.confirmedStep = stamp / 30_000_000 + random.pick(-1...1) }
    return set
  }

  private mutating func change() -> SetUser.Change {
    switch random.pick(0...9) {
    case 0...1: .state(.locked)
    case 2...4: .state(.active)
    case 5: .state(.closed)
    case 6: .roles(roles())
    case 7: .level(UInt8(random.pick(0...3)))
    case 8: .isWatched(random.chance(50))
    default: .factorEnds(random.chance(70))
    }
  }

  /// The next command and its key.
  mutating func next(_ naive: NaiveUsers, _ stamp: Int64) -> (Command, KeyID) {
    guard naive.users.count > 5, !random.chance(4) else {
      return (.users(add(naive.accounts)), .admin)
    }
    let user = naive.users[Int(random.pick(0...Int64(naive.users.count - 1)))]
    if random.chance(20) {
      return identityCommand(user, naive, stamp)
    }
    if random.chance(35) { return (.users(login(user, stamp)), .edge) }
    if random.chance(10) {
      return (.users(.bookAttempt(BookAttempt(subject: subject(user)))), .edge)
    }
    if random.chance(5) {
      return (.users(.bookMail(ShortHash(bits: UInt128(1000 + user.id.value)))), .edge)
    }
    let session =
      naive.sessions.isEmpty
      ? nil : naive.sessions[Int(random.pick(0...Int64(naive.sessions.count - 1)))]
    let key =
      session.map { random.chance(85) ? $0.id : random.chance(70) ? .admin : .edge } ?? .admin
    let own =
      session.flatMap { session in naive.users.first { $0.id == session.user } } ?? user
    let target = random.chance(50) ? own : user
    let command: Command
    switch random.pick(0...19) {
    case 0...3: command = .users(.setCredentials(change(target, stamp)))
    case 4...8: command = .users(.setUser(SetUser(user: target.id, change: change())))
    case 9: command = .users(.endSessions(EndSessions(user: target.id, which: .allBut(key))))
    case 10: command = .users(.bookAttempt(BookAttempt(session: key)))
    case 11...12: command = .users(.useSession)
    case 13: command = .users(.eraseUser(target.id))
    case 14:
      var policy = UserPolicy.standard
      policy.requiresUsers = random.chance(60)
      policy.signUp = UserPolicy.SignUp.allCases[Int(random.pick(0...2))]
      command = .users(.setPolicy(policy))
    case 15: command = .setSymbolStatus(SetSymbolStatus(symbol: World.first, status: .trading))
    case 16:
      command = .deposit(
        ManualMovement(
          account: World.account(0), asset: World.base, amount: 1, id: "p\(random.next())"))
    default:
      command = .createKey(
        CreateKey(
          account: target.account, permissions: random.chance(50) ? .trade : .withdraw,
          apiKey: "k\(random.next())",
          sealedSecret: []))
    }
    if case .users(.bookAttempt) = command { return (command, .edge) }
    if key == .edge, case .users(.setCredentials) = command, random.chance(50) {
      return (.proven(ProvenCommand(proof: proof(of: target, stamp), command: command)), key)
    }
    guard random.chance(75), key.isSession else { return (command, key) }
    return (.proven(ProvenCommand(proof: proof(of: own, stamp), command: command)), key)
  }

  private mutating func identityCommand(_ user: User, _ naive: NaiveUsers, _ stamp: Int64) -> (
    Command, KeyID
  ) {
    let own = naive.links.first { $0.owner.user == user.id }
    let any = ShortHash(bits: UInt128(random.pick(1...30)))
    let proof = IdentityProof(
      identity: random.chance(90) ? own?.identity ?? any : any,
      startedAt: random.chance(80) ? stamp : own?.owner.usedAt ?? 0)
    let new = NewIdentity(proof: IdentityProof(identity: any, startedAt: stamp), sealed: [9])
    if random.chance(15) {
      let add = AddUser(
        owner: .newAccount, state: random.chance(50) ? .active : .pending, roles: [], level: 1,
        name: name(), secrets: UserSecrets(key: [5]), profile: [6])
      return (.users(.identity(.signUp(add, new))), .edge)
    }
    if random.chance(own == nil ? 10 : 80), case .openSession(let open) = login(user, stamp) {
      return (.users(.identity(.logIn(open, proof))), .edge)
    }
    let session = naive.sessions.last { $0.user == user.id } ?? naive.sessions.last
    let command: IdentityCommand = random.chance(70) ? .link(user.id, new) : .unlink(user.id)
    let proven = ProvenCommand(
      proof: self.proof(of: user, stamp), command: .users(.identity(command)))
    return (.proven(proven), session?.id ?? .admin)
  }

  private func subject(_ user: User) -> ShortHash { ShortHash(bits: UInt128(user.id.value)) }

  private mutating func login(_ user: User, _ stamp: Int64) -> UserCommand {
    let isService = user.roles == .custody || user.roles == .identity
    return .openSession(
      OpenSession(
        user: user.id, proof: proof(of: user, stamp),
        scope: isService ? .service : user.isOperator ? .operator : .customer,
        token: ShortHash(bits: UInt128(random.next())), device: [8], subject: subject(user)))
  }
}

@Suite struct UserOracleTests {
  /// Runs both engines and returns the first difference.
  private func difference(_ seed: UInt64, _ bug: EngineBug?, steps: Int = 700) throws -> String? {
    var world = World()
    world.begin(World.setUp(accounts: 3))
    world.exchange.injector = BugInjector(bug)
    var naive = NaiveUsers(accounts: (0..<3).map(World.account))
    naive.keys = naive.accounts.map { ($0, false, world.stamp) }
    naive.records = world.exchange.trailHead.number
    var commands = RandomUserCommands(seed: seed)
    var accepted: [String: Int] = [:]
    for step in 0..<steps {
      world.stamp += commands.random.pick(0...20_000_000)
      if commands.random.chance(1) {
        world.stamp += commands.random.pick(0...30) * NaiveUsers.hour
      }
      let (command, key) = commands.next(naive, world.stamp)
      let attempts = RowKeys.attempt(BookAttempt.subject(of: key))
      func hashWithoutAttempts() -> UInt128 {
        world.collect()
          &- (world.rows.row(attempts).map { RowHash.of(key: attempts, value: $0) } ?? 0)
      }
      let hash = hashWithoutAttempts()
      let reply = world.run(command, key: key)
      let wanted = naive.apply(command, key, world.stamp)
      let place = "seed \(seed) step \(step): \(command) by \(key)"
      if (reply.rejection == nil) != (wanted != nil) {
        return "\(place): \(reply), not \(wanted as Any)"
      }
      switch reply {
      case .user, .wait: if reply != wanted { return "\(place): \(reply), not \(wanted as Any)" }
      case .key where key == .edge: if reply != wanted { return "\(place): \(reply)" }
      case .rejected:
        if hashWithoutAttempts() != hash || !world.lastEvents.isEmpty {
          return "\(place): a rejection changed state"
        }
        let count = try world.rows.row(attempts).map {
          Int(try EngineRows.decodeAttempts(value: $0).count)
        }
        if let count, count != naive.tries[BookAttempt.subject(of: key)]?.count {
          return "\(place): \(count) attempts remain"
        }
      default: accepted["\(command)".prefix { $0 != "(" }.description, default: 0] += 1
      }
      if naive.isRecordOptional, world.exchange.trailHead.number + 1 == naive.records {
        naive.records -= 1
      }
      naive.isRecordOptional = false
      if let found = try difference(&world, naive) { return "\(place): \(found)" }
      if step % 60 == 59 {
        let hash = world.collect()
        world.exchange = try Exchange(loading: world.rows)
        world.exchange.injector = BugInjector(bug)
        if world.exchange.stateHash != hash { return "\(place): rows give another state" }
      }
    }
    return nil
  }

  private func difference(_ world: inout World, _ naive: NaiveUsers) throws -> String? {
    if let broken = world.exchange.checkInvariants().first { return broken }
    world.collect()
    var users: [User] = []
    world.rows.scan(prefix: EngineRows.userPrefix) { key, value in
      if let user = try? EngineRows.decodeUser(key: key, value: value) {
        users.append(user)
      }
      return true
    }
    for (user, wanted) in zip(users, naive.users) where user != wanted {
      return "\(user), not \(wanted)"
    }
    if users.count != naive.users.count { return "\(users.count) persons" }
    var linked = 0
    world.rows.scan(prefix: RowKeys.of(RowKind.identityOwner)) { _, _ in
      linked += 1
      return true
    }
    if linked != naive.links.count { return "\(linked) linked identities" }
    for link in naive.links
    where world.rows.row(EngineRows.identityOwnerKey(link.identity))
      != EngineRows.row(link.owner)
    {
      return "another row for \(link)"
    }
    var sessions: [Session] = []
    world.rows.scan(prefix: EngineRows.sessionPrefix) { key, value in
      if let session = try? EngineRows.decodeSession(key: key, value: value) {
        sessions.append(session)
      }
      return true
    }
    let living = sessions.filter { $0.end > world.stamp }
    let wanted = naive.sessions.filter { $0.end > world.stamp }
    if living != wanted { return "sessions \(living), not \(wanted)" }
    if world.exchange.trailHead.number != naive.records {
      return "\(world.exchange.trailHead.number) records, not \(naive.records)"
    }
    return nil
  }

  @Test(arguments: seeds(1...30))
  func `the engine agrees with the naive engine on users`(seed: UInt64) throws {
    let found = try difference(seed, nil)
    #expect(found == nil, "\(found ?? "")")
  }

  @Test(arguments: [
    EngineBug.sessionSurvives, .stepReused, .proofKept, .recordSkips, .rolesIgnored,
  ])
  func `an injected bug makes the engines differ`(bug: EngineBug) throws {
    #expect(try (1...20).contains { try difference($0, bug) != nil }, "\(bug) was not seen")
  }
}
