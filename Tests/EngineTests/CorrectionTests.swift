// CorrectionTests: the limits of corrections, whatever their order.
//
// Not here: finding the original and its parties (Cluster/test_corrections.py).

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

struct CorrectionTests {
  static func correct(
    _ id: String, _ amount: Int64, from: AccountID, to: AccountID, of original: String = "deposit-d"
  ) -> Command {
    .funds(
      .correct(
        Correction(
          id: id, original: original, originalAmount: 100, from: from, to: to, asset: World.base,
          amount: amount)))
  }

  private let first = World.account(0)
  private let second = World.account(1)

  @Test func `a correction is booked once, and the corrections of a record cannot exceed it`()
    throws
  {
    let venue = try ApprovalVenue(others: 0)
    let before = venue.world.balance(1, World.base).free
    let steps: [(Command, Rejection?)] = [
      (Self.correct("a", 60, from: first, to: second), nil),
      (Self.correct("a", 60, from: first, to: second), nil),
      (Self.correct("a", 30, from: first, to: second), .fundsIDReused),
      (Self.correct("b", 41, from: first, to: .custody), .correctionExceeds),
      (Self.correct("b", 40, from: .fees, to: second), .insufficientBalance),
      (Self.correct("b", 40, from: first, to: .fees), nil),
      (Self.correct("c", 40, from: .fees, to: second), nil),
      (Self.correct("d", 1, from: first, to: .fees), .correctionExceeds),
    ]
    for (command, expected) in steps {
      #expect(venue.world.run(command).rejection == expected, "\(command)")
      venue.world.collect()
      venue.world.exchange = try Exchange(loading: venue.world.rows)
    }
    #expect(venue.world.balance(1, World.base).free == before + 100)
  }

  @Test func `a correction needs the approvals of a manual deposit`() throws {
    let venue = try ApprovalVenue()
    let (command, before) = (
      Self.correct("a", 60, from: first, to: second), venue.world.balance(1, World.base).free
    )
    for user in [ApprovalVenue.support, ApprovalVenue.connector, ApprovalVenue.customer] {
      #expect(try venue.send(command, as: user).rejection != nil)
    }
    guard case .proposed(let number) = try venue.send(command, as: ApprovalVenue.treasurer) else {
      throw Rejection.invalidDefinition
    }
    let again = Self.correct("b", 60, from: first, to: second)
    #expect(try venue.send(again, as: ApprovalVenue.insider).rejection == .correctionProposed)
    #expect(venue.world.balance(1, World.base).free == before)
    let approval = Command.users(.decide(Decide(proposal: number, agrees: true)))
    #expect(try venue.send(approval, as: ApprovalVenue.insider).rejection == nil)
    #expect(venue.world.balance(1, World.base).free == before + 60)
  }

  @Test(arguments: 0..<20 as Range<UInt64>)
  func `random corrections move each id once, within the original and the balances`(seed: UInt64)
    throws
  {
    var random = SeededRandom(test: seed)
    let venue = try ApprovalVenue(others: 0)
    let accounts = [first, second, World.account(2), .fees, .custody]
    func balances() -> [Int64] { accounts.map { venue.world.balance(of: $0, World.base).free } }
    var (moved, taken, given): (Set<String>, [String: Int64], [String: Int64]) = ([], [:], [:])
    for _ in 0..<200 {
      let (id, original) = ("c\(random.pick(0...60))", "deposit-\(random.pick(0...9))")
      let (from, to, amount) = (
        Int(random.pick(0...4)), Int(random.pick(0...4)), random.pick(1...60)
      )
      var expected = balances()
      let reply = venue.world.run(
        Self.correct(id, amount, from: accounts[from], to: accounts[to], of: original))
      if case .funds(_, repeated: false) = reply {
        #expect(moved.insert(id).inserted)
        expected[from] -= amount
        expected[to] += amount
        if accounts[from] != .fees { taken[original, default: 0] += amount }
        if accounts[to] != .fees { given[original, default: 0] += amount }
      }
      #expect(balances() == expected && expected.dropLast().allSatisfy { $0 >= 0 })
      venue.world.collect()
      if random.chance(5) { venue.world.exchange = try Exchange(loading: venue.world.rows) }
    }
    #expect(moved.count > 10 && [taken.values, given.values].joined().allSatisfy { $0 <= 100 })
  }
}
