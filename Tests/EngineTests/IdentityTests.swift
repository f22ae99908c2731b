// IdentityTests: the replicated rules for identities at an OpenID Connect provider.
//
// Not here: random command streams (UserOracleTests), the protocol (GatewayTests.OpenIDTests).

import Engine
import Schema
import Testing
import Wire

@testable import EngineSupport

struct IdentityTests {
  private static let identity = ShortHash(bits: 77)
  /// The customer from `UserTests.users`, who has a password and a second factor.
  private static let customer = UserID(4)
  /// The customer that `signUp` adds.
  private static let newcomer = UserID(5)

  /// Returns the sessions of three operators and the customer.
  private func setUp(_ world: inout World, signUp: UserPolicy.SignUp = .open) -> [KeyID] {
    world.begin(World.setUp(accounts: 1))
    let sessions = UserTests.users(&world)
    var policy = UserPolicy.standard
    policy.signUp = signUp
    world.run(.users(.setPolicy(policy)))
    return sessions
  }

  private func new(_ stamp: Int64) -> NewIdentity {
    NewIdentity(proof: IdentityProof(identity: Self.identity, startedAt: stamp), sealed: [1])
  }

  private func signUp(_ world: inout World, _ state: User.State = .active) -> Reply {
    let add = AddUser(
      owner: .newAccount, state: state, roles: [], level: 1, name: ShortHash(bits: 5),
      secrets: UserSecrets(key: [4]), profile: [])
    return world.run(.users(.identity(.signUp(add, new(world.stamp)))), key: .edge)
  }

  private func session(_ scope: SessionScope = .customer) -> OpenSession {
    OpenSession(
      user: Self.newcomer, proof: Proof(version: 1, factor: .password), scope: scope,
      token: ShortHash(bits: 7), device: [], subject: .none)
  }

  private func logIn(
    _ world: inout World, startedAt: Int64, as identity: ShortHash = identity,
    _ scope: SessionScope = .customer
  ) -> Rejection? {
    let proof = IdentityProof(identity: identity, startedAt: startedAt)
    return world.run(.users(.identity(.logIn(session(scope), proof))), key: .edge).rejection
  }

  private func link(_ world: inout World, _ user: UserID = customer, by key: KeyID)
    -> Rejection?
  {
    let command = Command.users(.identity(.link(user, new(world.stamp))))
    let proven = ProvenCommand(proof: UserTests.code(world.stamp), command: command)
    return world.run(key.isSession ? .proven(proven) : command, key: key).rejection
  }

  /// Reloads the exchange from its rows, and returns the owner of `identity` in them.
  private func owner(_ world: inout World, of identity: ShortHash = identity) throws -> UserID? {
    let hash = world.collect()
    world.exchange = try Exchange(loading: world.rows)
    let loaded = world.exchange.stateHash
    let summed = try Exchange.stateHash(of: world.rows)
    #expect(loaded == hash && summed == hash)
    let row = world.rows.row(EngineRows.identityOwnerKey(identity))
    return try row.map { try EngineRows.decodeIdentityOwner(value: $0).user }
  }

  @Test(arguments: UserPolicy.SignUp.allCases, [User.State.active, .pending])
  func `a sign-up follows the policy`(policy: UserPolicy.SignUp, state: User.State) throws {
    var world = World()
    _ = setUp(&world, signUp: policy)
    let isAllowed = policy == .open || policy == .approval && state == .pending
    let (reply, owner) = (signUp(&world, state), try owner(&world))
    #expect(reply.rejection == (isAllowed ? nil : .permissionMissing))
    #expect(owner == (isAllowed ? Self.newcomer : nil))
  }

  @Test func `each authentication opens one customer session, even after a restart`() throws {
    var world = World()
    _ = setUp(&world)
    _ = signUp(&world)
    let now = world.stamp
    var results = [
      world.run(.users(.openSession(session())), key: .edge).rejection,
      logIn(&world, startedAt: now, .operator),
      logIn(&world, startedAt: now, as: ShortHash(bits: 78)),
      logIn(&world, startedAt: now + User.day), logIn(&world, startedAt: now),
    ]
    _ = try owner(&world)
    results += [logIn(&world, startedAt: now), logIn(&world, startedAt: now + 1)]
    let expected: [Rejection?] = [
      .permissionMissing, .permissionMissing, .userUnknown, .proofOutdated, nil, .proofOutdated,
      nil,
    ]
    #expect(results == expected)
  }

  @Test func `only the customer's own session links an identity`() throws {
    var world = World()
    let sessions = setUp(&world)
    var results = [.admin, .edge, sessions[0]].map { link(&world, by: $0) }
    results += [
      link(&world, UserID(1), by: sessions[0]),
      world.run(.users(.identity(.link(Self.customer, new(0)))), key: sessions[3]).rejection,
      link(&world, by: sessions[3]), signUp(&world).rejection,
    ]
    let denied = [Rejection?](repeating: .permissionMissing, count: 4)
    #expect(results == denied + [.proofMissing, nil, .userExists])
    let owner = try owner(&world)
    #expect(owner == Self.customer)
  }

  @Test(arguments: [6, 8] as [Int64])
  func `a lock removes a recent link, and a password reset removes any`(days: Int64) throws {
    var world = World()
    let sessions = setUp(&world)
    _ = link(&world, by: sessions[3])
    world.stamp += days * User.day
    for state in [User.State.locked, .active] {
      world.run(.users(.setUser(SetUser(user: Self.customer, change: .state(state)))))
    }
    let afterLock = try owner(&world)
    #expect(afterLock == (days < 7 ? nil : Self.customer))
    let reset = SetCredentials(
      user: Self.customer, version: 2, change: .password(UserTests.secrets))
    world.run(.users(.setCredentials(reset)), key: .edge)
    let afterReset = try owner(&world)
    #expect(afterReset == nil)
  }

  @Test func `a customer without a password keeps the identity and the account until erasure`()
    throws
  {
    var world = World()
    _ = setUp(&world)
    _ = signUp(&world)
    for state in [User.State.locked, .closed] {
      world.run(.users(.setUser(SetUser(user: Self.newcomer, change: .state(state)))))
    }
    let closed = try owner(&world)
    let key = EngineRows.userKey(Self.newcomer)
    let user = try EngineRows.decodeUser(key: key, value: world.rows.row(key) ?? [])
    #expect(closed == Self.newcomer && user.account == World.account(1))
    world.run(.users(.eraseUser(Self.newcomer)))
    let erased = try owner(&world)
    let details = world.rows.row(EngineRows.identityDetailsKey(Self.newcomer))
    #expect(erased == nil && details == nil)
  }

  @Test func `secret rotation moves the hash and keeps the last use`() throws {
    var world = World()
    _ = setUp(&world)
    _ = signUp(&world)
    let (now, moved) = (world.stamp, ShortHash(bits: 78))
    _ = logIn(&world, startedAt: now)
    world.run(.users(.identity(.reseal([IdentityRehash(old: Self.identity, new: moved)]))))
    let owners = [try owner(&world), try owner(&world, of: moved)]
    let results = [now, now + 1].map { logIn(&world, startedAt: $0, as: moved) }
    #expect(owners == [nil, Self.newcomer] && results == [.proofOutdated, nil])
  }
}
