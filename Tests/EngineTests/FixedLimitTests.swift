// FixedLimitTests: who shares a fixed limit, its rejection and its reported use.

import Schema
import Testing

@testable import Engine

@Suite struct FixedLimitTests {
  @Test(arguments: [
    (Behaviour.boundedWork - 1, [nil, nil, .limitReached, .limitReached]),
    (Behaviour.boundedWork, [nil, nil, Rejection.pendingDepositsFull, nil]),
  ])
  func `each network has its own limit of pending deposits`(version: UInt32, wanted: [Rejection?]) {
    var world = World()
    world.begin(World.setUp(accounts: 1) + [.setBehaviour(SetBehaviour(version: version))])
    for name in ["A", "B"] {
      var network = Network(asset: World.base, name: name)
      (network.takesDeposits, network.confirmations, network.sharedAddress) = (true, 3, "shared")
      world.begin([.money(.setNetwork(network))])
    }
    world.exchange.funds.depositsMax = 2
    let rejections = ["A", "A", "A", "B"].enumerated().map { number, network in
      let report = ReportDeposit(
        network: network, transaction: "ab\(number)", output: 0, address: "shared",
        tag: DepositTag.of(World.account(0)), asset: World.base, amount: 50, confirmations: 1)
      return world.run(.money(.reportDeposit(report))).rejection
    }
    let full = world.exchange.limitUsage.filter { $0.used == $0.max }.map(\.name)
    #expect(rejections == wanted && full == ["pending deposits per network"])
  }
}
