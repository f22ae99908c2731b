// BankTransferTests: booking an incoming transfer, and the account holder of an outgoing one.

import Engine
import Schema
import Testing
import Wire

@testable import EngineSupport

struct BankTransferTests {
  private let venue: ApprovalVenue

  init() throws { try self.init(version: Behaviour.newest) }

  private init(version: UInt32) throws {
    venue = try ApprovalVenue(version: version, others: 0)
    var network = FundsTests.network
    (network.name, network.addressFormat, network.sharedAddress, network.isDefault) = (
      "SEPA", "iban", "own", false
    )
    #expect(venue.world.run(.funds(.setNetwork(network))) == .done)
  }

  static func book(_ id: String, _ amount: Int64, to account: Int = 0, on network: String = "SEPA")
    -> Command
  {
    .funds(
      .bookTransfer(
        BankTransfer(
          account: World.account(account), asset: World.base, amount: amount, network: network,
          transaction: id)))
  }

  static func review(
    _ transaction: String, output: UInt32 = 0, on network: String = "SEPA",
    _ action: ReviewDeposit.Action
  ) -> Command {
    let id = Hex.encode(
      ReportDeposit.hash(network: network, transaction: transaction, output: output).prefix(16))
    return .funds(.custody(.reviewDeposit(ReviewDeposit(id: id, action: action))))
  }

  /// Returns what the command credits to the first two accounts, or `nil` if it is rejected.
  private func credit(_ command: Command, restarts: Bool = false) throws -> Int64? {
    func total() -> Int64 {
      venue.world.balance(0, World.base).free + venue.world.balance(1, World.base).free
    }
    venue.world.collect()
    if restarts { venue.world.exchange = try Exchange(loading: venue.world.rows) }
    let before = total()
    return venue.world.run(command).rejection == nil ? total() - before : nil
  }

  static func save(holder: [UInt8]) -> Command {
    var add = FundsTests.payee(World.account(0), "home")
    (add.network, add.holder) = ("SEPA", holder)
    return .funds(.addPayee(add))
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
    #expect(venue.world.run(Self.book("tx-1", 50)).rejection == .fundsIDReused)
    #expect(try credit(Self.book("TX1", 50)) == 0)
    #expect([manual("tx/2"), manual("tx/3")] == [.depositReported, nil])
  }

  @Test(arguments: [false, true])
  func `only an equal id is a repeat, and a similar one waits for a decision`(restarts: Bool) throws
  {
    let steps: [(Command, Int64?)] = [
      (Self.book("1/71", 50), 50), (Self.book("1/71", 50), 0), (Self.book("17/1", 30, to: 1), 0),
      (Self.book("17/1", 30, to: 1), 0), (Self.review("17/1", .release), 30),
      (Self.review("17/1", .release), nil),
      (Self.book("1-071", 50), 0), (Self.review("1-071", .merge), 0), (Self.book("1-071", 50), 0),
      (Self.book("1/72", 5), 5),
    ]
    for (command, expected) in steps {
      #expect(try credit(command, restarts: restarts) == expected, "\(command)")
    }
    #expect(try credit(Self.review("1-071", .release)) ?? 0 == 0)
    #expect(try venue.user(ApprovalVenue.customer).state == .active)
  }

  @Test(arguments: [false, true])
  func `an id that version 18 has shortened is not credited again`(restarts: Bool) throws {
    let old = try Self(version: 18)
    #expect(try old.credit(Self.book("AB171", 50)) == 50)
    old.venue.world.run(World.upgrade)
    for id in ["AB171", "ab-1/71", "AB_17/1"] {
      #expect(try old.credit(Self.book(id, 50), restarts: restarts) == 0, "\(id)")
    }
    #expect(try old.credit(Self.review("AB_17/1", .release)) == 50)
  }

  @Test(arguments: [0, 1])
  func `another output does not credit a booked transfer again`(account: Int) throws {
    guard case .funds(.bookTransfer(var transfer)) = Self.book("T", 50, to: account) else { return }
    transfer.output = 1
    #expect(try credit(Self.book("T", 50)) == 50)
    #expect(try credit(.funds(.bookTransfer(transfer))) == 0)
  }

  @Test func `a deposit beyond the asset's capacity is held until there is room`() throws {
    let room = Amounts.amountMax + venue.world.balance(of: .custody, World.base).free
    #expect(try credit(Self.book("A", room - 10)) == room - 10)
    #expect(try credit(Self.book("B", 11)) == 0)
    #expect(venue.records.contains { $0.note.details.hasSuffix("reason=capacity") })
    #expect(try credit(Self.review("B", .release)) == nil)
    let debit = ManualMovement(account: World.account(0), asset: World.base, amount: 1, id: "w")
    #expect(try credit(.withdraw(debit)) == -1)
    #expect(try credit(Self.review("B", .release), restarts: true) == 11)
  }

  @Test func `only treasury books, and only on an open network`() throws {
    for user in [ApprovalVenue.support, ApprovalVenue.connector, ApprovalVenue.customer] {
      #expect(try venue.send(Self.book("T", 50), as: user).rejection != nil)
    }
    #expect(try venue.send(Self.book("T", 50), as: ApprovalVenue.treasurer).rejection == nil)
    #expect(
      venue.world.run(Self.book("U", 50, on: "NONE")).rejection == .networkClosed)
  }

  @Test(arguments: [false, true])
  func `only an operator refunds a withdrawal that was approved for the bank`(isLocked: Bool) throws
  {
    #expect(try venue.send(Self.save(holder: [7]), as: ApprovalVenue.customer).rejection == nil)
    var pay = FundsTests.pay(World.account(0), 50, "w")
    pay.network = "SEPA"
    #expect(try venue.send(.funds(.payOut(pay)), as: ApprovalVenue.customer).rejection == nil)
    #expect(venue.world.run(ApprovalVenue.move("w", .approved)).rejection == nil)
    for state in isLocked ? [User.State.locked, .active, .locked, .active] : [] {
      #expect(
        venue.world.run(
          .users(.setUser(SetUser(user: ApprovalVenue.customer, change: .state(state))))
        ).rejection == nil)
    }
    let cancel = MoveWithdrawal(account: World.account(0), id: "w", state: .cancelled)
    #expect(
      try venue.send(.moveWithdrawal(cancel), as: ApprovalVenue.customer).rejection
        == .withdrawalStateRefused)
    let locked = venue.world.balance(0, World.base).locked
    // Locking the account revokes the approval, because an intruder may have requested the withdrawal.
    #expect((venue.world.run(ApprovalVenue.move("w", .failed)).rejection != nil) == isLocked)
    if isLocked { #expect(venue.world.run(ApprovalVenue.move("w", .rejected)).rejection == nil) }
    #expect(venue.world.balance(0, World.base).locked == locked - 50)
  }

  @Test func `a withdrawal copies its holder, also after a restart`() throws {
    #expect(try venue.send(Self.save(holder: [7]), as: ApprovalVenue.customer).rejection == nil)
    venue.world.collect()
    venue.world.exchange = try Exchange(loading: venue.world.rows)
    var pay = FundsTests.pay(World.account(0), 50, "w")
    pay.network = "SEPA"
    #expect(try venue.send(.funds(.payOut(pay)), as: ApprovalVenue.customer).rejection == nil)
    #expect(
      venue.world.lastEvents.contains {
        if case .withdrawalChanged(let one) = $0 { one.holder == [7] } else { false }
      })
  }
}
