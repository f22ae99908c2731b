// WebSocketAPITests: WebSocket API request ids, signatures, parity with REST, and sessions.

import Market
import Schema
import Support
import Testing
import Wire

@testable import BinanceAPI
@testable import Gateway

/// One connection to the WebSocket API.
struct APIConnection {
  var fixture = RESTFixture()
  var session: WebSocketAPISession
  let api: WebSocketAPI

  init(_ query: String = "", settings: GatewaySettings = GatewaySettings()) throws {
    fixture = RESTFixture(settings: settings)
    api = WebSocketAPI(settings: settings)
    session = try WebSocketAPISession(
      query: Array(query.utf8), address: ClientAddress("1.2.3.4"), at: fixture.time - 1_000_000)
  }

  /// Receives a message and returns its action and sequence number.
  mutating func take(_ text: String) -> (action: Action, number: UInt64) {
    let request = WebSocketRequest(Array(text.utf8))
    let number = session.begin(request)
    return (handle(request), number)
  }

  mutating func handle(_ request: WebSocketRequest, isRetry: Bool = false) -> Action {
    api.handle(
      request, of: session.sender, catalog: fixture.catalog, secrets: fixture.secrets,
      time: fixture.time,
      limiter: fixture.limiter, isRetry: isRetry)
  }

  mutating func end(_ number: UInt64, _ response: Response) -> String {
    let text = session.end(number, response, at: fixture.time, used: 7, weightMax: 6000)
    return text.map { String(decoding: $0.bytes, as: UTF8.self) } ?? "nothing"
  }

  /// Returns the response to a message that needs no further steps.
  mutating func call(_ text: String) -> String {
    let (action, number) = take(text)
    return action.response.map { end(number, $0) } ?? "later"
  }

  /// Builds a signed message from `parameters` in query string form.
  func signed(
    _ method: String, _ parameters: String, id: String = "1", key: String = RESTFixture.apiKey
  )
    -> String
  {
    var pairs = parameters.split(separator: "&").map(String.init)
    pairs += ["apiKey=\(key)", "timestamp=\(fixture.time / 1000)"]
    let signed = pairs.sorted { $0.prefix { $0 != "=" } < $1.prefix { $0 != "=" } }
    let code = HMACKey(secret: Array(RESTFixture.secret.utf8))
      .sign(Array(signed.joined(separator: "&").utf8)[...])
    return Self.message(method, pairs + ["signature=\(Hex.encode(code))"], id: id)
  }

  static func message(_ method: String, _ pairs: [String], id: String = "1") -> String {
    let fields = pairs.map { pair in
      let name = pair.prefix { $0 != "=" }
      let value = pair.dropFirst(name.count + 1)
      let isLiteral = value.first == "[" || name == "timestamp" || value == "true"
      return "\"\(name)\":" + (isLiteral ? "\(value)" : "\"\(value)\"")
    }
    return "{\"id\":\(id),\"method\":\"\(method)\",\"params\":{\(fields.joined(separator: ","))}}"
  }
}

@Suite struct WebSocketAPITests {
  private static let limits =
    "\"rateLimits\":[{\"rateLimitType\":\"REQUEST_WEIGHT\",\"interval\":\"MINUTE\",\"intervalNum\":1,"
    + "\"limit\":6000,\"count\":7}]"

  // MARK: Messages

  @Test(arguments: ["1", "-7", "\"a \\u00e9 b\"", "null", "1.5", "12345678901234567890123"])
  func `ids are echoed as they were sent`(id: String) throws {
    var connection = try APIConnection()
    #expect(
      connection.call("{\"id\":\(id),\"method\":\"ping\"}")
        == "{\"id\":\(id),\"status\":200,\"result\":{},\(Self.limits)}")
  }

  @Test(
    arguments: [
      ("{", "null", "Invalid JSON Request"), ("[]", "null", "Invalid JSON Request"),
      ("{\"id\":3,\"method\":\"ping\"} x", "3", "Invalid JSON Request"),
      ("{\"id\":3}", "3", "Invalid 'method' in JSON request; expected a string."),
      ("{\"method\":5,\"id\":3}", "3", "Invalid 'method' in JSON request; expected a string."),
      (
        "{\"id\":3,\"method\":\"nothing\"}", "3",
        "Invalid 'method' in JSON request; expected the name of a method."
      ),
      (
        "{\"id\":3,\"method\":\"ping\",\"params\":[]}", "3",
        "Invalid 'params' in JSON request; expected an object."
      ),
      (
        "{\"id\":{},\"method\":\"ping\"}", "null",
        "Invalid 'id' in JSON request; expected an integer, a short string or null."
      ),
    ])
  func `a malformed message gets an error with its id`(
    text: String, id: String, message: String
  ) throws {
    var connection = try APIConnection("returnRateLimits=false")
    #expect(
      connection.call(text)
        == "{\"id\":\(id),\"status\":400,\"error\":{\"code\":-1135,\"msg\":\"\(message)\"}}")
  }

  @Test func `a method may contain escapes`() throws {
    var connection = try APIConnection("returnRateLimits=false")
    let (action, number) = connection.take(#"{"id":1,"method":"v3\/p\u0069ng"}"#)
    guard case .respond(let response) = action else { throw FuzzFinding("no response") }
    #expect(connection.end(number, response) == #"{"id":1,"status":200,"result":{}}"#)
  }

  @Test func `the documented order is placed, whatever the order of its parameters`() throws {
    let order =
      RequestPipelineTests.order.dropLast()
      + ",\"signature\":\"\(RequestPipelineTests.signature)\"}"
    var connection = try APIConnection()
    connection.fixture.time = 1_645_423_376_540_000
    let (action, number) = connection.take(
      "{\"id\":\"x\",\"method\":\"order.place\",\"params\":\(order)}")
    guard case .placeOrder(let command)? = action.request?.command else {
      Issue.record("not an order: \(action.response?.failure ?? "")")
      return
    }
    #expect(command.quantity == 1_000_000)
    let placed = try #require(action.rendered(OrderResponseTests.reply()))
    let text = connection.end(number, placed)
    #expect(text.hasPrefix("{\"id\":\"x\",\"status\":200,\"result\":{\"symbol\":\"BTCUSDT\","))
    #expect(
      text.contains("\"rateLimitType\":\"ORDERS\",\"interval\":\"SECOND\",\"intervalNum\":10"))
  }

  @Test func `numbers and booleans are signed as they were written`() throws {
    let message = WebSocketRequest(
      Array(
        """
        {"method":"m","params":{"b":60000.0,"a":1e-7,"signature":"x","d":false,"c":"\\u00e9/ ","n":null,\
        "l":["A", "B"]}}
        """.utf8))
    #expect(
      String(decoding: message.signedText(), as: UTF8.self)
        == "a=1e-7&b=60000.0&c=\u{E9}/ &d=false&l=[\"A\", \"B\"]")
  }

  @Test func `transport parameters are not passed to the operation`() throws {
    var connection = try APIConnection()
    let text =
      "{\"method\":\"time\",\"params\":{\"timeUnit\":\"MICROSECOND\",\"returnRateLimits\":false}}"
    #expect(
      connection.call(text)
        == "{\"id\":null,\"status\":200,\"result\":{\"serverTime\":\(connection.fixture.time)}}")
    #expect(
      connection.call("{\"method\":\"time\",\"params\":{\"a\":1}}").contains("\"code\":-1101"))
    #expect(
      connection.call("{\"method\":\"time\",\"params\":{\"a\":1,\"a\":1}}").contains(
        "Duplicate values for a parameter detected."))
    #expect(throws: APIError.timeUnit) { try APIConnection("timeUnit=SECOND") }
  }

  // MARK: REST parity

  /// Valid parameters for each operation that needs any.
  private static let samples: [Endpoint: String] = [
    .exchangeInfo: "symbol=BTCUSDT", .depth: "symbol=BTCUSDT&limit=5", .trades: "symbol=BTCUSDT",
    .historicalTrades: "symbol=BTCUSDT", .aggTrades: "symbol=BTCUSDT",
    .klines: "symbol=BTCUSDT&interval=1m", .uiKlines: "symbol=BTCUSDT&interval=1m",
    .avgPrice: "symbol=BTCUSDT", .ticker24h: "symbols=[\"BTCUSDT\",\"LTCBTC\"]",
    .tickerPrice: "symbol=BTCUSDT", .tickerWindow: "symbol=BTCUSDT&windowSize=1h",
    .tradingDay: "symbol=BTCUSDT&timeZone=8", .myFilters: "symbol=BTCUSDT",
    .referencePrice: "symbol=BTCUSDT", .referenceCalculation: "symbol=BTCUSDT",
    .newOrder: "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=100",
    .testOrder: "symbol=BTCUSDT&side=BUY&type=MARKET&quantity=1",
    .cancelOrder: "symbol=BTCUSDT&orderId=5", .cancelOpenOrders: "symbol=BTCUSDT",
    .queryOrder: "symbol=BTCUSDT&orderId=5", .allOrders: "symbol=BTCUSDT",
    .myTrades: "symbol=BTCUSDT",
    .accountCommission: "symbol=BTCUSDT", .account: "omitZeroBalances=true",
    .amendOrder: "symbol=BTCUSDT&orderId=5&newQty=1", .queryOrderList: "orderListId=1",
    .cancelOrderList: "symbol=BTCUSDT&orderListId=1",
    .preventedMatches: "symbol=BTCUSDT&orderId=5", .amendments: "symbol=BTCUSDT&orderId=5",
  ]

  /// Formats the result of an action.
  private func outcome(_ action: Action, _ model: ReadModel) -> String {
    switch action {
    case .respond(let response): "\(response.status) \(response.text)"
    case .readState: "true \(action.result(from: model)?.text ?? "")"
    case .read(let linearizable, _, let response): "\(linearizable) \(response(model).text)"
    // Mask generated ids, which differ for each request.
    case .write(let request, _):
      "\(request.command)".replacing(
        /w0: \d+, w1: \d+, w2: \d+, w3: \d+, w4: \d+, count: 22/, with: "drawn")
    default: "something else"
    }
  }

  @Test func `every method has the same response and weight as its REST route`() throws {
    let model = try RESTFixture().model(MarketScene.history)
    let routes = RouteTable.all
    let methods = MethodTable.standard.operations.map { ($0.name, $0) }
    var compared = 0
    let own: [Endpoint] = [.session, .userStream, .unsupported]
    for (name, operation) in methods where !own.contains(operation.endpoint) {
      let twin = try #require(routes.first { $0.operation.endpoint == operation.endpoint })
      for parameters in [Self.samples[operation.endpoint] ?? "", "symbol=NOTHING", "wrong=1"] {
        var connection = try APIConnection()
        let isOpen = operation.security == .none
        let pairs = parameters.split(separator: "&").map(String.init)
        let (action, _) = connection.take(
          isOpen ? APIConnection.message(name, pairs) : connection.signed(name, parameters))
        var fixture = RESTFixture()
        let other =
          isOpen
          ? fixture.get(twin.path, parameters) : fixture.signed(twin.method, twin.path, parameters)
        #expect(outcome(action, model) == outcome(other, model), "\(name) \(parameters)")
        #expect(
          connection.fixture.limiter.charge(0, "1.2.3.4", at: fixture.time)
            == fixture.limiter.charge(0, "1.2.3.4", at: fixture.time), "\(name) \(parameters)")
        compared += 1
      }
    }
    #expect(compared >= 100)
  }

  // MARK: The session

  @Test func `responds to pipelined requests in order of completion`() throws {
    var connection = try APIConnection("returnRateLimits=false")
    let numbers = (0..<WebSocketAPISession.pendingMax).map {
      connection.take("{\"id\":\($0),\"method\":\"ping\"}").number
    }
    #expect(connection.session.isFull && connection.session.isBusy)
    for (id, number) in numbers.enumerated().reversed() {
      #expect(
        connection.end(number, Response(body: [0x31]))
          == "{\"id\":\(id),\"status\":200,\"result\":1}")
    }
    #expect(!connection.session.isFull && !connection.session.isBusy)
    #expect(connection.end(numbers[0], Response(body: [])) == "nothing")
    #expect(connection.take("{\"method\":\"ping\"}").number < UInt64(numbers.count))
  }

  @Test func `a rate-limited client is given the retry time`() throws {
    var connection = try APIConnection(
      "returnRateLimits=false", settings: GatewaySettings(weightPerMinute: 2))
    let ping = "{\"id\":1,\"method\":\"ping\"}"
    _ = connection.call(ping)
    _ = connection.call(ping)
    let rejected = try JSONValue.parse(Array(connection.call(ping).utf8))
    let now = connection.fixture.time / 1000
    #expect(rejected["status"]?.integer == 429 && rejected["error"]?["code"]?.integer == -1003)
    #expect(rejected["error"]?["data"]?["serverTime"]?.integer == now)
    let until = try #require(rejected["error"]?["data"]?["retryAfter"]?.integer)
    #expect(until > now && until <= now + 60_000)
  }

  @Test func `a cancel-replace over the order limit reports the retry time with both results`()
    throws
  {
    var connection = try APIConnection("returnRateLimits=false")
    let number = connection.take("{\"id\":1,\"method\":\"order.cancelReplace\"}").number
    var response = Response.json(status: 429) {
      $0.object {
        $0.field("code", -2021)
        $0.key("data")
        $0.object { $0.field("cancelResult", "SUCCESS") }
      }
    }
    response.retryAfter = 5
    let data = try JSONValue.parse(Array(connection.end(number, response).utf8))["error"]?["data"]
    #expect(data?["cancelResult"]?.text == "SUCCESS")
    #expect(data?["retryAfter"]?.integer == connection.fixture.time / 1000 + 5000)
  }

  @Test func `a new session is not logged on`() throws {
    var connection = try APIConnection("returnRateLimits=false")
    let status = connection.call("{\"id\":1,\"method\":\"session.status\"}")
    #expect(
      status.hasPrefix(
        "{\"id\":1,\"status\":200,\"result\":{\"apiKey\":null,\"authorizedSince\":null,"))
    #expect(connection.call("{\"id\":2,\"method\":\"account.status\"}").contains("\"code\":-2014"))
    #expect(
      String(decoding: connection.session.shutdownNotice(at: 5000), as: UTF8.self)
        == "{\"event\":{\"e\":\"serverShutdown\",\"E\":5}}")
  }

  /// Returns a connection in which the fixture's key is an Ed25519 key.
  private func connection(_ signer: SigningKey) throws -> APIConnection {
    var connection = try APIConnection("returnRateLimits=false")
    var key = try #require(connection.fixture.catalog.directory.key(named: RESTFixture.apiKey))
    let read = try PublicKey(text: Array(signer.pem.utf8))
    key.terms = KeyTerms(kind: read.kind, publicKey: read.der)
    _ = connection.fixture.catalog.fold(.keyChanged(key))
    return connection
  }

  @Test func `after a logon requests need no signature, until the logout`() throws {
    let signer = SigningKey()
    var connection = try connection(signer)
    let time = connection.fixture.time / 1000
    let signature = Base64.encode(signer.sign("apiKey=\(RESTFixture.apiKey)&timestamp=\(time)"))
    let pairs = ["apiKey=\(RESTFixture.apiKey)", "signature=\(signature)", "timestamp=\(time)"]
    let (action, number) = connection.take(APIConnection.message("session.logon", pairs))
    guard case .offload(.signature, let verify, _) = action, let proven = verify().response else {
      Issue.record("no signature to check: \(action.response?.failure ?? "")")
      return
    }
    #expect(proven.status == 200)
    #expect(connection.session.isFull, "requests after a logon wait for it")
    let logon = connection.end(number, proven)
    #expect(logon.contains("\"apiKey\":\"\(RESTFixture.apiKey)\",\"authorizedSince\":\(time),"))
    #expect(!connection.session.isFull)

    let order = [
      "symbol=BTCUSDT", "side=BUY", "type=LIMIT", "timeInForce=GTC", "quantity=1", "price=100",
      "timestamp=\(time)",
    ]
    let placed = connection.take(APIConnection.message("order.place", order)).action
    #expect(placed.request?.header.key == KeyID(1))
    let unsigned = APIConnection.message("session.logon", ["timestamp=\(time)"])
    #expect(
      connection.call(unsigned).contains("\"code\":-2014"),
      "a logon cannot authenticate another logon")
    #expect(connection.session.sender.apiKey == RESTFixture.apiKey)
    connection.session.hasUserData = true
    #expect(
      connection.call("{\"method\":\"session.status\"}").contains("\"userDataStream\":true"))
    #expect(connection.call("{\"method\":\"session.logout\"}").contains("\"apiKey\":null"))
    #expect(connection.call(APIConnection.message("order.place", order)).contains("\"code\":-2014"))
  }

  @Test func `only an Ed25519 key can log on, and a rejected logon changes nothing`() throws {
    var connection = try APIConnection("returnRateLimits=false")
    let rejected = connection.call(connection.signed("session.logon", ""))
    #expect(rejected.contains("session.logon requires an Ed25519 key"))
    #expect(!connection.session.isFull && connection.session.sender.apiKey == nil)
  }
}
