// FundsTests: permissions for customer funds commands, and a sample of each command and row for the
// codec and row tests.
//
// Not here: business rules (Scenarios/money-*.txt) and random streams (FundsOracleTests).

import Engine
import Schema
import Testing
import Wire

@testable import EngineSupport

@Suite struct FundsTests {
  static let network: Network = {
    var network = Network(asset: World.base, name: "BASE-1")
    (network.takesDeposits, network.takesWithdrawals, network.isDefault) = (true, true, true)
    (network.fee, network.withdrawalMin, network.withdrawalMax, network.step) = (2, 10, 5_000, 5)
    (network.autoApprovalMax, network.singleApprovalMax) = (100, 1_000)
    (network.confirmations, network.depositMin) = (3, 4)
    (network.creditMax, network.networkFeeMax) = (Amounts.amountMax, Amounts.amountMax)
    (network.addressPattern, network.tagPattern) = ("[a-z0-9]+", "[0-9]+")
    return network
  }()

  /// A network that makes its command as large as possible.
  private static let fullNetwork: Network = {
    var network = FundsTests.network
    let long = String(repeating: "x", count: Network.patternMax)
    network.name = String(repeating: "N", count: CommandCodec.Limit.network)
    network.sharedAddress = longest
    (network.addressPattern, network.tagPattern, network.needsTag) = (long, long, true)
    return network
  }()

  private static let longest = String(repeating: "a", count: CommandCodec.Limit.address)

  static func pay(
    _ account: AccountID, _ amount: Int64, to address: String = "home", _ id: String
  ) -> PayOut {
    PayOut(
      account: account, asset: World.base, amount: amount, network: network.name,
      address: address, tag: "", id: id)
  }

  static func report(
    _ transaction: String, _ amount: Int64, at address: String, seen confirmations: UInt32
  ) -> ReportDeposit {
    ReportDeposit(
      network: network.name, transaction: transaction, output: 1, address: address, tag: "",
      asset: World.base, amount: amount, confirmations: confirmations)
  }

  static func payee(_ account: AccountID, _ address: String, tag: String = "") -> AddPayee {
    AddPayee(
      account: account, asset: World.base, network: network.name, address: address, tag: tag,
      label: [1, 2])
  }

  /// One of each command, with maximum-size fields where size matters.
  static let everyCommand: [FundsCommand] = {
    var full = payee(World.account(0), longest, tag: longest)
    full.label = [UInt8](repeating: 1, count: Payee.labelMax)
    var gone = report(longest, .max, at: longest, seen: .max)
    (gone.tag, gone.isGone) = (longest, true)
    return [
      .setNetwork(network), .setNetwork(fullNetwork),
      .setAllowances([Allowance(asset: World.base, level: 3, amount: 7)]),
      .addAddresses(
        AddAddresses(
          network: fullNetwork.name,
          addresses: [String](repeating: longest, count: AddAddresses.countMax))),
      .addAddresses(AddAddresses(network: network.name, addresses: ["a"])),
      .takeAddress(World.account(0), network: network.name), .reportDeposit(gone),
      .reportDeposit(report("t", 5, at: "a", seen: 1)),
      .reportHolding(asset: World.quote, amount: 9), .addPayee(full),
      .removePayee(World.account(0), number: .max),
      .payOut(pay(World.account(1), 50, to: longest, String(repeating: "i", count: 64))),
      .claim(id: "w"), .release(id: "w", note: "why"),
    ]
  }()

  static let everyReply: [Reply] = [
    .withdrawal(
      WithdrawalResult(
        state: .sending, amount: .max, fee: 2, agreed: 1, needed: 2, isRepeated: true)),
    .payee(number: .max, usableFrom: 5), .stock(7),
    .address(DepositAddress(account: World.account(1), network: "N", address: "a", tag: "t")),
    .deposit(
      Deposit(
        id: "d", account: World.account(0), asset: World.base, amount: 3, network: "N",
        address: "a", tag: "t", transaction: "x", output: 4, confirmations: 5, needed: 6,
        state: .gone, seenAt: 7, updatedAt: 8)),
    .rejected(.claimedByOther),
  ]

  static let fullWithdrawal: Withdrawal = {
    var withdrawal = Withdrawal(
      id: "w", account: World.account(0), asset: World.base, amount: 2, fee: 1, network: "ETH",
      address: "0x1", state: .sending, note: "hash", requestedAt: 4, updatedAt: 5)
    (withdrawal.tag, withdrawal.transaction) = ("7", "0x2")
    (withdrawal.connector, withdrawal.approvers) = (UserID(8), [UserID(2), UserID(3)])
    (withdrawal.needed, withdrawal.isCounted) = (2, true)
    return withdrawal
  }()

  // MARK: A venue

  /// Creates customer `user` with a second factor, 100,000 BASE and a payee `home` that is usable
  /// immediately. Returns the account and session.
  static func open(_ world: inout World, user: UInt64) -> (AccountID, KeyID) {
    var policy = UserPolicy.standard
    policy.newAddressHours = 0
    world.run(.users(.setPolicy(policy)))
    world.run(.funds(.setNetwork(network)))
    world.run(.funds(.setAllowances([Allowance(asset: World.base, level: 1, amount: 3_000)])))
    let name = ShortHash(bits: UInt128(user) + 900)
    guard case .user(_, let account) = world.run(.users(UserTests.add(name, .newAccount)))
    else {
      Issue.record("no customer: \(world.lastReply)")
      return (.operator, .edge)
    }
    world.run(
      .deposit(
        ManualMovement(account: account, asset: World.base, amount: 100_000, id: "for-\(user)")))
    let session = login(&world, user, .customer)
    prove(&world, .funds(.addPayee(payee(account, "home"))), session)
    return (account, session)
  }

  static func login(_ world: inout World, _ user: UInt64, _ scope: SessionScope) -> KeyID {
    world.stamp += 60_000_000
    let open = OpenSession(
      user: UserID(user), proof: UserTests.code(world.stamp), scope: scope,
      token: ShortHash(bits: 7), device: [8], subject: ShortHash(bits: 9))
    guard case .key(let id) = world.run(.users(.openSession(open)), key: .edge) else {
      Issue.record("\(user) cannot log in: \(world.lastReply)")
      return .edge
    }
    return id
  }

  @discardableResult
  static func prove(_ world: inout World, _ command: Command, _ key: KeyID) -> Reply {
    world.stamp += 60_000_000
    let proof = UserTests.code(world.stamp)
    return world.run(.proven(ProvenCommand(proof: proof, command: command)), key: key)
  }

  /// Creates one row of every kind, in addition to those from `UserTests`.
  static func createRows(_ world: inout World) {
    let (account, session) = open(&world, user: 5)
    for command in [
      FundsCommand.addAddresses(AddAddresses(network: network.name, addresses: ["a1", "a2"])),
      .takeAddress(account, network: network.name),
      .reportDeposit(report("t1", 50, at: "a1", seen: 1)),
      .reportDeposit(report("t2", 50, at: "a1", seen: 3)),
      .reportDeposit(report("t2", 50, at: "a1", seen: 0)),
      .reportHolding(asset: World.base, amount: 9),
    ] {
      #expect(world.run(.funds(command)).rejection == nil, "\(command)")
    }
    let reply = prove(&world, .funds(.payOut(pay(account, 50, "first"))), session)
    #expect(reply.rejection == nil, "\(reply)")
  }

  // MARK: Tests

  /// Returns the indexes of the senders that may send a command, in this order: an admin, an
  /// operator with risk and treasury roles, a treasury operator, another customer, the affected
  /// customer, a connector and an account's API key.
  private func senders(of command: (AccountID) -> FundsCommand) -> [Int] {
    var world = World()
    world.begin()
    var keys = UserTests.users(&world)
    let (account, session) = Self.open(&world, user: 5)
    world.run(.users(UserTests.add(ShortHash(bits: 301), .none, .custody)))
    keys += [session, Self.login(&world, 6, .service), KeyID(1)]
    world.run(.funds(.addAddresses(AddAddresses(network: Self.network.name, addresses: ["a"]))))
    world.run(.funds(.takeAddress(account, network: Self.network.name)))
    Self.prove(&world, .funds(.payOut(Self.pay(account, 50, "old"))), session)
    world.run(.moveWithdrawal(MoveWithdrawal(account: account, id: "old", state: .approved)))
    return keys.indices.filter { place in
      let command = Command.funds(command(account))
      let reply =
        place < 5 ? Self.prove(&world, command, keys[place]) : world.run(command, key: keys[place])
      return reply.rejection == nil
    }
  }

  @Test func `an API key withdraws only if it is IP-restricted, and cannot add payees`() throws {
    var world = World()
    world.begin()
    let (account, _) = Self.open(&world, user: 1)
    let home = try #require(AddressRange("192.0.2.7/32"))
    for (place, terms) in [KeyTerms(label: "anywhere"), KeyTerms(addresses: [home])].enumerated() {
      let create = CreateKey(
        account: account, permissions: .withdraw, apiKey: "key-of-\(place)", sealedSecret: [1],
        terms: terms)
      guard case .key(let key) = world.run(.createKey(create)) else {
        Issue.record("no key: \(world.lastReply)")
        return
      }
      let reply = world.run(.funds(.payOut(Self.pay(account, 50, "w\(place)"))), key: key)
      #expect((reply == .rejected(.permissionMissing)) == (place == 0), "\(reply)")
      let payee = Command.funds(.addPayee(Self.payee(account, "thief")))
      #expect(world.run(payee, key: key) == .rejected(.permissionMissing))
    }
  }

  @Test func `each funding command requires its role, and customers access only their own funds`() {
    let name = Self.network.name
    #expect(senders { _ in .setNetwork(Self.network) } == [0])
    #expect(
      senders { _ in .setAllowances([Allowance(asset: World.base, level: 1, amount: 9)]) } == [0])
    #expect(
      senders { _ in .addAddresses(AddAddresses(network: name, addresses: ["b"])) } == [1, 2, 5])
    #expect(senders { .takeAddress($0, network: name) } == [1, 2, 4])
    #expect(senders { _ in .reportDeposit(Self.report("t", 50, at: "a", seen: 1)) } == [5])
    #expect(senders { _ in .reportHolding(asset: World.base, amount: 1) } == [5])
    #expect(senders { .addPayee(Self.payee($0, "b")) } == [4])
    #expect(senders { .payOut(Self.pay($0, 50, "w")) } == [4])
    #expect(senders { _ in .claim(id: "old") } == [5])
    // Releasing an unclaimed withdrawal does nothing, but still requires permission.
    #expect(senders { _ in .release(id: "old") } == [1, 2])
  }
}
