// AdminFundsTests: networks, reviews and wallet connectors on the admin API, with the real engine.

import Schema
import Testing

@testable import Admin
@testable import Gateway

@Suite struct AdminFundsTests {
  let admin: AdminFixture

  init() throws {
    admin = try AdminFixture()
    let terms =
      #""deposits":true,"withdrawals":true,"fee":"0.0001","min":"0.001","confirmations":2,"#
      + #""creditMax":"1000","networkFeeMax":"100","addressPattern":".+""#
    let set = admin.post("networks", #"{"asset":"BTC","network":"BTC",\#(terms)}"#)
    try #require(set.status == 200, "\(set.text)")
  }

  /// Creates a service user with the custody role.
  private func connector(_ name: String, _ more: String = "") throws -> String {
    let made = admin.post("services", #"{"name":"\#(name)","role":"custody"\#(more)}"#)
    return try #require(field(made, "token"), "\(made.text)")
  }

  /// Creates an approved withdrawal for alice.
  private func approved(_ id: String) {
    let terms = #""amount":"1","fee":"0.1","network":"BTC","address":"bc1there""#
    let requested = admin.post(
      "withdrawals/request", #"{"account":"alice","asset":"BTC",\#(terms),"id":"\#(id)"}"#)
    #expect(requested.status == 200, "\(requested.text)")
    #expect(admin.post("withdrawals/approve", #"{"id":"\#(id)"}"#).status == 200)
  }

  @Test func `updating a network changes only the given fields`() {
    let changed = admin.post("networks", #"{"asset":"btc","network":" btc ","fee":"0.0002"}"#)
    #expect(field(changed, "fee") == "0.00020000", "\(changed.text)")
    #expect(field(changed, "deposits") == "true" && field(changed, "confirmations") == "2")
    #expect(field(changed, "max") == "0.00000000", "no bound")
    let listed = admin.get("networks")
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
    (
      #""network":"NEW","deposits":true"#,
      "terms: confirmations, creditMax, networkFeeMax, addressFormat or addressPattern;"
    ),
    (#""network":"SEPA","withdrawals":true,"addressFormat":"iban""#, "terms: creditMax;"),
    (#""network":"BTC","creditMax":"0""#, "terms: creditMax;"),
    (#""network":"BTC","addressPattern":"""#, "terms: addressFormat or addressPattern;"),
  ])
  func `rejects an invalid network field by name and changes nothing`(
    _ terms: String, _ reason: String
  ) {
    let before = admin.get("networks").text
    let response = admin.post("networks", #"{"asset":"BTC",\#(terms)}"#)
    #expect(response.status == 400 && response.text.contains(reason), "\(response.text)")
    #expect(admin.get("networks").text == before)
  }

  @Test func `a stored network without limits holds deposits, and can be closed but not opened`()
    throws
  {
    var old = Network(asset: AssetID(1), name: "OLD")
    (old.takesDeposits, old.takesWithdrawals, old.sharedAddress) = (true, true, "pot")
    try admin.venue.administer(.funds(.setNetwork(old)))
    func post(_ path: String, _ members: String, as token: String? = nil) -> Response {
      let body = #"{"asset":"BTC","network":"OLD",\#(members)}"#
      return token.map { admin.post(path, body, as: $0) } ?? admin.post(path, body)
    }
    let (hot, tag) = (try connector("hot"), DepositTag.of(AccountID(1001)))
    let report = #""txId":"aa","address":"pot","tag":"\#(tag)","amount":"1","confirmations":1"#
    #expect(field(post("custody/deposits", report, as: hot), "state") == "pending")
    #expect(field(admin.get("deposits?review=held"), "deposits", "0", "reason") == "creditMax")
    #expect(
      field(post("custody/fees", #""txId":"bb","amount":"0.1""#, as: hot), "code") == "feeLimit")
    #expect(post("networks", #""withdrawals":false,"fee":"0.1""#).status == 200)
    #expect(field(post("networks", #""withdrawals":true"#), "code") == "terms")
  }

  @Test func `one confirmation must be named with the terms, but not to open a network again`() {
    func post(_ members: String) -> Int {
      admin.post("networks", #"{"asset":"BTC","network":"NEW",\#(members)}"#).status
    }
    let terms = #""creditMax":"1","networkFeeMax":"1","addressPattern":".+""#
    #expect(post(terms) == 400 && post(#"\#(terms),"confirmations":1"#) == 200)
    #expect([true, false, true].map { post(#""deposits":\#($0)"#) } == [200, 200, 200])
  }

  @Test func `lists only non-zero withdrawal limits`() {
    #expect(field(admin.get("allowances"), "allowances", "0") == nil)
    let set = admin.post("allowances", #"{"asset":"BTC","level":2,"amount":"0.5"}"#)
    #expect(set.status == 200, "\(set.text)")
    let listed = admin.get("allowances")
    #expect(field(listed, "allowances", "0", "level") == "2", "\(listed.text)")
    #expect(field(listed, "allowances", "0", "amount") == "0.50000000")
    #expect(admin.post("allowances", #"{"asset":"BTC","level":4,"amount":"1"}"#).status == 400)
    let levels = #"[{"level":0,"amount":"0"},{"level":2,"amount":"2"},{"level":3,"amount":"9"}]"#
    let all = admin.post("allowances", #"{"asset":"BTC","levels":\#(levels)}"#)
    #expect(field(all, "levels", "2", "amount") == "9.00000000", "\(all.text)")
    let both = admin.get("allowances")
    #expect(field(both, "allowances", "0", "amount") == "2.00000000", "\(both.text)")
    #expect(field(both, "allowances", "1", "level") == "3")
    let wrong = admin.post("allowances", #"{"asset":"BTC","levels":[{"level":1}]}"#)
    #expect(wrong.status == 400 && wrong.text.contains("levels[0].amount is missing"))
  }

  @Test func `only the connector that claimed a withdrawal pays it, and its calls are idempotent`()
    throws
  {
    let (hot, other) = (try connector("hot-1"), try connector("hot-2"))
    approved("w1")
    let due = admin.get("custody/withdrawals", as: other)
    #expect(field(due, "withdrawals", "0", "send") == "1.00000000", "\(due.text)")
    #expect(field(due, "withdrawals", "0", "address") == "bc1there")
    let steps = [
      ("claim", "", "sending"), ("sent", #","txId":"f00d""#, "sent"), ("confirm", "", "confirmed"),
    ]
    for (verb, more, state) in steps {
      for repeated in ["false", "true"] {
        let response = admin.post("withdrawals/\(verb)", #"{"id":"w1"\#(more)}"#, as: hot)
        #expect(field(response, "state") == state, "\(verb): \(response.text)")
        #expect(verb != "claim" || field(response, "repeated") == repeated, "\(response.text)")
      }
      guard state != "confirmed" else { continue }
      #expect(field(admin.get("custody/withdrawals", as: other), "withdrawals", "0") == nil)
      #expect(
        field(admin.get("custody/withdrawals", as: hot), "withdrawals", "0", "state") == state)
      #expect(admin.post("withdrawals/claim", #"{"id":"w1"}"#, as: other).status == 409)
    }
    let shown = admin.get("withdrawals?id=w1")
    #expect(field(shown, "withdrawals", "0", "txId") == "f00d", "\(shown.text)")
  }

  @Test func `a deposit is credited once it is confirmed, and never twice`() throws {
    let hot = try connector("hot-1")
    let add = admin.post(
      "custody/addresses", #"{"network":"BTC","addresses":["one","two","one"]}"#, as: hot)
    #expect(field(add, "stock") == "2", "\(add.text)")
    let alice = try #require(admin.venue.model.catalog.directory.account(named: "alice"))
    try admin.venue.administer(.funds(.takeAddress(alice.id, network: "BTC")))
    #expect(field(admin.get("custody/addresses", as: hot), "stock", "0", "unused") == "1")
    let address = try #require(["one", "two"].first { report(hot, $0, "1").status == 200 })
    #expect(report(hot, "elsewhere", "1", "t2").status == 404)
    #expect(field(admin.get("deposits"), "deposits", "0", "state") == "pending")
    for _ in 0..<2 {
      let credited = report(hot, address, "2")
      #expect(field(credited, "state") == "credited", "\(credited.text)")
    }
    #expect(report(hot, address, "2", amount: "3").status == 409)
    let records = admin.get("audit?last=2").text
    #expect(records.contains("deposit.vanished") && records.contains("network.halt"), "\(records)")
    #expect(field(admin.get("deposits"), "deposits", "0") == nil)
    let all = admin.get("deposits?account=alice")
    #expect(field(all, "deposits", "0", "amount") == "2.00000000", "\(all.text)")
    #expect(field(all, "deposits", "1") == nil)
    #expect(field(admin.get("accounts/alice"), "balances", "0", "free") == "12.00000000")
  }

  private func report(
    _ hot: String, _ address: String, _ confirmations: String, _ tx: String = "t1",
    amount: String = "2"
  ) -> Response {
    let what = #""asset":"BTC","amount":"\#(amount)","confirmations":\#(confirmations)"#
    return admin.post(
      "custody/deposits", #"{"network":"BTC","txId":"\#(tx)","address":"\#(address)",\#(what)}"#,
      as: hot)
  }

  @Test func `reports a shortfall when wallets hold less than the liabilities`() throws {
    let hot = try connector("hot-1")
    for (amount, isShort) in [("19.99999999", "true"), ("20", "false")] {
      #expect(
        admin.post("custody/holdings", #"{"asset":"BTC","amount":"\#(amount)"}"#, as: hot).status
          == 200)
      let reported = admin.get("custody/holdings")
      #expect(field(reported, "holdings", "0", "owed") == "20.00000000", "\(reported.text)")
      #expect(field(reported, "holdings", "0", "short") == isShort)
    }
  }

  @Test func `an asset without a wallet report is not covered`() {
    let totals = admin.get("custody/holdings")
    #expect(field(totals, "holdings", "1", "asset") == "USDT", "\(totals.text)")
    #expect(field(totals, "holdings", "1", "missing") == "2000000.00000000")
    #expect(field(totals, "holdings", "1", "short") == "true")
    #expect(field(totals, "holdings", "1", "reported") == "false")
  }

  @Test func `a payment in flight neither causes nor hides a shortfall`() throws {
    let hot = try connector("hot-1")
    func missing(holding amount: String? = nil) -> String? {
      admin.venue.time += 1_000_000
      if let amount {
        _ = admin.post("custody/holdings", #"{"asset":"BTC","amount":"\#(amount)"}"#, as: hot)
        admin.venue.time += 1_000_000
      }
      return field(admin.get("custody/holdings"), "holdings", "0", "missing")
    }
    #expect(missing(holding: "19.5") == "0.50000000")
    approved("w1")
    #expect(admin.post("withdrawals/claim", #"{"id":"w1"}"#, as: hot).status == 200)
    #expect(missing() == "0.50000000", "the report predates the payment")
    #expect(missing(holding: "19.5") == "0.50000000", "a claimed payment has not left")
    #expect(admin.post("withdrawals/sent", #"{"id":"w1","txId":"f00d"}"#, as: hot).status == 200)
    #expect(missing() == "0.50000000", "the report still includes the payment")
    #expect(missing(holding: "19") == "0.00000000")
    approved("w2")
    #expect(missing(holding: "18.9") == "0.10000000", "fees and unclaimed payments have not left")
    #expect(admin.post("withdrawals/confirm", #"{"id":"w1"}"#, as: hot).status == 200)
    #expect(missing(holding: "19") == "0.00000000")
  }

  @Test func `the fee account can be shown and paid out`() throws {
    func pay(_ id: String) {
      for verb in ["approve", "sent", "confirm"] {
        #expect(admin.post("withdrawals/\(verb)", #"{"id":"\#(id)"}"#).status == 200)
      }
    }
    approved("w1")
    pay("w1")
    for name in ["2", "fees"] {
      #expect(field(admin.get("accounts/\(name)"), "balances", "0", "free") == "0.10000000")
    }
    #expect(field(admin.get("custody/holdings"), "holdings", "0", "fees") == "0.10000000")
    let terms = #""asset":"BTC","amount":"0.03","id":"f1""#
    #expect(admin.post("withdrawals", #"{"account":2,\#(terms)}"#).status == 200)
    #expect(admin.post("transfers", #"{"from":"fees","to":"bob",\#(terms)}"#).status == 200)
    let request = #"{"account":"fees","address":"cold","fee":"0.01",\#(terms)}"#
    #expect(admin.post("withdrawals/request", request).status == 200)
    pay("f1")
    #expect(field(admin.get("withdrawals?account=2"), "withdrawals", "0", "account") == "fees")
    #expect(field(admin.get("accounts/2"), "balances", "0", "free") == "0.01000000")
    #expect(field(admin.get("accounts/2/transfers"), "transfers", "0", "amount") == "-0.03000000")
    let excess = #"{"account":2,"asset":"BTC","amount":"0.02","id":"f2"}"#
    #expect(admin.post("withdrawals", excess).status == 409)
    #expect(admin.get("accounts/2/statement").text.contains("report fees"))
    #expect(admin.post("keys", #"{"account":2}"#).status == 404)
    #expect(admin.get("accounts/1").status == 404)
    #expect(admin.post("accounts", #"{"name":"fees"}"#).status == 200)
    #expect(field(admin.get("accounts/fees"), "accountId") == "1003")
  }

  @Test func `a reversed deposit is listed until risk or treasury clears it`() throws {
    let hot = try connector("hot-1")
    _ = admin.post("custody/addresses", #"{"network":"BTC","addresses":["one"]}"#, as: hot)
    try admin.venue.administer(.funds(.takeAddress(AccountID(1001), network: "BTC")))
    let id = try #require(field(report(hot, "one", "2", "0xAB"), "id"))
    let clear = #"{"id":"\#(id)","note":"confirmed again"}"#
    #expect(admin.post("custody/reversals/clear", clear).status == 404)
    approved("w1")
    #expect(field(report(hot, "one", "1", "ab"), "id") == id)
    let listed = admin.get("custody/reversals")
    #expect(field(listed, "reversals", "0", "status") == "unconfirmed", "\(listed.text)")
    #expect(field(listed, "reversals", "0", "account") == "alice")
    #expect(field(admin.get("custody/withdrawals", as: hot), "withdrawals", "0") == nil)
    #expect(field(admin.get("withdrawals"), "withdrawals", "0", "depositReversed") == "true")
    #expect(report(hot, "one", #"0,"gone":true"#, "ab").status == 409)
    #expect(field(admin.get("custody/reversals"), "reversals", "0", "status") == "gone")
    let (sue, rosa) = (
      try admin.addOperator("sue", "support"), try admin.addOperator("rosa", "risk")
    )
    let path = "custody/reversals/clear"
    #expect(admin.post(path, clear, as: hot).status == 403)
    #expect(admin.post(path, clear, as: sue, code: try admin.code(of: "sue")).status == 403)
    #expect(admin.post(path, clear, as: rosa).status == 401)
    #expect(admin.post(path, clear, as: rosa, code: try admin.code(of: "rosa")).status == 200)
    let record = admin.get("audit?last=1").text
    #expect(
      record.contains("deposit.clear") && record.contains("note=confirmed%20again"), "\(record)")
    #expect(field(admin.get("custody/reversals"), "reversals", "0") == nil)
    #expect(field(admin.get("withdrawals"), "withdrawals", "0", "depositReversed") == "false")
  }

  @Test func `a service's token works only from its allowed addresses`() throws {
    let near = try connector("near", #","addresses":["1.2.0.0/16","2001:db8::/32"]"#)
    let far = try connector("far", #","addresses":["1.2.3.5"]"#)
    #expect(admin.get("custody/withdrawals", as: near).status == 200)
    let rejected = admin.get("custody/withdrawals", as: far)
    #expect(rejected.status == 401 && field(rejected, "code") == "address", "\(rejected.text)")
    // Stripping the address restriction from the token makes it invalid.
    #expect(admin.get("custody/withdrawals", as: String(far.prefix(43))).status == 401)
    let profile = admin.post("people/far/profile")
    #expect(field(profile, "sessions", "0", "address") == "1.2.3.5/32", "\(profile.text)")
  }
}
