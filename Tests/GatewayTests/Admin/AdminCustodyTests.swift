// AdminCustodyTests: fee bumps, network fees, wallet holdings, bound tokens and deposit reviews on the admin API.

import Schema
import Testing
import Wire

@testable import Admin
@testable import Gateway

@Suite struct AdminCustodyTests {
  let admin: AdminFixture
  let hot: String

  init() throws {
    admin = try AdminFixture()
    for name in ["BTC", "SIDE"] {
      let terms =
        #""deposits":true,"withdrawals":true,"confirmations":2,"creditMax":"1000","networkFeeMax":"100","addressPattern":".+""#
      try #require(
        admin.post("networks", #"{"asset":"BTC","network":"\#(name)",\#(terms)}"#).status == 200)
    }
    hot = try #require(field(admin.post("services", #"{"name":"hot","role":"custody"}"#), "token"))
    _ = admin.post("custody/addresses", #"{"network":"BTC","addresses":["a1","a2","a3"]}"#)
    try admin.venue.administer(.funds(.takeAddress(AccountID(1001), network: "BTC")))
  }

  /// Posts the members of a JSON object, written with single quotes.
  private func post(_ path: String, _ members: String, as token: String? = nil) -> Response {
    let body = "{\(members.replacing("'", with: "\""))}"
    guard let token else { return admin.post(path, body) }
    return admin.post(path, body, as: token)
  }

  private func request(_ id: String, network: String = "BTC") {
    let terms = "'account':'alice','asset':'BTC','amount':'1','address':'there'"
    #expect(
      post("withdrawals/request", "\(terms),'network':'\(network)','id':'\(id)'").status == 200)
  }

  private func approve(_ id: String, network: String = "BTC") {
    request(id, network: network)
    #expect(post("withdrawals/approve", "'id':'\(id)'").status == 200)
  }

  private func step(_ verb: String, _ members: String = "", id: String = "w1") -> Response {
    post("withdrawals/\(verb)", "'id':'\(id)'" + (members.isEmpty ? "" : ",\(members)"), as: hot)
  }

  private func report(_ tx: String, _ more: String = "'confirmations':2", to address: String = "a1")
    -> Response
  {
    let terms = "'network':'BTC','asset':'BTC','amount':'2','address':'\(address)'"
    return post("custody/deposits", "\(terms),'txId':'\(tx)',\(more)", as: hot)
  }

  private func reserve(_ name: String) -> String? {
    field(admin.get("custody/holdings"), "holdings", "0", name)
  }

  private var balance: String? { field(admin.get("accounts/alice"), "balances", "0", "free") }

  @Test func `a withdrawal without a network is paid by hand, and no connector gets it`() {
    let terms = "'account':'alice','asset':'BTC','amount':'1','address':'there','id':'w1'"
    #expect(post("withdrawals/request", "\(terms),'network':'BCT'").status == 400)
    #expect(post("withdrawals/request", terms).status == 200)
    #expect(post("withdrawals/approve", "'id':'w1'").status == 200)
    approve("w2")

    let listed = admin.get("custody/withdrawals", as: hot).json["withdrawals"]?.elements
    #expect(listed?.map { $0["id"]?.text } == ["w2"])
    for response in [step("claim"), post("withdrawals/claim", "'id':'w1'")] {
      #expect(response.status == 409 && response.text.contains("pays it by hand"))
    }
    #expect(step("sent", "'txId':'aa'").status == 409)
    #expect(post("withdrawals/claim", "'id':'w9'").status == 404)

    // The operator marks the withdrawal as sent first, so that the customer cannot cancel it during the payment.
    #expect(post("withdrawals/sent", "'id':'w1'").status == 200)
    #expect(post("withdrawals/cancel", "'id':'w1'").status == 409)
    #expect(!admin.get("custody/withdrawals").text.contains("w1"))
    for response in [step("claim"), post("withdrawals/claim", "'id':'w1'")] {
      #expect(response.status == 409 && response.text.contains("pays it by hand"))
    }
    #expect(post("withdrawals/sent", "'id':'w1','note':'aa'").status == 200)
    #expect(field(post("withdrawals/confirm", "'id':'w1'"), "state") == "confirmed")
  }

  @Test func `a connector completes a withdrawal without a network that it claimed earlier`() throws
  {
    let admin = try AdminFixture(venue: Venue(version: Behaviour.exclusiveClaims - 1))
    let terms = #""account":"alice","asset":"BTC","amount":"1","address":"there""#
    #expect(admin.post("withdrawals/request", #"{\#(terms),"id":"w1"}"#).status == 200)
    #expect(admin.post("withdrawals/approve", #"{"id":"w1"}"#).status == 200)
    // Earlier releases let this command reach the log.
    try admin.venue.administer(.funds(.claim(id: "w1")))
    try admin.venue.upgrade()
    #expect(field(admin.post("withdrawals/claim", #"{"id":"w1"}"#), "repeated") == "true")
    #expect(admin.post("withdrawals/sent", #"{"id":"w1","txId":"aa"}"#).status == 200)
  }

  @Test func `an operator must name the transaction of a claimed withdrawal`() {
    approve("w1")
    #expect(step("claim").status == 200)
    let marked = post("withdrawals/sent", "'id':'w1'")
    #expect(marked.status == 409 && marked.text.contains("do not pay it by hand"))
    #expect(post("withdrawals/sent", "'id':'w1','note':'bb'").status == 200)
    #expect(step("sent", "'txId':'aa'").status == 409)
  }

  @Test func `any version of a bumped payment can be confirmed, and every report can be repeated`()
  {
    approve("w1")
    #expect(step("claim").status == 200)
    #expect(step("sent", "'txId':'aa','output':1").status == 200)
    #expect(step("sent", "'txId':'bb'").status == 409)
    #expect(field(step("sent", "'txId':'bb','replaces':'cc'"), "code") == "transaction")
    #expect(step("sent", "'txId':'bb','replaces':'0xAA','output':0").status == 200)
    let reports = ["'txId':'aa'", "'txId':'aa','output':1", "'txId':'bb','replaces':'aa'"]
    for again in reports { #expect(field(step("sent", again), "repeated") == "true") }
    #expect(field(admin.get("custody/withdrawals", as: hot), "withdrawals", "0", "txId") == "bb")
    #expect(field(step("confirm", "'txId':'cc'"), "code") == "transaction")
    for _ in 0..<2 {
      #expect(field(step("confirm", "'txId':'aa','output':1"), "state") == "confirmed")
    }
    for again in reports { #expect(field(step("sent", again), "state") == "confirmed") }
    #expect(step("sent", "'txId':'cc'").status == 409 && step("claim").status == 409)
    let shown = admin.get("withdrawals?network=btc")
    #expect(shown.text.contains(#""txId":"aa","output":1,"replaced":["bb"]"#), "\(shown.text)")
    #expect(balance == "9.00000000")
    approve("w2")
    #expect(post("withdrawals/fail", "'id':'w2'").status == 200)
    #expect(field(step("sent", "'txId':'dd'", id: "w2"), "code") == "closed")
    #expect(step("sent", "'txId':'dd'", id: "w3").status == 404)
  }

  @Test func `the work list is filtered and paged, and a claim keeps its place`() throws {
    for (id, network) in [("w1", "BTC"), ("w2", "SIDE"), ("w3", "BTC")] {
      approve(id, network: network)
    }
    let first = admin.get("custody/withdrawals?network=BTC&limit=1", as: hot)
    #expect(
      field(first, "withdrawals", "0", "id") == "w1" && field(first, "withdrawals", "1") == nil)
    #expect(step("claim").status == 200)
    let next = try #require(field(first, "next"))
    let second = admin.get("custody/withdrawals?network=BTC&after=\(next)", as: hot)
    #expect(
      field(second, "withdrawals", "0", "id") == "w3" && second.text.contains(#""next":null"#))
    #expect(admin.get("custody/withdrawals?after=w1", as: hot).status == 400)
  }

  @Test func `a bound token acts only on its networks, and excludes unbound ones`() throws {
    let other = try #require(field(post("services", "'name':'other','role':'custody'"), "token"))
    #expect(post("custody/connectors", "'service':'hot','networks':['none']").status == 404)
    #expect(post("custody/connectors", "'service':'hot','networks':['side']").status == 200)
    #expect(field(admin.get("custody/connectors"), "connectors", "0", "name") == "hot")
    #expect(field(report("t1"), "code") == "network")
    for (token, network) in [(hot, "BTC"), (other, "SIDE")] {
      approve("to-\(network)", network: network)
      #expect(!admin.get("custody/withdrawals", as: token).text.contains("to-\(network)"))
      let amount = "'network':'\(network)','asset':'BTC','amount':'1'"
      for (path, members) in [
        ("withdrawals/claim", "'id':'to-\(network)'"), ("custody/fees", "\(amount),'txId':'aa'"),
        ("custody/holdings", "\(amount),'wallet':'hot'"),
        ("custody/addresses", "'network':'\(network)','addresses':['b']"),
        ("custody/addresses/retire", "'network':'\(network)','all':true"),
      ] {
        #expect(post(path, members, as: token).status == 403, "\(path)")
      }
    }
    #expect(step("claim", id: "to-SIDE").status == 200)
    #expect(post("custody/connectors", "'service':'hot','networks':[]").status == 200)
    #expect(field(report("t1"), "state") == "credited")
  }

  @Test func `wallets add up, and a payment that they still hold hides no shortfall`() throws {
    func tell(_ wallet: String, _ amount: Double, _ more: String = "") {
      let members = "'asset':'BTC','network':'BTC','wallet':'\(wallet)','amount':'\(amount)'\(more)"
      #expect(post("custody/holdings", members, as: hot).status == 200)
    }
    let owed = try #require(reserve("owed").flatMap { Double($0) })
    #expect(post("custody/holdings", "'asset':'BTC','amount':'1000'", as: hot).status == 200)
    approve("w1")
    #expect(step("claim").status == 200)
    tell("cold", owed - 3)
    tell("hot", 2)
    #expect(reserve("missing") == "1.00000000" && reserve("inFlight") == "0.00000000")
    #expect(step("sent", "'txId':'aa'").status == 200)
    tell("hot", 2, ",'inFlight':'0'")
    #expect(reserve("missing") == "1.00000000")
    tell("hot", 2, ",'inFlight':'5'")
    #expect(reserve("missing") == "0.00000000" && reserve("inFlight") == "1.00000000")
    #expect(
      post("custody/holdings/remove", "'asset':'BTC','network':'BTC','wallet':'cold'").status == 200
    )
    #expect(reserve("held") == "2.00000000")
  }

  @Test func `only an operator dismisses a finding, and a new report does not undo that`() throws {
    let (name, other) = ("'network':'btc','id':'theft'", "'network':'BTC','id':'locked'")
    #expect(post("custody/findings", "\(name),'text':'line\\nbreak'", as: hot).status == 400)
    #expect(post("custody/findings", "\(name),'text':'first'", as: hot).status == 200)
    #expect(
      post("custody/findings", "\(other),'text':'x','dismissible':false", as: hot).status == 200)
    #expect(post("custody/findings/dismiss", name, as: hot).status == 403)
    #expect(post("custody/findings/dismiss", other).status == 409)
    #expect(post("custody/findings/dismiss", name).status == 200)
    #expect(post("custody/findings", "\(name),'text':'second'", as: hot).status == 200)
    #expect(!admin.get("custody/findings").text.contains("theft"))
    #expect(
      admin.get("custody/findings?dismissed=true").text.contains(
        #""second","dismissible":true,"dismissed":true"#))
    #expect(field(admin.get("custody/findings?network=side"), "findings", "0", "id") == nil)
    #expect(post("custody/findings/remove", name, as: hot).status == 200)
    #expect(post("custody/findings/dismiss", name).status == 404)
    #expect(post("custody/connectors", "'service':'hot','networks':['SIDE']").status == 200)
    #expect(post("custody/findings/remove", other, as: hot).status == 403)
  }

  @Test func `an empty fee account accrues arrears, which a deposit to its address pays`() {
    let fee = "'network':'BTC','asset':'BTC','txId':'aa'"
    for repeated in ["false", "true"] {
      #expect(field(post("custody/fees", "\(fee),'amount':'0.5'", as: hot), "repeated") == repeated)
    }
    #expect(post("custody/fees", "\(fee),'amount':'0.6'", as: hot).status == 409)
    #expect(field(admin.get("custody/fees"), "fees", "0", "amount") == "0.50000000")
    #expect(reserve("arrears") == "0.50000000")
    for _ in 0..<2 {
      #expect(field(post("custody/fees/address", "'network':'BTC'"), "address") == "a2")
    }
    #expect(field(report("t1", to: "a2"), "accountId") == "2")
    #expect(reserve("arrears") == "0.00000000" && reserve("fees") == "1.50000000")
  }

  @Test func `a connector cannot book a fee above the limit, but the admin token can`() {
    #expect(post("networks", "'asset':'BTC','network':'BTC','networkFeeMax':'0.1'").status == 200)
    let fee = "'network':'BTC','asset':'BTC','txId':'aa','amount':'0.5'"
    let refused = post("custody/fees", fee, as: hot)
    #expect(refused.status == 409 && field(refused, "code") == "feeLimit")
    #expect(field(post("custody/fees", fee), "repeated") == "false")
    #expect(field(post("custody/fees", fee, as: hot), "repeated") == "true")
  }

  @Test func `an output is credited once, whether it is assigned or reported first`() throws {
    let terms = "'account':'alice','asset':'BTC','network':'BTC','amount':'2'"
    let (first, second) = (String(repeating: "ab", count: 32), String(repeating: "cd", count: 32))
    #expect(post("deposits/assign", "\(terms),'txId':'0x\(first)'").status == 200)
    #expect(field(report("0x\(first)"), "state") == "credited" && balance == "12.00000000")
    // An approved proposal books the assignment without the route's own check.
    #expect(field(report("0x\(second)"), "state") == "credited")
    let id = Hex.encode(
      ReportDeposit.hash(network: "BTC", transaction: second, output: 0).prefix(16))
    let booking = "'account':'alice','asset':'BTC','amount':'2','id':'\(id)'"
    #expect(post("deposits", booking).status == 409 && balance == "14.00000000")
  }

  @Test func `a retired address is never assigned or added again`() {
    #expect(
      post("custody/addresses/retire", "'network':'BTC','addresses':['a2','a1']").status == 409)
    #expect(
      field(post("custody/addresses/retire", "'network':'BTC','addresses':['a3']"), "stock") == "1")
    #expect(field(post("custody/addresses/retire", "'network':'BTC','all':true"), "stock") == "0")
    #expect(field(post("custody/addresses", "'network':'BTC','addresses':['a2']"), "stock") == "0")
    #expect(report("t1", to: "a2").status == 404 && report("t1").status == 200)
    let retired = admin.get("custody/addresses/list?state=retired&limit=1")
    let rest = admin.get(
      "custody/addresses/list?state=retired&after=\(field(retired, "next") ?? "")")
    #expect([retired, rest].map { field($0, "addresses", "0", "address") } == ["a2", "a3"])
  }

  @Test func `a deposit above the daily sum waits for an operator with a code`() throws {
    #expect(post("networks", "'asset':'BTC','network':'BTC','creditMax':'3'").status == 200)
    #expect(field(report("t1"), "state") == "credited")
    let id = try #require(field(report("t2"), "id"))
    #expect(field(admin.get("deposits?review=held"), "deposits", "0", "reason") == "creditMax")
    #expect(balance == "12.00000000" && reserve("uncredited") == "2.00000000")
    let (rosa, body) = (try admin.addOperator("rosa", "risk"), #"{"id":"\#(id)"}"#)
    #expect(admin.post("deposits/release", body, as: hot).status == 403)
    #expect(admin.post("deposits/release", body, as: rosa).status == 401)
    let released = admin.post("deposits/release", body, as: rosa, code: try admin.code(of: "rosa"))
    #expect(field(released, "state") == "credited", "\(released.text)")
    let record = admin.get("audit?last=1").text
    #expect(record.contains("deposit.release") && record.contains("amount=2"), "\(record)")
    #expect(field(admin.post("deposits/release", body), "repeated") == "true")
    #expect(admin.post("deposits/hold", body).status == 409 && balance == "14.00000000")
  }

  @Test func `a connector pays a returned deposit like a withdrawal`() throws {
    let id = try #require(field(report("t1", "'confirmations':1"), "id"))
    #expect(post("deposits/hold", "'id':'\(id)','note':'stolen coins'").status == 200)
    #expect(
      post("networks", "'asset':'BTC','network':'BTC','addressFormat':' Base58Check '").status
        == 200)
    let back = "'id':'\(id)','address':'1A1zP1eP5QGefi2DMPTfTL5SLmv7DivfNa'"
    #expect(field(post("deposits/return", back), "code") == "review", "not confirmed yet")
    #expect(field(report("t1"), "state") == "pending")
    #expect(post("deposits/return", back.replacing("fNa", with: "fNb")).status == 400)
    let payment = try #require(field(post("deposits/return", back), "withdrawal"))
    #expect(post("deposits/release", "'id':'\(id)'").status == 409)
    #expect(field(step("claim", id: payment), "send") == "2.00000000")
    #expect(step("sent", "'txId':'aa'", id: payment).status == 200)
    #expect(step("confirm", id: payment).status == 200)
    #expect(field(post("deposits/return", back), "repeated") == "true")
    #expect(field(report("t1"), "state") == "returned" && balance == "10.00000000")
    #expect(field(admin.get("custody/deposits?state=returned"), "deposits", "0", "id") == id)
  }

  @Test func `a screened withdrawal cannot be approved before its verdict`() throws {
    #expect(post("networks", "'asset':'BTC','network':'BTC','screening':true").status == 200)
    request("w1", network: "btc")
    #expect(field(post("withdrawals/approve", "'id':'w1'"), "code") == "review")
    let verdict = CustodyCommand.screen(
      ScreeningItem(.withdrawal, id: "w1"), passes: false, reason: "why")
    try admin.venue.administer(.funds(.custody(verdict)))
    #expect(field(admin.get("withdrawals"), "withdrawals", "0", "reason") == "why")
    #expect(field(post("withdrawals/approve", "'id':'w1'"), "state") == "approved")
    request("w2")
    #expect(admin.venue.model.screeningQueue(limit: 9).map(\.id) == ["w2"])
    #expect(post("withdrawals/cancel", "'id':'w2'").status == 200)
    #expect(admin.venue.model.screeningQueue(limit: 9).isEmpty)
  }

  @Test func `an operator settles a sent withdrawal only in agreement with its connector`() {
    for id in ["w1", "w2", "w3"] {
      approve(id)
      #expect(
        step("claim", id: id).status == 200 && step("sent", "'txId':'t\(id)'", id: id).status == 200
      )
      #expect(field(post("withdrawals/fail", "'id':'\(id)'"), "code") == "connector")
    }
    for id in ["reverted:w1", "payment:w2:refundable", "payment:w3:0a1b2c3d"] {
      #expect(
        post("custody/findings", "'network':'BTC','id':'\(id)','text':'lost'", as: hot).status
          == 200)
    }
    #expect(field(post("withdrawals/confirm", "'id':'w1'"), "code") == "connector")
    #expect(
      ["w1", "w2", "w3"].map { post("withdrawals/fail", "'id':'\($0)'").status } == [200, 200, 409])
    // A replacement ends the permission, and a lock of the connector does not give one.
    #expect(
      post(
        "custody/findings", "'network':'BTC','id':'payment:w3:refundable','text':'lost'", as: hot
      ).status == 200)
    #expect(step("sent", "'txId':'new','replaces':'tw3'", id: "w3").status == 200)
    #expect(post("people/hot/lock", "").status == 200)
    #expect(field(post("withdrawals/fail", "'id':'w3'"), "code") == "connector")
    #expect(post("people/hot/close", "").status == 200)
    #expect(post("withdrawals/fail", "'id':'w3'").status == 200 && balance == "10.00000000")
  }

  @Test func `an operator's withdrawal needs a destination that a customer could use`() {
    approve("earlier")
    let terms = "'addressPattern':'r[a-z]+','tagPattern':'[0-9]+','needsTag':true,'max':'2'"
    #expect(post("networks", "'asset':'BTC','network':'BTC',\(terms)").status == 200)
    func request(_ members: String, amount: Int = 1) -> Response {
      post(
        "withdrawals/request",
        "'account':'alice','asset':'BTC','network':'BTC','id':'w1','amount':'\(amount)',\(members)")
    }
    for wrong in ["'address':'rich'", "'address':'poor','tag':'1'", "'address':'rich','tag':'x'"] {
      #expect(request(wrong).status == 400, "\(wrong)")
    }
    #expect(request("'address':'rich','tag':'7'", amount: 3).text.contains("the max of BTC"))
    #expect(request("'address':'rich','tag':'7'").status == 200)
    #expect(request("'address':'rich','tag':'8'").status == 409)
    #expect(post("withdrawals/approve", "'id':'w1'").status == 200)
    let work = admin.get("custody/withdrawals", as: hot)
    #expect(field(work, "withdrawals", "0", "tag") == "7" && field(work, "withdrawals", "1") == nil)
    #expect(step("claim", id: "earlier").status == 409)
  }

  @Test func `an assigned deposit has the network's terms and reversals`() throws {
    #expect(
      post("networks", "'asset':'BTC','network':'SIDE','sharedAddress':'pot','creditMax':'3'")
        .status == 200)
    func deposit(_ transaction: String) -> String {
      "'asset':'BTC','network':'SIDE','amount':'2','txId':'\(transaction)'"
    }
    func report(_ transaction: String, _ status: String) -> Int {
      post("custody/deposits", "\(deposit(transaction)),'address':'pot',\(status)", as: hot).status
    }
    func assign(_ transaction: String) -> Response {
      post("deposits/assign", "\(deposit(transaction)),'account':'alice'")
    }
    #expect(
      report("0xAA", "'confirmations':1") == 404 && field(assign("aa"), "code") == "unconfirmed")
    #expect(report("0xAA", "'confirmations':2") == 404 && report("bb", "'confirmations':2") == 404)
    #expect(
      post("deposits", "'account':'alice','asset':'BTC','amount':'2','id':'aa'").status == 409)
    #expect(["aa", "bb"].map { field(assign($0), "state") } == ["credited", "pending"])
    #expect(field(admin.get("deposits?review=held"), "deposits", "0", "reason") == "creditMax")
    #expect(report("bb", "'confirmations':3") == 200 && balance == "12.00000000")
    #expect(report("0xAA", "'gone':true") == 409)
    #expect(field(admin.get("custody/reversals"), "reversals", "0", "status") == "gone")
    #expect(admin.get("audit/search?action=deposit.untagged").text.contains("status=gone"))
    #expect(report("cc", "'confirmations':2") == 404 && report("cc", "'gone':true") == 404)
    #expect(
      post("deposits", "'account':'alice','asset':'BTC','amount':'2','id':'cc'").status == 409)
  }

  @Test func `a connector can report a deposit that was assigned without an address`() {
    #expect(post("networks", "'asset':'BTC','network':'BTC','creditMax':'1'").status == 200)
    let deposit = "'account':'alice','asset':'BTC','network':'BTC','amount':'2','txId':'aa'"
    #expect(field(post("deposits/assign", deposit), "state") == "pending")
    #expect(field(report("aa", "'gone':true"), "state") == "gone")
  }
}
