// HistoryArchiveTests: moving rows to history files and an archive never changes query results, at any
// step or after any crash.
//
// Queries read history only through rows, so the tests compare all rows and a sample of queries.
// Not here: when rows are moved (Tests/Cluster/test_history.py).

import Disk
import Schema
import Storage
import TestSupport
import Testing
import Wire

@testable import Market

/// A state store that mirrors a venue's rows and moves old ones to the archive.
private final class ArchivingStore {
  private let folder = TemporaryDirectory("history")
  private(set) var store: StateStore
  private var known: [[UInt8]: [UInt8]] = [:]

  /// The archived objects, by name.
  private var objects: [String: [UInt8]] = [:]
  /// The number of blocks fetched from the archive.
  private(set) var fetches = 0
  /// The number of rows that were archived.
  private(set) var moved = 0

  init() throws { store = try Self.open(folder.file("state")) }

  /// Uses small blocks and objects, so that a short history spans many of them.
  private static func open(_ path: String) throws -> StateStore {
    var options = StateStoreOptions()
    (options.archiveBlockBytes, options.archiveObjectBytes) = (600, 4000)
    return try StateStore.open(path: path, options: options)
  }

  /// Moves the history from before `end` to the archive.
  func archive(before end: Int64) throws {
    while let writer = try store.archiveHistory(
      before: end, bytesMin: 0, series: ArchivableRows.series, staysLocal: ArchivableRows.isOpen)
    {
      objects.merge(try writer.run()) { $1 }
      moved += writer.rowCount
    }
  }

  /// Fetches each missing block and retries the read, as a node does.
  func fetching<Value>(_ read: () throws -> Value) throws -> Value {
    while true {
      do { return try read() } catch let error as StorageError {
        guard let block = error.missing, let object = objects[block.object] else { throw error }
        try store.archiveCache.keep(block, Array(object[block.offset...].prefix(block.length)))
        fetches += 1
      }
    }
  }

  /// Writes the changed rows, as the publisher does.
  func mirror(_ rows: MemoryStore, at stamp: Int64, version: UInt8 = 2) throws {
    var batch = RowBatch()
    var now: [[UInt8]: [UInt8]] = [:]
    for row in rows.rows {
      now[row.key] = row.value
      if known[row.key] != row.value { batch.put(row.key, row.value) }
    }
    for key in known.keys where now[key] == nil { batch.delete(key) }
    known = now
    let buffer = StoreBuffer(store, writtenUpTo: 0)
    buffer.segmentVersion = version
    try buffer.write(batch, upTo: 1, at: stamp)
    try buffer.writeOut()
  }

  /// Flushes and reopens the store.
  func restart() throws {
    try store.flush()
    store.close()
    store = try Self.open(store.path)
  }

  /// Replaces the store with a checkpoint of itself, as if installed from a snapshot.
  func replaceWithCheckpoint(_ number: Int) throws {
    let copy = folder.file("copy\(number)")
    try store.checkpoint(to: copy)
    store.close()
    store = try Self.open(copy)
  }
}

@Suite struct HistoryArchiveTests {
  private static let hour: Int64 = 3_600_000_000

  /// Generates orders, order lists, amendments and prevented matches.
  private static func generateActivity(_ venue: inout Venue, _ random: inout SeededRandom) {
    let (account, key) = venue.traders[Int(random.below(2))]
    let symbol = SymbolID(1)
    let name = ShortText("x\(venue.requests)") ?? .empty
    func order(_ side: Side, _ end: String) -> PlaceOrder {
      PlaceOrder(
        account: account, symbol: symbol, side: side, type: .limit, timeInForce: .gtc,
        quantity: 1 + random.below(1_000_000), quoteOrderQuantity: 0,
        price: 6_000_000_000 + random.below(20) * 10_000,
        clientOrderID: ShortText(name.string + end) ?? .empty, selfTradePrevention: .decrement)
    }
    switch random.below(6) {
    case 0:
      let amend = AmendOrder(
        account: account, symbol: symbol, orderID: OrderID(1 + random.below(Int64(venue.requests))),
        originalClientOrderID: .empty, quantity: 1 + random.below(500_000), clientOrderID: name)
      _ = venue.run([(key, .amendOrder(amend))])
    case 1:
      let list = PlaceOrderList(
        account: account, symbol: symbol, kind: .oto, clientListID: name,
        legs: [order(.buy, "a"), order(.sell, "b")])
      _ = venue.run([(key, .placeOrderList(list))])
    case 2: _ = venue.run([(key, .placeOrder(order(random.below(2) == 0 ? .buy : .sell, "")))])
    default: _ = venue.trade(&random)
    }
  }

  @Test(arguments: seeds([(UInt64(72), true), (71, false), (73, true), (74, true)]))
  func `rows and query results are unchanged by archiving`(
    seed: UInt64, isArchived: Bool
  ) throws {
    var venue = try Venue()
    var random = SeededRandom(seed)
    let rules = SelfTradeRules(allowing: SelfTradePrevention.allCases, standard: .none)
    _ = venue.run([
      (.admin, .setSelfTradeRules(SetSelfTradeRules(symbol: SymbolID(1), rules: rules)))
    ])
    let store = try ArchivingStore()
    for round in 0..<14 {
      for _ in 0..<80 { Self.generateActivity(&venue, &random) }
      try store.mirror(venue.publisher.rows, at: venue.stamp, version: UInt8(min(round / 2, 2)))
      venue.stamp += Self.hour
      let end = venue.stamp - random.below(3 * Self.hour)
      if random.below(3) == 0 { try store.store.maintainSegments() }
      if isArchived, random.below(3) == 0 || round == 6 { try store.archive(before: end) }
      if random.below(4) == 0 { try store.restart() }
      if random.below(5) == 0 { try store.replaceWithCheckpoint(round) }
      try Self.compare(store, venue.publisher, &random)
    }
    #expect((store.moved > 2_000) == isArchived, "seed \(seed): \(store.moved)")
    #expect(store.store.historyBytes > 0)
    #expect((store.fetches > 100) == isArchived, "seed \(seed): \(store.fetches)")
  }

  @Test func `open orders and executing lists stay local, and finished ones do not`() throws {
    var venue = try Venue()
    var random = SeededRandom(76)
    let rules = SelfTradeRules(allowing: SelfTradePrevention.allCases, standard: .none)
    _ = venue.run([
      (.admin, .setSelfTradeRules(SetSelfTradeRules(symbol: SymbolID(1), rules: rules)))
    ])
    for _ in 0..<300 { Self.generateActivity(&venue, &random) }
    var seen: Set<[Int]> = []
    for row in venue.publisher.rows.rows {
      var isOpen = false
      if row.key[0] == MarketRows.orderPrefix {
        isOpen = try ReadModel.orderView(row.value).status.isOpen
      } else if row.key[0] == MarketRows.listPrefix {
        isOpen = try ReadModel.list(row.value).status == .executing
      }
      #expect(ArchivableRows.isOpen(key: row.key, value: row.value) == isOpen)
      seen.insert([Int(row.key[0]), isOpen ? 1 : 0])
    }
    for kind in [MarketRows.orderPrefix, MarketRows.listPrefix] {
      #expect(seen.isSuperset(of: [[Int(kind), 0], [Int(kind), 1]]))
    }
  }

  @Test func `startup and queries for recent or missing data do not read the archive`() throws {
    var venue = try Venue()
    var random = SeededRandom(75)
    let store = try ArchivingStore()
    for _ in 0..<3 {
      for _ in 0..<300 { Self.generateActivity(&venue, &random) }
      try store.mirror(venue.publisher.rows, at: venue.stamp)
      venue.stamp += Self.hour
      try store.archive(before: venue.stamp)
    }
    let (symbol, account, since) = (SymbolID(1), AccountID.firstCustomer, venue.stamp)
    var reference: ReadModel { venue.publisher.model }
    func restartedModel() throws -> ReadModel {
      try store.restart()
      return try ReadModel(
        rows: store.store, appliedIndex: reference.appliedIndex, stamp: reference.stamp)
    }
    // All trades are now old enough to have been moved.
    let quiet = try restartedModel()
    #expect(
      reference.lastPrice(symbol) != nil && quiet.lastPrice(symbol) == reference.lastPrice(symbol))
    let trades = try store.fetching { try quiet.trades(symbol, fromID: nil, limit: 50) }
    #expect(try trades.count == 50 && trades == reference.trades(symbol, fromID: nil, limit: 50))
    #expect(store.fetches > 0)

    for _ in 0..<100 { Self.generateActivity(&venue, &random) }
    try store.mirror(venue.publisher.rows, at: venue.stamp)
    let model = try restartedModel()
    func recentHistory(_ model: ReadModel) throws -> ([OrderView], [AccountTrade], [AggregateTrade])
    {
      (
        try model.allOrders(account, symbol, fromID: nil, start: since, end: nil, limit: 500)
          + model.allOrders(account, symbol, fromID: nil, start: nil, end: nil, limit: 3),
        try model.accountTrades(
          account, symbol, orderID: nil, fromID: nil, start: since, end: nil, limit: 500),
        try model.aggregateTrades(symbol, fromID: nil, start: since, end: nil, limit: 500)
      )
    }
    #expect(try recentHistory(model) == recentHistory(reference) && !recentHistory(model).1.isEmpty)
    let candles = try model.klines(symbol, .minute1, start: 0, end: nil, limit: 9, now: since)
    #expect(
      try candles == reference.klines(symbol, .minute1, start: 0, end: nil, limit: 9, now: since))
    for number in 1...venue.requests {
      let name = try #require(ShortText("x\(number)-never"))
      #expect(try model.order(account, symbol, clientOrderID: name) == nil)
    }
    let error = #expect(throws: StorageError.self) {
      try model.allOrders(account, symbol, fromID: OrderID(1), start: nil, end: nil, limit: 500)
    }
    #expect(error?.missing != nil && store.store.damage == nil)
  }

  private static func compare(
    _ moving: ArchivingStore, _ publisher: Publisher, _ random: inout SeededRandom
  ) throws {
    let (store, reference) = (moving.store, publisher.rows.rows)
    func scan(
      _ from: [UInt8], _ upTo: [UInt8], reverse: Bool, limit: Int = .max
    ) throws -> [(key: [UInt8], value: [UInt8])] {
      try moving.fetching {
        try store.collect(from: from, upTo: upTo, reverse: reverse, limit: limit) { ($0, $1) }
      }
    }
    // Run the queries first, while the cache may still be empty.
    try compareQueries(moving, publisher.model, &random)
    for _ in 0..<200 {
      let (one, other) = (
        Int(random.below(Int64(reference.count))), Int(random.below(Int64(reference.count)))
      )
      #expect(try moving.fetching { try store.row(reference[one].key) } == reference[one].value)
      #expect(try moving.fetching { try store.row(reference[one].key + [0]) } == nil)
      let (low, high) = (min(one, other), max(one, other))
      let ascending = try scan(reference[low].key, reference[high].key, reverse: false, limit: 20)
      #expect(ascending.map(\.key) == reference[low..<high].prefix(20).map(\.key))
      let descending = try scan(reference[low].key, reference[high].key, reverse: true, limit: 20)
      #expect(descending.map(\.key) == reference[low..<high].reversed().prefix(20).map(\.key))
    }
    // Scan in small ranges, because each missing block restarts the scan.
    for low in stride(from: 0, to: reference.count, by: 200) {
      let part = reference[low..<min(low + 200, reference.count)]
      let from = low == 0 ? [0] : reference[low].key
      let upTo = part.endIndex == reference.count ? [0xFF] : reference[part.endIndex].key
      #expect(try scan(from, upTo, reverse: false).elementsEqual(part) { $0 == $1 })
      #expect(try scan(from, upTo, reverse: true).elementsEqual(part.reversed()) { $0 == $1 })
    }
  }

  private static func compareQueries(
    _ moving: ArchivingStore, _ model: ReadModel, _ random: inout SeededRandom
  ) throws {
    let again = try ReadModel(
      rows: moving.store, appliedIndex: model.appliedIndex, stamp: model.stamp)
    func same<Value: Equatable>(_ query: (ReadModel) throws -> Value) throws -> Bool {
      try moving.fetching { try query(again) } == query(model)
    }
    let symbol = SymbolID(1)
    let all = try model.trades(symbol, fromID: TradeID(1), limit: .max)
    for account in [AccountID.firstCustomer, AccountID(AccountID.firstCustomer.value + 1)] {
      #expect(try same { try $0.orders(account, HistoryFilter()).entries })
      #expect(try same { try $0.trades(account, HistoryFilter()).entries })
      for _ in 0..<10 {
        let time = all[Int(random.below(Int64(all.count)))].time + random.below(3) - 1
        let (start, end): (Int64?, Int64?) = random.below(2) == 0 ? (time, nil) : (nil, time)
        #expect(
          try same {
            try $0.allOrders(account, symbol, fromID: nil, start: start, end: end, limit: 9)
          })
        #expect(
          try same {
            try $0.accountTrades(
              account, symbol, orderID: nil, fromID: nil, start: start, end: end, limit: 9)
          })
      }
    }
    #expect(try same { try $0.trades(symbol, fromID: nil, limit: 100) })
  }
}
