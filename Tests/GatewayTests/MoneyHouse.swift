// MoneyHouse: a fixture with deposit and withdrawal networks and a customer with a second factor.

import Market
import Schema
import Testing
import Wire

@testable import Gateway

final class MoneyHouse {
  static let address = "bc1qar0srrr7xfkvy5l643lydnw9re59gtzzwf5mdq"
  /// A key that may withdraw.
  static let program = String(repeating: "W", count: 64)
  /// A key that may only trade.
  static let trader = String(repeating: "T", count: 64)

  let house: PeopleVenue
  let ada: TestBrowser
  let account: AccountID
  let bitcoin: AssetID
  private let factor: Factor

  var venue: Venue { house.venue }

  /// Gives Ada 10 BTC, a daily withdrawal limit of 2 BTC and a network with a fee of 0.0001.
  init() throws {
    house = try PeopleVenue()
    bitcoin = try #require(house.venue.model.catalog.asset(named: "BTC")?.id)
    ada = try house.customer("ada@example.com")
    account = try house.person("ada@example.com").account
    try house.venue.administer(
      .deposit(Funds(account: account, asset: bitcoin, amount: 1_000_000_000, id: "by-hand")))
    factor = try house.addFactor(ada).factor
    try house.venue.administer(.money(.setNetwork(network())))
    try house.venue.administer(
      .money(.setAllowances([Allowance(asset: bitcoin, level: 0, amount: 200_000_000)])))
  }

  func network(_ change: (inout Network) -> Void = { _ in }) -> Network {
    var network = Network(asset: bitcoin, name: "BTC")
    network.takesDeposits = true
    network.takesWithdrawals = true
    network.isDefault = true
    network.fee = 10_000
    network.withdrawalMin = 100_000
    network.withdrawalMax = 500_000_000
    network.step = 1_000
    network.aloneMax = 100_000_000
    network.oneMax = 150_000_000
    network.confirmations = 2
    network.depositMin = 1_000
    network.addressPattern = "(bc1|[13])[a-zA-HJ-NP-Z0-9]{25,62}"
    change(&network)
    return network
  }

  func set(_ change: (inout Network) -> Void) throws {
    try venue.administer(.money(.setNetwork(network(change))))
  }

  /// Returns Ada's next authenticator code.
  func code() -> String {
    house.pass(30)
    return factor.code(at: venue.time)
  }

  func send(
    _ method: String, _ path: String, _ body: String = "", query: String = "", key: String? = nil
  ) -> Response {
    ada.idempotencyKey = key
    defer { ada.idempotencyKey = nil }
    return house.send(method, path, body, query: query, by: ada)
  }

  /// Adds a payee and returns its number.
  func enter(_ address: String = address, label: String = "cold") throws -> Int64 {
    let answer = send(
      "POST", "payees",
      #"{"asset":"BTC","address":"\#(address)","label":"\#(label)","code":"\#(code())"}"#)
    return try #require(answer.json["number"]?.integer, "\(answer.text)")
  }

  /// Adds a payee that is ready for use.
  func payee() throws -> Int64 {
    let number = try enter()
    house.pass(86_400)
    try login()
    return number
  }

  func login() throws {
    let answer = house.login("ada@example.com", code: code(), by: ada)
    try #require(answer.status == 200, "\(answer.text)")
  }

  func withdraw(
    _ amount: String, to payee: Int64, key: String? = nil, code given: String? = nil
  ) -> Response {
    send(
      "POST", "withdrawals",
      #"{"payee":\#(payee),"amount":"\#(amount)","code":"\#(given ?? code())"}"#, key: key)
  }

  /// Creates both API keys, restricted to the tests' IP address.
  func addPrograms() throws {
    let range = try #require(AddressRange("1.2.3.4/32"))
    for (key, permissions) in [(Self.program, Permissions.withdraw), (Self.trader, .trade)] {
      try venue.administer(
        .createKey(
          CreateKey(
            account: account, permissions: permissions, apiKey: key,
            sealedSecret: venue.secrets.seal(Array(Edge.secret.utf8)),
            terms: KeyTerms(addresses: [range]))))
    }
  }

  /// Sends a request with Ada's API key.
  func ask(_ method: String, _ path: String, _ parameters: String = "") -> Response {
    venue.send(method, "/sapi/v1/" + path, parameters, key: Self.program)
  }

  func apply(_ parameters: String, key: String = program) -> Response {
    venue.send("POST", "/sapi/v1/capital/withdraw/apply", parameters, key: key)
  }

  /// Reports a deposit as the wallet connector.
  func report(_ transaction: String, _ amount: Int64, confirmations: UInt32) throws {
    let known = try venue.model.depositAddress(account, network: "BTC")
    try venue.administer(
      .money(
        .reportDeposit(
          ReportDeposit(
            network: "BTC", transaction: transaction, output: 0,
            address: try #require(known?.address), tag: "", asset: bitcoin, amount: amount,
            confirmations: confirmations))))
  }
}
