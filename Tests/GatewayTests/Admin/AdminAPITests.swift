// AdminAPITests: mapping admin requests to actions, and outcomes to responses.

import Market
import Raft
import Replica
import Schema
import Support
import Testing
import Wire

@testable import Admin
@testable import Gateway

private final class NoRows: RowReader {
  func row(_ key: [UInt8]) -> [UInt8]? { nil }
  func scan(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
  ) {}
}

@Suite struct AdminAPITests {
  static let token = "0123456789abcdef-token"
  static let secrets = SecretBox(clusterKey: [UInt8](repeating: 7, count: 32))
  static let events: [Event] = [
    RESTFixture.newestVersion,
    .assetAdded(AssetInfo(id: AssetID(1), name: "BTC", scale: 8)),
    .assetAdded(AssetInfo(id: AssetID(2), name: "USDT", scale: 6)),
    .symbolChanged(
      SymbolInfo(
        id: SymbolID(1), name: "BTCUSDT", base: AssetID(1), quote: AssetID(2), status: .trading,
        filters: SymbolFilters(
          minPrice: 1, maxPrice: 10, tickSize: 1, minQuantity: 1, maxQuantity: 10, stepSize: 1),
        makerRate: 100_000, takerRate: 100_000)),
    .accountChanged(
      AccountInfo(
        id: AccountID(1001), name: "alice", permissions: [.trade, .withdraw], limits: .standard,
        createdAt: 5)),
    .keyChanged(
      KeyInfo(
        id: KeyID(1), account: AccountID(1001), apiKey: "KEY", sealedSecret: [1, 2, 3],
        permissions: .trade, revoked: false, createdAt: 5)),
  ]

  let catalog: Catalog = {
    var catalog = Catalog()
    for event in events { _ = catalog.fold(event) }
    return catalog
  }()

  func action(
    _ method: String, _ path: String, _ body: String = "", query: String = "",
    authorization: String? = "Bearer \(token)", isRetry: Bool = true
  ) throws -> Action {
    guard
      case .exchange(let action) = try adminAction(
        method, path, body, query: query, authorization: authorization, isRetry: isRetry)
    else {
      Issue.record("a request to the node")
      throw CancellationError()
    }
    return action
  }

  func adminAction(
    _ method: String, _ path: String, _ body: String = "", query: String = "",
    authorization: String? = "Bearer \(token)", isRetry: Bool = true
  ) throws -> AdminAction {
    let api = try #require(AdminAPI(token: Array(Self.token.utf8)))
    let request = HTTPRequest(
      method: method, path: path, query: Array(query.utf8), body: Array(body.utf8),
      authorization: authorization)
    var replica = ReplicaStatus(id: NodeID(2), incarnation: 1)
    replica.leader = NodeID(2)
    replica.stateHash = 0xFF
    replica.behaviour = catalog.behaviour
    var status = NodeStatus(replica)
    status.genesisHash = [0xAB]
    status.ready = true
    return api.handle(
      request, catalog: catalog, secrets: Self.secrets, status: status, time: 1000,
      isRetry: isRetry)
  }

  func response(_ action: Action) throws -> Response {
    guard case .respond(let response) = action else {
      Issue.record("no immediate response: \(action)")
      throw CancellationError()
    }
    return response
  }

  func write(_ action: Action) throws -> (Request, (WriteOutcome) -> Response) {
    // A write that may read the state after a rejection responds at once when it succeeds.
    if case .submit(let request, let then) = action {
      return (request, { (try? response(then($0))) ?? Response(status: 0, body: []) })
    }
    if case .readState(_, _, let then, _) = action {
      return try write(then(ReadModel(rows: NoRows(), appliedIndex: 0, stamp: 0)))
    }
    guard case .write(let request, let render) = action else {
      Issue.record("not a write: \(action)")
      throw CancellationError()
    }
    return (request, render.callAsFunction)
  }

  func error(_ response: Response) throws -> String {
    try #require(try JSONValue.parse(response.body)["error"]?.text)
  }

  @Test(arguments: [
    nil, "", "Bearer", "Bearer wrong", "Basic \(token)", "\(token)", "Bearer \(token)x",
    "Bearer \(token.dropLast())", "Bearer  ",
  ])
  func `rejects requests without the token`(authorization: String?) throws {
    let result = try response(action("GET", "/admin/v1/status", authorization: authorization))
    #expect(result.status == 401)
    #expect(try error(result).contains("token"))
  }

  @Test func `rejects a short token and ignores white space around a token`() throws {
    #expect(AdminAPI(token: Array("short".utf8)) == nil)
    #expect(AdminAPI(token: []) == nil)
    #expect(AdminAPI(token: Array("                        ".utf8)) == nil)
    let api = try #require(AdminAPI(token: Array(" \(Self.token)\r\n".utf8)))
    var request = HTTPRequest(method: "GET", path: "/admin/v1/status")
    request.authorization = "bearer \(Self.token)"
    let status = NodeStatus(ReplicaStatus(id: NodeID(2), incarnation: 1))
    let handled = api.handle(
      request, catalog: catalog, secrets: Self.secrets, status: status, time: 1000)
    guard case .exchange(let action) = handled else {
      Issue.record("a request to the node")
      return
    }
    #expect(try response(action).status == 200)
  }

  @Test func `the status has stable keys and full-length hashes`() throws {
    let json = try JSONValue.parse(response(action("GET", "/admin/v1/status")).body)
    #expect(json["id"] == .number("2"))
    #expect(json["leader"] == .number("2"))
    #expect(json["ready"] == .bool(true))
    #expect(json["stateHash"]?.text == "000000000000000000000000000000ff")
    #expect(json["genesisHash"]?.text == "ab")
    #expect(
      try JSONValue.parse(NodeStatus(ReplicaStatus(id: NodeID(1), incarnation: 1)).json())["leader"]
        == .null)
  }

  @Test func `a new account gets a random key with an encrypted secret`() throws {
    let (request, render) = try write(action("POST", "/admin/v1/accounts", #"{"name":"bob"}"#))
    guard case .createAccount(let command) = request.command else {
      Issue.record("\(request.command)")
      return
    }
    #expect(command.permissions == .trade)
    #expect(command.limits == .standard)
    #expect(request.header.key == .admin && request.header.timestamp == 0)
    #expect(request.header.deadline == 1000 + AdminAPI.timeout)
    let response = render(.reply(.account(AccountID(1002), KeyID(2)), index: 9, stamp: 0))
    #expect(response.status == 200 && response.header("X-Castle-Index") == "9")
    let json = try JSONValue.parse(response.body)
    #expect(json["accountId"] == .number("1002"))
    #expect(json["apiKey"]?.text == command.apiKey && command.apiKey.count == 64)
    let secret = try #require(json["secretKey"]?.text)
    #expect(secret.count == 64 && secret != command.apiKey)
    #expect(Self.secrets.open(command.sealedSecret) == Array(secret.utf8))
    #expect(json["permissions"] == .array([.string("trade")]))
  }

  @Test func `creates an account with permissions and limits`() throws {
    let body = """
      {"name":"b","permissions":["withdraw"],"limits":{"per10Seconds":1,"perDay":4294967295}}
      """
    let (request, _) = try write(action("POST", "/admin/v1/accounts", body))
    guard case .createAccount(let command) = request.command else {
      Issue.record("\(request.command)")
      return
    }
    #expect(command.permissions == .withdraw)
    #expect(command.limits == OrderLimits(per10Seconds: 1, perDay: .max))
  }

  @Test(arguments: [
    ("accounts", "", "JSON"), ("accounts", "[]", "object"), ("accounts", "{}", "name is missing"),
    ("accounts", #"{"name":"b","nmae":"c"}"#, "unknown field nmae"),
    ("accounts", #"{"name":"a b"}"#, "name must be"),
    ("accounts", #"{"name":"12"}"#, "digits only"),
    ("accounts", #"{"name":1}"#, "must be a string"),
    ("accounts", #"{"name":"b","permissions":["fly"]}"#, "permissions"),
    ("accounts", #"{"name":"b","limits":{"perDay":1}}"#, "limits.per10Seconds is missing"),
    ("accounts", #"{"name":"b","limits":{"per10Seconds":-1,"perDay":1}}"#, "must be an integer"),
    ("deposits", #"{"asset":"BTC","amount":"1","id":"x"}"#, "account is missing"),
    ("deposits", #"{"account":"alice","asset":"BTC","amount":"0","id":"x"}"#, "above 0"),
    ("deposits", #"{"account":"alice","asset":"BTC","amount":"-1","id":"x"}"#, "not a decimal"),
    ("deposits", #"{"account":"alice","asset":"BTC","amount":"1e3e","id":"x"}"#, "not a decimal"),
    (
      "deposits", #"{"account":"alice","asset":"USDT","amount":"0.0000001","id":"x"}"#, "6 decimals"
    ),
    ("deposits", #"{"account":"alice","asset":"BTC","amount":"99999999999999","id":"x"}"#, "large"),
    ("deposits", #"{"account":"alice","asset":"BTC","amount":"1","id":""}"#, "id must be"),
    ("deposits", #"{"account":"alice","asset":"BTC","amount":"1","id":"x","memo":1}"#, "memo"),
    ("symbols", #"{"base":"BTC","quote":"USDT","stepSize":"1"}"#, "tickSize is missing"),
    ("symbols", #"{"base":"BTC","quote":"BTC","tickSize":"1","stepSize":"1"}"#, "differ"),
    ("symbols", #"{"base":"BTC","quote":"USDT","tickSize":"0","stepSize":"1"}"#, "above 0"),
    (
      "symbols", #"{"base":"BTC","quote":"USDT","tickSize":"1","stepSize":"1","makerFee":"1"}"#,
      "at most 0.1"
    ),
    ("symbols/BTCUSDT/status", #"{"status":"CLOSED"}"#, "must be one of TRADING"),
    ("assets", #"{"name":"btc"}"#, "A-Z"), ("assets", #"{"name":"A","scale":9}"#, "from 0 to 8"),
    ("keys/revoke", #"{"apiKey":""}"#, "apiKey"),
  ])
  func `rejects an invalid body with an error that names the problem`(
    path: String, body: String, message: String
  ) throws {
    let result = try response(action("POST", "/admin/v1/\(path)", body))
    #expect(result.status == 400)
    let text = try error(result)
    #expect(text.contains(message), "\(text)")
  }

  @Test(arguments: [
    ("deposits", #"{"account":"nobody","asset":"BTC","amount":"1","id":"x"}"#, "account: nobody"),
    ("deposits", #"{"account":"1002","asset":"BTC","amount":"1","id":"x"}"#, "account: 1002"),
    ("deposits", #"{"account":"alice","asset":"XRP","amount":"1","id":"x"}"#, "asset: XRP"),
    ("symbols/XRPUSDT/status", #"{"status":"HALT"}"#, "symbol: XRPUSDT"),
    ("accounts/bob/limits", #"{"per10Seconds":1,"perDay":1}"#, "account: bob"),
    ("keys", #"{"account":7}"#, "account: 7"),
  ])
  func `retries an unknown name after one read barrier before rejecting it`(
    path: String, body: String, message: String
  ) throws {
    let first = try action("POST", "/admin/v1/\(path)", body, isRetry: false)
    guard case .barrier = first else {
      Issue.record("\(first)")
      return
    }
    let result = try response(action("POST", "/admin/v1/\(path)", body))
    #expect(result.status == 404)
    #expect(try error(result).contains(message))
  }

  @Test(arguments: [#""alice""#, #""1001""#, "1001"])
  func `parses a deposit amount at the asset's scale`(account: String) throws {
    let body = #"{"account":\#(account),"asset":"USDT","amount":"12.5","id":"tx-1"}"#
    let (request, render) = try write(action("POST", "/admin/v1/deposits", body))
    let funds = ManualMovement(
      account: AccountID(1001), asset: AssetID(2), amount: 12_500_000, id: "tx-1")
    #expect(request.command == .deposit(funds))
    let response = render(.reply(.funds(free: 20_000_000, repeated: true), index: 1, stamp: 0))
    let json = try JSONValue.parse(response.body)
    #expect(json["amount"]?.text == "12.50000000" && json["free"]?.text == "20.00000000")
    #expect(json["repeated"] == .bool(true))
    let (withdrawal, _) = try write(action("POST", "/admin/v1/withdrawals", body))
    #expect(withdrawal.command == .withdraw(funds))
  }

  @Test func `two requests have different ids`() throws {
    let body = #"{"account":"alice","asset":"BTC","amount":"1","id":"x"}"#
    let first = try write(action("POST", "/admin/v1/deposits", body)).0
    let second = try write(action("POST", "/admin/v1/deposits", body)).0
    #expect(first.header.requestID != second.header.requestID)
  }

  @Test func `keys inherit the account's permissions by default and can be revoked`() throws {
    let (request, _) = try write(action("POST", "/admin/v1/keys", #"{"account":"alice"}"#))
    guard case .createKey(let command) = request.command else {
      Issue.record("\(request.command)")
      return
    }
    #expect(command.account == AccountID(1001) && command.permissions == [.trade, .withdraw])
    let revoke = try write(action("POST", "/admin/v1/keys/revoke", #"{"apiKey":"KEY"}"#)).0
    #expect(revoke.command == .revokeKey(RevokeKey(apiKey: "KEY")))
  }

  @Test func `creates a key with a public key, a label, addresses and an expiry`() throws {
    let pem = PublicKeyTests.ed25519.pem.replacing("\n", with: "\\r\\n")
    let body = """
      {"account":"alice","publicKey":"\(pem)","label":" bot ","addresses":["10.1.2.3/8","::1"," ::1"],\
      "until":"2030-12-31"}
      """
    let (request, render) = try write(action("POST", "/admin/v1/keys", body))
    guard case .createKey(let command) = request.command else {
      Issue.record("\(request.command)")
      return
    }
    #expect(command.sealedSecret.isEmpty && command.terms.kind == .ed25519)
    #expect(command.terms.end == 1_924_992_000_000_000)
    let response = render(.reply(.key(KeyID(2)), index: 1, stamp: 0)).text
    #expect(
      response.hasSuffix(
        """
        "kind":"ED25519","label":"bot","addresses":["10.0.0.0/8","::1/128"],"until":1924992000000000}
        """), "\(response)")
    #expect(!response.contains("secretKey"))
    let days = try write(action("POST", "/admin/v1/keys", #"{"account":"alice","days":2}"#)).0
    guard case .createKey(let plain) = days.command else { return }
    #expect(plain.terms == KeyTerms(end: 172_800_001_000) && !plain.sealedSecret.isEmpty)
  }

  @Test(
    arguments: [
      (#""publicKey":"-----BEGIN PRIVATE KEY-----""#, "publicKey contains a private key"),
      (
        #""addresses":["10.0.0.0/33"]"#,
        "addresses contains '10.0.0.0/33', which is not an IP address"
      ),
      (#""addresses":[5]"#, "addresses contains ''"), (#""days":0"#, "days must be an integer"),
      (#""until":"2030-02-30""#, "until must be a date"),
      (#""until":"1970-01-01","days":1"#, "until"),
      (#""until":-5"#, "until is in the past"), (#""label":"a\nb""#, "label must have"),
      (
        #""addresses":["1.1.1.1","1.1.1.2","1.1.1.3","1.1.1.4","1.1.1.5","1.1.1.6","1.1.1.7","1.1.1.8","#
          + #""1.1.1.9","1.1.1.10","1.1.1.11"]"#, "addresses can have at most 10 ranges"
      ),
    ])
  func `rejects invalid key options with the cause`(
    _ field: String, _ cause: String
  ) throws {
    let result = try response(action("POST", "/admin/v1/keys", #"{"account":"alice",\#(field)}"#))
    #expect(result.status == 400)
    #expect(try error(result).hasPrefix(cause), "\(result.text)")
  }

  /// A longer key would encode, but no replica could decode the entry, so all of them would halt.
  @Test(arguments: [("K", 65), ("K", 128), ("\u{e9}", 33), ("K", 0)])
  func `rejects a key too large for a log entry before submitting it`(
    _ letter: String, _ count: Int
  ) throws {
    let key = String(repeating: letter, count: count)
    let action = try action("POST", "/admin/v1/keys/revoke", #"{"apiKey":"\#(key)"}"#)
    let response = try #require(action.response)
    #expect(response.status == 400)
    #expect(try error(response) == "apiKey must have 1 to 64 bytes")
  }

  @Test func `the largest accepted key survives an encoding round trip`() throws {
    let key = String(repeating: "K", count: 64)
    let body = #"{"apiKey":"\#(key)"}"#
    let request = try write(action("POST", "/admin/v1/keys/revoke", body)).0
    #expect(request.command == .revokeKey(RevokeKey(apiKey: key)))
    #expect(CommandCodec.roundTrips(request))
  }

  @Test func `a symbol has sensible defaults and can be changed`() throws {
    let body = #"{"base":"BTC","quote":"USDT","name":"X","tickSize":"0.01","stepSize":"0.001"}"#
    let (request, _) = try write(action("POST", "/admin/v1/symbols", body))
    guard case .addSymbol(let symbol) = request.command else {
      Issue.record("\(request.command)")
      return
    }
    let filters = symbol.filters
    #expect(symbol.name == "X" && symbol.makerRate == 100_000 && symbol.takerRate == 100_000)
    #expect(filters.minPrice == 10_000 && filters.tickSize == 10_000)
    #expect(filters.maxPrice == 1_000_000_000_000)
    #expect(filters.minQuantity == 100_000 && filters.stepSize == 100_000)
    #expect(filters.maxQuantity == 100_000_000_000_000)
    #expect(filters.minNotional == 0 && filters.maxOpenOrders == 200)
    let halt = try write(
      action("POST", "/admin/v1/symbols/BTCUSDT/status", #"{"status":"CANCEL_ONLY"}"#))
    #expect(
      halt.0.command == .setSymbolStatus(SetSymbolStatus(symbol: SymbolID(1), status: .cancelOnly)))
  }

  @Test(arguments: [
    (WriteOutcome.expired, 503), (.overloaded, 503), (.noLeader, 503), (.unknown, 504),
    (.refused("a member is too old"), 409),
    (.reply(.rejected(.fundsIDReused), index: 1, stamp: 0), 409),
    (.reply(.rejected(.insufficientBalance), index: 1, stamp: 0), 409),
    (.reply(.rejected(.accountUnknown), index: 1, stamp: 0), 404),
    (.reply(.rejected(.amountInvalid), index: 1, stamp: 0), 400),
  ])
  func `every unsuccessful outcome has a status and a message`(
    outcome: WriteOutcome, status: Int
  ) throws {
    let body = #"{"account":"alice","asset":"BTC","amount":"1","id":"x"}"#
    let response = try write(action("POST", "/admin/v1/deposits", body)).1(outcome)
    #expect(response.status == status)
    #expect(try error(response).contains("not executed") == (status == 503))
  }

  @Test func `a rejected membership change has a machine-readable reason`() throws {
    guard
      case .control(.cluster(.promoteMember(NodeID(4)))) = try adminAction(
        "POST", "/admin/v1/members/promote", #"{"id":4}"#)
    else {
      Issue.record("no request to the cluster")
      return
    }
    let coded = AdminAPI.response(
      .ended(.refused("node 4 is 9 entries behind", code: "lagging")))
    #expect(coded.status == 409)
    #expect(coded.body == Array(#"{"error":"node 4 is 9 entries behind","code":"lagging"}"#.utf8))
    let plain = AdminAPI.response(.ended(.refused("try again")))
    #expect(plain.body == Array(#"{"error":"try again"}"#.utf8))
  }

  @Test func `audits a snapshot download before it starts`() throws {
    guard
      case .audited(let note, then: .copySnapshot(.manifest(snapshot: 5))) = try adminAction(
        "GET", "/admin/v1/snapshots/5/manifest"),
      case .users(.note(let record)) = note.command
    else {
      Issue.record("no note before the manifest")
      return
    }
    #expect(record.action == "snapshot.copy" && record.details == "snapshot=5 node=2")
    guard
      case .control(.copySnapshot(.chunk(snapshot: 5, file: 3, offset: 1_048_576))) =
        try adminAction("GET", "/admin/v1/snapshots/5/files/3", query: "from=1048576")
    else {
      Issue.record("no piece of a file")
      return
    }
    for path in ["5", "x/manifest", "5/files/-1", "5/files", "5/other"] {
      #expect(try response(action("GET", "/admin/v1/snapshots/" + path)).status == 404)
    }
  }

  @Test(arguments: [
    ("GET", "/admin/v1/nothing", 404), ("GET", "/admin/v1/", 404), ("GET", "/api/v3/time", 404),
    ("GET", "/admin/v1/accounts/a/b", 404), ("GET", "/admin/v1/status/", 404),
    ("POST", "/admin/v1/status", 405), ("GET", "/admin/v1/transfers", 405),
    ("DELETE", "/admin/v1/accounts", 405),
  ])
  func `rejects unknown paths and methods`(method: String, path: String, status: Int) throws {
    let result = try response(action(method, path))
    #expect(result.status == status)
    #expect(!(try error(result)).isEmpty)
    #expect((result.header("Allow") != nil) == (status == 405))
  }

  @Test func `lists and accounts are linearizable reads that never show a secret`() throws {
    let model = try ReadModel(rows: NoRows(), appliedIndex: 0, stamp: 0)
    var batch = EventBatch()
    batch.begin(index: 7, stamp: 9)
    for event in Self.events { batch.append(event) }
    var rows = RowBatch()
    var updates: [MarketUpdate] = []
    _ = model.fold(batch, into: &rows, updates: &updates)
    func read(_ path: String, query: String = "") throws -> JSONValue {
      guard let result = try action("GET", path, query: query).linearizableRead else {
        throw CancellationError()
      }
      let response = result(model)
      #expect(response.status == 200 && response.header("X-Castle-Index") == "7")
      return try JSONValue.parse(response.body)
    }
    let accounts = try read("/admin/v1/accounts")["accounts"]?.elements
    #expect(accounts?.count == 1 && accounts?.first?["name"]?.text == "alice")
    #expect(try read("/admin/v1/accounts", query: "after=1001")["accounts"]?.elements?.count == 0)
    let alice = try read("/admin/v1/accounts/alice")
    #expect(alice["keys"]?.elements?.first?["apiKey"]?.text == "KEY")
    #expect(alice["keys"]?.elements?.first?["sealedSecret"] == nil)
    #expect(alice["limits"]?["per10Seconds"] == .number("100"))
    #expect(try read("/admin/v1/symbols")["symbols"]?.elements?.first?["name"]?.text == "BTCUSDT")
    #expect(try read("/admin/v1/assets")["assets"]?.elements?.count == 2)
    #expect(try read("/admin/v1/accounts/1001/transfers")["transfers"]?.elements?.isEmpty == true)
    let bad = try response(action("GET", "/admin/v1/accounts", query: "limit=0"))
    #expect(bad.status == 400)
  }
}
