// MassCancelTests: attempts of one signed mass cancel, between orders and across failovers.
//
// Not here: choosing the attempts' ids (DeduplicationTests), other retries (RetryTests).

import Schema
import TestSupport
import Testing
import Wire

@testable import Replica
@testable import Simulator

@Suite struct MassCancelTests {
  private static let customer = Venue.accounts[0]

  private static func order(_ world: World, at node: SimNode) throws -> Int {
    let order = PlaceOrder(
      account: customer.account, symbol: Venue.symbol, side: .buy, type: .limit, timeInForce: .gtc,
      quantity: 100,
      quoteOrderQuantity: 0, price: 95,
      clientOrderID: try #require(ShortText("o\(world.operations.count)")))
    return world.ask(.placeOrder(order), within: 60_000_000, at: node)
  }

  /// Submits a new attempt of the same signed bytes.
  private static func attempt(_ world: World, deadline: Int64, at node: SimNode) -> Int {
    let cancel = CancelAllOrders(
      account: customer.account, symbol: Venue.symbol, cancelClientOrderID: .empty)
    let number = world.register(.cancelAllOrders(cancel))
    world.operations[number].request?.header.requestID = RequestID(1, 2, 3, 4).attempt(
      UInt64(2 * number))
    world.operations[number].request?.header.deadline = deadline
    world.operations[number].floor = 0
    world.submit(number, at: node)
    return number
  }

  private static func reply(to number: Int, _ world: World) throws -> Reply {
    try #require(world.run(upTo: 9_000_000) { !world.waits(number) })
    guard case .reply(let reply, _, _)? = world.outcomes(number).first else {
      Issue.record("no reply: \(world.outcomes(number))")
      return .done
    }
    return reply
  }

  @Test func `an expired attempt gets the first reply only while nothing is open`() throws {
    let world = try World.serving(9)
    let (node, deadline) = (world.nodes[0], SimNode.wallStart + world.time + 2_000_000)
    _ = try Self.reply(to: Self.order(world, at: node), world)
    let first = try Self.reply(to: Self.attempt(world, deadline: deadline, at: node), world)
    world.run(3_000_000)
    #expect(try Self.reply(to: Self.attempt(world, deadline: deadline, at: node), world) == first)
    _ = try Self.reply(to: Self.order(world, at: node), world)
    let late = Self.attempt(world, deadline: deadline, at: node)
    world.run(3_000_000)
    #expect(world.outcomes(late) == [.unknown])
  }

  @Test(arguments: seeds(1...8))
  func `an attempt cancels the open orders, or gets the reply of the first one that did`(
    seed: UInt64
  ) throws {
    let world = try World.serving(seed)
    let deadline = SimNode.wallStart + world.time + 60_000_000
    var (open, first, repeats): (Int, Reply?, Int) = (0, nil, 0)
    for step in 0..<30 {
      let leader = try #require(world.leader)
      let fails = step % 10 == 5
      let node = world.clientRandom.pick(world.nodes.filter { !fails || $0 !== leader })
      // The order follows without waiting, so an attempt that was executed twice would cancel it.
      let cancel = Self.attempt(world, deadline: deadline, at: node)
      let order = world.clientRandom.chance(50) ? try Self.order(world, at: node) : nil
      if fails {
        world.run(world.clientRandom.among(0..<3_000))
        world.crash(leader)
      }
      let reply = try Self.reply(to: cancel, world)
      if case .cancelledAll(let all, _) = reply, open > 0 {
        #expect(all.count == open)
        first = first ?? reply
      } else {
        #expect(
          open == 0 && reply == first ?? .rejected(.noOpenOrders), "seed \(seed) step \(step)")
        if first != nil { repeats += 1 }
      }
      if let order { _ = try Self.reply(to: order, world) }
      open = order == nil ? 0 : 1
      if fails { world.start(leader) }
      try #require(world.run(upTo: 20_000_000) { world.isServing })
      world.run(200_000)
      #expect(
        world.nodes.map { $0.boot?.coordinator.machine.exchangeOpenOrders } == [open, open, open])
    }
    #expect(repeats > 0)
    #expect(Set(world.nodes.map { $0.boot?.coordinator.stateHash }).count == 1)
    #expect(world.violations == [])
  }
}
