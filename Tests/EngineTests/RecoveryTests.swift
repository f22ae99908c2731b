// RecoveryTests: returning a locked account to its owner.
//
// Not here: the notices and the links (Cluster/test_account_recovery.py).

import Engine
import Schema
import Testing
import Wire

@testable import EngineSupport

struct RecoveryTests {
  static func recover(_ user: UserID = ApprovalVenue.customer, version: UInt32, name: UInt128 = 77)
    -> Command
  {
    let recover = RecoverUser(
      user: user, version: version, name: ShortHash(bits: name), key: [4], profile: [6], before: [7]
    )
    return .users(.recover(recover))
  }

  private let venue: ApprovalVenue
  private let customer = ApprovalVenue.customer

  init() throws { venue = try ApprovalVenue(others: 0) }

  private func lock(_ user: UserID) throws -> UInt32 {
    #expect(venue.world.run(ApprovalVenue.set(user, .state(.locked))).rejection == nil)
    return try venue.user(user).version
  }

  @Test func `a recovery voids the credentials, keys and payees, and holds withdrawals`() throws {
    guard case .key(let key) = venue.world.run(.createKey(KeyTermsTests.create(.plain))) else {
      Issue.record("the key was not created")
      return
    }
    // A lock would revoke a recent key.
    venue.world.stamp += 8 * User.day
    #expect(venue.world.run(Self.recover(version: try lock(customer))) == .done)
    let user = try venue.user(customer)
    #expect(
      user.state == .active && user.name == ShortHash(bits: 77) && !user.hasPassword
        && !user.hasFactor)
    #expect(user.heldUntil >= venue.world.stamp + 71 * 3_600_000_000)
    #expect(try venue.login(customer).rejection != nil)
    let order = World.limit(0, .buy, 100, at: 10_000, id: "thief")
    #expect(venue.world.run(order, key: key).rejection == .keyRevoked)
    var payees = 0
    venue.world.rows.scan(from: [RowKind.payee], upTo: [RowKind.payee + 1], reverse: false) {
      _, _ in
      payees += 1
      return true
    }
    #expect(payees == 0)
    #expect(try venue.useLink(of: customer).rejection == nil)
  }

  @Test func `a withdrawal from before a recovery does not end the review of the next one`() throws
  {
    for user in [ApprovalVenue.treasurer, ApprovalVenue.insider] {
      try venue.send(ApprovalVenue.move("large", .approved), as: user)
    }
    #expect(venue.world.run(ApprovalVenue.move("large", .sent)).rejection == nil)
    #expect(venue.world.run(Self.recover(version: try lock(customer))) == .done)
    #expect(venue.world.run(ApprovalVenue.move("large", .confirmed)).rejection == nil)
    #expect(try !venue.user(customer).hasWithdrawn)
  }

  @Test
  func `only a locked customer is recovered, as the proposer saw them, and under a free name`()
    throws
  {
    #expect(
      venue.world.run(Self.recover(version: try venue.user(customer).version)).rejection
        == .userStateRefused)
    let operatorVersion = try lock(ApprovalVenue.support)
    #expect(
      venue.world.run(Self.recover(ApprovalVenue.support, version: operatorVersion)).rejection
        == .userStateRefused)
    let version = try lock(customer)
    #expect(venue.world.run(Self.recover(version: version + 1)).rejection == .proposalOutdated)
    #expect(venue.world.run(Self.recover(version: version, name: 1_000)).rejection == .userExists)
    #expect(try venue.user(customer).state == .locked)
  }
}
