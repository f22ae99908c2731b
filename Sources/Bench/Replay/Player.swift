// Player: replays a recording on the cluster as signed orders, keeping the maker's orders equal to
// the recorded book.
//
// Invariants:
//   * the maker has at most one order per side and price
//   * after each diff, the maker's orders match the target book
//   * if a response is lost, the same bytes are sent to the next node, which returns the first
//     result
// Not here: comparing the nodes' market data (ReplayChecks).

import NIOCore
import Support

/// A bug injected into the player, to prove that the checks detect it.
enum InjectedBug: String, CaseIterable {
  case none
  case droppedCancel = "dropped-cancel"
  case ignoredTrade = "ignored-trade"
  case wrongQuantity = "wrong-quantity"
}

/// One of the maker's orders.
private struct MakerOrder {
  var id: Int64
  var remaining: Int64
}

/// Statistics on how the recorded trades were filled.
struct FillCounts {
  var fills = 0
  /// The filled volume, in units of 10^-8.
  var volume: Int64 = 0
  var exact = 0
  var better = 0
  var partial = 0
  var none = 0
}

/// Sends a recording's steps to the nodes.
final class Player {
  let symbol: String
  let maker: Signer
  let taker: Signer
  /// The expected book, built from the recorded levels.
  private(set) var target = NaiveBook()
  /// A reference book that executes the same orders to predict their fills.
  private var naive = NaiveBook()
  private(set) var counts = FillCounts()
  /// The log index of the latest acknowledgement.
  private(set) var lastIndex: UInt64 = 0
  private(set) var requestsSent = 0
  private var orders: [Bool: [Int64: MakerOrder]] = [true: [:], false: [:]]
  private var touched: [Bool: Set<Int64>] = [true: [], false: []]
  private let clients: [Client]
  private var preferred = 0
  private let fault: InjectedBug
  private var faultsRemaining = 1
  /// A counter for client order IDs. A resent order is recognised as a duplicate only if it has an
  /// ID.
  private var orderCounter = 0

  init(symbol: String, maker: Signer, taker: Signer, clients: [Client], fault: InjectedBug) {
    self.symbol = symbol
    self.maker = maker
    self.taker = taker
    self.clients = clients
    self.fault = fault
  }

  /// The number of the maker's open orders.
  var openOrders: Int { orders[true, default: [:]].count + orders[false, default: [:]].count }

  // MARK: Trades

  /// Sends a recorded trade as the taker's IOC order and checks its fills against the naive book.
  func trade(price: Int64, quantity: Int64, buyerIsMaker: Bool) throws(BenchError) {
    let buy = !buyerIsMaker
    let expected = naive.executeIOC(buy: buy, price: price, quantity: quantity)
    count(expected, price: price, quantity: quantity)
    if fault == .ignoredTrade, faultsRemaining > 0, !expected.isEmpty {
      faultsRemaining -= 1
      return
    }
    let name = nextName()
    let response = try sendOne(taker) { [symbol] in
      $0.request(
        "POST", "/api/v3/order",
        "symbol=\(symbol)&side=\(buy ? "BUY" : "SELL")&type=LIMIT&timeInForce=IOC"
          + "&quantity=\(Decimal.text(quantity, scale: 8))&price=\(Decimal.text(price, scale: 8))"
          + "&newOrderRespType=FULL&newClientOrderId=\(name)")
    }
    guard let fills = response["fills"]?.elements else {
      throw BenchError(
        "the IOC at \(Decimal.text(price, scale: 8)) was rejected: \(message(response))")
    }
    var actual: [DepthLevel] = []
    for fill in fills {
      guard let price = units(fill["price"]), let quantity = units(fill["qty"]) else {
        throw BenchError("the node returned a fill that lacks the field 'price' or 'qty'")
      }
      actual.append(DepthLevel(price: price, quantity: quantity))
    }
    guard actual == expected else {
      throw BenchError("the node returned the fills \(actual), but \(expected) were expected")
    }
    for fill in actual { recordFill(buy: !buy, fill) }
  }

  private func nextName() -> String {
    orderCounter += 1
    return "replay-\(orderCounter)"
  }

  private func recordFill(buy: Bool, _ fill: DepthLevel) {
    touched[buy, default: []].insert(fill.price)
    guard var order = orders[buy, default: [:]][fill.price] else { return }
    order.remaining -= fill.quantity
    orders[buy, default: [:]][fill.price] = order.remaining > 0 ? order : nil
  }

  private func count(_ fills: [DepthLevel], price: Int64, quantity: Int64) {
    let filled = fills.reduce(0) { $0 + $1.quantity }
    counts.fills += fills.count
    counts.volume += filled
    if filled == 0 {
      counts.none += 1
    } else if filled < quantity {
      counts.partial += 1
    } else if fills.allSatisfy({ $0.price == price }) {
      counts.exact += 1
    } else {
      counts.better += 1
    }
  }

  // MARK: Diffs

  /// Applies a depth diff: sets each level that the diff lists, or that a fill changed, to its
  /// target quantity. Sends the cancellations before the new orders.
  func diff(bids: [DepthLevel], asks: [DepthLevel]) throws(BenchError) {
    for (buy, levels) in [(true, bids), (false, asks)] {
      for level in levels {
        target.set(buy: buy, level)
        touched[buy, default: []].insert(level.price)
      }
    }
    var changes: [(buy: Bool, price: Int64, target: Int64)] = []
    for buy in [true, false] {
      let side = buy ? target.bids : target.asks
      let wanted = Dictionary(uniqueKeysWithValues: side.map { ($0.price, $0.quantity) })
      for price in touched[buy, default: []].sorted() {
        let quantity = wanted[price] ?? 0
        if (orders[buy, default: [:]][price]?.remaining ?? 0) != quantity {
          changes.append((buy, price, quantity))
        }
        naive.set(buy: buy, DepthLevel(price: price, quantity: quantity))
      }
    }
    touched = [true: [], false: []]
    try cancel(changes.filter { orders[$0.buy, default: [:]][$0.price] != nil })
    try place(changes.filter { $0.target > 0 })
  }

  private func cancel(_ changes: [(buy: Bool, price: Int64, target: Int64)]) throws(BenchError) {
    var changes = changes
    if fault == .droppedCancel, faultsRemaining > 0,
      let at = changes.firstIndex(where: { $0.target == 0 })
    {
      let dropped = changes.remove(at: at)
      orders[dropped.buy, default: [:]][dropped.price] = nil
      faultsRemaining -= 1
    }
    let ids = changes.map { orders[$0.buy, default: [:]][$0.price]?.id ?? 0 }
    let responses = try all(
      maker,
      ids.map { [symbol] id in
        { $0.request("DELETE", "/api/v3/order", "symbol=\(symbol)&orderId=\(id)") }
      })
    for (change, response) in zip(changes, responses) {
      guard response["status"]?.text == "CANCELED" else {
        throw BenchError(
          "cannot cancel the order at \(Decimal.text(change.price, scale: 8)): \(message(response))"
        )
      }
      // Check the quantity here, because an error between two book comparisons would go unnoticed.
      let left = (units(response["origQty"]) ?? -1) - (units(response["executedQty"]) ?? 0)
      guard left == orders[change.buy, default: [:]][change.price]?.remaining else {
        throw BenchError(
          "the order at \(Decimal.text(change.price, scale: 8)) had an unexpected remaining quantity, \(left) units"
        )
      }
      orders[change.buy, default: [:]][change.price] = nil
    }
  }

  private func place(_ changes: [(buy: Bool, price: Int64, target: Int64)]) throws(BenchError) {
    let responses = try all(
      maker,
      changes.map { [symbol] change in
        var quantity = change.target
        if fault == .wrongQuantity, faultsRemaining > 0 {
          quantity += 1
          faultsRemaining -= 1
        }
        let text = Decimal.text(quantity, scale: 8)
        let name = nextName()
        return {
          $0.request(
            "POST", "/api/v3/order",
            "symbol=\(symbol)&side=\(change.buy ? "BUY" : "SELL")&type=LIMIT_MAKER&quantity=\(text)"
              + "&price=\(Decimal.text(change.price, scale: 8))&newClientOrderId=\(name)")
        }
      })
    for (change, response) in zip(changes, responses) {
      guard let id = response["orderId"]?.integer else {
        throw BenchError(
          "cannot place an order at \(Decimal.text(change.price, scale: 8)): \(message(response))")
      }
      orders[change.buy, default: [:]][change.price] = MakerOrder(id: id, remaining: change.target)
    }
  }

  private func message(_ response: JSONValue) -> String {
    "\(response["code"]?.integer ?? 0) \(response["msg"]?.text ?? "no message")"
  }

  // MARK: Requests with retries

  private func sendOne(_ signer: Signer, _ make: @escaping (Signer) -> [UInt8]) throws(BenchError)
    -> JSONValue
  {
    try all(signer, [make])[0]
  }

  /// Sends all requests at once and retries until each has a definite outcome, even if a node dies.
  private func all(_ signer: Signer, _ make: [(Signer) -> [UInt8]]) throws(BenchError)
    -> [JSONValue]
  {
    var requests = make.map { $0(signer) }
    var responses = [JSONValue?](repeating: nil, count: make.count)
    var uncertain = Set<Int>()
    let end = monotonicSeconds() + 60
    while monotonicSeconds() < end {
      let open = responses.indices.filter { responses[$0] == nil }
      if open.isEmpty { return responses.compactMap { $0 } }
      requestsSent += open.count
      var failOver = false
      for (at, result) in zip(open, clients[preferred].exchange(open.map { requests[$0] })) {
        guard case .success(let response) = result, let json = try? JSONValue.parse(response.body),
          let settled = isFinal(response, json)
        else {
          failOver = true
          uncertain.insert(at)
          continue
        }
        if settled {
          responses[at] = json
        } else if uncertain.contains(at) {
          throw BenchError(
            "a request's outcome is unknown: its recvWindow expired before the retry")
        } else {
          requests[at] = make[at](signer)
        }
      }
      if failOver { preferred = (preferred + 1) % clients.count }
    }
    throw BenchError("no definite response within 60 s")
  }

  /// Classifies a response. `true`: it is final. `false`: the request did not run and must be
  /// signed again. `nil`: the outcome is unknown, so the same bytes must be resent.
  private func isFinal(_ response: ClientResponse, _ json: JSONValue) -> Bool? {
    if let index = response.index { lastIndex = max(lastIndex, index) }
    if response.status >= 500 { return nil }
    if json["code"]?.integer == -1021 { return false }
    return true
  }
}
