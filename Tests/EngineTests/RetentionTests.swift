// RetentionTests: retention of closed users' data, the audit log and funds movement ids, with and
// without reloading the exchange from rows.

import Engine
import Schema
import Testing
import Wire

@testable import EngineSupport

@Suite struct RetentionTests {
  private static let day: Int64 = 86_400_000_000

  private func world(keepDays: UInt16 = 0, auditDays: UInt16 = 0) -> World {
    var world = World()
    world.begin()
    var policy = UserPolicy.standard
    (policy.retentionDays, policy.auditDays) = (keepDays, auditDays)
    world.run(.users(.setPolicy(policy)))
    return world
  }

  @Test func `a closed customer is erased when the retention period ends, and not before`() {
    var world = world(keepDays: 10)
    for name in 1...2 as ClosedRange<UInt128> {
      world.run(.users(UserTests.add(ShortHash(bits: name), .newAccount)))
    }
    let close = SetUser(user: UserID(1), change: .state(.closed))
    world.run(.users(.setUser(close)))
    let erase = Command.users(.eraseUser(UserID(1)))
    world.stamp += 9 * Self.day
    #expect(world.run(erase) == .rejected(.userKept))
    world.stamp += Self.day
    world.run(.setSymbolStatus(SetSymbolStatus(symbol: World.first, status: .halt)))
    var states: [UserID: User.State] = [:]
    var actions: [String] = []
    for case .users(let event) in world.lastEvents {
      if case .userChanged(let user) = event { states[user.id] = user.state }
      if case .recorded(let record) = event { actions.append(record.note.action) }
    }
    #expect(states == [UserID(1): .erased] && actions == ["symbol.status", "person.erase"])
  }

  @Test func `a customer with a pending deposit is not erased`() {
    var world = world()
    world.run(.funds(.setNetwork(FundsTests.network)))
    let added = world.run(.users(UserTests.add(ShortHash(bits: 1), .newAccount)))
    guard case .user(let user, let account) = added else {
      Issue.record("no customer: \(added)")
      return
    }
    var deposit = FundsTests.report("t1", 50, at: "a1", seen: 1)
    for command in [
      FundsCommand.addAddresses(
        AddAddresses(network: FundsTests.network.name, addresses: ["a1"])),
      .takeAddress(account, network: FundsTests.network.name), .reportDeposit(deposit),
    ] {
      #expect(world.run(.funds(command)).rejection == nil, "\(command)")
    }
    world.run(.users(.setUser(SetUser(user: user, change: .state(.closed)))))
    let erase = Command.users(.eraseUser(user))
    #expect(world.run(erase) == .rejected(.userStateRefused))
    deposit.isGone = true
    #expect(world.run(.funds(.reportDeposit(deposit))).rejection == nil)
    #expect(world.run(erase) == .done)
  }

  @Test func `funds movements resume when the policy raises the id limit, and no id is evicted`()
    throws
  {
    var world = world()
    let (account, session) = FundsTests.open(&world, user: 1)
    world.run(.funds(.addAddresses(.init(network: FundsTests.network.name, addresses: ["a1"]))))
    world.run(.funds(.takeAddress(account, network: FundsTests.network.name)))
    let first = ManualMovement(account: account, asset: World.base, amount: 7, id: "first")
    let next = ManualMovement(account: account, asset: World.base, amount: 7, id: "next")
    let payOut = Command.funds(.payOut(FundsTests.pay(account, 10, "next")))
    let others: [Command] = [
      .deposit(next), .withdraw(next),
      .transfer(
        .init(from: account, to: World.account(0), asset: World.base, amount: 7, id: "next")),
      .requestWithdrawal(
        .init(
          account: account, asset: World.base, amount: 7, fee: 0, network: "", address: "there",
          id: "asked")),
      .funds(.reportDeposit(FundsTests.report("t1", 50, at: "a1", seen: 3))),
    ]
    world.run(.deposit(first))
    var policy = world.exchange.policy
    for (room, rejectionReason) in [(0, Rejection?.some(.movementsFull)), (others.count + 1, nil)] {
      policy.movementsMax = UInt32(world.exchange.movementsCount + room)
      #expect(world.run(.users(.setPolicy(policy))) == .done)
      world.collect()
      world.exchange = try Exchange(loading: world.rows)
      for command in others {
        #expect(world.run(command).rejection == rejectionReason, "\(command)")
      }
      #expect(FundsTests.prove(&world, payOut, session).rejection == rejectionReason)
      #expect(world.exchange.movementsCount == Int(policy.movementsMax))
      guard case .funds(_, true) = world.run(.deposit(first)) else {
        Issue.record("not known as repeated: \(world.lastReply)")
        return
      }
    }
  }

  @Test func `the audit log is truncated by whole days and records the last removed hash`() throws {
    var plain = world(auditDays: 30)
    var loaded = world(auditDays: 30)
    var hashes = [plain.exchange.trailHead.number: plain.exchange.trailHead.hash]
    var cuts: [AuditLogHead] = []
    for turn in 0..<70 {
      plain.stamp += Self.day / 2
      loaded.stamp = plain.stamp
      let status: SymbolStatus = turn.isMultiple(of: 2) ? .halt : .trading
      let command = Command.setSymbolStatus(SetSymbolStatus(symbol: World.first, status: status))
      plain.run(command)
      for case .users(let event) in plain.lastEvents {
        if case .recorded(let record) = event { hashes[record.number] = record.hash }
        if case .trailCut(let cut) = event { cuts.append(cut) }
      }
      loaded.run(command)
      loaded.collect()
      loaded.exchange = try Exchange(loading: loaded.rows)
      #expect(plain.collect() == loaded.collect() && plain.rows.hash == plain.exchange.stateHash)
    }
    // The audit log is trimmed on the last five of the 35 days.
    #expect(cuts.count == 5 && cuts.allSatisfy { hashes[$0.number] == $0.hash })
  }
}
