// AdminMoneyTests: networks, reviews and wallet connectors on the admin API, with the real engine.

import Schema
import Testing

@testable import Admin
@testable import Gateway

@Suite struct AdminMoneyTests {
  let desk: OperatorDesk

  init() throws {
    desk = try OperatorDesk()
    let terms =
      #""deposits":true,"withdrawals":true,"fee":"0.0001","min":"0.001","confirmations":2"#
    let set = desk.post("networks", #"{"asset":"BTC","network":"BTC",\#(terms)}"#)
    try #require(set.status == 200, "\(set.text)")
  }

  /// Creates a service user with the custody role.
  private func connector(_ name: String, _ more: String = "") throws -> String {
    let made = desk.post("services", #"{"name":"\#(name)","role":"custody"\#(more)}"#)
    return try #require(field(made, "token"), "\(made.text)")
  }

  /// Creates an approved withdrawal for alice.
  private func approved(_ id: String) {
    let terms = #""amount":"1","fee":"0.1","network":"BTC","address":"bc1there""#
    let asked = desk.post(
      "withdrawals/request", #"{"account":"alice","asset":"BTC",\#(terms),"id":"\#(id)"}"#)
    #expect(asked.status == 200, "\(asked.text)")
    #expect(desk.post("withdrawals/approve", #"{"id":"\#(id)"}"#).status == 200)
  }

  @Test func `of a network only what is named changes`() {
    let changed = desk.post("networks", #"{"asset":"btc","network":" btc ","fee":"0.0002"}"#)
    #expect(field(changed, "fee") == "0.00020000", "\(changed.text)")
    #expect(field(changed, "deposits") == "true" && field(changed, "confirmations") == "2")
    #expect(field(changed, "max") == "0.00000000", "no bound")
    let listed = desk.get("networks")
    #expect(field(listed, "networks", "0", "network") == "BTC")
    #expect(field(listed, "networks", "1") == nil, "\(listed.text)")
  }

  @Test(arguments: [
    (#""network":"B T C""#, "network must be"),
    (#""network":"BTC","fee":"-1""#, "fee is not a decimal number"),
    (#""network":"BTC","min":"2","max":"1""#, "max must be at least min"),
    (#""network":"BTC","confirmations":0"#, "confirmations must be"),
    (#""network":"BTC","addressPattern":"bc1[""#, "addressPattern"),
    (#""network":"BTC","fees":"1""#, "unknown field fees"),
  ])
  func `a wrong term is named, and changes nothing`(_ terms: String, _ reason: String) {
    let before = desk.get("networks").text
    let answer = desk.post("networks", #"{"asset":"BTC",\#(terms)}"#)
    #expect(answer.status == 400 && answer.text.contains(reason), "\(answer.text)")
    #expect(desk.get("networks").text == before)
  }

  @Test func `an allowance is listed once it is something`() {
    #expect(field(desk.get("allowances"), "allowances", "0") == nil)
    let set = desk.post("allowances", #"{"asset":"BTC","level":2,"amount":"0.5"}"#)
    #expect(set.status == 200, "\(set.text)")
    let listed = desk.get("allowances")
    #expect(field(listed, "allowances", "0", "level") == "2", "\(listed.text)")
    #expect(field(listed, "allowances", "0", "amount") == "0.50000000")
    #expect(desk.post("allowances", #"{"asset":"BTC","level":4,"amount":"1"}"#).status == 400)
    let levels = #"[{"level":0,"amount":"0"},{"level":2,"amount":"2"},{"level":3,"amount":"9"}]"#
    let all = desk.post("allowances", #"{"asset":"BTC","levels":\#(levels)}"#)
    #expect(field(all, "levels", "2", "amount") == "9.00000000", "\(all.text)")
    let both = desk.get("allowances")
    #expect(field(both, "allowances", "0", "amount") == "2.00000000", "\(both.text)")
    #expect(field(both, "allowances", "1", "level") == "3")
    let wrong = desk.post("allowances", #"{"asset":"BTC","levels":[{"level":1}]}"#)
    #expect(wrong.status == 400 && wrong.text.contains("levels[0].amount is missing"))
  }

  @Test func `one connector pays what it has claimed, and may say everything twice`() throws {
    let (hot, other) = (try connector("hot-1"), try connector("hot-2"))
    approved("w1")
    let due = desk.get("custody/withdrawals", as: other)
    #expect(field(due, "withdrawals", "0", "send") == "1.00000000", "\(due.text)")
    #expect(field(due, "withdrawals", "0", "address") == "bc1there")
    let steps = [
      ("claim", "", "sending"), ("sent", #","txId":"f00d""#, "sent"), ("confirm", "", "confirmed"),
    ]
    for (verb, more, state) in steps {
      for repeated in ["false", "true"] {
        let answer = desk.post("withdrawals/\(verb)", #"{"id":"w1"\#(more)}"#, as: hot)
        #expect(field(answer, "state") == state, "\(verb): \(answer.text)")
        #expect(verb != "claim" || field(answer, "repeated") == repeated, "\(answer.text)")
      }
      guard state != "confirmed" else { continue }
      #expect(field(desk.get("custody/withdrawals", as: other), "withdrawals", "0") == nil)
      #expect(
        field(desk.get("custody/withdrawals", as: hot), "withdrawals", "0", "state") == state)
      #expect(desk.post("withdrawals/claim", #"{"id":"w1"}"#, as: other).status == 409)
    }
    let shown = desk.get("withdrawals?id=w1")
    #expect(field(shown, "withdrawals", "0", "txId") == "f00d", "\(shown.text)")
  }

  @Test func `a deposit is credited once it is confirmed, and never twice`() throws {
    let hot = try connector("hot-1")
    let add = desk.post(
      "custody/addresses", #"{"network":"BTC","addresses":["one","two","one"]}"#, as: hot)
    #expect(field(add, "stock") == "2", "\(add.text)")
    let alice = try #require(desk.venue.model.catalog.directory.account(named: "alice"))
    try desk.venue.administer(.money(.takeAddress(alice.id, network: "BTC")))
    #expect(field(desk.get("custody/addresses", as: hot), "stock", "0", "unused") == "1")
    let address = try #require(["one", "two"].first { report(hot, $0, "1").status == 200 })
    #expect(report(hot, "elsewhere", "1", "t2").status == 404)
    #expect(field(desk.get("deposits"), "deposits", "0", "state") == "pending")
    for _ in 0..<2 {
      let credited = report(hot, address, "2")
      #expect(field(credited, "state") == "credited", "\(credited.text)")
    }
    #expect(report(hot, address, "2", amount: "3").status == 409)
    #expect(desk.get("audit?last=1").text.contains("deposit.vanished"))
    #expect(field(desk.get("deposits"), "deposits", "0") == nil)
    let all = desk.get("deposits?account=alice")
    #expect(field(all, "deposits", "0", "amount") == "2.00000000", "\(all.text)")
    #expect(field(all, "deposits", "1") == nil)
    #expect(field(desk.get("accounts/alice"), "balances", "0", "free") == "12.00000000")
  }

  private func report(
    _ hot: String, _ address: String, _ confirmations: String, _ tx: String = "t1",
    amount: String = "2"
  ) -> Response {
    let what = #""asset":"BTC","amount":"\#(amount)","confirmations":\#(confirmations)"#
    return desk.post(
      "custody/deposits", #"{"network":"BTC","txId":"\#(tx)","address":"\#(address)",\#(what)}"#,
      as: hot)
  }

  @Test func `wallets that hold less than is owed are short`() throws {
    let hot = try connector("hot-1")
    for (amount, isShort) in [("19.99999999", "true"), ("20", "false")] {
      #expect(
        desk.post("custody/holdings", #"{"asset":"BTC","amount":"\#(amount)"}"#, as: hot).status
          == 200)
      let told = desk.get("custody/holdings")
      #expect(field(told, "holdings", "0", "owed") == "20.00000000", "\(told.text)")
      #expect(field(told, "holdings", "0", "short") == isShort)
    }
  }

  @Test func `an asset without a wallet report is not covered`() {
    let totals = desk.get("custody/holdings")
    #expect(field(totals, "holdings", "1", "asset") == "USDT", "\(totals.text)")
    #expect(field(totals, "holdings", "1", "missing") == "2000000.00000000")
    #expect(field(totals, "holdings", "1", "short") == "true")
    #expect(field(totals, "holdings", "1", "reported") == "false")
  }

  @Test func `a payment in flight is no shortfall, and hides none`() throws {
    let hot = try connector("hot-1")
    func missing(holding amount: String? = nil) -> String? {
      desk.venue.time += 1_000_000
      if let amount {
        _ = desk.post("custody/holdings", #"{"asset":"BTC","amount":"\#(amount)"}"#, as: hot)
        desk.venue.time += 1_000_000
      }
      return field(desk.get("custody/holdings"), "holdings", "0", "missing")
    }
    #expect(missing(holding: "19.5") == "0.50000000")
    approved("w1")
    #expect(desk.post("withdrawals/claim", #"{"id":"w1"}"#, as: hot).status == 200)
    #expect(missing() == "0.50000000", "the report predates the payment")
    #expect(missing(holding: "19") == "0.00000000")
    #expect(desk.post("withdrawals/sent", #"{"id":"w1","txId":"f00d"}"#, as: hot).status == 200)
    approved("w2")
    #expect(missing(holding: "18.9") == "0.10000000", "fees and unclaimed payments have not left")
    #expect(desk.post("withdrawals/confirm", #"{"id":"w1"}"#, as: hot).status == 200)
    #expect(missing(holding: "19") == "0.00000000")
  }

  @Test func `the fee account can be shown and paid out`() throws {
    func pay(_ id: String) {
      for verb in ["approve", "sent", "confirm"] {
        #expect(desk.post("withdrawals/\(verb)", #"{"id":"\#(id)"}"#).status == 200)
      }
    }
    approved("w1")
    pay("w1")
    for name in ["2", "fees"] {
      #expect(field(desk.get("accounts/\(name)"), "balances", "0", "free") == "0.10000000")
    }
    #expect(field(desk.get("custody/holdings"), "holdings", "0", "fees") == "0.10000000")
    let terms = #""asset":"BTC","amount":"0.03","id":"f1""#
    #expect(desk.post("withdrawals", #"{"account":2,\#(terms)}"#).status == 200)
    #expect(desk.post("transfers", #"{"from":"fees","to":"bob",\#(terms)}"#).status == 200)
    let request = #"{"account":"fees","address":"cold","fee":"0.01",\#(terms)}"#
    #expect(desk.post("withdrawals/request", request).status == 200)
    pay("f1")
    #expect(field(desk.get("withdrawals?account=2"), "withdrawals", "0", "account") == "fees")
    #expect(field(desk.get("accounts/2"), "balances", "0", "free") == "0.01000000")
    #expect(field(desk.get("accounts/2/transfers"), "transfers", "0", "amount") == "-0.03000000")
    let excess = #"{"account":2,"asset":"BTC","amount":"0.02","id":"f2"}"#
    #expect(desk.post("withdrawals", excess).status == 409)
    #expect(desk.get("accounts/2/statement").text.contains("report fees"))
    #expect(desk.post("keys", #"{"account":2}"#).status == 404)
    #expect(desk.get("accounts/1").status == 404)
    #expect(desk.post("accounts", #"{"name":"fees"}"#).status == 200)
    #expect(field(desk.get("accounts/fees"), "accountId") == "1003")
  }

  @Test func `a reversed deposit is listed until risk or treasury clears it`() throws {
    let hot = try connector("hot-1")
    _ = desk.post("custody/addresses", #"{"network":"BTC","addresses":["one"]}"#, as: hot)
    try desk.venue.administer(.money(.takeAddress(AccountID(1001), network: "BTC")))
    let id = try #require(field(report(hot, "one", "2", "0xAB"), "id"))
    let clear = #"{"id":"\#(id)","note":"confirmed again"}"#
    #expect(desk.post("custody/reversals/clear", clear).status == 404)
    approved("w1")
    #expect(field(report(hot, "one", "1", "ab"), "id") == id)
    let listed = desk.get("custody/reversals")
    #expect(field(listed, "reversals", "0", "status") == "unconfirmed", "\(listed.text)")
    #expect(field(listed, "reversals", "0", "account") == "alice")
    #expect(field(desk.get("custody/withdrawals", as: hot), "withdrawals", "0") == nil)
    #expect(field(desk.get("withdrawals"), "withdrawals", "0", "depositReversed") == "true")
    #expect(report(hot, "one", #"0,"gone":true"#, "ab").status == 409)
    #expect(field(desk.get("custody/reversals"), "reversals", "0", "status") == "gone")
    let (sue, rosa) = (try desk.enter("sue", "support"), try desk.enter("rosa", "risk"))
    let path = "custody/reversals/clear"
    #expect(desk.post(path, clear, as: hot).status == 403)
    #expect(desk.post(path, clear, as: sue, code: try desk.code(of: "sue")).status == 403)
    #expect(desk.post(path, clear, as: rosa).status == 401)
    #expect(desk.post(path, clear, as: rosa, code: try desk.code(of: "rosa")).status == 200)
    let record = desk.get("audit?last=1").text
    #expect(record.contains("deposit.clear") && record.contains("confirmed-again"), "\(record)")
    #expect(field(desk.get("custody/reversals"), "reversals", "0") == nil)
    #expect(field(desk.get("withdrawals"), "withdrawals", "0", "depositReversed") == "false")
  }

  @Test func `a service's token counts at its addresses only`() throws {
    let near = try connector("near", #","addresses":["1.2.0.0/16","2001:db8::/32"]"#)
    let far = try connector("far", #","addresses":["1.2.3.5"]"#)
    #expect(desk.get("custody/withdrawals", as: near).status == 200)
    let refused = desk.get("custody/withdrawals", as: far)
    #expect(refused.status == 401 && field(refused, "code") == "address", "\(refused.text)")
    // Stripping the address restriction from the token makes it invalid.
    #expect(desk.get("custody/withdrawals", as: String(far.prefix(43))).status == 401)
    let profile = desk.post("people/far/profile")
    #expect(field(profile, "sessions", "0", "address") == "1.2.3.5/32", "\(profile.text)")
  }
}
