// FundsFixture: a fixture with deposit and withdrawal networks and a customer with a second factor.

import Market
import Schema
import Testing
import Wire

@testable import Gateway

final class FundsFixture {
  static let address = "bc1qar0srrr7xfkvy5l643lydnw9re59gtzzwf5mdq"
  /// A key that may withdraw.
  static let withdrawalKey = String(repeating: "W", count: 64)
  /// A key that may only trade.
  static let tradingKey = String(repeating: "T", count: 64)

  let customers: CustomerFixture
  let ada: TestBrowser
  let account: AccountID
  let bitcoin: AssetID
  private let factor: Factor

  var venue: Venue { customers.venue }

  /// Gives Ada 10 BTC, a daily withdrawal limit of 2 BTC and a network with a fee of 0.0001.
  init() throws {
    customers = try CustomerFixture()
    bitcoin = try #require(customers.venue.model.catalog.asset(named: "BTC")?.id)
    ada = try customers.customer("ada@example.com")
    account = try customers.user("ada@example.com").account
    try customers.venue.administer(
      .deposit(
        ManualMovement(account: account, asset: bitcoin, amount: 1_000_000_000, id: "by-hand")))
    factor = try customers.addFactor(ada).factor
    try customers.venue.administer(.funds(.setNetwork(network())))
    try customers.venue.administer(
      .funds(.setAllowances([Allowance(asset: bitcoin, level: 0, amount: 200_000_000)])))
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
    network.autoApprovalMax = 100_000_000
    network.singleApprovalMax = 150_000_000
    network.confirmations = 2
    network.depositMin = 1_000
    (network.creditMax, network.networkFeeMax) = (Amounts.amountMax, Amounts.amountMax)
    network.addressPattern = "(bc1|[13])[a-zA-HJ-NP-Z0-9]{25,62}"
    change(&network)
    return network
  }

  func set(_ change: (inout Network) -> Void) throws {
    try venue.administer(.funds(.setNetwork(network(change))))
  }

  /// Returns Ada's next authenticator code.
  func code() -> String {
    customers.advance(30)
    return factor.code(at: venue.time)
  }

  func send(
    _ method: String, _ path: String, _ body: String = "", query: String = "", key: String? = nil
  ) -> Response {
    ada.idempotencyKey = key
    defer { ada.idempotencyKey = nil }
    return customers.send(method, path, body, query: query, by: ada)
  }

  /// Adds a payee and returns its number.
  func addPayee(_ address: String = address, label: String = "cold") throws -> Int64 {
    let response = send(
      "POST", "payees",
      #"{"asset":"BTC","address":"\#(address)","label":"\#(label)","code":"\#(code())"}"#)
    return try #require(response.json["number"]?.integer, "\(response.text)")
  }

  /// Adds a payee that is ready for use.
  func payee() throws -> Int64 {
    let number = try addPayee()
    customers.advance(86_400)
    try login()
    return number
  }

  func login() throws {
    let response = customers.login("ada@example.com", code: code(), by: ada)
    try #require(response.status == 200, "\(response.text)")
  }

  func withdraw(
    _ amount: String, to payee: Int64, key: String? = nil, code given: String? = nil
  ) -> Response {
    send(
      "POST", "withdrawals",
      #"{"payee":\#(payee),"amount":"\#(amount)","code":"\#(given ?? code())"}"#, key: key)
  }

  /// Creates both API keys, restricted to the tests' IP address.
  func addAPIKeys() throws {
    let range = try #require(AddressRange("1.2.3.4/32"))
    for (key, permissions) in [
      (Self.withdrawalKey, Permissions.withdraw), (Self.tradingKey, .trade),
    ] {
      try venue.administer(
        .createKey(
          CreateKey(
            account: account, permissions: permissions, apiKey: key,
            sealedSecret: venue.secrets.seal(Array(RESTFixture.secret.utf8)),
            terms: KeyTerms(addresses: [range]))))
    }
  }

  /// Sends a request with Ada's API key.
  func call(_ method: String, _ path: String, _ parameters: String = "") -> Response {
    venue.send(method, "/sapi/v1/" + path, parameters, key: Self.withdrawalKey)
  }

  func apply(_ parameters: String, key: String = withdrawalKey) -> Response {
    venue.send("POST", "/sapi/v1/capital/withdraw/apply", parameters, key: key)
  }

  /// Reports a deposit as the wallet connector.
  func report(_ transaction: String, _ amount: Int64, confirmations: UInt32) throws {
    let known = try venue.model.depositAddress(account, network: "BTC")
    try venue.administer(
      .funds(
        .reportDeposit(
          ReportDeposit(
            network: "BTC", transaction: transaction, output: 0,
            address: try #require(known?.address), tag: "", asset: bitcoin, amount: amount,
            confirmations: confirmations))))
  }
}
