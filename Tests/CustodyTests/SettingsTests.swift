// SettingsTests: the configuration file, and the choice of a Castle node.

import Support
import Testing

@testable import Remote
@testable import excustody

@Suite struct SettingsTests {
  @Test func `names are normalised, and paths start at the file`() throws {
    let found = try settings(
      minimalSettings + "HOT_MIN = 0.1\r\ncold-wallet = c\ncold-address = a\nhot-max = 0.30000002")
    #expect(found.asset == "LTC" && found.adminURLs.count == 2)
    #expect(found.adminTokenFile == "/etc/token" && found.journal == "/var/journal")
    #expect(
      found.cold
        == BitcoinSettings.Cold(
          wallet: "c", address: "a", hotMax: 30_000_002, hotTarget: 20_000_001))
  }

  @Test(arguments: ["'hot'", "“hot”", "hot ; main", "'hot' # main"])
  func `quotes and comments are not part of a value`(value: String) throws {
    #expect(try settings(minimalSettings + "hot-wallet = \(value)").hotWallet == "hot")
  }

  @Test func `a semicolon does not hide the rest of a list`() {
    let message = failure { try settings("admin-urls = http://a:7081 ; http://b:7081") }
    #expect(message.contains("admin-urls must be URLs separated by commas"))
  }

  @Test(arguments: ["chain = Sepolia", "chain = mainnet\nchain-id = 1\nmnemonic-file = words"])
  func `another name for Ethereum gets no list of Bitcoin settings`(text: String) {
    let message = failure { try settings(text) }
    #expect(message.contains("set 'chain = ethereum'") && !message.contains("required"))
  }

  @Test func `the printed settings have every value in effect`() throws {
    let lines = try settings(
      minimalSettings + "cold-wallet = c\ncold-address = a\nhot-max = 2\nadmin-ca-file = ca.pem\n"
        + "metrics-listen = 127.0.0.1:1\ngenesis-block = \(String(repeating: "0", count: 64))"
    ).effectiveLines
    #expect(
      lines.count == CommonSettings.keys.count + BitcoinSettings.keys.count
        && !lines.contains { $0.hasPrefix("#") })
    #expect(
      lines.contains("admin-ca-file = /etc/ca.pem") && lines.contains("hot-target = 1.00000000"))
  }

  @Test(arguments: [
    ("hot-mn = 1", "line 9: unknown setting 'hot-mn' (did you mean 'hot-min'?)"),
    ("chain = main", "line 9: chain is already set in line 6"),
    ("hot-min = 0,5", "line 9: hot-min must be an amount"),
    ("hot-min = 0.000000001", "at most 8 decimals"),
    ("hot-max = 5", "cold-wallet is required; cold-address is required"),
    ("cold-wallet = c\ncold-address = a\nhot-max = 5\nhot-min = 5", "must increase in this order"),
    ("fee-rate-min = 300", "fee-rate-min must not exceed fee-rate-max"),
    ("fee-max = 0.000001", "fee-max must be at least 0.00000500"),
    ("fee-max = 500000", "at most 100, got 500000; for that many satoshis, write 0.00500000"),
    ("admin-ca-file = “ca.pem”", "line 9: admin-ca-file: typographic quotes would be part of"),
    ("admin-ca-file = ca.pem ; ours", "line 9: admin-ca-file: the comment would be part of"),
    ("admin-ca-file = ~/ca.pem", "line 9: admin-ca-file: the ~ in ~/ca.pem is not expanded"),
    ("admin-ca-file = 'ca.pem'", "line 9: admin-ca-file: single quotes would be part of the path"),
    ("address-stock = 1001", "from 1 to 1000, got '1001'"),
  ])
  func `an invalid setting is named`(line: String, message: String) {
    #expect(failure { try settings(minimalSettings + line) }.contains(message))
  }

  @Test func `a password in the RPC address is rejected and not shown`() {
    let message = failure { try settings("rpc-url = http://ann:secret@127.0.0.1:8332") }
    #expect(message.contains("rpc-url must be") && !message.contains("secret"))
  }

  @Test func `a cluster below behaviour version 23 pauses the connector with one error`() throws {
    let client = CastleClient(try settings().common, token: "token")
    var (version, agents) = (22, Set<String?>())
    client.transport = { request in
      agents.insert(request.headers.first { $0.0 == "User-Agent" }?.1)
      let body = #"{"ready":true,"level":\#(version),"exchangeId":"e"}"#
      return .success(HTTPClientResponse(status: 200, body: Array(body.utf8)))
    }
    let error = #expect(throws: CustodyError.self) { try client.connect(preferring: nil) }
    #expect(error?.kind == .paused(.castle))
    #expect(
      error?.description
        == "no Castle node can serve: the cluster has behaviour version 22, but excustody needs 23; upgrade the nodes "
        + "to \(ProductVersion.current), or run 'exctl settings behaviour 23'")
    version = 23
    #expect(try client.connect(preferring: nil) == "e")
    #expect(agents == ["excustody/\(ProductVersion.current)"])
  }

  @Test func `a request never fails over to a different exchange`() throws {
    let client = CastleClient(try settings().common, token: "token")
    var (exchanges, posted) = ([1: "old", 2: "restored"], [Int]())
    client.transport = { request in
      let port = request.url.port
      if request.method == "POST" { posted.append(port) }
      let body = #"{"ready":true,"level":23,"exchangeId":"\#(exchanges[port] ?? "")"}"#
      let status = request.method == "POST" && port == 1 ? 503 : 200
      return .success(HTTPClientResponse(status: status, body: Array(body.utf8)))
    }
    #expect(failure { try client.connect(preferring: nil) }.contains("different exchanges"))
    #expect(try client.connect(preferring: "old") == "old")
    #expect(failure { try client.fail("w1", note: "") }.contains("belongs to a different exchange"))
    #expect(posted == [1])
    exchanges[2] = "old"
    try client.fail("w1", note: "")
    #expect(posted == [1, 1, 2])
  }
}
