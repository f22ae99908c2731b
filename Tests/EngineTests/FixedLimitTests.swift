// FixedLimitTests: who shares a fixed limit, its rejection and its reported use.

import Schema
import Testing

@testable import Engine
@testable import EngineSupport

@Suite struct FixedLimitTests {
  /// Reports three deposits on one network and one on another, with a limit of two. Returns the rejections.
  static func reportTooManyDeposits(_ world: inout World) -> [Rejection?] {
    world.begin(World.setUp(accounts: 1))
    for name in ["A", "B"] {
      var network = Network(asset: World.base, name: name)
      (network.takesDeposits, network.confirmations, network.sharedAddress) = (true, 3, "shared")
      world.begin([.funds(.setNetwork(network))])
    }
    world.exchange.funds.depositsMax = 2
    return ["A", "A", "A", "B"].enumerated().map { number, network in
      let report = ReportDeposit(
        network: network, transaction: "ab\(number)", output: 0, address: "shared",
        tag: DepositTag.of(World.account(0)), asset: World.base, amount: 50, confirmations: 1)
      return world.run(.funds(.reportDeposit(report))).rejection
    }
  }

  @Test func `each network has its own limit of pending deposits`() {
    var world = World()
    let rejections = Self.reportTooManyDeposits(&world)
    let full = world.exchange.limitUsage.filter { $0.used == $0.max }.map(\.name)
    #expect(rejections == [nil, nil, .pendingDepositsFull, nil])
    #expect(full == ["pending deposits per network"])
  }
}
