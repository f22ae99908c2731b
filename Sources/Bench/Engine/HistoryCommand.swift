// HistoryCommand: `exbench history` measures the size of closed orders and trades in segment files
// and in the archive, the cost of writing and moving them, and query times in both places.
//
// Not here: when a node moves history (Node).

import ArgumentParser
import Disk
import Market
import Schema
import Storage
import Wire

struct HistoryCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "history",
    abstract: "Measure the size and query time of order history in segment files and the archive.")

  /// One day in microseconds.
  static let day: Int64 = 86_400_000_000

  @Option(help: "Directory for the state store. Must not exist.")
  var dir: String

  @Option(help: "Number of orders. Every second order fills the previous one.")
  var orders = 1_000_000

  @Option(help: "Number of accounts.")
  var accounts = 2_000

  @Option(help: "Number of days over which the orders are spread.")
  var days = 15

  @Option(help: "Days for which events are kept. 0 writes no events.")
  var eventDays = 0

  @Flag(help: "Stop after writing and querying the segment files.")
  var writeOnly = false

  func validate() throws {
    try require("accounts", accounts, in: 1...countMax)
    try require("days", days, in: 1...1_000_000)
    try require("orders", orders, in: 2 * days...countMax)
    try require("event-days", eventDays, in: 0...1_000_000)
  }

  func run() throws {
    var run = try HistoryRun(
      directory: dir, accounts: accounts, step: Self.day / Int64(orders / days),
      eventDays: eventDays)
    let costs = try run.write(trades: orders / 2)
    let stored = run.store.fileBytes + run.store.historyBytes
    let before = try run.measureQueries()
    let written =
      "{\"orders\":\(orders),\"storeBytesPerOrder\":\(stored / orders)"
      + ",\"writeNanosecondsPerOrder\":\(costs),\"before\":\(before)"
      + ",\"store\":\(try run.measureStore())"
    if writeOnly { return print(written + "}") }
    try run.store.flush()
    let fileBytes = run.store.historyBytes
    let archived = try run.archive()
    let after = try run.measureQueries()
    print(
      written
        + ",\"leftBytesPerOrder\":\(run.store.fileBytes / orders)"
        + ",\"fileBytesPerOrder\":\(fileBytes / orders)"
        + ",\"archiveBytesPerOrder\":\(archived.bytes / orders)"
        + ",\"indexBytesPerOrder\":\(run.store.historyBytes / orders)"
        + ",\"archiveCPUSeconds\":\(archived.seconds),\"archived\":\(after)"
        // Aliases: the only move of history is the one to the archive.
        + ",\"moveCPUSeconds\":\(archived.seconds),\"after\":\(after),\"rowsMoved\":\(archived.rows)}"
    )
  }
}

/// A state store filled with the history of a small exchange.
private struct HistoryRun {
  private static let beginning: Int64 = 1_700_000_000_000_000

  /// The number of trades in a log entry.
  private static let entryTrades = 64

  let store: StateStore
  private let buffer: StoreBuffer
  private let model: ReadModel
  /// The events of the next log entry.
  private var events: [Event] = []
  /// The CPU time spent on folding, committing and merging, in nanoseconds.
  private var storing: Int64 = 0
  private let accounts: Int
  /// The time between orders, in microseconds.
  private let step: Int64
  private var stamp = Self.beginning
  private var random = Xorshift64(seed: 5)
  private var index: UInt64 = 1
  /// An in-memory stand-in for the archive.
  private var objects: [String: [UInt8]] = [:]

  init(directory: String, accounts: Int, step: Int64, eventDays: Int) throws {
    store = try StateStore.open(path: directory)
    buffer = StoreBuffer(store, writtenUpTo: 0)
    buffer.segmentVersion = Behaviour.segmentVersion(at: Behaviour.newest)
    model = try ReadModel(rows: buffer, appliedIndex: 0, stamp: 0, eventDays: eventDays)
    (self.accounts, self.step) = (accounts, step)
    let assets = ["BTC", "USDT"].enumerated().map {
      AssetInfo(id: AssetID(UInt32($0.offset + 1)), name: $0.element, scale: 8)
    }
    let filters = SymbolFilters(
      minPrice: 1, maxPrice: 1 << 50, tickSize: 1, minQuantity: 1, maxQuantity: 1 << 50, stepSize: 1
    )
    let symbol = SymbolInfo(
      id: SymbolID(1), name: "BTCUSDT", base: assets[0].id, quote: assets[1].id, status: .trading,
      filters: filters, makerRate: 100_000, takerRate: 100_000)
    var settings = ExchangeSettings()
    settings.behaviour = Behaviour.newest
    events =
      [.settingsChanged(settings)] + assets.map { .assetAdded($0) } + [.symbolChanged(symbol)]
    try storeEntry()
  }

  /// Writes the history and returns the CPU nanoseconds per order for each fifth of it.
  mutating func write(trades: Int) throws -> [Int64] {
    var costs: [Int64] = []
    for fifth in 0..<5 {
      let numbers = trades * fifth / 5..<trades * (fifth + 1) / 5
      storing = 0
      for number in numbers {
        trade(Int64(number))
        if number % Self.entryTrades == 0 || number == trades - 1 { try storeEntry() }
      }
      costs.append(storing / Int64(max(1, 2 * numbers.count)))
    }
    try buffer.writeOut()
    try store.maintainSegments()
    try store.flush()
    return costs
  }

  /// Records a maker order and a taker order that fills it.
  private mutating func trade(_ number: Int64) {
    let price = 6_000_000_000_000 + Int64(random.below(10_000)) * 1_000_000
    let quantity = 100_000 * Int64(1 + random.below(1000))
    let maker = order(2 * number + 1, .sell, price, quantity)
    let taker = order(2 * number + 2, .buy, price, quantity)
    let trade = Trade(
      symbol: taker.symbol, id: TradeID(number + 1), price: price, quantity: quantity,
      quoteQuantity: quantity * 60_000, maker: filled(maker), taker: filled(taker),
      makerFee: quantity * 60, takerFee: quantity / 1000, makerFeeAsset: AssetID(2),
      takerFeeAsset: AssetID(1), stamp: stamp)
    events += [.orderAccepted(maker), .orderAccepted(taker), .trade(trade)]
  }

  private mutating func order(
    _ id: Int64, _ side: Side, _ price: Int64, _ quantity: Int64
  ) -> OrderView {
    stamp += step
    // Use client order IDs of the length that ccxt generates.
    let name = "x-" + String(random.next(), radix: 36) + String(random.next(), radix: 36)
    return OrderView(
      symbol: SymbolID(1), id: OrderID(id), account: account(random.below(accounts)),
      clientOrderID: ShortText(String(name.prefix(22))) ?? .empty, side: side, type: .limit,
      timeInForce: .gtc, price: price, quantity: quantity, createdAt: stamp, updatedAt: stamp,
      workingAt: stamp)
  }

  private func filled(_ order: OrderView) -> OrderView {
    var order = order
    order.status = .filled
    order.executed = order.quantity
    order.executedQuote = order.quantity * 60_000
    order.updatedAt = stamp
    return order
  }

  private func account(_ number: Int) -> AccountID {
    AccountID(AccountID.firstCustomer.value + UInt64(number))
  }

  private mutating func storeEntry() throws {
    var batch = EventBatch()
    var rows = RowBatch()
    var updates: [MarketUpdate] = []
    batch.begin(index: index, stamp: stamp)
    for event in events { batch.append(event) }
    events.removeAll(keepingCapacity: true)
    let since = EngineClock.threadTime()
    _ = model.fold(batch, into: &rows, updates: &updates)
    try buffer.write(rows, upTo: index, at: stamp)
    buffer.remove(model.takeExpiredRows().map { ($0.from, $0.upTo) })
    storing += EngineClock.threadTime() - since
    index += 1
  }

  /// Archives all history.
  mutating func archive() throws -> (rows: Int, bytes: Int, seconds: Double) {
    var rows = 0
    let since = EngineClock.threadTime()
    while let writer = try store.archiveHistory(
      before: .max, bytesMin: 0, series: ArchivableRows.series)
    {
      objects.merge(try writer.run()) { $1 }
      rows += writer.rowCount
    }
    let bytes = objects.values.reduce(0) { $0 + $1.count }
    return (rows, bytes, Double(EngineClock.threadTime() - since) / 1e9)
  }

  /// Returns JSON with the costs that could grow with the size of the store: the files, the wall time of a
  /// checkpoint and of opening it, the process's memory, and the CPU time to look up an unknown client order id.
  func measureStore() throws -> String {
    let copy = store.path + "-checkpoint"
    defer { try? LinuxDisk().removeTree(copy) }
    let start = monotonicSeconds()
    let files = try store.checkpoint(to: copy)
    let linked = monotonicSeconds()
    try StateStore.withReadOnly(path: copy, isCompared: true) {
      _ = try ReadModel(rows: $0, appliedIndex: index, stamp: stamp)
    }
    let opened = monotonicSeconds()
    let unknown = try time { account in
      _ = try model.order(
        account, SymbolID(1), clientOrderID: ShortText("x-m\(account.value)") ?? .empty)
    }
    return """
      {"bytes":\(files.reduce(0) { $0 + $1.bytes }),"files":\(files.count),\
      "checkpointMilliseconds":\(Int(1000 * (linked - start))),"openMilliseconds":\(Int(1000 * (opened - linked))),\
      "memoryMiB":\(ResidentMemory.mebibytes().now),"unknownOrderMicroseconds":\(unknown.microseconds)}
      """
  }

  /// Returns JSON with the CPU microseconds per query and the blocks fetched per 100 queries. The
  /// queries are an account's latest 500 orders, 500 orders from a start time, and a page of 100
  /// orders across all markets before a given time.
  func measureQueries() throws -> String {
    let middle = Self.beginning + (stamp - Self.beginning) / 2
    var filter = HistoryFilter()
    filter.before = HistoryPosition(time: middle)
    let newest = try time {
      _ = try model.allOrders($0, SymbolID(1), fromID: nil, start: nil, end: nil, limit: 500)
    }
    let since = try time {
      _ = try model.allOrders($0, SymbolID(1), fromID: nil, start: middle, end: nil, limit: 500)
    }
    let page = try time { _ = try model.page(HistoryPageReader(ordersOf: $0, filter, status: nil)) }

    let figures = [("newest", newest), ("since", since), ("page", page)].map { name, cost in
      "\"\(name)Microseconds\":\(cost.microseconds),\"\(name)Fetches\":\(cost.fetches)"
    }
    return "{\(figures.joined(separator: ","))}"
  }

  private func time(
    _ query: (AccountID) throws -> Void
  ) throws -> (microseconds: Int64, fetches: Int) {
    let since = EngineClock.threadTime()
    let count = min(accounts, 500)
    var (number, fetches) = (0, 0)
    while number < count {
      do {
        try query(account(number))
        number += 1
      } catch let error as StorageError {
        guard let block = error.missing, let object = objects[block.object] else { throw error }
        try store.archiveCache.keep(block, Array(object[block.offset...].prefix(block.length)))
        fetches += 1
      }
    }
    return ((EngineClock.threadTime() - since) / Int64(count) / 1000, 100 * fetches / count)
  }
}
