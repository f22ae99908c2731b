// ClaimTests: a withdrawal is paid by a connector or by hand, never by both.
//
// Not here: the other transitions (FundsOracleTests, Scenarios/money-connector.txt).

import Engine
import Schema
import Testing

@testable import EngineSupport

struct ClaimTests {
  private typealias Venue = ApprovalVenue

  private static func sent(_ id: String, _ transaction: String) -> Command {
    .moveWithdrawal(MoveWithdrawal(account: .operator, id: id, state: .sent, note: transaction))
  }

  /// Sends a connector's command with its service token or with the admin token.
  private func connect(_ command: Command, _ venue: Venue, isService: Bool) throws -> Rejection? {
    try isService
      ? venue.send(command, as: Venue.connector, withCode: false).rejection
      : venue.world.run(command).rejection
  }

  /// A connector pays once its claim and its report are accepted, and an operator once the mark has changed the state.
  @Test(arguments: [true, false])
  func `a connector and an operator never both pay, whenever the operator marks it as sent`(
    isService: Bool
  ) throws {
    var payers: [Int] = []
    for position in 0...2 {
      let venue = try Venue(others: 0)
      var (connectorPays, operatorPays) = (true, false)
      let steps = [.funds(.claim(id: "approved")), Self.sent("approved", "aa")]
      for index in 0...steps.count {
        if index == position {
          operatorPays = try venue.send(Self.sent("approved", ""), as: Venue.treasurer) == .done
        }
        guard connectorPays, index < steps.count else { continue }
        connectorPays = try connect(steps[index], venue, isService: isService) == nil
      }
      payers.append([connectorPays, operatorPays].count { $0 })
    }
    #expect(payers == [1, 1, 1])
  }

  @Test func `an operator settles the claim of a lost connector`() throws {
    let release = Command.funds(.release(id: "sending", note: ""))
    for steps in [[Self.sent("sending", "bb")], [release, Self.sent("sending", "")]] {
      let venue = try Venue(others: 0)
      for step in steps { #expect(try venue.send(step, as: Venue.treasurer).rejection == nil) }
      #expect(try connect(Self.sent("sending", "aa"), venue, isService: true) != nil)
      #expect(try venue.send(Venue.move("sending", .confirmed), as: Venue.treasurer) == .done)
    }
  }

  @Test func `the claiming service need not name its transaction`() throws {
    #expect(try connect(Self.sent("sending", ""), try Venue(), isService: true) == nil)
  }

  @Test(arguments: [true, false])
  func `a withdrawal without a network cannot be claimed again after its release`(isService: Bool)
    throws
  {
    let venue = try Venue(version: Behaviour.exclusiveClaims - 1, others: 0)
    let request = RequestWithdrawal(
      account: World.account(1), asset: World.base, amount: 50, fee: 1, network: "",
      address: "home", id: "w")
    venue.world.run(.requestWithdrawal(request))
    venue.world.run(Venue.move("w", .approved))
    func claim() throws -> Rejection? {
      try connect(.funds(.claim(id: "w")), venue, isService: isService)
    }
    #expect(try claim() == nil)
    venue.world.run(World.upgrade)
    #expect(try claim() == nil)
    venue.world.run(.funds(.release(id: "w", note: "")))
    #expect(try claim() == .withdrawalStateRefused)
  }
}
