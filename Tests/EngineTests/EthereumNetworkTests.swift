// EthereumNetworkTests: addresses on an eip55 network, deposits from contracts, and the exact step.

import Engine
import Schema
import Testing

@testable import EngineSupport

struct EthereumNetworkTests {
  private typealias Venue = ApprovalVenue

  private static let mixed = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed"
  private static let lower = mixed.lowercased()
  private static let name = FundsTests.network.name
  /// Only the first address format has the Ethereum rules.
  static let formats = ["eip55", ""]

  private func venue(_ format: String, isScreened: Bool = false, version: UInt32 = Behaviour.newest)
    throws -> Venue
  {
    let venue = try Venue(version: version, others: 0)
    var network = FundsTests.network
    (network.addressFormat, network.isScreened) = (format, isScreened)
    #expect(venue.world.run(.funds(.setNetwork(network))) == .done)
    venue.world.run(
      .funds(.addAddresses(AddAddresses(network: Self.name, addresses: [Self.mixed]))))
    venue.world.run(.funds(.takeAddress(World.account(1), network: Self.name)))
    return venue
  }

  private func report(_ id: String, at address: String, _ venue: Venue) -> Deposit? {
    let reply = venue.world.run(
      .funds(.reportDeposit(FundsTests.report(id, 50, at: address, seen: 3))))
    guard case .deposit(let deposit) = reply else { return nil }
    return deposit
  }

  private func save(_ address: String, _ venue: Venue) throws -> Rejection? {
    try venue.send(
      .funds(.addPayee(FundsTests.payee(World.account(0), address))), as: Venue.customer
    ).rejection
  }

  private func pay(_ address: String, _ venue: Venue) throws -> Rejection? {
    try venue.send(
      .funds(.payOut(FundsTests.pay(World.account(0), 50, to: address, "w"))), as: Venue.customer
    ).rejection
  }

  @Test(arguments: formats)
  func `a deposit address has one owner in any case`(format: String) throws {
    let (venue, applies) = (try venue(format), format == "eip55")
    let before = venue.world.balance(1, World.base).free
    #expect(report("aa", at: Self.lower, venue)?.address == (applies ? Self.mixed : nil))
    #expect(report("aa", at: Self.mixed, venue)?.state == .credited)
    #expect(venue.world.balance(1, World.base).free == before + 50)
    let again = AddAddresses(network: Self.name, addresses: [Self.lower])
    #expect(venue.world.run(.funds(.addAddresses(again))) == .stock(applies ? 1 : 2))
  }

  @Test func `two spellings from an earlier version keep their owners`() throws {
    let venue = try venue("eip55", version: Behaviour.ethereum - 1)
    venue.world.run(
      .funds(.addAddresses(AddAddresses(network: Self.name, addresses: [Self.lower]))))
    venue.world.run(.funds(.takeAddress(World.account(2), network: Self.name)))
    venue.world.run(World.upgrade)
    #expect(report("aa", at: Self.mixed, venue)?.account == World.account(1))
    #expect(report("bb", at: Self.lower, venue)?.account == World.account(2))
    #expect(
      report("cc", at: "0x" + Self.mixed.dropFirst(2).uppercased(), venue)?.account
        == World.account(1))
  }

  @Test(arguments: formats)
  func `a payee matches in any case`(format: String) throws {
    let (venue, applies) = (try venue(format), format == "eip55")
    #expect(try save(Self.mixed, venue) == nil)
    #expect(try pay("HOME", venue) == .payeeUnknown)
    #expect(try pay(Self.lower, venue) == (applies ? nil : .payeeUnknown))
    #expect(try save(Self.lower, venue) == (applies ? .payeeExists : nil))
  }

  @Test func `a recovery cancels a withdrawal to another spelling of a new payee`() throws {
    let venue = try venue("eip55")
    #expect(try save(Self.mixed, venue) == nil && pay(Self.lower, venue) == nil)
    let open = try OpenSession(
      user: Venue.customer,
      proof: Proof(version: venue.user(Venue.customer).version, factor: .recovery(0)),
      scope: .customer, token: ShortHash(bits: 7), device: [], subject: .none)
    #expect(venue.world.run(.users(.openSession(open)), key: .edge).rejection == nil)
    #expect(
      venue.records.contains {
        $0.note.action == "withdrawal.cancelled" && $0.note.details.hasPrefix("id=w ")
      })
  }

  @Test(arguments: formats)
  func `a saved zero address is not paid`(format: String) throws {
    let (venue, zero) = (try venue(format), "0x" + String(repeating: "0", count: 40))
    #expect(try save(zero, venue) == nil)
    #expect(try pay(zero, venue) == (format == "eip55" ? .invalidDefinition : nil))
  }

  @Test(arguments: formats)
  func `a screened deposit without a transaction is held`(format: String) throws {
    let venue = try venue(format, isScreened: true)
    let states = try ["aa", Self.mixed + "-0"].map { transaction in
      let item = ScreeningItem(
        .deposit, id: try #require(report(transaction, at: Self.mixed, venue)).id)
      #expect(
        venue.world.run(.funds(.custody(.screen(item, passes: true, reason: ""))), key: .edge)
          == .done)
      return report(transaction, at: Self.mixed, venue)?.state
    }
    #expect(states == [.credited, format == "eip55" ? .pending : .credited])
  }

  @Test func `the exact step binds the fee and operators, but only once it is switched on`() throws
  {
    let venue = try Venue(others: 0)
    var network = FundsTests.network
    func request(_ amount: Int64, fee: Int64) -> Rejection? {
      let request = RequestWithdrawal(
        account: World.account(1), asset: World.base, amount: amount, fee: fee, network: Self.name,
        address: "home", id: "w\(amount)-\(fee)")
      return venue.world.run(.requestWithdrawal(request)).rejection
    }
    network.hasExactStep = true
    #expect(request(11, fee: 1) == nil)
    #expect(venue.world.run(.funds(.setNetwork(network))).rejection == .invalidDefinition)
    network.fee = network.step
    #expect(venue.world.run(.funds(.setNetwork(network))) == .done)
    #expect(request(11, fee: 5) == .withdrawalStep && request(10, fee: 1) == .withdrawalStep)
    // A repeated request is still recognised.
    #expect(request(10, fee: 5) == nil && request(11, fee: 1) == nil)
  }
}
