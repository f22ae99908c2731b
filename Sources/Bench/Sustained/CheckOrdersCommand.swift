// CheckOrdersCommand: `exbench check-orders` compares a journal with the orders that a node returns.
//
// It merges the sorted journal with the pages of `allOrders`, so it needs one request per 1,000
// orders.
// Not here: the journal's format (OrderJournal).

import ArgumentParser
import Glibc
import NIOCore
import NIOPosix
import Support
import Wire

struct CheckOrdersCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "check-orders",
    abstract: "Check that a node has every order and cancel that 'exbench sustain' recorded.",
    discussion: "For an https URL, $CASTLE_CA can name a file of trusted CA certificates.")

  @Option(help: "The journal directory of the run.")
  var journal: String

  @Option(help: "Client URL of the node.")
  var url: String

  @OptionGroup var format: OutputOptions

  func run() throws {
    guard let nodes = NodeURL.list(url), nodes.count == 1 else {
      throw ValidationError("--url must be one URL, such as http://127.0.0.1:8081")
    }
    let traders = try OrderJournal.readTraders(in: journal)
    let series = try OrderJournal.readOrders(in: journal, of: traders)
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    var check = OrderCheck(client: Client(nodes[0], on: group.any()))
    for (at, records) in series.enumerated() {
      let (account, symbol) = at.quotientAndRemainder(dividingBy: traders.symbols.count)
      try check.compare(records, of: traders.accounts[account], on: traders.symbols[symbol])
    }
    guard check.orders > 0 else { throw BenchError("the journal in \(journal) has no orders") }
    print(
      """
      {"command":"check-orders","orders":\(check.orders),"cancels":\(check.cancels),\
      "unacknowledged":\(check.unacknowledged)}
      """)
  }
}

/// Compares journal records with one node's orders, and counts them.
private struct OrderCheck {
  /// The fields of an order in a response. Amounts are in units of 0.00000001.
  private struct StoredOrder {
    var id: Int
    var number: Int?
    var price: Int?
    var quantity: Int?
    var isCancelled: Bool
  }

  private static let pageSize = 1000

  let client: Client
  private(set) var orders = 0
  private(set) var cancels = 0
  /// Stored orders that are not in the journal, because their response was lost.
  private(set) var unacknowledged = 0

  init(client: Client) { self.client = client }

  /// Throws at the first record that the node lacks or contradicts.
  mutating func compare(
    _ records: [FlowOrder], of account: Traders.Account, on symbol: String
  ) throws(BenchError) {
    var rest = records.sorted { $0.id < $1.id }[...]
    func failure(_ record: FlowOrder, _ problem: String) -> BenchError {
      BenchError("\(client.address): order \(record.id) of \(account.name) on \(symbol) \(problem)")
    }
    var page: [StoredOrder] = []
    repeat {
      page = try self.page(of: account.signer, on: symbol, from: (page.last?.id ?? -1) &+ 1)
      for stored in page {
        if rest.first?.id != stored.id { unacknowledged += 1 }
        while let record = rest.first, record.id <= stored.id {
          if let problem = Self.difference(record, stored) { throw failure(record, problem) }
          if record.isCancelled { cancels += 1 } else { orders += 1 }
          rest.removeFirst()
        }
      }
    } while page.count >= Self.pageSize
    if let record = rest.first { throw failure(record, "was acknowledged but is missing") }
  }

  private static func difference(_ record: FlowOrder, _ stored: StoredOrder) -> String? {
    if record.id != stored.id { return "was acknowledged but is missing" }
    if stored.price != Int(record.ticks) * 1_000_000 { return "has another price" }
    if stored.quantity != Int(record.steps) * 1000 { return "has another quantity" }
    if stored.number != record.number { return "has another client order ID" }
    return record.isCancelled && !stored.isCancelled ? "is not cancelled" : nil
  }

  /// Fetches a page, and retries while the node is unavailable or limits the rate.
  private func page(
    of signer: Signer, on symbol: String, from id: Int
  ) throws(BenchError) -> [StoredOrder] {
    let parameters = "symbol=\(symbol)&limit=\(Self.pageSize)&orderId=\(id)"
    let end = monotonicSeconds() + 70
    var problem: String
    repeat {
      switch client.call(signer.request("GET", "/api/v3/allOrders", parameters)) {
      case .success(let response) where response.status == 200:
        return response.body.withUnsafeBytes(Self.parse)
      case .success(let response):
        problem = String(decoding: response.body.prefix(200), as: UTF8.self)
        guard response.status == 429 || response.status >= 500 else {
          throw BenchError("\(client.address): allOrders?\(parameters): \(problem)")
        }
      case .failure(let failure): problem = failure.description
      }
      sleep(1)
    } while monotonicSeconds() < end
    throw BenchError("\(client.address): allOrders?\(parameters): \(problem)")
  }

  private static func parse(_ body: UnsafeRawBufferPointer) -> [StoredOrder] {
    var scanner = ByteScanner(body)
    var page: [StoredOrder] = []
    while scanner.skip(past: "{"), let id = scanner.number(after: "orderId\":") {
      page.append(
        StoredOrder(
          id: id, number: scanner.number(after: "OrderId\":\"sustained-"),
          price: scanner.number(after: "price\":\""), quantity: scanner.number(after: "Qty\":\""),
          isCancelled: scanner.skip(past: "status\":\"") && scanner.isAt("CANCELED")))
    }
    return page
  }
}
