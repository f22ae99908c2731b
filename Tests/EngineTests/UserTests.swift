// UserTests: approval permissions, and a sample of each user command and row for the codec and row tests.
//
// Not here: business rules (Scenarios/people-*.txt) and random streams (UserOracleTests).

import Engine
import Schema
import Testing
import Wire

@testable import EngineSupport

@Suite struct UserTests {
  static let secrets = UserSecrets(
    verifier: [1, 2], factor: [3], codes: (1...8).map { ShortHash(bits: $0) }, key: [4])
  static let admin = ShortHash(bits: 101)
  static let risk = ShortHash(bits: 102)
  static let treasury = ShortHash(bits: 103)

  static func add(
    _ name: ShortHash, _ owner: AddUser.Owner, _ roles: Roles = [],
    state: User.State = .active
  ) -> UserCommand {
    .addUser(
      AddUser(
        owner: owner, state: state, roles: roles, level: 1, name: name, secrets: secrets,
        profile: [5, 6]))
  }

  static func login(_ user: UInt64, _ stamp: Int64, version: UInt32 = 1) -> UserCommand {
    .openSession(
      OpenSession(
        user: UserID(user), proof: code(stamp, version: version),
        scope: user == 4 ? .customer : .operator, token: ShortHash(bits: 7), device: [8],
        subject: ShortHash(bits: 9)))
  }

  static func code(_ stamp: Int64, version: UInt32 = 1) -> Proof {
    Proof(version: version, factor: .step(stamp / 30_000_000))
  }

  /// Creates and logs in three operators (1 to 3) and a customer (4) who owns the first account.
  static func users(_ world: inout World) -> [KeyID] {
    world.run(.users(add(admin, .none, .admin)))
    world.run(.users(add(risk, .none, [.risk, .treasury])))
    world.run(.users(add(treasury, .none, .treasury)))
    world.run(.users(add(ShortHash(bits: 104), .account(World.account(0)))))
    world.stamp += 60_000_000
    let sessions = (1...4 as ClosedRange<UInt64>).map { user -> KeyID in
      guard case .key(let id) = world.run(.users(login(user, world.stamp)), key: .edge) else {
        Issue.record("\(user) cannot log in: \(world.lastReply)")
        return .edge
      }
      return id
    }
    world.stamp += 60_000_000
    return sessions
  }

  /// One of each command, with maximum-size fields where size matters.
  static let everyCommand: [UserCommand] =
    [
      .bookAttempt(BookAttempt(subject: ShortHash(bits: .max))),
      .bookAttempt(BookAttempt(session: KeyID(openedIn: 3))),
      add(admin, .none, .all), add(risk, .newAccount, state: .invited),
      add(treasury, .account(World.account(1)), state: .pending), login(1, World.start),
      .openSession(
        OpenSession(
          user: UserID(2), proof: Proof(version: .max, factor: .recovery(7)), scope: .service,
          token: .none, device: [UInt8](repeating: 1, count: AuditNote.sealedMax),
          subject: .none, replaced: KeyID(openedIn: 9))),
      .useSession, .endSessions(EndSessions(user: UserID(1), which: .all)),
      .endSessions(EndSessions(user: UserID(1), which: .one(KeyID(openedIn: 4)))),
      .endSessions(EndSessions(user: UserID(1), which: .allBut(KeyID(openedIn: 4)))),
      .setProfile(UserID(2), profile: [UInt8](repeating: 1, count: UserSecrets.profileMax)),
      .eraseUser(UserID(3)),
      .setPolicy(
        UserPolicy(
          signUp: .open, requiresFactor: true, requiresUsers: true, approvalsRequired: 2,
          newAddressHours: 168,
          retentionDays: .max, auditDays: .max, movementsMax: 1_000_000_000)),
      .note(AuditNote(subject: UserID(1), action: "profile.open", details: "a=1", sealed: [1])),
      .decide(Decide(proposal: .max, agrees: true)), .bookMail(admin), .noteMailed(.max),
      .setNotice(nil), .setNotice(notice), .setSecret(SecretName(.max)),
      .reseal(
        Reseal(
          keys: (1...64).map {
            Reseal.Key(
              id: KeyID($0),
              sealedSecret: [UInt8](repeating: 1, count: CommandCodec.Limit.sealedSecret))
          },
          logins: (1...64).map {
            Reseal.Login(user: UserID($0), version: 1, name: admin, secrets: fullSecrets)
          })),
    ] + credentials + changes

  private static let fullSecrets = UserSecrets(
    verifier: [UInt8](repeating: 1, count: UserSecrets.verifierMax),
    factor: [UInt8](repeating: 1, count: UserSecrets.factorMax), codes: secrets.codes,
    key: [UInt8](repeating: 1, count: UserSecrets.keyMax))

  private static let notice = VenueNotice(
    text: String(repeating: "a", count: VenueNotice.textMax), begins: 1, ends: .max, stops: true)

  private static let credentials = [
    SetCredentials.Change.password(secrets), .factor(secrets), .codes(secrets),
    .name(admin, profile: [1], before: [2]),
  ].map {
    UserCommand.setCredentials(SetCredentials(user: UserID(1), version: 2, change: $0))
  }

  private static let changes = [
    SetUser.Change.state(.locked), .roles(.support), .level(3, ends: 30_000),
    .heldUntil(.max),
    .isWatched(true), .factorEnds(true),
  ].map { UserCommand.setUser(SetUser(user: UserID(1), change: $0, note: "why")) }

  /// Creates one row of every kind.
  static func createRows(_ world: inout World) {
    let sessions = users(&world)
    world.run(.users(.bookAttempt(BookAttempt(subject: admin))), key: .edge)
    world.run(.users(.setNotice(notice)))
    var policy = UserPolicy.standard
    policy.approvalsRequired = 1
    world.run(.users(.setPolicy(policy)))
    let deposit = Command.deposit(
      ManualMovement(account: World.account(0), asset: World.base, amount: 5, id: "proposed"))
    let proven = ProvenCommand(proof: code(world.stamp), command: deposit)
    if case .proposed = world.run(.proven(proven), key: sessions[1]) { return }
    Issue.record("no proposal: \(world.lastReply)")
  }

  /// Proposes a deposit that two other operators approve. It is then booked as if the proposer had
  /// sent it at that moment.
  private func deposit(_ bug: EngineBug?) -> [Reply] {
    var world = World()
    world.begin()
    let sessions = Self.users(&world)
    var policy = UserPolicy.standard
    policy.approvalsRequired = 2
    world.run(.users(.setPolicy(policy)))
    world.exchange.injector = BugInjector(bug)
    func proven(_ command: Command, _ user: Int) -> Reply {
      world.stamp += 60_000_000
      let command = ProvenCommand(proof: Self.code(world.stamp), command: command)
      return world.run(.proven(command), key: sessions[user - 1])
    }
    let funds = ManualMovement(account: World.account(1), asset: World.base, amount: 5, id: "p")
    var replies = [proven(.deposit(funds), 2)]
    guard case .proposed(let number) = replies[0] else { return replies }
    let yes = Command.users(.decide(Decide(proposal: number, agrees: true)))
    for user in [2, 3, 3, 4, 1, 1] { replies.append(proven(yes, user)) }
    return replies
  }

  @Test func `a command that needs three operators needs three different ones`() {
    let replies = deposit(nil)
    #expect(replies.count == 7)
    #expect(replies[1] == .rejected(.roleMissing), "the proposer agrees")
    #expect(replies[2] == .done)
    #expect(replies[3] == .rejected(.roleMissing), "the same again")
    #expect(replies[4] == .rejected(.roleMissing), "a customer")
    #expect(replies[5] == .funds(free: 1_000_000_005, repeated: false))
    #expect(replies[6] == .rejected(.proposalUnknown))
    for bug in [EngineBug.approvalSkipped, .approvalTwice] { #expect(deposit(bug) != replies) }
  }

  @Test func `a locked account cannot place orders`() {
    for bug in [nil, EngineBug.lockIgnored] {
      var world = World()
      world.begin()
      _ = Self.users(&world)
      // A lock revokes younger keys.
      world.stamp += 8 * 86_400_000_000
      world.run(.users(.setUser(SetUser(user: UserID(4), change: .state(.locked)))))
      world.exchange.injector = BugInjector(bug)
      let reply = world.run(World.limit(0, .buy, 100, at: 10_000, id: "a"))
      #expect((reply == .rejected(.userStateRefused)) == (bug == nil), "\(reply)")
    }
  }

  @Test func `secret rotation re-encrypts values, except those that changed in the meantime`() {
    var world = World()
    world.begin()
    _ = Self.users(&world)
    func login(_ user: UInt64, _ version: UInt32, _ name: ShortHash) -> Reseal.Login {
      var secrets = Self.secrets
      secrets.key = [7]
      return Reseal.Login(
        user: UserID(user), version: version, name: name, secrets: secrets)
    }
    let moved = ShortHash(bits: 201)
    let keys = [Reseal.Key(id: KeyID(1), sealedSecret: [9])]
    let logins = [login(1, 1, moved), login(2, 2, ShortHash(bits: 202)), login(3, 1, moved)]
    #expect(world.run(.users(.reseal(Reseal(keys: keys, logins: logins)))) == .done)
    var names: [UserID: ShortHash] = [:]
    var sealed: [[UInt8]] = []
    for event in world.lastEvents {
      if case .users(.userChanged(let user)) = event { names[user.id] = user.name }
      if case .keyChanged(let key) = event { sealed.append(key.sealedSecret) }
    }
    // The second user has changed since, and the third would take the first user's name.
    #expect(names == [UserID(1): moved] && sealed == [[9]])
    #expect(world.run(.users(.reseal(Reseal())), key: .edge) == .rejected(.permissionMissing))
  }

  @Test func `values encrypted with an outdated secret are rejected`() {
    for (name, isRejected) in [(4, true), (5, false)] as [(UInt8, Bool)] {
      var world = World()
      world.begin()
      _ = Self.users(&world)
      world.run(.users(.setSecret(SecretName(5))))
      var key = KeyTermsTests.create(.plain)
      key.sealedSecret = [2, 0, 0, 0, name, 1]
      var add = AddUser(
        owner: .none, state: .invited, roles: .risk, level: 0, name: ShortHash(bits: 99),
        secrets: UserSecrets(key: [1]), profile: [])
      add.secret = SecretName(UInt32(name))
      let set = SetCredentials(
        user: UserID(1), version: 1, secret: add.secret, change: .codes(Self.secrets))
      for command in [
        Command.createKey(key), .users(.addUser(add)), .users(.setCredentials(set)),
      ] {
        let reply = world.run(command)
        #expect((reply == .rejected(.secretOutdated)) == isRejected, "\(command): \(reply)")
      }
    }
  }

  @Test func `the sixth login attempt is delayed on every node`() {
    for bug in [nil, EngineBug.waitIgnored] {
      var world = World()
      world.begin()
      world.exchange.injector = BugInjector(bug)
      let replies = (1...6).map { _ in
        world.run(.users(.bookAttempt(BookAttempt(subject: Self.admin))), key: .edge)
      }
      #expect(replies.prefix(5).allSatisfy { $0 == .wait(until: 0) })
      #expect((replies[5] == .wait(until: world.stamp + 60_000_000)) == (bug == nil))
    }
  }

  @Test func `each audit record's hash covers the previous record`() throws {
    var world = World()
    world.begin()
    _ = Self.users(&world)
    var hash = [UInt8](repeating: 0, count: 32)
    var number: UInt64 = 0
    for step in 0..<5 {
      world.run(.setSymbolStatus(SetSymbolStatus(symbol: World.first, status: .halt)))
      for case .users(.recorded(let record)) in world.lastEvents {
        if step > 0 {
          #expect(record.number == number + 1)
          #expect(record.hash == SHA256.of(hash + AuditCodec.body(record)))
        }
        (number, hash) = (record.number, record.hash)
        #expect(try AuditCodec.decode(AuditCodec.encode(record)) == record)
      }
    }
    #expect(world.exchange.trailHead.hash == hash && world.exchange.trailHead.number == number)
  }
}
