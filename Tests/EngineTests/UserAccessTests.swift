// UserAccessTests: access that a single operator, a lost second factor or a mistaken invitation
// must not grant.
//
// Not here: random streams (UserOracleTests) and the admin API (GatewayTests).

import Engine
import Schema
import Testing
import Wire

@testable import EngineSupport

@Suite final class UserAccessTests {
  private var world: World
  /// The sessions of an admin, an operator with risk and treasury roles, a treasury operator and
  /// the owner of the first account.
  private let sessions: [KeyID]

  init() {
    var world = World()
    world.begin()
    sessions = UserTests.users(&world)
    self.world = world
  }

  private func prove(_ command: Command, _ key: KeyID) -> Reply {
    world.stamp += 60_000_000
    let proof = UserTests.code(world.stamp)
    return world.run(.proven(ProvenCommand(proof: proof, command: command)), key: key)
  }

  private static func set(_ user: UInt64, _ change: SetUser.Change) -> Command {
    .users(.setUser(SetUser(user: UserID(user), change: change)))
  }

  private static func invite(_ name: UInt128, to account: AccountID) -> Command {
    .users(
      .addUser(
        AddUser(
          owner: .account(account), state: .invited, roles: [], level: 0,
          name: ShortHash(bits: name), secrets: UserSecrets(key: [4]), profile: [5])))
  }

  private func setPolicy(requiresUsers: Bool = false) {
    var policy = UserPolicy.standard
    policy.approvalsRequired = 1
    policy.requiresUsers = requiresUsers
    #expect(world.run(.users(.setPolicy(policy))) == .done)
  }

  @Test func `assigning an owner to an existing account requires an admin, a code and an approval`()
  {
    setPolicy()
    let invitation = Self.invite(201, to: World.account(1))
    #expect(world.run(invitation, key: sessions[1]) == .rejected(.roleMissing))
    #expect(world.run(invitation, key: sessions[0]) == .rejected(.proofMissing))
    let reply = prove(invitation, sessions[0])
    guard case .proposed = reply else {
      Issue.record("\(reply)")
      return
    }
  }

  @Test func `a code sent with a link is consumed`() {
    let set = SetCredentials(
      user: UserID(4), version: 1, change: .password(UserTests.secrets))
    let proof = UserTests.code(world.stamp)
    let command = ProvenCommand(proof: proof, command: .users(.setCredentials(set)))
    #expect(world.run(.proven(command), key: .edge) == .done)
    let login = Command.users(UserTests.login(4, world.stamp, version: 2))
    #expect(world.run(login, key: .edge) == .rejected(.proofUsed))
  }

  @Test func `a password change does not restore an expired second factor`() {
    #expect(world.run(Self.set(4, .factorEnds(true))) == .done)
    world.stamp += 25 * 3_600_000_000
    let set = SetCredentials(
      user: UserID(4), version: 1, change: .password(UserTests.secrets))
    #expect(world.run(.users(.setCredentials(set)), key: .edge) == .done)
    let login = OpenSession(
      user: UserID(4), proof: Proof(version: 2, factor: .password), scope: .customer,
      token: ShortHash(bits: 7), device: [8], subject: ShortHash(bits: 9))
    #expect(world.run(.users(.openSession(login)), key: .edge).rejection == nil)
  }

  @Test func `closing a mistaken invitation keeps the account's keys and allows another owner`()
    throws
  {
    let account = World.account(1)
    #expect(world.run(Self.invite(201, to: account)) == .user(UserID(5), account))
    #expect(world.run(Self.invite(202, to: account)) == .rejected(.userExists))
    #expect(world.run(Self.set(5, .state(.closed))) == .done)
    #expect(world.run(World.limit(1, .buy, 100, at: 10_000, id: "a")).rejection == nil)
    #expect(world.run(Self.invite(202, to: account)) == .user(UserID(6), account))
    #expect(world.run(.users(.eraseUser(UserID(5)))) == .done)
    #expect(world.run(World.limit(1, .buy, 100, at: 10_000, id: "b")).rejection == nil)
    #expect(world.exchange.checkInvariants().isEmpty)
    let hash = world.collect()
    let twin = try Exchange(loading: world.rows)
    #expect(twin.stateHash == hash)
  }

  @Test func `only admins lock operators, and closing a user requires a code`() {
    for state in [User.State.locked, .closed] {
      #expect(prove(Self.set(1, .state(state)), sessions[1]) == .rejected(.roleMissing))
    }
    #expect(world.run(Self.set(4, .state(.closed)), key: sessions[1]) == .rejected(.proofMissing))
    #expect(prove(Self.set(4, .state(.closed)), sessions[1]) == .done)
    #expect(world.run(Self.set(2, .state(.locked)), key: sessions[0]) == .done)
  }

  @Test func `the admin token can invite an admin when too few approvers are left`() {
    setPolicy(requiresUsers: true)
    let invitation = Command.users(
      UserTests.add(ShortHash(bits: 201), .none, .admin, state: .invited))
    #expect(world.run(invitation) == .rejected(.roleMissing))
    #expect(world.run(Self.set(2, .state(.locked)), key: sessions[0]) == .done)
    #expect(world.run(invitation) == .rejected(.roleMissing))
    #expect(prove(Self.set(3, .state(.locked)), sessions[0]) == .done)
    #expect(world.run(invitation) == .user(UserID(5), .operator))
  }

  @Test func `raising the behaviour version cannot be wrapped in a proof`() {
    let raise = World.upgrade
    let proven = ProvenCommand(proof: UserTests.code(world.stamp), command: raise)
    for (command, isRead) in [(raise, true), (.proven(proven), false)] {
      let header = CommandHeader(
        requestID: RequestID(0, 0, 0, 1), key: sessions[0], timestamp: 0, deadline: .max)
      #expect(CommandCodec.roundTrips(Request(header: header, command: command)) == isRead)
    }
  }

  @Test func `the audit log identifies API keys by their prefix`() {
    let key = "0123456789abcdef"
    let create = CreateKey(
      account: World.account(1), permissions: .trade, apiKey: key, sealedSecret: [1])
    for command in [Command.createKey(create), .revokeKey(RevokeKey(apiKey: key))] {
      #expect(world.run(command).rejection == nil)
      let details = world.lastEvents.compactMap { event -> String? in
        guard case .users(.recorded(let record)) = event else { return nil }
        return record.note.details
      }
      #expect(details.count == 1 && details[0].contains("key=01234567..."), "\(details)")
      #expect(!details.joined().contains("012345678"), "\(details)")
    }
  }
}
