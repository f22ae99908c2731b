// PasskeyTests: the replicated rules for passkeys, alone and together with the other second factors.
//
// Not here: challenges and signatures (GatewayTests.PasskeyTests).

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

struct PasskeyTests {
  private static let id = UserID(4)
  private static let hour: Int64 = 3_600_000_000

  /// The customer from `UserTests.users`, who starts with an authenticator app, and a model of their factors.
  private struct Customer: ~Copyable {
    var world = World()
    var session: KeyID
    var secrets = UserTests.secrets
    var passkeys: [UInt32] = []
    var uses: UInt64 = 0
    let operatorSession: KeyID

    init() {
      world.begin(World.setUp(accounts: 1))
      let sessions = UserTests.users(&world)
      (operatorSession, session) = (sessions[0], sessions[3])
    }

    /// Returns the user after reloading the exchange from its rows.
    mutating func reloaded() throws -> User {
      let hash = world.collect()
      world.exchange = try Exchange(loading: world.rows)
      let (loaded, summed) = (world.exchange.stateHash, try Exchange.stateHash(of: world.rows))
      #expect(loaded == hash && summed == hash)
      let list = try world.rows.row(EngineRows.passkeyListKey(id)).map {
        try EngineRows.decodePasskeyList(value: $0)
      }
      let expected = passkeys
      #expect(list?.entries.map(\.number) ?? [] == expected)
      let key = EngineRows.userKey(id)
      let user = try EngineRows.decodeUser(key: key, value: world.rows.row(key) ?? [])
      let stored = (1...user.version).filter {
        world.rows.row(EngineRows.passkeyKey(id, $0)) != nil
      }
      #expect(stored == expected)
      return user
    }

    /// Returns a proof that has not been used.
    mutating func proof() throws -> Proof {
      let user = try reloaded()
      world.stamp += 60_000_000
      guard user.needsCode(at: world.stamp) else {
        return Proof(version: user.version, factor: .password)
      }
      guard let number = passkeys.last else {
        return UserTests.code(world.stamp, version: user.version)
      }
      uses += 1
      return Proof(
        version: user.version,
        factor: .passkey(PasskeyProof(number: number, uses: uses - 1, signCount: 0)))
    }

    mutating func logIn(_ proof: Proof) -> Rejection? {
      let open = OpenSession(
        user: id, proof: proof, scope: .customer, token: .none, device: [], subject: .none)
      let reply = world.run(.users(.openSession(open)), key: .edge)
      if case .key(let new) = reply { session = new }
      return reply.rejection
    }

    mutating func send(_ change: SetCredentials.Change, _ proof: Proof, as key: KeyID? = nil)
      -> Rejection?
    {
      let set = SetCredentials(user: id, version: proof.version, change: change)
      let proven = ProvenCommand(proof: proof, command: .users(.setCredentials(set)))
      return world.run(.proven(proven), key: key ?? session).rejection
    }

    @discardableResult
    mutating func addPasskey(as key: KeyID? = nil) throws -> Rejection? {
      let user = try reloaded()
      let isFirst = !user.needsCode(at: world.stamp)
      var new = secrets
      if isFirst { (new.factor, new.codes) = ([], UserTests.secrets.codes) }
      let change = SetCredentials.Change.addPasskey(
        new, NewPasskey(isFirstFactor: isFirst, signCount: 0, sealed: [1]))
      if let rejection = send(change, Proof(version: user.version, factor: .password), as: key) {
        return rejection
      }
      if isFirst { (passkeys, uses) = ([], 0) }
      secrets = new
      passkeys.append(user.version + 1)
      return nil
    }

    mutating func removePasskey() throws -> Rejection? {
      let proof = try proof()
      let number = passkeys.removeFirst()
      if passkeys.isEmpty { uses = 0 }
      if passkeys.isEmpty, secrets.factor.isEmpty { secrets.codes = [] }
      return send(.removePasskey(secrets, number: number), proof)
    }

    mutating func setApp(_ isOn: Bool, _ given: Proof? = nil) throws -> Rejection? {
      let proof = try given ?? proof()
      if proof.factor == .password { (passkeys, uses) = ([], 0) }
      secrets.factor = isOn ? [3] : []
      secrets.codes = isOn || !passkeys.isEmpty ? UserTests.secrets.codes : []
      return send(.factor(secrets), proof)
    }

    mutating func setPassword() throws -> Rejection? {
      let proof = try proof()
      if proof.factor == .password {
        (passkeys, uses, secrets.factor, secrets.codes) = ([], 0, [], [])
      }
      return send(.password(secrets), proof)
    }

    /// Has operators declare the factors lost, and waits until they expire.
    mutating func loseFactors() -> Rejection? {
      let rejection = world.run(.users(.setUser(SetUser(user: id, change: .factorEnds(true)))))
        .rejection
      world.stamp += 25 * hour
      return rejection
    }
  }

  @Test func `a passkey records user verification, and keeps it`() throws {
    var customer = Customer()
    try customer.addPasskey()
    try customer.addPasskey()
    func logIn(isVerified: Bool) throws -> Rejection? {
      var signed = PasskeyProof(number: customer.passkeys[1], uses: customer.uses, signCount: 0)
      signed.isUserVerified = isVerified
      let proof = Proof(version: try customer.reloaded().version, factor: .passkey(signed))
      let rejection = customer.logIn(proof)
      if rejection == nil { customer.uses += 1 }
      return rejection
    }
    for (isVerified, isRecorded) in [(false, false), (true, true), (false, true)] {
      let rejection = try logIn(isVerified: isVerified)
      _ = try customer.reloaded()
      let row = customer.world.rows.row(EngineRows.passkeyListKey(Self.id)) ?? []
      let flags = try EngineRows.decodePasskeyList(value: row).entries.map(\.verifiesUser)
      #expect(rejection == nil && flags == [false, isRecorded])
    }
  }

  @Test func `a proof works once, and not with a removed passkey`() throws {
    var customer = Customer()
    try customer.addPasskey()
    let proof = try customer.proof()
    let results = [customer.logIn(proof), customer.logIn(proof)]
    #expect(results == [nil, .proofUsed])
    try customer.addPasskey()
    let removed = customer.passkeys[0]
    _ = try customer.removePasskey()
    var stale = try customer.proof()
    stale.factor = .passkey(PasskeyProof(number: removed, uses: customer.uses - 1, signCount: 0))
    let rejection = customer.logIn(stale)
    #expect(rejection == .proofOutdated)
  }

  @Test
  func `only the user's session adds a passkey, which holds withdrawals and ends other sessions`()
    throws
  {
    var customer = Customer()
    let other = customer.session
    _ = customer.logIn(try customer.proof())
    let byOthers = [
      try customer.addPasskey(as: .edge), try customer.addPasskey(as: customer.operatorSession),
    ]
    #expect(byOthers == [.permissionMissing, .roleMissing])
    try customer.addPasskey()
    let (user, stamp) = (try customer.reloaded(), customer.world.stamp)
    #expect(user.heldUntil > stamp + 23 * Self.hour)
    let rejection = customer.world.run(.users(.useSession), key: other).rejection
    #expect(rejection == .sessionUnknown)
  }

  @Test func `a user has at most ten passkeys`() throws {
    var customer = Customer()
    let results = try (0...PasskeyList.countMax).map { _ in try customer.addPasskey() }
    #expect(results == Array(repeating: nil, count: PasskeyList.countMax) + [.limitReached])
  }

  @Test func `a recovery code that removes the app stays used while a passkey remains`() throws {
    var customer = Customer()
    try customer.addPasskey()
    let rejection = try customer.setApp(false, Proof(version: 2, factor: .recovery(0)))
    let user = try customer.reloaded()
    #expect(rejection == nil && user.hasFactor && user.codesLeft == 0xFE)
  }

  @Test func `lost passkeys stay lost when their reset is cancelled or repeated too late`() throws {
    var customer = Customer()
    try customer.addPasskey()
    _ = customer.loseFactors()
    let rejections = [false, true].map {
      customer.world.run(.users(.setUser(SetUser(user: Self.id, change: .factorEnds($0)))))
        .rejection
    }
    let (user, stamp) = (try customer.reloaded(), customer.world.stamp)
    #expect(rejections == [.userStateRefused, nil] && !user.needsCode(at: stamp))
  }

  @Test func `erasure removes the passkeys`() throws {
    var customer = Customer()
    try customer.addPasskey()
    var events = EventBatch()
    _ = customer.world.exchange.erase(again: Self.id, stamp: customer.world.stamp, &events)
    customer.passkeys = []
    let user = try customer.reloaded()
    #expect(user.state == .erased)
  }

  @Test(arguments: 1...8 as ClosedRange<UInt64>)
  func `any sequence of changes keeps the factors, rows and state hash consistent`(seed: UInt64)
    throws
  {
    var customer = Customer()
    var random = SeededRandom(seed)
    for _ in 0..<60 {
      let login = customer.logIn(try customer.proof())
      let isProtected = try customer.reloaded().needsCode(at: customer.world.stamp)
      var rejection: Rejection?
      switch Int.random(in: 0..<8, using: &random) {
      case 0...1 where customer.passkeys.count < PasskeyList.countMax:
        rejection = try customer.addPasskey()
      case 2...3 where isProtected && !customer.passkeys.isEmpty:
        rejection = try customer.removePasskey()
      case 4: rejection = try customer.setApp(true)
      case 5: rejection = try customer.setApp(false)
      case 6 where isProtected: rejection = customer.loseFactors()
      default: rejection = try customer.setPassword()
      }
      let user = try customer.reloaded()
      let hasFactor = !customer.passkeys.isEmpty || !customer.secrets.factor.isEmpty
      try #require(login == nil && rejection == nil)
      #expect(user.hasFactor == hasFactor && (user.codesLeft != 0) == hasFactor)
    }
  }
}
