// BankTransferTests: booking an incoming transfer, and the account holder of an outgoing one.

import Engine
import Schema
import Testing

struct BankTransferTests {
  private let venue: ApprovalVenue

  init() throws {
    venue = try ApprovalVenue(others: 0)
    var network = FundsTests.network
    (network.name, network.addressFormat, network.sharedAddress, network.isDefault) = (
      "SEPA", "iban", "own", false
    )
    #expect(venue.world.run(.money(.setNetwork(network))) == .done)
  }

  static func book(_ id: String, _ amount: Int64, to account: Int = 0, on network: String = "SEPA")
    -> Command
  {
    .money(
      .bookTransfer(
        BankTransfer(
          account: World.account(account), asset: World.base, amount: amount, network: network,
          transaction: id)))
  }

  static func save(holder: [UInt8]) -> Command {
    var add = FundsTests.payee(World.account(0), "home")
    (add.network, add.holder) = ("SEPA", holder)
    return .money(.addPayee(add))
  }

  @Test(arguments: [0, 1])
  func `a transfer is booked once, whether or not it has to wait`(level: UInt8) {
    let before = venue.world.balance(0, World.base).free
    venue.world.run(IdentityCheckTests.require(deposits: level))
    let commands = [
      Self.book("T", 50), Self.book("T", 50), Self.book("T", 51), Self.book("T", 50, to: 1),
    ]
    #expect(
      commands.map { venue.world.run($0).rejection } == [
        nil, nil, .depositDiffers, .depositDiffers,
      ])
    #expect(venue.world.balance(0, World.base).free == before + (level == 0 ? 50 : 0))
    venue.world.run(IdentityCheckTests.require())
    #expect(venue.world.balance(0, World.base).free == before + 50)
  }

  @Test(arguments: [false, true])
  func `a manual deposit and a transfer do not share an id`(restarts: Bool) throws {
    func manual(_ id: String) -> Rejection? {
      venue.world.run(
        .deposit(ManualMovement(account: World.account(0), asset: World.base, amount: 50, id: id))
      ).rejection
    }
    #expect(manual("tx-1") == nil && venue.world.run(Self.book("TX2", 50)).rejection == nil)
    venue.world.collect()
    if restarts { venue.world.exchange = try Exchange(loading: venue.world.rows) }
    #expect(venue.world.run(Self.book("TX1", 50)).rejection == .fundsIDReused)
    #expect([manual("tx/2"), manual("tx/3")] == [.depositReported, nil])
  }

  @Test func `only treasury books, and only on a bank network`() throws {
    for user in [ApprovalVenue.support, ApprovalVenue.connector, ApprovalVenue.customer] {
      #expect(try venue.send(Self.book("T", 50), as: user).rejection != nil)
    }
    #expect(try venue.send(Self.book("T", 50), as: ApprovalVenue.treasurer).rejection == nil)
    #expect(
      venue.world.run(Self.book("U", 50, on: FundsTests.network.name)).rejection == .networkClosed)
  }

  @Test func `a withdrawal copies its holder, also after a restart`() throws {
    #expect(try venue.send(Self.save(holder: [7]), as: ApprovalVenue.customer).rejection == nil)
    venue.world.collect()
    venue.world.exchange = try Exchange(loading: venue.world.rows)
    var pay = FundsTests.pay(World.account(0), 50, "w")
    pay.network = "SEPA"
    #expect(try venue.send(.money(.payOut(pay)), as: ApprovalVenue.customer).rejection == nil)
    #expect(
      venue.world.lastEvents.contains {
        if case .withdrawalChanged(let one) = $0 { one.holder == [7] } else { false }
      })
  }
}
