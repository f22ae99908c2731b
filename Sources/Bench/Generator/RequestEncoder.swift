// RequestEncoder: writes the signed requests of a load into reused buffers.
//
// Invariant: parameters are added in alphabetical order, which the WebSocket API's signature needs.
// Not here: requests with arbitrary parameters (Signer).

import Wire

struct RequestEncoder {
  private let apiKeys: [[UInt8]]
  private let secrets: [HMACKey]
  private let symbols: [[UInt8]]
  private let isWebSocket: Bool
  /// The last encoded request.
  private(set) var message: [UInt8] = []
  private var query: [UInt8] = []

  init(_ traders: Traders, transport: LoadPlan.Transport) {
    apiKeys = traders.accounts.map { Array($0.apiKey.utf8) }
    secrets = traders.accounts.map { HMACKey(secret: Array($0.secret.utf8)) }
    symbols = traders.symbols.map { Array($0.utf8) }
    isWebSocket = if case .webSocket = transport { true } else { false }
  }

  /// Encodes a request into `message`. `time` is in Unix milliseconds.
  mutating func encode(_ request: FlowRequest, id: Int, time: Int) {
    let (order, account) = (request.order, Int(request.order.account))
    let names = Self.names(of: request.kind)
    begin(names.method, id: id, account: account)
    switch request.kind {
    case .place: addTerms(of: order)
    case .cancel, .readOrder: add("orderId") { $0.append(number: order.id) }
    case .readTrades: add("limit") { $0.append(number: 10) }
    case .readAccount: break
    }
    let symbol = symbols[Int(order.symbol)]
    if request.kind != .readAccount { add("symbol") { $0 += symbol } }
    if request.kind == .place { add("timeInForce") { $0.append(text: "GTC") } }
    add("timestamp") { $0.append(number: time) }
    if request.kind == .place { add("type") { $0.append(text: "LIMIT") } }
    finish(route: names.route, account: account)
  }

  /// Encodes a WebSocket API request with the cancels and orders of one account on one symbol.
  mutating func encode(batch items: [FlowRequest], id: Int, time: Int) {
    let (account, symbol) = (Int(items[0].order.account), symbols[Int(items[0].order.symbol)])
    begin("batchOrders.place", id: id, account: account)
    addArray("batchOrders", items.filter { $0.kind == .place }) { order, json in
      json.append(text: order.isBuy ? #""side":"BUY""# : #""side":"SELL""#)
      json.append(text: #","type":"LIMIT","timeInForce":"GTC","quantity":""#)
      json.append(number: Int(order.steps), decimals: 5)
      json.append(text: #"","price":""#)
      json.append(number: Int(order.ticks), decimals: 2)
      json.append(text: #"","newClientOrderId":"sustained-"#)
      json.append(number: order.number)
      json.append(text: "\"")
    }
    addArray("cancels", items.filter { $0.kind == .cancel }) { order, json in
      json.append(text: #""orderId":"#)
      json.append(number: order.id)
    }
    add("symbol") { $0 += symbol }
    add("timestamp") { $0.append(number: time) }
    finish(route: "", account: account)
  }

  private mutating func begin(_ method: StaticString, id: Int, account: Int) {
    message.removeAll(keepingCapacity: true)
    query.removeAll(keepingCapacity: true)
    guard isWebSocket else { return }
    message.append(text: "{\"id\":")
    message.append(number: id)
    message.append(text: ",\"method\":\"")
    message.append(text: method)
    message.append(text: "\",\"params\":{")
    let key = apiKeys[account]
    add("apiKey") { $0 += key }
  }

  /// Adds an array with one object for each item. `fields` writes an object's members.
  private mutating func addArray(
    _ name: StaticString, _ items: [FlowRequest], fields: (FlowOrder, inout [UInt8]) -> Void
  ) {
    add(name, quote: "") { json in
      json.append(text: "[")
      for (index, item) in items.enumerated() {
        json.append(text: index == 0 ? "{" : ",{")
        fields(item.order, &json)
        json.append(text: "}")
      }
      json.append(text: "]")
    }
  }

  private static func names(of kind: FlowRequest.Kind) -> (
    method: StaticString, route: StaticString
  ) {
    switch kind {
    case .place: ("order.place", "POST /api/v3/order?")
    case .cancel: ("order.cancel", "DELETE /api/v3/order?")
    case .readOrder: ("order.status", "GET /api/v3/order?")
    case .readAccount: ("account.status", "GET /api/v3/account?")
    case .readTrades: ("myTrades", "GET /api/v3/myTrades?")
    }
  }

  private mutating func addTerms(of order: FlowOrder) {
    add("newClientOrderId") {
      $0.append(text: "sustained-")
      $0.append(number: order.number)
    }
    add("price") { $0.append(number: Int(order.ticks), decimals: 2) }
    add("quantity") { $0.append(number: Int(order.steps), decimals: 5) }
    add("side") { $0.append(text: order.isBuy ? "BUY" : "SELL") }
  }

  private mutating func add(
    _ name: StaticString, quote: StaticString = "\"", value: (inout [UInt8]) -> Void
  ) {
    if !query.isEmpty { query.append(text: "&") }
    query.append(text: name)
    query.append(text: "=")
    let start = query.count
    value(&query)
    guard isWebSocket else { return }
    message.append(text: "\"")
    message.append(text: name)
    message.append(text: "\":")
    message.append(text: quote)
    message += query[start...]
    message.append(text: quote)
    message.append(text: ",")
  }

  private mutating func finish(route: StaticString, account: Int) {
    if isWebSocket {
      message.append(text: "\"signature\":\"")
    } else {
      message.append(text: route)
      message += query
      message.append(text: "&signature=")
    }
    let digits = ("0123456789abcdef" as StaticString).utf8Start
    for byte in secrets[account].sign(query[...]) {
      message.append(digits[Int(byte >> 4)])
      message.append(digits[Int(byte & 15)])
    }
    guard !isWebSocket else { return message.append(text: "\"}}") }
    message.append(text: " HTTP/1.1\r\nHost: castle\r\nX-MBX-APIKEY: ")
    message += apiKeys[account]
    message.append(text: "\r\n\r\n")
  }
}
