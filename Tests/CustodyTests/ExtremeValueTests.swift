// ExtremeValueTests: numbers from the chain node, Castle or the journal never end the connector.

import DiskSupport
import Support
import Testing

@testable import Remote
@testable import excustody

@Suite struct ExtremeValueTests {
  private static let most = Amount.text(Amount.limit)
  private let large = Transfer(address: "a", amount: Amount.limit)

  private func json(_ text: String) throws -> JSONValue { try JSONValue.parse(Array(text.utf8)) }

  /// Returns a connector whose Castle has these fields in every response.
  private func connected(_ fields: String) throws -> BitcoinConnector {
    let connector = try connector([])
    let body = #"{"ready":true,"exchangeId":"e","level":23,\#(fields)}"#
    connector.castle.transport = { _ in
      .success(HTTPClientResponse(status: 200, body: Array(body.utf8)))
    }
    _ = try connector.castle.connect(preferring: nil)
    return connector
  }

  @Test func `coins and payments can add up to more than any amount`() throws {
    let coins = ["a:0", "b:0"].map { Coin(name: $0, amount: Amount.limit, confirmations: 1) }
    let selection = CoinSelection(coins, feeRate: 2, feeMax: 1_000_000)
    #expect(selection.capacity(outputs: 1) == Amount.limit - 200)
    #expect(selection.select(Amount.limit, outputs: 1)?.count == 2)
    #expect(selection.select(1, outputs: 1, keeping: coins) == [])
    let order = PaymentOrder(id: "w", transfer: large, fee: 1)
    #expect([order, order].total == Amount.limit && order.unpaidRemedy.contains(Self.most))
    #expect(try settings().fees.bumpedRate(from: .max, estimate: 1, after: 9) == nil)
  }

  @Test func `holdings saturate`() throws {
    let connector = try connector([.opened(order), .signed(transaction("aa", "c:0"))])
    let spend = Spend(
      transaction: "aa", confirmations: 0, fee: Amount.limit, transfers: [0: large, 1: large])
    var snapshot = Snapshot(
      tip: connector.tip, hot: Activity(spends: [spend]), cold: Activity(),
      balances: [.hot: 1, .cold: 1], refills: [spend])
    #expect(connector.holdings(snapshot).map(\.amount) == [Amount.limit, Amount.limit])
    for id in ["a", "b"] {
      try connector.journal.append(
        .found(Finding(kind: .noOwner, subject: id, part: "", text: "", unowed: Amount.limit)))
    }
    (snapshot.hot, snapshot.refills) = (Activity(), [])
    #expect(connector.holdings(snapshot).map(\.amount) == [0, 0])
  }

  @Test func `a shortfall is exact even if its terms overflow`() throws {
    let connector = try connected(
      #""holdings":[{"asset":"LTC","held":"\#(Self.most)","arrears":"1","inFlight":"0","owed":"3","#
        + #""uncredited":"\#(Self.most)"}]"#)
    try connector.findShortfalls(remedy: "")
    #expect(connector.findings.map(\.part) == ["2.00000000"])
  }

  @Test(arguments: [0, 6, 18])
  func `the largest amount of any scale converts to a token's units and back`(decimals: Int) throws
  {
    let token = EthereumAsset(name: "T", contract: .zero, decimals: decimals)
    let most = try #require(Amount.parse(String(1 << 61)))
    #expect(token.wei(most) < .limit && token.units(token.wei(most)) == most)
    #expect(Amount.text(most) == "\(1 << 61).00000000")
    let sum = Array(repeating: Wei(bigEndianBytes: Array(repeating: 0xFF, count: 32)), count: 100)
      .sum
    #expect(sum == .sumMax && token.units(sum, roundingUp: true) == Amount.limit)
  }

  @Test func `a wallet entry with an impossible depth is unreadable`() throws {
    var reader = ActivityReader { _ in true }
    try reader.add(
      json(
        #"{"category":"send","txid":"a","vout":0,"amount":-1,"fee":-1,"confirmations":\#(Int64.min)}"#
      ))
    #expect(reader.finish(cursor: "").unreadable.map(\.transaction) == ["a"])
  }

  @Test(arguments: [Int64.min, -1, 1 << 61, .max])
  func `an impossible count from Castle is an error`(count: Int64) throws {
    let castle = try connected(
      """
      "stock":[{"network":"LTC","unused":\(count)}],
      "networks":[{"network":"LTC","asset":"LTC","confirmations":\(count)}],
      "withdrawals":[{"network":"LTC","asset":"LTC","id":"w","state":"sent","address":"a","amount":"1",
      "replaced":[],"txId":"t","output":\(count)}]
      """
    ).castle
    #expect(failure(castle.unusedAddresses).contains("'unused' is \(count)"))
    #expect(failure { try BitcoinTerms(castle.terms()) }.contains("'confirmations' is \(count)"))
    #expect(failure(castle.workList).contains("'output' is \(count)"))
  }

  @Test func `a list whose pages repeat is an error`() throws {
    let castle = try connected(#""withdrawals":[],"next":"a""#).castle
    #expect(failure(castle.workList).contains("repeats a page"))
  }

  @Test func `a journal record that the connector cannot use is an error`() throws {
    func payment(amount: Units = 1, gas: Int64 = 1, price: Wei = 1) -> JournalRecord {
      let order = PaymentOrder(id: "w", transfer: Transfer(address: "a", amount: amount))
      let offer = GasOffer(gas: gas, price: price, tip: 0, height: 0)
      let payment = NoncePayment(order: order, asset: "ETH", nonce: 0, since: 0, offer: offer)
      return .ethereum(EthereumRecord(payments: [payment]))
    }
    let cases: [(String, JournalRecord)] = [
      ("lines", .archive(.init(bytes: 0, lines: -1))), ("bytes", .archive(.init(bytes: .min))),
      ("amount", payment(amount: -1)), ("gas", payment(gas: 0)), ("price", payment(price: -1)),
      ("price", payment(price: .max)), ("addressCount", .ethereum(.init(addressCount: .max))),
      ("nonce", .ethereum(.init(accounts: [.zero: ChainAccount(nonce: -1)]))),
    ]
    for (field, record) in cases {
      let disk = FaultDisk()
      try disk.replace("/journal", with: [header, record].flatMap { JournalFile.line($0.json) })
      #expect(
        failure { try Journal("/journal", on: disk) }.contains("line 2: the JSON field '\(field)'"))
    }
  }
}
