// ReplayChecks: checks that each node's market data matches the recording after a diff. Each value
// is compared once, never polled until it matches.
//
// Not here: sending orders (Player).

import Glibc
import NIOCore
import NIOPosix
import Support
import Wire

/// The REST and stream connections to one node under verification.
final class WatchedNode {
  let name: String
  private let address: NodeURL
  private let symbol: String
  private let client: Client
  private let loop: any EventLoop
  private var feed: NIOLoopBound<StreamReader>?
  private(set) var messages = 0
  /// The number of times the stream was reopened, for example after the node was killed.
  private(set) var reconnects = -1

  init(name: String, address: NodeURL, symbol: String, on loop: any EventLoop) {
    self.name = name
    self.address = address
    self.symbol = symbol
    self.loop = loop
    client = Client(address, on: loop)
  }

  /// Opens the streams if necessary. After a reconnect, there is no ticker until the top of book
  /// changes.
  func connect() throws(BenchError) {
    if let feed, (try? loop.submit({ feed.value.isOpen }).wait()) == true { return }
    let lower = symbol.lowercased()
    let end = monotonicSeconds() + 30
    while monotonicSeconds() < end {
      let path = "/ws/\(lower)@bookTicker/\(lower)@depth@100ms"
      if let fresh = try? StreamReader.open(address, path: path, on: loop).wait() {
        feed = fresh
        reconnects += 1
        let snapshot = try depth(from: 0)
        loop.execute {
          fresh.value.start(
            bids: snapshot.bids, asks: snapshot.asks, lastUpdate: snapshot.lastUpdate)
        }
        return
      }
      usleep(50_000)
    }
    throw BenchError("\(name): the stream did not open within 30 s")
  }

  /// Repeats a GET until the response reflects at least log index `index`, whatever its contents.
  private func get(_ path: String, from index: UInt64) throws(BenchError) -> JSONValue {
    let end = monotonicSeconds() + 30
    while monotonicSeconds() < end {
      if case .success(let response) = client.call(publicRequest(path)), response.status == 200,
        let shown = response.index, shown >= index,
        let json = try? JSONValue.parse(response.body, bytesMax: 1 << 24)
      {
        return json
      }
      usleep(500)
    }
    throw BenchError("\(name): index \(index) was not reached within 30 s")
  }

  /// Returns the best bid and ask from the REST API, as of `index` or later.
  func restTop(from index: UInt64) throws(BenchError) -> (bid: DepthLevel, ask: DepthLevel) {
    let json = try get("/api/v3/ticker/bookTicker?symbol=\(symbol)", from: index)
    guard let bid = units(json["bidPrice"]), let bidQuantity = units(json["bidQty"]),
      let ask = units(json["askPrice"]), let askQuantity = units(json["askQty"])
    else { throw BenchError("\(name): malformed bookTicker") }
    return (
      DepthLevel(price: bid, quantity: bidQuantity),
      DepthLevel(price: ask, quantity: askQuantity)
    )
  }

  /// Returns the full depth from the REST API, as of `index` or later.
  func depth(from index: UInt64) throws(BenchError) -> (
    bids: [DepthLevel], asks: [DepthLevel], lastUpdate: Int64
  ) {
    let json = try get("/api/v3/depth?symbol=\(symbol)&limit=5000", from: index)
    guard let bids = levels(json["bids"]), let asks = levels(json["asks"]),
      let last = json["lastUpdateId"]?.integer
    else { throw BenchError("\(name): malformed depth") }
    return (bids, asks, last)
  }

  /// Returns the stream's latest ticker, including all messages sent before this call. After a
  /// reconnect, returns `nil` until the top of book changes.
  func streamTop() throws(BenchError) -> Top? {
    guard let feed else { throw BenchError("\(name): no stream") }
    do {
      // Use two barriers, because the node may respond to the first before writing its queued
      // messages.
      for _ in 0..<2 { try loop.flatSubmit { feed.value.barrier() }.wait() }
      let (top, error, count) = try loop.submit {
        (feed.value.top, feed.value.error, feed.value.messages)
      }.wait()
      messages = count
      if let error { throw BenchError("\(name): \(error)") }
      return top
    } catch let error as BenchError {
      throw error
    } catch {
      return nil
    }
  }

  /// Waits until the diff stream reaches update ID `update`, then returns the local book.
  func streamBook(reaching update: Int64) throws(BenchError) -> NaiveBook {
    guard let feed else { throw BenchError("\(name): no stream") }
    let end = monotonicSeconds() + 10
    while monotonicSeconds() < end {
      let state = try? loop.submit {
        (feed.value.book, feed.value.bookUpdate, feed.value.error)
      }.wait()
      if let error = state?.2 { throw BenchError("\(name): \(error)") }
      if let book = state?.0, let reached = state?.1, reached >= update { return book }
      usleep(2_000)
    }
    throw BenchError("\(name): the diff stream did not reach update \(update) within 10 s")
  }

  func disconnect() {
    client.disconnect()
    if let feed { loop.execute { feed.value.close() } }
  }
}

/// Compares the nodes with the recording and counts the comparisons.
struct ReplayChecks {
  private(set) var topsCompared = 0
  private(set) var topsSkipped = 0
  private(set) var booksCompared = 0
  private var namedBids: Set<Int64> = []
  private var namedAsks: Set<Int64> = []

  /// Records the prices that have appeared in a diff.
  mutating func name(bids: [DepthLevel], asks: [DepthLevel]) {
    for level in bids { namedBids.insert(level.price) }
    for level in asks { namedAsks.insert(level.price) }
  }

  /// Compares every node's best prices and quantities, from both REST and the stream, with the
  /// recorded ticker.
  mutating func compareTop(
    _ recording: Recording, update: Int64, index: UInt64, on nodes: [WatchedNode]
  ) throws(BenchError) {
    guard let wanted = recording.top(upTo: update), namedBids.contains(wanted.bid.price),
      namedAsks.contains(wanted.ask.price)
    else {
      topsSkipped += 1
      return
    }
    for node in nodes {
      try node.connect()
      let rest = try node.restTop(from: index)
      guard rest.bid == wanted.bid, rest.ask == wanted.ask else {
        throw BenchError("\(node.name), update \(update): REST shows \(rest), recorded \(wanted)")
      }
      let stream = try node.streamTop()
      guard let stream else {
        if node.reconnects > 0 { continue }
        throw BenchError("\(node.name), update \(update): the stream has sent no ticker")
      }
      guard stream.bid == wanted.bid, stream.ask == wanted.ask else {
        throw BenchError(
          "\(node.name), update \(update): the stream shows \(stream), recorded \(wanted)")
      }
    }
    topsCompared += 1
  }

  /// Compares every node's REST depth and stream-built book with the target book.
  mutating func compareBook(
    _ target: NaiveBook, index: UInt64, on nodes: [WatchedNode]
  ) throws(BenchError) {
    for node in nodes {
      try node.connect()
      let depth = try node.depth(from: index)
      guard depth.bids == Array(target.bids.prefix(5000)),
        depth.asks == Array(target.asks.prefix(5000))
      else { throw BenchError("\(node.name): depth differs from the target at index \(index)") }
      let book = try node.streamBook(reaching: depth.lastUpdate)
      guard book.bids == target.bids, book.asks == target.asks else {
        throw BenchError("\(node.name): the book from the diff stream differs at index \(index)")
      }
    }
    booksCompared += 1
  }
}
