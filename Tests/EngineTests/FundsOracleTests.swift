// FundsOracleTests: compares random withdrawals, reviews and deposits with the naive engine, and
// checks that injected bugs are detected.
//
// Not here: permissions (FundsTests) and users (UserOracleTests).

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

/// Generates mostly valid funds commands and their senders.
struct RandomFundsCommands {
  var random: SeededRandom
  private var names = 0

  init(seed: UInt64) { random = SeededRandom(test: seed) }

  private mutating func one<Value>(_ values: [Value]) -> Value {
    values[Int(random.pick(0...Int64(values.count - 1)))]
  }

  private mutating func network() -> Network {
    var network = FundsTests.network
    network.takesDeposits = random.chance(85)
    network.takesWithdrawals = random.chance(90)
    network.fee = random.pick(0...3)
    (network.autoApprovalMax, network.singleApprovalMax) = (
      random.pick(0...200), random.pick(0...1_500)
    )
    network.confirmations = UInt16(random.pick(1...4))
    return network
  }

  private mutating func pay(_ naive: NaiveFunds) -> PayOut {
    let customer = one(naive.customers)
    if random.chance(8), let old = naive.withdrawals.last {
      var again = FundsTests.pay(old.account, old.amount + old.fee, to: old.address, old.id)
      if random.chance(30) { again.amount += 5 }
      return again
    }
    names += 1
    let most: Int64 = random.chance(10) ? 6_000 : random.chance(50) ? 100 : 900
    let amount = random.chance(90) ? random.pick(1...most / 5) * 5 : random.pick(1...most)
    return FundsTests.pay(customer.account, amount, to: address(), "w\(names)")
  }

  private mutating func address() -> String { "p\(random.pick(1...4))" }

  /// Returns another spelling of a hexadecimal id. Any other id in another case is a different transaction.
  private mutating func respell(_ id: String) -> String {
    let plain = String(id.lowercased().trimmingPrefix("0x"))
    let prefix = plain.hasPrefix("t") ? "" : one(["", "0x", "0X"])
    return prefix
      + one([plain, plain.uppercased(), plain.prefix(1).uppercased() + plain.dropFirst()])
  }

  private mutating func report(_ naive: NaiveFunds) -> ReportDeposit {
    let owned = naive.addresses.map(\.address) + ["a9"]
    if random.chance(70), let last = naive.deposits.last {
      let old = random.chance(70) ? last : one(naive.deposits)
      var again = FundsTests.report(
        random.chance(30) ? respell(old.transaction) : old.transaction, old.amount, at: old.address,
        seen: random.chance(60) ? old.confirmations + 1 : old.confirmations)
      if random.chance(5) { again.confirmations = 0 }
      again.isGone = random.chance(10)
      if random.chance(5) { again.amount += 1 }
      return again
    }
    names += 1
    return FundsTests.report(
      "\(one(["t", "ab"]))\(names)",
      random.chance(20) ? random.pick(1...5) : random.pick(10...2_000),
      at: one(owned), seen: UInt32(random.pick(0...3)))
  }

  private mutating func change(_ customer: NaiveFunds.Customer, _ stamp: Int64) -> Command {
    let change: SetUser.Change
    switch random.pick(0...5) {
    case 0: change = .state(.locked)
    case 1...2: change = .state(.active)
    case 3:
      let ends = random.chance(50) ? UInt16(stamp / User.day + random.pick(1...2)) : 0
      change = .level(UInt8(random.pick(0...2)), ends: ends)
    case 4: change = .isWatched(random.chance(50))
    default: change = .heldUntil(stamp + random.pick(0...20) * NaiveFunds.hour)
    }
    return .users(.setUser(SetUser(user: customer.user, change: change)))
  }

  /// Returns a state change for a current or past withdrawal, and a permitted sender. Sender 0 is
  /// the admin token.
  private mutating func step(_ naive: NaiveFunds) -> (Command, UInt64) {
    let open = naive.withdrawals.filter { $0.state.isOpen }
    guard let old = open.isEmpty ? naive.withdrawals.last : one(open) else {
      return (.funds(.claim(id: "none")), 4)
    }
    func move(_ state: WithdrawalState, _ note: String = "") -> Command {
      .moveWithdrawal(MoveWithdrawal(account: .operator, id: old.id, state: state, note: note))
    }
    if random.chance(8) {
      return (move(one(WithdrawalState.allCases.filter { $0 != .sending })), 0)
    }
    let connector =
      old.connector == .nobody || random.chance(15)
      ? UInt64(random.pick(4...5)) : old.connector.value
    switch old.state {
    case .requested:
      if random.chance(75) { return (move(.approved), UInt64(random.pick(2...3))) }
      return (move(random.chance(50) ? .rejected : .cancelled), 1)
    case .approved: return (.funds(.claim(id: old.id)), connector)
    case .sending:
      if random.chance(10) { return (.funds(.release(id: old.id)), 2) }
      let note = random.chance(70) ? "tx\(old.id)" : ""
      return (random.chance(80) ? move(.sent, note) : move(.failed), connector)
    default:
      if random.chance(25) { return (move(.sent, one(["", "tx\(old.id)", "other"])), connector) }
      return (random.chance(85) ? move(.confirmed) : move(.failed), connector)
    }
  }

  /// Returns the next command and its sender's user id, or 0 for the admin token.
  mutating func next(_ naive: NaiveFunds, _ stamp: Int64) -> (Command, UInt64) {
    let customer = one(naive.customers)
    // The naive engine has no holds, which the end of a wait on a closed network would start.
    let isOpen = naive.networks.allSatisfy(\.takesDeposits)
    if isOpen, random.chance(3) {
      return (IdentityCheckTests.require(deposits: UInt8(random.pick(0...2))), 0)
    }
    switch random.pick(0...99) {
    case 0...2: return (.funds(.setNetwork(network())), 0)
    case 3...4:
      let level = UInt8(random.pick(0...2))
      let amount = random.chance(15) ? 0 : random.pick(500...5_000)
      return (
        .funds(.setAllowances([Allowance(asset: World.base, level: level, amount: amount)])), 0
      )
    case 5...9 where isOpen || naive.depositLevel == 0: return (change(customer, stamp), 0)
    case 10...16:
      return (
        .funds(.addPayee(FundsTests.payee(customer.account, address()))), customer.user.value
      )
    case 17...18:
      let number = naive.payees.last?.number ?? 1
      return (.funds(.removePayee(customer.account, number: number)), customer.user.value)
    case 19...21:
      let add = AddAddresses(
        network: FundsTests.network.name, addresses: ["a\(random.pick(1...8))"])
      return (.funds(.addAddresses(add)), 4)
    case 22...24:
      return (
        .funds(.takeAddress(customer.account, network: FundsTests.network.name)),
        customer.user.value
      )
    case 25...44: return (.funds(.reportDeposit(report(naive))), 4)
    case 45...47:
      let id = naive.reversals.first { !$0.isCleared }?.id ?? "none"
      return (.funds(.clearReversal(id: id)), 2)
    case 48...66:
      let pay = pay(naive)
      let user = naive.customers.first { $0.account == pay.account }?.user.value ?? 0
      return (.funds(.payOut(pay)), user)
    default: return step(naive)
    }
  }
}

@Suite struct FundsOracleTests {
  /// Sets up three operators (1 to 3), two connectors (4, 5) and two customers (6, 7) in both
  /// engines.
  private func begin(_ world: inout World) -> NaiveFunds {
    world.begin(World.setUp(accounts: 1))
    let roles: [Roles] = [.admin, [.risk, .treasury], .treasury, .custody, .custody]
    for (place, roles) in roles.enumerated() {
      world.run(.users(UserTests.add(ShortHash(bits: UInt128(place) + 1), .none, roles)))
    }
    var customers: [NaiveFunds.Customer] = []
    for name in 6...7 as ClosedRange<UInt128> {
      guard
        case .user(let user, let account) = world.run(
          .users(UserTests.add(ShortHash(bits: name), .newAccount)))
      else { continue }
      var customer = NaiveFunds.Customer(user: user, account: account)
      customer.free[World.base] = 20_000
      customers.append(customer)
      world.run(
        .deposit(
          ManualMovement(account: account, asset: World.base, amount: 20_000, id: "d\(name)")))
    }
    var naive = NaiveFunds(customers)
    for command in [
      Command.funds(.setNetwork(FundsTests.network)),
      .funds(.setAllowances([Allowance(asset: World.base, level: 1, amount: 3_000)])),
    ] {
      world.run(command)
      _ = naive.apply(command, by: .nobody, world.stamp, record: 0)
    }
    return naive
  }

  /// Runs both engines and returns the first difference.
  private func difference(_ seed: UInt64, _ bug: EngineBug?, steps: Int = 600) throws -> String? {
    var world = World()
    var naive = begin(&world)
    world.exchange.injector = BugInjector(bug)
    var commands = RandomFundsCommands(seed: seed)
    for step in 0..<steps {
      world.stamp += commands.random.pick(0...1_800) * 1_000_000
      if commands.random.chance(3) {
        world.stamp += commands.random.pick(0...26) * NaiveFunds.hour
      }
      let (command, user) = commands.next(naive, world.stamp)
      // A locked user cannot log in.
      if naive.customers.contains(where: { $0.user.value == user && $0.isLocked }) { continue }
      let session = user == 0 ? .admin : FundsTests.login(&world, user, scope(user))
      let hash = world.collect()
      world.exchange.workLimits.entry = 2
      let record = world.exchange.trailHead.number + 1
      let reply =
        user == 0 || user == 4 || user == 5
        ? world.run(command, key: session) : FundsTests.prove(&world, command, session)
      let wanted = naive.apply(command, by: UserID(user), world.stamp, record: record)
      let place = "seed \(seed) step \(step): \(command) by \(user)"
      switch wanted {
      case .success(let wanted): if reply != wanted { return "\(place): \(reply), not \(wanted)" }
      case .failure(let rejected):
        if reply.rejection != rejected.reason { return "\(place): \(reply), not \(rejected)" }
        if world.collect() != hash { return "\(place): a rejection changed state" }
      }
      // Each further entry credits one deposit, on a node that has just started.
      for _ in naive.deposits where world.exchange.nextDeadline != nil {
        world.collect()
        world.exchange = try Exchange(loading: world.rows)
        (world.exchange.injector, world.exchange.workLimits.entry) = (BugInjector(bug), 2)
        world.passTime()
      }
      if let found = try difference(&world, naive) { return "\(place): \(found)" }
      if step % 40 == 39 {
        let hash = world.collect()
        world.exchange = try Exchange(loading: world.rows)
        world.exchange.injector = BugInjector(bug)
        if world.exchange.stateHash != hash { return "\(place): rows give another state" }
      }
    }
    return nil
  }

  private func scope(_ user: UInt64) -> SessionScope {
    user > 5 ? .customer : user > 3 ? .service : .operator
  }

  private func difference(_ world: inout World, _ naive: NaiveFunds) throws -> String? {
    if let broken = world.exchange.checkInvariants().first { return broken }
    world.collect()
    for customer in naive.customers {
      let key = EngineRows.balanceKey(account: customer.account, asset: World.base)
      let balance = try EngineRows.decodeBalance(key: key, value: world.rows.row(key) ?? [])
      if balance.free != customer.free[World.base] { return "\(balance), not \(customer)" }
    }
    for wanted in naive.withdrawals {
      let key = EngineRows.withdrawalKey(wanted.id)
      let found = try EngineRows.decodeWithdrawal(key: key, value: world.rows.row(key) ?? [])
      if found != wanted { return "\(found), not \(wanted)" }
    }
    for wanted in naive.reversals {
      let key = EngineRows.reversalKey(wanted.id)
      let found = try EngineRows.decodeReversal(key: key, value: world.rows.row(key) ?? [])
      if found != wanted { return "\(found), not \(wanted)" }
    }
    var deposits: [Deposit] = []
    world.rows.scan(prefix: EngineRows.depositPrefix) { key, value in
      if let deposit = try? EngineRows.decodeDeposit(key: key, value: value) {
        deposits.append(deposit)
      }
      return true
    }
    let wanted = naive.deposits.sorted { $0.id < $1.id }
    return deposits == wanted ? nil : "\(deposits), not \(wanted)"
  }

  @Test(arguments: seeds(1...20))
  func `the engine agrees with the naive engine on customer funds`(seed: UInt64) throws {
    let found = try difference(seed, nil)
    #expect(found == nil, "\(found ?? "")")
  }

  @Test(arguments: [
    EngineBug.approvalTwice, .holdIgnored, .payeeWaitIgnored, .dailyTotalIgnored, .creditTwice,
  ])
  func `an injected bug makes the engines differ`(bug: EngineBug) throws {
    #expect(try (1...20).contains { try difference($0, bug) != nil }, "\(bug) was not seen")
  }
}
