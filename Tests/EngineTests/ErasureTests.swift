// ErasureTests: erasing a person revokes their API keys and deletes the keys' labels and IP addresses.
//
// Not here: retention periods (RetentionTests).

import Engine
import Schema
import Testing
import Wire

@testable import EngineSupport

struct ErasureTests {
  private static let user = UserID(1)

  /// Returns a world with one closed customer, who has a labelled key and a sub-account.
  private func closedCustomer(version: UInt32 = Behaviour.newest, keepDays: UInt16 = 0) throws
    -> World
  {
    var world = World(version: version)
    world.begin(World.setUp(accounts: 1))
    var policy = UserPolicy.standard
    policy.retentionDays = keepDays
    world.run(.users(.setPolicy(policy)))
    world.run(.users(UserTests.add(ShortHash(bits: 1), .newAccount)))
    let terms = KeyTerms(
      label: "Ada's laptop", addresses: [try #require(AddressRange("192.0.2.7"))])
    world.run(
      .createKey(
        CreateKey(
          account: World.account(1), permissions: .trade, apiKey: "own", sealedSecret: [1],
          terms: terms)))
    var sub = CreateAccount(
      name: "sub", permissions: .trade, limits: .standard, apiKey: "sub", sealedSecret: [1])
    sub.parent = World.account(1)
    world.run(.createAccount(sub))
    world.run(.users(.setUser(SetUser(user: Self.user, change: .state(.closed)))))
    return world
  }

  /// Returns the names of the keys that are erased in the stored rows.
  private func erasedKeys(_ world: inout World) throws -> [String] {
    let hash = world.collect()
    let loaded = try Exchange(loading: world.rows)
    let loadedHash = loaded.stateHash
    #expect(loadedHash == hash)
    var names: [String] = []
    var id: UInt64 = 1
    while let key = loaded.key(KeyID(id)) {
      if key.revoked, key.terms == .plain, key.sealedSecret.isEmpty { names.append(key.apiKey) }
      id += 1
    }
    return names
  }

  @Test func `erasure covers the keys of the account and its sub-accounts`() throws {
    var world = try closedCustomer()
    #expect(try erasedKeys(&world) == [])
    world.run(.users(.eraseUser(Self.user)))
    #expect(try erasedKeys(&world) == ["own", "sub"])
  }

  @Test func `the end of the retention period erases keys`() throws {
    var world = try closedCustomer(keepDays: 1)
    world.stamp += 2 * User.day
    world.run(.users(UserTests.add(ShortHash(bits: 2), .newAccount)))
    #expect(try erasedKeys(&world) == ["own", "sub"])
  }

  @Test func `the upgrade erases the keys of previously erased users`() throws {
    var world = try closedCustomer(version: Behaviour.users)
    world.run(.users(.eraseUser(Self.user)))
    #expect(try erasedKeys(&world) == [])
    world.run(World.upgrade)
    #expect(try erasedKeys(&world) == ["own", "sub"])
  }

  @Test(arguments: [false, true])
  func `a restore erases keys at any behaviour version`(wasErased: Bool) throws {
    var world = try closedCustomer(version: Behaviour.users)
    if wasErased { world.run(.users(.eraseUser(Self.user))) }
    var events = EventBatch()
    let stamp = world.stamp
    events.begin(index: 1_000, stamp: stamp)
    let first = world.exchange.erase(again: Self.user, stamp: stamp, &events)
    let second = world.exchange.erase(again: Self.user, stamp: stamp, &events)
    #expect(first && !second)
    #expect(try erasedKeys(&world) == ["own", "sub"])
  }

  @Test func `a confirmed time step is encoded`() throws {
    var set = SetCredentials(user: Self.user, version: 1, change: .factor(UserTests.secrets))
    set.confirmedStep = 9
    let command = Command.users(.setCredentials(set))
    let header = CommandHeader(
      requestID: RequestID(0, 0, 0, 1), key: .edge, timestamp: 0, deadline: .max)
    #expect(CommandCodec.roundTrips(Request(header: header, command: command)))
  }
}
